package engine_test

import (
	"testing"
	"time"

	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/wire"
)

// A learner of the metadata group that was removed works with old metadata until it has found that out.
func TestALearnerOfTheMetadataAsksOftenWhetherItWasRemovedOnlyIfItsLeaderIsSilent(t *testing.T) {
	for _, silent := range []bool{false, true} {
		w := newManaged(t, 2, nil)
		w.formatAndStart()
		w.active(2)
		w.sleep(10 * time.Second)
		const learner, metadataGroup = 2, 1
		questions := 0
		w.loseIf(func(from, to env.NodeID, m wire.Message) bool {
			if from == learner && m.Group == metadataGroup && m.Own != nil && m.Own.Kind == wire.ControlLeaving {
				questions++
			}
			return silent && to == learner && m.Group == metadataGroup
		})
		if w.sleep(20 * time.Second); questions == 0 || (questions > 10) != silent {
			t.Errorf("it has asked %d times in 20 s; the leader was silent: %t", questions, silent)
		}
	}
}

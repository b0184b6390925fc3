package engine_test

import (
	"testing"
	"time"

	"github.com/lockstep-log/lockstep/engine"
	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/journal"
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
			if from == learner && m.Group == metadataGroup && carries[*wire.Leaving](m) {
				questions++
			}
			return silent && to == learner && m.Group == metadataGroup
		})
		if w.sleep(20 * time.Second); questions == 0 || (questions > 10) != silent {
			t.Errorf("it has asked %d times in 20 s; the leader was silent: %t", questions, silent)
		}
	}
}

// A learner never campaigns, so nobody would tell it that it was removed, as it is when an operator chooses a replica.
func TestALearnerOfAStaticClusterAsksWhetherItWasRemoved(t *testing.T) {
	w := newWorld(t, 3, smallFiles)
	w.formatAndStart()
	w.fill(t, 0, 5)
	h := follower(w)
	h.do(func() { engine.ReportDamage(h.node, 1, journal.ErrDamaged) })
	w.until(func() bool { return h.traced(env.EventReplica) > 0 }, "new replica")
	questions := 0
	w.loseIf(func(from, to env.NodeID, m wire.Message) bool {
		if from == h.id && carries[*wire.Leaving](m) {
			questions++
		}
		return to == h.id && m.Raft != nil
	})
	if w.sleep(10 * time.Second); questions == 0 || !h.partition("t").Learner {
		t.Errorf("it has asked %d times, and is %+v", questions, h.partition("t"))
	}
}

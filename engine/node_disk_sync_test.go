package engine_test

import (
	"testing"
	"time"

	"github.com/lockstep-log/lockstep/diskmodel"
	"github.com/lockstep-log/lockstep/engine/env"
)

// TestAFailedSyncEndsACleanStop lets each sync of a clean stop fail in turn. The stop must report that, and must begin no further
// sync, whichever part of the node the failed one belongs to.
func TestAFailedSyncEndsACleanStop(t *testing.T) {
	for n := 1; ; n++ {
		w := newWorld(t, 3, smallFiles)
		w.formatAndStart()
		w.fill(t, 0, 5)
		h := follower(w)
		syncs := 0
		h.disk.ObserveBegin(func(s diskmodel.Step) time.Duration {
			if s.Kind != diskmodel.StepSync && s.Kind != diskmodel.StepSyncDir {
				return 0
			}
			if h.traced(env.EventStopped) > 0 {
				t.Errorf("sync %d has failed, and one of %s begins", n, s.Name)
			}
			if syncs++; syncs == n {
				h.disk.FailNextSync(1)
			}
			return 0
		})
		var ended bool
		var err error
		h.do(func() { h.node.Stop(func(e error) { ended = true; err = e }) })
		w.until(func() bool { return ended }, "end of the stop")
		if syncs < n {
			if n < 5 {
				t.Errorf("a stop has only %d syncs", syncs)
			}
			return
		}
		if err == nil || h.traced(env.EventStopped) != 1 {
			t.Errorf("sync %d has failed, and the stop returns %v after %d failures", n, err, h.traced(env.EventStopped))
		}
	}
}

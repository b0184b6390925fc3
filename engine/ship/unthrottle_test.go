package ship_test

import (
	"testing"
	"time"

	"github.com/lockstep-log/lockstep/diskmodel"
)

// unthrottleUntilDone calls Unthrottle on node 1 as often as a leader's ticks would, and returns how long the
// transfer went on.
func (w *world) unthrottleUntilDone(o *outcome) time.Duration {
	begin := w.k.Now()
	p := w.host(1).p
	for o.done == 0 && time.Duration(w.k.Now()-begin) < time.Minute {
		p.Do(func() { p.ship.Unthrottle(group, time.Hour) })
		w.pass(small.ChunkTimeout / 40)
	}
	return time.Duration(w.k.Now() - begin)
}

// The leader crashes, so the download turns to a node without power. Then the leader is back.
func TestAnUnthrottledSnapshotReturnsToItsLeader(t *testing.T) {
	w := newWorld(t, 42, 3, small)
	files := randomFiles(42, 3000)
	w.replicate(files)
	w.host(3).crash(true, diskmodel.LoseAll)
	o := w.stage(w.offer(10), nil)
	w.until(func() bool { return w.host(2).reads > 0 })
	w.host(2).crash(false, diskmodel.LoseAll)
	w.until(func() bool { return w.host(1).p.ship.Stats().Switched > 0 })
	w.host(2).boot()
	if took := w.unthrottleUntilDone(o); took > small.ChunkTimeout {
		t.Errorf("the rest of the snapshot took %v", took)
	}
	w.check(o, files)
}

func TestRemindersBecomeRare(t *testing.T) {
	asked := func(remind bool) int {
		w := newWorld(t, 42, 2, small)
		w.replicate(randomFiles(42, 100))
		ref := w.offer(10)
		w.host(2).crash(true, diskmodel.LoseAll)
		o := w.stage(ref, nil)
		if remind {
			w.unthrottleUntilDone(o)
		}
		w.until(func() bool { return o.done > 0 })
		return len(w.host(1).asked)
	}
	without := asked(false)
	if with := asked(true); with < without+3 || with > 3*without {
		t.Errorf("a silent leader got %d requests with reminders, and %d without", with, without)
	}
}

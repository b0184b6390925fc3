package engine_test

import (
	"testing"
	"time"

	"github.com/lockstep-log/lockstep/engine"
	"github.com/lockstep-log/lockstep/internal/shorttest"
)

// newWorldLowOnSpace deletes the secret records of three nodes. Then it leaves the first two less room than a
// journal file takes, and no additional spares. If the third is down, they keep their files for it.
func newWorldLowOnSpace(t *testing.T, thirdIsDown bool) *purgeWorld {
	t.Helper()
	w := newPurgeWorld(t, 3, 1)
	if thirdIsDown {
		w.nodes[2].crash()
		w.sleep(20 * time.Second)
	}
	w.keep(10)
	leader := w.leaderOf(w.gone)
	r := ask(t, leader, func(done func(engine.DeleteRecordsResponse)) {
		leader.node.DeleteRecords(engine.DeleteRecordsRequest{Topic: "gone", Offset: engine.AllRecords, LeaderEpoch: -1}, done)
	})
	if r.Err != engine.None {
		t.Fatal(r.Err)
	}
	w.sleep(time.Minute)
	for _, h := range w.nodes[:2] {
		cfg := w.config(h.id).Journal
		additional := int64(h.countFiles("journal/spare-") - cfg.Spares)
		h.bound(24<<10 - additional*cfg.FileBytes)
	}
	return w
}

func TestAPurgeDoesNotFillANearlyFullDisk(t *testing.T) {
	shorttest.Skip(t)
	for _, c := range []struct {
		name            string
		down, producing bool
	}{
		{name: "idle"},
		{name: "with a follower that is down", down: true},
		{name: "beside a trickle", down: true, producing: true},
	} {
		t.Run(c.name, func(t *testing.T) {
			w := newWorldLowOnSpace(t, c.down)
			w.sleep(3*time.Minute + 50*time.Second) // the purge is about to begin
			fullSeconds := 0
			for second := range 120 {
				if w.nodes[0].node.Full() || w.nodes[1].node.Full() {
					fullSeconds++
				} else if c.producing && second%4 == 0 {
					w.keep(1)
				}
				w.sleep(time.Second)
			}
			if fullSeconds > 5 { // the additional spares need a moment to give way
				t.Fatalf("a node was full for %d seconds", fullSeconds)
			}
			for _, h := range w.nodes[:2] {
				if files := w.secretOn(h, "journal/"); len(files) > 0 {
					t.Errorf("the secret is still in %v", files)
				}
				h.checkUsualSpares()
			}
			if c.down {
				w.nodes[2].start()
			}
			for _, h := range w.nodes[:2] {
				h.bound(1 << 30)
			}
			w.sleep(30 * time.Minute)
			w.checkPurged("journal/")
		})
	}
}

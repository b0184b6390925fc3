package engine_test

import (
	"testing"
	"time"

	"github.com/lockstep-log/lockstep/engine"
	"github.com/lockstep-log/lockstep/internal/shorttest"
)

const day = 24 * time.Hour

// withOneRecord returns a cluster whose log has a record of now, and keeps it for ten minutes.
func withOneRecord(t *testing.T, nodes int, tick time.Duration) *world {
	t.Helper()
	w := newWorld(t, nodes, func(c *engine.Config) {
		keepsTenMinutes(c)
		c.Tick = tick
	})
	w.sleep(50 * 365 * day) // the world begins in 1970
	w.formatAndStart()
	w.sleep(3 * time.Second)
	if r := w.leader().produce(t, timed(w.nowMs())); r.Err != engine.None {
		t.Fatal(r.Err)
	}
	w.sleep(3 * time.Second)
	return w
}

func (w *world) wantRecordKept(want bool, when string) {
	w.t.Helper()
	if kept := w.leader().node.Metadata(nil).Partitions[0].LogStart == 0; kept != want {
		w.t.Errorf("%s, the record is kept: %t", when, kept)
	}
}

func (h *host) loseMarks() {
	h.disk.LoseEntry("journal.peers-0")
	h.disk.LoseEntry("journal.peers-1")
}

// TestARestartWithClocksAheadDeletesNothingEarly also checks that retention goes on by the time before the step. A
// directory of release 0.8.0 has no stored time.
func TestARestartWithClocksAheadDeletesNothingEarly(t *testing.T) {
	for name, test := range map[string]struct {
		nodes    int
		released bool
	}{"one node": {nodes: 1}, "three nodes": {nodes: 3}, "no stored time": {nodes: 1, released: true}} {
		t.Run(name, func(t *testing.T) {
			w := withOneRecord(t, test.nodes, 250*time.Millisecond)
			for _, h := range w.nodes {
				h.crash()
				h.wallAhead = day
				if test.released {
					h.loseMarks()
				}
				h.start()
			}
			w.sleep(4 * time.Minute)
			w.restartAll()
			w.sleep(4 * time.Minute)
			w.wantRecordKept(true, "after 8 minutes")
			w.sleep(3 * time.Minute)
			w.wantRecordKept(false, "after 11 minutes")
		})
	}
}

// TestAnOutageCountsAfterADayOfShortRuns checks that a node that restarts every few hours believes its clock in the
// end.
func TestAnOutageCountsAfterADayOfShortRuns(t *testing.T) {
	shorttest.Skip(t)
	w := withOneRecord(t, 1, time.Second)
	h := w.nodes[0]
	h.crash()
	w.sleep(7 * day)
	h.start()
	if r := w.leader().produce(t, timed(w.nowMs())); r.Err != engine.None {
		t.Fatal(r.Err)
	}
	for hours := 5; hours <= 25; hours += 5 {
		h.restart()
		w.sleep(5 * time.Hour)
		if start := h.node.Metadata(nil).Partitions[0].LogStart; (start == 2) != (hours > 24) {
			t.Errorf("after %d hours, the log begins at %d", hours, start)
		}
	}
}

// TestOutagesOfSingleNodesDelayNothing stops two nodes of three in turn. The others confirm the time of each.
func TestOutagesOfSingleNodesDelayNothing(t *testing.T) {
	w := withOneRecord(t, 3, 250*time.Millisecond)
	for _, h := range w.nodes[:2] {
		h.crash()
		w.sleep(4 * time.Minute)
		h.start()
		w.sleep(5 * time.Second)
	}
	w.sleep(2*time.Minute + 10*time.Second)
	w.wantRecordKept(false, "after ten minutes")
}

// TestAClockThatIsBehindStopsNoRetention lets a node learn the wrong clock before the right one.
func TestAClockThatIsBehindStopsNoRetention(t *testing.T) {
	w := withOneRecord(t, 3, 250*time.Millisecond)
	one := w.nodes[0]
	two := w.nodes[1]
	w.nodes[2].wallAhead = -day
	for _, pair := range [][2]*host{{one, two}, {two, one}} {
		pair[1].crash()
		pair[0].restart()
		w.sleep(5 * time.Second)
		pair[1].start()
		w.sleep(5 * time.Second)
	}
	one.crash()
	w.leader()
	one.start()
	w.sleep(10 * time.Minute)
	w.wantRecordKept(false, "after ten minutes")
}

package journal_test

import (
	"strings"
	"testing"

	"github.com/lockstep-log/lockstep/engine/journal"
)

// TestSurplusFilesShrinkUnderTheNameOfASpare also lets the power fail between two steps.
func TestSurplusFilesShrinkUnderTheNameOfASpare(t *testing.T) {
	cfg := journal.DefaultConfig()
	cfg.FileBytes = 9 << 20
	cfg.RetainBytes = 0
	n := newNode(t, 1, cfg, 1)
	n.open()
	last := uint64(0)
	appendUntil := func(done func() bool) {
		for !done() {
			if last++; last > 100 {
				t.Fatal("100 entries were not enough")
			}
			n.put(1, journal.HardState{Term: 1, Commit: last}, span(last, last, 1, strings.Repeat("w", 2<<20)))
			n.j.View(1).SetApplied(last)
			n.settle()
		}
	}
	appendUntil(func() bool { return n.j.Stats().Files == 3 })
	n.j.Checkpointed(1, 1, last, 1)
	steps := map[string]int{}
	halfway := false
	n.fault = func(op, name string) error {
		if op == "truncate" {
			steps[name]++
			halfway = halfway || steps[name] == 2
		}
		return nil
	}
	n.hold = func(op, name string) bool { return op == "truncate" && steps[name] == 2 }
	appendUntil(func() bool { return halfway })
	for name := range steps {
		if strings.Contains(name, "/j-") {
			t.Errorf("%s has shrunk under a name that Open reads", name)
		}
	}
	n.fault = nil
	n.hold = nil
	n.powerLoss(loseAll)
	n.open()
	n.wantFenced()
}

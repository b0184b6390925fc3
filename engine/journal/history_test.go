package journal_test

import (
	"slices"
	"testing"

	"github.com/lockstep-log/lockstep/engine/journal"
	"github.com/lockstep-log/lockstep/internal/shorttest"
)

// snapshot copies the disk as processes see it. The result kills the process and puts the copy back.
func (n *node) snapshot() (restore func()) {
	files := map[string][]byte{}
	for name, f := range n.disk.names {
		files[name] = slices.Clone(f.cache)
	}
	return func() {
		n.kill()
		n.disk.names, n.disk.durable, n.disk.pending = map[string]*inode{}, map[string]*inode{}, nil
		for name, b := range files {
			f := &inode{cache: slices.Clone(b), durable: slices.Clone(b)}
			n.disk.names[name], n.disk.durable[name] = f, f
		}
	}
}

// vote makes a vote in a new term durable, and returns the journal's mark.
func (n *node) vote() journal.Mark {
	n.put(1, journal.HardState{Term: n.j.Group(1).HardState.Term + 1, Vote: 7}, nil)
	return n.j.Mark()
}

func (n *node) wantLacks(want bool, what string, marks ...journal.Mark) {
	n.tb.Helper()
	for _, m := range marks {
		if got := journal.Lacks(n.j.History(), m); got != want {
			n.tb.Errorf("%s: Lacks(%x) = %v", what, m, got)
		}
	}
}

// TestASnapshotLacksLaterMarks also crashes the first Open of the snapshot at each of its disk operations.
func TestASnapshotLacksLaterMarks(t *testing.T) {
	for at, whole := 0, false; !whole; at++ {
		n := newNode(t, 1, smallConfig(), 1)
		n.open()
		before := n.vote()
		restore := n.snapshot()
		later := []journal.Mark{n.vote()}
		for range 40 { // into further files
			n.vote()
		}
		later = append(later, n.j.Mark())
		n.kill()
		n.open()
		later = append(later, n.vote())

		restore()
		n.crashAt = n.steps + at
		whole = n.open()
		n.crashAt = -1
		for range 4 {
			n.crash(loseAll)
			n.open()
			n.wantLacks(false, "before the snapshot", before)
			n.wantLacks(true, "after the snapshot", later...)
			for range 30 {
				n.vote()
			}
		}
		done := false
		n.j.Disown(func() { done = true })
		n.run(func() bool { return done })
		n.wantLacks(true, "in the process that disowns", later...)
		n.crash(loseAll)
		n.open()
		n.wantLacks(false, "disowned", later...)
	}
}

func TestCrashesLoseNoMark(t *testing.T) {
	shorttest.Skip(t)
	for seed := range uint64(20) {
		n := newNode(t, seed, smallConfig(), 1)
		var marks []journal.Mark
		for range 60 { // more than the history has room for
			n.crashAt = n.steps + n.rng.IntN(150)
			if n.open() {
				marks = append(marks, journal.Inherited(n.j.History()))
				n.wantLacks(false, "after a crash", marks...)
				for !n.crashed {
					marks = append(marks, n.vote())
				}
			}
			n.crash(loss(n.rng.IntN(int(losses)+1) - 1))
		}
		if len(marks) < 100 {
			t.Fatalf("only %d marks", len(marks))
		}
	}
}

func TestDamageIsNoSnapshot(t *testing.T) {
	for what, harm := range map[string]func(n *node, file string, lastBatch int64){
		"last batch": func(n *node, file string, at int64) { n.inode(file).rot(at + 120) },
		"file lost":  func(n *node, file string, _ int64) { n.lose(file) },
		"head lost":  func(n *node, file string, _ int64) { n.inode(file).zero(0, 1024) },
		"end lost": func(n *node, file string, at int64) {
			f := n.inode(file)
			f.cache, f.durable = f.cache[:at], f.durable[:at]
		},
		"witness lost": func(n *node, _ string, _ int64) { n.lose(witnessSlot) },
		"one slot":     func(n *node, _ string, _ int64) { n.inode(witnessSlot).rot(20) },
		"the other":    func(n *node, _ string, _ int64) { n.inode(witnessSlot).rot(512 + 20) },
	} {
		cfg := testConfig()
		cfg.SealAfter = 1 << 40
		n := newNode(t, 1, cfg, 1)
		n.expected = []journal.Genesis{{Group: 1}}
		n.open()
		marks := []journal.Mark{n.vote()}
		n.kill()
		n.open()
		marks = append(marks, n.vote(), n.vote())
		n.kill()
		harm(n, "journal/"+n.current(), int64(uint32(marks[2].Position))*512)
		n.open()
		n.wantLacks(false, what, marks...)
	}
}

func TestASnapshotWithoutAWitnessLacksLaterMarks(t *testing.T) {
	n := newNode(t, 1, testConfig(), 1)
	n.open()
	before := n.vote()
	restore := n.snapshot()
	n.vote()
	later := n.vote()
	restore()
	n.lose(witnessSlot)
	for range 3 {
		n.open()
		n.wantLacks(false, "before the snapshot", before)
		n.wantLacks(true, "after the snapshot", later)
		n.vote()
		n.kill()
	}
}

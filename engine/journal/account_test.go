package journal_test

import (
	"strings"
	"testing"
	"time"

	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/journal"
	"github.com/lockstep-log/lockstep/internal/shorttest"
)

// excess returns by how many bytes the files in the journal's directory exceed its limit.
func (n *node) excess() int64 {
	bytes := -n.cfg.MaxBytes - int64(n.cfg.Spares)*n.cfg.FileBytes
	for name, f := range n.disk.names {
		if strings.HasPrefix(name, "journal/") {
			bytes += int64(len(f.cache))
		}
	}
	return bytes
}

// guardLimit fails the test as soon as the journal exceeds its limit. The function `also` may let operations fail.
func (n *node) guardLimit(also func(op, name string) error) {
	n.fault = func(op, name string) error {
		if over := n.excess(); over > 0 {
			n.tb.Fatalf("the journal exceeds its limit by %d bytes at %s %s", over, op, name)
		}
		if also == nil {
			return nil
		}
		return also(op, name)
	}
}

// appendsNow appends an entry, and reports whether it has become durable without any help.
func (n *node) appendsNow(g env.GroupID, index uint64, bytes int) (durable *bool) {
	durable = new(bool)
	n.j.Append(g, journal.HardState{Term: 1}, span(index, index, 1, strings.Repeat("w", bytes)), func() { *durable = true })
	n.settle()
	if err := n.j.Check(); err != nil && !n.crashed {
		n.tb.Fatalf("%v", err)
	}
	return durable
}

// fillToTheLimit appends and applies entries of group 1 without asking, until one has to wait. It returns the last one
// that is durable.
func (n *node) fillToTheLimit(bytes int) (last uint64, next *bool) {
	n.j.Laggards(3)
	for ; last < 10_000; last++ {
		if next = n.appendsNow(1, last+1, bytes); !*next {
			return last, next
		}
		n.j.Append(1, journal.HardState{Term: 1, Commit: last + 1}, nil, nil)
		n.j.View(1).SetApplied(last + 1)
	}
	n.tb.Fatalf("no append has to wait")
	return 0, nil
}

func TestAppendsWaitAtTheLimitUntilACheckpoint(t *testing.T) {
	for spares := 1; spares <= 3; spares++ {
		cfg := tightConfig()
		cfg.Spares = spares
		n := newNode(t, 1, cfg, 2)
		n.open()
		n.guardLimit(nil)
		last, next := n.fillToTheLimit(10)
		if why := n.j.Admit(journal.Control, 1, journal.Neighbours{}); why != journal.AtLimit || !n.j.Stats().Full || len(n.j.Laggards(3)) != 1 {
			t.Errorf("%d spares: refusal %d, %+v", spares, why, n.j.Stats())
		}
		n.j.Checkpointed(1, 1, last, 1)
		if n.settle(); !*next || n.j.Admit(journal.NewRecords, large, journal.Neighbours{}) != journal.Admitted {
			t.Errorf("%d spares: the checkpoint has made no room: %+v", spares, n.j.Stats())
		}
	}
}

// TestRequestsThatReleaseFilesPassTheLimit lets the group that keeps the files wait in the queue itself.
func TestRequestsThatReleaseFilesPassTheLimit(t *testing.T) {
	for name, release := range map[string]func(n *node, done func()){
		"restart": func(n *node, done func()) { n.j.Restart(1, journal.HardState{Term: 1}, 1, 50_000, 1, done) },
		"fence":   func(n *node, done func()) { n.j.Fence(1, env.ErrIO); n.j.Drained(1, done) },
		"end":     func(n *node, done func()) { _ = n.j.Regroup(nil, []env.GroupID{1}, done) },
		"reopen":  func(n *node, done func()) { n.j.Drained(1, done); n.now += 5 * time.Second; n.j.ReleaseSurplus() },
	} {
		n := newNode(t, 1, tightConfig(), 2)
		n.open()
		n.guardLimit(nil)
		n.fillToTheLimit(large)
		done := false
		release(n, func() { done = true })
		if n.settle(); !done {
			t.Errorf("%s: it still waits", name)
		}
		n.j.ReleaseSurplus()
		if n.settle(); name != "reopen" && n.j.Stats().Files > 2 {
			t.Errorf("%s: %d files are left", name, n.j.Stats().Files)
		}
	}
}

// fillToTheLastSlot lets group 1 keep so many files that only one more is allowed, and lets an entry wait for that file.
func (n *node) fillToTheLastSlot() (last uint64, next *bool) {
	last, next = n.fillToTheLimit(large)
	n.now += 5 * time.Second
	n.j.ReleaseSurplus()
	if n.settle(); !*next {
		n.tb.Fatalf("the journal has not taken the slot that it holds back for Open")
	}
	last++
	for {
		n.j.View(1).SetApplied(last)
		if next = n.appendsNow(1, last+1, large); !*next {
			return last, next
		}
		last++
	}
}

// TestAResetOnTheLastSlotReleasesFiles ends the process at each operation of the disk, while the last file begins.
func TestAResetOnTheLastSlotReleasesFiles(t *testing.T) {
	shorttest.Skip(t)
	for _, fences := range []bool{false, true} {
		for l := loss(-1); l < losses; l++ {
			crashed := true
			for at := 0; crashed; at++ {
				n := newNode(t, 1, tightConfig(), 2)
				n.open()
				n.guardLimit(nil)
				last, next := n.fillToTheLastSlot()
				n.crashAt = n.steps + at
				done := false
				if fences {
					n.j.Fence(1, env.ErrIO)
				} else {
					n.j.Restart(1, journal.HardState{Term: 2, Vote: 3}, 1, 50_000, 1, nil)
				}
				n.j.Drained(1, func() { done = true })
				n.settle()
				crashed = n.crashed
				if !crashed && (!done || !*next || n.j.Stats().Files != 1 || n.j.Check() != nil) {
					t.Fatalf("fence %v: done %v, the entry before it %v, %v, %+v", fences, done, *next, n.j.Check(), n.j.Stats())
				}
				n.crashAt = -1
				for range 2 {
					n.crash(l)
					n.guardLimit(nil)
					n.open()
					g := n.j.Group(1)
					fenced := g.Fenced != nil && strings.Contains(g.Fenced.Error(), env.ErrIO.Error())
					restarted := g.Fenced == nil && g.CheckpointIndex == 50_000 && g.HardState.Vote == 3
					unchanged := g.Fenced == nil && g.First == 1 && g.Last == last
					if reset := (fences && fenced) || (!fences && restarted); !reset && (done || !unchanged) {
						t.Fatalf("fence %v, loss %d, crash at %d: %+v", fences, l, at, g)
					}
				}
			}
		}
	}
}

// TestRestartsLeaveRoomToMoveUncommittedEntries fills the file that each Open begins, while the oldest file has entries
// that take two slots to move.
func TestRestartsLeaveRoomToMoveUncommittedEntries(t *testing.T) {
	n := newNode(t, 1, tightConfig(), 2)
	n.open()
	n.guardLimit(nil)
	for i := range uint64(12) {
		n.appendsNow(2, i+1, large)
	}
	last, _ := n.fillToTheLimit(large)
	for range 3 {
		n.crash(-1)
		n.guardLimit(nil)
		n.open()
		n.j.Laggards(3)
		for n.j.View(1).SetApplied(last); *n.appendsNow(1, last+1, large); n.j.View(1).SetApplied(last) {
			last++
			n.j.Append(1, journal.HardState{Term: 1, Commit: last}, nil, nil)
		}
	}
	n.j.Checkpointed(1, 1, last, 1)
	n.j.ReleaseSurplus()
	if n.settle(); n.j.Stats().Files != 1 || n.j.Stats().QueueLength > 0 {
		t.Errorf("%+v", n.j.Stats())
	}
}

// TestUncommittedEntriesThatGrowCanStillBeMoved appends entries that are never committed before and after each of three
// crashes, for as long as the journal admits them. The other group has filled more and more files before.
func TestUncommittedEntriesThatGrowCanStillBeMoved(t *testing.T) {
	for _, early := range []uint64{1, 4, 8, 12} {
		for applied := uint64(1); applied < 48; applied++ {
			n := newNode(t, 1, tightConfig(), 2)
			n.open()
			n.guardLimit(nil)
			n.j.Laggards(3)
			n.appendAdmitted(2, early)
			last := n.appendAdmitted(1, applied)
			n.j.Append(1, journal.HardState{Term: 1, Commit: last}, nil, nil)
			for range 3 {
				n.j.View(1).SetApplied(last)
				n.appendAdmitted(2, 6)
				n.crash(-1)
				n.guardLimit(nil)
				n.open()
				n.j.Laggards(3)
			}
			n.j.View(1).SetApplied(last)
			n.j.Checkpointed(1, 1, last, 1)
			n.appendAdmitted(2, 6)
			n.j.ReleaseSurplus()
			if n.settle(); n.j.Stats().QueueLength > 0 {
				t.Errorf("%d early and %d applied entries: %+v", early, applied, n.j.Stats())
			}
		}
	}
}

// TestRecoveryCountsTheUncommittedEntriesOfTheLastFile crashes until the files of the recoveries have filled the
// journal. The uncommitted entries of the first file alone can be moved into one slot. Together with those of the file
// before the crash they need two, which the recovery must leave free.
func TestRecoveryCountsTheUncommittedEntriesOfTheLastFile(t *testing.T) {
	for crashes := 4; crashes <= 11; crashes++ {
		n := newNode(t, 1, tightConfig(), 2)
		n.open()
		n.guardLimit(nil)
		n.j.Laggards(3)
		n.appendAdmitted(2, 4)
		last := uint64(0)
		commit := func(entries int) {
			for ; entries > 0 && *n.appendsNow(1, last+1, large); entries-- {
				last++
				n.j.Append(1, journal.HardState{Term: 1, Commit: last}, nil, nil)
				n.j.View(1).SetApplied(last)
			}
		}
		for left := crashes; left > 0; left-- {
			commit(3)
			if left <= 2 {
				n.appendsNow(2, n.j.Group(2).Last+1, large)
			}
			n.settle()
			n.crash(-1)
			n.guardLimit(nil)
			n.open()
			n.j.Laggards(3)
			n.j.View(1).SetApplied(last)
		}
		n.j.Checkpointed(1, 1, last, 1)
		commit(8)
		n.now += 5 * time.Second
		n.j.ReleaseSurplus()
		if n.settle(); n.j.Stats().QueueLength > 0 {
			t.Errorf("%d crashes: %+v", crashes, n.j.Stats())
		}
	}
}

// appendAdmitted appends up to `count` entries to a group, until the journal refuses one. It returns the last index.
func (n *node) appendAdmitted(g env.GroupID, count uint64) (last uint64) {
	last = n.j.Group(g).Last
	for range count {
		why := n.j.Admit(journal.ProposedRecords, large, journal.Neighbours{})
		if why != journal.Admitted || !*n.appendsNow(g, last+1, large) {
			break
		}
		last++
	}
	return last
}

// TestRecoveryStaysWithinTheLimit ends the process of a journal at its limit at each operation, while it begins the next file.
// The following recoveries end before the witness names their files, by a crash or by a failed sync of the directory.
func TestRecoveryStaysWithinTheLimit(t *testing.T) {
	for l := loss(-1); l < losses; l++ {
		crashed := true
		for at := 0; crashed; at++ {
			n := newNode(t, 1, tightConfig(), 2)
			n.open()
			n.guardLimit(nil)
			acked, next := n.fillToTheLimit(large)
			n.crashAt = n.steps + at
			n.j.Checkpointed(1, 1, 8, 1) // releases one file
			if n.settle(); *next {
				acked++
			}
			crashed = n.crashed
			n.crashAt = -1
			for round := range 6 {
				n.crash(l)
				n.interruptRecovery((at+round)%3 == 0)
			}
			n.crash(max(l, 0))
			n.guardLimit(nil)
			n.open()
			n.settle()
			if n.wantFenced(); n.j.Group(1).Last < acked {
				t.Fatalf("loss %d, crash at %d: %d of %d entries", l, at, n.j.Group(1).Last, acked)
			}
		}
	}
}

// interruptRecovery lets an Open fail after its new file has got its name.
func (n *node) interruptRecovery(nameIsDurable bool) {
	var written, renamed bool
	n.guardLimit(func(op, name string) error {
		written = written || (op == "sync" && strings.Contains(name, "spare-"))
		renamed = renamed || (op == "rename" && written && strings.Contains(name, "spare-"))
		if renamed && (strings.Contains(name, "witness") || (op == "syncdir" && !nameIsDurable)) {
			return env.ErrIO
		}
		return nil
	})
	if _, err := n.tryOpen(); err == nil {
		n.tb.Fatalf("the recovery was not interrupted")
	}
}

// TestRestartsAtTheLimitAlwaysLeaveASlot fills the file that each Open begins.
func TestRestartsAtTheLimitAlwaysLeaveASlot(t *testing.T) {
	n := newNode(t, 1, tightConfig(), 2)
	n.open()
	n.guardLimit(nil)
	last, _ := n.fillToTheLimit(large)
	for range 5 {
		n.crash(-1)
		n.guardLimit(nil)
		n.open()
		n.j.Laggards(3)
		for n.j.View(1).SetApplied(last); *n.appendsNow(1, last+1, large); n.j.View(1).SetApplied(last) {
			last++
		}
	}
	n.j.Checkpointed(1, 1, last, 1)
	if n.settle(); n.j.Stats().Files != 1 || n.j.Stats().QueueLength > 0 {
		t.Errorf("%+v", n.j.Stats())
	}
}

// TestAJournalOverItsLimitOpens opens directories as the release has left them, which could exceed its limit by some files,
// and one whose limit was lowered. None of them has a spare.
func TestAJournalOverItsLimitOpens(t *testing.T) {
	for _, files := range []int{8, 9, 10, 11, 40} {
		n := newNode(t, 1, smallConfig(), 2)
		n.open()
		last := n.fillFiles(files)
		n.settle()
		n.crash(-1)
		for name := range n.disk.names {
			if strings.Contains(name, "spare-") {
				delete(n.disk.names, name)
				delete(n.disk.durable, name)
			}
		}
		n.cfg = tightConfig()
		n.open()
		if n.wantFenced(); n.j.Group(1).Last != last || n.j.Admit(journal.NewRecords, 1, journal.Neighbours{}) != journal.AtLimit {
			t.Fatalf("%d files: %+v", files, n.j.Group(1))
		}
		n.j.View(1).SetApplied(last)
		n.j.Checkpointed(1, 1, last, 1)
		for range 2 {
			n.j.ReleaseSurplus()
			n.settle()
		}
		if n.excess() > 0 || n.j.Admit(journal.NewRecords, large, journal.Neighbours{}) != journal.Admitted {
			t.Errorf("%d files: %d bytes too many after a checkpoint: %+v", files, n.excess(), n.j.Stats())
		}
	}
}

// TestUncommittedEntriesDoNotKeepFiles lets a group without a quorum have more entries than fit into a file, while another
// group writes ten times the journal's limit.
func TestUncommittedEntriesDoNotKeepFiles(t *testing.T) {
	for _, uncommitted := range []uint64{6, 12, 24, 60, 75} {
		cfg := tightConfig()
		if uncommitted > 24 {
			cfg.MaxBytes *= 2
			cfg.Spares = 2
		}
		n := newNode(t, 1, cfg, 2)
		n.open()
		n.guardLimit(nil)
		n.j.Laggards(3)
		for i := range uncommitted {
			n.appendsNow(2, i+1, large)
		}
		for i := uint64(1); i <= 800; i++ {
			if n.j.Admit(journal.NewRecords, large, journal.Neighbours{}) != journal.Admitted {
				n.j.ReleaseSurplus()
				n.settle()
			}
			if n.j.Admit(journal.NewRecords, large, journal.Neighbours{}) != journal.Admitted || !*n.appendsNow(1, i, large) {
				t.Fatalf("%d uncommitted entries leave no room for entry %d: %+v", uncommitted, i, n.j.Stats())
			}
			n.j.View(1).SetApplied(i)
			n.j.Checkpointed(1, i, i, 1)
			n.j.Laggards(3)
			n.j.ReleaseSurplus()
			if n.settle(); i%97 == 0 {
				n.crash(loss(i) % losses)
				n.guardLimit(nil)
				n.open()
				n.j.View(1).SetApplied(i)
				n.j.Checkpointed(1, i, i, 1)
			}
		}
		if n.wantFenced(); n.j.Group(2).First != 1 || n.j.Group(2).Last != uncommitted {
			t.Errorf("%+v", n.j.Group(2))
		}
	}
}

// movedIntoOneFile returns a node whose journal has a single file. It is long, and holds only 12 entries of group 2 that were
// moved there.
func movedIntoOneFile(t *testing.T) *node {
	t.Helper()
	n := newNode(t, 1, tightConfig(), 2)
	n.open()
	n.put(2, journal.HardState{Term: 1}, span(1, 12, 1, strings.Repeat("u", large)))
	for i := uint64(1); i < 200; i++ {
		n.appendsNow(1, i, large)
		n.j.View(1).SetApplied(i)
		n.j.Checkpointed(1, i, i, 1)
		n.j.Laggards(3)
		n.settle()
		n.j.ReleaseSurplus()
		if n.settle(); i > 1 && n.j.Stats().Files == 1 {
			return n
		}
	}
	t.Fatal("the entries were not moved")
	return nil
}

func TestRecoveryWithoutAWitnessKeepsTheOnlyFile(t *testing.T) {
	for at := range 60 {
		n := movedIntoOneFile(t)
		n.crash(-1)
		delete(n.disk.names, "journal.witness")
		delete(n.disk.durable, "journal.witness")
		n.crashAt = n.steps + at
		_, _ = n.tryOpen() // it may crash
		n.crashAt = -1
		n.crash(-1)
		n.open()
		if n.wantFenced(); n.j.Group(2).Last != 12 {
			t.Fatalf("crash at %d: %+v", at, n.j.Group(2))
		}
	}
}

// TestAGroupIsDrainedAlthoughNoSlotIsLeft restarts the journal, so that it has taken a slot that is held back.
func TestAGroupIsDrainedAlthoughNoSlotIsLeft(t *testing.T) {
	n := newNode(t, 1, tightConfig(), 2)
	n.open()
	last, _ := n.fillToTheLimit(large)
	n.crash(-1)
	n.open()
	n.j.Laggards(3)
	n.j.View(1).SetApplied(last)
	for i := uint64(1); *n.appendsNow(2, i, large); i++ {
		n.j.View(2).SetApplied(i)
	}
	var own, other bool
	n.j.GroupDrained(1, func() { own = true })
	n.j.GroupDrained(2, func() { other = true })
	if n.settle(); !own || other {
		t.Errorf("drained: the group without appends %v, the one with appends %v", own, other)
	}
}

func TestADirectorySyncThatLacksRoomStopsTheJournal(t *testing.T) {
	n := newNode(t, 1, tightConfig(), 2)
	n.open()
	n.settle()
	created := false
	n.guardLimit(func(op, name string) error {
		if created = created || (op == "open" && strings.Contains(name, "spare-")); created && op == "syncdir" {
			return env.ErrNoSpace
		}
		return nil
	})
	for i := uint64(1); i <= 12 && n.failed == nil; i++ {
		n.appendsNow(1, i, large)
	}
	if n.failed == nil {
		t.Error("the journal goes on")
	}
}

// TestTheLastSlotIsNotHeldBackForEver lets a group that makes no checkpoint keep all files.
func TestTheLastSlotIsNotHeldBackForEver(t *testing.T) {
	n := newNode(t, 1, tightConfig(), 2)
	n.open()
	_, next := n.fillToTheLastSlot()
	for seconds := 1; seconds <= 10; seconds++ {
		n.now += time.Second
		n.j.ReleaseSurplus()
		if n.settle(); *next != (seconds == 10) {
			t.Fatalf("after %d s, the append is durable: %v", seconds, *next)
		}
	}
}

package journal_test

import (
	"strings"
	"testing"
	"time"

	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/env/envtest"
	"github.com/lockstep-log/lockstep/engine/journal"
)

// appendAndCheckpoint appends entries to group 2, beginning with index *i, and makes a checkpoint
// after each. It returns false if the journal has no more room. If the process crashes, it stops
// early and returns true.
func (n *node) appendAndCheckpoint(i *uint64, entries int) bool {
	for range entries {
		if !n.takes(large) {
			// The call of Takes may have begun a new file. That can make room.
			n.settle()
			if !n.takes(large) {
				return false
			}
		}
		done, next := false, *i
		n.j.Append(2, journal.HardState{Term: 1, Commit: next}, span(next, next, 1, strings.Repeat("w", large)), func() { done = true })
		n.run(func() bool { return done || n.crashed })
		if n.crashed {
			return true
		}
		n.j.View(2).SetApplied(next)
		n.j.Checkpointed(2, next, next, 1)
		*i++
	}
	return true
}

// TestUnappliedEntriesAreMoved checks that a group that cannot commit its entries does not fill the
// journal. The entries must be moved into new files, so that old files can be released.
func TestUnappliedEntriesAreMoved(t *testing.T) {
	n := newNode(t, 1, tightConfig(), 2)
	n.open()
	n.put(1, journal.HardState{Term: 3, Vote: 9}, span(1, 3, 3, "waits"))
	i := uint64(1)
	for range 3 {
		if !n.appendAndCheckpoint(&i, 100) {
			t.Fatalf("no room for entry %d of group 2; blocking: %+v", i, n.j.Blocking())
		}
		n.settle()
		if files := int64(n.j.Stats().Files); files*n.cfg.FileBytes > n.cfg.MaxBytes {
			t.Errorf("%d files", files)
		}
		n.powerLoss(loseAll)
		n.open()
		n.wantFenced()
		n.expect(1, span(1, 3, 3, "waits"))
		if hs := n.j.Group(1).HardState; hs.Term != 3 || hs.Vote != 9 {
			t.Fatalf("hard state %+v", hs)
		}
	}
	n.put(1, journal.HardState{Term: 4}, span(2, 2, 4, "replaced"))
	n.powerLoss(loseAll)
	n.open()
	n.expect(1, append(span(1, 1, 3, "waits"), span(2, 2, 4, "replaced")...))
}

// TestMoveCrashAnywhere checks that no acknowledged entry is lost if the process crashes while
// entries are moved.
func TestMoveCrashAnywhere(t *testing.T) {
	story := func(at int) (n *node, acked *uint64) {
		n = newNode(t, uint64(at%7), tightConfig(), 2)
		n.open()
		n.put(1, journal.HardState{Term: 3, Vote: 9}, span(1, 3, 3, "waits"))
		i := uint64(1)
		n.appendAndCheckpoint(&i, 20)
		n.crashAt = n.steps + at
		if at >= 0 {
			n.appendAndCheckpoint(&i, 60)
		}
		return n, &i
	}
	stride := envtest.Cases(29, 3)
	for l := loss(-1); l < losses; l++ {
		for at := 0; ; at += stride {
			n, acked := story(at)
			whole := !n.crashed
			n.crash(l)
			n.crashAt = -1
			n.open()
			n.wantFenced()
			n.expect(1, span(1, 3, 3, "waits"))
			if last := n.j.Group(2).Last; last+1 < *acked {
				t.Fatalf("%v, crash at %d: group 2 ends at %d, %d was acknowledged", l, at, last, *acked-1)
			}
			if whole {
				break
			}
		}
	}
}

// TestFewEntriesNeedNoCheckpoint checks that an idle partition with very few entries does not have
// to make a checkpoint, even if other groups write a lot. For example, an idle partition has a few
// entries after an election.
func TestFewEntriesNeedNoCheckpoint(t *testing.T) {
	n := newNode(t, 1, smallConfig(), 2)
	n.open()
	n.put(2, journal.HardState{Term: 3, Vote: 9, Commit: 2}, span(1, 2, 3, ""))
	n.j.View(2).SetApplied(2)
	n.j.Retain(2, 3)
	for i := uint64(1); i <= 200; i++ {
		n.busy(i)
		if named := n.j.Laggards(3); named != nil {
			t.Fatalf("after %d entries of group 1, Laggards returns %v", i, named)
		}
		n.settle()
		if files := n.j.Stats().Files; files > 5 {
			t.Fatalf("%d files", files)
		}
	}
	n.powerLoss(loseAll)
	n.open()
	n.wantFenced()
	n.expect(2, span(1, 2, 3, ""))
	if hs := n.j.Group(2).HardState; hs.Term != 3 || hs.Vote != 9 || hs.Commit != 2 {
		t.Errorf("hard state %+v", hs)
	}
}

// TestMovedEntriesBeginBeforeOlderHeads checks that recovery accepts entries that were moved into a
// newer file, while an older file remains because another group needs it. The head of the older file
// has only the terms of each group's last entries, and the moved entries may begin before these.
// Recovery must not conclude that a record was lost.
func TestMovedEntriesBeginBeforeOlderHeads(t *testing.T) {
	n := newNode(t, 1, smallConfig(), 3)
	n.open()
	n.put(2, journal.HardState{Term: 3, Vote: 9, Commit: 2}, span(1, 2, 3, ""))
	n.j.View(2).SetApplied(2)
	i := uint64(1)
	goOn := func() {
		for rolls := n.j.Stats().Rolls; n.j.Stats().Rolls < rolls+2; i++ {
			n.busy(i)
			n.j.Laggards(2)
		}
	}
	goOn()
	n.idle(3)
	for range 4 {
		goOn()
		n.powerLoss(loseAll)
		n.open()
		n.wantFenced()
		n.expect(2, span(1, 2, 3, ""))
	}
}

// TestFencedGroupPinsNothing checks that entries of a fenced group do not make Pressure report
// true.
func TestFencedGroupPinsNothing(t *testing.T) {
	cfg := tightConfig()
	cfg.WindowBytes, cfg.PendingBytes = 1<<20, 4000
	n := newNode(t, 1, cfg, 2)
	n.open()
	n.put(1, journal.HardState{Term: 1}, span(1, 3, 1, strings.Repeat("w", large)))
	n.j.Fence(1, journal.ErrDamaged)
	n.settle()
	if n.j.Pressure() {
		t.Error("entries of a fenced group cause pressure")
	}
	n.adopt(1, 300, 3, 1)
	n.put(1, journal.HardState{Term: 2}, span(4, 5, 2, "fresh"))
	n.powerLoss(loseAll)
	n.open()
	n.wantFenced()
	n.expect(1, span(4, 5, 2, "fresh"))
}

// TestGroupEndsAndBeginsWithTheSameFile removes a group and adds it again, without a replica, in one
// call of Regroup. The group's old records are still in the journal, but a recovery must ignore them.
func TestGroupEndsAndBeginsWithTheSameFile(t *testing.T) {
	for _, adopted := range []bool{false, true} {
		n := newNode(t, 1, smallConfig(), 2)
		n.open()
		n.put(1, journal.HardState{Term: 3, Vote: 9}, span(1, 4, 3, "keeps the file"))
		n.put(2, journal.HardState{Term: 3, Vote: 9}, span(1, 4, 3, "two"))
		n.regroup([]journal.Genesis{{Group: 2}}, env.GroupID(2))
		if adopted {
			n.adopt(2, 207, 0, 0)
			n.put(2, journal.HardState{Term: 5, Vote: 207}, span(1, 2, 5, "anew"))
		}
		live := n.j.Group(2)
		n.powerLoss(loseAll)
		n.open()
		r := n.j.Group(2)
		if r.Blank != live.Blank || r.Replica != live.Replica || r.Last != live.Last || r.HardState != live.HardState {
			t.Errorf("adopted %v:\n live %+v\nagain %+v", adopted, live, r)
		}
	}
}

// TestRefusedAppendsBeginNoUselessFile checks that refused appends do not make the journal begin
// one file after the other. When Takes refuses an append, it may begin a file in order to move
// entries into it and release older files. It must not do so if there are too many entries to move,
// or while another file is being begun.
func TestRefusedAppendsBeginNoUselessFile(t *testing.T) {
	for _, entries := range []int{1, 8} {
		n := newNode(t, 1, tightConfig(), 2)
		n.open()
		n.put(1, journal.HardState{Term: 1}, span(1, uint64(entries), 1, strings.Repeat("w", large)))
		for i := uint64(1); i <= 60; i++ {
			done := false
			n.j.Append(2, journal.HardState{Term: 1}, span(i, i, 1, "small"), func() { done = true })
			n.run(func() bool { n.takes(1 << 30); return done || n.j.Stats().Rolls > 100 })
		}
		if s := n.j.Stats(); s.Files > 4 {
			t.Errorf("%d entries not applied: %d files after %d rolls, for 60 small entries", entries, s.Files, s.Rolls)
		}
	}
}

// TestARefusalMovesEntriesUnlessTheirFileAwaitsACheckpoint has entries of group 2 in the first file that are not
// applied. Whether it is worth beginning a file to move them depends on what group 3 needs.
func TestARefusalMovesEntriesUnlessTheirFileAwaitsACheckpoint(t *testing.T) {
	nothing, idle := func(*node) {}, func(n *node) { n.idle(3) }
	few := func(n *node) {
		n.put(3, journal.HardState{Term: 1, Commit: 1}, span(1, 1, 1, ""))
		n.j.View(3).SetApplied(1)
	}
	goesOn := func(n *node) {
		n.j.Checkpointed(3, 1, 1, 1)
		n.put(3, journal.HardState{Term: 1, Commit: 2}, span(2, 2, 1, "too long to be moved instead of a checkpoint"))
		n.j.View(3).SetApplied(2)
	}
	for name, test := range map[string]struct {
		inFirstFile, later func(*node)
		moves              bool
	}{
		"a checkpoint for the same file":   {idle, nothing, false},
		"a checkpoint for a later file":    {nothing, idle, true},
		"a checkpoint that was made":       {idle, goesOn, true},
		"few entries, which are moved too": {few, nothing, true},
	} {
		n := newNode(t, 1, smallConfig(), 3)
		n.open()
		n.put(2, journal.HardState{Term: 1}, span(1, 3, 1, "waits"))
		test.inFirstFile(n)
		for i, rolls := uint64(1), n.j.Stats().Rolls; n.j.Stats().Rolls < rolls+2; i++ {
			n.busy(i)
		}
		test.later(n)
		n.settle()
		n.j.Laggards(1)
		rolls := n.j.Stats().Rolls
		n.takes(1 << 40)
		n.settle()
		if moved := n.j.Stats().Rolls > rolls; moved != test.moves {
			t.Errorf("%s: a file was begun: %t", name, moved)
		}
	}
}

// TestBatchIsCutToFitAfterMovedEntries moves so many entries into each new file that a batch of
// MaxBatchBytes does not fit after them. The journal must write a shorter batch. It must neither begin
// one file after the other, nor let a file grow beyond FileBytes.
func TestBatchIsCutToFitAfterMovedEntries(t *testing.T) {
	cfg := tightConfig()
	cfg.MaxBatchBytes = 12 << 10
	n := newNode(t, 1, cfg, 2)
	n.open()
	waiting, long := span(1, 5, 1, strings.Repeat("w", large)), span(1, 7, 1, strings.Repeat("x", large))
	n.put(1, journal.HardState{Term: 1}, waiting)
	n.takes(1 << 30) // after a refusal, entries that are not applied move into each new file
	done := false
	n.j.Append(2, journal.HardState{Term: 1}, long, func() { done = true })
	n.run(func() bool { return done || n.j.Stats().Rolls > 10 })
	if rolls := n.j.Stats().Rolls; !done || rolls > 2 {
		t.Fatalf("%d files were begun for one append; it is durable: %t", rolls, done)
	}
	for name, file := range n.disk.names {
		if size := int64(len(file.cache)); size > cfg.FileBytes {
			t.Errorf("%s has %d bytes, the limit is %d", name, size, cfg.FileBytes)
		}
	}
	n.powerLoss(loseAll)
	n.open()
	n.wantFenced()
	n.expect(1, waiting)
	n.expect(2, long)
}

// A file of several slots counts against the limit as long as it is the newest one. If the next append does not fit beside
// it, nothing would ever fill it.
func TestALongFileDoesNotKeepAppendsOut(t *testing.T) {
	n := newNode(t, 1, tightConfig(), 2)
	n.open()
	wanted := n.j.Room() - n.cfg.FileBytes
	const last = 48 // these take less room in one record than in a batch each
	for i := uint64(1); i <= last; i++ {
		n.put(1, journal.HardState{Term: 1}, span(i, i, 1, strings.Repeat("w", 900)))
	}
	tick := func() bool {
		admitted := n.j.Admit(journal.ProposedRecords, wanted, journal.Neighbours{}) == journal.Admitted
		n.j.ReleaseSurplus()
		if len(n.j.Laggards(2)) > 0 {
			n.j.Checkpointed(1, last, last, 1)
		}
		n.settle()
		return admitted
	}
	for range 5 {
		tick()
	}
	rolls := n.j.Stats().Rolls
	if tick() || n.j.Stats().Files != 1 || n.j.Stats().Rolls != rolls {
		t.Fatalf("the entries do not rest in one long file: %+v", n.j.Stats())
	}
	n.put(1, journal.HardState{Term: 1, Commit: last}, nil)
	n.j.View(1).SetApplied(last)
	for i := 0; !tick(); i++ {
		if i == 5 {
			t.Fatalf("there is room for only %d of %d bytes, although all entries are applied", n.j.Room(), wanted)
		}
	}
}

// The entries for which a long spare is made may be applied before it is ready. They are not moved then, so the spare
// would release nothing, and would take the slots that the journal needs for its next file.
func TestALongSpareIsNotUsedInVain(t *testing.T) {
	n := newNode(t, 1, tightConfig(), 2)
	n.open()
	hasLongSpare := func() bool {
		for name, file := range n.disk.names {
			if strings.Contains(name, "spare") && int64(len(file.cache)) > n.cfg.FileBytes {
				return true
			}
		}
		return false
	}
	last := uint64(0)
	for !hasLongSpare() {
		if last++; last > 100 {
			t.Fatal("no long spare was made")
		}
		done := false
		entry := span(last, last, 1, strings.Repeat("w", large))
		n.j.Append(1, journal.HardState{Term: 1}, entry, func() { done = true })
		n.run(func() bool { return done || hasLongSpare() })
	}
	n.j.Append(1, journal.HardState{Term: 1, Commit: last - 1}, nil, func() {})
	n.j.View(1).SetApplied(last - 1)
	n.settle()
	if over := n.excess(); over > 0 {
		t.Errorf("the journal exceeds its limit by %d bytes", over)
	}
}

// Raft applies the entries of an append only when all of them are durable. Those that a slow disk has written
// so far need no move, which would exceed the limit.
func TestCommittedEntriesOfALongAppendAreNotMoved(t *testing.T) {
	cfg := tightConfig()
	cfg.Spares = 2
	n := newNode(t, 1, cfg, 2)
	n.open()
	n.settle()
	n.guardLimit(nil)
	const last = 46
	done := false
	entries := span(1, last, 1, strings.Repeat("w", large))
	n.j.Append(1, journal.HardState{Term: 1, Commit: last}, entries, func() { done = true })
	for !done {
		if n.j.Admit(journal.ProposedRecords, 4*cfg.FileBytes, journal.Neighbours{}) != journal.AtLimit {
			t.Fatal("the journal is not at its limit")
		}
		n.j.ReleaseSurplus()
		n.now += 100 * time.Millisecond
		if !n.step() {
			t.Fatal("the append does not end")
		}
	}
}

// Uncommitted entries keep the old files, and a file to which they could be moved would exceed the limit. They are
// usually committed a moment later, and then need no move.
func TestAMoveExceedsTheLimitOnlyWhenARefusedAppendHasWaited(t *testing.T) {
	n := newNode(t, 1, tightConfig(), 2)
	n.open()
	n.settle()
	n.j.Append(1, journal.HardState{Term: 1}, span(1, 46, 1, strings.Repeat("w", large)), func() {})
	n.settle()
	exceeded := false
	n.fault = func(_, _ string) error {
		exceeded = exceeded || n.excess() > 0
		return nil
	}
	for _, waited := range []time.Duration{0, 2 * time.Second} {
		n.now += waited
		if n.j.Admit(journal.ProposedRecords, 4*n.cfg.FileBytes, journal.Neighbours{}) != journal.AtLimit {
			t.Fatal("the journal is not at its limit")
		}
		n.j.ReleaseSurplus()
		if n.settle(); exceeded != (waited > 0) {
			t.Errorf("after %v, the journal has exceeded its limit: %t", waited, exceeded)
		}
	}
}

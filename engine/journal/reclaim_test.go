package journal_test

import (
	"strings"
	"testing"

	"github.com/lockstep-log/lockstep/engine/journal"
)

// reclaimConfig returns a configuration in which the journal may keep only a few files.
func reclaimConfig() journal.Config {
	cfg := smallConfig()
	cfg.RetainBytes, cfg.MaxBytes = 6*cfg.FileBytes, 12*cfg.FileBytes
	return cfg
}

// TestFollowersKeepNoMoreThanRetainBytes checks that the journal keeps at most RetainBytes of files
// for a follower that never returns.
func TestFollowersKeepNoMoreThanRetainBytes(t *testing.T) {
	n := newNode(t, 1, reclaimConfig(), 2)
	n.open()
	n.put(2, journal.HardState{Term: 1, Commit: 1}, span(1, 1, 1, "wanted by somebody"))
	n.j.View(2).SetApplied(1)
	n.j.Checkpointed(2, 1, 1, 1)
	most := 0
	for i := uint64(1); i <= 200; i++ {
		n.put(1, journal.HardState{Term: 1, Commit: i}, span(i, i, 1, strings.Repeat("w", 1200)))
		n.j.View(1).SetApplied(i)
		// Retain is not called, so followers may need all entries.
		n.j.Checkpointed(1, i, i, 1)
		n.settle()
		most = max(most, n.j.Stats().Files)
		if first, _ := n.j.View(1).FirstIndex(); first > i+1 {
			t.Fatalf("first entry %d after a checkpoint at %d", first, i)
		}
	}
	if most != 6 {
		t.Errorf("at most %d files of 6 were kept", most)
	}
	first, _ := n.j.View(1).FirstIndex()
	if first == 1 || first > 180 {
		t.Errorf("first entry %d of 200", first)
	}
	if f, _ := n.j.View(2).FirstIndex(); f != 2 || n.full() {
		t.Errorf("group 2 begins at %d, full: %v", f, n.full())
	}
	n.powerLoss(loseAll)
	n.open()
	n.wantFenced()
	if again, _ := n.j.View(1).FirstIndex(); again < first {
		t.Errorf("first entry %d, before the crash %d", again, first)
	}
}

// TestBlockingNamesGroupsOfAFullJournal checks that a journal becomes full if no group makes a
// checkpoint. Blocking must then return the groups and the reasons, and the last two files must
// still accept small appends. A checkpoint must make room again.
func TestBlockingNamesGroupsOfAFullJournal(t *testing.T) {
	n := newNode(t, 1, reclaimConfig(), 3)
	n.open()
	n.idle(2)
	n.put(3, journal.HardState{Term: 1}, span(1, 1, 1, "not applied, and not few"))
	i := uint64(0)
	for !n.full() {
		i++
		n.busy(i)
		n.settle()
		n.j.Laggards(3)
		if i > 300 {
			t.Fatal("never full")
		}
	}
	if s := n.j.Stats(); s.Files != 11 {
		t.Errorf("full with %d files of 12", s.Files)
	}
	blocks := n.j.Blocking()
	if len(blocks) != 2 || blocks[0].Group != 2 || blocks[0].Files < 10 || blocks[0].Bytes < 10*n.cfg.FileBytes || blocks[0].Why == blocks[1].Why {
		t.Errorf("blocking: %+v", blocks)
	}
	n.j.Checkpointed(2, 1, 1, 1)
	n.settle()
	if n.full() {
		t.Error("still full: the entries that group 3 cannot apply were not moved")
	}
	n.j.View(3).SetApplied(1)
	n.j.Checkpointed(3, 1, 1, 1)
	if n.full() || n.j.Blocking() != nil {
		t.Errorf("still full; blocking: %+v", n.j.Blocking())
	}
	n.busy(i + 1)
	for range 30 {
		i++
		n.busy(i + 1)
	}
	n.settle()
	if s := n.j.Stats(); s.Files > 3 || len(n.disk.names) > 5 {
		t.Errorf("%d files, %d names", s.Files, len(n.disk.names))
	}
}

// TestSurplusIsReleasedWithoutAppends checks that a checkpoint after a burst releases the files of that burst,
// and that the journal begins no file in vain.
func TestSurplusIsReleasedWithoutAppends(t *testing.T) {
	cfg := reclaimConfig()
	cfg.RetainBytes = 2 * cfg.FileBytes
	n := newNode(t, 1, cfg, 2)
	n.open()
	n.j.Laggards(2)
	i := uint64(0)
	for n.j.Stats().Files < 9 {
		i++
		n.put(1, journal.HardState{Term: 1, Commit: i}, span(i, i, 1, strings.Repeat("w", 1200)))
		n.j.View(1).SetApplied(i)
	}
	rollsInTenCalls := func() uint64 {
		before := n.j.Stats().Rolls
		for range 10 {
			n.j.ReleaseSurplus()
			n.settle()
		}
		return n.j.Stats().Rolls - before
	}
	if rolls := rollsInTenCalls(); rolls != 0 {
		t.Errorf("%d files were begun while all were needed", rolls)
	}
	n.j.Checkpointed(1, 1, i, 1)
	if rolls := rollsInTenCalls(); rolls != 1 || n.j.Stats().Files > 2 {
		t.Errorf("%d files were begun after the checkpoint, and %d are left", rolls, n.j.Stats().Files)
	}
	n.powerLoss(loseAll)
	n.open()
	n.wantFenced()
}

// TestSurplusThatMustStayCostsOneFile checks a journal that keeps old files because of a sector that was unreadable.
// ReleaseSurplus must not begin one file after the other.
func TestSurplusThatMustStayCostsOneFile(t *testing.T) {
	cfg := smallConfig()
	cfg.RetainBytes = 2 * cfg.FileBytes
	cfg.MaxBytes = 32 * cfg.FileBytes
	cfg.Spares = 2 // so that each Open begins a file
	n := newNode(t, 1, cfg, 3)
	n.open()
	n.put(2, journal.HardState{Term: 3, Commit: 3}, span(1, 3, 3, strings.Repeat("x", 1000)))
	written := n.written(2)[0]
	n.settle()
	n.kill()
	n.badSector(written.File, written.Offset)
	n.open()
	n.wantFenced(2)
	next := uint64(1)
	n.rollOn(&next, 11)
	for i := uint64(1); i <= 8; i++ { // too much to be moved
		n.put(3, journal.HardState{Term: 1}, span(i, i, 1, strings.Repeat("u", 1500)))
	}
	n.settle()
	n.powerLoss(loseAll)
	n.bad = nil
	n.open()
	n.wantFenced()
	n.j.View(2).SetApplied(3)
	n.j.Checkpointed(2, 1, 3, 3)
	n.j.View(1).SetApplied(next - 1)
	n.j.Checkpointed(1, next, next-1, 1)
	before := n.j.Stats().Files
	for range 20 {
		n.j.Laggards(4)
		n.j.ReleaseSurplus()
		n.settle()
	}
	if after := n.j.Stats().Files; after != before+1 {
		t.Errorf("%d files have become %d", before, after)
	}
}

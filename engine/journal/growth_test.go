package journal_test

import (
	"slices"
	"strings"
	"testing"

	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/journal"
)

// busy appends a long entry i to group 1 and makes a checkpoint that covers it. No follower needs
// the entry, so it does not prevent the release of old files.
func (n *node) busy(i uint64) {
	n.tb.Helper()
	n.put(1, journal.HardState{Term: 1, Commit: i}, span(i, i, 1, strings.Repeat("w", 1200)))
	n.j.View(1).SetApplied(i)
	n.j.Checkpointed(1, i, i, 1)
	n.j.Retain(1, i+1)
}

// idle lets a group keep an old file: it appends an entry and makes no checkpoint. The journal does
// not move the entry into a new file, because it moves only entries that take less than a
// thousandth of a file, and the files of these tests are small.
func (n *node) idle(g env.GroupID) {
	n.tb.Helper()
	n.put(g, journal.HardState{Term: 1, Commit: 1}, span(1, 1, 1, "once used and then left alone"))
	n.j.View(g).SetApplied(1)
	n.j.Retain(g, 2)
}

// TestLaggardsBoundTheFiles checks a limit from the package documentation: if the caller
// checkpoints every group that Laggards(n) returns, there are at most n+2 files, not counting
// spares. It also checks that more files are kept without these checkpoints.
func TestLaggardsBoundTheFiles(t *testing.T) {
	for _, limit := range []int{1, 3, 6} {
		n := newNode(t, 1, smallConfig(), 3)
		n.open()
		most, named := 0, 0
		for i := uint64(1); i <= 200; i++ {
			n.busy(i)
			if i%70 == 1 && i/70 < 2 {
				n.idle(env.GroupID(2 + i/70))
			}
			for _, g := range n.j.Laggards(limit) {
				named++
				n.j.Checkpointed(g, 1, 1, 1)
			}
			n.settle()
			most = max(most, n.j.Stats().Files)
			if names := len(n.disk.names); names > limit+2+n.cfg.Spares {
				t.Fatalf("limit %d: %d files and spares", limit, names)
			}
		}
		if most > limit+2 || most <= limit || named != 2 {
			t.Errorf("limit %d: at most %d files, %d checkpoints asked for", limit, most, named)
		}
	}
	n := newNode(t, 1, smallConfig(), 2)
	n.open()
	n.idle(2)
	for i := uint64(1); i <= 200; i++ {
		n.busy(i)
	}
	if s := n.j.Stats(); s.Files < 20 {
		t.Errorf("group 2 has no checkpoint, but there are only %d files", s.Files)
	}
}

// TestASteadyLoadNeedsNoNewFiles has checkpoints that release several files at once. All of them must be used
// again, because filling a new file with zeros takes as much of the disk's time as filling it with entries.
func TestASteadyLoadNeedsNoNewFiles(t *testing.T) {
	for _, limit := range []int{1, 4, 7} {
		n := newNode(t, 1, smallConfig(), 1)
		n.open()
		i := uint64(0)
		createdUntil := func(rolls uint64) uint64 {
			for n.j.Stats().Rolls < rolls {
				i++
				n.put(1, journal.HardState{Term: 1, Commit: i}, span(i, i, 1, strings.Repeat("w", 1200)))
				n.j.View(1).SetApplied(i)
				n.j.Retain(1, i+1)
				if len(n.j.Laggards(limit)) > 0 {
					n.j.Checkpointed(1, i, i, 1)
				}
				n.settle()
				if names := len(n.disk.names); names > limit+3+n.cfg.Spares { // one of them is the witness
					t.Fatalf("limit %d: %d files and spares", limit, names)
				}
			}
			return n.j.Stats().Spares
		}
		if warm := createdUntil(20); createdUntil(60) > warm {
			t.Errorf("limit %d: %d new files were created for 40", limit, n.j.Stats().Spares-warm)
		}
	}
}

// TestSparesOfABurstAreRemoved checks that the disk gets most of the room back that late checkpoints have taken.
func TestSparesOfABurstAreRemoved(t *testing.T) {
	const limit = 3
	n := newNode(t, 1, smallConfig(), 2)
	n.open()
	n.idle(2)
	for i := uint64(1); n.j.Stats().Rolls < 22; i++ {
		n.busy(i)
		if n.j.Stats().Rolls == 20 && len(n.j.Laggards(limit)) > 0 {
			n.j.Checkpointed(2, 1, 1, 1)
		}
		n.settle()
	}
	if spares := len(n.disk.names) - n.j.Stats().Files - 1; spares > n.cfg.Spares+limit || n.j.Stats().Recycled < 20 {
		t.Errorf("%d spares are left of %d released files", spares, n.j.Stats().Recycled)
	}
}

// TestLaggardsBeginWithTheOldestFile checks the order of the groups that Laggards returns. The
// groups with entries in the oldest file must come first.
func TestLaggardsBeginWithTheOldestFile(t *testing.T) {
	n := newNode(t, 1, smallConfig(), 3)
	n.open()
	i := uint64(1)
	for _, g := range []env.GroupID{3, 2} {
		n.idle(g)
		for rolls := n.j.Stats().Rolls; n.j.Stats().Rolls < rolls+2; i++ {
			n.busy(i)
		}
	}
	if got, want := n.j.Laggards(1), []env.GroupID{3, 2}; !slices.Equal(got, want) {
		t.Errorf("Laggards returns %v, want %v", got, want)
	}
}

// TestLaggardsOmitsGroupsThatACheckpointDoesNotHelp checks that Laggards returns only groups for
// which a checkpoint releases files.
func TestLaggardsOmitsGroupsThatACheckpointDoesNotHelp(t *testing.T) {
	n := newNode(t, 1, smallConfig(), 5)
	n.open()
	n.idle(2)
	n.put(3, journal.HardState{Term: 1}, span(1, 1, 1, "not applied"))
	n.j.Retain(3, 2)
	n.put(4, journal.HardState{Term: 1, Commit: 1}, span(1, 2, 1, "a follower lags"))
	n.j.View(4).SetApplied(1)
	n.j.Retain(4, 1)
	n.j.Checkpointed(4, 1, 1, 1)
	n.put(5, journal.HardState{Term: 6, Vote: 2}, nil) // group 5 has no entries and needs no file
	for i := uint64(1); n.j.Stats().Rolls < 4; i++ {
		if got := n.j.Laggards(4); got != nil {
			t.Fatalf("%d files, and Laggards returns %v", n.j.Stats().Files, got)
		}
		n.busy(i)
	}
	if got, want := n.j.Laggards(3), []env.GroupID{2}; !slices.Equal(got, want) {
		t.Errorf("Laggards returns %v, want %v", got, want)
	}
	n.j.Checkpointed(2, 1, 1, 1)
	if got := n.j.Laggards(3); got != nil {
		t.Errorf("after the checkpoint, Laggards returns %v", got)
	}
}

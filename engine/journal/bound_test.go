package journal_test

import (
	"slices"
	"strings"
	"testing"

	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/journal"
)

// tightConfig returns a configuration in which MaxBytes is as small as allowed: 8 files.
func tightConfig() journal.Config {
	cfg := smallConfig()
	cfg.RetainBytes, cfg.MaxBytes = 0, 8*cfg.FileBytes
	return cfg
}

// large is the length of an entry that is too large to be appended after Journal.Admit
// has refused records.
const large = 1500

// TestTakesCountsQueuedEntries checks that Takes counts entries that are still in the queue. A
// caller that asks Takes before each append must stay within MaxBytes, and must be able to use at
// least half of it.
func TestTakesCountsQueuedEntries(t *testing.T) {
	for _, bytes := range []int{100, large, 3000} {
		n := newNode(t, 1, tightConfig(), 2)
		n.open()
		taken, i := 0, uint64(0)
		for n.takes(int64(bytes)) {
			i++
			n.j.Append(1, journal.HardState{Term: 1}, span(i, i, 1, strings.Repeat("w", bytes)), nil)
			taken += bytes + 72 // the header of the record has 72 bytes
		}
		most := 0
		n.run(func() bool {
			most = max(most, len(n.disk.names))
			return n.j.Stats().QueueLength == 0
		})
		n.settle()
		most = max(most, len(n.disk.names))
		// `most` also counts the witness, which is a file of the journal in another directory.
		if allowed := int(n.cfg.MaxBytes/n.cfg.FileBytes) + n.cfg.Spares; most > allowed+1 {
			t.Errorf("entries of %d bytes: %d files, want at most %d", bytes, most-1, allowed)
		}
		if least := int(n.cfg.MaxBytes) / 2; taken < least {
			t.Errorf("entries of %d bytes: only %d bytes were accepted, MaxBytes is %d", bytes, taken, n.cfg.MaxBytes)
		}
	}
}

// TestTakesCountsExpectedEntries checks that entries announced by Expect take up room until the
// announcement is withdrawn.
func TestTakesCountsExpectedEntries(t *testing.T) {
	n := newNode(t, 1, tightConfig(), 2)
	n.open()
	room := n.j.Room()
	if n.j.Expect(room); n.j.Room() != 0 || !n.full() || n.takes(1) {
		t.Errorf("room %d, full: %v", n.j.Room(), n.full())
	}
	if n.j.Expect(-room); n.j.Room() != room || n.full() || !n.takes(1) {
		t.Errorf("room %d of %d, full: %v", n.j.Room(), room, n.full())
	}
}

// TestRestartEndsFull fills a journal whose old files are needed by one group. When a snapshot
// replaces the log of this group, the journal must have room again at once, even if nothing is
// appended.
func TestRestartEndsFull(t *testing.T) {
	n := newNode(t, 1, tightConfig(), 2)
	n.open()
	for i := uint64(1); !n.full(); i++ {
		n.put(1, journal.HardState{Term: 1}, span(i, i, 1, strings.Repeat("w", large)))
	}
	done := false
	n.j.Restart(1, journal.HardState{Term: 1, Commit: 500}, 1, 500, 1, func() { done = true })
	n.run(func() bool { return done })
	if n.full() {
		t.Errorf("still full, with room for %d bytes", n.j.Room())
	}
}

// fillFiles appends entries of group 1, and applies them, until the journal has this number of files. It
// returns the last index.
func (n *node) fillFiles(files int) (last uint64) {
	for n.j.Stats().Files < files {
		last++
		n.put(1, journal.HardState{Term: 1, Commit: last}, span(last, last, 1, strings.Repeat("w", large)))
		n.j.View(1).SetApplied(last)
	}
	return last
}

// TestLaggardsMakeRoomForARefusedAppend checks which groups Laggards returns after Takes has
// refused an append. It must return every group whose entries prevent the removal of an old file,
// even if the journal has fewer files than allowed. After these groups have made a checkpoint,
// there must be room for the append, and Laggards must return no group.
func TestLaggardsMakeRoomForARefusedAppend(t *testing.T) {
	n := newNode(t, 1, tightConfig(), 2)
	n.open()
	i := n.fillFiles(3)
	if got := n.j.Laggards(8); got != nil {
		t.Errorf("Laggards before an append was refused: %v", got)
	}
	want := n.j.Room() + 1
	if n.full() || n.j.Stats().Full || n.takes(want) {
		t.Fatalf("full: %v", n.full())
	}
	if got := n.j.Laggards(8); !slices.Equal(got, []env.GroupID{1}) || !n.j.Stats().Full {
		t.Errorf("Laggards returns %v, full: %v", got, n.j.Stats().Full)
	}
	n.j.Checkpointed(1, 1, i, 1)
	if got := n.j.Laggards(8); got != nil || !n.takes(want) || n.j.Stats().Full {
		t.Errorf("Laggards after a checkpoint returns %v, room for %d bytes", got, n.j.Room())
	}
}

// TestTakesKnowsOfCheckpoints checks that a large append is accepted if a checkpoint has made room for
// it. Without this, a follower could refuse the same append for ever, because nothing else changes.
func TestTakesKnowsOfCheckpoints(t *testing.T) {
	n := newNode(t, 1, tightConfig(), 2)
	n.open()
	i := n.fillFiles(3)
	want := n.j.Room() + 1
	n.j.Checkpointed(1, 1, i, 1)
	if !n.takes(want) {
		t.Errorf("%d bytes are refused, and there is room for %d", want, n.j.Room())
	}
}

// TestPendingBytes checks that Pressure reports true if there are too many bytes of entries that
// are not durable, not applied or only announced by Expect.
func TestPendingBytes(t *testing.T) {
	cfg := tightConfig()
	cfg.WindowBytes, cfg.PendingBytes = 1<<20, 4000
	n := newNode(t, 1, cfg, 1)
	n.open()
	n.put(1, journal.HardState{Term: 1}, span(1, 2, 1, strings.Repeat("w", large)))
	if n.j.Pressure() {
		t.Error("pressure after two entries of 1500 bytes")
	}
	n.j.Expect(1000)
	if !n.j.Pressure() {
		t.Error("no pressure although expected bytes exceed the limit")
	}
	n.j.Expect(-1000)
	n.put(1, journal.HardState{Term: 1, Commit: 3}, span(3, 3, 1, strings.Repeat("w", large)))
	if !n.j.Pressure() {
		t.Error("no pressure after three entries of 1500 bytes")
	}
	n.j.View(1).SetApplied(1)
	if n.j.Pressure() {
		t.Error("pressure although the entries are applied")
	}
	if cfg.PendingBytes = -1; cfg.Validate() == nil {
		t.Error("a negative PendingBytes is valid")
	}
}

// full reports whether the journal's room is used up.
func (n *node) full() bool { return n.j.Room() <= 0 }

// takes reports whether the journal admits new records of this length. If not, it releases files, as a node does.
func (n *node) takes(bytes int64) bool {
	if n.j.Admit(journal.NewRecords, bytes, journal.Neighbours{}) == journal.Admitted {
		return true
	}
	n.j.ReleaseSurplus()
	return false
}

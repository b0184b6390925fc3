package view

import (
	"slices"
	"time"

	"github.com/lockstep-log/lockstep/sim"
)

// maxGrowth is the largest number of elements in Entries.growth. If another element is added, the
// older half is removed first.
const maxGrowth = 512

// Entries is the real state of a replica's log, as the replica's own events show it.
type Entries struct {
	End     uint64   // index of the last entry
	Durable uint64   // index of the last durable entry
	Term    uint64   // highest term of all entries and snapshots that the log has ever had
	growth  []growth // when the log grew and where it ended then, oldest first
	// replaced has the ends of the log that were replaced before they were durable, oldest first. The disk
	// still writes them, and only then the entries that have taken their place.
	replaced []indexes
}

type indexes struct{ first, last uint64 }

type growth struct {
	at  Instant
	end uint64
}

// Instant is a moment: the true time, and the time that a machine's clock showed. The clock may stand
// still, so several moments can have the same local time.
type Instant struct {
	True  sim.Time
	Local int64
}

// Recovered is called when a new process has found a log on its disk, and when the replica has
// installed a snapshot. In both cases, the log ends at the index `last`.
func (l *Entries) Recovered(now Instant, last uint64) {
	l.End, l.Durable, l.replaced = last, last, nil
	l.growth = append(l.growth[:0], growth{now, last})
}

// Entry records a new entry at the given index. The new entry replaces all entries that the log had
// from this index on.
func (l *Entries) Entry(now Instant, index uint64) {
	if index <= l.End && l.Durable < l.End {
		l.replaced = append(l.replaced, indexes{index, l.End})
	}
	l.End = index
	l.Durable = min(l.Durable, index-1)
	for n := len(l.growth); n > 0 && l.growth[n-1].end >= index; n-- {
		l.growth = l.growth[:n-1]
	}
	if n := len(l.growth); n > 0 && now.True-l.growth[n-1].at.True < int64(10*time.Millisecond) {
		l.growth[n-1].end = index
		return
	}
	if len(l.growth) == maxGrowth {
		l.growth = slices.Delete(l.growth, 0, maxGrowth/2)
	}
	l.growth = append(l.growth, growth{now, index})
}

// Persisted is called when all entries up to an index are durable. Entries that were replaced meanwhile do not
// count.
func (l *Entries) Persisted(last uint64) {
	valid := last
	for _, r := range l.replaced {
		valid = min(valid, r.first-1)
	}
	if len(l.replaced) > 0 && last >= l.replaced[0].last {
		l.replaced = l.replaced[1:]
	}
	l.Durable = min(max(l.Durable, valid), l.End)
}

// CaughtUpAt is called for the log of a leader. It returns the moment at which the log grew beyond
// the given index, or `now` if the log has no later entries. A follower with all entries up to the
// index was caught up until that moment. If the moment is too long ago to be known, `known` is
// false.
func (l *Entries) CaughtUpAt(now Instant, index uint64) (at Instant, known bool) {
	if index >= l.End {
		return now, true
	}
	for i, g := range slices.Backward(l.growth) {
		if g.end <= index {
			if i+1 < len(l.growth) {
				return l.growth[i+1].at, true
			}
			return now, true
		}
	}
	return Instant{}, false
}

// Appended returns when the entry at an index was added to the log, to within a few milliseconds.
func (l *Entries) Appended(now Instant, index uint64) (at Instant, known bool) {
	if index > l.End {
		return now, false
	}
	return l.CaughtUpAt(now, index-1)
}

package journal

import (
	"time"

	"go.etcd.io/raft/v3/raftpb"
)

// entryOverheadBytes is the memory that an entry takes in addition to its data.
const entryOverheadBytes = 160

func entryCost(e *raftpb.Entry) int64 { return int64(len(e.GetData())) + entryOverheadBytes }

// window holds the newest entries of a group in memory.
//
// Invariants:
//  1. entries[i] is the entry at index first+i. The last element is the last entry of the log.
//     Without entries, `first` is the last index of the log plus one.
//  2. Entries from the index `pin` on are pinned: they must stay in memory, because they are not
//     durable or not applied yet.
//  3. `bytes` is the length of all entries when they are encoded in a record.
type window struct {
	first   uint64
	entries []*raftpb.Entry
	pin     uint64
	bytes   int64
}

func (w *window) from(lo, hi uint64) []*raftpb.Entry { return w.entries[lo-w.first : hi-w.first] }

// addToWindow adds the next entry of the log to those that v holds in memory.
func (j *Journal) addToWindow(v *View, e *raftpb.Entry) {
	v.window.entries = append(v.window.entries, e)
	v.window.bytes += int64(entryBytes(e))
	j.memory.window += entryCost(e)
	if e.GetIndex() >= v.window.pin {
		j.memory.pinned += entryCost(e)
	}
}

// drop removes the oldest entry. It returns false if there is none or if it is pinned.
func (w *window) drop(m *memory) bool {
	if len(w.entries) == 0 || w.first >= w.pin {
		return false
	}
	m.window -= entryCost(w.entries[0])
	w.bytes -= int64(entryBytes(w.entries[0]))
	w.entries[0] = nil
	w.entries = w.entries[1:]
	w.first++
	return true
}

// cut removes the entries from index `from` on.
func (w *window) cut(from uint64, m *memory) {
	keep := 0
	if from > w.first {
		keep = int(from - w.first)
	}
	for i := keep; i < len(w.entries); i++ {
		m.window -= entryCost(w.entries[i])
		w.bytes -= int64(entryBytes(w.entries[i]))
		if w.first+uint64(i) >= w.pin {
			m.pinned -= entryCost(w.entries[i])
		}
		w.entries[i] = nil
	}
	w.entries = w.entries[:min(keep, len(w.entries))]
	w.first = min(w.first, from)
	w.pin = min(w.pin, from)
}

// unpin is called after entries became durable or were applied. It raises window.pin, the index of the
// first entry that must stay in memory. Entries may leave memory once they are both durable and
// applied.
func (v *View) unpin() {
	w := &v.window
	pin := min(v.applied, v.durable, v.log.last) + 1
	// Only the entries in memory are visited, because the pin of a group that was fenced starts again at 0.
	for i := max(w.pin, w.first); i < min(pin, w.first+uint64(len(w.entries))); i++ {
		v.journal.memory.pinned -= entryCost(w.entries[i-w.first])
	}
	w.pin = max(w.pin, pin)
}

// shrink removes the oldest entries while the budget is exceeded.
func (v *View) shrink() {
	for v.journal.overBudget() && v.window.drop(&v.journal.memory) {
	}
}

// forget frees the memory of entries that no follower needs: those before the index `from`. It does
// so even if the memory budget has room, because a small heap fits into the processor's caches. It
// keeps the entries after the checkpoint while it has all of them and they are few (fewBytes), because
// they may have to be moved into the next file.
func (v *View) forget(from uint64) {
	w := &v.window
	for w.first < from && (w.bytes > v.journal.fewBytes() || w.first != v.group.neededFrom()) && w.drop(&v.journal.memory) {
	}
}

// cold is a cache of consecutive entries that were read back from the files. They are older than
// the entries in the window.
type cold struct {
	first   uint64
	entries []*raftpb.Entry
	bytes   int64
	keep    time.Duration // monotonic time before which the cache is not evicted
	reading bool          // a read is in flight; there is only one at a time
}

// from returns the cached entries with an index in [lo, hi). It returns nil if the entry at lo is
// not in the cache.
func (c *cold) from(lo, hi uint64) []*raftpb.Entry {
	if lo < c.first || lo-c.first >= uint64(len(c.entries)) {
		return nil
	}
	return c.entries[lo-c.first : min(hi-c.first, uint64(len(c.entries)))]
}

func (c *cold) next() uint64 { return c.first + uint64(len(c.entries)) }

// cut removes the entries from index `from` on.
func (c *cold) cut(from uint64, m *memory) {
	for len(c.entries) > 0 && c.next() > from {
		last := len(c.entries) - 1
		c.uncount(c.entries[last], m)
		c.entries[last] = nil
		c.entries = c.entries[:last]
	}
}

func (c *cold) uncount(e *raftpb.Entry, m *memory) {
	c.bytes -= entryCost(e)
	m.cold -= entryCost(e)
}

func (v *View) dropCold() {
	v.journal.memory.cold -= v.cold.bytes
	v.cold = cold{reading: v.cold.reading}
}

package journal

import (
	"errors"
	"fmt"
	"io"
	"slices"

	"go.etcd.io/raft/v3/raftpb"

	"github.com/lockstep-log/lockstep/engine/env"
)

// gapBytes is the largest gap between two records that are read together.
const gapBytes = 16 << 10

// scatteredReads limits the reads of one read-back.
const scatteredReads = 32

// readAhead starts a task that reads entries from the files into the cache v.cold. The task begins at
// index lo, or after the last cached entry if the entry at lo is in the cache already. If lo is in the
// first half of the cache, there are enough entries for now, and readAhead does nothing.
func (v *View) readAhead(lo uint64) {
	c := &v.cold
	if c.reading || v.damage != nil || v.journal.stopped() {
		return
	}
	from := lo
	if n := uint64(len(c.entries)); lo >= c.first && lo < c.next() {
		if lo-c.first < n/2 || c.next() >= v.window.first {
			return
		}
		from = c.next()
	}
	if !v.journal.mayReadBack() {
		return // raft will ask for these entries again
	}
	c.reading = true
	v.journal.memory.readBacks++
	v.journal.tasks.Go("journal read-back", func(t *env.Task) { v.readBack(t, from) })
}

func (v *View) readBack(t *env.Task, from uint64) {
	entries, err := v.readScattered(t, from)
	v.cold.reading = false
	v.journal.memory.readBacks--
	if v.journal.failed != nil || v.journal.closed() || v.ended() || errors.Is(err, errGone) {
		return
	}
	if err != nil {
		v.reportDamage(err)
		return
	}
	entries = v.stillCurrent(from, entries)
	if len(entries) == 0 {
		return
	}
	v.fillCold(from, entries)
	e := v.event(env.EventReadBack)
	e.First, e.Last = from, from+uint64(len(entries))-1
	v.journal.env.Tracer.Trace(e)
	v.journal.stats.ReadBacks++
	v.journal.evict(v)
}

// readScattered reads about ReadBackBytes of the entries that are not in memory, from the index `from` on. Among
// thousands of groups, each record of a group needs a read of its own. After an error it returns the entries that
// it has, and the error only if there are none.
func (v *View) readScattered(t *env.Task, from uint64) (entries []*raftpb.Entry, err error) {
	size := int64(0)
	for range scatteredReads {
		more, err := v.read(t, from, v.window.first-1)
		if err != nil && len(entries) == 0 {
			return nil, err
		}
		for _, e := range more {
			size += entryCost(e)
		}
		entries, from = append(entries, more...), from+uint64(len(more))
		if len(more) == 0 || from >= v.window.first || size >= int64(v.journal.cfg.ReadBackBytes)/2 || v.journal.stopped() || v.ended() {
			break
		}
	}
	return entries, nil
}

// stillCurrent returns the entries before the first one that is no longer in the log. raft may have
// replaced entries while they were read. An entry is the same if its index and term are the same.
func (v *View) stillCurrent(from uint64, entries []*raftpb.Entry) []*raftpb.Entry {
	for i, e := range entries {
		if term, ok := v.log.term(from + uint64(i)); !ok || term != e.GetTerm() {
			return entries[:i]
		}
	}
	return entries
}

// fillCold puts entries that were read from the files into the cache v.cold. If they follow the
// entries in the cache, they are added, and the oldest entries are removed when the cache becomes
// too big. Otherwise they replace the whole content.
func (v *View) fillCold(from uint64, entries []*raftpb.Entry) {
	c, m := &v.cold, &v.journal.memory
	if c.next() != from || len(c.entries) == 0 {
		v.dropCold()
		c.first = from
	}
	for _, e := range entries {
		c.bytes += entryCost(e)
		m.cold += entryCost(e)
	}
	c.entries = append(c.entries, entries...)
	c.keep = v.journal.env.Clock.Monotonic() + coldKeep
	for c.bytes > 3*int64(v.journal.cfg.ReadBackBytes) && c.first < from {
		c.uncount(c.entries[0], m)
		c.entries[0] = nil
		c.entries, c.first = c.entries[1:], c.first+1
	}
}

// reportDamage stores the error of a failed attempt to read entries of the group, and calls the
// function that was passed to OnDamage. Only the first error is reported.
func (v *View) reportDamage(err error) {
	if v.damage != nil {
		return
	}
	v.damage = err
	if v.journal.onDamage != nil {
		v.journal.onDamage(v.group.id, err)
	}
}

// Replay calls f for every entry with an index in [from, to], in order. If entries are not in
// memory, it reads them from the files. If f returns an error, Replay stops and returns that error.
// If an entry cannot be read, the error matches ErrDamaged.
func (v *View) Replay(t *env.Task, from, to uint64, f func(*raftpb.Entry) error) error {
	if from < v.log.first() || to > v.log.last {
		return fmt.Errorf("%w: entries %d to %d requested from a log of entries %d to %d", ErrDamaged, from, to, v.log.first(), v.log.last)
	}
	for from <= to {
		entries, err := v.someEntries(t, from, to)
		if err != nil {
			return err
		}
		for _, e := range entries {
			if err := f(e); err != nil {
				return err
			}
		}
		from += uint64(len(entries))
	}
	return nil
}

// someEntries returns the entry at index `from`, and possibly entries after it, but none after
// index `to`.
func (v *View) someEntries(t *env.Task, from, to uint64) ([]*raftpb.Entry, error) {
	if from >= v.window.first {
		// The result is a copy, because Replay calls a function for each of these entries, and
		// this function may remove entries from the window.
		return slices.Clone(v.window.from(from, to+1)), nil
	}
	entries, err := v.read(t, from, min(to, v.window.first-1))
	if err == nil {
		entries = v.stillCurrent(from, entries)
	}
	if err == nil && len(entries) == 0 {
		err = fmt.Errorf("%w: group %d: entry %d is not where it was written", ErrDamaged, v.group.id, from)
	}
	return entries, err
}

// errGone means that the entries left the journal before they were read.
var errGone = errors.New("journal: entries recycled")

// read reads entries from the files: the one at index `from`, and possibly later ones, up to index
// `to`. It reads at most ReadBackBytes, unless the first record alone is longer.
func (v *View) read(t *env.Task, from, to uint64) ([]*raftpb.Entry, error) {
	span := v.group.span(from, to, v.journal.cfg.ReadBackBytes)
	if len(span) == 0 {
		return nil, errGone
	}
	f := span[0].file
	f.readers++
	defer v.journal.release(f)
	buf, err := readSpan(t, span)
	if err != nil {
		span = span[:1] // try the first record alone, because the unreadable sector may be after it
		buf, err = readSpan(t, span)
	}
	if err != nil {
		return nil, &DamageError{File: f.name, Offset: span[0].offset, What: fmt.Sprintf("group %d: read: %v", v.group.id, err), unread: true}
	}
	own := 0
	for _, x := range span {
		own += x.length
	}
	sparse := own < len(buf)*3/4
	var entries []*raftpb.Entry
	for _, x := range span {
		part := buf[x.offset-span[0].offset:][:x.length]
		if sparse {
			part = slices.Clone(part) // the entries must not keep the records of other groups in memory
		}
		rec, err := parseRecord(part, place{f.incarnation, x.offset})
		if err == nil && (rec.group != v.group.id || rec.index > x.first || rec.last() < x.last) {
			err = errPlace
		}
		if err != nil {
			return nil, &DamageError{File: f.name, Offset: x.offset, What: fmt.Sprintf("group %d: entries %d..%d: %v", v.group.id, x.first, x.last, err)}
		}
		entries = appendEntries(entries, &rec, max(from, x.first), min(to, x.last))
	}
	return entries, nil
}

// readSpan reads the records at the given places with one read. They must be in the same file.
func readSpan(t *env.Task, span []extent) ([]byte, error) {
	first, last := &span[0], &span[len(span)-1]
	buf := make([]byte, last.offset+int64(last.length)-first.offset)
	n, err := t.ReadAt(first.file.handle, buf, first.offset)
	if n == len(buf) && errors.Is(err, io.EOF) {
		err = nil
	}
	return buf, err
}

// release must be called when a task has finished reading f. A retired file can be recycled once no
// task reads it.
func (j *Journal) release(f *file) {
	f.readers--
	if f.readers > 0 {
		return
	}
	if j.closed() {
		f.handle.Close()
	} else if len(j.spares.retired) > 0 {
		j.prepareSpares()
	}
}

// span returns the places of records that can be read with one read. The first record holds the
// entry at index `from`, and no record begins after index `to`. All are in the same file, with gaps
// of at most gapBytes. The read has at most maxBytes, unless the first record alone is longer.
func (g *group) span(from, to uint64, maxBytes int) []extent {
	i := g.findExtent(from)
	if i == len(g.extents) || g.extents[i].first > from {
		return nil
	}
	n := i + 1
	start, end := g.extents[i].offset, g.extents[i].offset+int64(g.extents[i].length)
	for ; n < len(g.extents) && g.extents[n].first <= to; n++ {
		x := &g.extents[n]
		if x.file != g.extents[i].file || x.offset < end || x.offset-end > gapBytes || x.offset+int64(x.length)-start > int64(maxBytes) {
			break
		}
		end = x.offset + int64(x.length)
	}
	return append([]extent(nil), g.extents[i:n]...)
}

// entryBlock is an entry together with the values that its fields point to. A slice of blocks
// therefore needs only one allocation for many entries.
type entryBlock struct {
	entry raftpb.Entry
	term  uint64
	index uint64
	kind  raftpb.EntryType
}

// appendEntries appends those entries of the record r that have an index in [from, to]. Their data
// shares memory with the record.
func appendEntries(out []*raftpb.Entry, r *record, from, to uint64) []*raftpb.Entry {
	if to < from {
		return out
	}
	blocks := make([]entryBlock, 0, to-from+1)
	r.each(func(index uint64, e entry) bool {
		if index < from {
			return true
		}
		if index > to {
			return false
		}
		blocks = append(blocks, entryBlock{term: e.term, index: index, kind: e.kind})
		b := &blocks[len(blocks)-1]
		b.entry.Term, b.entry.Index, b.entry.Type, b.entry.Data = &b.term, &b.index, &b.kind, e.data
		out = append(out, &b.entry)
		return true
	})
	return out
}

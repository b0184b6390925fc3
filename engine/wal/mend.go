package wal

import (
	"cmp"
	"errors"
	"fmt"
	"math"
	"slices"
	"strings"

	"github.com/lockstep-log/lockstep/engine/checkpoints"
	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/record"
)

// This file recovers a log without a journal that does not open. Such a log has no transactions and is not compacted,
// so each intact batch can stay, whatever is lost before it. Lost offsets become damaged segments, and are not reused.

// Remains describes a log without a journal as it would be after Mend.
type Remains struct {
	Start, End int64
	Damaged    []SegmentInfo // the segments that lack some or all of their records

	next checkpoint
}

// Equal reports whether the same records are left in both.
func (r *Remains) Equal(o *Remains) bool {
	return r.Start == o.Start && r.End == o.End && slices.Equal(r.Damaged, o.Damaged)
}

// Survey finds out what is left of a closed log without a journal, and changes nothing. It reads the segments after the
// checkpoint, or all if that is lost. The log is known to have had all offsets below `durable`.
func (l *Log) Survey(t *env.Task, durable int64) (*Remains, error) {
	names, ids, err := l.store.List(t)
	if err != nil && !errors.Is(err, env.ErrNotExist) {
		return nil, err
	}
	files := segmentFiles(names)
	c := l.empty(0, nil)
	c.state.start = durable
	if len(files) > 0 {
		c.state.start = files[0].Base
		c.generation = files[0].Generation
	}
	c.state.end = c.state.start
	if len(ids) > 0 {
		if newest, _, err := l.store.Read(t, ids[0], names); err == nil {
			c = newest.checkpoint
		} else if !errors.Is(err, ErrDamaged) {
			return nil, err
		}
	}
	w := &survey{l: l, generation: c.generation, rebuilt: rebuilt{state: c.state}}
	if w.producers, err = c.table(); err != nil {
		return nil, err
	}
	if err := w.addCheckpoint(t, c.segments, names); err != nil {
		return nil, err
	}
	for _, e := range files {
		if err := w.addFile(t, e); err != nil {
			return nil, err
		}
	}
	w.addGap(durable)
	return w.remains(c), nil
}

// segmentFiles returns the base offsets and the generations of the segments among some files, in offset order.
func segmentFiles(names []string) (files []extent) {
	for _, name := range names {
		base, generation, ok := parseSegmentName(name)
		if e := (extent{Base: base, Generation: generation}); ok && name == e.fileName() {
			files = append(files, e)
		}
	}
	slices.SortFunc(files, func(a, b extent) int { return cmp.Compare(a.Base, b.Base) })
	return files
}

// survey is the state of one call of Survey. The field `marked` is set in the segments that lack records.
type survey struct {
	rebuilt
	l          *Log
	generation uint32
}

// addCheckpoint adds the segments of the checkpoint, and the batches that follow in the last one.
func (w *survey) addCheckpoint(t *env.Task, extents []extent, names []string) error {
	for i, e := range extents {
		size, err := w.l.fileLength(t, e.fileName())
		if err != nil && !errors.Is(err, env.ErrNotExist) {
			return fmt.Errorf("%w: %w", ErrUnread, err)
		}
		s := w.l.newSegment(e)
		s.marked = size < e.Bytes || slices.Contains(names, e.repairMark())
		w.segments = append(w.segments, s)
		if i == len(extents)-1 && size > e.Bytes {
			return w.addBatches(t, s)
		}
	}
	return nil
}

// addFile adds a segment that the checkpoint does not have, unless none of its batches is intact.
func (w *survey) addFile(t *env.Task, e extent) error {
	if e.Base < w.state.end || e.Generation != w.generation {
		return nil
	}
	w.addGap(e.Base)
	s := w.begin()
	if err := w.addBatches(t, s); err != nil {
		return err
	}
	if s.Bytes > 0 {
		w.segments = append(w.segments, s)
	}
	return nil
}

// begin returns an empty segment at the end of the log.
func (w *survey) begin() *segment {
	return w.l.newSegment(extent{
		Base: w.state.end, End: w.state.end, Interval: w.state.settings.IndexIntervalBytes, MaxTime: math.MinInt64,
		Generation: w.generation,
	})
}

// addGap lets a segment without an intact batch stand for the offsets up to `end`.
func (w *survey) addGap(end int64) {
	if end <= w.state.end {
		return
	}
	s := w.begin()
	s.End = end
	s.Bytes = record.HeaderBytes
	s.marked = true
	w.segments = append(w.segments, s)
	w.state.enter(aloneTerm)
	w.state.end = end
}

// addBatches extends a segment up to the last intact batch of its file that readAround can find.
func (w *survey) addBatches(t *env.Task, s *segment) error {
	p, err := w.l.readFrom(t, s.fileName(), s.Bytes)
	if err != nil {
		return fmt.Errorf("%w: %s: %w", ErrUnread, s.file.name, err)
	}
	s.index = &index{}
	skipped := int64(0)
	for next := s.End; len(p) > 0; {
		h, err := verified(p, next, int64(len(p)), []termStart{{Term: aloneTerm}}, false)
		if err != nil {
			length, after := record.Skip(p, next)
			if length == 0 || after <= next {
				break
			}
			skipped += int64(length)
			next = after
			p = p[length:]
			continue
		}
		s.marked = s.marked || skipped > 0
		s.Bytes += skipped
		s.End = next
		skipped = 0
		if !w.add(s, p[:h.Bytes], &h) {
			return fmt.Errorf("%w: %s: no log can have the batch at offset %d", ErrDamaged, s.file.name, next)
		}
		next = s.End
		p = p[h.Bytes:]
	}
	return nil
}

// remains returns the result of the survey, which has begun with the checkpoint c.
func (w *survey) remains(c checkpoint) *Remains {
	r := &Remains{Start: w.state.start, End: w.state.end}
	c.state = w.state
	c.state.index++
	c.state.compaction.sealed = len(w.segments) > 0 // a reader could not find batches that follow lost bytes
	c.producers = w.producers.AppendTo(nil)
	c.lastEntry = 0
	c.segments = nil
	for _, s := range w.segments {
		c.segments = append(c.segments, s.extent)
		if s.marked {
			r.Damaged = append(r.Damaged, SegmentInfo{Base: s.Base, End: s.End, Bytes: s.Bytes, Name: s.file.name})
		}
	}
	r.next = c
	return r
}

// Mend makes the log what Survey has just returned. It stays closed, and a new Log can open it.
//
// The checkpoint comes before any change of a segment. So if Mend is interrupted, either the log opens as it should, or
// it does not open and the next Survey finds the same records.
func (l *Log) Mend(t *env.Task, r *Remains) error {
	if err := t.Mkdir(l.env.Disk, l.cfg.Dir); err != nil {
		return err
	}
	if err := l.store.SyncParents(t); err != nil {
		return err
	}
	names, _, err := l.store.List(t)
	if err != nil {
		return err
	}
	unfinished := slices.DeleteFunc(slices.Clone(names), func(name string) bool {
		return !isStray(name) || !strings.HasSuffix(name, checkpoints.Temporary)
	})
	if err := l.store.Remove(t, unfinished...); err != nil {
		return err
	}
	c := r.next
	c.id = l.store.NextID()
	for _, e := range c.segments {
		if slices.Contains(names, e.fileName()) {
			err = l.syncFile(t, e.fileName())
		}
		if err == nil && slices.ContainsFunc(r.Damaged, func(d SegmentInfo) bool { return d.Base == e.Base }) {
			err = l.markRepair(t, l.newSegment(e))
		}
		if err != nil {
			return err
		}
	}
	if err := errors.Join(l.commit(t, c)); err != nil {
		return err
	}
	if err := l.store.RemoveOthers(t, names, c.id); err != nil {
		return err
	}
	for _, e := range c.segments {
		if err := l.setLength(t, e); err != nil {
			return err
		}
	}
	return l.store.Sync(t)
}

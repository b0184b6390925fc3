package wal

import (
	"cmp"
	"fmt"
	"math"
	"slices"

	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/producer"
	"github.com/lockstep-log/lockstep/engine/record"
)

// Rebuild gives a log that was reformatted, and has applied nothing since, the records of its leftover segments. It is
// for a copy that replaces all others. Nothing changes on the disk until the next checkpoint, whose term must not be
// below that of the last record.
//
// The log gets the longest run of intact batches, with the terms, the producers and the transactions that they show.
// Segments do not show the settings, the coordinators of open transactions, or a log start offset inside the first one.
//
// If a file cannot be read, the error is ErrUnread and nothing changes, because its records may be intact.
func (l *Log) Rebuild(t *env.Task) error {
	if l.state.index != 0 {
		return nil
	}
	// Of two segments with the same base offset, the older comes first, because the newer may be unfinished.
	best, mixed, err := l.longestRun(t, cmp.Compare[uint32])
	if err == nil && mixed {
		var newer *rebuilt
		newer, _, err = l.longestRun(t, func(a, b uint32) int { return cmp.Compare(b, a) })
		if err == nil && newer.offsets() > best.offsets() {
			best = newer
		}
	}
	if l.dead {
		return ErrStopped
	}
	if err != nil || best.bytes == 0 {
		return err
	}
	c := checkpoint{generation: l.generation, state: best.state, producers: best.producers.AppendTo(nil)}
	c.state.compaction.sealed = true // the last segment may be a compacted one
	l.become(c, best.segments)
	return nil
}

// longestRun returns the run with the most bytes. Of segments with the same base offset, it prefers the first in the
// given order of generations. It also reports whether files from before and after a compaction are mixed.
func (l *Log) longestRun(t *env.Task, order func(a, b uint32) int) (best *rebuilt, mixed bool, err error) {
	leftovers := slices.SortedFunc(slices.Values(l.leftovers), func(a, b leftover) int {
		return cmp.Or(cmp.Compare(a.Base, b.Base), order(a.Generation, b.Generation))
	})
	best = &rebuilt{}
	var run *rebuilt
	for _, old := range leftovers {
		compacted := old.Generation >= compactedGenerations
		if run != nil && old.Base < run.state.end {
			mixed = mixed || compacted
			continue
		}
		if run != nil && compacted && len(run.producers.Transactions()) > 0 {
			mixed = true
			run = nil // the compaction may have removed the markers of these transactions
		}
		if run == nil || old.Base > run.state.end {
			run = &rebuilt{state: l.state, producers: producer.New(l.state.settings.producers())}
			run.state.start = old.Base
			run.state.end = old.Base
		}
		if err := l.addLeftover(t, run, old.extent); err != nil {
			return nil, false, err
		}
		if run.bytes > best.bytes {
			best = run
		}
	}
	return best, mixed, nil
}

// rebuilt is the log that consecutive leftover segments make.
type rebuilt struct {
	state     state
	producers *producer.Table
	segments  []*segment
	bytes     int64
}

func (run *rebuilt) offsets() int64 { return run.state.end - run.state.start }

// addLeftover adds the batches of a file up to the first bad one. It syncs the file, because a checkpoint will rely
// on it.
func (l *Log) addLeftover(t *env.Task, run *rebuilt, old extent) error {
	f, err := l.store.Open(t, old.fileName(), env.OpenExisting)
	if err != nil {
		return l.unreadLeftover(old, err)
	}
	defer f.Close()
	if old.Bytes, err = t.Size(f); err != nil { // an interrupted recovery may have cut the file
		return l.unreadLeftover(old, err)
	}
	s := l.newSegment(extent{
		Base: old.Base, End: old.Base, Interval: l.state.settings.IndexIntervalBytes, MaxTime: math.MinInt64,
		Generation: old.Generation, Compacted: old.Generation >= compactedGenerations,
	})
	s.index = &index{}
	s.old = true
	file := l.newSegment(old)
	file.issued = old.Bytes
	defer file.file.retire(nil)
	r := &batchReader{l: l, s: file}
	for s.Bytes < old.Bytes {
		batch, h, err := r.anyBatch(t, s.Bytes, s.Compacted)
		if r.failed {
			return l.unreadLeftover(old, err)
		}
		if err != nil || !run.add(s, batch, &h) {
			break
		}
		if s.Compacted && s.Bytes == old.Bytes && l.mayBeAborted(s, &h) {
			run.noteProducer(s, batch, &h) // its transaction is open until a marker follows
		}
	}
	s.overlong = s.Bytes < old.Bytes
	if s.Bytes == 0 {
		return nil
	}
	s.issued = s.Bytes
	run.segments = append(run.segments, s)
	return t.Sync(f)
}

// unreadLeftover returns the error for a leftover that cannot be read. It tells the operator how to go on.
func (l *Log) unreadLeftover(old extent, err error) error {
	return fmt.Errorf("%w: %s/%s: %w; try again, and if the error lasts, replace the file by a copy of what can be "+
		"read, or move it away to give up its records", ErrUnread, l.cfg.Dir, old.fileName(), err)
}

// mayBeAborted reports whether the last batch of a compacted leftover may belong to an aborted transaction. A
// compaction keeps such a batch only as its very last one, and unchanged. So the batch is committed if the same or an
// earlier compaction went further, or if any compacted segment begins right after it, as those follow a kept batch.
func (l *Log) mayBeAborted(s *segment, h *record.Header) bool {
	if !h.Transactional() || h.Control() || int64(h.Count) != h.NextOffset()-h.BaseOffset {
		return false
	}
	return !slices.ContainsFunc(l.leftovers, func(o leftover) bool {
		further := o.Base == s.End || (o.Base > s.End && o.Generation <= s.Generation)
		return further && o.Generation >= compactedGenerations
	})
}

// anyBatch returns the valid batch at a position, whatever its base offset and its term are.
func (r *batchReader) anyBatch(t *env.Task, pos int64, compacted bool) (batch []byte, h record.Header, err error) {
	if batch, err = r.bytes(t, pos, record.HeaderBytes); err != nil {
		return nil, h, err
	}
	if h, err = record.ParseHeader(batch); err != nil {
		return nil, h, err
	}
	if int64(h.Bytes) > r.s.issued-pos {
		return nil, h, fmt.Errorf("%w: batch of %d bytes", record.ErrTruncated, h.Bytes)
	}
	if batch, err = r.bytes(t, pos, int64(h.Bytes)); err != nil {
		return nil, h, err
	}
	batch = batch[:h.Bytes]
	h, err = validate(batch, compacted)
	return batch, h, err
}

// add adds a batch to the segment s, and reports whether it can follow the earlier ones.
func (run *rebuilt) add(s *segment, batch []byte, h *record.Header) bool {
	term := uint64(h.LeaderEpoch)
	switch {
	case h.LeaderEpoch < 0 || term < termAt(run.state.terms, s.End):
		return false
	case s.Compacted && h.BaseOffset >= s.End && h.NextOffset() > h.BaseOffset:
		s.index.addCompacted(batch, s.End, s.Bytes, s.Interval)
	case h.BaseOffset == s.End && run.noteProducer(s, batch, h):
		s.index.add(s.End, s.Bytes, s.Interval)
	default:
		return false
	}
	s.Sum = record.ExtendSum(s.Sum, batch)
	s.Bytes += int64(len(batch))
	s.End = h.NextOffset()
	s.MaxTime = max(s.MaxTime, h.MaxTimestamp)
	run.bytes += int64(len(batch))
	run.state.enter(term)
	run.state.chain = extendChain(run.state.chain, batch[:record.HeaderBytes])
	run.state.end = s.End
	run.state.transactional = run.state.transactional || h.Transactional()
	return true
}

// unknownCoordinator is in the permits of rebuilt transactions. So only an operator can end those that stay open.
const unknownCoordinator = math.MaxUint64

// noteProducer tells the table of producers of a batch, and reports whether the table accepts it.
func (run *rebuilt) noteProducer(s *segment, batch []byte, h *record.Header) bool {
	if h.Control() {
		if a, aborts := abortedBy(batch, h); aborts {
			s.addAborted(a)
		}
		run.producers.Marked(producer.Marker{ProducerID: h.ProducerID, Epoch: h.ProducerEpoch})
		return true
	}
	from := producerBatch(h)
	if h.Transactional() {
		from.Transactional = true
		from.Permit.Coordinator = unknownCoordinator
		from.Permit.Index = 1
	}
	accepts := func() bool {
		decision, err := run.producers.Check(from)
		return err == nil && !decision.Duplicate
	}
	if !accepts() {
		run.producers.Forget(h.ProducerID) // the producer had expired
	}
	if !accepts() {
		return false
	}
	run.producers.Appended(from, h.BaseOffset, h.MaxTimestamp)
	return true
}

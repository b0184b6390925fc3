package wal

import (
	"fmt"
	"slices"
	"time"

	"github.com/lockstep-log/lockstep/engine/env"
)

// Read returns whole batches, beginning with the one that holds `offset`. If compaction has removed
// that batch, the next one counts as the batch that holds `offset`. All batches end at or below
// `limit`, and together they have at most maxBytes bytes. The first batch is returned even if it is
// larger than maxBytes. So the result is empty in two cases only: the batch that holds `offset`
// ends above `limit`, or `offset` is the log end offset. A read from the disk may return fewer
// batches than would fit. The bytes are shared and must not be changed.
//
// `done` is called inside Read if the batches are in memory, otherwise later on the event loop. The
// errors are ErrOffsetOutOfRange, ErrDamaged, ErrReplaced and ErrStopped.
func (l *Log) Read(offset, limit int64, maxBytes int, done func(batches []byte, err error)) {
	l.ReadInto(allocate, offset, limit, maxBytes, done)
}

// Memory returns a buffer of n bytes for a read from the disk. The buffer may have any content.
type Memory func(n int) []byte

func allocate(n int) []byte { return make([]byte, n) }

// ReadInto is like Read, but reads from the disk into buffers that the function `memory` returns.
// Once it has called done, it does not use these buffers any more.
func (l *Log) ReadInto(memory Memory, offset, limit int64, maxBytes int, done func(batches []byte, err error)) {
	l.wasRead = true
	switch {
	case l.dead || !l.opened:
		done(nil, ErrStopped)
	case offset < l.state.start || offset > l.state.end:
		done(nil, fmt.Errorf("%w: %d, the log has %d to %d", ErrOffsetOutOfRange, offset, l.state.start, l.state.end))
	case offset >= min(limit, l.state.end):
		done(nil, nil)
	case l.tail.covers(offset):
		l.tail.touch()
		done(l.tail.read(offset, limit, maxBytes), nil)
	default:
		l.tasks.Go("wal read", func(t *env.Task) {
			batches, err := l.readDisk(t, memory, offset, min(limit, l.state.end), maxBytes)
			if l.dead {
				batches, err = nil, ErrStopped
			}
			done(batches, err)
		})
	}
}

// slowRead is the time after which a read does not go on to a further segment, whose file may have to be opened first.
// If the client gave up meanwhile and asked again, its reads would pile up and make the disk slower still.
const slowRead = 100 * time.Millisecond

// readDisk does the work of Read if the first batch is not in memory. Later batches may be in
// memory.
func (l *Log) readDisk(t *env.Task, memory Memory, offset, limit int64, maxBytes int) ([]byte, error) {
	var batches []byte
	replaced := l.replaced
	began := l.env.Clock.Monotonic()
	for offset < limit {
		piece, next, err := l.readPiece(t, memory, offset, limit, maxBytes-len(batches))
		if l.replaced != replaced {
			return nil, ErrReplaced
		}
		// The log start offset is checked before err, because a trim during the read may have
		// caused err. If the disk is full, some bytes of a segment may be only in memory. The
		// removal of a trimmed segment drops these bytes, although the read may need them.
		if offset < l.state.start {
			return nil, fmt.Errorf("%w: %d, the log was trimmed to %d", ErrOffsetOutOfRange, offset, l.state.start)
		}
		if err != nil {
			if s := l.segmentAt(offset); len(batches) > 0 && s != nil && s.intact != nil {
				return batches, nil // the next read begins at the damage
			}
			return nil, err
		}
		switch {
		case len(batches) == 0:
			batches = piece
		case len(batches)+len(piece) > maxBytes: // only a single large batch can exceed the limit
			return batches, nil
		default:
			batches = append(batches, piece...)
		}
		slow := l.env.Clock.Monotonic()-began >= slowRead
		if len(batches) >= maxBytes || (slow && len(batches) > 0) {
			break
		}
		offset = next
	}
	return batches, nil
}

// readPiece reads from one segment, or from the end of the log in memory. The result `next` is the
// offset at which the read continues. If the next batch would exceed `limit` or maxBytes, readPiece
// sets `next` to `limit`, which ends the read.
func (l *Log) readPiece(t *env.Task, memory Memory, offset, limit int64, maxBytes int) (piece []byte, next int64, err error) {
	if l.tail.covers(offset) {
		return l.tail.read(offset, limit, maxBytes), limit, nil
	}
	s := l.segmentAt(offset)
	if s == nil && offset < l.state.start {
		return nil, 0, fmt.Errorf("%w: %d, the log was trimmed to %d", ErrOffsetOutOfRange, offset, l.state.start)
	}
	if s == nil {
		panic(fmt.Sprintf("wal: no segment holds offset %d of %d to %d", offset, l.state.start, l.state.end))
	}
	s = s.stored(offset)
	piece, next, err = l.readThrough(t, memory, s, offset, limit, maxBytes)
	if next != s.End && !l.tail.covers(next) {
		next = limit
	}
	return piece, next, err
}

// hold delays the removal of a segment's file, and keeps its index in memory, until `release` is called. A restore, or
// another segment that has inherited the file, may still remove it. The pool may close the file between two reads:
// if readers kept their places, they could take all of them, and each wait for an index file that needs one, too.
func (l *Log) hold(s *segment) (release func()) {
	h := s.file
	h.pending++
	h.holds++
	l.touch(s)
	return func() {
		h.holds--
		h.done()
	}
}

// largeSpanBytes is the distance between two index entries from which it pays to find the exact end of a read.
const largeSpanBytes = 128 << 10

// readThrough uses the index to find the batch that covers `offset`. It reads this batch and the
// ones after it, but only within the segment. The result `next` is the offset after the last batch
// that it returns.
func (l *Log) readThrough(t *env.Task, memory Memory, s *segment, offset, limit int64, maxBytes int) (batches []byte, next int64, err error) {
	if s.intact != nil {
		return l.readAround(t, s, offset, limit, maxBytes)
	}
	defer l.hold(s)()
	x, err := l.indexToRead(t, s, offset, maxBytes)
	if err != nil {
		return nil, 0, err
	}
	from, spanEnd := x.span(offset, s.issued)
	// The batch that covers `offset` lies between two index entries. Read the bytes between them,
	// and up to maxBytes more. If the batch is large, much of that would not be returned.
	n := min(s.issued-from.Pos, spanEnd-from.Pos+int64(max(maxBytes, 0)))
	if spanEnd-from.Pos >= largeSpanBytes {
		_, to := x.window(offset, int64(max(maxBytes, 0)), s.issued, s.Interval)
		n = to - from.Pos
	}
	repairs := s.repairs
	window := memory(int(n))
	if err := l.fill(t, s, window, from.Pos); err != nil {
		return nil, 0, l.damaged(s, repairs, from.Pos, err)
	}
	if s.Compacted {
		var pos int64
		if window, pos, err = x.verifyBases(from, window, s.Bytes); err != nil {
			return nil, 0, l.damaged(s, repairs, pos, err)
		}
	}
	batches, next, pos, err := l.pick(s, from, window, offset, limit, maxBytes)
	if err != nil {
		return nil, 0, l.damaged(s, repairs, pos, err)
	}
	return batches, next, nil
}

// indexToRead is like indexOf, but does not load the index for a read of a whole small segment. A consumer that catches up
// then opens one file for each segment, and not two.
func (l *Log) indexToRead(t *env.Task, s *segment, offset int64, maxBytes int) (*index, error) {
	if s.index == nil && !s.Compacted && offset == s.Base && s.issued <= min(int64(maxBytes), largeSpanBytes) {
		return &index{entries: []indexEntry{{Offset: s.Base}}}, nil
	}
	return l.indexOf(t, s)
}

// pick returns the batch that covers `offset`, and the batches after it as far as `limit` and
// maxBytes allow. It searches `window`, which has the segment's bytes beginning at the position
// from.Pos, and verifies each batch that it reads. If a batch is not valid, the result `pos` is its
// position in the segment.
func (l *Log) pick(s *segment, from indexEntry, window []byte, offset, limit int64, maxBytes int) (batches []byte, next, pos int64, err error) {
	first, end := -1, 0
	next = from.Offset
	for end < len(window) {
		pos = from.Pos + int64(end)
		h, err := verified(window[end:], next, s.Bytes-pos, l.state.terms, s.Compacted)
		if err != nil {
			return nil, 0, pos, err
		}
		batchEnd := end + h.Bytes
		if batchEnd > len(window) {
			break
		}
		if first < 0 && h.NextOffset() > offset {
			first = end
		}
		if h.NextOffset() > limit || first >= 0 && first < end && batchEnd-first > maxBytes {
			break
		}
		next, end = h.NextOffset(), batchEnd
	}
	if first < 0 {
		return nil, 0, from.Pos, fmt.Errorf("no batch with offset %d where the index has it", offset)
	}
	return window[first:end:end], next, pos, nil
}

// indexOf returns the segment's index. If the index is not in memory, indexOf reads it from the
// index file. If that file is missing or damaged, it builds the index from the segment. Only one
// reader does that at a time, because all the others would repeat its work on a disk that may be slow already.
func (l *Log) indexOf(t *env.Task, s *segment) (*index, error) {
	s.awaitIndex(t)
	if s.index != nil && s.unloaded == nil {
		return s.index, nil
	}
	s.indexWaits = []func(){}
	defer l.wakeIndexWaits(s)
	e := s.extent
	if s.unloaded != nil {
		e = *s.unloaded
	}
	x := l.loadIndex(t, s, e)
	scanned := x == nil
	if scanned {
		had := s.hasIndexFile
		var err error
		if x, err = l.scan(t, s, e, l.state.terms, nil); err != nil {
			return nil, err
		}
		if had {
			l.repaired(l.store.Path(e.indexFile()), int64(len(x.entries)*indexEntryBytes), "index")
		}
	}
	l.mergeIndex(s, x, scanned)
	return s.index, nil
}

// awaitIndex returns when no other reader loads or builds the segment's index.
func (s *segment) awaitIndex(t *env.Task) {
	for s.indexWaits != nil {
		t.Await(func(done func()) { s.indexWaits = append(s.indexWaits, done) })
	}
}

// wakeIndexWaits lets the readers in awaitIndex go on.
func (l *Log) wakeIndexWaits(s *segment) {
	for _, wake := range s.indexWaits {
		l.env.Clock.Post(wake)
	}
	s.indexWaits = nil
}

// mergeIndex keeps x in memory as the index of a segment. The index was read from a file or, if
// `scanned` is true, built by a scan of the segment. If memory has only the last part of the
// segment's index, x is the missing first part. If another reader has stored the index in the
// meantime, mergeIndex does nothing.
func (l *Log) mergeIndex(s *segment, x *index, scanned bool) {
	switch {
	case s.unloaded != nil:
		s.index = &index{entries: slices.Concat(x.entries, s.index.entries), aborted: slices.Concat(x.aborted, s.index.aborted), bases: x.bases}
		s.unloaded = nil
		// If there is an index file, it was written for an earlier checkpoint and may lack the
		// newest entries. So the next checkpoint must write it again.
		s.hasIndexFile = false
	case s.index == nil:
		s.index = x
		// If the index was built by a scan, the next checkpoint writes it to a file.
		s.hasIndexFile = s.hasIndexFile && !scanned
	}
}

// loadIndex reads the segment's index file. It returns nil if the file is missing or damaged, or if
// it is outdated or does not match the length and the checksum in e.
func (l *Log) loadIndex(t *env.Task, s *segment, e extent) *index {
	if !s.hasIndexFile {
		return nil
	}
	p, err := l.readIndexFile(t, e.indexFile())
	if err != nil {
		return nil
	}
	x, err := parseIndex(p, e)
	if err != nil || x.lacksBases(e) {
		s.hasIndexFile = !outdated(p, e)
		return nil
	}
	return x
}

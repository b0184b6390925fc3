package wal

import (
	"errors"

	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/record"
)

// ReadAround makes the intact batches of a damaged segment readable until it is repaired. It is for a segment of which
// no replica has a good copy. Usually a read fails if it comes near the damage, and all reads of the segment fail if
// its index has to be built again. A log without a journal has no other copy, and calls ReadAround itself.
func (l *Log) ReadAround(base int64) {
	if !l.opened || l.dead {
		return
	}
	if s := l.segmentAt(base); s != nil && s.Base == base && s.standIns == nil && s.intact == nil {
		s.intact = &index{entries: []indexEntry{{Offset: base}}}
	}
}

// readAround is like readThrough, but passes over damaged batches before the offset, and ends before the first one
// after it.
func (l *Log) readAround(t *env.Task, s *segment, offset, limit int64, maxBytes int) ([]byte, int64, error) {
	defer l.hold(s)()
	known := s.intact
	repairs := s.repairs
	l.loadIndexFile(t, s)
	if s.Compacted {
		return l.readAroundCompacted(t, s, offset, limit, maxBytes)
	}
	at, _ := known.span(offset, s.issued)
	if x := s.index; x != nil && len(x.entries) > 0 && x.entries[0].Offset <= offset {
		if indexed, _ := x.span(offset, s.issued); indexed.Pos > at.Pos {
			at = indexed
		}
	}
	var batches []byte
	r := &batchReader{l: l, s: s}
	for at.Pos < s.issued {
		batch, next, err := r.batch(t, at)
		switch {
		case err != nil && len(batches) > 0:
			return batches, at.Offset, nil
		case err != nil:
			after, ok := r.after(t, at, offset)
			if !ok {
				return nil, 0, l.damaged(s, repairs, at.Pos, err)
			}
			at = after
			continue
		case next > limit || (len(batches) > 0 && len(batches)+len(batch) > maxBytes):
			return batches, at.Offset, nil
		case next > offset:
			batches = append(batches, batch...)
		}
		known.add(at.Offset, at.Pos, s.Interval)
		at = indexEntry{Offset: next, Pos: at.Pos + int64(len(batch))}
	}
	if len(batches) == 0 {
		return nil, 0, l.damaged(s, repairs, at.Pos, errors.New("the segment ends in damaged batches"))
	}
	return batches, at.Offset, nil
}

// loadIndexFile is like indexOf, but does not try to build an index that is lost. With the index, a read also finds the
// batches after a damaged sector.
func (l *Log) loadIndexFile(t *env.Task, s *segment) {
	e := s.extent
	if s.unloaded != nil {
		e = *s.unloaded
	} else if s.index != nil {
		return
	}
	if x := l.loadIndex(t, s, e); x != nil {
		l.mergeIndex(s, x, false)
	}
}

// batchReader reads single batches of a segment, through a buffer.
type batchReader struct {
	l      *Log
	s      *segment
	pos    int64 // of the buffer
	buffer []byte
	failed bool // the disk has not returned some bytes that were asked for
}

// bytes returns at least n bytes from a position on, or all that are left.
func (r *batchReader) bytes(t *env.Task, pos, n int64) ([]byte, error) {
	left := r.s.issued - pos
	if n = min(n, left); pos >= r.pos && pos+n <= r.pos+int64(len(r.buffer)) {
		return r.buffer[pos-r.pos:], nil
	}
	b, err := r.l.readSegment(t, r.s, pos, int(min(max(n, scanBytes), left)))
	if err != nil { // the sector that cannot be read may lie further ahead
		if b, err = r.l.readSegment(t, r.s, pos, int(n)); err != nil {
			r.failed = true
			return nil, err
		}
	}
	r.pos = pos
	r.buffer = b
	return b, nil
}

// batch returns the verified batch at a place, and the offset after it.
func (r *batchReader) batch(t *env.Task, at indexEntry) ([]byte, int64, error) {
	for n := record.HeaderBytes; ; {
		b, err := r.bytes(t, at.Pos, int64(n))
		if err != nil {
			return nil, 0, err
		}
		h, err := verified(b, at.Offset, r.s.issued-at.Pos, r.l.state.terms, false)
		if err != nil {
			return nil, 0, err
		}
		if n = h.Bytes; n <= len(b) {
			return b[:n], h.NextOffset(), nil
		}
	}
}

// after returns the place after a damaged batch. It reports whether that is known, and not beyond the given offset.
func (r *batchReader) after(t *env.Task, at indexEntry, offset int64) (indexEntry, bool) {
	for _, n := range [...]int64{scanBytes, r.s.issued} {
		if at.Offset == offset {
			break
		}
		b, err := r.bytes(t, at.Pos, n)
		if err != nil {
			break
		}
		if length, next := record.Skip(b, at.Offset); length > 0 {
			return indexEntry{Offset: next, Pos: at.Pos + int64(length)}, next > at.Offset && next <= offset
		}
	}
	return at, false
}

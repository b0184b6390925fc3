package wal

import "slices"

// trim deletes the records below the given offset, and returns the new log start offset. It never
// lowers the log start offset. Segments that are entirely below the new log start offset are removed
// from the log. Their files stay until no checkpoint names them, because a crash may undo the trim.
func (l *Log) trim(offset int64) int64 {
	s := &l.state
	if offset = min(offset, s.end); offset <= s.start {
		return s.start
	}
	l.dropBelow(offset)
	if l.cfg.OnTrim != nil {
		l.cfg.OnTrim(s.index, offset)
	}
	return offset
}

// TrimmedSegments returns the number of trimmed segments whose files stay until the next checkpoint.
func (l *Log) TrimmedSegments() int { return len(l.trimmed) }

// countGone returns how many segments are entirely below the given offset.
func (l *Log) countGone(offset int64) (gone int) {
	for gone < len(l.segments) && l.segments[gone].End <= offset {
		gone++
	}
	return gone
}

// dropBelow raises the log start offset to the given one. Segments that are entirely below it move
// to l.trimmed.
func (l *Log) dropBelow(offset int64) {
	l.state.start = offset
	gone := l.countGone(offset)
	if gone > 0 && gone == len(l.segments) {
		// All segments are trimmed, so the bytes that are only in memory need not be written any
		// more. A checkpoint may be under way, but it does not need them either: all bytes that it
		// covers were given to the disk when it began (see capture).
		l.tail.takeUnwritten()
	}
	for _, d := range l.segments[:gone] {
		l.trimmed = append(l.trimmed, d)
		l.readable = slices.DeleteFunc(l.readable, func(r *segment) bool { return r == d })
		l.bad = slices.DeleteFunc(l.bad, func(b BadFile) bool { return b.Base == d.Base })
	}
	l.segments = slices.Delete(l.segments, 0, gone)
	extents := make([]extent, 0, 1)
	if len(l.segments) > 0 {
		extents = append(extents, l.segments[0].extent)
	}
	l.state.dropTerms(extents)
}

// dropTerms drops terms that have no batch in the segments. A term stays if one of its batches is
// below the log start offset but still in a segment, because the term is needed to verify that
// batch.
func (s *state) dropTerms(segments []extent) {
	first := s.end
	if len(segments) > 0 {
		first = segments[0].Base
	}
	for len(s.terms) > 1 && s.terms[1].Start <= first {
		s.terms = s.terms[1:]
	}
}

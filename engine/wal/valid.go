package wal

import (
	"fmt"
	"slices"
)

// Check returns an error if the log's state contradicts itself, which is a bug of this package. It is a hook for tests and for
// the simulator, and looks at every segment.
func (l *Log) Check() error {
	if !l.opened || l.dead {
		return nil
	}
	if err := l.valid(); err != nil {
		return fmt.Errorf("wal: %s: %w", l.cfg.Dir, err)
	}
	return nil
}

// valid checks the invariants of an open log:
//
//  1. The segments follow each other without a gap, from the log start offset or before it to the log end offset.
//  2. Only the last segment has bytes that were not given to the disk, and the backlog is not negative.
//  3. A segment that was trimmed or replaced is not part of the log.
//  4. The terms and their first offsets rise, and none begins after the end of the log.
//  5. The list of damaged segments is sorted, and has only segments of the log.
//  6. Outside a restore, the durable checkpoint is not ahead of the log.
//  7. No compaction has begun or ended beyond the end of the log.
func (l *Log) valid() error {
	s := &l.state
	next := s.end
	for i, one := range slices.Backward(l.segments) {
		switch {
		case one.End != next || one.Base > one.End:
			return fmt.Errorf("invariant 1: a segment has the offsets %d to %d, and is followed by %d", one.Base, one.End, next)
		case one.issued > one.Bytes || (one.issued < one.Bytes && i < len(l.segments)-1) || l.backlog < 0:
			return fmt.Errorf("invariant 2: %d of %d bytes of the segment at %d were given to the disk; the backlog is %d", one.issued, one.Bytes, one.Base, l.backlog)
		}
		next = one.Base
	}
	if s.start < next || s.start > s.end {
		return fmt.Errorf("invariant 1: the log has the offsets %d to %d, and its segments begin at %d", s.start, s.end, next)
	}
	for _, old := range l.trimmed {
		if l.segmentAt(old.Base) == old {
			return fmt.Errorf("invariant 3: the segment at %d is about to be removed", old.Base)
		}
	}
	for i, t := range s.terms {
		if t.Start > s.end || (i > 0 && (t.Term <= s.terms[i-1].Term || t.Start <= s.terms[i-1].Start)) {
			return fmt.Errorf("invariant 4: the terms are %v, and the log ends at %d", s.terms, s.end)
		}
	}
	for i, b := range l.bad {
		if one := l.segmentAt(b.Base); one == nil || one.Base != b.Base || (i > 0 && l.bad[i-1].Base >= b.Base) {
			return fmt.Errorf("invariant 5: %s is listed as damaged", b.File)
		}
	}
	switch d := &l.durable.state; {
	case !l.busy && (d.index > s.index || d.end > s.end):
		return fmt.Errorf("invariant 6: the checkpoint has index %d and offset %d, and the log %d and %d", d.index, d.end, s.index, s.end)
	case s.compaction.plan.end > s.end || s.compaction.clean > s.end:
		return fmt.Errorf("invariant 7: the log ends at %d, its plan at %d, and it is clean up to %d", s.end, s.compaction.plan.end, s.compaction.clean)
	}
	return nil
}

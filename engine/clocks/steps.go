package clocks

import (
	"encoding/binary"
	"slices"
	"time"

	"github.com/lockstep-log/lockstep/engine/varints"
)

const (
	// stepLimit is how far a wall clock may move relative to the monotonic clock. A larger movement is a step.
	stepLimit = 10 * time.Second
	// restartLimit is how far a wall clock may advance from the last Save to a start. A longer gap is a step, because
	// a node cannot tell how long it was down.
	restartLimit = time.Minute
	// saveEvery is how often a node must store the result of Save, so that a quick restart after a crash is no step.
	saveEvery = restartLimit / 2
	// countsAfter is how long a node has to run until a step counts.
	countsAfter = 24 * time.Hour
	// maxSteps limits the steps that are remembered. A further one is added to the newest.
	maxSteps = 16
)

// stepLog follows the wall clock of one node, and remembers the steps of it that do not count yet. Its methods take
// that clock as an offset, like those in Time, and the monotonic time.
type stepLog struct {
	wall    time.Duration // as it was last read
	pending []step        // the oldest first; all have the same direction
}

type step struct {
	size     time.Duration // negative if the clock was set back
	countsAt time.Duration // by the monotonic clock
}

// newStepLog returns the steps of a clock that is believed as it is.
func newStepLog(wall time.Duration) stepLog { return stepLog{wall: wall} }

// stepLogAfter returns the steps of a node that starts, and only knows that it ran at the Unix time `then`.
func stepLogAfter(then, wall, now time.Duration) stepLog {
	s := newStepLog(wall)
	s.bridge(max(wall+now-then, 0), now)
	return s
}

// resumeStepLog returns the steps of a node that starts with the result of Save, or false if that is malformed.
func resumeStepLog(saved []byte, wall, now time.Duration) (stepLog, bool) {
	r := varints.Reader{B: saved}
	gap := wall + now - time.Duration(r.Varint())
	passed := min(max(gap, 0), restartLimit) // so the day passes even if no process lives until its second Save
	s := newStepLog(wall)
	for range r.Count(maxSteps) {
		size := time.Duration(r.Varint())
		left := time.Duration(r.Varint())
		s.pending = append(s.pending, step{size: size, countsAt: now + left - passed})
	}
	s.bridge(gap, now)
	return s, !r.Bad
}

// bridge notes that the clock has advanced by `gap` while the node was down.
func (s *stepLog) bridge(gap, now time.Duration) {
	if gap > restartLimit || gap < -stepLimit {
		s.add(gap, now)
	}
}

// Save appends to dst what resumeStepLog needs after a restart.
func (s *stepLog) Save(dst []byte, wall, now time.Duration) []byte {
	s.Read(wall, now)
	dst = binary.AppendVarint(dst, int64(wall+now))
	dst = binary.AppendUvarint(dst, uint64(len(s.pending)))
	for _, one := range s.pending {
		dst = binary.AppendVarint(dst, int64(one.size))
		dst = binary.AppendVarint(dst, int64(one.countsAt-now))
	}
	return dst
}

// Read returns the node's clock. It notices a step by comparing `wall` with that of the previous call, so it must be
// called every few seconds.
func (s *stepLog) Read(wall, now time.Duration) Clock {
	if moved := wall - s.wall; moved.Abs() > stepLimit {
		s.add(moved, now)
	}
	s.wall = wall
	for len(s.pending) > 0 && now >= s.pending[0].countsAt {
		s.pending = slices.Delete(s.pending, 0, 1)
	}
	return s.clock()
}

// Confirm lets the steps count as far as a majority has come with the steps that count there.
func (s *stepLog) Confirm(t Time) {
	switch c := s.clock(); {
	case !t.Known:
	case c.Step > 0 && t.Earliest > c.earliest():
		s.undo(c.earliest() - t.Earliest)
	case c.Step < 0 && t.Latest < c.latest():
		s.undo(c.latest() - t.Latest)
	}
}

func (s *stepLog) clock() Clock {
	c := Clock{Wall: s.wall}
	for _, one := range s.pending {
		c.Step += one.size
	}
	return c
}

func (s *stepLog) add(size, now time.Duration) {
	size = s.undo(size)
	if size == 0 {
		return
	}
	if len(s.pending) == maxSteps {
		size += s.pending[maxSteps-1].size
		s.pending = s.pending[:maxSteps-1]
	}
	s.pending = append(s.pending, step{size: size, countsAt: now + countsAfter})
}

// undo takes a movement off the steps in the other direction, the newest first, and returns what is left of it. So a
// clock that is corrected within the day is believed at once.
func (s *stepLog) undo(moved time.Duration) (left time.Duration) {
	for len(s.pending) > 0 && moved != 0 {
		newest := &s.pending[len(s.pending)-1]
		if (newest.size > 0) == (moved > 0) {
			break
		}
		if newest.size.Abs() > moved.Abs() {
			newest.size += moved
			return 0
		}
		moved += newest.size
		s.pending = s.pending[:len(s.pending)-1]
	}
	return moved
}

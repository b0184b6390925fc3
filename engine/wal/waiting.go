package wal

import (
	"cmp"
	"errors"
	"slices"
	"time"

	"github.com/lockstep-log/lockstep/engine/env"
)

// spaceRetry is how long the log waits before it repeats a write that has failed because the disk
// was full.
const spaceRetry = 500 * time.Millisecond

// piece is one write to a segment.
type piece struct {
	p    []byte
	off  int64
	from *holders // counts the uses of p's memory; nil unless that memory is in the log's tail
}

// write starts to write bytes of the log's tail to a segment's file. If earlier writes to this
// segment wait for space, the new one waits behind them.
func (l *Log) write(s *segment, w piece) {
	l.backlog += int64(len(w.p))
	w.from.writes++
	if len(s.waiting) > 0 {
		s.waiting = append(s.waiting, w)
		return
	}
	l.writePiece(s, w, func(err error) {
		if err == nil {
			l.written(w)
			return
		}
		l.waitForSpace(s, w, err)
	})
}

// written is called when a piece is on the disk, or when the segment of the piece is not needed any
// more.
func (l *Log) written(w piece) {
	l.backlog -= int64(len(w.p))
	w.from.writes--
}

// writePiece writes a piece to the segment's file once. It does not try again after an error.
func (l *Log) writePiece(s *segment, w piece, done func(error)) {
	h := s.file
	h.writes++
	h.use(func(f env.File, err error) {
		if err != nil {
			h.done()
			done(err)
			return
		}
		f.WriteAt(w.p, w.off, func(err error) {
			h.done()
			done(err)
		})
	})
}

// waitForSpace keeps a piece whose write has failed because the disk is full. Any other error stops
// the log. The piece can wait, because the journal has made the same entries durable. In a log
// without a journal, Sync reports an error until the piece is written.
func (l *Log) waitForSpace(s *segment, w piece, err error) {
	if !errors.Is(err, env.ErrNoSpace) {
		l.failed(err)
		return
	}
	if s.file.retired || s.file.closed {
		l.written(w) // nothing to write, because the segment is not needed any more
		return
	}
	at, _ := slices.BinarySearchFunc(s.waiting, w.off, func(p piece, off int64) int { return cmp.Compare(p.off, off) })
	// The waiting pieces are sorted by offset, so the new piece is inserted before those with
	// larger offsets.
	s.waiting = slices.Insert(s.waiting, at, w)
	if !slices.Contains(l.waitingSegments, s) {
		l.waitingSegments = append(l.waitingSegments, s)
	}
	l.retryLater()
}

// onlyWaits is called when the segment could not be synced. It returns true if the disk had no
// space even to create the file. No data is lost then, because all bytes of the segment still wait
// in memory. If the file exists, but the disk had no space to sync it, the result is false: written
// bytes may be lost, and the log must stop.
func (s *segment) onlyWaits(err error) bool {
	return errors.Is(err, env.ErrNoSpace) && !s.file.lost && len(s.waiting) > 0
}

// retryLater sets a timer. The log then repeats the writes that failed because the disk was full.
func (l *Log) retryLater() {
	if l.retryArmed || l.dead {
		return
	}
	l.retryArmed = true
	l.env.Clock.AfterFunc(spaceRetry, func() {
		l.retryArmed = false
		if l.dead {
			return
		}
		for _, s := range slices.Clone(l.waitingSegments) {
			if !s.retrying {
				s.retrying = true
				l.writeWaiting(s)
			}
		}
	})
}

// writeWaiting writes the waiting pieces of a segment, one after the other. It stops at the first
// piece for which the disk has no space.
func (l *Log) writeWaiting(s *segment) {
	if len(s.waiting) == 0 {
		s.retrying = false
		l.waitingSegments = slices.DeleteFunc(l.waitingSegments, func(r *segment) bool { return r == s })
		return
	}
	w := s.waiting[0]
	l.writePiece(s, w, func(err error) {
		switch {
		case l.dead:
		case err == nil && len(s.waiting) > 0: // dropWaiting may have emptied the list meanwhile
			s.waiting = s.waiting[1:]
			l.written(w)
			l.writeWaiting(s)
		case err == nil:
			l.writeWaiting(s)
		case errors.Is(err, env.ErrNoSpace):
			s.retrying = false
			l.retryLater()
		default:
			l.failed(err)
		}
	})
}

// dropWaiting drops the waiting pieces of a segment that is not needed any more. It does not call the
// method `written`, because that would allow the tail to reuse the memory of the pieces. The write of
// the first piece may still be under way, and needs this memory.
func (l *Log) dropWaiting(s *segment) {
	for _, w := range s.waiting {
		l.backlog -= int64(len(w.p))
	}
	s.waiting = nil
	if !s.retrying {
		l.waitingSegments = slices.DeleteFunc(l.waitingSegments, func(r *segment) bool { return r == s })
	}
}

// NoSpace reports whether some bytes or a checkpoint of this log could not be written because the
// disk is full. The log continues to work in memory, and tries to write again until there is space.
// The result of the method Backlog includes the bytes that wait.
func (l *Log) NoSpace() bool { return len(l.waitingSegments) > 0 || l.store.NoSpace() }

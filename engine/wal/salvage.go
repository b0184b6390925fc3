package wal

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/lockstep-log/lockstep/engine/checkpoints"
	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/record"
)

// LostError means that records cannot be read although they were durable. There is no other copy of
// them.
type LostError struct {
	From, End int64  // offset of the first lost record, and offset after the last
	File      string // file and position of the first lost record
	Pos       int64
	Why       error
}

// Error returns a message with the offsets and the file.
func (e *LostError) Error() string {
	return fmt.Sprintf("%v: offsets %d to %d are lost: %s at %d: %v", ErrDamaged, e.From, e.End-1, e.File, e.Pos, e.Why)
}

// Is makes errors.Is(err, ErrDamaged) true for every LostError.
func (e *LostError) Is(target error) bool { return target == ErrDamaged }

// Unwrap returns why the first lost record cannot be read.
func (e *LostError) Unwrap() error { return e.Why }

// Salvaged describes the bytes that Salvage found after the checkpoint.
type Salvaged struct {
	Bytes int64  // total length of the recovered batches
	File  string // file that was truncated at Pos; empty if only zeros followed the last batch
	Pos   int64
}

// Salvage recovers the batches that were appended after the checkpoint that Open has loaded. It
// reads the segments up to the first batch that is not good. It then writes the good batches to the
// same places again. Their bytes may exist only in the page cache, and after a failed sync the
// system may never write them to the disk by itself. Finally it truncates the log after the last
// good batch and syncs, so that stale batches can never become part of the log.
//
// The parameter `durable` is an offset: all batches below it were synced. If one of these batches
// is not good, Salvage returns a *LostError. If a file cannot be read, Salvage returns ErrUnread,
// because the file may still be good. In both cases nothing on the disk has changed. After any
// error the log must be closed.
func (l *Log) Salvage(t *env.Task, durable int64) (Salvaged, error) {
	names, err := t.List(l.env.Disk, l.cfg.Dir)
	if err != nil {
		return Salvaged{}, fmt.Errorf("%w: %s: %w", ErrUnread, l.cfg.Dir, err)
	}
	w := &salvage{log: l, names: names, next: l.state.end}
	if err := w.walk(t); err != nil {
		return Salvaged{}, err
	}
	if w.next < durable {
		return Salvaged{}, &LostError{From: w.next, End: durable, File: w.badFile, Pos: w.badPos, Why: w.why}
	}
	if err := w.rewriteUnnamed(t, durable); err != nil {
		return Salvaged{}, err
	}
	found := Salvaged{Bytes: w.bytes}
	if w.dirt {
		found.File, found.Pos = w.file, w.pos
	}
	if err := w.appendAgain(); err != nil {
		return found, err
	}
	l.SetReplayEnd(l.state.index) // the segments that have just been begun again may be old
	if s := l.active(); s != nil && l.store.Path(s.fileName()) != w.file && w.bytes > 0 {
		return found, fmt.Errorf("%w: the last segment is %s, not %s", ErrDamaged, w.file, s.file.name)
	}
	if err := l.dropRest(t, names); err != nil {
		return found, err
	}
	if s := l.active(); s != nil {
		l.flush()
		l.cut(s)
	}
	return found, t.AwaitError(l.Sync)
}

// dropRest removes the segments that begin after the end of the log, and syncs the directory.
func (l *Log) dropRest(t *env.Task, names []string) error {
	var rest []string
	for _, name := range names {
		known := slices.ContainsFunc(l.segments, func(s *segment) bool { return s.fileName() == name })
		if l.mayFollow(name) && !known {
			rest = append(rest, name)
		}
	}
	if len(rest) == 0 {
		return nil
	}
	if err := l.store.Remove(t, rest...); err != nil {
		return err
	}
	return l.store.Sync(t)
}

// salvage is the state of one call of Salvage.
type salvage struct {
	log     *Log
	names   []string
	batches [][]byte
	begun   []begun // segments that the checkpoint does not name
	bytes   int64
	next    int64 // offset of the next batch

	// The log must be truncated in `file` at `pos`. dirt is true if any byte after that position is
	// not zero.
	file string
	pos  int64
	dirt bool
	// badFile, badPos and why describe the first batch that is not good: where it is, and what is
	// wrong with it.
	badFile string
	badPos  int64
	why     error
}

// walk reads the batches that follow the checkpoint. It begins in the segment that was active at the
// checkpoint, and continues with the later segments.
func (w *salvage) walk(t *env.Task) error {
	l := w.log
	e := extent{Base: w.next, Generation: l.generation}
	if s := l.active(); s != nil {
		e = s.extent
		if err := w.segment(t, e.fileName(), e.Bytes); err != nil {
			return err
		}
		e.Base = w.next
	}
	for {
		e.Base = w.next
		if !slices.Contains(w.names, e.fileName()) || l.active() != nil && l.active().Base == e.Base {
			if w.why == nil {
				w.badFile, w.why = l.store.Path(e.fileName()), env.ErrNotExist
			}
			return nil
		}
		first := len(w.batches)
		if err := w.segment(t, e.fileName(), 0); err != nil {
			return err
		}
		if w.next == e.Base {
			return nil
		}
		w.begun = append(w.begun, begun{e.fileName(), e.Base, w.batches[first:len(w.batches):len(w.batches)]})
	}
}

// begun is a segment that was created after the checkpoint.
type begun struct {
	name    string
	base    int64
	batches [][]byte
}

// appendAgain appends the recovered batches. Only the names of the files show where segments begin. The settings in
// the checkpoint do not, because SegmentBytes may have changed since. A segment also ends when all records of the
// log are trimmed, and the crash may have undone that trim.
func (w *salvage) appendAgain() error {
	l := w.log
	l.salvaging = true
	defer func() { l.salvaging = false }()
	for _, b := range w.batches {
		s := l.active() // if it is nil, Append begins a segment
		if s != nil && s.Base != l.state.end && slices.ContainsFunc(w.begun, func(b begun) bool { return b.base == l.state.end }) {
			l.roll()
		}
		l.readmit(b)
		if _, err := l.Append(b); err != nil {
			return fmt.Errorf("%w: offset %d: %w", ErrDamaged, l.state.end, err)
		}
	}
	return nil
}

// rewriteUnnamed writes segments to new files if the names of their old files may not be durable.
// After a failed sync of the directory, the name of a new file is visible, but later syncs may not
// make it durable (see package checkpoints). Segments that begin below the offset `durable` need no
// new file, because the name of a segment is synced before its batches count as durable.
func (w *salvage) rewriteUnnamed(t *env.Task, durable int64) error {
	again := 0
	for _, b := range w.begun {
		if b.base < durable {
			continue
		}
		again++
		if err := w.log.rewriteSegment(t, b.name, bytes.Join(b.batches, nil)); err != nil {
			return err
		}
	}
	if again == 0 {
		return nil
	}
	return w.log.store.Sync(t)
}

// rewriteSegment replaces a file by a new file with the bytes p, and syncs the bytes. The new
// file's name is durable once the directory is synced.
func (l *Log) rewriteSegment(t *env.Task, name string, p []byte) error {
	full, failed := l.store.Create(t, name+checkpoints.Temporary, p)
	if err := errors.Join(full, failed); err != nil {
		return err
	}
	return l.store.Rename(t, name+checkpoints.Temporary, name)
}

// segment reads the batches of one file, from the position `pos` up to the first invalid batch.
func (w *salvage) segment(t *env.Task, name string, pos int64) error {
	l := w.log
	file := l.store.Path(name)
	p, err := l.readFrom(t, name, pos)
	if err != nil {
		return fmt.Errorf("%w: %s: %w", ErrUnread, file, err)
	}
	first := w.next
	for {
		h, err := verified(p, w.next, int64(len(p)), l.state.terms, false)
		if err == nil && int64(h.Bytes) > l.state.settings.MaxBatchBytes {
			err = record.ErrTooLarge
		}
		if err != nil {
			w.badFile, w.badPos, w.why = file, pos, err
			// The log ends in the last file that has a valid batch.
			if w.next > first || pos > 0 {
				w.file, w.pos = file, pos
			}
			w.dirt = w.dirt || slices.ContainsFunc(p, func(b byte) bool { return b != 0 })
			return nil
		}
		w.batches = append(w.batches, p[:h.Bytes:h.Bytes])
		w.bytes += int64(h.Bytes)
		w.next = h.NextOffset()
		pos += int64(h.Bytes)
		p = p[h.Bytes:]
	}
}

// readFrom reads a file from pos to its end. If a read fails, readFrom tries once more.
func (l *Log) readFrom(t *env.Task, name string, pos int64) (p []byte, err error) {
	for range 2 {
		f, e := l.store.Open(t, name, env.OpenExisting)
		if err = e; e != nil {
			continue
		}
		var size int64
		if size, err = t.Size(f); err == nil {
			p = make([]byte, max(size-pos, 0))
			var n int
			n, err = t.ReadAt(f, p, pos)
			if errors.Is(err, io.EOF) && n == len(p) {
				err = nil
			}
		}
		f.Close()
		if err == nil {
			return p, nil
		}
	}
	return nil, err
}

// mayFollow reports whether a file may be a segment that began after the durable checkpoint. It
// returns false for a log with a journal, which does not need such segments.
func (l *Log) mayFollow(name string) bool {
	base, generation, ok := parseSegmentName(name)
	return l.cfg.Alone && ok && strings.HasSuffix(name, ".log"+generationSuffix(generation)) &&
		generation == l.durable.generation && base >= l.durable.state.end
}

package wal

import (
	"errors"
	"io"

	"github.com/lockstep-log/lockstep/engine/env"
)

// maxReadable is the maximum number of old segments that keep their file open and their index in
// memory after they were read.
const maxReadable = 4

// handle is the file of a segment or an index. The file is opened when it is needed, and may be closed and opened
// again. Operations that are requested while the file is being opened keep their order.
type handle struct {
	log     *Log
	name    string
	create  bool // the next open creates the file
	opening bool
	closed  bool   // the file is never opened again
	retired bool   // the file will be closed for good when the last operation has ended
	freed   func() // called when a retired file is closed
	file    env.File
	waiting []func(env.File, error)
	pending int // number of operations that have begun and not ended
	holds   int // how many of them only hold the segment, and let the pool close this file meanwhile

	// writes is the number of writes that have begun, and `synced` is the number of them that a
	// sync has covered. The file is not closed while the two differ, because an error of the
	// unsynced writes would go unnoticed.
	writes, synced uint64
	lost           bool // a sync has failed, so writes that it should have covered may be lost

	place place
}

// use calls f with the open file. If the file is not open, it is opened first. When f no longer
// needs the file, it must call h.done, even if f was called with an error.
func (h *handle) use(f func(env.File, error)) {
	h.pending++
	if h.closed {
		f(nil, env.ErrClosed) // the segment was removed, or the log was closed
		return
	}
	if pool := h.log.cfg.Pool; pool != nil {
		pool.touch(h)
	}
	if h.file != nil {
		f(h.file, nil)
		return
	}
	h.waiting = append(h.waiting, f)
	if h.opening {
		return
	}
	h.opening = true
	if pool := h.log.cfg.Pool; pool != nil {
		pool.admit(h)
		return
	}
	h.open()
}

// open opens the file for the operations that wait for it.
func (h *handle) open() {
	mode := env.OpenExisting
	if h.create {
		mode = env.OpenNew
	}
	// In a log without a journal, the file may exist already, because Salvage writes the recovered
	// batches to their old files again after a restart.
	if h.create && h.log.cfg.Alone {
		mode = env.OpenCreate
	}
	h.log.env.Disk.Open(h.name, mode, h.opened)
}

func (h *handle) opened(file env.File, err error) {
	h.opening = false
	if h.closed && err == nil {
		file.Close()
		err = env.ErrClosed
	}
	if err != nil {
		h.leavePool()
	} else {
		h.file = file
		if h.create {
			h.log.filesMade++
		}
		h.create = false
	}
	waiting := h.waiting
	h.waiting = nil
	for _, f := range waiting {
		f(h.file, err)
	}
}

// leavePool tells the pool of open files that this file is no longer open.
func (h *handle) leavePool() {
	if pool := h.log.cfg.Pool; pool != nil {
		pool.remove(h)
	}
}

// done ends one use of the file. After the last use of a retired file, it closes the file.
func (h *handle) done() {
	h.pending--
	if !h.unused() {
		return
	}
	if h.retired && h.idle() {
		h.close()
		return
	}
	if pool := h.log.cfg.Pool; pool != nil {
		pool.idled()
	}
}

// unused reports whether the pool may close the file to make room for another one.
func (h *handle) unused() bool { return h.pending == h.holds && !h.opening }

// retire closes the file for good when its operations have ended, and then calls the function
// `freed`.
func (h *handle) retire(freed func()) {
	h.retired = true
	h.freed = freed
	if h.idle() {
		h.close()
	}
}

// idle reports whether no operation uses or holds the file.
func (h *handle) idle() bool { return h.pending == 0 && !h.opening }

// dirty reports whether there are writes that no sync has covered.
func (h *handle) dirty() bool { return h.synced != h.writes }

// release closes an unused file. The next use opens it again.
func (h *handle) release() {
	if h.file != nil {
		h.file.Close()
		h.file = nil
		h.leavePool()
	}
}

// close closes the file for good, even if operations are under way.
func (h *handle) close() {
	if h.closed {
		return
	}
	h.closed = true
	h.release()
	if h.freed != nil && !h.log.dead {
		h.freed()
	}
}

// sync makes all writes durable that began before the call.
func (h *handle) sync(done func(error)) {
	covered := h.writes
	h.use(func(f env.File, err error) {
		if err != nil {
			h.done()
			done(err)
			return
		}
		f.Sync(func(err error) {
			if err == nil {
				h.synced = max(h.synced, covered)
			} else {
				h.lost = true
			}
			h.done()
			done(err)
		})
	})
}

// flush starts to write the bytes of the active segment that are only in memory.
func (l *Log) flush() {
	p, from := l.tail.takeUnwritten()
	if len(p) == 0 {
		return
	}
	s := l.active()
	l.write(s, piece{p: p, off: s.issued, from: from})
	s.issued += int64(len(p))
}

// readIndexFile reads an index file. A failed read is tried once more.
func (l *Log) readIndexFile(t *env.Task, name string) ([]byte, error) {
	p, err := l.readPooled(t, name)
	if err != nil && !errors.Is(err, env.ErrNotExist) {
		return l.readPooled(t, name)
	}
	return p, err
}

// readPooled reads a whole file as soon as the pool has room for it.
func (l *Log) readPooled(t *env.Task, name string) ([]byte, error) {
	if err := l.stopped(); err != nil {
		return nil, err
	}
	h := &handle{log: l, name: l.store.Path(name)}
	defer h.close()
	f, err := env.AwaitResult(t, h.use)
	if err != nil {
		return nil, err
	}
	return t.ReadFile(f)
}

// readSegment reads n bytes of a segment at off. It also returns bytes whose write is still under
// way, because the disk carries out the operations on one file in order. Bytes that wait for space
// on the disk are copied from memory. If a read fails, readSegment tries once more, because a
// temporary error is not damage.
func (l *Log) readSegment(t *env.Task, s *segment, off int64, n int) ([]byte, error) {
	p := make([]byte, n)
	return p, l.fill(t, s, p, off)
}

// fill is like readSegment, but reads into p.
func (l *Log) fill(t *env.Task, s *segment, p []byte, off int64) error {
	err := l.readOnce(t, s, p, off)
	if err != nil {
		err = l.readOnce(t, s, p, off)
	}
	return err
}

func (l *Log) readOnce(t *env.Task, s *segment, p []byte, off int64) (err error) {
	h := s.file
	t.Await(func(done func()) {
		h.use(func(f env.File, e error) {
			if e != nil {
				h.done()
				err = s.complete(p, off, 0, e)
				done()
				return
			}
			f.ReadAt(p, off, func(got int, e error) {
				h.done()
				err = s.complete(p, off, got, e)
				done()
			})
		})
	})
	return err
}

// complete completes a read from the disk into the buffer p. If the disk is full, some bytes of the
// segment are still only in memory, and the method copies those bytes into p. The parameter `got`
// is the number of bytes that came from the disk, and err is the error of that read. The method
// returns nil if all of p is filled in the end, and an error if not.
func (s *segment) complete(p []byte, off int64, got int, err error) error {
	end := off + int64(got)
	for _, w := range s.waiting {
		from, to := max(w.off, off), min(w.off+int64(len(w.p)), off+int64(len(p)))
		if from >= to {
			continue
		}
		copy(p[from-off:], w.p[from-w.off:to-w.off])
		if from <= end {
			end = max(end, to)
		}
	}
	switch {
	case end >= off+int64(len(p)):
		return nil
	case err == nil:
		return io.ErrUnexpectedEOF
	}
	return err
}

// touch marks a segment as the last one read. If more than maxReadable segments are open for
// readers, it closes the files of those that were read longest ago.
func (l *Log) touch(s *segment) {
	kept := l.readable[:0]
	for _, r := range l.readable {
		if r != s {
			kept = append(kept, r)
		}
	}
	l.readable = append(kept, s)
	for i := 0; len(l.readable) > maxReadable && i < len(l.readable)-1; {
		if old := l.readable[i]; l.releaseFile(old) {
			l.readable = append(l.readable[:i], l.readable[i+1:]...)
		} else {
			i++
		}
	}
}

// releaseFile closes a segment's file, and drops its index from memory if the index has a file. It
// returns false and does nothing if the segment's file is in use or has unsynced writes.
func (l *Log) releaseFile(s *segment) bool {
	if !s.file.idle() || s.file.dirty() {
		return false
	}
	s.file.release()
	if s != l.active() && s.hasIndexFile && s.unloaded == nil {
		s.index = nil
	}
	return true
}

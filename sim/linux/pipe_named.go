//go:build linux && (amd64 || arm64)

package linux

import (
	"cmp"
	"io/fs"
	"slices"

	"golang.org/x/sys/unix"
)

// namedPipe has the bytes of a named pipe while it is open. Only its name is on the disk. Unlike other pipes, it can have
// any number of descriptions in each direction.
type namedPipe struct {
	data   []byte
	ends   []*namedEnd // with those whose open still waits
	opened int         // how often it has been opened for writing
}

// namedEnd is the object of an open named pipe.
type namedEnd struct {
	poller
	entry

	pipe          *namedPipe
	reads, writes bool
	flags         int
	opening       *Call // the open, while it waits for the other direction
	writersBefore int   // pipe.opened, if there was no writer when this end was opened; otherwise -1
}

func (f *namedPipe) hasReader() bool {
	return slices.ContainsFunc(f.ends, func(e *namedEnd) bool { return e.reads })
}

func (f *namedPipe) hasWriter() bool {
	return slices.ContainsFunc(f.ends, func(e *namedEnd) bool { return e.writes })
}

// wakeReaders and wakeWriters go through a copy of the list, because a call that ends may close its end.
func (f *namedPipe) wakeReaders() {
	for _, e := range slices.Clone(f.ends) {
		e.readable()
	}
}

func (f *namedPipe) wakeWriters() {
	for _, e := range slices.Clone(f.ends) {
		e.writable()
	}
}

func openNamedPipe(p *Process, c *Call, at entry, flags int) {
	f, mode := cmp.Or(p.files.pipes[at.inode], &namedPipe{}), flags&unix.O_ACCMODE
	if c.thread.ended { // it was killed while the call waited for its turn
		return
	}
	if mode == unix.O_WRONLY && flags&unix.O_NONBLOCK != 0 && !f.hasReader() {
		c.Fail(unix.ENXIO)
		return
	}
	e := &namedEnd{
		poller: p.newPoller(), entry: at, pipe: f, reads: mode != unix.O_WRONLY, writes: mode != unix.O_RDONLY,
		flags: flags &^ (unix.O_CREAT | unix.O_TRUNC), opening: c, writersBefore: -1,
	}
	if !f.hasWriter() {
		e.writersBefore = f.opened
	}
	if e.writes {
		f.opened++
	}
	p.files.pipes[at.inode], f.ends = f, append(f.ends, e)
	switch {
	case f.hasReader() && f.hasWriter():
		for _, one := range slices.Clone(f.ends) {
			one.finishOpen()
		}
	case flags&unix.O_NONBLOCK != 0:
		e.finishOpen()
	default:
		c.await(wait{leave: func() {
			if e.opening != nil {
				e.close(nil)
			}
		}})
	}
}

func (e *namedEnd) finishOpen() {
	if c := e.opening; c != nil {
		e.opening = nil
		c.Return(c.process().install(e, e.flags))
	}
}

func (e *namedEnd) read(c *Call, _ *description, into buffers) {
	if !e.reads {
		c.Fail(unix.EBADF)
		return
	}
	f := e.pipe
	e.attempt(&e.reading, c, 0, func() bool {
		if len(f.data) == 0 && into.size() > 0 && f.hasWriter() {
			return false
		}
		n := into.put(c, f.data)
		f.data = f.data[n:]
		e.m.network.later(f.wakeWriters)
		c.Return(int64(n))
		return true
	})
	e.m.network.settle()
}

func (e *namedEnd) write(c *Call, d *description, data []byte) {
	if !e.writes {
		c.Fail(unix.EBADF)
		return
	}
	f, data := e.pipe, slices.Clone(data)
	e.attempt(&e.writing, c, 0, func() bool {
		if len(data) > 0 && !f.hasReader() {
			c.giveUp(unix.EPIPE)
			return true
		}
		n := min(len(data)-c.done, pipeBytes-len(f.data))
		if n < len(data) && len(data) <= pageBytes { // such a write is never split
			return false
		}
		if n > 0 {
			f.data = append(f.data, data[c.done:][:n]...)
			c.done += n
			noteWrite(e.m, e.entry.inode)
			e.m.network.later(f.wakeReaders)
		}
		if c.done == len(data) || c.done > 0 && !d.blocks() {
			c.Return(int64(c.done))
		}
		return c.ended
	})
	if e.poll()&canWrite == 0 {
		d.fills++
	}
	e.m.network.settle()
}

func (e *namedEnd) poll() (has events) {
	f := e.pipe
	if e.reads && len(f.data) > 0 {
		has |= canRead
	}
	if !f.hasWriter() && f.opened != e.writersBefore { // there is no end before the first writer has come
		has |= hungUp
	}
	if e.writes && len(f.data) <= pipeBytes-pageBytes {
		has |= canWrite
	}
	if !f.hasReader() {
		has |= inError
	}
	return has
}

func (e *namedEnd) available() int { return len(e.pipe.data) }

func (e *namedEnd) stat() unix.Stat_t { return e.entry.stat() }

func (e *namedEnd) close(d *description) {
	f := e.pipe
	f.ends = slices.DeleteFunc(f.ends, func(other *namedEnd) bool { return other == e })
	if len(f.ends) == 0 {
		delete(e.m.files.pipes, e.entry.inode)
	}
	if d != nil {
		e.m.unlockDescription(e.entry, d)
	}
	e.abandon()
	if !f.hasWriter() {
		f.wakeReaders()
	}
	if !f.hasReader() {
		for _, other := range f.ends {
			if other.d != nil {
				other.d.fills++ // the error is an edge
			}
		}
		f.wakeWriters()
	}
	e.m.network.settle()
}

// nodeTypes has what mknod can make.
var nodeTypes = map[uint32]fs.FileMode{0: 0, unix.S_IFREG: 0, unix.S_IFIFO: fs.ModeNamedPipe, unix.S_IFSOCK: fs.ModeSocket}

func sysMknodat(p *Process, c *Call) {
	mode := uint32(c.Args[2])
	kind, known := nodeTypes[mode&unix.S_IFMT]
	if !known {
		c.refuse("making a device (mknod)", unix.EPERM)
		return
	}
	makeEmptyFile(p, c, pathAt(p, c, 1), kind|permissions(mode&^p.umask), "")
}

func init() { define(unix.SYS_MKNODAT, sysMknodat, None, String) }

//go:build linux && (amd64 || arm64)

package kernel

import (
	"slices"

	"golang.org/x/sys/unix"

	"github.com/lockstep-log/lockstep/internal/sim/driver/native"
)

// object is what a descriptor refers to, such as a file or a socket. Calls that only some objects have use type assertions.
type object interface {
	// read ends a call of read or readv. It fills the buffers with put.
	read(c *native.Call, d *description, into buffers)
	// write ends a call of write or writev. It must copy the data if it keeps it.
	write(c *native.Call, d *description, data []byte)
	stat() unix.Stat_t
	// close is called when the last descriptor is closed, while its stream still exists.
	close(d *description)
}

// watcher is an object that uses the streams of its descriptors. Go's poller accepts such objects.
type watcher interface {
	// changed is called when the description has got or lost a descriptor, or has other flags.
	changed(d *description)
	// leaving is called before a descriptor is closed, if others remain. Its stream may have unread bytes.
	leaving(d *description, fd int)
}

// controller is an object that has commands of fcntl beyond descriptors and flags, such as locks.
type controller interface {
	control(c *native.Call, d *description)
}

// description is an open file description, which duplicates of a descriptor share.
type description struct {
	object object
	flags  int // of open
	fds    []int
}

func (d *description) blocks() bool { return d.flags&unix.O_NONBLOCK == 0 }

// descriptors has the description of each descriptor, or nil.
type descriptors []*description

// get returns the description of a descriptor, or nil.
func (all descriptors) get(fd int) *description {
	if fd < 0 || fd >= len(all) {
		return nil
	}
	return all[fd]
}

// described returns the description of the descriptor in an argument. If there is none, the call fails.
func (p *Process) described(c *native.Call, arg int) *description {
	d := p.descriptors.get(c.Int(arg))
	if d == nil {
		c.Fail(unix.EBADF)
	}
	return d
}

// install gives an object the lowest free descriptor. If there is none, it closes the object and returns -EMFILE. So
// the result is that of a call.
func (p *Process) install(o object, flags int) int64 {
	d := &description{object: o, flags: flags &^ unix.O_CLOEXEC}
	fd := p.duplicate(d, 0)
	if fd < 0 {
		o.close(d)
	}
	return fd
}

// duplicate gives a description the lowest free descriptor from a number on.
func (p *Process) duplicate(d *description, fd int) int64 {
	for p.descriptors.get(fd) != nil {
		fd++
	}
	if fd < 0 || fd >= native.Descriptors {
		return -int64(unix.EMFILE)
	}
	for len(p.descriptors) <= fd {
		p.descriptors = append(p.descriptors, nil)
	}
	p.descriptors[fd], d.fds = d, append(d.fds, fd)
	w, pollable := d.object.(watcher)
	if p.program.Stream(fd).Reset(pollable); pollable {
		w.changed(d)
	}
	return int64(fd)
}

// release closes a descriptor that is open.
func (p *Process) release(fd int) {
	d := p.descriptors[fd]
	w, watches := d.object.(watcher)
	if len(d.fds) == 1 {
		d.object.close(d)
	} else if watches {
		w.leaving(d, fd)
	}
	p.descriptors[fd], d.fds = nil, slices.DeleteFunc(d.fds, func(other int) bool { return other == fd })
	if p.program.Stream(fd).Reset(false); watches && len(d.fds) > 0 {
		w.changed(d)
	}
}

// buffers is memory of the program that a call fills. It has the layout of iovecs.
type buffers []buffer

type buffer struct{ address, bytes uint64 }

// buffersOf returns the buffers in an input of the kind native.Vectors.
func buffersOf(vectors []byte) (all buffers) {
	for one := range slices.Chunk(vectors, len(native.BytesOf(new(buffer)))) {
		all = append(all, native.ValueOf[buffer](one))
	}
	return all
}

const (
	mostBytes  = 0x7ffff000 // that one call transfers on Linux
	pieceBytes = 16 << 20   // that a program gets in one turn
	mostIOVecs = 1024
)

// total returns how many bytes one call can put into the buffers.
func (all buffers) total() int {
	total := uint64(0)
	for _, b := range all {
		total += min(b.bytes, mostBytes)
	}
	return int(min(total, mostBytes))
}

// size returns how many bytes can be put into the buffers at once.
func (all buffers) size() int { return min(all.total(), pieceBytes) }

// after returns the buffers without their first n bytes.
func (all buffers) after(n int) (rest buffers) {
	for _, b := range all {
		skipped := min(uint64(n), b.bytes)
		n -= int(skipped)
		rest = append(rest, buffer{b.address + skipped, b.bytes - skipped})
	}
	return rest
}

// put copies data to the buffers, and returns how much has fitted.
func (all buffers) put(c *native.Call, data []byte) (n int) {
	for _, b := range all {
		part := data[n:][:min(uint64(len(data)-n), b.bytes)]
		c.Put(b.address, part)
		n += len(part)
	}
	return n
}

// onDescriptor returns the handler of a call whose first argument is a descriptor.
func onDescriptor(h func(*Process, *native.Call, *description)) handler {
	return func(p *Process, c *native.Call) {
		if d := p.described(c, 0); d != nil {
			h(p, c, d)
		}
	}
}

// onFile is onDescriptor for a call that refuses a descriptor with O_PATH.
func onFile(h func(*Process, *native.Call, *description)) handler {
	return onDescriptor(func(p *Process, c *native.Call, d *description) {
		if d.flags&unix.O_PATH != 0 {
			c.Fail(unix.EBADF)
			return
		}
		h(p, c, d)
	})
}

// vectored returns the handler of a call whose third argument is a number of iovecs.
func vectored(h handler) handler {
	return func(p *Process, c *native.Call) {
		if c.Args[2] > mostIOVecs {
			c.Fail(unix.EINVAL)
			return
		}
		h(p, c)
	}
}

func init() {
	write := onDescriptor(func(_ *Process, c *native.Call, d *description) { d.object.write(c, d, c.In[1]) })
	define(unix.SYS_WRITE, write, native.None, native.Bytes)
	define(unix.SYS_WRITEV, vectored(write), native.None, native.Content)
	define(unix.SYS_READ, onDescriptor(func(_ *Process, c *native.Call, d *description) {
		d.object.read(c, d, buffers{{c.Args[1], c.Args[2]}})
	}))
	define(unix.SYS_READV, vectored(onDescriptor(func(_ *Process, c *native.Call, d *description) {
		d.object.read(c, d, buffersOf(c.In[1]))
	})), native.None, native.Vectors)
	define(unix.SYS_CLOSE, onDescriptor(func(p *Process, c *native.Call, _ *description) {
		p.release(c.Int(0))
		c.Return(0)
	}))
	define(unix.SYS_FSTAT, onDescriptor(func(_ *Process, c *native.Call, d *description) {
		stat := d.object.stat()
		c.Put(c.Args[1], native.BytesOf(&stat))
		c.Return(0)
	}))
	define(unix.SYS_DUP, onDescriptor(func(p *Process, c *native.Call, d *description) { c.Return(p.duplicate(d, 0)) }))
	define(unix.SYS_DUP3, onDescriptor((*Process).dup3))
	define(unix.SYS_FCNTL, onDescriptor((*Process).fcntl))
}

func (p *Process) dup3(c *native.Call, d *description) {
	to := c.Int(1)
	if to == c.Int(0) || c.Int(2)&^unix.O_CLOEXEC != 0 {
		c.Fail(unix.EINVAL)
		return
	}
	if to < 0 || to >= native.Descriptors {
		c.Fail(unix.EBADF)
		return
	}
	if p.descriptors.get(to) != nil {
		p.release(to)
	}
	c.Return(p.duplicate(d, to))
}

// fcntl does not get what its third argument points to. A lock needs none of it, because a machine has one process.
func (p *Process) fcntl(c *native.Call, d *description) {
	switch c.Int(1) {
	case unix.F_DUPFD, unix.F_DUPFD_CLOEXEC:
		if c.Int(2) < 0 || c.Int(2) >= native.Descriptors {
			c.Fail(unix.EINVAL)
			return
		}
		c.Return(p.duplicate(d, c.Int(2)))
	case unix.F_GETFD:
		c.Return(unix.FD_CLOEXEC)
	case unix.F_SETFD:
		c.Return(0)
	case unix.F_GETFL:
		c.Return(int64(d.flags))
	case unix.F_SETFL:
		const changeable = unix.O_APPEND | unix.O_NONBLOCK | unix.O_DIRECT | unix.O_NOATIME
		d.flags = d.flags&^changeable | c.Int(2)&changeable
		if w, watches := d.object.(watcher); watches {
			w.changed(d)
		}
		c.Return(0)
	default:
		if o, controls := d.object.(controller); controls {
			o.control(c, d)
			return
		}
		c.Fail(unix.EINVAL)
	}
}

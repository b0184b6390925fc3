//go:build linux && (amd64 || arm64)

package linux

import (
	"fmt"
	"slices"

	"golang.org/x/sys/unix"
)

// object is what a descriptor refers to, such as a file or a socket. Calls that only some objects have use type assertions.
type object interface {
	// read ends a call of read or readv. It fills the buffers with put.
	read(c *Call, d *description, into buffers)
	// write ends a call of write or writev. It must copy the data if it keeps it.
	write(c *Call, d *description, data []byte)
	stat() unix.Stat_t
	// poll returns which calls would not wait. When that may have changed, the object calls description.notify.
	poll() events
	// close is called when the last descriptor is closed, while its stream still exists.
	close(d *description)
}

// waitable is an object for which calls may have to wait, unlike for a file. The poller of a runtime accepts it.
type waitable interface {
	// changed is called when the description has got or lost a descriptor, or has other flags.
	changed(d *description)
}

// controller is an object that has commands of fcntl beyond descriptors and flags, such as locks.
type controller interface {
	control(c *Call, d *description)
}

// Descriptors is the limit of descriptors with which a machine begins. A Streamer has no more, whatever its limit.
const Descriptors = 8192

// description is an open file description, which the duplicates of a descriptor share, also in other processes.
type description struct {
	object  object
	flags   int // of open
	fds     []*descriptor
	watches []*watch
	fills   int // grows whenever a write would have to wait

	streamed bool   // watchForStreams has been called
	starved  events // the directions in which a call may have failed with EAGAIN since the streams were last told
}

func (d *description) blocks() bool { return d.flags&unix.O_NONBLOCK == 0 }

// descriptor is a number under which a process has a description.
type descriptor struct {
	*description

	closeOnExec bool
	stream      Stream // nil unless the process has a Streamer
}

// descriptors has each descriptor of a process, or nil.
type descriptors []*descriptor

// get returns the description of a descriptor, or nil.
func (all descriptors) get(fd int) *description {
	if fd < 0 || fd >= len(all) || all[fd] == nil {
		return nil
	}
	return all[fd].description
}

// described returns the description of the descriptor in an argument. If there is none, the call fails.
func described(p *Process, c *Call, arg int) *description {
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
	fd := p.duplicate(d, 0, flags&unix.O_CLOEXEC != 0)
	if fd < 0 {
		o.close(d)
	} else {
		notifyOpened(p.Machine, d)
	}
	return fd
}

// freeDescriptor returns the lowest free descriptor from a number on, and whether the process may have it.
func freeDescriptor(p *Process, number int) (_ int, exists bool) {
	for p.descriptors.get(p.usedBelow) != nil {
		p.usedBelow++
	}
	number = max(number, p.usedBelow)
	for p.descriptors.get(number) != nil {
		number++
	}
	exists = number < descriptorLimit(p)
	if _, streams := p.task.(Streamer); streams && exists && number >= Descriptors {
		p.Refused(fmt.Sprint("more than ", Descriptors, " descriptors for a program with build (use run)"), p.Name)
		return number, false
	}
	return number, exists
}

// duplicate gives a description the lowest free descriptor from a number on.
func (p *Process) duplicate(d *description, number int, closeOnExec bool) int64 {
	number, exists := freeDescriptor(p, number)
	if !exists || p.ended { // the process may have been killed while the disk opened a file
		return -int64(unix.EMFILE)
	}
	for len(p.descriptors) <= number {
		p.descriptors = append(p.descriptors, nil)
	}
	fd := &descriptor{description: d, closeOnExec: closeOnExec}
	p.descriptors[number] = fd
	d.fds = append(d.fds, fd)
	w, waits := d.object.(waitable)
	if streamer, has := p.task.(Streamer); has {
		fd.stream = streamer.Stream(number)
		fd.stream.Reset(waits)
		if waits && !d.streamed {
			d.watchForStreams()
		}
	}
	if waits {
		w.changed(d)
	}
	return int64(number)
}

// release closes a descriptor that is open.
func (p *Process) release(number int) {
	fd := p.descriptors[number]
	notifyClosing(p.Machine, fd.description)
	p.unlockProcess(entryOf(fd.description))
	if e := entryOf(fd.description); len(fd.fds) == 1 && !e.onDisk { // the files of the disk do that when they are closed
		p.unlockDescription(e, fd.description)
	}
	p.descriptors[number] = nil
	p.usedBelow = min(p.usedBelow, number)
	fd.close()
}

func (fd *descriptor) close() {
	d := fd.description
	if len(d.fds) == 1 {
		for _, w := range d.watches {
			if w.closed != nil {
				w.closed()
			}
		}
		d.object.close(d)
	}
	d.fds = slices.DeleteFunc(d.fds, func(other *descriptor) bool { return other == fd })
	if fd.stream != nil {
		fd.stream.Reset(false) // it has no bytes if other descriptors remain
	}
	if w, waits := d.object.(waitable); waits && len(d.fds) > 0 {
		w.changed(d)
	}
}

// buffers is memory of the program that a call fills. It has the layout of iovecs.
type buffers []buffer

type buffer struct{ address, bytes uint64 }

// buffersOf returns the buffers in an input of the kind Vectors.
func buffersOf(vectors []byte) (all buffers) {
	for one := range slices.Chunk(vectors, len(BytesOf(new(buffer)))) {
		all = append(all, ValueOf[buffer](one))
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
func (all buffers) put(c *Call, data []byte) (n int) {
	for _, b := range all {
		part := data[n:][:min(uint64(len(data)-n), b.bytes)]
		c.Put(b.address, part)
		n += len(part)
	}
	return n
}

// onDescriptor returns the handler of a call whose first argument is a descriptor.
func onDescriptor(h func(*Process, *Call, *description)) handler {
	return func(p *Process, c *Call) {
		if d := described(p, c, 0); d != nil {
			h(p, c, d)
		}
	}
}

// onFile is onDescriptor for a call that refuses a descriptor with O_PATH.
func onFile(h func(*Process, *Call, *description)) handler {
	return onDescriptor(func(p *Process, c *Call, d *description) {
		if d.flags&unix.O_PATH != 0 {
			c.Fail(unix.EBADF)
			return
		}
		h(p, c, d)
	})
}

// vectored returns the handler of a call whose third argument is a number of iovecs.
func vectored(h handler) handler {
	return func(p *Process, c *Call) {
		if c.Args[2] > mostIOVecs {
			c.Fail(unix.EINVAL)
			return
		}
		h(p, c)
	}
}

func init() {
	write := onDescriptor(func(_ *Process, c *Call, d *description) { d.object.write(c, d, c.In[1]) })
	define(unix.SYS_WRITE, write, None, Bytes)
	define(unix.SYS_WRITEV, vectored(write), None, Content)
	define(unix.SYS_READ, onDescriptor(func(_ *Process, c *Call, d *description) {
		d.object.read(c, d, buffers{{c.Args[1], c.Args[2]}})
	}))
	define(unix.SYS_READV, vectored(onDescriptor(func(_ *Process, c *Call, d *description) {
		d.object.read(c, d, buffersOf(c.In[1]))
	})), None, Vectors)
	define(unix.SYS_CLOSE, onDescriptor(func(p *Process, c *Call, _ *description) {
		p.release(c.Int(0))
		c.Return(0)
	}))
	define(unix.SYS_FSTAT, onDescriptor(func(_ *Process, c *Call, d *description) {
		stat := d.object.stat()
		c.Put(c.Args[1], BytesOf(&stat))
		c.Return(0)
	}))
	define(unix.SYS_DUP, onDescriptor(func(p *Process, c *Call, d *description) { c.Return(p.duplicate(d, 0, false)) }))
	define(unix.SYS_DUP3, onDescriptor(sysDup3))
	define(unix.SYS_IOCTL, onDescriptor(sysIoctl))
	define(unix.SYS_CLOSE_RANGE, sysCloseRange)
	define(unix.SYS_FCNTL, onDescriptor(sysFcntl))
}

func sysDup3(p *Process, c *Call, d *description) {
	to := c.Int(1)
	if to == c.Int(0) || c.Int(2)&^unix.O_CLOEXEC != 0 {
		c.Fail(unix.EINVAL)
		return
	}
	if to < 0 || to >= descriptorLimit(p) {
		c.Fail(unix.EBADF)
		return
	}
	if p.descriptors.get(to) != nil {
		p.release(to)
	}
	c.Return(p.duplicate(d, to, c.Int(2) != 0))
}

func sysFcntl(p *Process, c *Call, d *description) {
	switch c.Int(1) {
	case unix.F_DUPFD, unix.F_DUPFD_CLOEXEC:
		if c.Int(2) < 0 || c.Int(2) >= descriptorLimit(p) {
			c.Fail(unix.EINVAL)
			return
		}
		c.Return(p.duplicate(d, c.Int(2), c.Int(1) == unix.F_DUPFD_CLOEXEC))
	case unix.F_GETFD:
		var flags int64
		if p.descriptors[c.Int(0)].closeOnExec {
			flags = unix.FD_CLOEXEC
		}
		c.Return(flags)
	case unix.F_SETFD:
		p.descriptors[c.Int(0)].closeOnExec = c.Int(2)&unix.FD_CLOEXEC != 0
		c.Return(0)
	case unix.F_SETOWN: // it only matters for SIGIO and SIGURG, which are never sent
		c.Return(0)
	case unix.F_GETFL:
		c.Return(int64(d.flags))
	case unix.F_SETFL:
		const changeable = unix.O_APPEND | unix.O_NONBLOCK | unix.O_DIRECT | unix.O_NOATIME
		if c.Int(2)&unix.O_ASYNC != 0 {
			c.ignore("a request for SIGIO (O_ASYNC)")
		}
		d.flags = d.flags&^changeable | c.Int(2)&changeable
		if w, waits := d.object.(waitable); waits {
			w.changed(d)
		}
		c.Return(0)
	default:
		if o, controls := d.object.(controller); controls {
			o.control(c, d)
			return
		}
		c.refuseCommand()
	}
}

// refuseCommand refuses a call of fcntl.
func (c *Call) refuseCommand() {
	c.refuse("the command "+fcntlNames.of(c.Int(1))+" of fcntl for this kind of file", unix.EINVAL)
}

func sysCloseRange(p *Process, c *Call) {
	for number, fd := range p.descriptors {
		switch {
		case fd == nil || uint32(number) < uint32(c.Args[0]) || uint32(number) > uint32(c.Args[1]):
		case c.Int(2)&unix.CLOSE_RANGE_CLOEXEC != 0:
			fd.closeOnExec = true
		default:
			p.release(number)
		}
	}
	c.Return(0)
}

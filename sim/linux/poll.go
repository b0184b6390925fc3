//go:build linux && (amd64 || arm64)

package linux

import (
	"slices"
	"time"
	"unsafe"

	"golang.org/x/sys/unix"
)

// events are the bits of poll, such as POLLIN.
type events uint32

const (
	canRead  events = unix.POLLIN
	canWrite events = unix.POLLOUT
	inError  events = unix.POLLERR
	hungUp   events = unix.POLLHUP
	peerDone events = unix.POLLRDHUP
)

// alwaysReady is the method poll of a file, for which no call waits on anybody else.
type alwaysReady struct{}

func (alwaysReady) poll() events { return canRead | canWrite }

// watch is somebody who waits for a description: a call of poll, an epoll, or the poller of a runtime (stream.go).
type watch struct {
	// notify is called when reading or writing may have become possible, or the end or an error may have come.
	notify func(events)
	// closed is called when the description has lost its last descriptor. It may be nil.
	closed func()
}

func (d *description) watch(w *watch) { d.watches = append(d.watches, w) }

// unwatch makes a new list, because notify may be going through the old one.
func (d *description) unwatch(w *watch) {
	d.watches = slices.DeleteFunc(slices.Clone(d.watches), func(other *watch) bool { return other == w })
}

// notify tells all who wait for the description in which direction it may be ready.
func (d *description) notify(direction events) {
	for _, w := range d.watches {
		w.notify(direction)
	}
}

// awaitReady lets a call wait until check has ended it, which is called whenever one of the descriptions may have
// become ready. After the timeout, expired is called.
func (c *Call) awaitReady(all []*description, timeout time.Duration, check func() (ended bool), expired func()) {
	if check() {
		return
	}
	if timeout == 0 {
		expired()
		return
	}
	w := &watch{notify: func(events) {
		if !c.ended {
			check()
		}
	}}
	for _, d := range all {
		d.watch(w)
	}
	c.await(wait{interrupted: c.failInterrupted, leave: func() {
		for _, d := range all {
			d.unwatch(w)
		}
	}})
	if timeout != forever {
		c.limit(timeout, expired)
	}
}

// pollDescriptors carries out poll or ppoll.
func pollDescriptors(p *Process, c *Call, timeout time.Duration) {
	if c.Args[1] > p.Limit(unix.RLIMIT_NOFILE) {
		c.Fail(unix.EINVAL)
		return
	}
	asked := make([]unix.PollFd, c.Args[1])
	memory := unsafe.Slice((*byte)(unsafe.Pointer(unsafe.SliceData(asked))), uintptr(len(asked))*unsafe.Sizeof(unix.PollFd{}))
	if !p.task.Read(c.Args[0], memory) {
		c.Fail(unix.EFAULT)
		return
	}
	var watched []*description
	for _, one := range asked {
		if d := p.descriptors.get(int(one.Fd)); d != nil {
			watched = append(watched, d)
		}
	}
	end := func(ready int) {
		c.Put(c.Args[0], memory)
		c.Return(int64(ready))
	}
	c.awaitReady(watched, timeout, func() bool {
		ready := pollEach(p, asked)
		if ready > 0 {
			end(ready)
		}
		return ready > 0
	}, func() { end(pollEach(p, asked)) })
}

// pollEach sets the events of the descriptors, and returns how many have any.
func pollEach(p *Process, asked []unix.PollFd) (ready int) {
	for i := range asked {
		one := &asked[i]
		switch d := p.descriptors.get(int(one.Fd)); {
		case one.Fd < 0:
			one.Revents = 0
		case d == nil || d.flags&unix.O_PATH != 0:
			one.Revents = unix.POLLNVAL
		default:
			one.Revents = int16(d.ready(p, events(one.Events)))
		}
		if one.Revents != 0 {
			ready++
		}
	}
	return ready
}

// ready returns which of some events the description has, and the errors, which nobody has to ask for.
func (d *description) ready(p *Process, wanted events) events {
	has := d.pollFor(p)
	if has&canRead != 0 {
		has |= unix.EPOLLRDNORM
	}
	if has&canWrite != 0 {
		has |= unix.EPOLLWRNORM
	}
	return has & (wanted | inError | hungUp)
}

func init() {
	define(unix.SYS_PPOLL, func(p *Process, c *Call) {
		if timeout, ok := c.timeoutAt(2); ok && c.maskDuring(c.Args[3]) {
			pollDescriptors(p, c, timeout)
		}
	})
}

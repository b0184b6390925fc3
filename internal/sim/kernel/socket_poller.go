//go:build linux && (amd64 || arm64)

package kernel

import (
	"golang.org/x/sys/unix"

	"github.com/lockstep-log/lockstep/internal/sim/driver/native"
)

// poller knows who waits for a socket or a pipe: in a call that blocks, or in Go's poller.
type poller struct {
	p     *Process
	d     *description // nil before the object is installed and after it is closed
	inode uint64

	reading, writing side
}

// side is a direction in which calls may have to wait.
type side struct {
	blocked []blockedCall
	starved bool // a call may have failed with EAGAIN since Go's poller was last told
}

type blockedCall struct {
	call *native.Call
	try  func() (ended bool)
}

func (p *Process) newPoller() poller {
	p.network.made++
	return poller{p: p, inode: p.network.made}
}

func (w *poller) changed(d *description) { w.d = d }

// leaving has nothing to save, because only a description with one descriptor has bytes in its stream.
func (w *poller) leaving(*description, int) {}

func (w *poller) stat() unix.Stat_t {
	return unix.Stat_t{Mode: unix.S_IFSOCK | 0o777, Ino: w.inode, Nlink: 1, Blksize: 4096}
}

// blocks reports whether a call with these flags waits.
func (w *poller) blocks(flags int) bool { return w.d.blocks() && flags&unix.MSG_DONTWAIT == 0 }

// attempt calls try, which reports whether it has ended the call. If not, the call waits or fails with EAGAIN.
func (w *poller) attempt(s *side, c *native.Call, flags int, try func() bool) {
	switch {
	case len(s.blocked) == 0 && try():
	case w.blocks(flags) || c.Posted():
		s.blocked = append(s.blocked, blockedCall{c, try})
	default:
		s.starved = true
		c.Fail(unix.EAGAIN)
	}
}

// retry continues the calls that wait, in their order.
func (s *side) retry() {
	for len(s.blocked) > 0 && s.blocked[0].try() {
		s.blocked = s.blocked[1:]
	}
}

// readable is called when reading or accepting may succeed.
func (w *poller) readable() { w.wake(&w.reading, native.Stream.Readable) }

// writable is called when writing may succeed.
func (w *poller) writable() { w.wake(&w.writing, native.Stream.Writable) }

func (w *poller) wake(s *side, ready func(native.Stream)) {
	if s.retry(); s.starved && w.d != nil {
		s.starved = false
		for _, fd := range w.d.fds {
			ready(w.p.program.Stream(fd))
		}
	}
}

// abandon ends the calls that wait when the object is closed.
func (w *poller) abandon() {
	for _, s := range [...]*side{&w.reading, &w.writing} {
		for _, b := range s.blocked {
			b.call.Fail(unix.EBADF)
		}
		*s = side{}
	}
	w.d = nil
}

//go:build linux && (amd64 || arm64)

package linux

import (
	"time"

	"golang.org/x/sys/unix"
)

// poller knows who waits for a socket or a pipe: the calls that block, and through the description those who poll.
type poller struct {
	m     *Machine
	d     *description // nil before the object is installed and after it is closed
	inode uint64

	reading, writing side
}

// side is a direction in which calls may have to wait.
type side struct {
	direction events
	blocked   waiters
	timeout   time.Duration // of SO_RCVTIMEO or SO_SNDTIMEO; 0 if there is none
}

func (m *Machine) newPoller() poller {
	m.network.made++
	const firstInode = 10_000 // netstat skips numbers with one digit
	return poller{m: m, inode: firstInode + m.network.made, reading: side{direction: canRead}, writing: side{direction: canWrite}}
}

func (w *poller) changed(d *description) { w.d = d }

func (w *poller) sides() (reading, writing *side) { return &w.reading, &w.writing }

func (w *poller) stat() unix.Stat_t {
	return unix.Stat_t{Mode: unix.S_IFSOCK | 0o777, Ino: w.inode, Nlink: 1, Blksize: 4096}
}

// blocks reports whether a call with these flags waits.
func (w *poller) blocks(flags int) bool { return w.d.blocks() && flags&unix.MSG_DONTWAIT == 0 }

// attempt calls try, which reports whether it has ended the call. If not, the call waits or fails with EAGAIN.
func (w *poller) attempt(s *side, c *Call, flags int, try func() bool) {
	switch {
	case len(s.blocked) == 0 && try():
	case w.blocks(flags) || c.Posted:
		s.blocked.add(c, try, nil)
		if s.timeout > 0 {
			c.limit(s.timeout, func() { c.giveUp(unix.EAGAIN) })
		}
	default:
		w.d.starved |= s.direction
		if s.direction == canWrite {
			w.d.fills++
		}
		c.Fail(unix.EAGAIN)
	}
}

// readable is called when reading or accepting may succeed.
func (w *poller) readable() { w.wake(&w.reading) }

// writable is called when writing may succeed.
func (w *poller) writable() { w.wake(&w.writing) }

func (w *poller) wake(s *side) {
	s.blocked.retryInOrder()
	if w.d != nil {
		w.d.notify(s.direction)
	}
}

// abandon ends the calls that wait when the object is closed.
func (w *poller) abandon() {
	w.reading.blocked.fail(unix.EBADF)
	w.writing.blocked.fail(unix.EBADF)
	w.d = nil
}

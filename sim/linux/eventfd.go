//go:build linux && (amd64 || arm64)

package linux

import (
	"math"

	"golang.org/x/sys/unix"
)

// counter is the object of an eventfd, and a part of a timerfd.
type counter struct {
	poller

	count     uint64
	semaphore bool
}

func (e *counter) poll() events {
	if e.count == math.MaxUint64-1 {
		return canRead
	}
	if e.count > 0 {
		return canRead | canWrite
	}
	return canWrite
}

func (e *counter) read(c *Call, _ *description, into buffers) {
	if into.total() < 8 {
		c.Fail(unix.EINVAL)
		return
	}
	e.attempt(&e.reading, c, 0, func() bool {
		taken := e.count
		if e.semaphore {
			taken = min(taken, 1)
		}
		if taken > 0 {
			if e.count == math.MaxUint64-1 {
				defer e.writable()
			}
			e.count -= taken
			c.Return(int64(into.put(c, BytesOf(&taken))))
		}
		return taken > 0
	})
}

// write fails where Linux would wait, which is after 2^64 events.
func (e *counter) write(c *Call, _ *description, data []byte) {
	switch added := ValueOf[uint64](data); {
	case len(data) < 8 || added == math.MaxUint64:
		c.Fail(unix.EINVAL)
	case added >= math.MaxUint64-e.count:
		c.Fail(unix.EAGAIN)
	default:
		e.count += added
		e.readable()
		c.Return(8)
	}
}

func (e *counter) close(*description) { e.abandon() }

// createFlags may be given to the calls that make an eventfd, a timerfd or a signalfd.
const createFlags = unix.O_NONBLOCK | unix.O_CLOEXEC

func init() {
	define(unix.SYS_EVENTFD2, func(p *Process, c *Call) {
		e := &counter{poller: p.newPoller(), count: uint64(uint32(c.Args[0])), semaphore: c.Int(1)&unix.EFD_SEMAPHORE != 0}
		c.Return(p.install(e, unix.O_RDWR|c.Int(1)&createFlags))
	})
}

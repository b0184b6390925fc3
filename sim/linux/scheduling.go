//go:build linux && (amd64 || arm64)

package linux

import (
	"cmp"

	"golang.org/x/sys/unix"
)

// A machine has one processor, and the seed decides which thread gets it, whatever their priorities.

// onThread returns the handler of a call in which an argument is the id of a thread, or 0 for the caller.
func onThread(arg int, h func(*Call, *Thread)) handler {
	return func(p *Process, c *Call) {
		if t := p.threadWith(cmp.Or(c.Int(arg), c.thread.ID)); t != nil {
			h(c, t)
		} else {
			c.Fail(unix.ESRCH)
		}
	}
}

func sysSetpriority(c *Call, t *Thread) {
	nice := min(max(c.Int(2), -20), 19)
	if nice != t.attributes.nice {
		c.ignore("the priorities of setpriority")
	}
	t.attributes.nice = nice
	c.Return(0)
}

// priorityBound returns the handler of a call that asks for the lowest or the highest priority of a policy.
func priorityBound(realTime int64) handler {
	return func(_ *Process, c *Call) {
		switch c.Int(0) {
		case unix.SCHED_FIFO, unix.SCHED_RR:
			c.Return(realTime)
		case unix.SCHED_NORMAL, unix.SCHED_BATCH, unix.SCHED_IDLE, unix.SCHED_DEADLINE:
			c.Return(0)
		default:
			c.Fail(unix.EINVAL)
		}
	}
}

func init() {
	succeed := onThread(0, func(c *Call, _ *Thread) { c.Return(0) })
	define(unix.SYS_SETPRIORITY, onThread(1, sysSetpriority))
	define(unix.SYS_GETPRIORITY, onThread(1, func(c *Call, t *Thread) { c.Return(int64(20 - t.attributes.nice)) }))
	define(unix.SYS_SCHED_GET_PRIORITY_MIN, priorityBound(1))
	define(unix.SYS_SCHED_GET_PRIORITY_MAX, priorityBound(99))
	define(unix.SYS_SCHED_GETSCHEDULER, succeed)
	define(unix.SYS_SCHED_SETPARAM, succeed)
	define(unix.SYS_SCHED_GETPARAM, onThread(0, func(c *Call, _ *Thread) { answer(c, 1, int32(0)) }))
	define(unix.SYS_SCHED_SETSCHEDULER, onThread(0, func(c *Call, _ *Thread) {
		if c.Int(1) != unix.SCHED_NORMAL {
			c.ignore("the policies of sched_setscheduler")
		}
		c.Return(0)
	}))
	define(unix.SYS_SCHED_GETAFFINITY, onThread(0, func(c *Call, _ *Thread) {
		c.Put(c.Args[2], BytesOf(new(uint64(1)))[:min(c.Args[1], 8)])
		c.Return(8)
	}))
	define(unix.SYS_SCHED_SETAFFINITY, onThread(0, func(c *Call, _ *Thread) {
		if ValueOf[uint8](c.In[2])&1 == 0 { // the program may be configured for a larger machine
			c.ignore("sched_setaffinity for other processors than the only one")
		}
		c.Return(0)
	}), None, None, Fixed(1))
}

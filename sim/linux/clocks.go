//go:build linux && (amd64 || arm64)

package linux

import (
	"time"

	"golang.org/x/sys/unix"
)

// Uptime returns what the monotonic clock shows. It counts from the start of the machine, and not from that of the process.
func (m *Machine) Uptime() time.Duration { return m.Started + m.Clock.Monotonic() }

// readClock returns the nanoseconds that a clock shows to a thread, and false if there is no such clock.
func (t *Thread) readClock(id int) (int64, bool) {
	p := t.Process
	switch id {
	case unix.CLOCK_REALTIME, unix.CLOCK_REALTIME_COARSE, unix.CLOCK_TAI:
		return p.Clock.Wall(), true
	case unix.CLOCK_MONOTONIC, unix.CLOCK_MONOTONIC_COARSE, unix.CLOCK_MONOTONIC_RAW, unix.CLOCK_BOOTTIME:
		return int64(p.Uptime()), true
	case unix.CLOCK_PROCESS_CPUTIME_ID:
		return int64(p.worked), true
	case unix.CLOCK_THREAD_CPUTIME_ID:
		return int64(t.worked), true
	}
	// A negative id has the complement of the id of a process or thread, above three bits that say which it is.
	const ofThread = 4
	if owner := ^id >> 3; owner != 0 {
		t = p.threadWith(owner)
	}
	switch {
	case t == nil:
		return 0, false
	case id&ofThread != 0:
		return int64(t.worked), true
	}
	return int64(t.Process.worked), true
}

// tick is the unit of the call times.
const tick = 10 * time.Millisecond

func usageOf(worked time.Duration) unix.Rusage {
	return unix.Rusage{Utime: unix.NsecToTimeval(int64(worked)), Maxrss: residentKiB}
}

func sysGetrusage(p *Process, c *Call) {
	switch c.Int(0) {
	case unix.RUSAGE_SELF:
		answer(c, 1, usageOf(p.worked))
	case unix.RUSAGE_THREAD:
		answer(c, 1, usageOf(c.thread.worked))
	case unix.RUSAGE_CHILDREN:
		answer(c, 1, usageOf(p.childrenWorked))
	default:
		c.Fail(unix.EINVAL)
	}
}

// onClock returns the handler of a call whose first argument is a clock. The function gets what that shows.
func onClock(h func(p *Process, c *Call, nowNs int64)) handler {
	return func(p *Process, c *Call) {
		now, exists := c.thread.readClock(c.Int(0))
		if !exists {
			c.Fail(unix.EINVAL)
			return
		}
		h(p, c, now)
	}
}

// sleep ends a call after the time in one of its arguments, less what has passed. If a signal interrupts it, the rest of a
// relative time goes to the address in the next argument.
func sleep(p *Process, c *Call, arg int, passedNs int64) {
	if c.Args[arg] == 0 {
		c.Fail(unix.EFAULT)
		return
	}
	length, err := timeoutOf(ValueOf[unix.Timespec](c.In[arg]))
	if err != 0 {
		c.Fail(err)
		return
	}
	if length == forever {
		c.await(wait{interrupted: c.failInterrupted})
		return
	}
	length = max(length-time.Duration(passedNs), 0)
	end := p.Clock.Monotonic() + length
	c.await(wait{interrupted: func() {
		if passedNs == 0 {
			c.Put(c.Args[arg+1], BytesOf(new(unix.NsecToTimespec(int64(max(end-p.Clock.Monotonic(), 0))))))
		}
		c.Fail(unix.EINTR)
	}})
	c.limit(length, func() { c.Return(0) })
}

func init() {
	timespec := Fixed(16)
	define(unix.SYS_GETRUSAGE, sysGetrusage)
	define(unix.SYS_TIMES, func(p *Process, c *Call) {
		c.Put(c.Args[0], BytesOf(&unix.Tms{Utime: int64(p.worked / tick), Cutime: int64(p.childrenWorked / tick)}))
		c.Return(int64(p.Uptime() / tick))
	})
	define(unix.SYS_GETTIMEOFDAY, func(p *Process, c *Call) {
		answer(c, 0, unix.NsecToTimeval(int64(time.Duration(p.Clock.Wall()).Truncate(time.Microsecond))))
	})
	define(unix.SYS_CLOCK_GETTIME, onClock(func(_ *Process, c *Call, now int64) { answer(c, 1, unix.NsecToTimespec(now)) }))
	define(unix.SYS_CLOCK_GETRES, onClock(func(_ *Process, c *Call, _ int64) { answer(c, 1, unix.Timespec{Nsec: 1}) }))
	define(unix.SYS_NANOSLEEP, func(p *Process, c *Call) { sleep(p, c, 0, 0) }, timespec)
	define(unix.SYS_CLOCK_NANOSLEEP, onClock(func(p *Process, c *Call, now int64) {
		if c.Int(1)&unix.TIMER_ABSTIME == 0 {
			now = 0
		}
		sleep(p, c, 2, now)
	}), None, None, timespec)
}

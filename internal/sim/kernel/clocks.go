//go:build linux && (amd64 || arm64)

package kernel

import (
	"time"

	"golang.org/x/sys/unix"

	"github.com/lockstep-log/lockstep/internal/sim/driver/native"
)

// Uptime returns what the monotonic clock shows. It counts from the start of the machine, and not from that of the process.
func (p *Process) Uptime() time.Duration { return p.Started + p.Clock.Monotonic() }

// readClock returns the nanoseconds that a clock shows, and false if there is no such clock. The processor time of a
// process or a thread is the age of the process.
func (p *Process) readClock(id int) (int64, bool) {
	switch id {
	case unix.CLOCK_REALTIME, unix.CLOCK_REALTIME_COARSE, unix.CLOCK_TAI:
		return p.Clock.Wall(), true
	case unix.CLOCK_MONOTONIC, unix.CLOCK_MONOTONIC_COARSE, unix.CLOCK_MONOTONIC_RAW, unix.CLOCK_BOOTTIME:
		return int64(p.Uptime()), true
	case unix.CLOCK_PROCESS_CPUTIME_ID, unix.CLOCK_THREAD_CPUTIME_ID:
		return int64(p.Clock.Monotonic() - p.born), true
	}
	return 0, false
}

// onClock returns the handler of a call whose first argument is a clock. The function gets what that shows.
func onClock(h func(p *Process, c *native.Call, nowNs int64)) handler {
	return func(p *Process, c *native.Call) {
		now, exists := p.readClock(c.Int(0))
		if !exists {
			c.Fail(unix.EINVAL)
			return
		}
		h(p, c, now)
	}
}

// sleep ends a call after the time in one of its arguments, less what has passed.
func (p *Process) sleep(c *native.Call, arg int, passedNs int64) {
	const longestSeconds = 200 * 365 * 24 * 3600 // a Duration can hold this
	t := native.ValueOf[unix.Timespec](c.In[arg])
	switch {
	case c.Args[arg] == 0:
		c.Fail(unix.EFAULT)
	case t.Sec < 0 || t.Nsec < 0 || t.Nsec >= int64(time.Second):
		c.Fail(unix.EINVAL)
	case t.Sec < longestSeconds:
		p.Clock.AfterFunc(time.Duration(max(t.Nano()-passedNs, 0)), func() { c.Return(0) })
	}
}

func init() {
	timespec := native.Fixed(16)
	define(unix.SYS_GETTIMEOFDAY, func(p *Process, c *native.Call) {
		answer(c, 0, unix.NsecToTimeval(int64(time.Duration(p.Clock.Wall()).Truncate(time.Microsecond))))
	})
	define(unix.SYS_CLOCK_GETTIME, onClock(func(_ *Process, c *native.Call, now int64) { answer(c, 1, unix.NsecToTimespec(now)) }))
	define(unix.SYS_CLOCK_GETRES, onClock(func(_ *Process, c *native.Call, _ int64) { answer(c, 1, unix.Timespec{Nsec: 1}) }))
	define(unix.SYS_NANOSLEEP, func(p *Process, c *native.Call) { p.sleep(c, 0, 0) }, timespec)
	define(unix.SYS_CLOCK_NANOSLEEP, onClock(func(p *Process, c *native.Call, now int64) {
		if c.Int(1)&unix.TIMER_ABSTIME == 0 {
			now = 0
		}
		p.sleep(c, 2, now)
	}), native.None, native.None, timespec)
}

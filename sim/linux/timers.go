//go:build linux && (amd64 || arm64)

package linux

import (
	"slices"
	"time"

	"golang.org/x/sys/unix"

	"github.com/lockstep-log/lockstep/engine/env"
)

// intervalTimer is a timer that may repeat.
type intervalTimer struct {
	timer    env.Timer     // nil while it is not armed
	due      time.Duration // by Clock.Monotonic
	interval time.Duration
}

// left returns the time until it expires next, or 0.
func (t *intervalTimer) left(clock env.Clock) time.Duration {
	if t.timer == nil {
		return 0
	}
	return max(t.due-clock.Monotonic(), 1)
}

func (t *intervalTimer) stop() {
	if t.timer != nil {
		t.timer.Stop()
	}
	*t = intervalTimer{}
}

// shortestPeriod is how often a timer wakes the simulator at most. A faster one expires several times at once.
const shortestPeriod = 20 * time.Microsecond

// set arms the timer, unless the first time is 0 or forever.
func (t *intervalTimer) set(clock env.Clock, first, interval time.Duration, expired func(times uint64)) {
	t.stop()
	if first > 0 {
		t.interval = max(interval, 0)
		t.arm(clock, first, 1, expired)
	}
}

func (t *intervalTimer) arm(clock env.Clock, after time.Duration, times uint64, expired func(times uint64)) {
	t.due = clock.Monotonic() + after
	t.timer = clock.AfterFunc(after, func() {
		t.timer = nil
		if t.interval > 0 {
			next := max(shortestPeriod/t.interval, 1)
			t.arm(clock, next*t.interval, uint64(next), expired)
		}
		expired(times)
	})
}

// timerFile is the object of a timerfd. Its clock does not follow jumps of the wall clock once it is armed.
type timerFile struct {
	counter
	intervalTimer

	clock int
}

func (t *timerFile) poll() events                          { return t.counter.poll() &^ canWrite }
func (*timerFile) write(c *Call, _ *description, _ []byte) { c.Fail(unix.EINVAL) }

func (t *timerFile) close(*description) {
	t.stop()
	t.abandon()
}

func (t *intervalTimer) setting(clock env.Clock) unix.ItimerSpec {
	return unix.ItimerSpec{Interval: unix.NsecToTimespec(int64(t.interval)), Value: unix.NsecToTimespec(int64(t.left(clock)))}
}

// setFor carries out timerfd_settime or timer_settime, which have the same arguments.
func (t *intervalTimer) setFor(p *Process, c *Call, clock int, expired func(times uint64)) {
	setting := ValueOf[unix.ItimerSpec](c.In[2])
	first, firstErr := timeoutOf(setting.Value)
	interval, intervalErr := timeoutOf(setting.Interval)
	if firstErr != 0 || intervalErr != 0 {
		c.Fail(unix.EINVAL)
		return
	}
	if now, _ := c.thread.readClock(clock); first > 0 && c.Int(1)&unix.TIMER_ABSTIME != 0 {
		first = max(first-time.Duration(now), 1)
	}
	old := t.setting(p.Clock)
	t.set(p.Clock, first, interval, expired)
	answer(c, 3, old)
}

func sysTimerfdSettime(p *Process, c *Call, t *timerFile) {
	t.count = 0
	t.setFor(p, c, t.clock, func(times uint64) {
		t.count += times
		t.readable()
	})
}

func onTimerFile(h func(*Process, *Call, *timerFile)) handler {
	return onDescriptor(func(p *Process, c *Call, d *description) {
		if t, is := d.object.(*timerFile); is {
			h(p, c, t)
		} else {
			c.Fail(unix.EINVAL)
		}
	})
}

// setAlarm sets the timer that sends SIGALRM.
func setAlarm(p *Process, first, interval time.Duration) {
	const sentByKernel = 0x80
	p.alarm.set(p.Clock, first, interval, func(uint64) { p.signal(SignalInfo{Signal: int32(unix.SIGALRM), Code: sentByKernel}, nil) })
}

func alarmSetting(p *Process) unix.Itimerval {
	return unix.Itimerval{Interval: unix.NsecToTimeval(int64(p.alarm.interval)), Value: unix.NsecToTimeval(int64(p.alarm.left(p.Clock)))}
}

func sysSetitimer(p *Process, c *Call) {
	if c.Int(0) != unix.ITIMER_REAL {
		c.refuse("a timer of processor time (ITIMER_VIRTUAL or ITIMER_PROF)", unix.EINVAL)
		return
	}
	old, setting := alarmSetting(p), ValueOf[unix.Itimerval](c.In[1])
	first, firstErr := timeoutOf(unix.Timespec{Sec: setting.Value.Sec, Nsec: setting.Value.Usec * 1000})
	interval, intervalErr := timeoutOf(unix.Timespec{Sec: setting.Interval.Sec, Nsec: setting.Interval.Usec * 1000})
	if firstErr != 0 || intervalErr != 0 {
		c.Fail(unix.EINVAL)
		return
	}
	setAlarm(p, first, interval)
	answer(c, 2, old)
}

// signalTimer is a timer of timer_create.
type signalTimer struct {
	intervalTimer

	clock int
	info  SignalInfo
	to    *Thread // nil for any
}

// signalEvent is a sigevent.
type signalEvent struct {
	value               uint64
	signal, how, thread int32
}

func sysTimerCreate(p *Process, c *Call, _ int64) {
	const bySignal, never, toThread, mostTimers = 0, 1, 4, 1024
	event := signalEvent{signal: int32(unix.SIGALRM)}
	if c.Args[1] != 0 {
		event = ValueOf[signalEvent](c.In[1])
	}
	id := slices.Index(p.timers, nil)
	if id < 0 {
		id = len(p.timers)
	}
	t := &signalTimer{clock: c.Int(0), info: SignalInfo{Signal: event.signal, Code: sentByTimer, PID: int32(id)}}
	t.info.Status, t.info.valueHigh = int32(event.value), int32(event.value>>32)
	switch event.how {
	case never:
		t.info.Signal = 0
	case toThread:
		t.to = p.threadWith(int(event.thread))
	}
	switch {
	case t.info.Signal < 0 || t.info.Signal > lastSignal || event.how != bySignal && event.how != never && (t.to == nil || t.to.Process != p):
		c.Fail(unix.EINVAL)
	case id == mostTimers:
		c.Fail(unix.EAGAIN)
	default:
		p.timers = slices.Replace(p.timers, id, min(id+1, len(p.timers)), t)
		answer(c, 2, int32(id))
	}
}

func onSignalTimer(h func(*Process, *Call, *signalTimer)) handler {
	return func(p *Process, c *Call) {
		if id := c.Int(0); id < 0 || id >= len(p.timers) || p.timers[id] == nil {
			c.Fail(unix.EINVAL)
			return
		}
		h(p, c, p.timers[c.Int(0)])
	}
}

// deleteTimers is called when the process executes another program, or ends.
func deleteTimers(p *Process) {
	for _, t := range p.timers {
		if t != nil {
			t.stop()
		}
	}
	p.timers = nil
}

func init() {
	define(unix.SYS_TIMER_CREATE, onClock(sysTimerCreate), None, Fixed(24))
	define(unix.SYS_TIMER_SETTIME, onSignalTimer(func(p *Process, c *Call, t *signalTimer) {
		t.setFor(p, c, t.clock, func(uint64) { p.signal(t.info, t.to) })
	}), None, None, Fixed(32))
	define(unix.SYS_TIMER_GETTIME, onSignalTimer(func(p *Process, c *Call, t *signalTimer) { answer(c, 1, t.setting(p.Clock)) }))
	define(unix.SYS_TIMER_DELETE, onSignalTimer(func(p *Process, c *Call, t *signalTimer) {
		t.stop()
		p.timers[c.Int(0)] = nil
		c.Return(0)
	}))
	define(unix.SYS_TIMERFD_CREATE, onClock(func(p *Process, c *Call, _ int64) {
		c.Return(p.install(&timerFile{counter: counter{poller: p.newPoller()}, clock: c.Int(0)}, unix.O_RDWR|c.Int(1)&createFlags))
	}))
	define(unix.SYS_TIMERFD_SETTIME, onTimerFile(sysTimerfdSettime), None, None, Fixed(32))
	define(unix.SYS_TIMERFD_GETTIME, onTimerFile(func(p *Process, c *Call, t *timerFile) { answer(c, 1, t.setting(p.Clock)) }))
	define(unix.SYS_SETITIMER, sysSetitimer, None, Fixed(32))
	define(unix.SYS_GETITIMER, func(p *Process, c *Call) { answer(c, 1, alarmSetting(p)) })
}

package world

import (
	"math"
	"slices"
	"time"

	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/sim"
	"github.com/lockstep-log/lockstep/sim/eventloop"
)

// million converts parts per million, and nanoseconds to milliseconds.
const million = 1_000_000

// EpochNs is the wall-clock time at which every run begins: 2024-01-01 00:00 UTC.
const EpochNs = 1_704_067_200_000_000_000

// Epoch is the time of day at which every run begins.
var Epoch = time.Unix(0, EpochNs).UTC()

// longestDrift is the longest timer duration that is corrected for drift. The limit exists because
// virtualTime multiplies the duration in nanoseconds by a million, and the product must fit into an
// int64.
const longestDrift = int64(time.Hour)

// processClock is the env.Clock of a process. It shows the time of its machine's clocks. A timer that is due
// while the process is paused fires when the process resumes.
type processClock Process

func (c *processClock) Monotonic() time.Duration { return c.ProcessState.Monotonic() }

func (c *processClock) Wall() int64 { return c.Machine.clock.Wall(c.w.Now()) }

func (c *processClock) Post(f func()) { c.Loop.Post(f) }

func (c *processClock) AfterFunc(d time.Duration, f func()) env.Timer {
	t := &timer{Timer: eventloop.Timer{Func: f}, process: (*Process)(c), due: later(c.Monotonic(), d)}
	t.expireFunc, t.fireFunc = t.Expire, t.fire
	t.arm()
	return t
}

// later returns t+d, or the largest duration if the sum overflows.
func later(t, d time.Duration) time.Duration {
	if d > math.MaxInt64-t {
		return math.MaxInt64
	}
	return t + d
}

// virtualTime returns how much virtual time must pass until the drifting clock
// has advanced by at least d.
func (c *processClock) virtualTime(d time.Duration) time.Duration {
	ppm := c.Machine.clock.ppm
	if d <= 0 || ppm == 0 || int64(d) > longestDrift {
		return d
	}
	return time.Duration(int64(d)*million/(million+ppm)) + 2
}

// timer is a pending AfterFunc of a process.
type timer struct {
	eventloop.Timer

	process    *Process
	expireFunc func() // the method value t.Expire, stored so that it is allocated only once
	fireFunc   func() // the method value t.fire, stored so that it is allocated only once
	due        time.Duration
}

// arm plans a call of the method `fire` for the time at which the timer is due, assuming that the
// clock keeps its present rate. If the clock runs slower than that, `fire` calls `arm` again. If it runs
// faster, armAgain does.
func (t *timer) arm() {
	c := (*processClock)(t.process)
	t.Event = c.w.Scheduler.After(c.virtualTime(t.due-c.Monotonic()), t.fireFunc)
	if len(c.armed) == cap(c.armed) {
		c.armed = slices.DeleteFunc(c.armed, func(o *timer) bool { return !o.Event.Pending() })
		c.armed = slices.Grow(c.armed, len(c.armed))
	}
	c.armed = append(c.armed, t)
}

// armAgain plans all pending timers anew. They would otherwise be late when the clock has begun to run faster.
func (p *Process) armAgain() {
	armed := p.armed
	p.armed = nil
	for _, t := range armed {
		if t.Event.Stop() {
			t.arm()
		}
	}
}

func (t *timer) fire() {
	p := t.process
	switch {
	case p.Machine.clock.still:
		p.heldTimers = append(p.heldTimers, t)
	case (*processClock)(p).Monotonic() < t.due:
		t.arm()
	default:
		p.Loop.Do(t.expireFunc)
	}
}

// trueClock is the clock of the simulated clients. It shows the true time and
// never pauses.
type trueClock struct{ k *sim.Scheduler }

func (c trueClock) Monotonic() time.Duration { return time.Duration(c.k.Now()) }

func (c trueClock) Wall() int64 { return EpochNs + c.k.Now() }

func (c trueClock) Post(f func()) { c.k.After(0, f) }

func (c trueClock) AfterFunc(d time.Duration, f func()) env.Timer { return c.k.After(d, f) }

// TrueClock returns the clock of the simulated clients. It shows the true time and never pauses.
func (w *World) TrueClock() env.Clock { return trueClock{w.Scheduler} }

// slowestPPM limits how much slower than normal a clock can run, even if several faults slow it
// down.
const slowestPPM = int64(900_000)

// Clock is the hardware clock on which the monotonic clock and the wall clock of a machine depend.
// Faults change its rate or stop it. The wall clock also has an offset.
//
// Invariant: Local(now) never goes back.
type Clock struct {
	ownPPM int64    // drift without faults
	ppm    int64    // present drift
	base   int64    // time that the clock showed at the moment `since`
	since  sim.Time // when the clock last stopped, started or changed its drift
	still  bool

	limitPPM int64    // the largest drift with which the clock counts as exact
	wrongAt  sim.Time // when the clock last stood still or drifted more than limitPPM; 0 if it never did

	wallOffset int64 // sum of the wall clock's jumps and its error at the start
	wallLost   int64 // time that the wall clock has missed while it stood still
}

// Local returns how many nanoseconds the clock has counted since the run began.
func (c *Clock) Local(now sim.Time) int64 {
	if c.still {
		return c.base
	}
	elapsed := now - c.since
	return c.base + elapsed + elapsed/million*c.ppm + elapsed%million*c.ppm/million
}

// Wall returns the time of day, in nanoseconds since 1970. The wall clock has no drift, as if a
// daemon corrected it, but it can stand still or jump.
func (c *Clock) Wall(now sim.Time) int64 {
	lost := c.wallLost
	if c.still {
		lost += now - c.since
	}
	return EpochNs + now + c.wallOffset - lost
}

// Still reports whether the clock stands still.
func (c *Clock) Still() bool { return c.still }

// WallLost returns how much time the wall clock has missed while it stood still earlier.
func (c *Clock) WallLost() int64 { return c.wallLost }

func (c *Clock) setRate(now sim.Time, ppm int64) {
	c.settle(now)
	c.ppm = ppm
}

// freeze stops the clock; thaw starts it again.
func (c *Clock) freeze(now sim.Time) {
	c.settle(now)
	c.still = true
}

func (c *Clock) thaw(now sim.Time) {
	c.settle(now)
	c.still = false
}

func (c *Clock) jump(byNs int64) { c.wallOffset += byNs }

// settle updates the fields of the clock to the present time, using its present rate. It must be
// called before the drift changes and before the clock stops or starts.
func (c *Clock) settle(now sim.Time) {
	local := c.Local(now)
	if c.still {
		c.wallLost += now - c.since
	}
	if c.wrong() {
		c.wrongAt = now
	}
	c.base, c.since = local, now
}

// wrong reports whether the clock stands still or drifts more than limitPPM.
func (c *Clock) wrong() bool { return c.still || max(c.ppm, -c.ppm) > c.limitPPM }

// Exact reports whether the clock has run, and has drifted no more than Machine.LimitDrift allows, for at least
// `during` nanoseconds.
func (c *Clock) Exact(now, during sim.Time) bool {
	return !c.wrong() && (c.wrongAt == 0 || now-c.wrongAt > during)
}

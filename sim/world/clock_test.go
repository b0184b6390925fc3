package world

import (
	"strings"
	"testing"
	"time"

	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/env/envtest"
	"github.com/lockstep-log/lockstep/sim/eventloop"
	"github.com/lockstep-log/lockstep/sim/runs"
	"github.com/lockstep-log/lockstep/sim/schedule"
)

func TestAFrozenClockHoldsItsTimers(t *testing.T) {
	c := still(t, 3)
	m := c.Machines[0]
	clock := (*processClock)(m.process)
	f := schedule.Fault{Kind: schedule.Freeze, Nodes: []uint64{1}}
	fired := false
	clock.AfterFunc(time.Second, func() { fired = true })
	beginFreeze(c, &f, []*Machine{m})
	stood, wall, was := clock.Monotonic(), clock.Wall(), c.Now()
	c.Scheduler.Run(was + int64(5*time.Second))
	if clock.Monotonic() != stood || clock.Wall() != wall || fired {
		t.Errorf("the clock went on by %v, the wall clock by %d; the timer fired: %v", clock.Monotonic()-stood, clock.Wall()-wall, fired)
	}
	endFreeze(c, &f, []*Machine{m})
	c.Scheduler.Run(c.Now() + int64(990*time.Millisecond))
	if fired {
		t.Error("the timer fired early")
	}
	c.Scheduler.Run(c.Now() + int64(20*time.Millisecond))
	if !fired {
		t.Error("the timer did not fire")
	}
	if lost := EpochNs + c.Now() + m.clock.wallOffset - clock.Wall(); lost != int64(5*time.Second) {
		t.Errorf("the wall clock lost %v", time.Duration(lost))
	}
}

// TestWhatRunsAndWhatStandsStill lets faults overlap for 5 s, and ends all but the first one after a second.
func TestWhatRunsAndWhatStandsStill(t *testing.T) {
	const pause, freeze, suspend = schedule.Pause, schedule.Freeze, schedule.Suspend
	for _, c := range []struct {
		kinds  []string
		runs   bool // in the last four seconds
		behind time.Duration
	}{
		{[]string{pause}, false, 0},
		{[]string{freeze}, true, 5 * time.Second},
		{[]string{suspend}, false, 5 * time.Second},
		{[]string{suspend, freeze, pause, suspend}, false, 5 * time.Second},
		{[]string{freeze, suspend}, true, 5 * time.Second},
		{[]string{pause, suspend}, false, time.Second},
	} {
		t.Run(strings.Join(c.kinds, "+"), func(t *testing.T) {
			w := still(t, 1)
			clock, faults := w.Machines[0].process.Clock(), make([]schedule.Fault, len(c.kinds))
			wall := clock.Wall()
			for i, kind := range c.kinds {
				faults[i].Kind = kind
				w.Inflict(&faults[i], w.Machines)
			}
			w.Scheduler.Run(int64(time.Second))
			for i := range faults[1:] {
				w.Lift(&faults[1+i], w.Machines)
			}
			ran := false
			clock.Post(func() { ran = true })
			w.Scheduler.Run(int64(5 * time.Second))
			if ran != c.runs {
				t.Errorf("the process has run: %t", ran)
			}
			w.Lift(&faults[0], w.Machines)
			w.Scheduler.Run(int64(6 * time.Second))
			monotonic, ofDay := (6*time.Second - clock.Monotonic()).Round(10*time.Millisecond), 6*time.Second-time.Duration(clock.Wall()-wall)
			if !ran || monotonic != c.behind || ofDay != c.behind {
				t.Errorf("afterwards, the process has run: %t; its clocks are %v and %v behind, want %v", ran, monotonic, ofDay, c.behind)
			}
		})
	}
}

func TestDriftsAddUpAndEnd(t *testing.T) {
	c := still(t, 3)
	m := c.Machines[0]
	m.clock.setRate(c.Now(), 0)
	m.clock.ownPPM = 0
	clock := (*processClock)(m.process)
	a, b := schedule.Fault{Kind: schedule.Drift, DriftPPM: 100_000}, schedule.Fault{Kind: schedule.Drift, DriftPPM: -300_000}
	pass := func(want time.Duration) {
		t.Helper()
		from := clock.Monotonic()
		c.Scheduler.Run(c.Now() + int64(time.Second))
		if got := clock.Monotonic() - from; got.Round(time.Microsecond) != want {
			t.Errorf("a second took %v, want %v", got, want)
		}
	}
	late := time.Duration(0)
	clock.AfterFunc(3*time.Second, func() { late = clock.Monotonic() })
	due := clock.Monotonic() + 3*time.Second
	pass(time.Second)
	c.Inflict(&a, []*Machine{m})
	pass(1100 * time.Millisecond)
	c.Inflict(&b, []*Machine{m})
	pass(800 * time.Millisecond)
	c.Lift(&a, []*Machine{m})
	pass(700 * time.Millisecond)
	c.Lift(&b, []*Machine{m})
	pass(time.Second)
	if late < due {
		t.Errorf("a timer of %v fired at %v", due, late)
	}
}

func TestClockDriftsAndTimersAreNeverEarly(t *testing.T) {
	for _, ppm := range []int64{-500, 0, 500} {
		c := New(schedule.Defaults(1), runs.Options{})
		m := c.Machines[0]
		m.clock = Clock{ownPPM: ppm, ppm: ppm}
		p := m.newProcess()
		clock := (*processClock)(p)
		asked, fired := 10*time.Second, time.Duration(0)
		clock.AfterFunc(asked, func() { fired = clock.Monotonic() })
		c.Scheduler.Run(int64(20 * time.Second))
		if fired < asked || fired > asked+time.Microsecond {
			t.Errorf("drift %d: a timer of %v fired at %v of its own clock", ppm, asked, fired)
		}
		if got, want := int64(clock.Monotonic()), int64(20*time.Second)+20_000*ppm; got != want {
			t.Errorf("drift %d: the clock shows %d, want %d", ppm, got, want)
		}
	}
}

func TestTimerStoppedWhilePausedDoesNotFire(t *testing.T) {
	c := New(schedule.Defaults(1), runs.Options{})
	p := c.Machines[0].newProcess()
	clock, fired := (*processClock)(p), false
	timer := clock.AfterFunc(time.Second, func() { fired = true })
	p.Loop.Pause()
	c.Scheduler.Run(int64(2 * time.Second))
	if !timer.Stop() {
		t.Error("a timer that waits for the loop cannot be stopped")
	}
	p.Loop.Resume()
	if fired || timer.Stop() {
		t.Error("a stopped timer fired, or was stopped twice")
	}
}

// clockWorld is the event loop of one process, with the clock that the engine uses.
type clockWorld struct {
	*eventloop.Loop
	p *Process
}

func (w clockWorld) Clock() env.Clock { return (*processClock)(w.p) }

// TestClockConforms runs the conformance tests of env.Clock with and without drift, and with an event
// loop that is busy.
func TestClockConforms(t *testing.T) {
	for name, knobs := range map[string]struct{ driftPPM, turnNs int64 }{
		"true": {}, "fast": {driftPPM: 500}, "slow": {driftPPM: -500}, "busy": {turnNs: 300_000}, "fast and busy": {driftPPM: 200, turnNs: 3_000_000},
	} {
		t.Run(name, func(t *testing.T) {
			envtest.Clock(t, func(t *testing.T) envtest.ClockWorld {
				s := schedule.Defaults(1)
				s.Engine.TurnNs = knobs.turnNs
				c := New(s, runs.Options{})
				t.Cleanup(c.Enter())
				m := c.Machines[0]
				m.clock.ppm = knobs.driftPPM
				p := m.newProcess()
				return clockWorld{p.Loop, p}
			})
		})
	}
}

// TestTimersFollowAClockThatSpeedsUp checks that a timer is not late by its own clock when a slow drift ends or a fast
// one begins, however many other timers have fired meanwhile.
func TestTimersFollowAClockThatSpeedsUp(t *testing.T) {
	for name, ppm := range map[string]int64{"slow": -500_000, "fast": 500_000} {
		t.Run(name, func(t *testing.T) {
			c := still(t, 3)
			m := c.Machines[0]
			clock := (*processClock)(m.process)
			f := schedule.Fault{Kind: schedule.Drift, DriftPPM: ppm}
			if ppm < 0 {
				c.Inflict(&f, []*Machine{m})
			}
			due := clock.Monotonic() + 10*time.Second
			var fired []time.Duration
			clock.AfterFunc(10*time.Second, func() { fired = append(fired, clock.Monotonic()) })
			clock.AfterFunc(10*time.Second, func() { t.Error("a stopped timer has fired") }).Stop()
			for range 1000 {
				clock.AfterFunc(0, func() {})
				c.Scheduler.Run(c.Now() + int64(time.Millisecond))
			}
			if ppm < 0 {
				c.Lift(&f, []*Machine{m})
			} else {
				c.Inflict(&f, []*Machine{m})
			}
			c.Scheduler.Run(c.Now() + int64(30*time.Second))
			if len(fired) != 1 || fired[0] < due || fired[0] > due+time.Microsecond {
				t.Errorf("drift %d: a timer that was due at %v fired at %v", ppm, due, fired)
			}
		})
	}
}

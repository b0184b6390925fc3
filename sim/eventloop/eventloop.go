// Package eventloop simulates the event loop of one process, and its clock.
//
// A node of the engine runs on an event loop. On a real machine that loop is
// adapter/osenv.Loop, which has a goroutine of its own. In a simulation it is the
// Loop of this package, which runs in the events of a sim.Scheduler. Both sim/cluster
// and the tests of the engine use it.
//
//	loop := eventloop.New(scheduler)
//	ports := env.Env{Clock: loop, Disk: disk.Mount(loop.Do), Network: net.Attach(node, loop.Do)}
//	loop.Do(func() { node = engine.Start(ports, config, events) })
//	...
//	loop.End() // the process crashed; the next one gets a new Loop
package eventloop

import (
	"time"

	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/sim"
)

// Loop is the event loop of one process. It implements env.Clock: its monotonic clock and its wall
// clock both show the scheduler's virtual time.
//
// A turn runs a callback, then the functions that the callback has posted, then the functions that
// those have posted, and so on (but see Gather). The whole turn is one event of the scheduler, so no
// virtual time passes within it.
//
// The exported fields must not be changed after the first turn has begun.
type Loop struct {
	// Gather is how long the loop collects posted functions before it runs them. Functions from
	// several callbacks then run together in one turn, as on a real event loop that has much to do.
	// If Gather is 0, a posted function runs right after the callback, in the same turn.
	Gather time.Duration
	// TimersFirst decides when a timer without a delay fires. With true, the timer fires right
	// after the callback that created it, before the posted functions, as in adapter/osenv.Loop.
	// With false, the timer fires as a separate event.
	TimersFirst bool
	// Before is called before each turn, and After is called after it, even if the turn panicked. A
	// turn usually runs a callback, and then the functions that the callback has posted.
	Before, After func()
	// Panicked is called with the value of a panic on the loop, and the simulation continues. If
	// Panicked is nil, the panic is not recovered.
	Panicked func(value any)

	scheduler *sim.Scheduler
	due       []*Timer
	posted    []func()
	waiting   []func() // callbacks that arrived while the loop was paused
	running   bool
	gathering bool // a time is planned at which the posted functions run (see Gather)
	paused    bool
	ended     bool

	// These are the methods endGathering and runGathered as function values, allocated once.
	endGather, runGather func()
}

// New returns the loop of a new process.
func New(k *sim.Scheduler) *Loop {
	l := &Loop{scheduler: k}
	l.endGather, l.runGather = l.endGathering, l.runGathered
	return l
}

// Do runs f immediately, and then the functions that f has posted. If the loop is paused, f runs
// after Resume. If the loop has ended, f never runs.
//
// A function that runs on the loop must not call Do: the call panics. This catches a simulated disk
// or network that runs a callback before the engine's call has returned, which package env forbids.
func (l *Loop) Do(f func()) {
	switch {
	case l.ended:
	case l.paused:
		l.waiting = append(l.waiting, f)
	case l.running:
		panic("eventloop: a port called back inside a call")
	default:
		l.turn(f)
	}
}

func (l *Loop) turn(f func()) {
	if l.Before != nil {
		l.Before()
	}
	l.running = true
	defer l.endTurn()
	f()
	if l.Gather == 0 {
		l.runPosted()
	} else if len(l.posted) > 0 && !l.gathering {
		l.gathering = true
		l.scheduler.After(l.Gather, l.endGather)
	}
}

func (l *Loop) endTurn() {
	l.running = false
	if l.After != nil {
		l.After()
	}
	if l.Panicked == nil {
		return
	}
	if value := recover(); value != nil {
		l.due, l.posted = nil, nil
		l.Panicked(value)
	}
}

func (l *Loop) endGathering() { l.Do(l.runGather) }

func (l *Loop) runGathered() {
	l.gathering = false
	l.runPosted()
}

// runPosted runs the posted functions and the timers in `due`, including those that are added while it
// runs. Timers come first.
func (l *Loop) runPosted() {
	for next := 0; !l.ended; {
		if len(l.due) > 0 {
			t := l.due[0]
			l.due = l.due[1:]
			t.Expire()
			continue
		}
		if next == len(l.posted) {
			break
		}
		next++
		l.posted[next-1]()
	}
	clear(l.posted)
	l.posted = l.posted[:0]
}

// Pause makes all callbacks wait until Resume is called. Pausing a paused loop has no effect.
func (l *Loop) Pause() { l.paused = true }

// Paused reports whether the loop is paused.
func (l *Loop) Paused() bool { return l.paused }

// Resume ends a pause and runs the callbacks that arrived during it. If one of them pauses the loop
// again, the remaining callbacks wait for the next Resume.
func (l *Loop) Resume() {
	l.paused = false
	waiting := l.waiting
	l.waiting = nil
	for i, f := range waiting {
		if l.paused {
			l.waiting = append(l.waiting, waiting[i:]...)
			return
		}
		l.Do(f)
	}
}

// End ends the process. The function that called End returns normally, but nothing else runs on the
// loop afterwards, not even the functions that were already posted.
func (l *Loop) End() {
	l.ended = true
	l.due, l.posted, l.waiting = nil, nil, nil
}

// Alive reports whether End has not been called.
func (l *Loop) Alive() bool { return !l.ended }

// Until runs events of the scheduler until the function `cond` returns true, and then returns true. If
// no events are left before that, it returns false.
func (l *Loop) Until(cond func() bool) bool {
	for !cond() {
		if !l.scheduler.Step() {
			return false
		}
	}
	return true
}

// Monotonic implements env.Clock.
func (l *Loop) Monotonic() time.Duration { return time.Duration(l.scheduler.Now()) }

// Wall implements env.Clock.
func (l *Loop) Wall() int64 { return l.scheduler.Now() }

// Post implements env.Clock. If nothing runs on the loop, for example because a test calls the engine
// directly, f runs after the current event of the scheduler.
func (l *Loop) Post(f func()) {
	switch {
	case l.ended:
	case l.running:
		l.posted = append(l.posted, f)
	default:
		l.scheduler.After(0, func() { l.Do(f) })
	}
}

// AfterFunc implements env.Clock.
func (l *Loop) AfterFunc(d time.Duration, f func()) env.Timer {
	t := &Timer{Func: f}
	if d <= 0 && l.TimersFirst && l.running {
		l.due = append(l.due, t)
	} else {
		t.Event = l.scheduler.After(d, func() { l.Do(t.Expire) })
	}
	return t
}

// Timer is a function that AfterFunc has planned on a simulated clock. It implements env.Timer.
type Timer struct {
	Func  func()
	Event sim.Timer // the scheduler event that leads to the call of Expire

	over bool // Func has run, or the timer was stopped
}

// Expire runs Func, unless the timer was stopped. If the loop is paused when the timer's Event
// runs, Expire is called only after the pause. Until then, the timer can still be stopped. Expire
// must be called on the process's Loop.
func (t *Timer) Expire() {
	if !t.over {
		t.over = true
		t.Func()
	}
}

// Stop implements env.Timer.
func (t *Timer) Stop() bool {
	if t.over {
		return false
	}
	t.over = true
	t.Event.Stop()
	return true
}

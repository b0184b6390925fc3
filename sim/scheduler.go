package sim

import (
	"math"
	"time"
)

// Time is virtual time: nanoseconds since the start of the run.
type Time = int64

// Scheduler runs one simulation. It must be used by one goroutine only. Most of its methods are called
// from within the events that it runs.
type Scheduler struct {
	seed     uint64
	now      Time
	executed uint64
	queue    queue
	trace    trace
	inspect  func() // may be nil
}

// New returns a scheduler at time zero. All random numbers of the run follow from the seed.
func New(seed uint64) *Scheduler {
	k := &Scheduler{seed: seed}
	k.trace.hash = Mix(seed, traceSalt)
	return k
}

// Seed returns the seed that New was given.
func (k *Scheduler) Seed() uint64 { return k.seed }

// Now returns the current virtual time.
func (k *Scheduler) Now() Time { return k.now }

// Events returns how many events have run.
func (k *Scheduler) Events() uint64 { return k.executed }

// Pending returns how many timers have neither fired nor been stopped.
func (k *Scheduler) Pending() int { return k.queue.live() }

// Idle reports whether nothing is left to run.
func (k *Scheduler) Idle() bool { return k.queue.live() == 0 }

// At plans f to run at the given time, after all events that were planned earlier for the same
// time. A time in the past counts as the current time. f never runs before At returns.
func (k *Scheduler) At(at Time, f func()) Timer {
	slot, generation := k.queue.push(max(at, k.now), f)
	return Timer{scheduler: k, slot: slot, generation: generation}
}

// After plans f to run when the duration d has passed. A negative d counts as zero: f then runs at
// the current time, after all events that were planned earlier for this time. If the sum of the
// current time and d is too large, f is planned for the largest Time.
func (k *Scheduler) After(d time.Duration, f func()) Timer {
	return k.At(k.now+min(Time(max(d, 0)), math.MaxInt64-k.now), f)
}

// Next returns the time of the next event. It returns false if there is none.
func (k *Scheduler) Next() (Time, bool) { return k.queue.next() }

// InspectEvery is the number of events between two calls of the function given to SetInspector.
const InspectEvery = 1 << 16

// SetInspector makes the scheduler call f after every InspectEvery events. f must not change the
// simulation. The scheduler calls f between two events, so f may panic to end a simulation that would
// never end by itself.
func (k *Scheduler) SetInspector(f func()) { k.inspect = f }

// Step runs the next event. It returns false if there was none.
func (k *Scheduler) Step() bool {
	at, f, ok := k.queue.pop()
	if !ok {
		return false
	}
	k.now = at
	k.executed++
	f()
	if k.executed%InspectEvery == 0 && k.inspect != nil {
		k.inspect()
	}
	return true
}

// Run runs all events whose time is at most the given one, and then sets the
// clock to that time.
func (k *Scheduler) Run(until Time) {
	for {
		at, ok := k.queue.next()
		if !ok || at > until {
			break
		}
		k.Step()
	}
	k.now = max(k.now, until)
}

// Timer is an event that was planned with Scheduler.At or Scheduler.After. The zero Timer behaves like
// one whose event has run.
type Timer struct {
	scheduler  *Scheduler
	slot       uint32
	generation uint32
}

// Stop cancels the event. It reports false if the event has run, is running, or was stopped
// before.
func (t Timer) Stop() bool {
	return t.scheduler != nil && t.scheduler.queue.cancel(t.slot, t.generation)
}

// Pending reports whether the event is still planned, which means that it has neither begun nor
// been stopped.
func (t Timer) Pending() bool {
	return t.scheduler != nil && t.scheduler.queue.pending(t.slot, t.generation)
}

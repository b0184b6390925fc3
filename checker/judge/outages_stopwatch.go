package judge

import (
	"github.com/lockstep-log/lockstep/sim"
	"github.com/lockstep-log/lockstep/sim/runs"
)

// stopwatch measures how long a group needs for an election or a failover. While faults make the
// election or the failover impossible, the stopwatch does not run. It starts from 0 when the election
// or the failover becomes possible.
type stopwatch struct {
	on    bool
	since sim.Time // when the measured event became possible; -1 if it is not possible now

	looked    sim.Time
	delayed   bool  // a fault has delayed the group since the last look
	delayedNs int64 // the part of the measured time, up to the last look, in which faults did so
}

// look starts the stopwatch if the measured event, such as an election, has become possible. It
// resets the stopwatch if the event is not possible at present.
func (w *stopwatch) look(now sim.Time, possible, delayed func() bool) {
	switch {
	case !w.on:
		return
	case !possible():
		w.since = -1
		return
	case w.since < 0:
		*w = stopwatch{on: true, since: now}
	}
	w.advance(now)
	w.delayed = delayed()
}

func (w *stopwatch) runs() bool { return w.on && w.since >= 0 }

func (w *stopwatch) advance(now sim.Time) {
	if w.delayed {
		w.delayedNs += now - w.looked
	}
	w.looked = now
}

// sample stops the stopwatch and returns the measured time. It reports false if the stopwatch was
// not running.
func (w *stopwatch) sample(now sim.Time) (ns int64, ok bool) {
	w.advance(now)
	ok = w.runs()
	w.on = false
	return now - w.since, ok
}

// leavesOut reports whether the sample that was just taken misses the required time only because of injected delays.
func (w *stopwatch) leavesOut(ns int64) bool {
	const required = int64(runs.RequiredRecovery)
	return ns >= required && w.looked-w.since-w.delayedNs < required
}

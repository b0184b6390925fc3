package world

import (
	"fmt"
	"time"

	"github.com/lockstep-log/lockstep/checker"
	"github.com/lockstep-log/lockstep/sim"
	"github.com/lockstep-log/lockstep/sim/timeline"
)

// LookEvery is the pause between two checks whether the guest has recovered.
const LookEvery = 50 * time.Millisecond

// settleQuiet is how long the guest must be healthy until the run continues.
const settleQuiet = 250 * time.Millisecond

// Run runs all phases, and then ends all processes. It ends early if the guest does not boot, or if the run is in
// a livelock.
func (w *World) Run() {
	w.runPhases()
	w.Load.End()
	w.Shutdown()
}

func (w *World) runPhases() {
	defer w.leaveLivelock()
	if w.Load.Boot() {
		w.RunFaults()
		w.Load.Recover()
	}
}

// boot is the default of Load.Boot.
func (w *World) boot() bool {
	for _, m := range w.Present() {
		m.Start()
	}
	return true
}

// RunFaults runs the load while the faults of the schedule strike.
func (w *World) RunFaults() {
	w.loading, w.loadedNs = true, w.Now()
	w.Mark(timeline.Mark{Kind: timeline.MarkLoad})
	w.plan()
	w.Load.Begin()
	if w.options.LiftNs > 0 {
		w.Scheduler.At(max(w.options.LiftNs, w.Now()), w.liftFaults)
	}
	w.runLoad(max(w.Schedule.DurationNs, w.loadedNs+sim.Time(w.Load.Lasts())))
}

// runLoad runs the simulation until the given time, or until the run has had Schedule.MaxEvents events.
func (w *World) runLoad(end sim.Time) {
	most := uint64(w.Schedule.MaxEvents)
	if most == 0 && w.options.Observer.Clock == nil {
		w.Scheduler.Run(end)
		return
	}
	for w.Now() < end && (most == 0 || w.Scheduler.Recorded() < most) {
		w.runUntilNextLook(end)
	}
}

// runUntilNextLook runs the simulation for LookEvery, but not beyond `end`, and shows the clocks to the observer. A timer
// for that would add events to the run.
func (w *World) runUntilNextLook(end sim.Time) {
	w.Scheduler.Run(min(w.Now()+sim.Time(LookEvery), end))
	w.ObserveClocks()
}

// recover is the default of Load.Recover.
func (w *World) recover() {
	w.Heal(w.Present())
	w.Load.Close()
	limit := w.Schedule.HealNs
	if problem, ok := w.Settle(w.unsettled, func(begun sim.Time) sim.Time { return begun + limit }); !ok {
		w.Found.ViolateWith(checker.Convergence, fmt.Sprintf("%s, %v after the faults", problem, time.Duration(limit)), w.Load.Stacks())
		return
	}
	w.Mark(timeline.Mark{Kind: timeline.MarkConverged})
}

// unsettled returns the first reason why the run cannot end, or "".
func (w *World) unsettled() string {
	for _, m := range w.core {
		if !m.Serves() {
			return fmt.Sprintf("%s does not run%s", w.Load.Names().Of(m.Addr()), m.Because())
		}
	}
	return w.Load.Unsettled()
}

// Settle waits until `unsettled` has returned "" for a while. It returns false, and the problem, if there is one at or
// after the time that `deadline` returns for the beginning of the wait. The deadline may move.
func (w *World) Settle(unsettled func() string, deadline func(begun sim.Time) sim.Time) (problem string, ok bool) {
	begun := w.Now()
	quiet := sim.Time(-1)
	for {
		switch problem = unsettled(); {
		case problem != "":
			quiet = -1
		case quiet < 0:
			quiet = w.Now()
		case w.Now()-quiet >= sim.Time(settleQuiet):
			return "", true
		}
		end := deadline(begun)
		if problem == "" { // it has ended in time, if it stays away
			end = max(end, quiet+sim.Time(settleQuiet))
		}
		if w.Now() >= end {
			return problem, false
		}
		w.runUntilNextLook(end)
	}
}

// Until runs the simulation until cond() holds, but no longer than `budget`. It reports whether
// cond() held in time.
func (w *World) Until(budget time.Duration, cond func() bool) bool {
	end := w.Now() + sim.Time(budget)
	for !cond() {
		at, ok := w.Scheduler.Next()
		if !ok || at > end {
			return false
		}
		w.Scheduler.Step()
	}
	return true
}

// Shutdown ends all processes, so that no goroutine of theirs stays blocked.
func (w *World) Shutdown() {
	w.ended = true
	for _, m := range w.Machines {
		m.EndProcess()
	}
}

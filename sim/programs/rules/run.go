package rules

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/lockstep-log/lockstep/checker"
	"github.com/lockstep-log/lockstep/sim"
	"github.com/lockstep-log/lockstep/sim/schedule"
	"github.com/lockstep-log/lockstep/sim/timeline"
	"github.com/lockstep-log/lockstep/sim/world"
)

// Run applies the rules to one run of a world.
type Run struct {
	Servers, Clients []*Machine // in the order of the world's Machines and Clients

	// SlowChanged is called when a fault has changed what Machine.Slow returns for a server. The guest may set it.
	SlowChanged func(server *Machine)
	// Suspicion returns a clause to add to the message of a run that does not settle, or "". The guest may set it.
	Suspicion func() string
	// Testing reports whether the run must wait for clients that have time limits of their own. The guest may set it.
	Testing func() bool

	w        *world.World
	settings Settings
	names    timeline.Names
	deadline sim.Time // by which the run must settle; 0 while the faults last
	stuck    bool     // a failure has ended a program for good, so that others may wait for it in vain
}

// Machine is a server or a client.
type Machine struct {
	world.Host

	Name   string
	Server *world.Machine // nil for a client
	Client *world.Client  // nil for a server

	run      *Run
	ends     ends
	restarts restarts
}

// New gives a world its clients and the rules for users' programs. It sets Load.Names, Load.Recover, Load.Unsettled,
// Watch.Damaged and Watch.DiskLost, so a guest that needs one of these wraps it afterwards.
func New(w *world.World, names timeline.Names, s Settings) *Run {
	s.StopTime = cmp.Or(s.StopTime, usualStopTime)
	if s.Violate == nil {
		s.Violate = w.Found.ViolateWith
	}
	r := &Run{w: w, settings: s, SlowChanged: func(*Machine) {}, Suspicion: func() string { return "" }}
	r.Testing = func() bool { return false }
	r.names.Machines = names.Machines
	for _, m := range w.Machines {
		r.Servers = append(r.Servers, &Machine{Host: m, Name: names.Of(m.Addr()), Server: m, run: r})
	}
	w.Rules.Programs = true
	w.Rules.RestartDelay = func(m *world.Machine) time.Duration { return r.Of(m).restartDelay() }
	w.Rules.Clients = 0
	for _, name := range names.Clients {
		r.AddClient(name)
	}
	w.Load.Names, w.Load.Recover, w.Load.Unsettled = r.Names, r.recover, r.unsettled
	w.Watch.Damaged = func(m *world.Machine, _, _ string, _ *timeline.Mark) { r.Of(m).ends.damaged = true }
	w.Watch.DiskLost = func(m *world.Machine, _ *schedule.Fault) { r.Of(m).ends.damaged = true }
	w.Rules.Waits = func(_ *world.Machine, waited time.Duration) bool { return waited < s.StopTime }
	w.Rules.Triggers = slices.Concat(w.Rules.Triggers, []string{schedule.OnLog})
	r.defineSlowPlaces()
	return r
}

// AddClient adds a client, also while the run goes on.
func (r *Run) AddClient(name string) *Machine {
	c := r.w.AddClient()
	m := &Machine{Host: c, Name: name, Client: c, run: r}
	r.Clients = append(r.Clients, m)
	r.names.Clients = append(r.names.Clients, name)
	return m
}

// Of returns the server that is a machine of the world.
func (r *Run) Of(m *world.Machine) *Machine { return r.Servers[m.ID-1] }

// Names returns the names of the machines so far.
func (r *Run) Names() timeline.Names { return r.names }

// RunningClient returns the first client whose process runs, or nil.
func (r *Run) RunningClient() *Machine {
	for _, m := range r.Clients {
		if m.Client.Runs() {
			return m
		}
	}
	return nil
}

// recover ends the faults, and waits until the clients have ended and the servers keep running.
func (r *Run) recover() {
	w := r.w
	w.Heal(w.Present())
	w.Load.Close()
	limit := w.Schedule.HealNs
	r.deadline = w.Now() + limit
	problem, settled := w.Settle(w.Load.Unsettled, func(sim.Time) sim.Time { return r.end() })
	loops := r.reportLoops()
	switch {
	case loops && (!r.settings.WaitsForTheStuck || r.RunningClient() == nil): // that explains why the run has not settled
	case !settled:
		message := fmt.Sprintf("%s, %v after the faults%s", problem, time.Duration(limit), r.Suspicion())
		w.Found.ViolateWith(checker.Convergence, message, w.Load.Stacks())
	case !w.Found.Failed():
		w.Mark(timeline.Mark{Kind: timeline.MarkConverged})
	}
}

// stuckTime is for how long after the faults the other programs may finish their checks in a run that is stuck. That they do
// not end is then no further failure.
const stuckTime = 30 * time.Second

// unsettled returns the first reason why the run cannot end yet, or "". A run goes on after a violation, which would
// otherwise hide later ones.
func (r *Run) unsettled() string {
	if r.Testing() {
		return "the tests have not ended"
	}
	if r.stuck && !r.settings.WaitsForTheStuck && r.w.Now() >= min(r.deadline, r.deadline-r.w.Schedule.HealNs+sim.Time(stuckTime)) {
		return ""
	}
	if m := r.RunningClient(); m != nil {
		return m.Name + " has not ended"
	}
	for _, m := range r.Servers {
		if m.unproven() {
			return m.Name + " does not keep running" + m.Server.Because()
		}
	}
	return ""
}

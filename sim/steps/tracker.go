package steps

import (
	"slices"
	"time"

	"github.com/lockstep-log/lockstep/diskmodel"
	"github.com/lockstep-log/lockstep/netmodel"
	"github.com/lockstep-log/lockstep/sim/runs"
	"github.com/lockstep-log/lockstep/sim/schedule"
	"github.com/lockstep-log/lockstep/sim/timeline"
	"github.com/lockstep-log/lockstep/sim/world"
)

// Config describes the cluster of a run.
type Config struct {
	Groups timeline.Names // the group of each machine
	// Permitted has, for each server, the kinds of faults that seeds may inject after Warmup. These two only decide which
	// steps are reported as reachable.
	Permitted [][]string
	Warmup    time.Duration
	// IsChild reports whether the fault kill-child can strike a process of a server.
	IsChild func(server *world.Machine, process int) bool
}

// Tracker follows the steps of one run.
type Tracker struct {
	// Sent, unless it is nil, is told of each write to a connection between two machines.
	Sent func(from, to netmodel.Addr)

	w      *world.World
	config Config
	catalog
	log messageLog

	servers     []server
	connections int
	operations  map[operation]*step // spares most operations of the disks the work of naming
	kinds       map[string]string   // the results of kindOf
	overwritten map[string]bool     // the kinds of files that were written within their length

	waiting       []*waiting
	recent        []occurrence   // the last ones at which a fault could have begun
	forgottenNs   int64          // recent lacks some before this time
	passed        uint64         // how many such occurrences there were
	hitNs         int64          // when a fault last found its step
	hitConnection *netmodel.Conn // the sender's end, if that fault affected only a connection
	pinned        map[int]schedule.Fault
	surveys       []*survey
}

// server is what is known about a machine that may fail.
type server struct {
	runs.ServerCount

	writes   bool  // it has had a step of its disk
	recovers bool  // a fault has killed it, and it has answered no request since
	struckNs int64 // when the last fault on it began, as Fault.AtNs counts, or -1
}

// Watch makes a world follow steps. It wraps Watch.Changes and Watch.FaultBegins, so these must be set before.
func Watch(w *world.World, c Config) *Tracker {
	t := &Tracker{w: w, config: c, catalog: newCatalog(), operations: map[operation]*step{}, pinned: map[int]schedule.Fault{}}
	t.kinds = map[string]string{}
	t.overwritten = map[string]bool{}
	for i, m := range w.Machines {
		count := runs.ServerCount{Name: w.Load.Names().Of(m.Addr()), Stoppable: slices.ContainsFunc(c.Permitted[i], stops)}
		t.servers = append(t.servers, server{ServerCount: count, struckNs: -1})
	}
	for i := range w.Schedule.Faults {
		if f := &w.Schedule.Faults[i]; f.AtStep() {
			t.waiting = append(t.waiting, &waiting{Fault: f, index: i, pattern: parsePattern(f.Where)})
		}
	}
	if world.WantsNearby(w) {
		t.planSurveys()
	}
	before := w.Watch
	w.Watch.Changes = func(m *world.Machine, s diskmodel.Step) {
		before.Changes(m, s)
		t.operationEnds(m, s)
	}
	w.Watch.FaultBegins = func(f *schedule.Fault, targets []*world.Machine, lasts bool, strike *runs.Strike) {
		before.FaultBegins(f, targets, lasts, strike)
		t.faultBegins(f, targets)
	}
	w.Rules.WhyNoStep = t.whyNoStep
	w.Net.SetTap(t.connected)
	return t
}

// stops reports whether a kind of fault ends the process of a server.
func stops(kind string) bool { return schedule.KindOf(kind).Span == schedule.Returns }

func (t *Tracker) faultBegins(f *schedule.Fault, targets []*world.Machine) {
	if f.Kind == schedule.SlowPlaces || f.Kind == schedule.Drift { // there is nothing to recover from
		return
	}
	t.log.keepAround()
	nowNs, _ := world.FaultTime(t.w)
	t.centerSurvey(world.Planned(t.w, f), nowNs)
	for _, m := range targets {
		s := t.server(m.Addr())
		s.struckNs = nowNs
		if stops(f.Kind) && m.Process() != nil {
			s.Stopped++
			s.recovers = f.Kind != schedule.Stop
		}
	}
}

// server returns nil for a client, and for the address 0.
func (t *Tracker) server(a netmodel.Addr) *server {
	if a == 0 || a >= netmodel.ClientBase {
		return nil
	}
	return &t.servers[a-1]
}

// Complete adds the steps to the result of the run.
func (t *Tracker) Complete(r *runs.Result) {
	for _, s := range t.steps {
		r.Steps = append(r.Steps, s.StepCount)
	}
	for _, s := range t.servers {
		r.Servers = append(r.Servers, s.ServerCount)
	}
	if len(t.surveys) > 0 {
		r.Nearby = map[int][]schedule.Fault{}
	}
	for _, v := range t.surveys {
		if near := t.nearby(v); len(near) > 0 {
			r.Nearby[v.index] = near
		}
	}
	r.Messages = t.log.all()
	if slices.ContainsFunc(t.w.Schedule.Faults, func(f schedule.Fault) bool { return f.Unpinned() }) {
		r.Pinned = t.pinned
	}
}

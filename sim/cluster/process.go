package cluster

import (
	"fmt"
	"slices"

	"github.com/lockstep-log/lockstep/engine"
	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/sim"
	"github.com/lockstep-log/lockstep/sim/cluster/probes"
	"github.com/lockstep-log/lockstep/sim/cluster/view"
	"github.com/lockstep-log/lockstep/sim/eventloop"
	"github.com/lockstep-log/lockstep/sim/world"
)

// process is one process of a node. A crash destroys everything in its fields.
type process struct {
	*view.Process

	c    *Cluster
	host *host
	of   *world.Process
	loop *eventloop.Loop

	release *Release // nil for that of Options

	node       *engine.Node // nil while formatting
	formatting *env.Tasks
	abort      func() // interrupts engine.TakeOver; nil if it is not running

	staged []env.GroupID // groups for which a snapshot was fetched but not installed yet

	calls []*pendingCall // client requests that the process has not answered
	kafka *kafkaListener // nil until a Kafka client sends a request
	port  *kafkaPort     // nil while it is closed
	buf   []byte         // memory that the tracer reuses
}

// ports returns the simulated clock, network and disk that the engine uses.
func (p *process) ports() env.Env {
	ports := p.of.Env()
	ports.Tracer = (*tracer)(p)
	return ports
}

// attach adds to the network of the process what the faults of the schedule need.
func (p *process) attach(n env.Network) env.Network {
	c := p.c
	if !p.Host.Unaware { // otherwise the oracles get no events with which they could compare the messages
		n = c.judge.Messages.Watch(p.Process, n)
	}
	if slices.ContainsFunc(c.Schedule.Faults, func(f Fault) bool { return f.Kind == FrameLimit }) {
		n = &limited{Network: n, p: p}
	}
	if slices.ContainsFunc(c.Schedule.Faults, func(f Fault) bool { return f.Kind == OldCopy }) {
		n = &witness{Network: n, p: p, heard: map[env.NodeID]uint64{}, accepted: map[env.NodeID]uint64{}}
	}
	if c.options.network != nil {
		n = c.options.network(p.host.ID, n)
	}
	return n
}

// stop asks the node to stop cleanly.
func (p *process) stop() {
	p.loop.Do(func() {
		p.node.Stop(func(err error) {
			if err != nil {
				p.c.judge.Events.Refuses(p.Host, fmt.Sprintf("node %d cannot stop cleanly", p.Host.ID), err)
			} else {
				p.c.judge.Departures.Exits(p.Process)
			}
			p.of.Exit(nil)
		})
	})
}

// promisedBy returns the time at which the last lease promise of the process ends. With such a promise, a
// replica assures its leader that it will take part in no election until then.
func (p *process) promisedBy() (until sim.Time) {
	c := p.c
	if c.Schedule.Engine.LeaseNs == 0 || !p.Ready() {
		return 0
	}
	for _, g := range c.Groups {
		if r := p.node.Replica(g.ID); r != nil {
			until = max(until, c.Now()+sim.Time(r.Promised()))
		}
	}
	return until
}

// planned reports whether a compaction of a replica's log has been planned but has not ended yet.
func (p *process) planned(g *view.Group) bool {
	log := p.LogOf(g)
	return log != nil && log.Planned()
}

// compacted is called when a replica has applied the command that ends a compaction.
func (p *process) compacted(g *view.Group, e *env.Event) {
	c, log := p.c, p.LogOf(g)
	c.probes.ReachIf(e.Index > g.Compactions && c.Now() < c.Schedule.DurationNs, probes.CompactedUnderLoad)
	g.CompactedTo, g.Compactions = max(g.CompactedTo, e.Offset), max(g.Compactions, e.Index)
	c.k.After(0, func() { // check later, because the log is still executing the command
		c.probes.ReachIf(log != nil && p.Alive() && log.Compacting(), probes.CompactedLate)
		c.judge.Logs.CompareFiles(p.Process, g)
	})
}

// countPlanned is called when a process ends. It counts the logs for which a compaction was planned and
// has not ended.
func (p *process) countPlanned() {
	if !p.c.Schedule.Workload.Compacted() {
		return
	}
	for _, g := range p.c.Groups {
		p.c.probes.ReachIf(p.planned(g), probes.CompactedAcrossRestart)
	}
}

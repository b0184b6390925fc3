package cluster

import (
	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/netmodel"
	"github.com/lockstep-log/lockstep/sim/cluster/probes"
	"github.com/lockstep-log/lockstep/sim/schedule"
	"github.com/lockstep-log/lockstep/sim/timeline"
	"github.com/lockstep-log/lockstep/sim/world"
)

// This file covers package sim/world for programs that use Options.NewGuests.

// Guests is a Workload that also decides what runs on the machines: other programs in place of the engine's
// nodes. The cluster then has no partitions. Faults that are about the engine are not possible.
type Guests interface {
	Workload

	// Names returns the names of the machines so far. A name never changes.
	Names() timeline.Names
	// Goroutines says where the goroutines of the programs wait. It is called if they do not end.
	Goroutines() string
	// Boot is called when a process begins on a machine. The process uses the clock and the disk in e, which
	// is a diskmodel.ProgramDisk, and may end itself with World.Exit.
	Boot(node env.NodeID, e env.Env)
	// Kill is called when the process is gone. Nothing in it may run any more.
	Kill(node env.NodeID)
	// Stop asks the process to end. If it takes longer than two seconds, it is killed.
	Stop(node env.NodeID)
	// Tick is called when the clock of a machine has changed its rate, or stands still no longer.
	Tick(node env.NodeID)
}

// GuestFaults returns the kinds of faults that are possible with Guests.
func GuestFaults() (names []string) {
	for _, k := range schedule.Kinds() {
		if k.ForPrograms() {
			names = append(names, k.Name)
		}
	}
	return names
}

// runGuests runs a schedule with Guests.
func runGuests(s Schedule, o Options) (*Result, error) {
	var c *Cluster
	r, err := world.Func(func(w *world.World) world.Guest {
		c = withHosts(w, o)
		c.probes = probes.New(len(c.hosts), w.Rules.Clients, nil)
		c.watchCalls(&w.Watch)
		g := o.NewGuests(World{c})
		c.load = g
		w.Watch.ClockChanged = func(m *world.Machine) {
			if m.Process() != nil {
				g.Tick(m.ID)
			}
		}
		l := &w.Load
		l.Begin, l.Close, l.End, l.Lasts, l.Counts, l.Names, l.Stacks = g.Start, g.Close, c.endLoad, c.lasts, c.countOps, g.Names, g.Goroutines
		l.Unsettled = func() string {
			if g.Pending() > 0 {
				return g.Stuck()
			}
			return ""
		}
		return guests{c, g}
	})(s, o.Observation())
	if err != nil {
		return nil, err
	}
	if r.Probes = c.probed(nil); r.History != nil {
		r.History.Ops = c.load.Operations()
	}
	return r, nil
}

// guests makes a world.Guest of Guests.
type guests struct {
	c      *Cluster
	guests Guests
}

func (g guests) Start(p *world.Process) {
	g.c.host(p.Machine.ID).adopt(p)
	p.Serve()
	g.guests.Boot(p.Machine.ID, env.Env{Clock: p.Clock(), Disk: p.Machine.Device().MountProgram(p.Loop.Do)})
}

func (g guests) Stop(p *world.Process) { g.guests.Stop(p.Machine.ID) }

func (g guests) Kill(p *world.Process) {
	h := g.c.host(p.Machine.ID)
	h.process, h.Process, h.killed = nil, nil, h.process
	g.guests.Kill(h.ID)
}

// Exit must be called when the process of a machine has ended by itself. A supervisor starts the next one a little
// later.
func (w World) Exit(node env.NodeID, err error) { w.c.host(node).process.of.Exit(err) }

// Do runs f in the process of a machine, or later if the machine is paused.
func (w World) Do(node env.NodeID, f func()) {
	if p := w.c.hosts[node-1].process; p != nil {
		p.loop.Do(f)
	}
}

// Net returns the network between the machines and the clients.
func (w World) Net() *netmodel.Net { return w.c.world.Net }

// Record adds an event of a program to the trace of the run.
func (w World) Record(node netmodel.Addr, what uint64, b []byte) { w.c.world.Record(node, what, b) }

// Mark adds something that a program has done to the timeline of the run.
func (w World) Mark(m timeline.Mark) { w.c.world.Log(m) }

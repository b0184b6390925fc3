package cluster

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/lockstep-log/lockstep/checker"
	"github.com/lockstep-log/lockstep/engine"
	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/internal/sim/schedule"
	"github.com/lockstep-log/lockstep/netmodel"
	"github.com/lockstep-log/lockstep/sim"
)

// Guests is a Workload that also decides what runs on the machines: other programs in place of the engine's
// nodes. The cluster then has no partitions. Faults that are about the engine are not possible.
type Guests interface {
	Workload

	// Names returns the names of the machines so far. A name never changes.
	Names() Names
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

// runGuests runs the phases of a run with Guests.
func (c *Cluster) runGuests() {
	defer c.leaveLivelock()
	c.guests = c.options.NewGuests(World{c})
	c.load = c.guests
	for _, h := range c.hosts {
		h.start()
	}
	c.runFaults()
	c.heal(c.hosts)
	c.load.Close()
	if c.settle("the programs") {
		c.mark(Mark{Kind: MarkConverged})
	}
}

// unsettledGuests returns the first reason why the run cannot end, or "".
func (c *Cluster) unsettledGuests() string {
	for _, h := range c.core {
		if !h.serves() {
			return fmt.Sprintf("%s does not run%s", c.names().Of(netmodel.Addr(h.id)), because(h.lastErr))
		}
	}
	if c.load.Pending() > 0 {
		return c.load.Stuck()
	}
	return ""
}

// startGuest begins a process of Guests.
func (h *host) startGuest(p *process) {
	h.c.net.PowerOn(h.id)
	h.trigger(OnStart)
	p.ready = true
	h.c.mark(Mark{Kind: MarkServes, Node: uint64(h.id), Term: p.incarnation})
	h.c.guests.Boot(h.id, env.Env{Clock: (*clock)(p), Disk: h.disk.MountProgram(p.loop.Do)})
}

// Exit must be called when the process of a machine has ended by itself. A supervisor starts the next one a little
// later.
func (w World) Exit(node env.NodeID, err error) {
	h := w.c.hosts[node-1]
	p := h.process
	p.failed = err
	if p.failed == nil {
		p.failed = errEnded
	}
	if !p.stopping {
		text := ""
		if err != nil {
			text = err.Error()
		}
		w.c.mark(Mark{Kind: MarkStopped, Node: uint64(node), Text: text})
	}
	w.c.k.After(0, func() {
		if p.stopping && h.process == p {
			h.crash()
			h.startUnlessDown()
			return
		}
		h.restartLater(p)
	})
}

// Do runs f in the process of a machine, or later if the machine is paused.
func (w World) Do(node env.NodeID, f func()) {
	if p := w.c.hosts[node-1].process; p != nil {
		p.loop.Do(f)
	}
}

// Net returns the network between the machines and the clients.
func (w World) Net() *netmodel.Net { return w.c.net }

// Record adds an event of a program to the trace of the run.
func (w World) Record(node netmodel.Addr, what uint64, b []byte) {
	w.c.k.Record(sim.KindTrace, uint64(node)<<8, 0, what, b)
}

// firstThingsFirst sorts the violations of programs by time, because the first one often causes the others. The time 0
// would mean that the time is unknown, but programs may fail at the very beginning.
func firstThingsFirst(all []checker.Violation) {
	for i := range all {
		all[i].AtNs = max(all[i].AtNs, 1)
	}
	slices.SortStableFunc(all, func(a, b checker.Violation) int { return cmp.Compare(a.AtNs, b.AtNs) })
}

// The methods below are for workloads that run a program on the machine of a node, as a program that
// embeds the node does.

// Boot returns which process of a node serves at the moment: 1 for the node's first one, and so on. It
// returns 0 if none serves. If `paused` is true, the machine does not execute anything.
func (w World) Boot(node env.NodeID) (boot uint64, paused bool) {
	h := w.c.hosts[node-1]
	if !h.serves() {
		return 0, h.paused > 0
	}
	return h.process.incarnation, h.paused > 0
}

// Program calls f, which lets a program on the machine of a node run. Random numbers that the program reads
// from crypto/rand depend only on the seed, the node and the number `turn`.
func (w World) Program(node env.NodeID, turn uint64, f func()) {
	const programs = 1 << 32 // so the keys differ from those of the nodes' processes
	w.c.entropy.setKey(sim.Mix(w.c.k.Seed(), uint64(node), programs), turn)
	defer w.c.entropy.clearKey()
	f()
}

// Invoke runs f on the event loop of a node for a program on the same machine. It returns false if the node
// does not serve.
func (w World) Invoke(node env.NodeID, f func(n *engine.Node)) bool {
	h := w.c.hosts[node-1]
	if !h.serves() {
		return false
	}
	p := h.process
	p.loop.Do(func() { f(p.node) })
	return true
}

// Violate reports a violation that a workload has found.
func (w World) Violate(oracle, message, details string) {
	w.c.found.ViolateWith(oracle, message, details)
}

// Observe reports a request of a program to the observer of the run. It returns the Attempt, to which the
// caller must add the answer, or nil if there is no observer. The parameter `client` is a number of the
// program, and `request` describes the request in words.
func (w World) Observe(client int, node env.NodeID, request string) *Attempt {
	a := w.c.attempt(client, node)
	if a != nil {
		a.Request = request
	}
	return a
}

// Healed reports whether the faults have ended for a node, so that it must work.
func (w World) Healed(node env.NodeID) bool { return slices.Contains(w.c.core, w.c.hosts[node-1]) }

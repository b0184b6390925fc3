package cluster

import (
	"fmt"
	"slices"
	"time"

	"github.com/lockstep-log/lockstep/checker"
	"github.com/lockstep-log/lockstep/engine"
	"github.com/lockstep-log/lockstep/engine/replica"
	"github.com/lockstep-log/lockstep/sim"
	"github.com/lockstep-log/lockstep/sim/cluster/probes"
	"github.com/lockstep-log/lockstep/sim/world"
)

// beginTakeOver turns all nodes off. Then an operator lets the target continue alone, as if the other
// nodes were lost.
func (op *operator) beginTakeOver(f *Fault, targets []*host) {
	c := op.c
	last := targets[0]
	if last.Absent() {
		return
	}
	c.TakenNs = c.Now()
	op.survivor = last
	for _, h := range c.present() {
		h.machine.Hold()
		h.GivenUp = h != last
		h.machine.PowerLossBy(f)
	}
	op.takeOver(last, sim.NewRand(c.Schedule.Seed, "take-over", uint64(f.AtNs)))
}

// interruptedWithin is the longest time until a power loss interrupts the operator's command (see takeOver). It counts
// from the start of the command, or from the end of its pause.
const interruptedWithin = 20 * time.Millisecond

// takeOver runs the operator's command that lets a node continue alone. If a power loss interrupts
// the command, it runs again in a new process.
func (op *operator) takeOver(h *host, draw *sim.Rand) {
	c := op.c
	p := h.boot()
	ports, cfg := p.ports(), c.engineConfig(h.ID)
	ports.Tracer = (*offline)(p)
	p.loop.Do(func() {
		p.abort = engine.TakeOver(ports, cfg, func(engine.Remains) error { return nil }, func(r engine.Remains, err error) {
			p.abort = nil
			c.k.After(0, func() { h.tookOver(p, &r, err) })
		})
	})
	if draw.Chance(1, 2) {
		after := time.Duration(draw.Between(0, int64(interruptedWithin)))
		if draw.Chance(2, 3) {
			after += replica.TakeOverPause
		}
		c.k.After(after, func() {
			if h.process == p && p.abort != nil {
				c.probes.Reach(probes.TakeOverInterrupted)
				h.machine.PowerLoss("any")
				op.takeOver(h, draw)
			}
		})
	}
}

// endTakeOver restarts the nodes that beginTakeOver has turned off.
func (op *operator) endTakeOver(f *Fault, targets []*host) {
	if op.takingOver() {
		op.c.k.After(world.LookEvery, func() { op.endTakeOver(f, targets) })
		return
	}
	release(f, op.lost(targets[0]))
}

// takeOverWithin is how long the lost nodes stay off at most because the last node does not serve yet.
const takeOverWithin = 20 * time.Second

// takingOver reports whether the lost nodes must stay off. Only the last node can tell them that they were given up, so
// a majority of them would continue with the old history before it serves. The manual warns of that.
func (op *operator) takingOver() bool {
	return op.survivor != nil && !op.survivor.Serves() && op.c.Now() < op.c.TakenNs+sim.Time(takeOverWithin)
}

// finishTakeOver runs the simulation until the lost nodes may be healed.
func (op *operator) finishTakeOver() {
	for op.takingOver() {
		op.c.k.Run(op.c.Now() + sim.Time(world.LookEvery))
	}
}

// lost returns the nodes that were given up when another node continued alone. The parameter `last`
// is the host that continued alone.
func (op *operator) lost(last *host) []*host {
	return slices.DeleteFunc(slices.Clone(op.c.present()), func(h *host) bool { return h == last || !h.GivenUp })
}

// tookOver is called at the end of the command that lets a node continue alone. The method tells
// the oracles which replicas the node still has, and starts the node.
func (h *host) tookOver(p *process, r *engine.Remains, err error) {
	if h.process != p {
		return
	}
	c := h.c
	h.machine.EndProcess()
	h.machine.Device().Crash()
	for _, one := range r.Copies {
		c.judge.TakenOver(h.Host, c.Groups[one.Group-1], one.Replica, one.Start)
	}
	if err != nil {
		c.found.Violate(checker.Crash, fmt.Sprintf("the takeover on node %d failed: %v", h.ID, err))
	}
	c.probes.ReachIf(err == nil, probes.TakenOver)
	h.machine.Release()
}

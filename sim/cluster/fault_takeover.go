package cluster

import (
	"fmt"
	"slices"
	"time"

	"github.com/lockstep-log/lockstep/checker"
	"github.com/lockstep-log/lockstep/engine"
	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/internal/sim/probes"
	"github.com/lockstep-log/lockstep/internal/sim/schedule"
	"github.com/lockstep-log/lockstep/sim"
)

// TakeOver is a kind of fault. docs/schedule.md describes it.
const TakeOver = schedule.TakeOver

func init() {
	kinds[TakeOver] = healed((*Cluster).beginTakeOver, (*Cluster).endTakeOver)
}

// beginTakeOver turns all nodes off. Then an operator lets the target continue alone, as if the other
// nodes were lost.
func (c *Cluster) beginTakeOver(f *Fault, targets []*host) {
	last := targets[0]
	if last.absent {
		return
	}
	c.takenNs = c.k.Now()
	for _, h := range c.present() {
		h.down++
		h.givenUp = h != last
		c.countLoss(h.powerLoss(lossModes[f.Mode]))
	}
	c.takeOver(last, sim.NewRand(c.schedule.Seed, "take-over", uint64(f.AtNs)))
}

// interruptedWithin is the longest time from the start of the operator's command until a power loss
// interrupts it (see takeOver).
const interruptedWithin = 20 * time.Millisecond

// takeOver runs the operator's command that lets a node continue alone. If a power loss interrupts
// the command, it runs again in a new process.
func (c *Cluster) takeOver(h *host, draw *sim.Rand) {
	p := h.boot()
	world, cfg := p.world(), c.engineConfig(h.id)
	world.Tracer = (*offline)(p)
	p.loop.Do(func() {
		p.abort = engine.TakeOver(world, cfg, func(engine.Remains) error { return nil }, func(r engine.Remains, err error) {
			p.abort = nil
			c.k.After(0, func() { h.tookOver(p, &r, err) })
		})
	})
	if draw.Chance(1, 2) {
		c.k.After(time.Duration(draw.Between(0, int64(interruptedWithin))), func() {
			if h.process == p && p.abort != nil {
				c.probes.Reach(probes.TakeOverInterrupted)
				c.countLoss(h.powerLoss(lossModes["any"]))
				c.takeOver(h, draw)
			}
		})
	}
}

// tookOver is called at the end of the command that lets a node continue alone. The method tells
// the oracles which replicas the node still has, and starts the node.
func (h *host) tookOver(p *process, r *engine.Remains, err error) {
	if h.process != p {
		return
	}
	c := h.c
	h.endProcess()
	h.disk.Crash()
	for _, one := range r.Copies {
		c.groups[one.Group-1].model.end()
		c.feed(checker.Event{Kind: checker.EventTakenOver, Node: uint64(h.id), Group: uint64(one.Group), Replica: uint64(one.Replica), Offset: one.Start})
	}
	if err != nil {
		c.found.Violate(oracleCrash, fmt.Sprintf("the takeover on node %d failed: %v", h.id, err))
	}
	c.probes.ReachIf(err == nil, probes.TakenOver)
	h.down = max(h.down-1, 0)
	h.startUnlessDown()
}

// endTakeOver restarts the nodes that beginTakeOver has turned off.
func (c *Cluster) endTakeOver(f *Fault, targets []*host) { c.release(f, c.lost(targets[0])) }

// lost returns the nodes that were given up when another node continued alone. The parameter `last`
// is the host that continued alone.
func (c *Cluster) lost(last *host) []*host {
	return slices.DeleteFunc(slices.Clone(c.present()), func(h *host) bool { return h == last || !h.givenUp })
}

// offline is the env.Tracer of a process that changes the disk but does not serve clients, such as
// the command that lets a node continue alone. It only records which bytes were written, because a
// power loss may destroy them. No oracle needs the other events, because such a process makes no
// promises to other nodes.
type offline process

func (t *offline) Trace(e env.Event) {
	p := (*process)(t)
	p.digest(&e)
	switch e.Kind {
	case env.EventWritten:
		p.host.recordWrite(e.File, e.Offset, e.Length)
	case env.EventRecycled:
		p.host.recycled(e.File)
	default: // other events are not about written bytes
	}
}

// sinceTakeOver is for runs in which an operator has let the last node continue alone. It returns
// the operations that the oracles can still judge: all operations after this takeover, and the
// produce operations before it. Other earlier operations are left out. For example, a read may have
// returned a committed record that the last node does not have. If min ISR is less than the number
// of replicas, the last node may even lack acknowledged records. In this case, the outcome of each
// earlier produce operation is changed to unknown.
func (c *Cluster) sinceTakeOver(ops []checker.Op) []checker.Op {
	if c.takenNs == 0 {
		return ops
	}
	var judged []checker.Op
	for _, o := range ops {
		switch {
		case o.CallNs > c.takenNs:
		case o.Kind != checker.Produce:
			continue
		case c.schedule.MinISR < c.schedule.Replication:
			forget(&o)
		}
		judged = append(judged, o)
	}
	return judged
}

// forget makes the outcome of a produce operation unknown.
func forget(o *checker.Op) {
	o.Outcome, o.Offset, o.Return, o.ReturnNs = checker.Unknown, -1, 0, 0
	o.UnknownAttempts = max(o.UnknownAttempts, o.Attempts, 1)
	o.Idempotent, o.ProducerID = false, 0
}

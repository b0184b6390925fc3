package judge

import (
	"fmt"
	"slices"
	"time"

	"github.com/lockstep-log/lockstep/checker/excuse"
	"github.com/lockstep-log/lockstep/sim"
	"github.com/lockstep-log/lockstep/sim/cluster/view"
)

var (
	workTime = excuse.Declare(excuse.Excuse{
		Name: "work-time", Oracles: []string{Leftovers}, When: "the node has only just got its last request", For: 2 * time.Minute,
	})
	workerEnded = excuse.Declare(excuse.Excuse{
		Name: "worker-ended", Oracles: []string{Leftovers}, When: "the process has exited while it had work in progress", Until: excuse.EndOfRun,
	})
)

// Busy is the work that the healed nodes had in progress at one moment.
type Busy struct {
	c      *Judge
	finder WorkFinder
	nodes  []busyNode
	until  sim.Time
}

type busyNode struct {
	p    *view.Process
	work []Work
}

// Busy returns the work that the healed nodes have in progress now. Nobody may send them requests until it is judged.
func (c *Recovery) Busy() *Busy {
	b := &Busy{c: c.Judge, until: c.Now() + workTime.Limit(0)}
	for _, h := range c.Core() {
		b.nodes = append(b.nodes, busyNode{h.Process, b.finder.Find(h.Process.Node)})
	}
	return b
}

// Over reports whether all of the work has ended, or should have.
func (b *Busy) Over() bool {
	if b.c.Now() >= b.until {
		return true
	}
	for i := range b.nodes {
		b.nodes[i].work = slices.DeleteFunc(b.nodes[i].work, Work.Ended)
	}
	b.nodes = slices.DeleteFunc(b.nodes, func(n busyNode) bool {
		return len(n.work) == 0 || b.c.found.Excuses(Leftovers, workerEnded, !n.p.Alive())
	})
	return len(b.nodes) == 0
}

// Judge objects to the work that has not ended. It must be called when Over has returned true.
func (b *Busy) Judge() {
	b.c.found.Count(Leftovers, 1)
	for _, n := range b.nodes {
		now := b.finder.Find(n.p.Node) // the node may not use some of the structs any more
		if i := slices.IndexFunc(n.work, func(w Work) bool { return slices.ContainsFunc(now, w.Same) }); i >= 0 {
			b.c.found.Violate(Leftovers, fmt.Sprintf("node %d has had nothing to do for %v, but its field %s still shows work in progress", n.p.Host.ID, workTime.For, n.work[i].Name))
		}
	}
}

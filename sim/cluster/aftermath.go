package cluster

import (
	"fmt"
	"slices"
	"time"

	"github.com/lockstep-log/lockstep/engine/metadata"
	"github.com/lockstep-log/lockstep/engine/wal"
	"github.com/lockstep-log/lockstep/internal/oracles"
	"github.com/lockstep-log/lockstep/internal/sim/schedule"
	"github.com/lockstep-log/lockstep/sim"
)

// aftermath looks for harm that the faults have done, although the cluster has recovered: in the memory of the nodes,
// and then on their disks. It reports whether the cluster still works.
func (c *Cluster) aftermath() bool {
	if !c.allServe() && !c.settle("the cluster") { // a node may have stopped itself because of damage
		return false
	}
	began := c.k.Now()
	c.judgeLeftovers()
	if c.schedule.Restart != "" {
		c.awaitPreferred()
		c.restartAll()
	}
	if c.k.Now() == began {
		return true
	}
	return c.settle("the cluster") && (!c.schedule.Managed || c.awaitBalance())
}

// lastsAtMost is the longest time for which a node may work on one thing when nobody sends it requests.
const lastsAtMost = sim.Time(2 * time.Minute)

// judgeLeftovers waits until all work has ended that the nodes have in progress now.
func (c *Cluster) judgeLeftovers() {
	type busy struct {
		p    *process
		work []oracles.Work
	}
	var finder oracles.WorkFinder
	var all []busy
	for _, h := range c.core {
		all = append(all, busy{h.process, finder.Find(h.process.node)})
	}
	draw := sim.NewRand(c.schedule.Seed, "leftovers", 0)
	// The pauses between the looks are random, so that regular work is not in progress at each of them.
	for until := c.k.Now() + lastsAtMost; c.k.Now() < until; c.k.Run(c.k.Now() + sim.Time(draw.Duration(0, 2*lookEvery))) {
		for i := range all {
			all[i].work = slices.DeleteFunc(all[i].work, oracles.Work.Ended)
		}
		if all = slices.DeleteFunc(all, func(b busy) bool { return len(b.work) == 0 || b.p != b.p.host.process }); len(all) == 0 {
			break
		}
	}
	c.found.Count(oracles.Leftovers, 1)
	for _, b := range all {
		now := finder.Find(b.p.node) // the node may not use some of the structs any more
		if i := slices.IndexFunc(b.work, func(w oracles.Work) bool { return slices.ContainsFunc(now, w.Same) }); i >= 0 {
			c.found.Violate(oracles.Leftovers, fmt.Sprintf("node %d has had nothing to do for %v, but its field %s still shows work in progress", b.p.host.id, time.Duration(lastsAtMost), b.work[i].Name))
		}
	}
}

// returnsWithin is how long a leader may keep a partition that another node should lead. Leaders wait for 5 s at
// first, and twice as long after each return in vain, six times at most.
const returnsWithin = sim.Time(6 * time.Minute)

// awaitPreferred waits until each partition of a managed cluster has had its preferred leader. That needs a majority of
// right wall clocks, because a node does not get to lead while its clock differs from the others.
func (c *Cluster) awaitPreferred() {
	right := slices.DeleteFunc(slices.Clone(c.present()), (*host).clockOff)
	if !c.schedule.Managed || 2*len(right) <= len(c.present()) {
		return
	}
	waiting := slices.Clone(c.groups)
	for until := c.k.Now() + returnsWithin; ; c.k.Run(c.k.Now() + sim.Time(5*lookEvery)) {
		s := c.newest()
		if s == nil {
			return // no node serves, which the caller reports
		}
		waiting = slices.DeleteFunc(waiting, func(g *group) bool { return c.awaitedLeader(g, s.Partition(g.id)) == nil })
		if len(waiting) == 0 {
			c.found.Rule(OracleDeadlines, "")
			return
		}
		if g := waiting[0]; c.k.Now() >= until {
			c.found.Rule(OracleDeadlines, fmt.Sprintf("group %d has not returned to its preferred leader on node %d within %v, although nothing was wrong",
				g.id, c.awaitedLeader(g, s.Partition(g.id)).id, time.Duration(returnsWithin)))
			return
		}
	}
}

// restartAll ends all nodes in the way that the schedule names, and starts them again. Whatever they have stored must be
// enough for that, and must give the same logs.
func (c *Cluster) restartAll() {
	f, targets := &Fault{Kind: c.schedule.Restart}, c.present()
	c.mark(Mark{Kind: MarkFault, Text: "at last, " + c.tell(schedule.Title, f, targets), Nodes: ids(targets)})
	c.lookAtAll()
	c.inflict(f, targets)
	c.reassess()
	c.lift(f, targets)
	c.reassess()
	c.until(2*soundStopLimit, c.allServe)
}

// outdatedSettings returns how the settings of a partition's logs differ from those of its topic, or "".
func (c *Cluster) outdatedSettings(s *metadata.State, p *metadata.Partition) string {
	g, configs := c.groups[p.Group-1], s.ConfigsOf(p)
	segmentBytes, _ := configs.Get(metadata.SegmentBytes)
	if g.part.MinISR > g.present() {
		return "" // the leader cannot propose anything
	}
	for _, r := range g.members {
		if !r.host.serves() || r.damaged() {
			continue
		}
		log, ok := r.host.process.node.Machine(g.id).(*wal.Log)
		if !ok {
			continue
		}
		if has := log.Settings(); has.SegmentBytes != segmentBytes || has.RetentionBytes != g.part.RetentionBytes || has.RetentionMs != g.part.RetentionMs {
			return fmt.Sprintf("the log on node %d has segments of %d bytes, and keeps %d bytes for %d ms; its topic says %d, %d and %d", r.host.id,
				has.SegmentBytes, has.RetentionBytes, has.RetentionMs, segmentBytes, g.part.RetentionBytes, g.part.RetentionMs)
		}
	}
	return ""
}

// present returns how many members of the group are on machines that still belong to the cluster.
func (g *group) present() (n int) {
	for _, r := range g.members {
		if !r.host.absent {
			n++
		}
	}
	return n
}

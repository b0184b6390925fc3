package cluster

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/lockstep-log/lockstep/checker"
	"github.com/lockstep-log/lockstep/checker/clientside"
	"github.com/lockstep-log/lockstep/checker/judge"
	"github.com/lockstep-log/lockstep/sim"
	"github.com/lockstep-log/lockstep/sim/cluster/clients"
	"github.com/lockstep-log/lockstep/sim/cluster/probes"
	"github.com/lockstep-log/lockstep/sim/cluster/view"
	"github.com/lockstep-log/lockstep/sim/schedule"
	"github.com/lockstep-log/lockstep/sim/timeline"
	"github.com/lockstep-log/lockstep/sim/world"
)

// converge heals the nodes, and reports whether the cluster recovers in time. If the schedule demands
// it, only a quorum of the nodes is healed at first. The package comment has the details under
// "Phases".
func (c *Cluster) converge() bool {
	c.operator.finishTakeOver()
	c.world.Heal(c.machinesOf(c.atlas.chooseCore()))
	c.load.Close()
	c.consumers.Close()
	if c.transactions != nil {
		c.transactions.Close()
	}
	if c.admin != nil {
		c.admin.Close()
	}
	if !c.WholeCore() {
		if !c.settle("the healed nodes (a quorum of every group)") {
			return false
		}
		if !c.atlas.coreOvertaken() {
			c.world.Mark(timeline.Mark{Kind: timeline.MarkCoreSettled})
			c.probes.Reach(probes.CoreSettled)
		}
		c.world.HealRest()
		c.load.Close()
	}
	if !c.settle("the cluster") {
		return false
	}
	if c.transactions != nil {
		c.settleTransactions()
	}
	if clients.CountConsumers(&c.Schedule.Workload) > 0 {
		c.consumers.Settle()
		if !c.settle("the cluster") { // the consumers have caused new work
			return false
		}
	}
	if c.admin != nil {
		c.admin.Settle()
		if !c.settle("the cluster") {
			return false
		}
	}
	if c.Schedule.Managed && (!c.awaitBalance() || !c.operator.createLast() || !c.awaitBalance()) {
		return false
	}
	c.world.Mark(timeline.Mark{Kind: timeline.MarkConverged})
	for _, made := range c.operator.created {
		c.judge.Placement.JudgeTopic(c.newest(), made.Creation)
	}
	c.awaitRepairs()
	return c.aftermath()
}

// settle waits until the healed nodes have recovered from the faults, and reports whether they have. If they do not
// recover in time, that is a violation, unless the disks prove that no correct system could recover.
func (c *Cluster) settle(who string) bool {
	r := c.judge.Recovery
	begun := c.Now()
	problem, ok := c.world.Settle(c.unsettled, r.SettledBy)
	if ok {
		r.Settled(begun)
		return c.awaitOverdue()
	}
	if proof := r.NotSettled(who, problem, c.operator.pending > 0); proof != "" {
		c.proof = proof
		c.world.Mark(timeline.Mark{Kind: timeline.MarkUnrecoverable, Text: proof})
		return false
	}
	if overtime := r.Overtime(1); overtime == 0 || c.runOvertime(overtime, c.unsettled) != "" {
		return false
	}
	r.SettledLate()
	return c.awaitOverdue()
}

// settleRest is called when the disks prove that some group cannot recover. The work that concerns the whole cluster
// may depend on that group, but each group without a proof must recover. settleRest reports whether they all have.
func (c *Cluster) settleRest() bool {
	r := c.judge.Recovery
	prove := func() {
		for _, g := range c.Groups {
			g.Unrecoverable = cmp.Or(g.Unrecoverable, r.Proof(g))
		}
	}
	prove()
	if _, ok := c.world.Settle(c.unsettledRest, r.RecoveredBy); ok {
		return true
	}
	prove() // the nodes may have found more damage meanwhile
	if meta := c.Groups[view.MetadataGroup-1]; meta.IsMetadata && meta.Unrecoverable != "" {
		for _, g := range c.Groups {
			if r.UnsettledIn(g) != "" {
				g.Unrecoverable = meta.Unrecoverable
			}
		}
	}
	problem, ok := c.world.Settle(c.unsettledRest, r.RecoveredBy)
	if !ok {
		c.found.Rule(checker.Convergence, "the groups that can recover did not settle: "+problem)
	}
	return ok
}

// unsettledRest returns the first reason why the groups that are not proven unrecoverable have not recovered, or "".
func (c *Cluster) unsettledRest() string {
	for _, g := range c.Groups {
		if problem := c.judge.Recovery.UnsettledIn(g); problem != "" {
			return problem
		}
	}
	if n := c.load.Pending(); n > 0 && !c.OwnMachine { // a user's clients may wait for any group
		return fmt.Sprintf("%d operations have no answer, the first is %s", n, c.load.Stuck())
	}
	return ""
}

// awaitOverdue waits for the tasks that have missed their deadlines. It returns false if the cluster is stuck.
func (c *Cluster) awaitOverdue() bool {
	r := c.judge.Recovery
	overtime := r.Overtime(0)
	if r.Overdue() == "" || overtime == 0 {
		return true
	}
	problem := c.runOvertime(overtime, func() string { return cmp.Or(r.Overdue(), c.unsettled()) })
	if problem != "" {
		r.Stuck(problem, overtime)
	}
	return problem == ""
}

// runOvertime runs until `unsettled` finds no problem, and returns the problem that remains after the given time. A
// light load writes to each partition, unless the logs have been read. Its pauses double, because some work needs a
// further record and some needs quiet.
func (c *Cluster) runOvertime(overtime sim.Time, unsettled func() string) string {
	end := c.Now() + overtime
	for pause := sim.Time(time.Second); ; pause *= 2 {
		if load, ok := c.load.(*clients.LogLoad); ok && load.Pending() == 0 && !c.reader.readable {
			load.Close() // writes once to each partition
		}
		problem, ok := c.world.Settle(unsettled, func(begun sim.Time) sim.Time { return min(begun+pause, end) })
		if ok || c.Now() >= end {
			return problem
		}
	}
}

// unsettled returns the first reason why the healed nodes have not recovered from the faults, or "".
func (c *Cluster) unsettled() string {
	r := c.judge.Recovery
	if problem := r.Down(); problem != "" {
		return problem
	}
	if c.Schedule.Managed {
		c.newest() // the oracles must know all groups
	}
	if !c.WholeCore() && c.atlas.coreOvertaken() {
		return "" // converge heals the other nodes
	}
	if n := c.operator.pending; n > 0 {
		return fmt.Sprintf("%d commands of the operator are not finished%s", n, c.operator.lastRefusal)
	}
	if problem := r.Unsettled(); problem != "" {
		return problem
	}
	if n := c.load.Pending(); n > 0 {
		return fmt.Sprintf("%d operations have no answer, the first is %s", n, c.load.Stuck())
	}
	return r.Unfinished()
}

// settleTransactions is called when the cluster has recovered. It waits until all transactions have ended,
// unless some partition has too few replicas left to accept a marker.
func (c *Cluster) settleTransactions() {
	logs := c.judge.Logs
	short := func(g *view.Group) bool {
		return (g.Coordinates || g.Part.Topic == clients.TransactionTopic) && !c.Acknowledgeable(g)
	}
	lost := !logs.TransactionsKept()
	if clientside.TransactionsExcused(c.found, c.Schedule, lost, slices.ContainsFunc(c.Groups, short)) {
		return
	}
	c.transactions.Settle(logs.OpenTransaction)
	c.transactions.History.Judge(logs.TransactedModels())
	c.transactions.JudgeFreshIDs(c.judge.Clocks.Spread())
}

// awaitBalance waits until the controller of a cluster that rebalances itself has spread all partitions evenly and
// moves none any more. That is a violation if it takes longer than the recovery from all faults may take.
func (c *Cluster) awaitBalance() bool {
	if !c.Schedule.Engine.Rebalance {
		return true
	}
	for begun := c.Now(); ; {
		s := c.newest()
		deadline := c.judge.Recovery.RecoveredBy(begun)
		if c.judge.Placement.Balanced(s, begun, deadline) {
			return c.settle("the cluster")
		}
		if c.Now() >= deadline {
			return false
		}
		c.k.Run(min(c.Now()+sim.Time(world.LookEvery), deadline))
	}
}

// awaitRepairs reports damage that a node has found and not repaired. It first waits for the
// remaining repairs, but no longer than the time limit of the recovery. A repair can take long if
// the node stops before the repair is done. The restarted node does not remember the damage, and
// repairs it only after a scrub or a read has found it again.
func (c *Cluster) awaitRepairs() {
	for deadline := c.Now() + c.judge.Recovery.Patience(); c.Now() < deadline && c.judge.Recovery.Repairing(); {
		c.k.Run(min(c.Now()+sim.Time(world.LookEvery), deadline))
	}
	c.judge.Recovery.JudgeDamage()
}

// aftermath looks for harm that the faults have done, although the cluster has recovered: in the memory of the nodes,
// and then on their disks. It reports whether the cluster still works.
func (c *Cluster) aftermath() bool {
	if !c.allServe() && !c.settle("the cluster") { // a node may have stopped itself because of damage
		return false
	}
	began := c.Now()
	c.awaitIdle()
	if c.Schedule.Chores && !c.doChores() {
		return false
	}
	if c.Schedule.Chores || c.Schedule.Restart != "" || c.judge.Deadlines.ReturnMissed() {
		c.awaitPreferred()
	}
	if !c.awaitOverdue() { // a restart could hide that a task is stuck
		return false
	}
	if c.Schedule.Restart != "" {
		c.restartAll()
	}
	if c.Now() == began {
		return true
	}
	return c.settle("the cluster") && (!c.Schedule.Managed || c.awaitBalance())
}

// awaitIdle waits until all work has ended that the nodes have in progress now.
func (c *Cluster) awaitIdle() {
	busy, draw := c.judge.Recovery.Busy(), sim.NewRand(c.Schedule.Seed, "leftovers", 0)
	for !busy.Over() { // the pauses between the looks are random, so that regular work is not in progress at each of them
		c.k.Run(c.Now() + sim.Time(draw.Duration(0, 2*world.LookEvery)))
	}
	busy.Judge()
}

// awaitPreferred waits until each partition of a managed cluster has had its preferred leader.
func (c *Cluster) awaitPreferred() {
	for over := c.judge.Deadlines.WatchReturns(); over != nil; c.k.Run(c.Now() + sim.Time(5*world.LookEvery)) {
		if s := c.newest(); s == nil || over(s) { // if no node serves, the caller reports that
			return
		}
	}
}

// restartAll ends all nodes in the way that the schedule names, and starts them again. Whatever they have stored must be
// enough for that, and must give the same logs.
func (c *Cluster) restartAll() {
	w := c.world
	f, targets := &Fault{Kind: c.Schedule.Restart}, w.Present()
	w.Mark(timeline.Mark{Kind: timeline.MarkFault, Text: "at last, " + w.Tell(schedule.Title, f, targets), Nodes: world.IDs(targets)})
	c.judge.InSync.LookAtAll()
	w.Inflict(f, targets)
	c.judge.Outages.Reassess()
	w.Lift(f, targets)
	c.judge.Outages.Reassess()
	w.Until(2*judge.SoundStopLimit, c.allServe)
}

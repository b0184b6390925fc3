package judge

import (
	"fmt"
	"slices"
	"time"

	"github.com/lockstep-log/lockstep/checker"
	"github.com/lockstep-log/lockstep/diskmodel"
	"github.com/lockstep-log/lockstep/engine"
	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/sim"
	"github.com/lockstep-log/lockstep/sim/cluster/view"
	"github.com/lockstep-log/lockstep/sim/schedule"
)

// Recovery judges whether the cluster recovers from the faults. It is the oracle convergence.
type Recovery struct {
	*Judge
	lostNs   sim.Time // when a log last had a batch that no disk had whole
	lookedNs sim.Time // when lookForLostBatches was last called

	// copying has the time for throttled copies of the logs, as they were when a wait began.
	copying struct{ begun, atFirst sim.Time }

	scrubbedNs   sim.Time // when the scrubs must have found the damage that the disks had when that wait began
	unrepairedNs sim.Time // when a replica was last seen with damage that it must repair

	expired   perGroup[int64] // the highest log start offset that retention has proposed
	expiredNs sim.Time        // when that last rose in any group

	recoveredNs sim.Time // when the nodes were last seen to have recovered and answered all clients
}

// Down describes a healed node that does not serve, or returns "". The other methods need nodes that serve.
func (c *Recovery) Down() string {
	for _, h := range c.Core() {
		if !h.Serves() {
			return fmt.Sprintf("node %d does not serve%s", h.ID, h.Because())
		}
	}
	return ""
}

// Unsettled returns the first reason why the healed nodes have not recovered from the faults, such
// as a group without a leader. It returns "" if they have recovered.
func (c *Recovery) Unsettled() string {
	whole := !c.found.Excuses(checker.Convergence, onlyQuorum, !c.WholeCore())
	if c.Schedule.Managed && whole {
		if problem := c.unsettledState(); problem != "" {
			return problem
		}
	}
	for _, g := range c.Groups {
		if problem := c.UnsettledIn(g); problem != "" {
			return problem
		}
	}
	if !whole {
		return ""
	}
	return c.Readiness.unready()
}

// UnsettledIn returns why a group has not recovered from the faults, or "".
func (c *Recovery) UnsettledIn(g *view.Group) string {
	unsettled := c.unsettledGroup
	switch {
	case g.Deleted, c.found.Excuses(checker.Convergence, unrecoverable, g.Unrecoverable != ""):
		return ""
	case g.IsMetadata:
		unsettled = c.unsettledMetadata
	case g.Unreplicated != nil:
		unsettled = c.unsettledUnreplicated
	}
	if problem := unsettled(g); problem != "" {
		return fmt.Sprintf("group %d: %s", g.ID, problem)
	}
	return ""
}

// Unfinished returns what nodes that have recovered and answered all clients must still do, or "". It notes
// that they have got so far.
func (c *Recovery) Unfinished() string {
	c.recoveredNs = c.Now()
	// The check `restless` is cheap, and is usually the last one to pass. It comes before the two
	// expensive checks below, so that these run only after `restless` has passed.
	if problem := c.Quiescence.restless(); problem != "" {
		return problem
	}
	if problem := c.Jobs.unfinishedJob(); problem != "" {
		return problem
	}
	if problem := c.Misinformed(); problem != "" {
		return problem
	}
	return c.UnusedFile()
}

// SettledBy is like RecoveredBy, but adds time for four things: scrubs and copies whose speed the schedule limits, the
// round trips and syncs of the snapshots that replicas have fetched since, and retention that still deletes records. No
// replica can copy a log that has a lost batch, so the time begins again when retention has deleted the last one.
func (c *Recovery) SettledBy(begun sim.Time) sim.Time {
	if c.Schedule.Beyond && (c.Now()-c.lookedNs >= sim.Time(time.Second) || c.Now() >= c.RecoveredBy(begun)) {
		c.lookForLostBatches()
	}
	if c.lostNs < c.lookedNs {
		begun = max(begun, c.lostNs)
	}
	if c.copying.begun != begun { // retention may shrink the logs while they are copied
		c.copying.begun = begun
		c.copying.atFirst = c.Deadlines.throttledCopies()
		c.scrubbedNs = begun + c.scrubTime()
	}
	deadline := c.RecoveredBy(begun)
	if c.Now() >= deadline {
		copies := max(c.copying.atFirst, c.Deadlines.throttledCopies()) + sim.Time(c.Deadlines.fetchWaits(begun))
		deadline = max(deadline, min(c.scrubbedNs, c.unrepairedNs)+c.Schedule.HealNs/2)
		deadline = begun + recoveryTime.Limit(c.afterRetention(begun, deadline+copies)-begun)
	}
	return deadline
}

// expires is called when the leader of a group decides to delete old records.
func (c *Recovery) expires(g *view.Group, e *env.Event) {
	if expired := c.expired.of(g); e.Offset > *expired {
		*expired = e.Offset
		c.expiredNs = c.Now()
	}
}

// afterRetention postpones the deadline of a wait, so that half of the time for recovery is left after retention has
// last decided to delete records. Each deletion wakes a group, is replicated and leaves files to be removed, so the
// cluster may not be quiet in between. The deadline moves only if the cluster has recovered once during the wait.
//
// Records expire at the pace at which they were written, so the deletions last no longer than the load. This limits
// the delay.
func (c *Recovery) afterRetention(begun, deadline sim.Time) sim.Time {
	if c.recoveredNs < begun {
		return deadline
	}
	return max(deadline, min(c.expiredNs, deadline+c.HealedNs())+c.Schedule.HealNs/2)
}

// Settled is called when the healed nodes have recovered. The wait for that has begun at the given time. It would have
// gone on if one of the tasks that it waits for had been stuck, so the open checks of these tasks count.
func (c *Recovery) Settled(begun sim.Time) {
	c.found.Count(checker.Convergence, 1)
	c.found.Count(oracleTimelyRecovery, 1)
	wait := time.Duration(c.RecoveredBy(begun) - c.Now())
	c.Deadlines.awaited(wait)
	for _, g := range c.Groups {
		c.Differences.settled(g)
		c.awaited(&c.Outages.of(g).timer, wait)
		eachMember(g, func(m *view.Member) { c.awaited(c.Quiescence.neglect.of(m), wait) })
	}
}

// Patience returns how long the run waits for a repair, a compaction or a leader after the cluster has recovered.
func (c *Recovery) Patience() sim.Time { return recoveryTime.Limit(c.Schedule.HealNs) }

// RecoveredBy returns when the cluster must have recovered from faults that ended at the given time. If it
// rebalances itself, each new plan has the whole time, but there may be only a few.
func (c *Recovery) RecoveredBy(begun sim.Time) sim.Time {
	const plans = 10
	limit := c.Schedule.HealNs
	switch {
	case c.Schedule.Engine.Rebalance:
		limit = min(max(c.MovedNs-begun, 0)+limit, plans*limit)
	case c.MovedNs > begun:
		limit += c.Deadlines.slowMoves()
	}
	return begun + recoveryTime.Limit(limit)
}

// NotSettled is called when the healed nodes have not recovered in time. This is normally a
// violation. But with Schedule.Beyond, faults may damage the disks so much that no correct system
// could recover. If the disks prove this, there is no violation, and NotSettled returns the proof. Without Beyond, such
// a proof shows a bug in the simulator, because the atlas must prevent so much damage. If an operator still waits for
// an answer, `commanded` is true.
//
// NotSettled looks for a proof only if all nodes were healed. If only some nodes were healed,
// they were chosen so that they have a quorum of undamaged replicas of every group. So
// these nodes can always recover.
func (c *Recovery) NotSettled(who, problem string, commanded bool) (proof string) {
	if c.WholeCore() {
		proof = c.Unrecoverable()
	}
	if c.found.Excuses(checker.Convergence, unrecoverable, proof != "" && c.Schedule.Beyond) {
		return proof
	}
	if c.Schedule.Engine.Rebalance && c.WholeCore() && !commanded && c.Now()-c.MovedNs < c.Schedule.HealNs {
		c.found.Rule(oraclePlacement, fmt.Sprintf("the controller still begins to move partitions, %v after the faults: %s", time.Duration(c.Now()-c.HealedNs()), problem))
		return ""
	}
	if proof != "" {
		problem += "; the atlas allowed too much damage: " + proof
	}
	c.found.Rule(checker.Convergence, fmt.Sprintf("%s did not settle within %v after the faults ended: %s", who, time.Duration(c.Schedule.HealNs), problem))
	return ""
}

func (c *Recovery) unsettledGroup(g *view.Group) string {
	if !c.Working(g) {
		return "no leader is working"
	}
	leader := g.Leader.Host
	at := leader.Status(g.ID)
	for _, r := range g.Members {
		if !c.MustKeepUp(r) {
			continue
		}
		s := r.Host.Status(g.ID)
		if problem := c.Unrepaired(r, s); problem != "" {
			return fmt.Sprintf("node %d: %s", r.Host.ID, problem)
		}
		switch {
		case !slices.Contains(at.ISR, r.Host.ID):
			return fmt.Sprintf("the in-sync set is %v", at.ISR)
		case s.Fenced != "":
			return fmt.Sprintf("node %d is fenced: %s", r.Host.ID, s.Fenced)
		case s.Leader != leader.ID:
			return fmt.Sprintf("node %d follows node %d, but node %d leads", r.Host.ID, s.Leader, leader.ID)
		case s.Applied != at.Applied:
			return fmt.Sprintf("node %d has applied index %d, the leader %d", r.Host.ID, s.Applied, at.Applied)
		}
	}
	return c.Differences.unnoticedDifference(g)
}

// Misinformed checks what the healed nodes tell clients about the nodes and the partitions. It
// describes the first error, or returns "". In a managed cluster, every node must know the leaders
// of all partitions. In a static cluster, a node only knows the leaders of the partitions that it
// hosts.
func (c *Recovery) Misinformed() string {
	for _, h := range c.Core() {
		m := h.Process.Node.Metadata(nil)
		for _, n := range m.Nodes {
			if at := c.Hosts[n.ID-1]; c.Schedule.Managed && at.InCore() && n.Address != at.Address() {
				return fmt.Sprintf("node %d tells clients that the address of node %d is %q, but it is %q", h.ID, n.ID, n.Address, at.Address())
			}
		}
		for i := range m.Partitions {
			s := &m.Partitions[i]
			if s.State == "" && !c.Schedule.Managed {
				continue
			}
			if problem := c.WrongStatus(s); problem != "" {
				return fmt.Sprintf("node %d tells clients that %s", h.ID, problem)
			}
		}
	}
	return ""
}

// WrongStatus compares what a node tells clients about a partition with the status of the leader. It
// returns the first difference, or "".
func (c *Recovery) WrongStatus(s *engine.PartitionStatus) string {
	g := c.Groups[s.Group-1]
	leader := g.LeaderHost()
	if leader == nil || !leader.Serves() {
		// There is no leader to compare with, for example if the disk of an unreplicated partition is
		// damaged.
		return ""
	}
	at := leader.Status(g.ID)
	switch {
	case s.Err != engine.None || s.Leader != leader.ID || s.LeaderEpoch != at.LeaderEpoch:
		return fmt.Sprintf("partition %d of %s is led by node %d in epoch %d (%v), but node %d leads it in epoch %d",
			s.Partition, s.Topic, s.Leader, s.LeaderEpoch, s.Err, leader.ID, at.LeaderEpoch)
	case !slices.Equal(s.ISR, at.ISR):
		return fmt.Sprintf("the in-sync set of partition %d of %s is %v, but it is %v", s.Partition, s.Topic, s.ISR, at.ISR)
	}
	return ""
}

// UnusedFile looks for files that replicas on the healed nodes do not need any more. It returns a description
// of the first such file, or "".
func (c *Recovery) UnusedFile() string {
	if c.found.Excuses(checker.Convergence, filesUnknown, c.OwnMachine) {
		return "" // only a user's own state machine knows which files it needs
	}
	for _, h := range c.Core() {
		if problem := c.unusedFile(h.ID, h.Disk().Files(), h.Process.Node); problem != "" {
			return problem
		}
	}
	return ""
}

// unsettledUnreplicated returns why an unreplicated partition has not recovered after its node was
// healed, or "". The partition must serve everything that it has acknowledged. If the node's disk
// was damaged, the partition must report which records are lost.
func (c *Recovery) unsettledUnreplicated(g *view.Group) string {
	r := g.Members[0]
	if !c.MustKeepUp(r) {
		return ""
	}
	s := r.Host.Status(g.ID)
	serves := s.State == engine.StateServing
	switch {
	case !r.Damaged() && !serves:
		return fmt.Sprintf("the unreplicated log is %s although its disk was never damaged: %s", s.State, s.Fenced)
	case !r.Damaged() && len(s.Damaged) > 0:
		return fmt.Sprintf("offsets %d to %d are lost although its disk was never damaged", s.Damaged[0].Base, s.Damaged[0].End)
	case serves:
		return ""
	case s.Fenced == "":
		return fmt.Sprintf("the unreplicated log is %s and reports no reason", s.State)
	}
	problem := c.unreportedLoss(r, &s)
	c.found.Excuses(checker.Convergence, onlyCopyDamaged, problem == "")
	return problem
}

// unreportedLoss checks an unreplicated log that does not serve after damage to its disk. It returns
// what is wrong, or "". If the disk has no damage any more, the log must serve. If only segments are
// damaged, the log must report which offsets are lost.
func (c *Recovery) unreportedLoss(r *view.Replica, s *engine.PartitionStatus) string {
	segments, others := 0, 0
	for _, d := range r.Host.Disk().Damaged() {
		switch area, id := schedule.AreaOf(d.Name); {
		case id != r.Group.ID || area == schedule.AreaIndex:
		// The log must report the records of a damaged segment as lost. This does not apply to an
		// unreadable segment, because it may become readable again.
		case area == schedule.AreaSegment && d.Kind != diskmodel.KindUnreadable:
			segments++
		default:
			others++
		}
	}
	switch {
	case segments+others == 0:
		return fmt.Sprintf("the unreplicated log is %s although its disk has no damage: %s", s.State, s.Fenced)
	case others == 0 && len(s.Damaged) == 0:
		return fmt.Sprintf("the unreplicated log is %s and does not report the lost offsets: %s", s.State, s.Fenced)
	}
	return ""
}

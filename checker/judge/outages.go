package judge

import (
	"slices"
	"time"

	"github.com/lockstep-log/lockstep/checker"
	"github.com/lockstep-log/lockstep/engine"
	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/readiness"
	"github.com/lockstep-log/lockstep/sim"
	"github.com/lockstep-log/lockstep/sim/cluster/view"
	"github.com/lockstep-log/lockstep/sim/schedule"
	"github.com/lockstep-log/lockstep/sim/world"
)

// Outages measures how long elections and failovers take. Package sim/cluster defines both under "Metrics".
type Outages struct {
	*Judge
	ElectionNs, FailoverNs []int64
	// CrashElectionNs has those elements of ElectionNs for which the old leader had closed its connections.
	CrashElectionNs []int64
	// These are the durations of failovers: DisconnectedNs has those that began when the leader's
	// process ended, and SilencedNs has those that began when the leader became unreachable.
	DisconnectedNs, SilencedNs []int64
	// LeftOutNs has the elections and failovers that are in no other list, because injected delays made them too long.
	LeftOutNs []int64

	groups []*outage // the index is the group id - 1
}

func (c *Outages) of(g *view.Group) *outage {
	for len(c.groups) < int(g.ID) {
		c.groups = append(c.groups, &outage{election: stopwatch{on: true, since: -1}})
	}
	return c.groups[g.ID-1]
}

// outage measures how long a group has no working leader.
type outage struct {
	leading  bool          // whether ReassessGroup found a working leader when it was last called
	asked    bool          // whether a produce has reached a leader since the last one was lost
	term     uint64        // term of the last working leader
	loss     loss          // how the last working leader was lost
	hindered uint64        // how many elections had begun when a fault last made them impossible
	slowed   uint64        // how often the replicas may have doubled their timeouts before the last leader was elected
	ended    sim.Time      // when the last leader began to work
	unknown  sim.Time      // when too few nodes last knew of the group to elect a leader
	timed    sim.Time      // start of the last outage that the timer has got
	budget   time.Duration // how long the present outage may last; see leadershipBudget
	timer    timer
	election stopwatch
	failover stopwatch // time from the loss of a leader until clients are served again

	commitDelay commitDelay
	backlog     backlog
}

// loss is the way in which a group lost its leader. It determines how soon followers and clients
// notice the loss.
type loss uint8

const (
	deposed      loss = iota // the node was deposed as leader or asked to stop
	disconnected             // the leader's process ended, so its connections were closed
	silenced                 // the leader has no power, or is paused or cut off
)

// Reassess updates the outages of all groups after a change that affects
// leadership: a fault, a restart or a new role.
func (c *Outages) Reassess() {
	c.Service.noteSilence()
	c.Departures.noteSilence()
	for _, g := range c.Groups {
		c.ReassessGroup(g)
		c.Quiescence.judgeQuiescence(g) // its replicas may wake before the next regular look
	}
	c.Voters.lookAtReach() // two nodes may reach each other only between two samples
}

// ReassessGroup starts and stops the stopwatches for a group's election and failover.
func (c *Outages) ReassessGroup(g *view.Group) {
	if g.Unreplicated != nil || g.Deleted {
		return // the group has no elections
	}
	o := c.of(g)
	working := c.Working(g)
	switch {
	case working && !o.leading:
		c.electionOver(g)
		o.slowed, o.ended = c.Leaders.doublings(g), c.Now()
		o.leading, o.term = true, g.Term
	case !working && o.leading:
		o.slowed = doublingsLeft(o.slowed, time.Duration(c.Now()-o.ended))
		o.leading, o.loss = false, c.lossOf(g)
		o.asked = false
		o.election, o.failover = stopwatch{on: true, since: -1}, stopwatch{on: true, since: -1}
	}
	if !working {
		o.election.look(c.Now(), func() bool { return c.electable(g) }, func() bool { return c.delayed(g) })
	}
	o.failover.look(c.Now(), func() bool { return c.servable(g, working) }, func() bool { return c.failoverDelayed(g) })
}

// patientClients reports whether clients wait longer for an answer than they do by default. If a fault swallows their
// requests, they take seconds to ask the new leader.
func (c *Outages) patientClients() bool {
	return c.Schedule.Workload.AttemptTimeoutNs > schedule.Defaults(0).Workload.AttemptTimeoutNs
}

// produceArrives is called when a node gets a request to produce. The group is nil if there is no such partition.
func (c *Outages) produceArrives(g *view.Group, p *view.Process) {
	if g == nil {
		return
	}
	o := c.of(g)
	if m := p.Known(g); o.failover.on && !o.asked && m != nil && m.Role == env.Leader && (o.leading || m.Term > o.term) {
		o.asked = true
		o.failover.advance(c.Now())
		o.failover.delayed = c.delayed(g)
	}
}

// delayed reports whether the group depends on a member that a fault delays: that member leads or stands for
// election, or the others are too few.
func (c *Outages) delayed(g *view.Group) bool {
	some := false
	for _, r := range g.Members {
		if !c.waits(g, r.Host) {
			continue
		}
		if m := r.Current(); m != nil && m.Role != env.Follower {
			return true
		}
		some = true
	}
	prompt := func(h *view.Host) bool { return h.Fit() && !c.waits(g, h) }
	return some && !c.clique(g, nil, 0, max(g.Quorum(), g.Part.MinISR), prompt)
}

// slowed reports whether a fault slows the disk of a running host down, or degrades its link to a running member.
func (c *Outages) slowed(g *view.Group, h *view.Host) bool {
	return h.Awake() && (h.SlowNs() > 0 || c.linkDegraded(g, h))
}

// waits is like slowed, but a disk counts only while it delays an operation. A fault may spare most kinds of operations.
func (c *Outages) waits(g *view.Group, h *view.Host) bool {
	return h.Awake() && (h.Disk().Delays() || c.linkDegraded(g, h))
}

func (c *Outages) linkDegraded(g *view.Group, h *view.Host) bool {
	return slices.ContainsFunc(g.Members, func(r *view.Replica) bool {
		return r.Host != h && r.Host.Awake() && c.Link(h.Addr(), r.Host.Addr()).Degraded()
	})
}

// lookAtDelays is called regularly, because no event tells when a disk begins or ceases to delay operations, or an
// old copy to lead.
func (c *Outages) lookAtDelays(g *view.Group) {
	if g.Unreplicated != nil || g.Deleted {
		return
	}
	if c.Believed.HeardNs != 0 {
		c.ReassessGroup(g)
	}
	o := c.of(g)
	if o.election.runs() {
		o.election.advance(c.Now())
		o.election.delayed = c.delayed(g)
	}
	if o.failover.runs() {
		o.failover.advance(c.Now())
		o.failover.delayed = c.failoverDelayed(g)
	}
}

func (c *Outages) failoverDelayed(g *view.Group) bool {
	o := c.of(g)
	return c.delayed(g) || (o.leading && !o.asked && c.patientClients())
}

// lossOf returns how the group has lost its last leader.
func (c *Outages) lossOf(g *view.Group) loss {
	switch h := g.Leader.Host; {
	case h.Process == nil && !h.Unpowered():
		return disconnected
	case h.Process == nil, g.LeaderHost() != nil && !h.Process.Stopping():
		return silenced
	default:
		return deposed
	}
}

// electionOver is called when a group has a working leader again, and records how long the
// election took. If the old leader was only unreachable and has kept its term, there was no
// election.
func (c *Outages) electionOver(g *view.Group) {
	o := c.of(g)
	if ns, ok := o.election.sample(c.Now()); ok && g.Term > o.term {
		if o.election.leavesOut(ns) {
			c.LeftOutNs = append(c.LeftOutNs, ns)
		} else {
			c.ElectionNs = append(c.ElectionNs, ns)
			if o.loss == disconnected {
				c.CrashElectionNs = append(c.CrashElectionNs, ns)
			}
		}
	}
	if g.Term == o.term {
		o.failover.on = false
	}
}

// Acknowledged is called when a client receives an acknowledgement. An acknowledgement from the new
// leader ends a failover. One from the old leader does not, because it may have been sent before
// the failover began.
func (c *Outages) Acknowledged(g *view.Group, node env.NodeID, ops func() []checker.Op) {
	o := c.of(g)
	if !o.leading || g.Leader == nil || node != g.Leader.Host.ID {
		return
	}
	now := c.Now()
	if ns, ok := o.failover.sample(now); ok {
		ns = waitedNs(c.Service.withoutStock(ops()), &g.Part, now-ns, now)
		if o.failover.leavesOut(ns) {
			c.LeftOutNs = append(c.LeftOutNs, ns)
			return
		}
		c.FailoverNs = append(c.FailoverNs, ns)
		c.classify(o.loss, ns)
	}
}

// classify adds the duration of a failover to one of two lists: one is for disconnected leaders,
// the other for silenced leaders. There is no list for deposed leaders. If the clients wait longer
// for an answer than they do by default, the duration is not comparable with those of other runs,
// so classify adds nothing.
func (c *Outages) classify(l loss, ns int64) {
	switch {
	case c.patientClients():
	case l == disconnected:
		c.DisconnectedNs = append(c.DisconnectedNs, ns)
	case l == silenced:
		c.SilencedNs = append(c.SilencedNs, ns)
	}
}

// waitedNs returns how long, between the times `from` and `to`, at least one client was waiting for
// the partition to acknowledge a batch. Time in which no client waits does not count, for example
// after the only waiting client has given up. The operations must be sorted by the time at which
// clients sent them.
func waitedNs(ops []checker.Op, p *engine.Partition, from, to sim.Time) (ns int64) {
	for i := range ops {
		op := &ops[i]
		if op.Kind != checker.Produce || op.Partition != p.Partition || op.Topic != p.Topic {
			continue
		}
		end := to
		if op.Return != 0 {
			end = min(to, op.ReturnNs)
		}
		if begin := max(from, op.CallNs); begin < end {
			ns += end - begin
			from = end
		}
	}
	return ns
}

// electable reports whether the group can elect a leader. For this, working replicas that are
// connected with each other must have enough votes. While the members change, these replicas may
// have different configurations. The votes must then be enough in each configuration.
func (c *Outages) electable(g *view.Group) bool {
	if c.ledByOldCopy(g) {
		return false
	}
	return c.electorate(slices.DeleteFunc(slices.Concat(g.Members, g.Others), c.cannotLearnOf), nil, c.Connected)
}

// ledByOldCopy reports whether a leader runs on an old copy, and has a majority with the voters that follow it and
// can reach it. The oracles get no events from such a leader, so they must ask the nodes.
func (c *Outages) ledByOldCopy(g *view.Group) bool {
	return c.Believed.HeardNs != 0 && slices.ContainsFunc(c.Hosts, func(old *view.Host) bool {
		if !old.Awake() || !leadsUnseen(old.Process, g) {
			return false
		}
		leader := old.Process.Node.Replica(g.ID)
		with := []uint64{uint64(leader.Self())}
		for _, h := range c.Hosts {
			if !h.Awake() || !c.Connected(h, old) {
				continue
			}
			if r := h.Process.Node.Replica(g.ID); r != nil && r.Leader() == old.ID {
				with = append(with, uint64(r.Self()))
			}
		}
		members := leader.Membership().ConfState()
		return isMajority(with, members.GetVoters()) && isMajority(with, members.GetVotersOutgoing())
	})
}

// isMajority reports whether the replicas include a majority of the voters. As in raft, that holds if there are
// no voters.
func isMajority(replicas, voters []uint64) bool {
	votes := 0
	for _, v := range voters {
		if slices.Contains(replicas, v) {
			votes++
		}
	}
	return len(voters) == 0 || votes > len(voters)/2
}

// cannotLearnOf reports whether the node of a replica does not know the group yet, or not whether it still exists, and
// faults keep it from a majority of the metadata group.
func (c *Outages) cannotLearnOf(r *view.Replica) bool {
	if !c.Leaders.unheardOf(r) && !c.createsLater(r) {
		return false
	}
	metadata := c.Groups[0]
	return !c.clique(metadata, nil, 0, metadata.Quorum(), func(h *view.Host) bool { return h.Fit() && c.Connected(h, r.Host) })
}

// createsLater reports whether the node of a replica has started without it, and is still learning about the cluster.
// Like a Kafka broker, it creates no replica before it has the newest metadata, because that on its disk may be old.
func (c *Outages) createsLater(r *view.Replica) bool {
	h := r.Host
	if !c.Schedule.Managed || r.Group.IsMetadata || !h.Serves() || h.Process.Node.Replica(r.Group.ID) != nil {
		return false
	}
	return h.Process.Node.State() == readiness.Learning
}

// electorate reports whether the replicas in `chosen` can elect a leader, alone or together with
// some of the replicas in `left`. The function `linked` says which hosts can work together.
func (c *Outages) electorate(left, chosen []*view.Replica, linked func(a, b *view.Host) bool) bool {
	if len(chosen) > 0 && !slices.ContainsFunc(chosen, func(r *view.Replica) bool { return !wins(r, chosen) }) {
		return true
	}
	for i, r := range left {
		apart := func(o *view.Replica) bool { return !linked(r.Host, o.Host) }
		able := r.Host.Fit() && !r.StillDamaged() && !r.Fenced() && !slices.ContainsFunc(chosen, apart)
		if able && c.electorate(left[i+1:], append(chosen, r), linked) {
			return true
		}
	}
	return false
}

// wins reports whether the replica has enough votes to become the leader if the replicas in `votes`
// vote for it.
func wins(r *view.Replica, votes []*view.Replica) bool {
	for _, half := range r.Group.VotersKnownTo(r.Current()) {
		given := 0
		for _, v := range votes {
			if slices.Contains(half, v.ID) {
				given++
			}
		}
		if len(half) > 0 && given <= len(half)/2 {
			return false
		}
	}
	return true
}

// servable reports whether a client can get an acknowledgement. For this, enough members must be
// fit, connected with each other, and reachable by clients. If there is a leader, it must be one of
// them. A leader on an old copy does not count, because the oracles do not see its acknowledgements.
func (c *Outages) servable(g *view.Group, led bool) bool {
	able := func(h *view.Host) bool { return h.Fit() && c.reachable(h) }
	need := max(g.Quorum(), g.Part.MinISR)
	if !led {
		return !c.ledByOldCopy(g) && c.clique(g, nil, 0, need, able)
	}
	leader := g.Leader.Host
	return able(leader) && c.clique(g, []*view.Host{leader}, 0, need, able)
}

// reachable reports whether no fault separates a host from the clients.
func (c *Outages) reachable(h *view.Host) bool {
	for n := range c.Schedule.Workload.Clients {
		if c.Link(world.ClientAddr(n), h.Addr()).Cut() || c.Link(h.Addr(), world.ClientAddr(n)).Cut() {
			return false
		}
	}
	return true
}

// clique reports whether `chosen` can be extended to `need` hosts of the group that are all
// connected with each other. The function `able` must return true for each added host. Groups are
// small, so all subsets are tried.
func (c *Outages) clique(g *view.Group, chosen []*view.Host, next, need int, able func(*view.Host) bool) bool {
	if len(chosen) == need {
		return true
	}
	for i := next; i < len(g.Members); i++ {
		h := g.Members[i].Host
		if g.Members[i].StillDamaged() || g.Members[i].Fenced() || slices.Contains(chosen, h) || !able(h) || !c.connectedToAll(h, chosen) {
			continue
		}
		if c.clique(g, append(chosen, h), i+1, need, able) {
			return true
		}
	}
	return false
}

func (c *Outages) connectedToAll(h *view.Host, others []*view.Host) bool {
	for _, o := range others {
		if !c.Connected(h, o) {
			return false
		}
	}
	return true
}

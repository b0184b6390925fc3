package cluster

import (
	"slices"
	"time"

	"github.com/lockstep-log/lockstep/checker"
	"github.com/lockstep-log/lockstep/engine"
	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/internal/sim/schedule"
	"github.com/lockstep-log/lockstep/sim"
)

// reassess updates the outages of all groups after a change that affects
// leadership: a fault, a restart or a new role.
func (c *Cluster) reassess() {
	for _, g := range c.groups {
		c.reassessGroup(g)
	}
}

// reassessGroup starts and stops the stopwatches for a group's election and failover. The package
// comment says under "Metrics" what they measure.
func (c *Cluster) reassessGroup(g *group) {
	if g.unreplicated != nil || g.deleted {
		return // the group has no elections
	}
	o := &g.outage
	working := c.working(g)
	switch {
	case working && !o.leading:
		c.electionOver(g)
		o.slowed, o.ended = g.doublings(), c.k.Now()
		o.leading, o.term = true, g.term
	case !working && o.leading:
		o.slowed = doublingsLeft(o.slowed, time.Duration(c.k.Now()-o.ended))
		o.leading, o.loss = false, c.lossOf(g)
		o.election, o.failover = stopwatch{on: true, since: -1}, stopwatch{on: true, since: -1}
	}
	if !working {
		o.election.look(c.k.Now(), func() bool { return c.electable(g) })
	}
	o.failover.look(c.k.Now(), func() bool { return c.servable(g, working) })
}

// loss is the way in which a group lost its leader. It determines how soon followers and clients
// notice the loss.
type loss uint8

const (
	deposed      loss = iota // the node was deposed as leader or asked to stop
	disconnected             // the leader's process ended, so its connections were closed
	silenced                 // the leader has no power, or is paused or cut off
)

// lossOf returns how the group has lost its last leader.
func (c *Cluster) lossOf(g *group) loss {
	switch h := g.leader.host; {
	case h.process == nil && !h.unpowered:
		return disconnected
	case h.process == nil, g.leaderHost() != nil && !h.process.stopping:
		return silenced
	default:
		return deposed
	}
}

// look starts the stopwatch if the measured event, such as an election, has become possible. It
// resets the stopwatch if the event is not possible at present.
func (w *stopwatch) look(now sim.Time, possible func() bool) {
	switch {
	case !w.on:
	case !possible():
		w.since = -1
	case w.since < 0:
		w.since = now
	}
}

// sample stops the stopwatch and returns the measured time. It reports false if the stopwatch was
// not running.
func (w *stopwatch) sample(now sim.Time) (ns int64, ok bool) {
	ns, ok = now-w.since, w.on && w.since >= 0
	w.on = false
	return ns, ok
}

// electionOver is called when a group has a working leader again, and records how long the
// election took. If the old leader was only unreachable and has kept its term, there was no
// election.
func (c *Cluster) electionOver(g *group) {
	o := &g.outage
	if ns, ok := o.election.sample(c.k.Now()); ok && g.term > o.term {
		c.electionNs = append(c.electionNs, ns)
	}
	if g.term == o.term {
		o.failover.on = false
	}
}

// elected is called when a leader has committed an entry of its own term.
func (c *Cluster) elected(g *group, m *member) {
	if m.term < g.term {
		return // the group already has a newer leader
	}
	if g.term != 0 {
		c.count.leaderChanges++
	}
	c.count.elections++
	if g.leader != m.replica {
		g.jobs, g.active = [leaderJobs]job{}, active{} // their times are those of another clock
	}
	g.term, g.leader = m.term, m.replica
	g.elections++
	c.mark(Mark{Kind: MarkLeader, Group: uint64(g.id), Node: uint64(m.host.id), Term: m.term})
	c.reassessGroup(g)
}

// acknowledged is called when a client receives an acknowledgement. An acknowledgement from the new
// leader ends a failover. One from the old leader does not, because it may have been sent before
// the failover began.
func (c *Cluster) acknowledged(g *group, node env.NodeID) {
	o := &g.outage
	if !o.leading || g.leader == nil || node != g.leader.host.id {
		return
	}
	now := c.k.Now()
	if ns, ok := o.failover.sample(now); ok {
		ns = waitedNs(c.load.Operations(), &g.part, now-ns, now)
		c.failoverNs = append(c.failoverNs, ns)
		c.classify(o.loss, ns)
	}
}

// classify adds the duration of a failover to one of two lists: one is for disconnected leaders,
// the other for silenced leaders. There is no list for deposed leaders. If the clients wait longer
// for an answer than they do by default, the duration is not comparable with those of other runs,
// so classify adds nothing.
func (c *Cluster) classify(l loss, ns int64) {
	switch {
	case c.schedule.Workload.AttemptTimeoutNs > Defaults(0).Workload.AttemptTimeoutNs:
	case l == disconnected:
		c.disconnectedNs = append(c.disconnectedNs, ns)
	case l == silenced:
		c.silencedNs = append(c.silencedNs, ns)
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

// slowest is the largest additional delay with which a disk still counts as working. It is one tick
// of raft, because an election needs several writes and syncs one after the other, and must end
// within a few ticks.
const slowest = 50 * time.Millisecond

// fit reports whether a host can take part in its groups: its node and its clock run, its disk
// works and is no old copy, and it accepts frames of every size.
func (h *host) fit() bool {
	return h.awake() && h.slowNs <= int64(slowest) && !h.foreign && !h.old.unaware && !h.excused(schedule.Elections)
}

// electable reports whether the group can elect a leader. For this, working replicas that are
// connected with each other must have enough votes. While the members change, these replicas may
// have different configurations. The votes must then be enough in each configuration.
func (c *Cluster) electable(g *group) bool {
	return c.electorate(slices.Concat(g.members, g.others), nil)
}

// electorate reports whether the replicas in `chosen` can elect a leader, alone or together with
// some of the replicas in `left`.
func (c *Cluster) electorate(left, chosen []*replica) bool {
	if len(chosen) > 0 && !slices.ContainsFunc(chosen, func(r *replica) bool { return !r.wins(chosen) }) {
		return true
	}
	for i, r := range left {
		apart := func(o *replica) bool { return !c.connected(r.host, o.host) }
		if r.host.fit() && !r.damaged() && !r.fenced() && !slices.ContainsFunc(chosen, apart) && c.electorate(left[i+1:], append(chosen, r)) {
			return true
		}
	}
	return false
}

// wins reports whether the replica has enough votes to become the leader if the replicas in `votes`
// vote for it.
func (r *replica) wins(votes []*replica) bool {
	for _, half := range r.group.votersKnownTo(r.current()) {
		given := 0
		for _, v := range votes {
			if slices.Contains(half, v.id) {
				given++
			}
		}
		if len(half) > 0 && given <= len(half)/2 {
			return false
		}
	}
	return true
}

// votersKnownTo returns the new and the old voters of the newest configuration that a replica has
// reported. If the replica has not reported any, or if m is nil, the new voters are the group's
// members, and there are no old voters.
func (g *group) votersKnownTo(m *member) [2][]env.ReplicaID {
	if m != nil && m.voters[0] != nil {
		return m.voters
	}
	var members []env.ReplicaID
	for _, r := range g.members {
		members = append(members, r.id)
	}
	return [2][]env.ReplicaID{members}
}

// servable reports whether a client can get an acknowledgement. For this, enough members must be
// fit, connected with each other, and reachable by clients. If there is a leader, it must be one of
// them.
func (c *Cluster) servable(g *group, led bool) bool {
	able := func(h *host) bool { return h.fit() && c.reachable(h) }
	need := max(g.quorum(), g.part.MinISR)
	if !led {
		return c.clique(g, nil, 0, need, able)
	}
	leader := g.leader.host
	return able(leader) && c.clique(g, []*host{leader}, 0, need, able)
}

// reachable reports whether no fault separates a host from the clients.
func (c *Cluster) reachable(h *host) bool {
	for n := range c.schedule.Workload.Clients {
		if c.link(clientAddr(n), h.addr()).cuts != 0 || c.link(h.addr(), clientAddr(n)).cuts != 0 {
			return false
		}
	}
	return true
}

// clique reports whether `chosen` can be extended to `need` hosts of the group that are all
// connected with each other. The function `able` must return true for each added host. Groups are
// small, so all subsets are tried.
func (c *Cluster) clique(g *group, chosen []*host, next, need int, able func(*host) bool) bool {
	if len(chosen) == need {
		return true
	}
	for i := next; i < len(g.members); i++ {
		h := g.members[i].host
		if g.members[i].damaged() || g.members[i].fenced() || slices.Contains(chosen, h) || !able(h) || !c.connectedToAll(h, chosen) {
			continue
		}
		if c.clique(g, append(chosen, h), i+1, need, able) {
			return true
		}
	}
	return false
}

func (c *Cluster) connectedToAll(h *host, others []*host) bool {
	for _, o := range others {
		if !c.connected(h, o) {
			return false
		}
	}
	return true
}

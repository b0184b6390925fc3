package cluster

import (
	"fmt"
	"time"

	"github.com/lockstep-log/lockstep/engine"
	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/internal/oracles"
	"github.com/lockstep-log/lockstep/sim"
)

// truthEvery is the interval at which the reported in-sync sets are compared
// with the truth.
const truthEvery = 150 * time.Millisecond

// toleranceBase is how late a leader may notice that a follower has caught up or fallen behind, not
// counting the delays of the network and the disks. It is the sum of two ticks, one election timeout
// in which heartbeats are lost, and one sampling interval.
const toleranceBase = 750 * time.Millisecond

// sampleTruth compares the reported in-sync set of every group with the real state of the replicas.
// It also makes the other periodic checks, such as those of leaders and of quiescent groups. Each
// call plans the next one, which follows after the interval truthEvery.
func (c *Cluster) sampleTruth() {
	if c.ended {
		return
	}
	for _, h := range c.hosts {
		h.checkPartitions()
	}
	c.lookAtClocks()
	for _, h := range c.hosts {
		if h.process != nil {
			h.process.learnTime()
		}
	}
	c.lookAtStamps()
	c.observeClocks()
	c.lookAtReach()
	if c.schedule.Managed {
		c.follow()
	}
	jobs := c.k.Now()-c.jobsNs >= jobsEvery
	if jobs {
		c.jobsNs = c.k.Now()
	}
	c.watchCoordinators()
	for _, g := range c.groups {
		if jobs {
			c.judgeJobs(g)
		}
		c.judgeISR(g)
		c.judgeLeadership(g)
		c.judgeQuiescence(g)
		c.judgeDropped(g)
		c.judgeDifferences(g)
	}
	for _, h := range c.hosts {
		c.judgeReadiness(h)
	}
	c.judgeReserve()
	c.judgeDeadlines()
	c.k.After(truthEvery, c.sampleTruth)
}

// lookAtAll finds out, for all groups, which followers have caught up with their leader. It must be
// called right before a fault begins or ends, and before a restart. Otherwise, a follower that was
// up to date only between two periodic samples would be missed.
func (c *Cluster) lookAtAll() {
	for _, g := range c.groups {
		c.lookAt(g)
	}
}

// lookAt finds out which followers of a group have really caught up with the leader. It returns nil
// if the group has no working leader that has applied an entry of its own term, because only such a
// leader decides which followers are in sync. It also returns nil for groups whose in-sync set is not
// judged, such as the metadata group.
func (c *Cluster) lookAt(g *group) *oracles.Sight {
	if g.unreplicated != nil || g.isMetadata || g.deleted || !c.working(g) || g.leader.damaged() || g.leader.current().applied < g.leader.current().ownFirst {
		g.tenure.End()
		return nil
	}
	leader, s := g.leader.host, &c.sight
	*s = oracles.Sight{
		Leader: oracles.Leader{Node: leader.id, Boot: leader.process.incarnation, Term: g.term},
		Now:    leader.instant(), Log: &g.leader.truth, Commit: g.leader.current().commit, Disturbed: c.degraded(g), Members: s.Members[:0],
		LagNs: g.lagNs, UnheardNs: c.unheardNs(), ToleranceNs: c.tolerance(),
	}
	for _, r := range g.members {
		m := oracles.Member{Node: r.host.id, Log: &r.truth, Healthy: r.host.awake(), Fenced: r.fenced(), Damaged: r.damaged()}
		if r.host != leader {
			// The leader learns from the follower's messages which entries the follower has. So only
			// the link from the follower to the leader is checked. If the other direction is cut, the
			// follower may still be answering a message that arrived before the cut.
			l := c.link(r.host.addr(), leader.addr())
			m.Heard = l.open() && (m.Healthy || r.host.handsOver() || l.flushing)
			m.Healthy = m.Healthy && c.connected(r.host, leader)
		}
		s.Members = append(s.Members, m)
	}
	g.tenure.Look(s)
	return s
}

// degraded reports whether faults delay the group's messages or disks.
func (c *Cluster) degraded(g *group) bool {
	for _, a := range g.members {
		if a.host.degraded() {
			return true
		}
		for _, b := range g.members {
			l := c.link(a.host.addr(), b.host.addr())
			if a != b && (len(l.degradedBy) > 0 || l.resetAt > 0 && c.k.Now()-l.resetAt < 2*int64(truthEvery)) {
				return true
			}
		}
	}
	return false
}

// judgeISR passes the in-sync set that the leader reports and the real state of the members to the oracle.
func (c *Cluster) judgeISR(g *group) {
	now := c.lookAt(g)
	if now == nil || !g.tenure.Settled(now) {
		return
	}
	reported := g.leader.host.status(g.id)
	if g.joint || reported.State == "" {
		// Judge later: the members are changing, or the node does not know its partitions yet.
		g.tenure.Postpone(now)
		return
	}
	s := &c.sample
	s.AtNs, s.Group, s.Leader = now.Now.True, uint64(g.id), uint64(now.Leader.Node)
	s.Reported, s.Truth = s.Reported[:0], g.tenure.Truth(s.Truth[:0], now)
	for _, n := range reported.ISR {
		s.Reported = append(s.Reported, uint64(n))
	}
	c.monitor.ObserveISR(*s)
}

// instant returns the true time and the time that the host's clock shows.
func (h *host) instant() oracles.Instant {
	now := h.c.k.Now()
	return oracles.Instant{True: now, Local: h.clock.local(now)}
}

// unheardNs returns how long a leader of an idle group may need to notice that a follower is gone. The
// followers of a quiescent group send no messages, so the leader depends on its node, which notices
// when the follower's node no longer answers. The result includes the time in which the leader asks the
// followers to quiesce, because it sends no heartbeats during that time either.
func (c *Cluster) unheardNs() int64 {
	idle := idleConfig(&c.schedule.Engine)
	if len(c.groups) > idle.Crowd { // a node may have more than Crowd quiescent replicas
		idle.PeerTimeout *= 2
	}
	return int64(idle.PeerTimeout + idle.BeatEvery + idle.SettleTimeout)
}

// checkPartitions reports a violation if a partition of the host's node is in an invalid state. It
// reports at most one violation for each process.
func (h *host) checkPartitions() {
	if p := h.process; h.serves() && p.node != nil && !p.invalid {
		if err := p.node.Check(); err != nil {
			p.invalid = true
			h.c.found.Violate(oracleCrash, fmt.Sprintf("node %d: %v", h.id, err))
		}
	}
}

// status returns what the host's node reports to users about a partition. It is empty if no node runs.
func (h *host) status(id env.GroupID) engine.PartitionStatus {
	if !h.runsNode() {
		return engine.PartitionStatus{}
	}
	return h.process.node.Status(id)
}

// runsNode reports whether the host has a process, and this is not formatting the disk.
func (h *host) runsNode() bool { return h.process != nil && h.process.node != nil }

// tolerance returns how late a leader may notice that a follower has caught up or fallen behind. It
// is the sum of toleranceBase, a few round trips and a commit.
func (c *Cluster) tolerance() sim.Time {
	n, d := &c.schedule.Network, &c.schedule.Disk
	return int64(toleranceBase) + 20*c.schedule.Engine.TurnNs + 8*(n.BaseNs+n.JitterNs) + 4*(d.SyncNs+d.WriteNs+d.JitterNs)
}

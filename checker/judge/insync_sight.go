package judge

import (
	"slices"
	"time"

	"github.com/lockstep-log/lockstep/checker"
	"github.com/lockstep-log/lockstep/checker/excuse"
	"github.com/lockstep-log/lockstep/sim"
	"github.com/lockstep-log/lockstep/sim/cluster/view"
)

// toleranceBase is how late a leader may notice that a follower has caught up or fallen behind, not
// counting the delays of the network and the disks. It is the sum of two ticks, one election timeout
// in which heartbeats are lost, and one sampling interval.
const toleranceBase = 750 * time.Millisecond

var replicaUnopened = excuse.Declare(excuse.Excuse{
	Name: "replica-unopened", Oracles: []string{checker.ISRAccuracy},
	When: "a follower has not been open since its node's start, and a disk that is damaged or has refused " +
		"overwrites lacked room a moment ago",
	For: 3 * time.Second, // the node tries again each second
})

// InSync compares the in-sync sets that leaders report with the real state of the replicas.
type InSync struct {
	*Judge
	tenures perGroup[Tenure]
	sample  checker.Sample // reused for every sample that package checker gets
	sight   Sight          // reused for every look at a group
}

// MembersChanged is called when a group has got other members. A tenure has a watch for each, so it begins anew.
func (c *InSync) MembersChanged(g *view.Group) { *c.tenures.of(g) = Tenure{} }

// LookAtAll finds out, for all groups, which followers have caught up with their leader. It must be
// called right before a fault begins or ends, and before a node ends. Otherwise, a follower that was
// up to date only between two periodic samples would be missed.
func (c *InSync) LookAtAll() {
	for _, g := range c.Groups {
		c.lookAt(g)
	}
}

// lookAt finds out which followers of a group have really caught up with the leader. It returns nil
// if the group has no working leader that has applied an entry of its own term, because only such a
// leader decides which followers are in sync. It also returns nil for groups whose in-sync set is not
// judged, such as the metadata group.
func (c *InSync) lookAt(g *view.Group) *Sight {
	if g.Unreplicated != nil || g.IsMetadata || g.Deleted || !c.Working(g) || g.Leader.Current().Applied < g.Leader.Current().OwnFirst ||
		c.found.Excuses(checker.ISRAccuracy, dataDamaged, g.Leader.StillDamaged()) {
		c.tenures.of(g).End()
		return nil
	}
	leader, s := g.Leader.Host, &c.sight
	*s = Sight{
		Leader: Leader{Node: leader.ID, Boot: leader.Process.Incarnation, Term: g.Term},
		Now:    leader.Instant(), Log: &g.Leader.Truth, Commit: g.Leader.Current().Commit, Disturbed: c.degraded(g), Members: s.Members[:0],
		LagNs: g.LagNs, UnheardNs: c.Quiescence.unheardNs(), ToleranceNs: c.tolerance(), Excuses: &c.found.Tally,
		OwnFirst: g.Leader.Current().OwnFirst,
	}
	for _, r := range g.Members {
		m := Member{Node: r.Host.ID, Log: &r.Truth, Healthy: r.Host.Awake(), Fenced: r.Fenced(), Damaged: r.StillDamaged()}
		m.Leaves = !r.Host.RunsNode() || r.Host.Process.Stopping()
		if own := r.Current(); own != nil && !m.Fenced {
			m.Commit = own.Commit
		}
		if r.Host != leader {
			// The leader learns from the follower's messages which entries the follower has. So only
			// the link from the follower to the leader is checked. If the other direction is cut, the
			// follower may still be answering a message that arrived before the cut.
			l := c.Link(r.Host.Addr(), leader.Addr())
			m.Heard = l.Open() && (m.Healthy || r.Host.HandsOver() || l.Flushing())
			m.Learner = isLearner(r)
			m.Healthy = m.Healthy && c.Connected(r.Host, leader) && !c.waitsForRoom(r)
		}
		s.Members = append(s.Members, m)
	}
	c.tenures.of(g).Look(s)
	return s
}

// isLearner reports whether the leader's configuration gives a replica no vote, so that it cannot be in sync yet.
// Only a static cluster has such replicas among the members of a view.Group.
func isLearner(r *view.Replica) bool {
	voters := r.Group.Leader.Current().Voters[0]
	return !r.Group.Leader.Host.Cluster.Schedule.Managed && len(voters) > 0 && !slices.Contains(voters, r.ID)
}

// waitsForRoom reports whether a full disk has kept a running node from opening a replica. Such a replica answers no
// leader, whatever it has on its disk.
func (c *InSync) waitsForRoom(r *view.Replica) bool {
	m := r.Current()
	h := r.Host
	hindered := h.Short() || h.ShortageEnd() != 0 || h.Damage.LastsAnywhere()
	return m != nil && !m.Recovered && hindered && h.RefusedRoom() &&
		c.found.Allows(checker.ISRAccuracy, replicaUnopened, r.Host.RoomyNs(), 0)
}

// degraded reports whether faults delay the group's messages or disks.
func (c *Judge) degraded(g *view.Group) bool {
	for _, a := range g.Members {
		if a.Host.Degraded() {
			return true
		}
		for _, b := range g.Members {
			l := c.Link(a.Host.Addr(), b.Host.Addr())
			if a != b && (l.Degraded() || l.ResetAt() > 0 && c.Now()-l.ResetAt() < 2*int64(SampleEvery)) {
				return true
			}
		}
	}
	return false
}

// judgeISR passes the in-sync set that the leader reports and the real state of the members to the oracle.
func (c *InSync) judgeISR(g *view.Group) {
	now := c.lookAt(g)
	if now == nil || !c.tenures.of(g).Settled(now) {
		return
	}
	reported := g.Leader.Host.Status(g.ID)
	if c.found.Excuses(checker.ISRAccuracy, membersChange, g.Joint) || reported.State == "" {
		// Judge later: the members are changing, or the node does not know its partitions yet.
		c.tenures.of(g).Postpone(now)
		return
	}
	s := &c.sample
	s.AtNs, s.Group, s.Leader = now.Now.True, uint64(g.ID), uint64(now.Leader.Node)
	s.Reported, s.Truth = s.Reported[:0], c.tenures.of(g).Truth(s.Truth[:0], now)
	for _, n := range reported.ISR {
		s.Reported = append(s.Reported, uint64(n))
	}
	c.monitor.ObserveISR(*s)
}

// tolerance returns how late a leader may notice that a follower has caught up or fallen behind. It
// is the sum of toleranceBase, a few round trips and a commit.
func (c *InSync) tolerance() sim.Time {
	n, d := &c.Schedule.Network, &c.Schedule.Disk
	return int64(toleranceBase) + 20*c.Schedule.Engine.TurnNs + 8*(n.BaseNs+n.JitterNs) + 4*(d.SyncNs+d.WriteNs+d.JitterNs)
}

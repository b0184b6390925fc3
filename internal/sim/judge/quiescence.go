package judge

import (
	"fmt"
	"slices"
	"time"

	"github.com/lockstep-log/lockstep/checker"
	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/internal/sim/view"
	"github.com/lockstep-log/lockstep/sim"
)

// OracleQuiescence is the oracle for idle groups, whose replicas become quiescent. It checks guarantees
// of package engine/quiet: a replica that does not tick cannot notice by itself that its leader is gone, or
// that a member lacks entries, so its node must wake it in time. Also, a group that nobody uses becomes
// quiescent again after the faults. Otherwise idle groups would cost as much as busy ones.
const OracleQuiescence = "quiescence"

var _ = checker.Declare(checker.Oracle{
	Name: OracleQuiescence, About: "no follower stays quiescent without its leader or behind it, and no leader while a member that it can reach lacks entries",
	Meaning: "A replica stayed quiescent although it had to follow a new leader, or to get or send entries.",
})

// Quiescence is the state of the oracle OracleQuiescence.
type Quiescence struct {
	*Judge
	// neglectedAt is 0 unless a replica or its leader is quiescent and has to wake. In this state, it is the time at
	// which the state began. If the state was reported as a violation, it is the time of the last report.
	neglectedAt perMember[sim.Time]
	// restedNs is the last time when all replicas of a group had been quiescent for settledAfter, or 0.
	restedNs perGroup[sim.Time]
}

// judgeQuiescence reports a violation if a replica of the group stays quiescent for too long although it
// has to wake. The limit is twice the time in which its node should notice that.
func (c *Quiescence) judgeQuiescence(g *view.Group) {
	if c.Schedule.Engine.IdleNs == 0 || g.Unreplicated != nil || g.Deleted {
		return
	}
	for _, list := range [...][]*view.Replica{g.Members, g.Others} {
		for _, r := range list {
			if m := r.Current(); m != nil {
				c.judgeNeglect(g, m)
			}
		}
	}
}

func (c *Quiescence) judgeNeglect(g *view.Group, m *view.Member) {
	problem := ""
	switch {
	case m.Role != env.Follower || !m.Host.Fit():
	case m.Quiet && !c.followsToTheEnd(g, m):
		problem = "has been quiescent for %v without a leader that its node can reach and that has the same log"
	case !m.Quiet && c.forgotten(g, m):
		problem = "has lacked entries for %v, while its leader is quiescent"
	}
	now := c.Now()
	if problem == "" {
		*c.neglectedAt.of(m) = 0
		return
	}
	if *c.neglectedAt.of(m) == 0 {
		*c.neglectedAt.of(m) = now
	}
	c.found.Count(OracleQuiescence, 1)
	// The clocks of nodes may run at half speed.
	if limit := 2 * c.unheardNs(); now-*c.neglectedAt.of(m) > limit {
		*c.neglectedAt.of(m) = now
		c.found.Violate(OracleQuiescence, fmt.Sprintf("group %d on node %d "+problem, g.ID, m.Host.ID, time.Duration(limit)))
	}
}

// followsToTheEnd reports whether the node of a follower is connected with the leader of the follower's
// term, and the leader's log ends where the follower's log ends.
func (c *Quiescence) followsToTheEnd(g *view.Group, follower *view.Member) bool {
	return slices.ContainsFunc(g.Members, func(r *view.Replica) bool {
		m := r.Current()
		return m != nil && m.Role == env.Leader && m.Term == follower.Term && m.Truth.End == follower.Truth.End &&
			r.Host.Awake() && c.Connected(r.Host, follower.Host)
	})
}

// forgotten reports whether a member lacks entries of a quiescent leader that is connected with it.
func (c *Quiescence) forgotten(g *view.Group, follower *view.Member) bool {
	return slices.ContainsFunc(g.Members, func(r *view.Replica) bool {
		m := r.Current()
		if m == nil || m.Role != env.Leader || !m.Quiet || m.Term < follower.Term || m.Truth.End <= follower.Truth.End ||
			!r.Host.Fit() || !c.Connected(r.Host, follower.Host) || c.degraded(g) {
			return false
		}
		one, member := r.Host.Process.Node.Replica(g.ID).Membership().OnNode(follower.Host.ID)
		return member && one.ID == follower.ID
	})
}

// settledAfter is how long all replicas must be quiescent before the group counts as quiescent. During
// this time, the leader may still wake the group, because not all followers have confirmed that they
// are quiescent.
const settledAfter = sim.Time(500 * time.Millisecond)

// longestIdle is the largest Engine.IdleNs for which the simulator checks that unused groups become
// quiescent. A group that woke several times without need may take up to 16 times IdleNs to become
// quiescent. With a larger IdleNs, runs would take too long.
const longestIdle = int64(300 * time.Millisecond)

// restless returns a message about a group that has not become quiescent since all nodes were
// healed. It returns "" if there is none. It ignores groups that the cluster itself uses all the
// time. These include a group that has lost too many machines for its min ISR, because its leader repeats the
// commands of retention and compaction in vain.
func (c *Quiescence) restless() string {
	if idle := c.Schedule.Engine.IdleNs; idle == 0 || idle > longestIdle || !c.WholeCore() {
		return ""
	}
	for _, g := range c.Groups {
		if g.QuietNs > 0 && c.Now()-g.QuietNs >= settledAfter {
			*c.restedNs.of(g) = c.Now()
		}
		used := g.IsMetadata || g.Coordinates || g.Part.MinISR > g.Present()
		if !g.Deleted && g.Unreplicated == nil && !used && *c.restedNs.of(g) < c.WholeNs() && !c.movesInVain(g) {
			return fmt.Sprintf("group %d does not become quiescent, although nobody uses it", g.ID)
		}
	}
	return ""
}

// movesInVain reports whether a group is in a move that lacks nodes, or in the replacement of a replica on a node that was
// then removed. Its leader stays awake to continue.
func (c *Quiescence) movesInVain(g *view.Group) bool {
	s := c.Latest()
	if s == nil {
		return false
	}
	p := s.Partition(g.ID)
	return p != nil && (p.Moving() || len(g.Members) < len(p.Wish)) && lacksNodes(s, p)
}

// unheardNs returns how long a leader of an idle group may need to notice that a follower is gone. The
// followers of a quiescent group send no messages, so the leader depends on its node, which notices
// when the follower's node no longer answers. The result includes the time in which the leader asks the
// followers to quiesce, because it sends no heartbeats during that time either.
func (c *Quiescence) unheardNs() int64 {
	idle := view.IdleConfig(&c.Schedule.Engine)
	if len(c.Groups) > idle.Crowd { // a node may have more than Crowd quiescent replicas
		idle.PeerTimeout *= 2
	}
	return int64(idle.PeerTimeout + idle.BeatEvery + idle.SettleTimeout)
}

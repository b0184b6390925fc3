package judge

import (
	"fmt"
	"slices"
	"time"

	"github.com/lockstep-log/lockstep/checker"
	"github.com/lockstep-log/lockstep/checker/excuse"
	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/sim"
	"github.com/lockstep-log/lockstep/sim/cluster/view"
	"github.com/lockstep-log/lockstep/sim/runs"
)

// OracleQuiescence is the oracle for idle groups, whose replicas become quiescent. It checks guarantees
// of package engine/quiet: a replica that does not tick cannot notice by itself that its leader is gone, or
// that a member lacks entries, so its node must wake it in time. Also, a group that nobody uses becomes
// quiescent again after the faults. Otherwise idle groups would cost as much as busy ones.
const OracleQuiescence = "quiescence"

var _ = runs.Declare(runs.Quiescing, checker.Oracle{
	Name: OracleQuiescence, About: "no follower stays quiescent without its leader or behind it, and no leader while a member that it can reach lacks entries",
	Meaning: "A replica stayed quiescent although it had to follow a new leader, or to get or send entries.",
	Minor:   true,
})

var (
	wakeTime = excuse.Declare(excuse.Excuse{
		Name: "wake-time", Oracles: []string{OracleQuiescence}, When: "the replica has only just got a reason to wake",
		Plus: "twice the time in which a node notices that another one is gone",
	})
	cannotWake = excuse.Declare(excuse.Excuse{
		Name: "cannot-wake", Oracles: []string{OracleQuiescence},
		When: "the node or disk of the replica that has to wake does not work, or faults delay the group of a quiescent leader", Until: "the fault ends",
	})
	// slowToRest is needed because a group that woke several times without need may take 16 times IdleNs to rest.
	slowToRest = excuse.Declare(excuse.Excuse{
		Name: "slow-to-rest", Oracles: []string{checker.Convergence},
		When: "groups must be idle for more than 300 ms to become quiescent, which the end of a run then does not wait for", Until: excuse.EndOfRun,
	})
)

// Quiescence is the state of the oracle OracleQuiescence.
type Quiescence struct {
	*Judge
	// neglect times the state in which a replica or its leader is quiescent and has to wake.
	neglect perMember[timer]
	// restedNs is the last time when all replicas of a group had been quiescent for settledAfter, or 0.
	restedNs perGroup[sim.Time]
}

// judgeQuiescence reports a violation if a replica of the group stays quiescent for too long although it
// has to wake. The limit is twice the time in which its node should notice that.
func (c *Quiescence) judgeQuiescence(g *view.Group) {
	if c.Schedule.Engine.IdleNs == 0 || g.Unreplicated != nil || g.Deleted {
		return
	}
	eachMember(g, c.judgeNeglect)
}

func (c *Quiescence) judgeNeglect(m *view.Member) {
	g, t, problem, hindered := m.Group, c.neglect.of(m), "", !m.Host.Fit()
	switch {
	case m.Role != env.Follower:
	case m.Quiet && !c.followsToTheEnd(g, m):
		problem = "has been quiescent for %v without a leader that its node can reach and that has the same log"
	case !m.Quiet && !hindered:
		if leader := c.forgetful(g, m); leader != nil {
			problem, hindered = "has lacked entries for %v, while its leader is quiescent", !leader.Fit() || c.degraded(g)
		}
	}
	if hindered {
		c.found.Excuses(OracleQuiescence, cannotWake, problem != "")
		t.Reset()
		return
	}
	task := excuse.Task{NowNs: c.Now(), Due: problem != ""}
	if task.Due {
		task.PlusNs = 2 * c.unheardNs() // the clocks of nodes may run at half speed
	}
	if c.late(t, OracleQuiescence, wakeTime, task) {
		c.found.Violate(OracleQuiescence, fmt.Sprintf("group %d on node %d "+problem, g.ID, m.Host.ID, t.allowed()))
	}
}

// followsToTheEnd reports whether the node of a follower is connected with the leader of the follower's
// term, and the leader's log ends where the follower's log ends. If the leader runs on an old copy, the
// end of its log is not known.
func (c *Quiescence) followsToTheEnd(g *view.Group, follower *view.Member) bool {
	unseenLeader := func(h *view.Host) bool {
		return h.Awake() && leadsUnseen(h.Process, g) && h.Process.Node.Replica(g.ID).Term() == follower.Term &&
			c.Connected(h, follower.Host)
	}
	if slices.ContainsFunc(c.Hosts, unseenLeader) {
		return true
	}
	return slices.ContainsFunc(g.Members, func(r *view.Replica) bool {
		m := r.Current()
		return m != nil && m.Role == env.Leader && m.Term == follower.Term && m.Truth.End == follower.Truth.End &&
			r.Host.Awake() && c.Connected(r.Host, follower.Host)
	})
}

// forgetful returns the host of a quiescent leader that is connected with a member that lacks its entries, or nil.
func (c *Quiescence) forgetful(g *view.Group, follower *view.Member) *view.Host {
	for _, r := range g.Members {
		m := r.Current()
		if m == nil || m.Role != env.Leader || !m.Quiet || m.Term < follower.Term || m.Truth.End <= follower.Truth.End ||
			!r.Host.Awake() || !c.Connected(r.Host, follower.Host) {
			continue
		}
		if leader := r.Host.Process.Node.Replica(g.ID); leader != nil {
			if one, member := leader.Membership().OnNode(follower.Host.ID); member && one.ID == follower.ID {
				return r.Host
			}
		}
	}
	return nil
}

// settledAfter is how long all replicas must be quiescent before the group counts as quiescent. During
// this time, the leader may still wake the group, because not all followers have confirmed that they
// are quiescent.
const settledAfter = sim.Time(500 * time.Millisecond)

// restless returns a message about a group that has not become quiescent since all nodes were
// healed. It returns "" if there is none. It ignores groups that the cluster itself uses all the
// time. These include a group that has lost too many machines for its min ISR, because its leader repeats the
// commands of retention and compaction in vain.
func (c *Quiescence) restless() string {
	if idle := c.Schedule.Engine.IdleNs; idle == 0 || !c.WholeCore() || c.found.Excuses(checker.Convergence, slowToRest, idle > int64(300*time.Millisecond)) {
		return ""
	}
	for _, g := range c.Groups {
		if g.QuietNs > 0 && c.Now()-g.QuietNs >= settledAfter {
			*c.restedNs.of(g) = c.Now()
		}
		used := g.IsMetadata || g.Coordinates
		if !g.Deleted && g.Unreplicated == nil && !used && *c.restedNs.of(g) < c.WholeNs() &&
			!c.found.Excuses(checker.Convergence, tooFewNodes, g.Part.MinISR > g.Present() || c.movesInVain(g)) {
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
	return p != nil && (p.Moving() || len(g.Members) < len(p.Targets)) && lacksNodes(s, p)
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

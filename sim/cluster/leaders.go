package cluster

import (
	"fmt"
	"slices"
	"time"

	"github.com/lockstep-log/lockstep/checker"
	"github.com/lockstep-log/lockstep/engine"
	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/sim"
)

// OracleLeadership is the oracle that finds groups without a leader. A group must elect a leader
// within a limited time if a majority of its voters is up, is not paused, has working disks and is
// connected in both directions. This is the liveness that Raft promises if elections are short
// compared with the time between failures (Ongaro, Consensus: Bridging Theory and Practice,
// section 3.9).
//
// Possible causes of a violation are a lost wake-up of a quiescent group, elections that never
// succeed, and a node that keeps following a dead leader.
const OracleLeadership = "leadership"

var _ = checker.Declare(checker.Oracle{
	Name: OracleLeadership, About: "no group stays without a leader while a majority of its replicas could elect one",
	Meaning: "A group had no leader although it could have elected one.",
})

// judgeLeadership reports a violation if a group has had no working leader for longer than
// leadershipBudget, although an election was possible during that whole time.
func (c *Cluster) judgeLeadership(g *group) {
	if g.unreplicated != nil || g.deleted {
		return
	}
	c.found.Count(OracleLeadership, 1)
	o := &g.outage
	since := o.election.since
	if o.leading || !o.election.on || since < 0 {
		if o.budget, o.hindered = 0, 0; !o.leading {
			o.hindered = g.electionsTried()
		}
		return
	}
	if !c.electorate(slices.DeleteFunc(slices.Concat(g.members, g.others), (*replica).unheardOf), nil) {
		o.unknown = c.k.Now()
	}
	since = max(since, o.unknown)
	o.budget = max(o.budget, c.leadershipBudget(g))
	if since == o.reported || c.k.Now()-since < sim.Time(o.budget) || c.elects(g) {
		return
	}
	o.reported = since
	c.found.Violate(OracleLeadership, fmt.Sprintf("group %d has had no leader for %v although a majority of its replicas could elect one",
		g.id, o.budget.Round(time.Millisecond)))
}

// electionsTried returns how many terms have begun since the group had a working leader.
func (g *group) electionsTried() (n uint64) {
	for _, r := range g.members {
		if m := r.current(); m != nil && m.term > g.outage.term {
			n = max(n, m.term-g.outage.term)
		}
	}
	return n
}

// doublings returns how often the replicas of a group may have doubled their election timeout. They do so after each
// election that was too slow, up to three times. Only elections that a fault has hindered count: those of the present
// outage, and those of earlier ones if the leaders since then have worked only briefly.
func (g *group) doublings() uint64 {
	o := &g.outage
	return min(o.slowed+min(max(g.electionsTried(), 1)-1, o.hindered), 3)
}

// doublingsLeft returns how many of n doublings remain after a leader has worked for some time. It takes one
// election timeout of the present length to undo one.
func doublingsLeft(n uint64, worked time.Duration) uint64 {
	for ; n > 0 && worked > electionTimeout()<<n; n-- {
		worked -= electionTimeout() << n
	}
	return n
}

// electionTimeout returns the configured election timeout.
func electionTimeout() time.Duration {
	cfg := engine.DefaultConfig()
	return time.Duration(cfg.ElectionTicks) * cfg.Tick
}

// unheardOf reports whether the node of a replica has not got the metadata yet that tells it about the group. The
// oracles for the metadata group judge how long that may take.
func (r *replica) unheardOf() bool {
	h, id := r.host, r.group.id
	if !h.c.schedule.Managed || r.group.isMetadata || !h.serves() || h.process.node.Replica(id) != nil {
		return false
	}
	s := h.process.node.Cluster()
	return s == nil || s.Partition(id) == nil
}

// elects reports whether a group has elected a leader that has not committed an entry of its term
// yet. The first commit can take long if a majority needs a snapshot first, so such a group may
// exceed leadershipBudget. It must still recover within HealNs after the faults.
func (c *Cluster) elects(g *group) bool {
	return slices.ContainsFunc(g.members, func(r *replica) bool {
		m := r.current()
		return m != nil && r.host.fit() && m.role == env.Leader && m.term > g.outage.term
	})
}

// electionAttempts is how many elections a group may need to get a leader. Elections can fail
// because votes split or messages are lost.
const electionAttempts = 5

// leadershipBudget returns how long a group may lack a leader, given the present delays of its
// links and disks. This is the time to notice that the leader is gone, and then the time for
// electionAttempts elections. Raft draws each election timeout between the configured one and twice
// that time. The budget assumes the longest.
//
// A node that was away when the group was created has no replica yet, and may have lost its place in the metadata group,
// too. It then asks for a place, gets the metadata and asks for its replicas, and may have to repeat each of these steps.
func (c *Cluster) leadershipBudget(g *group) time.Duration {
	timeout := 2 * electionTimeout()
	budget := time.Duration(c.unheardNs()) + electionAttempts*(timeout+c.electionTime(g))
	if n := g.doublings(); n > 0 {
		budget += 3*timeout<<n - timeout // some replicas that have slowed down wait three timeouts
	}
	lacks := func(r *replica) bool { return r.host.fit() && r.host.process.node.Replica(g.id) == nil }
	if !c.electorate(slices.DeleteFunc(slices.Concat(g.members, g.others), lacks), nil) {
		budget += 3 * c.lostEvery()
	}
	return budget
}

// electionTime returns how long the messages and writes of one election take at most, if no message
// is lost: a round trip for the pre-votes, one for the votes and one for the first entry. It also
// includes the time in which nodes write the votes and the entry to their disks.
func (c *Cluster) electionTime(g *group) time.Duration {
	slowestLink, slowestDisk := time.Duration(0), time.Duration(0)
	for _, a := range g.members {
		slowestDisk = max(slowestDisk, time.Duration(a.host.slowNs))
		for _, b := range g.members {
			if a != b {
				l := c.effective(c.link(a.host.addr(), b.host.addr()))
				slowestLink = max(slowestLink, l.Base+l.Jitter)
			}
		}
	}
	d := &c.schedule.Disk
	slowestDisk = min(slowestDisk, slowest) + time.Duration(d.WriteNs+d.SyncNs+2*d.JitterNs)
	return 6*slowestLink + 2*slowestDisk
}

// OracleLeases is the oracle for leases. A leader with a lease answers linearizable reads without
// asking other nodes. So when a replica wins an election, no leader of an earlier term of the same group
// may still hold a lease. This is the theorem of package lease (Gray and Cheriton, Leases, SOSP 1989,
// section 2; Ongaro, Consensus: Bridging Theory and Practice, section 6.4.1).
//
// At each election, the oracle asks all other replicas of the group whether they hold a lease. So it
// finds a violation even if no client sends a read that would return old data.
//
// The theorem assumes that clocks drift within the limit of the leases and never stand still. If the
// clock of a member has recently violated that, the oracle does not judge the group.
const OracleLeases = "leases"

var _ = checker.Declare(checker.Oracle{
	Name: OracleLeases, About: "from the election of a leader on, no earlier leader of the group holds a lease",
	Meaning: "A leader was elected while an older one could still answer reads alone.",
	Unless:  "the clock of a member has stood still or has drifted further than leases allow",
})

// leaseMemory is how long the earlier error of a clock can still affect leases after the clock has
// become exact again. This time is longer than any promise of a voter, even if the voter's clock is
// slow.
const leaseMemory = sim.Time(time.Second)

// judgeLeases is called when a replica has won an election. It checks that no leader of an earlier
// term holds a lease.
func (c *Cluster) judgeLeases(g *group, winner *member) {
	g.elected = max(g.elected, winner.term)
	if c.schedule.Engine.LeaseNs == 0 || !c.clocksFitLeases(g) {
		return
	}
	c.found.Count(OracleLeases, 1)
	for _, h := range c.hosts {
		p := h.process
		if h == winner.host || h.givenUp || !h.serves() {
			continue
		}
		if r := p.node.Replica(g.id); r != nil && r.Term() < winner.term && r.Leased() {
			c.found.Violate(OracleLeases, fmt.Sprintf("group %d: node %d wins the election of term %d while node %d still holds a lease of term %d",
				g.id, winner.host.id, winner.term, h.id, r.Term()))
		}
	}
}

// judgeLeaseRead is called when a leader answers a read from its lease.
func (c *Cluster) judgeLeaseRead(m *member, e *env.Event) {
	g := m.group
	if m.host.givenUp || !c.clocksFitLeases(g) {
		return
	}
	c.found.Count(OracleLeases, 1)
	if e.Term < g.elected {
		c.found.Violate(OracleLeases, fmt.Sprintf("group %d: node %d answers a read from its lease of term %d although a leader of term %d was elected",
			g.id, m.host.id, e.Term, g.elected))
	}
}

// clocksFitLeases reports whether the clocks of the group's members have recently been as exact as
// leases require.
func (c *Cluster) clocksFitLeases(g *group) bool {
	now := c.k.Now()
	return !slices.ContainsFunc(g.members, func(r *replica) bool { return !r.host.clock.exact(now, leaseMemory) })
}

// promisedBy returns the time at which the last lease promise of a process ends. With such a promise, a
// replica assures its leader that it will take part in no election until then.
func (c *Cluster) promisedBy(p *process) (until sim.Time) {
	if c.schedule.Engine.LeaseNs == 0 || !p.ready {
		return 0
	}
	for _, g := range c.groups {
		if r := p.node.Replica(g.id); r != nil {
			until = max(until, c.k.Now()+sim.Time(r.Promised()))
		}
	}
	return until
}

// OracleQuiescence is the oracle for idle groups, whose replicas become quiescent. It checks guarantees
// of package engine/quiet: a replica that does not tick cannot notice by itself that its leader is gone, or
// that a member lacks entries, so its node must wake it in time. Also, a group that nobody uses becomes
// quiescent again after the faults. Otherwise idle groups would cost as much as busy ones.
const OracleQuiescence = "quiescence"

var _ = checker.Declare(checker.Oracle{
	Name: OracleQuiescence, About: "no follower stays quiescent without its leader or behind it, and no leader while a member that it can reach lacks entries",
	Meaning: "A replica stayed quiescent although it had to follow a new leader, or to get or send entries.",
})

// judgeQuiescence reports a violation if a replica of the group stays quiescent for too long although it
// has to wake. The limit is twice the time in which its node should notice that.
func (c *Cluster) judgeQuiescence(g *group) {
	if c.schedule.Engine.IdleNs == 0 || g.unreplicated != nil || g.deleted {
		return
	}
	for _, list := range [...][]*replica{g.members, g.others} {
		for _, r := range list {
			if m := r.current(); m != nil {
				c.judgeNeglect(g, m)
			}
		}
	}
}

func (c *Cluster) judgeNeglect(g *group, m *member) {
	problem := ""
	switch {
	case m.role != env.Follower || !m.host.fit():
	case m.quiet && !c.followsToTheEnd(g, m):
		problem = "has been quiescent for %v without a leader that its node can reach and that has the same log"
	case !m.quiet && c.forgotten(g, m):
		problem = "has lacked entries for %v, while its leader is quiescent"
	}
	now := c.k.Now()
	if problem == "" {
		m.neglectedAt = 0
		return
	}
	if m.neglectedAt == 0 {
		m.neglectedAt = now
	}
	c.found.Count(OracleQuiescence, 1)
	// The clocks of nodes may run at half speed.
	if limit := 2 * c.unheardNs(); now-m.neglectedAt > limit {
		m.neglectedAt = now
		c.found.Violate(OracleQuiescence, fmt.Sprintf("group %d on node %d "+problem, g.id, m.host.id, time.Duration(limit)))
	}
}

// followsToTheEnd reports whether the node of a follower is connected with the leader of the follower's
// term, and the leader's log ends where the follower's log ends.
func (c *Cluster) followsToTheEnd(g *group, follower *member) bool {
	return slices.ContainsFunc(g.members, func(r *replica) bool {
		m := r.current()
		return m != nil && m.role == env.Leader && m.term == follower.term && m.truth.End == follower.truth.End &&
			r.host.awake() && c.connected(r.host, follower.host)
	})
}

// forgotten reports whether a member lacks entries of a quiescent leader that is connected with it.
func (c *Cluster) forgotten(g *group, follower *member) bool {
	return slices.ContainsFunc(g.members, func(r *replica) bool {
		m := r.current()
		if m == nil || m.role != env.Leader || !m.quiet || m.term < follower.term || m.truth.End <= follower.truth.End ||
			!r.host.fit() || !c.connected(r.host, follower.host) || c.degraded(g) {
			return false
		}
		one, member := r.host.process.node.Replica(g.id).Membership().OnNode(follower.host.id)
		return member && one.ID == follower.id
	})
}

// noteQuiet is called when a replica has become quiescent, has woken, or has ended. If all replicas
// of the group are quiescent now, noteQuiet stores the time in quietNs. Replicas on removed nodes do not count.
func (g *group) noteQuiet(now sim.Time) {
	g.quietNs = 0
	if !slices.ContainsFunc(g.members, func(r *replica) bool { m := r.current(); return !r.host.absent && (m == nil || !m.quiet) }) {
		g.quietNs = now
	}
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
func (c *Cluster) restless() string {
	if idle := c.schedule.Engine.IdleNs; idle == 0 || idle > longestIdle || !c.wholeCore() {
		return ""
	}
	for _, g := range c.groups {
		if g.quietNs > 0 && c.k.Now()-g.quietNs >= settledAfter {
			g.restedNs = c.k.Now()
		}
		used := g.isMetadata || g.coordinates || g.part.MinISR > g.present()
		if !g.deleted && g.unreplicated == nil && !used && g.restedNs < c.wholeNs && !c.movesInVain(g) {
			return fmt.Sprintf("group %d does not become quiescent, although nobody uses it", g.id)
		}
	}
	return ""
}

package judge

import (
	"fmt"
	"slices"
	"time"

	"github.com/lockstep-log/lockstep/checker"
	"github.com/lockstep-log/lockstep/checker/excuse"
	"github.com/lockstep-log/lockstep/engine"
	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/membership"
	"github.com/lockstep-log/lockstep/sim"
	"github.com/lockstep-log/lockstep/sim/cluster/view"
	"github.com/lockstep-log/lockstep/sim/runs"
	"github.com/lockstep-log/lockstep/sim/schedule"
)

// Leaders has the oracles for elections and leases.
type Leaders struct{ *Judge }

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

var (
	electionsTake = excuse.Declare(excuse.Excuse{
		Name: "election-time", Oracles: []string{OracleLeadership}, When: "an election has only just become possible",
		Plus: "the time to notice that the leader is gone, five elections, the timeouts that faults have doubled, " +
			"the time in which nodes get missing replicas, the time in which a fault has delayed a first commit, " +
			"the time in which every majority waits for replicas that store their backlog, " +
			"and the time in which a leader that gives way waits for a successor with a slow disk",
	})
	noElectorate = excuse.Declare(excuse.Excuse{
		Name: "no-electorate", Oracles: []string{OracleLeadership},
		When: "no majority of the voters works, is undamaged, can know that the group exists " +
			"and is connected for frames of any size; " +
			"or the voters have elected an old copy that they cannot recognize",
		Until: "there is such a majority, and no old copy leads",
	})
	firstCommit = excuse.Declare(excuse.Excuse{
		Name: "first-commit", Oracles: []string{OracleLeadership}, When: "a leader was elected, but a majority may need a snapshot first",
		Until: "it commits an entry or is deposed",
	})
)

// judgeLeadership reports a violation if a group has had no working leader for longer than
// leadershipBudget, although an election was possible during that whole time. The time in which a fault delays the
// first commit of an elected leader, or the successor of one that gives way, does not count. Nor does the time in which
// every majority waits for replicas that store their backlog.
func (c *Leaders) judgeLeadership(g *view.Group) {
	if g.Unreplicated != nil || g.Deleted {
		return
	}
	o := c.Outages.of(g)
	task, since := excuse.Task{NowNs: c.Now()}, o.election.since
	switch {
	case o.leading:
		o.budget, o.hindered = 0, 0
		c.late(&o.timer, OracleLeadership, electionsTake, task)
		return
	case c.found.Excuses(OracleLeadership, noElectorate, !o.election.on || since < 0):
		o.budget, o.hindered = 0, c.electionsTried(g)
		o.timer.Reset()
		return
	case c.found.Excuses(OracleLeadership, noElectorate, !c.canCommit(g)):
		o.unknown = c.Now()
		o.timer.Reset()
	}
	since = max(since, o.unknown)
	if since != o.timed {
		o.commitDelay = commitDelay{}
		o.backlog = backlog{}
	}
	elects := c.elects(g)
	waits := (elects || c.awaitsSuccessor(g)) && c.Outages.delayed(g)
	o.commitDelay.look(c.Now(), waits)
	o.backlog.look(c.Now(), !waits && c.needsBacklog(g, &o.backlog))
	if since != o.timed || elects { // a new leader may send a backlog, too, and be lost before it commits
		o.backlog.note(slices.Concat(g.Members, g.Others))
	}
	o.budget = max(o.budget, c.leadershipBudget(g))
	allowed := o.budget + o.commitDelay.total + o.backlog.total
	task.Due = true
	task.Progress = uint64(since)
	task.PlusNs = int64(allowed)
	if began := task; since != o.timed { // the time has begun between two looks
		o.timed, began.NowNs = since, since
		c.late(&o.timer, OracleLeadership, electionsTake, began)
	}
	if c.found.Excuses(OracleLeadership, firstCommit, elects) ||
		!c.late(&o.timer, OracleLeadership, electionsTake, task) {
		return
	}
	c.found.Violate(OracleLeadership, fmt.Sprintf("group %d has had no leader for %v although a majority of its replicas could elect one",
		g.ID, allowed.Round(time.Millisecond)))
}

// commitDelay adds up the time of an outage in which a slowed disk or link has delayed the first commit of an elected
// leader, or its successor. If that leader is lost, the next election must not have less time because of this.
type commitDelay struct {
	looked sim.Time // the time of the last look, or 0 if there was no delay then
	total  time.Duration
}

func (d *commitDelay) look(now sim.Time, delayed bool) {
	if !delayed {
		d.looked = 0
		return
	}
	if d.looked != 0 {
		d.total += time.Duration(now - d.looked)
	}
	d.looked = now
}

// canCommit reports whether a majority knows of a group, and could elect a leader that commits an entry. Votes get
// through a link that loses all large frames, but entries may wait behind such a frame for ever.
func (c *Leaders) canCommit(g *view.Group) bool {
	losesLarge := func(from, to *view.Host) bool {
		l := c.Link(from.Addr(), to.Addr())
		return l.Degraded() && c.Effective(l).LargestBytes > 0
	}
	linked := func(a, b *view.Host) bool { return c.Connected(a, b) && !losesLarge(a, b) && !losesLarge(b, a) }
	return c.Outages.electorate(slices.DeleteFunc(slices.Concat(g.Members, g.Others), c.unheardOf), nil, linked)
}

// electionsTried returns how many terms have begun since the group had a working leader.
func (c *Leaders) electionsTried(g *view.Group) (n uint64) {
	for _, r := range g.Members {
		if m := r.Current(); m != nil && m.Term > c.Outages.of(g).term {
			n = max(n, m.Term-c.Outages.of(g).term)
		}
	}
	return n
}

// doublings returns how often the replicas of a group may have doubled their election timeout. They do so after each
// election that was too slow, up to three times. Only elections that a fault has hindered count: those of the present
// outage, and those of earlier ones if the leaders since then have worked only briefly.
func (c *Leaders) doublings(g *view.Group) uint64 {
	o := c.Outages.of(g)
	return min(o.slowed+min(max(c.electionsTried(g), 1)-1, o.hindered), 3)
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
func (c *Leaders) unheardOf(r *view.Replica) bool {
	h, id := r.Host, r.Group.ID
	if !c.Schedule.Managed || r.Group.IsMetadata || !h.Serves() || h.Process.Node.Replica(id) != nil {
		return false
	}
	s := h.Process.Node.Cluster()
	return s == nil || s.Partition(id) == nil
}

// elects reports whether a group has elected a leader that has not committed an entry of its term
// yet. The first commit can take long if a majority needs a snapshot first, so such a group may
// exceed leadershipBudget. It must still recover within HealNs after the faults.
func (c *Leaders) elects(g *view.Group) bool {
	return slices.ContainsFunc(g.Members, func(r *view.Replica) bool {
		m := r.Current()
		return m != nil && r.Host.Fit() && m.Role == env.Leader && m.Term > c.Outages.of(g).term
	})
}

// awaitsSuccessor reports whether a leader has just given way, and a fault slows down a disk of the group. That leader
// stays out of elections so that a replica with a shorter log can win, but votes may wait behind entries on that disk.
func (c *Leaders) awaitsSuccessor(g *view.Group) bool {
	const abstainTimeouts = 4 // as in package replica
	if g.GaveWay == 0 || time.Duration(c.Now()-g.GaveWay) >= abstainTimeouts*electionTimeout() {
		return false
	}
	return slices.ContainsFunc(g.Members, func(r *view.Replica) bool { return r.Host.Awake() && r.Host.SlowNs() > 0 })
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
func (c *Leaders) leadershipBudget(g *view.Group) time.Duration {
	timeout := 2 * electionTimeout()
	budget := time.Duration(c.Quiescence.unheardNs()) + electionAttempts*(timeout+c.electionTime(g))
	if n := c.doublings(g); n > 0 {
		budget += 3*timeout<<n - timeout // some replicas that have slowed down wait three timeouts
	}
	lacks := func(r *view.Replica) bool { return r.Host.Fit() && r.Host.Process.Node.Replica(g.ID) == nil }
	if !c.Outages.electorate(slices.DeleteFunc(slices.Concat(g.Members, g.Others), lacks), nil, c.Connected) {
		budget += 3 * c.Jobs.lostEvery()
	}
	return budget
}

// electionTime returns how long the messages and writes of one election take at most, if no message
// is lost: a round trip for the pre-votes, one for the votes and one for the first entry. It also
// includes the time in which nodes write the votes and the entry to their disks.
func (c *Leaders) electionTime(g *view.Group) time.Duration {
	slowestLink, slowestDisk := time.Duration(0), time.Duration(0)
	for _, a := range g.Members {
		slowestDisk = max(slowestDisk, time.Duration(a.Host.SlowNs()))
		for _, b := range g.Members {
			if a != b {
				l := c.Effective(c.Link(a.Host.Addr(), b.Host.Addr()))
				slowestLink = max(slowestLink, l.Base+l.Jitter)
			}
		}
	}
	d := &c.Schedule.Disk
	slowestDisk = min(slowestDisk, view.Slowest) + time.Duration(d.WriteNs+d.SyncNs+2*d.JitterNs)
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

var _ = runs.Declare(runs.Subject{Runs: "runs with leases", In: func(s *schedule.Schedule) bool { return s.Engine.LeaseNs > 0 }}, checker.Oracle{
	Name: OracleLeases, About: "from the election of a leader on, no earlier leader of the group holds a lease; while a leader uses its lease, a quorum may elect no other; a voter neither campaigns nor votes during its promise",
	Meaning: "A leader was elected, or could have been, while an older one could still answer reads alone.",
})

// clockUnfit outlasts the error of a clock, which can still affect leases after the clock has become exact again. The
// second is longer than any promise of a voter, even if the voter's clock is slow.
var clockUnfit = excuse.Declare(excuse.Excuse{
	Name: "clock-unfit-for-leases", Oracles: []string{OracleLeases},
	When: "the clock of a member has stood still or has drifted further than leases allow", Until: "it has been exact for a second",
})

var leaseGivenUp = excuse.Declare(excuse.Excuse{
	Name: "lease-given-up", Oracles: []string{OracleLeases}, When: "an operator has let the cluster continue without the old leader's node",
	Until: "its process exits",
})

// JudgeLeases is called when a replica has won an election. It checks that no leader of an earlier
// term holds a lease.
func (c *Leaders) JudgeLeases(g *view.Group, winner *view.Member) {
	if c.Schedule.Engine.LeaseNs == 0 || !c.clocksFitLeases(g) {
		return
	}
	if old := g.Leader; old != nil && old.Host != winner.Host && old.Host.Serves() { // only a former leader can have a lease
		c.found.Count(OracleLeases, 1)
	}
	for _, h := range c.Hosts {
		p := h.Process
		if h == winner.Host || !h.Serves() || c.found.Excuses(OracleLeases, leaseGivenUp, h.GivenUp) {
			continue
		}
		if r := p.Node.Replica(g.ID); r != nil && r.Term() < winner.Term && r.Leased() {
			c.found.Violate(OracleLeases, fmt.Sprintf("group %d: node %d wins the election of term %d while node %d still holds a lease of term %d",
				g.ID, winner.Host.ID, winner.Term, h.ID, r.Term()))
		}
	}
}

// judgeLeaseRead is called when a leader answers a read from its lease.
func (c *Leaders) judgeLeaseRead(m *view.Member, e *env.Event) {
	g := m.Group
	if c.found.Excuses(OracleLeases, leaseGivenUp, m.Host.GivenUp) || !c.clocksFitLeases(g) {
		return
	}
	problem := ""
	switch r := m.Host.Process.Node.Replica(g.ID); {
	case e.Term < g.Elected:
		problem = fmt.Sprintf("group %d: node %d answers a read from its lease of term %d although a leader of term %d was elected",
			g.ID, m.Host.ID, e.Term, g.Elected)
	case !isQuorum(r.Membership(), func(v membership.Member) bool { return v.ID == e.Replica || !c.mayElect(g, v) }):
		problem = fmt.Sprintf("group %d: node %d answers a read from its lease of term %d although no quorum is bound by a promise", g.ID, m.Host.ID, e.Term)
	}
	c.found.Rule(OracleLeases, problem)
}

// mayElect reports whether a voter runs and could help to elect a leader now.
func (c *Leaders) mayElect(g *view.Group, v membership.Member) bool {
	h := c.Hosts[v.Node-1]
	if !h.Serves() || h.Unaware {
		return false
	}
	r := h.Process.Node.Replica(g.ID)
	return r != nil && r.Self() == v.ID && r.Promised() == 0 && h.Status(g.ID).State == engine.StateServing &&
		!c.found.Excuses(OracleLeases, clockUnfit, !h.Clock().Exact(c.Now(), sim.Time(time.Second)))
}

// clocksFitLeases reports whether the clocks of the group's members have recently been as exact as
// leases require.
func (c *Leaders) clocksFitLeases(g *view.Group) bool {
	unfit := func(r *view.Replica) bool { return !r.Host.Clock().Exact(c.Now(), sim.Time(time.Second)) }
	return !c.found.Excuses(OracleLeases, clockUnfit, slices.ContainsFunc(g.Members, unfit))
}

package judge

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/lockstep-log/lockstep/checker"
	"github.com/lockstep-log/lockstep/engine"
	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/metadata"
	"github.com/lockstep-log/lockstep/engine/ship"
	"github.com/lockstep-log/lockstep/internal/sim/schedule"
	"github.com/lockstep-log/lockstep/internal/sim/view"
	"github.com/lockstep-log/lockstep/sim"
)

// OracleDeadlines is the oracle for what the cluster has to do by itself, except for the work on single logs, which
// background.go judges. A task that is stuck reports nothing, so the missing progress is the violation. The time
// counts only while no fault is in force.
const OracleDeadlines = "deadlines"

var _ = checker.Declare(checker.Oracle{
	Name: OracleDeadlines, About: "moves, drains, deletions, replacements of replicas, returns of leaders, clean stops, and checkpoints that free journal files make progress while nothing is wrong",
	Meaning: "The cluster has stopped working on something that it has to do by itself.",
	Unless:  "records are deleted faster than a replica can copy them",
})

// Deadlines is the state of the oracle OracleDeadlines.
type Deadlines struct {
	*Judge
	duties []duty // what the cluster was working on at the last look; empty while a fault is in force
	// steadySince is since when no fault is in force and no node joins or leaves; 0 if one does.
	steadySince sim.Time
	// outrun has the index of the newest snapshot whose records were deleted while a replica fetched it.
	outrun perMember[uint64]
}

// SteadySince returns since when no fault is in force and no node joins or leaves, or 0.
func (c *Deadlines) SteadySince() sim.Time { return c.steadySince }

// NodesChanged is called when a node has joined or left the cluster.
func (c *Deadlines) NodesChanged() { c.steadySince = 0 }

// duty is something that the cluster has to finish by itself.
type duty struct {
	what  string
	state uint64        // changes with each step of the job
	lasts time.Duration // how long a step may take, in addition to Schedule.HealNs
	since sim.Time      // when the state has last changed, or when the last fault ended
}

// judgeDeadlines compares the unfinished duties with those of the last call. It objects to one that has made
// no progress for as long as a cluster may take to recover from everything.
func (c *Deadlines) judgeDeadlines() {
	if c.disturbed() {
		c.duties, c.steadySince = c.duties[:0], 0
		return
	}
	c.steadySince = cmp.Or(c.steadySince, c.Now())
	if c.Healed() {
		return // the whole cluster must recover within HealNs
	}
	now, before := c.Now(), c.duties
	c.duties = nil
	for _, j := range c.unfinished() {
		j.since = now
		if i := slices.IndexFunc(before, func(o duty) bool { return o.what == j.what && o.state == j.state }); i >= 0 {
			j.since = before[i].since
		}
		problem := ""
		if limit := time.Duration(c.Schedule.HealNs) + j.lasts; now-j.since > sim.Time(limit) {
			problem = fmt.Sprintf("%s has made no progress for %v, although nothing was wrong", j.what, limit)
			j.since = now
		}
		c.found.Rule(OracleDeadlines, problem)
		c.duties = append(c.duties, j)
	}
}

// disturbed reports whether a fault is in force, or whether a node does not work as it should.
func (c *Deadlines) disturbed() bool {
	return c.InForce(func(f *schedule.Fault) bool { return schedule.KindOf(f.Kind).Runs != schedule.Managed }) ||
		slices.ContainsFunc(c.Present(), func(h *view.Host) bool { return !h.Fit() || h.GivenUp })
}

// unfinished returns what the cluster must be working on now.
func (c *Deadlines) unfinished() (all []duty) {
	if c.Schedule.Managed {
		all = c.unfinishedChanges()
	}
	for _, g := range c.Groups {
		if g.Deleted || g.Unreplicated != nil || !c.Working(g) {
			continue // the oracle leadership judges groups without a leader
		}
		for _, r := range g.Members {
			m, leader := r.Current(), g.Leader
			switch {
			case m == nil || r.Host.Absent():
			case m.Fenced && !c.Schedule.Beyond:
				all = append(all, duty{what: fmt.Sprintf("the replacement of the replica of group %d on node %d", g.ID, r.Host.ID), state: uint64(r.ID), lasts: c.copyTime(g)})
			case !m.Fenced && r.AppliedIndex() < leader.AppliedIndex():
				all = append(all, duty{what: fmt.Sprintf("the replica of group %d on node %d, which is behind its leader,", g.ID, r.Host.ID), state: sim.Mix(m.Applied, *c.outrun.of(m)), lasts: c.copyTime(g)})
			}
		}
	}
	for _, h := range c.Present() {
		cfg := &c.Journals
		if size := h.Disk().SizeOf(view.JournalDir); size > cfg.RetainBytes+int64(cfg.Spares+spareFiles)*cfg.FileBytes {
			all = append(all, duty{what: fmt.Sprintf("the release of files of node %d's journal", h.ID)})
		}
	}
	return all
}

// noteOutrun is called when a replica could not fetch a snapshot. If the nodes have deleted records of the snapshot
// meanwhile, the replica begins again with a newer one. That is progress: it cannot succeed while the load fills the
// whole retention faster than the replica can copy it.
func (c *Deadlines) noteOutrun(m *view.Member, e *env.Event) {
	if model := c.model(m.Group).Partition; model != nil && strings.Contains(e.Text, ship.ErrGone.Error()) {
		if offered, known := model.At(e.Index); known && offered.Start < model.Start() {
			*c.outrun.of(m) = max(*c.outrun.of(m), e.Index)
		}
	}
}

// spareFiles is how many files a journal may have in addition to those that it keeps for slow followers. The
// node forces checkpoints from four files on.
const spareFiles = 20

// unfinishedChanges returns the changes of the metadata that the nodes have not carried out yet.
func (c *Deadlines) unfinishedChanges() (all []duty) {
	s := c.Latest()
	if s == nil {
		return nil
	}
	for p := range s.Moving() {
		if int(p.Group) > len(c.Groups) {
			continue
		}
		g := c.Groups[p.Group-1]
		state := sim.Mix(p.WishVersion, g.Configured)
		for _, r := range g.Others {
			if m := r.Current(); m != nil {
				state = sim.Mix(state, m.Applied, *c.outrun.of(m))
			}
		}
		all = append(all, duty{what: "the move of group " + strconv.Itoa(int(p.Group)), state: state, lasts: c.copyTime(g)})
	}
	_, stuck := s.Evacuate(1, metadata.None)
	for n, load := range s.Nodes() {
		if n.State == metadata.Draining && load.Held > 0 && len(stuck) == 0 {
			all = append(all, duty{what: fmt.Sprintf("the draining of node %d", n.ID), state: uint64(load.Held) ^ s.Version()<<16})
		}
	}
	for t := range s.Topics() {
		if t.Deleting {
			left := 0
			for p := range s.Partitions(t) {
				left += len(p.Holders())
			}
			all = append(all, duty{what: "the deletion of topic " + t.Name, state: uint64(left)})
			continue
		}
		for p := range s.Partitions(t) {
			if j, away := c.ledElsewhere(p); away {
				all = append(all, j)
			}
			if unreplaced(s, p) != "" {
				all = append(all, duty{what: fmt.Sprintf("the replacement of group %d's replica on a removed node", p.Group), state: p.WishVersion})
			}
		}
	}
	return all
}

// ledElsewhere returns the return of a partition's leadership to its preferred leader as a duty, if another
// node leads. After several returns in vain, nodes wait for minutes, so only the first ones are judged.
func (c *Deadlines) ledElsewhere(p *metadata.Partition) (j duty, away bool) {
	if int(p.Group) > len(c.Groups) {
		return j, false
	}
	g := c.Groups[p.Group-1]
	to := c.awaitedLeader(g, p)
	if to == nil || g.Elections > 3 {
		return j, false
	}
	return duty{what: fmt.Sprintf("the return of group %d to its preferred leader on node %d", g.ID, to.ID), state: g.Term, lasts: 20 * time.Second}, true
}

// awaitedLeader returns the preferred leader of a partition if it could lead, but another node does. Otherwise, and if
// p is nil, it returns nil.
func (c *Deadlines) awaitedLeader(g *view.Group, p *metadata.Partition) *view.Host {
	if p == nil || p.Unreplicated || p.Moving() || g.IsMetadata {
		return nil
	}
	leader, to := g.LeaderHost(), c.Hosts[p.Wish[0]-1]
	if leader == nil || leader == to || !slices.Contains(leader.Status(g.ID).ISR, to.ID) || c.Clocks.clockOff(to) || c.Clocks.clockOff(leader) {
		return nil
	}
	return to
}

// throttledCopies returns how long a node needs to fetch all logs if the schedule limits the speed of that, and otherwise 0.
func (c *Deadlines) throttledCopies() (all sim.Time) {
	for _, g := range c.Groups {
		if c.Schedule.Engine.ShipBytesPerSecond > 0 && !g.Deleted {
			all += sim.Time(c.copyTime(g))
		}
	}
	return all
}

// slowMoves returns how much longer than usual the controller needs to move all partitions if the schedule raises
// LostEvery. A new replica learns its id only when it repeats its request, and only MovesAtOnce partitions move at a time.
func (c *Deadlines) slowMoves() sim.Time {
	usual := engine.DefaultConfig()
	atOnce := cmp.Or(c.Schedule.Limits["MovesAtOnce"], int64(usual.MovesAtOnce))
	rounds := (int64(len(c.Groups)) + atOnce - 1) / atOnce
	return rounds * sim.Time(max(c.Jobs.lostEvery()-usual.LostEvery, 0))
}

// copyTime returns how long it may take to send the files of a group to another node. During an election,
// the files of the last leader count.
func (c *Deadlines) copyTime(g *view.Group) time.Duration {
	bytes, h := int64(0), g.LeaderHost()
	if h == nil && g.Leader != nil {
		h = g.Leader.Host
	}
	if h != nil {
		bytes = h.Disk().SizeOf("groups/" + strconv.FormatUint(uint64(g.ID), 10))
	}
	rate := int64(1 << 20)
	for _, one := range []int64{c.Schedule.Engine.ShipBytesPerSecond, c.Schedule.Network.BytesPerSecond} {
		rate = min(rate, cmp.Or(one, rate))
	}
	return 4 * time.Duration(bytes/max(rate/1000, 1)) * time.Millisecond
}

// SoundStopLimit is how long a clean stop may take on a machine with a good disk.
const SoundStopLimit = 30 * time.Second

// Stopping is called again and again while a process takes long to stop. It reports whether the process may take
// longer. If it may not, and no fault explains the time, that is a violation.
func (c *Deadlines) Stopping(h *view.Host, waited time.Duration) bool {
	switch {
	case !h.Sound():
	case waited < SoundStopLimit:
		return true
	default:
		c.found.Rule(OracleDeadlines, fmt.Sprintf("node %d has not stopped within %v, although nothing is wrong with its machine", h.ID, waited))
	}
	return false
}

// returnsWithin is how long a leader may keep a partition that another node should lead. Leaders wait for 5 s at
// first, and twice as long after each return in vain, six times at most.
const returnsWithin = sim.Time(6 * time.Minute)

// WatchReturns returns a function that reports whether the wait for the preferred leaders is over, because each
// partition has had its own, or because one is late. It returns nil if they need not return: that needs a managed
// cluster, and a majority of right wall clocks, because a node does not get to lead while its clock differs from the others.
func (c *Deadlines) WatchReturns() (over func(*metadata.State) bool) {
	right := slices.DeleteFunc(slices.Clone(c.Present()), c.Clocks.clockOff)
	if !c.Schedule.Managed || 2*len(right) <= len(c.Present()) {
		return nil
	}
	waiting, until := slices.Clone(c.Groups), c.Now()+returnsWithin
	return func(s *metadata.State) bool {
		waiting = slices.DeleteFunc(waiting, func(g *view.Group) bool { return c.awaitedLeader(g, s.Partition(g.ID)) == nil })
		switch {
		case len(waiting) == 0:
			c.found.Rule(OracleDeadlines, "")
		case c.Now() >= until:
			g := waiting[0]
			c.found.Rule(OracleDeadlines, fmt.Sprintf("group %d has not returned to its preferred leader on node %d within %v, although nothing was wrong",
				g.ID, c.awaitedLeader(g, s.Partition(g.ID)).ID, time.Duration(returnsWithin)))
		default:
			return false
		}
		return true
	}
}

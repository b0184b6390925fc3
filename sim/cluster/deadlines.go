package cluster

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

// duty is something that the cluster has to finish by itself.
type duty struct {
	what  string
	state uint64        // changes with each step of the job
	lasts time.Duration // how long a step may take, in addition to Schedule.HealNs
	since sim.Time      // when the state has last changed, or when the last fault ended
}

// judgeDeadlines compares the unfinished duties with those of the last call. It objects to one that has made
// no progress for as long as a cluster may take to recover from everything.
func (c *Cluster) judgeDeadlines() {
	if c.disturbed() {
		c.duties, c.steadySince = c.duties[:0], 0
		return
	}
	c.steadySince = cmp.Or(c.steadySince, c.k.Now())
	if c.healed {
		return // the whole cluster must recover within HealNs
	}
	now, before := c.k.Now(), c.duties
	c.duties = nil
	for _, j := range c.unfinished() {
		j.since = now
		if i := slices.IndexFunc(before, func(o duty) bool { return o.what == j.what && o.state == j.state }); i >= 0 {
			j.since = before[i].since
		}
		problem := ""
		if limit := time.Duration(c.schedule.HealNs) + j.lasts; now-j.since > sim.Time(limit) {
			problem = fmt.Sprintf("%s has made no progress for %v, although nothing was wrong", j.what, limit)
			j.since = now
		}
		c.found.Rule(OracleDeadlines, problem)
		c.duties = append(c.duties, j)
	}
}

// disturbed reports whether a fault is in force, or whether a node does not work as it should.
func (c *Cluster) disturbed() bool {
	return slices.ContainsFunc(c.active, func(a *activeFault) bool { return !a.over && schedule.KindOf(a.fault.Kind).Runs != schedule.Managed }) ||
		slices.ContainsFunc(c.present(), func(h *host) bool { return !h.fit() || h.givenUp })
}

// unfinished returns what the cluster must be working on now.
func (c *Cluster) unfinished() (all []duty) {
	if c.schedule.Managed {
		all = c.unfinishedChanges()
	}
	for _, g := range c.groups {
		if g.deleted || g.unreplicated != nil || !c.working(g) {
			continue // the oracle leadership judges groups without a leader
		}
		for _, r := range g.members {
			m, leader := r.current(), g.leader
			switch {
			case m == nil || r.host.absent:
			case m.fenced && !c.schedule.Beyond:
				all = append(all, duty{what: fmt.Sprintf("the replacement of the replica of group %d on node %d", g.id, r.host.id), state: uint64(r.id), lasts: c.copyTime(g)})
			case !m.fenced && r.applied() < leader.applied():
				all = append(all, duty{what: fmt.Sprintf("the replica of group %d on node %d, which is behind its leader,", g.id, r.host.id), state: sim.Mix(m.applied, m.outrun), lasts: c.copyTime(g)})
			}
		}
	}
	for _, h := range c.present() {
		cfg := &c.journals
		if size := h.disk.SizeOf(journalDir); size > cfg.RetainBytes+int64(cfg.Spares+spareFiles)*cfg.FileBytes {
			all = append(all, duty{what: fmt.Sprintf("the release of files of node %d's journal", h.id)})
		}
	}
	return all
}

// noteOutrun is called when a replica could not fetch a snapshot. If the nodes have deleted records of the snapshot
// meanwhile, the replica begins again with a newer one. That is progress: it cannot succeed while the load fills the
// whole retention faster than the replica can copy it.
func (m *member) noteOutrun(e *env.Event) {
	if model := m.group.model.Partition; model != nil && strings.Contains(e.Text, ship.ErrGone.Error()) {
		if offered, known := model.At(e.Index); known && offered.Start < model.Start() {
			m.outrun = max(m.outrun, e.Index)
		}
	}
}

// spareFiles is how many files a journal may have in addition to those that it keeps for slow followers. The
// node forces checkpoints from four files on.
const spareFiles = 20

// unfinishedChanges returns the changes of the metadata that the nodes have not carried out yet.
func (c *Cluster) unfinishedChanges() (all []duty) {
	s := c.latest()
	if s == nil {
		return nil
	}
	for p := range s.Moving() {
		if int(p.Group) > len(c.groups) {
			continue
		}
		g := c.groups[p.Group-1]
		state := sim.Mix(p.WishVersion, g.configured)
		for _, r := range g.others {
			if m := r.current(); m != nil {
				state = sim.Mix(state, m.applied, m.outrun)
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
func (c *Cluster) ledElsewhere(p *metadata.Partition) (j duty, away bool) {
	if int(p.Group) > len(c.groups) {
		return j, false
	}
	g := c.groups[p.Group-1]
	to := c.awaitedLeader(g, p)
	if to == nil || g.elections > 3 {
		return j, false
	}
	return duty{what: fmt.Sprintf("the return of group %d to its preferred leader on node %d", g.id, to.id), state: g.term, lasts: 20 * time.Second}, true
}

// awaitedLeader returns the preferred leader of a partition if it could lead, but another node does. Otherwise, and if
// p is nil, it returns nil.
func (c *Cluster) awaitedLeader(g *group, p *metadata.Partition) *host {
	if p == nil || p.Unreplicated || p.Moving() || g.isMetadata {
		return nil
	}
	leader, to := g.leaderHost(), c.hosts[p.Wish[0]-1]
	if leader == nil || leader == to || !slices.Contains(leader.status(g.id).ISR, to.id) || to.clockOff() || leader.clockOff() {
		return nil
	}
	return to
}

// clockOff reports whether the wall clock of a host may be so wrong that the node should not lead.
func (h *host) clockOff() bool { return max(h.aheadNs, h.behindNs) > int64(20*time.Second) }

// throttledCopies returns how long a node needs to fetch all logs if the schedule limits the speed of that, and otherwise 0.
func (c *Cluster) throttledCopies() (all sim.Time) {
	for _, g := range c.groups {
		if c.schedule.Engine.ShipBytesPerSecond > 0 && !g.deleted {
			all += sim.Time(c.copyTime(g))
		}
	}
	return all
}

// slowMoves returns how much longer than usual the controller needs to move all partitions if the schedule raises
// LostEvery. A new replica learns its id only when it repeats its request, and only MovesAtOnce partitions move at a time.
func (c *Cluster) slowMoves() sim.Time {
	usual := engine.DefaultConfig()
	atOnce := cmp.Or(c.schedule.Limits["MovesAtOnce"], int64(usual.MovesAtOnce))
	rounds := (int64(len(c.groups)) + atOnce - 1) / atOnce
	return rounds * sim.Time(max(c.lostEvery()-usual.LostEvery, 0))
}

// copyTime returns how long it may take to send the files of a group to another node. During an election,
// the files of the last leader count.
func (c *Cluster) copyTime(g *group) time.Duration {
	bytes, h := int64(0), g.leaderHost()
	if h == nil && g.leader != nil {
		h = g.leader.host
	}
	if h != nil {
		bytes = h.disk.SizeOf("groups/" + strconv.FormatUint(uint64(g.id), 10))
	}
	rate := int64(1 << 20)
	for _, one := range []int64{c.schedule.Engine.ShipBytesPerSecond, c.schedule.Network.BytesPerSecond} {
		rate = min(rate, cmp.Or(one, rate))
	}
	return 4 * time.Duration(bytes/max(rate/1000, 1)) * time.Millisecond
}

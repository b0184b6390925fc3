package judge

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/lockstep-log/lockstep/checker"
	"github.com/lockstep-log/lockstep/checker/excuse"
	"github.com/lockstep-log/lockstep/engine"
	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/metadata"
	"github.com/lockstep-log/lockstep/engine/ship"
	"github.com/lockstep-log/lockstep/sim"
	"github.com/lockstep-log/lockstep/sim/cluster/view"
	"github.com/lockstep-log/lockstep/sim/runs"
	"github.com/lockstep-log/lockstep/sim/schedule"
)

// OracleDeadlines is the oracle for what the cluster has to do by itself, except for the work on single logs, which
// background.go judges. A task that is stuck reports nothing, so the missing progress is the violation. The time
// counts only while no fault is in force, which includes the time after the faults.
const OracleDeadlines = "deadlines"

var (
	_ = runs.Declare(runs.Subject{Runs: "runs that move replicas, delete topics or lose disks", In: func(s *schedule.Schedule) bool {
		return s.Engine.Rebalance || s.Workload.AdminRequestsPerMinute > 0 || runs.HasFault(s, schedule.Reassign, schedule.DrainNode,
			schedule.Decommission, schedule.LoseNode, schedule.GiveUp, schedule.CreateTopic, schedule.LostDisk)
	}}, checker.Oracle{
		Name: OracleDeadlines, About: "moves, drains, deletions of topics and replacements of replicas make progress while nothing is wrong",
		Meaning: "The cluster has stopped working on something that it has to do by itself.",
		Minor:   true,
	})
	oracleCatchingUp = runs.Declare(runs.SubjectOf(checker.ReplicasEqual), checker.Oracle{
		Name: "catching-up", About: "a replica that is behind its leader makes progress while nothing is wrong",
		Meaning: "A replica gets no entries from its leader, or does not apply them.",
		Minor:   true,
	})
	dutyOracles = []string{OracleDeadlines, oracleCatchingUp, oraclePreferred, oracleCheckpoints}
)

var (
	stepTime = excuse.Declare(excuse.Excuse{
		Name: "step-time", Oracles: dutyOracles, When: "the task has only just made its last step", For: 5 * time.Second,
		Plus: "three repetitions of a lost request, the timeout of a snapshot and the time to copy the log, " +
			"the round trips and syncs for the snapshots that replicas fetch, or 40 s for the return of a leader",
	})
	clusterDisturbed = excuse.Declare(excuse.Excuse{
		Name: "cluster-disturbed", Oracles: dutyOracles, When: "a fault is in force, or a node does not work", Until: "all nodes work again",
	})
	dutyWithoutLeader = excuse.Declare(excuse.Excuse{
		Name: "task-without-leader", Oracles: dutyOracles, When: "the task's group or the metadata group has no leader, which `leadership` judges",
		Until: "they have leaders",
	})
	logRepaired = excuse.Declare(excuse.Excuse{
		Name: "log-in-repair", Oracles: []string{oracleCatchingUp},
		When: "the log of the replica opens only after a damaged file is repaired, which `convergence` judges", Until: "it opens or is fenced",
	})
	movesQueued = excuse.Declare(excuse.Excuse{
		Name: "moves-queued", Oracles: []string{OracleDeadlines},
		When: "as many partitions move as may at a time, so that their steps count for the moves that wait", Until: "fewer move",
	})
	snapshotsQueued = excuse.Declare(excuse.Excuse{
		Name: "snapshots-queued", Oracles: []string{OracleDeadlines, oracleCatchingUp},
		When:  "a node has refused a snapshot because it fetches others, whose new pieces then count as steps",
		Until: "the waiting replica applies an entry or a snapshot",
	})
	outrunByRetention = excuse.Declare(excuse.Excuse{
		Name: "outrun-by-retention", Oracles: []string{OracleDeadlines, oracleCatchingUp},
		When: "the records of a snapshot were deleted while a replica fetched it", Until: "the replica starts over with a newer snapshot",
		EngineLimit: true,
	})
)

// Deadlines is the state of the oracles for duties.
type Deadlines struct {
	*Judge
	duties []*watchedDuty // what the cluster has worked on since the last fault
	due    []duty         // reused for the unfinished duties
	// steadySince is since when no fault is in force and no node joins or leaves; 0 if one does.
	steadySince sim.Time
	// outrun has the index of the newest snapshot whose records were deleted while a replica fetched it.
	outrun perMember[uint64]
	// fetchedNs is when a replica of a group was last seen to fetch a snapshot.
	fetchedNs perGroup[sim.Time]
	fetches   perMember[snapshotFetch]
	// pieceNs is when a node was last seen to have fetched new pieces of a snapshot.
	pieceNs perProcess[sim.Time]
	// strayed says that a partition has been led by another node than its preferred one.
	strayed bool
}

// SteadySince returns since when no fault is in force and no node joins or leaves, or 0.
func (c *Deadlines) SteadySince() sim.Time { return c.steadySince }

// NodesChanged is called when a node has joined or left the cluster.
func (c *Deadlines) NodesChanged() { c.steadySince = 0 }

// dutyName identifies something that the cluster has to finish by itself.
type dutyName struct {
	oracle string
	what   string      // a format, in which %[1]d is the id of the group, and %[2]v is `of`
	group  *view.Group // nil if the duty concerns no single group
	of     any         // a node id or the name of a topic
}

func (n *dutyName) String() string {
	var id env.GroupID
	if n.group != nil {
		id = n.group.ID
	}
	return fmt.Sprintf(n.what, id, n.of)
}

// duty is such a task while it is not finished.
type duty struct {
	dutyName
	state   uint64 // changes with each step
	excused bool
}

type watchedDuty struct {
	dutyName
	timer timer
	state uint64        // that of its last step
	plus  time.Duration // the largest stepTime since then; retention may shrink a log while it is copied
}

// Look compares the unfinished duties with those of the last call. It objects to one that has made
// no progress for longer than a step can take. It is called regularly, and when an operator has given the cluster work.
func (c *Deadlines) Look() {
	c.noteFetches()
	disturbed := c.disturbed()
	if c.steadySince = cmp.Or(c.steadySince, c.Now()); disturbed {
		c.steadySince = 0
	}
	if disturbed || c.Healed() && !c.WholeCore() {
		for _, oracle := range dutyOracles {
			c.found.Excuses(oracle, clusterDisturbed, true)
		}
		c.duties = nil
		return
	}
	c.listUnfinished()
	for _, j := range c.due {
		if !slices.ContainsFunc(c.duties, func(w *watchedDuty) bool { return w.dutyName == j.dutyName }) {
			c.duties = append(c.duties, &watchedDuty{dutyName: j.dutyName})
		}
	}
	for _, w := range c.duties {
		c.judgeDuty(w)
	}
}

func (c *Deadlines) judgeDuty(w *watchedDuty) {
	task := excuse.Task{NowNs: c.Now()}
	if i := slices.IndexFunc(c.due, func(j duty) bool { return j.dutyName == w.dutyName }); i >= 0 {
		if c.due[i].excused || c.excused(&w.dutyName) {
			w.timer.Reset()
			return
		}
		if w.state != c.due[i].state || !w.timer.due {
			w.state = c.due[i].state
			w.plus = 0
		}
		w.plus = max(w.plus, c.stepTime(&w.dutyName))
		task = excuse.Task{NowNs: c.Now(), Due: true, Progress: w.state, PlusNs: int64(w.plus)}
	} else if g := w.group; w.timer.due && g != nil && !g.Deleted && c.found.Excuses(w.oracle, dutyWithoutLeader, g.LeaderHost() == nil) {
		w.timer.Reset() // without a leader, nobody can tell whether it has finished
		return
	}
	if c.late(&w.timer, w.oracle, stepTime, task) {
		c.found.Violate(w.oracle, fmt.Sprintf("%v has made no progress for %v, although nothing was wrong", &w.dutyName, w.timer.allowed()))
	}
}

// excused reports whether something else than a fault keeps the cluster from a duty.
func (c *Deadlines) excused(n *dutyName) bool {
	g := n.group
	leaderless := g != nil && g.Unreplicated == nil && !c.Working(g) ||
		c.Schedule.Managed && n.oracle == OracleDeadlines && !c.Working(c.Groups[view.MetadataGroup-1])
	return c.found.Excuses(n.oracle, dutyWithoutLeader, leaderless) ||
		c.found.Excuses(n.oracle, anyDamage, c.Recovery.beyondRepair() && (n.what == replacing || c.Healed()))
}

// stepTime returns the part of the time for a step of a duty that depends on the run.
func (c *Deadlines) stepTime(n *dutyName) time.Duration {
	step := 3*c.Jobs.lostEvery() + c.timeLimit("SnapshotTimeout", engine.DefaultConfig().SnapshotTimeout)
	switch {
	case n.oracle == oraclePreferred:
		return firstReturns
	case n.group != nil:
		return step + c.copyTime(n.group) + c.fetchWaits(c.steadySince)
	case n.what == draining:
		return step + c.fetchWaits(c.steadySince)
	}
	return step
}

// awaited is called if the run would have waited for so long for replicas that are stuck, and for their moves.
func (c *Deadlines) awaited(wait time.Duration) {
	for _, w := range c.duties {
		if (w.oracle == OracleDeadlines || w.oracle == oracleCatchingUp) && w.what != draining {
			c.Judge.awaited(&w.timer, wait)
		}
	}
}

// disturbed reports whether a fault is in force, or whether a node does not work as it should.
func (c *Deadlines) disturbed() bool {
	return c.InForce(func(f *schedule.Fault) bool { return schedule.KindOf(f.Kind).Runs != schedule.Managed }) ||
		slices.ContainsFunc(c.Present(), func(h *view.Host) bool { return !h.Fit() || h.GivenUp })
}

// add lists a duty. An excused one must be listed too, because it would otherwise count as finished in time.
func (c *Deadlines) add(oracle, what string, g *view.Group, of any, state uint64) *duty {
	c.due = append(c.due, duty{dutyName: dutyName{oracle, what, g, of}, state: state})
	return &c.due[len(c.due)-1]
}

// listUnfinished lists what the cluster must be working on now.
func (c *Deadlines) listUnfinished() {
	c.due = c.due[:0]
	if c.Schedule.Managed {
		c.listChanges()
	}
	for _, g := range c.Groups {
		if g.Deleted || g.Unreplicated != nil || g.LeaderHost() == nil {
			continue
		}
		for _, r := range g.Members {
			switch m := r.Current(); {
			case m == nil || r.Host.Absent():
			case m.Fenced:
				c.add(OracleDeadlines, replacing, g, r.Host.ID, uint64(r.ID))
			case m.Applied >= g.Leader.Current().Applied || r.AppliedIndex() >= g.Leader.AppliedIndex(): // the first test is cheaper
			default:
				state := sim.Mix(m.Applied, *c.outrun.of(m), c.fetchSteps(oracleCatchingUp, m))
				d := c.add(oracleCatchingUp, behind, g, r.Host.ID, state)
				d.excused = c.found.Excuses(oracleCatchingUp, logRepaired, r.StillDamaged() && r.Host.Status(g.ID).State == engine.StateRepairing)
			}
		}
	}
	for _, h := range c.Present() {
		if c.Jobs.keepsFiles(h) {
			c.add(oracleCheckpoints, "the release of files of node %[2]v's journal", nil, h.ID, 0)
		}
	}
}

// noteOutrun is called when a replica could not fetch a snapshot. If the nodes have deleted records of the snapshot
// meanwhile, the replica begins again with a newer one. That is progress: it cannot succeed while the load fills the
// whole retention faster than the replica can copy it.
func (c *Deadlines) noteOutrun(m *view.Member, e *env.Event) {
	oracle := OracleDeadlines
	if slices.Contains(m.Group.Members, m.Replica) {
		oracle = oracleCatchingUp
	}
	if model := c.model(m.Group).Partition; model != nil && strings.Contains(e.Text, ship.ErrGone.Error()) {
		if offered, known := model.At(e.Index); known && c.found.Excuses(oracle, outrunByRetention, offered.Start < model.Start()) {
			*c.outrun.of(m) = max(*c.outrun.of(m), e.Index)
		}
	}
}

const (
	// behind describes the one duty of oracleCatchingUp.
	behind = "the replica of group %[1]d on node %[2]v, which is behind its leader,"
	// draining describes the one duty of OracleDeadlines for which the end of a run does not wait.
	draining = "the draining of node %[2]v"
	// replacing describes the one duty that too much damage can make impossible while the group has a leader.
	replacing = "the replacement of the replica of group %[1]d on node %[2]v"
)

// listChanges lists the changes of the metadata that the nodes have not carried out yet.
func (c *Deadlines) listChanges() {
	s := c.Latest()
	if s == nil {
		return
	}
	moves := uint64(0) // only a few partitions move at a time, so each step of a move also brings those closer that wait
	for p := range s.Moving() {
		if int(p.Group) > len(c.Groups) {
			continue
		}
		g := c.Groups[p.Group-1]
		state := sim.Mix(p.TargetsVersion, g.Configured)
		for _, r := range g.Others {
			if m := r.Current(); m != nil {
				state = sim.Mix(state, m.Applied, *c.outrun.of(m), c.fetchSteps(OracleDeadlines, m))
			}
		}
		d := c.add(OracleDeadlines, "the move of group %[1]d", g, nil, state)
		if d.excused = c.found.Excuses(OracleDeadlines, tooFewNodes, lacksNodes(s, p)); !d.excused {
			moves = sim.Mix(moves, state)
		}
	}
	queued := func() uint64 {
		if c.found.Excuses(OracleDeadlines, movesQueued, int64(s.MovingCount()) >= c.movesAtOnce()) {
			return moves
		}
		return 0
	}
	for n, load := range s.Nodes() {
		if n.State != metadata.Draining || load.Held == 0 {
			continue
		}
		// The last replicas of the node may all be moving, and those moves have their own deadlines.
		next, stuck := s.Evacuate(int(c.movesAtOnce()), metadata.None)
		waitsFor := moves
		if next != nil {
			waitsFor = queued()
		}
		d := c.add(OracleDeadlines, draining, nil, n.ID, sim.Mix(uint64(load.Held), s.Version(), waitsFor))
		d.excused = c.found.Excuses(OracleDeadlines, tooFewNodes, len(stuck) > 0)
	}
	for t := range s.Topics() {
		left := 0
		for p := range s.Partitions(t) {
			switch {
			case t.Deleting:
				left += len(p.Holders())
			case int(p.Group) <= len(c.Groups):
				c.listReturn(c.Groups[p.Group-1], p)
				if unreplaced(s, p) != "" {
					c.add(OracleDeadlines, "the replacement of group %[1]d's replica on a removed node",
						c.Groups[p.Group-1], nil, sim.Mix(p.TargetsVersion, queued()))
				}
			}
		}
		if t.Deleting {
			c.add(OracleDeadlines, "the deletion of topic %[2]v", nil, t.Name, uint64(left))
		}
	}
}

// movesAtOnce returns how many partitions the controller moves at a time.
func (c *Deadlines) movesAtOnce() int64 {
	return cmp.Or(c.Schedule.Limits["MovesAtOnce"], int64(engine.DefaultConfig().MovesAtOnce))
}

// usualMove is about how long the move of a small partition takes with the default settings. Most of it is spent
// waiting for requests that are repeated every second.
const usualMove = 3 * time.Second

// slowMoves returns how much longer than usual the controller needs to move all partitions if the schedule raises
// LostEvery or lowers MovesAtOnce. A new replica learns its id only when it repeats its request, and only MovesAtOnce
// partitions move at a time.
func (c *Deadlines) slowMoves() sim.Time {
	usual := engine.DefaultConfig()
	roundsOf := func(atOnce int64) int64 { return (int64(len(c.Groups)) + atOnce - 1) / atOnce }
	rounds := roundsOf(c.movesAtOnce())
	additional := max(rounds-roundsOf(int64(usual.MovesAtOnce)), 0)
	return rounds*sim.Time(max(c.Jobs.lostEvery()-usual.LostEvery, 0)) + additional*sim.Time(usualMove)
}

package judge

import (
	"fmt"
	"slices"
	"time"

	"github.com/lockstep-log/lockstep/checker"
	"github.com/lockstep-log/lockstep/checker/excuse"
	"github.com/lockstep-log/lockstep/engine/metadata"
	"github.com/lockstep-log/lockstep/sim/cluster/view"
	"github.com/lockstep-log/lockstep/sim/runs"
	"github.com/lockstep-log/lockstep/sim/schedule"
)

// oraclePreferred is the oracle for the return of partitions to their preferred leaders.
var oraclePreferred = runs.Declare(runs.Subject{Runs: "runs of a managed cluster with replicas and faults", In: func(s *schedule.Schedule) bool {
	return s.Managed && s.Replication > 1 && len(s.Faults) > 0
}}, checker.Oracle{
	Name: "preferred-leaders", About: "a partition returns to its preferred leader when that is in sync",
	Meaning: "Some nodes keep leading the partitions of others, so the load stays uneven.",
	Minor:   true,
})

// firstReturns is how long a leader may keep a partition of another node that has had few elections. Leaders wait for 5 s at
// first, and twice as long after each return in vain, six times at most.
const firstReturns = 40 * time.Second

var (
	returnTime = excuse.Declare(excuse.Excuse{
		Name: "returns-in-vain", Oracles: []string{oraclePreferred},
		When: "the last phase has only just begun to wait for a leader, which may have tried in vain before", For: 6 * time.Minute,
		EngineLimit: true,
	})
	returnUnwatched = excuse.Declare(excuse.Excuse{
		Name: "late-return", Oracles: []string{oraclePreferred},
		When:  "the partition has had more than three leaders, or the faults are over",
		Until: "the last phase waits for the leaders, which it does in runs with chores or a restart",
	})
	linksMend = excuse.Declare(excuse.Excuse{
		Name: "links-mend", Oracles: []string{oraclePreferred},
		When: "the last fault has only just ended, and the preferred leader pauses because its links have failed; " +
			"the pause of 10 s doubles with each relapse, four times at most",
		For: 160 * time.Second, EngineLimit: true,
	})
	leaderClockOff = excuse.Declare(excuse.Excuse{
		Name: "leader-clock-off", Oracles: []string{oraclePreferred},
		When:        "the wall clock of the leader, of the preferred leader or of half of the nodes has been wrong by more than 20 s",
		Until:       "it has been right for 30 s; for half of the nodes, " + excuse.EndOfRun,
		EngineLimit: true,
	})
)

// listReturn lists the return of a partition's leadership to its preferred leader as a duty, if another
// node leads. After several returns in vain, nodes wait for minutes, so WatchReturns judges the later ones.
func (c *Deadlines) listReturn(g *view.Group, p *metadata.Partition) {
	to, excused := c.awaitedLeader(g, p)
	if to == nil {
		return
	}
	c.strayed = c.strayed || !excused
	d := c.add(oraclePreferred, "the return of group %[1]d to its preferred leader on node %[2]v", g, to.ID, g.Term)
	d.excused = excused || c.found.Excuses(oraclePreferred, returnUnwatched, g.Elections > 3 || c.Healed()) ||
		(to.RunsNode() && to.Process.Node.FlapDamped() &&
			c.found.Allows(oraclePreferred, linksMend, c.Now()-c.steadySince, 0))
}

// awaitedLeader returns the preferred leader of a partition if it could lead, but another node does. Otherwise, and if
// p is nil, it returns nil. It also reports whether a wrong clock excuses the leader.
func (c *Deadlines) awaitedLeader(g *view.Group, p *metadata.Partition) (to *view.Host, excused bool) {
	if p == nil || p.Unreplicated || p.Moving() || g.IsMetadata {
		return nil, false
	}
	leader := g.LeaderHost()
	to = c.Hosts[p.Targets[0]-1]
	if leader == nil || leader == to || !slices.Contains(leader.Status(g.ID).ISR, to.ID) {
		return nil, false
	}
	return to, c.found.Excuses(oraclePreferred, leaderClockOff, c.Clocks.stillOff(to) || c.Clocks.stillOff(leader))
}

// WatchReturns returns a function that reports whether the wait for the preferred leaders is over, because each
// partition has had its own, or because one is late. It returns nil if they need not return: that needs a managed
// cluster, and a majority of right wall clocks, because a node does not get to lead while its clock differs from the others.
func (c *Deadlines) WatchReturns() (over func(*metadata.State) bool) {
	if !c.Schedule.Managed || c.found.Excuses(oraclePreferred, leaderClockOff, c.Clocks.halfWereOff()) {
		return nil
	}
	waiting, until := slices.Clone(c.Groups), c.Now()+returnTime.Limit(0)
	return func(s *metadata.State) bool {
		waiting = slices.DeleteFunc(waiting, func(g *view.Group) bool {
			to, excused := c.awaitedLeader(g, s.Partition(g.ID))
			return to == nil || excused
		})
		switch {
		case len(waiting) > 0 && c.Now() < until:
			return false
		case len(waiting) > 0:
			g := waiting[0]
			c.found.Rule(oraclePreferred, fmt.Sprintf("group %d has not returned to its preferred leader on node %d within %v, although nothing was wrong",
				g.ID, s.Partition(g.ID).Targets[0], returnTime.For))
			c.Recovery.Stuck(fmt.Sprintf("group %d keeps its leader beyond the longest pause between returns", g.ID),
				returnTime.Limit(0))
		case c.strayed:
			c.found.Count(oraclePreferred, 1)
		}
		return true
	}
}

// ReturnMissed reports whether a partition has returned to its preferred leader too late, or not yet.
func (c *Deadlines) ReturnMissed() bool {
	return slices.ContainsFunc(c.found.Violations(), func(v checker.Violation) bool {
		return v.Oracle == oraclePreferred
	})
}

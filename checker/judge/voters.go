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
)

// Voters has the oracles for changes of a group's members.
type Voters struct {
	*Judge
	apart [][]sim.Time // for each pair of hosts, since when they cannot exchange messages; 0 if they can
	kept  perMember[keptVoter]
}

// keptVoter is what judgeDropped has found out about a replica.
type keptVoter struct {
	dropped   bool     // the node has no replica of the group any more, which was reported
	countedNs sim.Time // the change of members for which a check was counted last
}

var (
	votersJustSilent = excuse.Declare(excuse.Excuse{
		Name: "voters-just-silent", Oracles: []string{checker.Membership}, When: "a leader proposes voters that it could reach a moment ago",
		For: 2 * toleranceBase, Plus: "the lag that the in-sync set allows, or the time to notice that a node is gone, and some round trips and commits",
	})
	silenceUnmeasured = excuse.Declare(excuse.Excuse{
		Name: "silence-unmeasured", Oracles: []string{checker.Membership},
		When: "the leader's clock has stood still, or the time of its proposal is not known any more", Until: "another node leads",
	})
	removedInTurmoil = excuse.Declare(excuse.Excuse{
		Name: "removed-during-faults", Oracles: []string{checker.Membership},
		When: "a working node is removed as a lost one while faults may hide it", Until: "the cluster is steady again",
	})
)

func newVoters(c *Judge) *Voters {
	v := &Voters{Judge: c}
	for range c.Hosts {
		v.apart = append(v.apart, make([]sim.Time, len(c.Hosts)))
	}
	return v
}

// lookAtReach records since when nodes cannot exchange messages.
func (c *Voters) lookAtReach() {
	now := c.Now()
	talks := func(h *view.Host) bool { return h.Awake() || h.HandsOver() }
	for _, a := range c.Hosts {
		for i, b := range c.Hosts {
			switch {
			case talks(a) && talks(b) && c.Connected(a, b):
				c.apart[a.ID-1][i] = 0
			case c.apart[a.ID-1][i] == 0:
				c.apart[a.ID-1][i] = now
			}
		}
	}
}

// judgeVoters is called when a leader uses new members. It objects if most of the new voters could not be
// reached for long when the leader proposed them: the group could then commit nothing, not even a change
// to other voters, until they are back. A leader has no choice about a change that an earlier one has proposed.
func (c *Voters) judgeVoters(m *view.Member, e *env.Event) {
	own := m.Role == env.Leader && m.OwnFirst != 0 && e.Index >= m.OwnFirst
	if !own || slices.Equal(m.Voters[0], e.Voters) || c.found.Excuses(checker.Membership, givenUp, m.Host.GivenUp) {
		return
	}
	plus := max(m.Group.LagNs, c.Schedule.Engine.ISRLagNs, c.Quiescence.unheardNs()) + 2*(c.InSync.tolerance()-int64(toleranceBase))
	proposed, known := m.Truth.Appended(m.Host.Instant(), e.Index)
	if c.found.Excuses(checker.Membership, silenceUnmeasured, !known || m.Host.Clock().Still() || m.Host.Clock().WallLost() > 0) {
		return
	}
	c.lookAtReach() // a leader may change the voters as soon as the others are back
	var silent []env.NodeID
	for _, r := range slices.Concat(m.Group.Members, m.Group.Others) {
		if !slices.Contains(e.Voters, r.ID) || r.Host == m.Host {
			continue
		}
		if since := c.apart[m.Host.ID-1][r.Host.ID-1]; since != 0 && !c.found.Allows(checker.Membership, votersJustSilent, proposed.True-since, plus) {
			silent = append(silent, r.Host.ID)
		}
	}
	problem := ""
	if 2*len(silent) >= len(e.Voters) {
		problem = fmt.Sprintf("group %d: node %d makes replicas %v the voters, although it has not reached nodes %v for %v",
			m.Group.ID, m.Host.ID, e.Voters, silent, time.Duration(votersJustSilent.Limit(plus)))
	}
	c.found.Rule(checker.Membership, problem)
}

// judgeDropped objects if a node has dropped a replica that its group still counts as a voter. Nobody else
// knows what this replica has promised.
func (c *Voters) judgeDropped(g *view.Group) {
	if g.Unreplicated != nil || g.Deleted || c.found.Excuses(checker.Membership, membersChange, g.Joint) {
		return
	}
	for _, r := range g.Members {
		m := r.Current()
		if m == nil || m.Applied == 0 || m.Fenced || !r.Host.Awake() {
			continue
		}
		// Nodes drop replicas because of changes of members. So the looks after each change are one check.
		k, gone := c.kept.of(m), r.Host.Process.Node.Replica(g.ID) == nil
		if k.dropped || !gone && k.countedNs == g.MembersChangedNs {
			continue
		}
		k.countedNs = g.MembersChangedNs
		if c.found.Excuses(checker.Membership, givenUp, r.Host.GivenUp) || c.found.Excuses(checker.Membership, dataDamaged, r.Host.Damage.LastsAnywhere()) {
			continue
		}
		problem := ""
		if k.dropped = gone; gone {
			problem = fmt.Sprintf("group %d: node %d has dropped replica %d, which is still a voter", g.ID, r.Host.ID, r.ID)
		}
		c.found.Rule(checker.Membership, problem)
	}
}

// RemovedAsLost is called when the cluster has removed a node as a lost one, although it runs. `steady` is what
// Deadlines.SteadySince returned when an operator asked for that.
func (c *Voters) RemovedAsLost(h *view.Host, steady sim.Time) {
	if !c.found.Excuses(checker.Membership, removedInTurmoil, steady == 0 || steady != c.Deadlines.steadySince) {
		c.found.Rule(checker.Membership, fmt.Sprintf("node %d was removed as a lost node, although it works", h.ID))
	}
}

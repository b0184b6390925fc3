package cluster

import (
	"fmt"
	"slices"
	"time"

	"github.com/lockstep-log/lockstep/checker"
	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/sim"
)

// lookAtReach records since when nodes cannot exchange messages.
func (c *Cluster) lookAtReach() {
	now := c.k.Now()
	for _, a := range c.hosts {
		if len(a.apart) != len(c.hosts) {
			a.apart = make([]sim.Time, len(c.hosts))
		}
		for i, b := range c.hosts {
			switch {
			case a.awake() && b.awake() && c.connected(a, b):
				a.apart[i] = 0
			case a.apart[i] == 0:
				a.apart[i] = now
			}
		}
	}
}

// judgeVoters is called when a leader uses new members. It objects if most of the new voters could not be
// reached for long when the leader proposed them: the group could then commit nothing, not even a change
// to other voters, until they are back.
func (c *Cluster) judgeVoters(m *member, e *env.Event) {
	if m.role != env.Leader || e.Index == 0 || m.host.givenUp || slices.Equal(m.voters[0], e.Voters) {
		return
	}
	limit := max(m.group.lagNs, c.schedule.Engine.ISRLagNs, c.unheardNs()) + 2*c.tolerance()
	proposed, known := m.truth.Appended(m.host.instant(), e.Index)
	if !known || m.host.clock.still || m.host.clock.wallLost > 0 {
		return // a clock that has stood still does not show how long the others were silent
	}
	c.lookAtReach() // a leader may change the voters as soon as the others are back
	var silent []env.NodeID
	for _, r := range slices.Concat(m.group.members, m.group.others) {
		if !slices.Contains(e.Voters, r.id) || r.host == m.host {
			continue
		}
		if since := m.host.apart[r.host.id-1]; since != 0 && since < proposed.True-limit {
			silent = append(silent, r.host.id)
		}
	}
	problem := ""
	if 2*len(silent) >= len(e.Voters) {
		problem = fmt.Sprintf("group %d: node %d makes replicas %v the voters, although it has not reached nodes %v for %v",
			m.group.id, m.host.id, e.Voters, silent, time.Duration(limit))
	}
	c.found.Rule(checker.Membership, problem)
}

// judgeDropped objects if a node has dropped a replica that its group still counts as a voter. Nobody else
// knows what this replica has promised.
func (c *Cluster) judgeDropped(g *group) {
	if g.unreplicated != nil || g.deleted || g.joint {
		return
	}
	for _, r := range g.members {
		m := r.current()
		if m == nil || m.applied == 0 || m.fenced || m.dropped || !r.host.awake() || r.host.givenUp || r.host.damage.any() {
			continue
		}
		problem := ""
		if m.dropped = r.host.process.node.Replica(g.id) == nil; m.dropped {
			problem = fmt.Sprintf("group %d: node %d has dropped replica %d, which is still a voter", g.id, r.host.id, r.id)
		}
		c.found.Rule(checker.Membership, problem)
	}
}

package cluster

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/lockstep-log/lockstep/checker"
	"github.com/lockstep-log/lockstep/engine/journal"
	"github.com/lockstep-log/lockstep/sim"
)

// oracleReadiness is the oracle for engine.Node.CatchingUp. The oracle convergence demands that every node is
// ready in the end.
var oracleReadiness = checker.Declare(checker.Oracle{
	Name: "readiness", About: "a node that has started is ready only when its replicas have caught up and vote, and then stays ready",
	Meaning: "A rolling restart would go on too early, or the loss of one node would take clients away from the others.",
	Unless:  "the group of the replica has lacked a working leader or was disturbed since the start",
})

// readiness is what the oracle knows about a process.
type readiness struct {
	since sim.Time // when the process was first seen to serve; 0 before
	ready bool
	owed  []owed
}

// owed is an entry that was committed when a process began, in a group that has worked since the process serves.
type owed struct {
	group *group
	index uint64
}

// votesWithin is how soon a node must not give up waiting for the vote of a replica that has caught up.
const votesWithin = sim.Time(20 * time.Second)

// committed returns what a process must have before it is ready, if it begins now.
func (c *Cluster) committed(h *host) (all []owed) {
	for _, g := range c.groups {
		if placedOn(g, h) && c.working(g) {
			all = append(all, owed{g, g.leader.current().commit})
		}
	}
	return all
}

// placedOn reports whether a host should have a replica of a replicated partition.
func placedOn(g *group, h *host) bool {
	if g.deleted || g.isMetadata || g.unreplicated != nil {
		return false
	}
	return slices.Contains(g.targets, h) || !h.c.schedule.Managed && slices.ContainsFunc(g.members, func(r *replica) bool { return r.host == h })
}

// judgeReadiness is called regularly for each host.
func (c *Cluster) judgeReadiness(h *host) {
	if !h.serves() || h.process.node == nil {
		return
	}
	r, why := &h.process.readiness, h.process.node.CatchingUp()
	if r.ready {
		if why != "" {
			c.found.Rule(oracleReadiness, fmt.Sprintf("node %d was ready, and now says: %s", h.id, why))
			r.ready = false
		}
		return
	}
	if r.since == 0 {
		r.since = c.k.Now()
	}
	r.owed = slices.DeleteFunc(r.owed, func(o owed) bool { return !c.canCatchUp(h, o.group) })
	if why != "" { // a replica that has caught up may be damaged or replaced afterwards
		before := len(r.owed)
		if r.owed = slices.DeleteFunc(r.owed, func(o owed) bool { return c.lags(h, o) == "" }); len(r.owed) < before {
			c.found.Rule(oracleReadiness, "")
		}
	}
	if r.ready = why == ""; r.ready {
		for _, o := range r.owed {
			if lost := h.status(o.group.id).Fenced; lost == "" || strings.Contains(lost, journal.ErrBlank.Error()) {
				c.found.Rule(oracleReadiness, c.lags(h, o))
			}
		}
		r.owed = nil
	}
}

// canCatchUp reports whether a host should have a replica of a partition, and nothing keeps it from catching up.
func (c *Cluster) canCatchUp(h *host, g *group) bool {
	return placedOn(g, h) && c.working(g) && !c.degraded(g) && h.fit() && !h.degraded() && c.connected(h, g.leader.host)
}

// lags returns what the replica on a ready node lacks, or "".
func (c *Cluster) lags(h *host, o owed) string {
	s, soon := h.status(o.group.id), c.k.Now()-h.process.readiness.since < votesWithin
	if s.Applied < o.index {
		return fmt.Sprintf("node %d is ready, but its replica of group %d has applied entry %d, and entry %d was committed at its start", h.id, o.group.id, s.Applied, o.index)
	}
	if s.Learner && soon {
		return fmt.Sprintf("node %d is ready, but its replica of group %d has no vote yet", h.id, o.group.id)
	}
	return ""
}

// unready returns for what a node still waits although all nodes were healed, or "".
func (c *Cluster) unready() string {
	for _, h := range c.core {
		if why := h.process.node.CatchingUp(); why != "" && c.wholeCore() {
			return fmt.Sprintf("node %d is not ready: %s", h.id, why)
		}
	}
	return ""
}

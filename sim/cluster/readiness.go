package cluster

import (
	"fmt"
	"slices"
	"time"

	"github.com/lockstep-log/lockstep/checker"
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

// owed is an entry that was committed when a process began to serve, in a group that has worked since then.
type owed struct {
	group *group
	index uint64
}

// votesWithin is how soon a node must not give up waiting for the vote of a replica that has caught up.
const votesWithin = sim.Time(20 * time.Second)

// judgeReadiness is called regularly for each host.
func (c *Cluster) judgeReadiness(h *host) {
	if !h.serves() || h.process.node == nil {
		return
	}
	r, why := &h.process.readiness, h.process.node.CatchingUp()
	if r.ready {
		if why != "" {
			c.rule(oracleReadiness, fmt.Sprintf("node %d was ready, and now says: %s", h.id, why))
			r.ready = false
		}
		return
	}
	if r.since == 0 {
		r.since = c.k.Now()
		for _, g := range c.groups {
			if why != "" && c.canCatchUp(h, g) {
				r.owed = append(r.owed, owed{g, g.leader.current().commit})
			}
		}
	}
	r.owed = slices.DeleteFunc(r.owed, func(o owed) bool { return !c.canCatchUp(h, o.group) })
	if r.ready = why == ""; r.ready {
		for _, o := range r.owed {
			c.rule(oracleReadiness, c.lags(h, o))
		}
		r.owed = nil
	}
}

// canCatchUp reports whether a host should have a replica of a partition, and nothing keeps it from catching up.
func (c *Cluster) canCatchUp(h *host, g *group) bool {
	if g.deleted || g.isMetadata || g.unreplicated != nil || !c.working(g) || c.degraded(g) || !h.fit() || h.degraded() {
		return false
	}
	placed := slices.Contains(g.targets, h) || !c.schedule.Managed && slices.ContainsFunc(g.members, func(r *replica) bool { return r.host == h })
	return placed && c.connected(h, g.leader.host) && !h.damage.any()
}

// lags returns what the replica on a ready node lacks, or "".
func (c *Cluster) lags(h *host, o owed) string {
	s, soon := h.status(o.group.id), c.k.Now()-h.process.readiness.since < votesWithin
	// The node may have asked for its index up to one sample before the commit index was noted.
	if s.Applied < o.index && !slices.Contains(o.group.leader.host.status(o.group.id).ISR, h.id) {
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

package judge

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/lockstep-log/lockstep/checker"
	"github.com/lockstep-log/lockstep/checker/excuse"
	"github.com/lockstep-log/lockstep/engine"
	"github.com/lockstep-log/lockstep/engine/journal"
	"github.com/lockstep-log/lockstep/engine/readiness"
	"github.com/lockstep-log/lockstep/sim"
	"github.com/lockstep-log/lockstep/sim/cluster/view"
	"github.com/lockstep-log/lockstep/sim/runs"
)

// oracleReadiness is the oracle for package readiness. The oracle convergence demands that every node is
// ready in the end.
var oracleReadiness = runs.Declare(runs.SubjectOf(checker.RecoveredState), checker.Oracle{
	Name: "readiness",
	About: "a node that has started is ready only when its replicas have caught up and vote, " +
		"and then stays ready and keeps its Kafka port open",
	Meaning: "A rolling restart would go on too early, or the loss of one node would take clients away from the others.",
	Minor:   true,
})

var (
	cannotCatchUp = excuse.Declare(excuse.Excuse{
		Name: "cannot-catch-up", Oracles: []string{oracleReadiness},
		When:  "the group of the replica has lacked a working leader or was disturbed since the node's start, or the replica is fenced",
		Until: "the node starts again",
	})
	voteNotAwaited = excuse.Declare(excuse.Excuse{
		Name: "vote-not-awaited", Oracles: []string{oracleReadiness},
		When: "a replica has caught up, but has no vote 20 s after its node began to serve", Until: "the node starts again",
		EngineLimit: true,
	})
)

// Readiness is the state of the oracle readiness.
type Readiness struct {
	*Judge
	processes perProcess[startup]
}

// startup is what the oracle knows about a process.
type startup struct {
	since sim.Time // when the process was first seen to serve; 0 before
	ready bool
	open  bool // its port for Kafka clients
	owed  []owed
}

// owed is an entry that was committed when a process began, in a group that has worked since the process serves.
type owed struct {
	group          *view.Group
	index          uint64
	targetsVersion uint64 // the version of the placement that gave the node a replica
}

// Begins is called when a process begins. It notes what the process must have before it is ready.
func (c *Readiness) Begins(p *view.Process) {
	r := c.processes.of(p)
	for _, g := range c.Groups {
		if placedOn(g, p.Host) && !c.found.Excuses(oracleReadiness, cannotCatchUp, !c.Working(g)) {
			r.owed = append(r.owed, owed{g, g.Leader.Current().Commit, g.TargetsVersion})
		}
	}
}

// metadataApplied is called when a node has applied an entry of the metadata. The node stops waiting for a replica
// that moves away, even if it moves back before the next regular look.
func (c *Readiness) metadataApplied(p *view.Process) {
	r := c.processes.of(p)
	if len(r.owed) == 0 || p.Node == nil || p.Node.Cluster() == nil {
		return
	}
	r.owed = slices.DeleteFunc(r.owed, func(o owed) bool {
		placed := p.Node.Cluster().Partition(o.group.ID)
		return placed != nil && placed.TargetsVersion > o.targetsVersion && !slices.Contains(placed.Targets, p.Host.ID)
	})
}

// placedOn reports whether a host should have a replica of a replicated partition.
func placedOn(g *view.Group, h *view.Host) bool {
	if g.Deleted || g.IsMetadata || g.Unreplicated != nil {
		return false
	}
	return slices.Contains(g.Targets, h) || !h.Cluster.Schedule.Managed && slices.ContainsFunc(g.Members, func(r *view.Replica) bool { return r.Host == h })
}

// judgeReadiness is called regularly for each host.
func (c *Readiness) judgeReadiness(h *view.Host) {
	if !h.Serves() || h.Process.Node == nil {
		return
	}
	c.judgePort(h)
	r, why := c.processes.of(h.Process), h.Process.Node.CatchingUp()
	if r.ready {
		if why != "" {
			c.found.Rule(oracleReadiness, fmt.Sprintf("node %d was ready, and now says: %s", h.ID, why))
			r.ready = false
		}
		return
	}
	if r.since == 0 {
		r.since = c.Now()
	}
	r.owed = slices.DeleteFunc(r.owed, func(o owed) bool {
		return !placedOn(o.group, h) || c.found.Excuses(oracleReadiness, cannotCatchUp, !c.canCatchUp(h, o.group))
	})
	if why != "" { // a replica that has caught up may be damaged or replaced afterwards
		before := len(r.owed)
		if r.owed = slices.DeleteFunc(r.owed, func(o owed) bool { return c.lags(h, o) == "" }); len(r.owed) < before {
			c.found.Rule(oracleReadiness, "")
		}
	}
	if r.ready = why == ""; r.ready {
		for _, o := range r.owed {
			s := h.Status(o.group.ID)
			blank := strings.Contains(s.Fenced, journal.ErrBlank.Error())
			lost := s.Fenced != "" && s.State != engine.StateDiffers && !blank
			if !c.found.Excuses(oracleReadiness, cannotCatchUp, lost) {
				c.found.Rule(oracleReadiness, c.lags(h, o))
			}
		}
		r.owed = nil
	}
}

// judgePort checks that a node keeps its Kafka port open until it ends or leaves the cluster. Clients need even a node
// that is cut off or has a full disk, to read from it or to be sent elsewhere.
func (c *Readiness) judgePort(h *view.Host) {
	r := c.processes.of(h.Process)
	open := h.Process.Node.KnowsCluster()
	closed := r.open && !open
	r.open = open
	if !closed {
		return
	}
	if state := h.Process.Node.State(); state < readiness.Removed {
		c.found.Rule(oracleReadiness, fmt.Sprintf("node %d has closed its Kafka port in the state %q", h.ID, state))
	}
}

// canCatchUp reports whether nothing keeps the replica of a partition on a host from catching up.
func (c *Readiness) canCatchUp(h *view.Host, g *view.Group) bool {
	return c.Working(g) && !c.degraded(g) && h.Fit() && !h.Degraded() && c.Connected(h, g.Leader.Host)
}

// lags returns what the replica on a ready node lacks, or "".
func (c *Readiness) lags(h *view.Host, o owed) string {
	s, serves := h.Status(o.group.ID), time.Duration(c.Now()-c.processes.of(h.Process).since)
	if s.Applied < o.index {
		return fmt.Sprintf("node %d is ready, but its replica of group %d has applied entry %d, and entry %d was committed at its start", h.ID, o.group.ID, s.Applied, o.index)
	}
	if s.Learner && !c.found.Excuses(oracleReadiness, voteNotAwaited, serves >= 20*time.Second) {
		return fmt.Sprintf("node %d is ready, but its replica of group %d has no vote yet", h.ID, o.group.ID)
	}
	return ""
}

// unready returns for what a node still waits although all nodes were healed, or "".
func (c *Readiness) unready() string {
	for _, h := range c.Core() {
		if why := h.Process.Node.CatchingUp(); why != "" {
			return fmt.Sprintf("node %d is not ready: %s", h.ID, why)
		}
	}
	return ""
}

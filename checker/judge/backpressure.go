package judge

import (
	"fmt"
	"slices"
	"time"

	"github.com/lockstep-log/lockstep/checker"
	"github.com/lockstep-log/lockstep/checker/excuse"
	"github.com/lockstep-log/lockstep/engine"
	"github.com/lockstep-log/lockstep/sim"
	"github.com/lockstep-log/lockstep/sim/cluster/clients"
	"github.com/lockstep-log/lockstep/sim/cluster/probes"
	"github.com/lockstep-log/lockstep/sim/cluster/view"
	"github.com/lockstep-log/lockstep/sim/runs"
	"github.com/lockstep-log/lockstep/sim/schedule"
)

var oracleBackpressure = runs.Declare(runs.Subject{Runs: "runs with a quiet topic", In: func(s *schedule.Schedule) bool { return s.Workload.QuietTopic }}, checker.Oracle{
	Name:    "backpressure",
	About:   "overload only slows its producers down: waiting entries stay within their limit, leaders stay, and a quiet topic is answered within a second",
	Meaning: "Producers that send more than the cluster takes have cost a node too much memory or a leadership, or have held up another topic.",
})

var groupDisturbed = excuse.Declare(excuse.Excuse{
	Name: "group-disturbed", Oracles: []string{oracleBackpressure}, For: 2 * time.Second,
	When: "the group has had no leader yet, a pause or a slow disk has affected its leader or too many of its followers, or the run has had another kind of fault; memory is judged nevertheless",
})

// quietLimit is how long a batch for the quiet topic may take.
const quietLimit = time.Second

// Backpressure is the oracle for what an overload must not do.
type Backpressure struct {
	*Judge
	groups perGroup[loadedGroup]
}

// loadedGroup is what Backpressure saw of a group at the last sample.
type loadedGroup struct {
	leader      *view.Host // the last one that it had
	term        uint64     // 0 while it has none
	disturbedNs sim.Time
}

func (c *Backpressure) sample() {
	if !c.Schedule.Workload.QuietTopic || c.Healed() {
		return
	}
	for _, h := range c.Hosts {
		if h.Serves() {
			c.judgeMemory(h)
		}
	}
	for _, g := range c.Groups {
		c.judgeLeader(g)
	}
}

// judgeMemory checks the entries that wait for a node's disk or for their commit. A node refuses proposals only after
// these have exceeded the limit, so there may be one more batch.
func (c *Backpressure) judgeMemory(h *view.Host) {
	bounds := h.Process.Node.Bounds()
	bound := func(name string) engine.Bound {
		return bounds[slices.IndexFunc(bounds, func(b engine.Bound) bool { return b.Name == name })]
	}
	if bounds == nil {
		return
	}
	window, pending, problem := bound("ProduceWindowBytes"), bound("Journal.PendingBytes"), ""
	c.probes.ReachIf(window.Used >= window.Limit, probes.ProduceWindowFull)
	if pending.Used > pending.Limit+c.Schedule.Engine.MaxBatchBytes {
		problem = fmt.Sprintf("node %d holds %d bytes of waiting entries, but its limit is %d", h.ID, pending.Used, pending.Limit)
	}
	c.found.Rule(oracleBackpressure, problem)
}

// judgeLeader checks that a group still has the leader of the last sample.
func (c *Backpressure) judgeLeader(g *view.Group) {
	seen, leader := c.groups.of(g), g.LeaderHost()
	if c.disturbed(g, seen.leader) {
		seen.disturbedNs = c.Now()
	}
	if seen.term != 0 && !c.excused(g, c.Now()) {
		problem := ""
		if leader == nil || g.Term != seen.term {
			problem = fmt.Sprintf("group %d: node %d has lost its leadership of term %d, and no fault explains it", g.ID, seen.leader.ID, seen.term)
		}
		c.found.Rule(oracleBackpressure, problem)
	}
	seen.term = 0
	if leader != nil {
		seen.leader, seen.term = leader, g.Term
	}
}

// disturbed reports whether the cause of groupDisturbed holds now.
func (c *Backpressure) disturbed(g *view.Group, leader *view.Host) bool {
	other := func(f *schedule.Fault) bool { return f.Kind != schedule.Pause && f.Kind != schedule.SlowDisk }
	if leader == nil || !leader.Sound() || slices.ContainsFunc(c.Begun(), other) {
		return true
	}
	sound := 0
	for _, r := range g.Members {
		if r.Host.Sound() {
			sound++
		}
	}
	return sound < max(g.Quorum(), g.Part.MinISR)
}

// excused reports whether a group was disturbed shortly before a time, or after it.
func (c *Backpressure) excused(g *view.Group, at sim.Time) bool {
	return c.found.Allows(oracleBackpressure, groupDisturbed, max(at-c.groups.of(g).disturbedNs, 0), 0)
}

// judgeQuiet is called when a produce has ended.
func (c *Backpressure) judgeQuiet(op *checker.Op, g *view.Group) {
	if op.Topic != clients.QuietTopic || c.Healed() && op.CallNs >= c.HealedNs() || c.excused(g, op.CallNs) {
		return
	}
	took, problem := time.Duration(op.ReturnNs-op.CallNs), ""
	switch {
	case op.Outcome != checker.OK:
		problem = fmt.Sprintf("group %d: a batch for the quiet topic failed with %v", g.ID, engine.Code(op.Code))
	case took > quietLimit:
		problem = fmt.Sprintf("group %d: a batch for the quiet topic took %v, more than %v", g.ID, took.Round(time.Millisecond), quietLimit)
	}
	c.found.Rule(oracleBackpressure, problem)
}

package judge

import (
	"cmp"
	"slices"
	"time"

	"github.com/lockstep-log/lockstep/checker"
	"github.com/lockstep-log/lockstep/checker/models/groupmodel"
	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/groups"
	"github.com/lockstep-log/lockstep/engine/metadata"
	"github.com/lockstep-log/lockstep/sim/cluster/clients"
	"github.com/lockstep-log/lockstep/sim/cluster/probes"
	"github.com/lockstep-log/lockstep/sim/cluster/view"
)

// Coordinators tells the model of consumer groups (package groupmodel) what happens.
type Coordinators struct {
	*Judge
	model *groupmodel.Model // nil if the load has no groups
}

func newCoordinators(j *Judge) *Coordinators {
	c := &Coordinators{Judge: j}
	if clients.CountConsumers(&c.Schedule.Workload) > 0 {
		c.model = c.newGroupModel()
	}
	return c
}

// newGroupModel returns the model that judges the coordinators of consumer groups.
func (c *Coordinators) newGroupModel() *groupmodel.Model {
	cfg := c.Config(1)
	var newest *metadata.State
	return groupmodel.New(groupmodel.World{
		Now:   func() time.Duration { return time.Duration(c.Now()) },
		Local: func(n env.NodeID) time.Duration { return time.Duration(c.Hosts[n-1].Local()) },
		State: c.groupsOn,
		Cluster: func() *metadata.State {
			newest = cmp.Or(c.Latest(), newest)
			return newest
		},
		Known:     func() *metadata.State { return c.Events.newestKnown() },
		ClusterOn: func(n env.NodeID) *metadata.State { return c.Hosts[n-1].Process.Node.Cluster() },
		Congested: c.congested,
		ClockErrors: func() (early, late time.Duration) {
			c.Clocks.LookAtClocks()
			return time.Duration(c.Clocks.majority.aheadNs + c.Clocks.majority.behindNs + c.Clocks.slackNs()), time.Duration(c.Clocks.lateNs() + c.Clocks.slackNs())
		},
		Rule: c.found.Rule, Excuses: &c.found.Tally, Tick: cfg.Tick,
		Session: cfg.ConsumerSession, Retention: cmp.Or(cfg.OffsetRetention, 7*24*time.Hour),
	})
}

// congested reports whether a node may refuse a proposal for a partition of __consumer_offsets at once: there is no
// room on the disks, or the partition has uncommitted entries and a low limit for them, or the entries that wait in
// all partitions of the node exceed the limit of its journal.
func (c *Coordinators) congested(node env.NodeID, partition int32) bool {
	p := c.Hosts[node-1].Process
	if j := p.Node.Storage().Journal; j.PendingBytes > j.PendingLimit {
		return true
	}
	return slices.ContainsFunc(c.Groups, func(g *view.Group) bool {
		if !g.Coordinates || g.Deleted || g.Part.Partition != partition {
			return false
		}
		m := p.Known(g)
		return m != nil && (c.Answers.limitsPartitions(checker.Produce) && m.Truth.End > m.Applied || c.Answers.lacksStorage(p, g))
	})
}

// groupsOn returns the consumer groups that a node's replica of a partition of __consumer_offsets has, or nil.
func (c *Coordinators) groupsOn(node env.NodeID, partition int32) *groups.State {
	p := c.Hosts[node-1].Process
	for _, g := range c.Groups {
		if !g.Coordinates || g.Part.Partition != partition || p == nil || p.Node == nil {
			continue
		}
		if s := p.Node.Groups(g.ID); s != nil {
			return s
		}
	}
	return nil
}

func (c *Coordinators) applied(p *view.Process, e *env.Event) {
	if g := c.Groups[e.Group-1]; g.Coordinates && c.model != nil {
		c.model.Applied(p.Host.ID, g.Part.Partition, e.Index, e.Term)
	}
}

// Elected is called when a leader has committed an entry of its own term.
func (c *Coordinators) Elected(m *view.Member) {
	if m.Group.Coordinates && c.model != nil {
		c.model.Elected(m.Host.ID, m.Group.Part.Partition, m.Term)
		c.countInherited(c.groupsOn(m.Host.ID, m.Group.Part.Partition))
	}
}

// countInherited counts the work that a new coordinator finds in its state, which may be nil.
func (c *Coordinators) countInherited(s *groups.State) {
	if s == nil {
		return
	}
	c.probes.ReachIf(slices.ContainsFunc(s.IDs(), func(id string) bool {
		g := s.Group(id)
		return len(g.Members) > 0 || (g.Consumers != nil && len(g.Consumers.Members) > 0)
	}), probes.InheritedMembers)
	c.probes.ReachIf(s.Transactions().Unfinished() > 0, probes.InheritedTransaction)
}

// Paused is called when the machine of a node stops executing.
func (c *Coordinators) Paused(node env.NodeID) {
	if c.model != nil {
		c.model.Paused(node)
	}
}

// Resumed is called when the process of a node goes on after a pause.
func (c *Coordinators) Resumed(node env.NodeID) {
	if c.model != nil {
		c.model.Resumed(node)
	}
}

// Killed is called when the process of a node has ended.
func (c *Coordinators) Killed(node env.NodeID) {
	if c.model != nil {
		c.model.Ended(node)
	}
}

// watchCoordinators tells the model which partitions of __consumer_offsets have had a working coordinator, and no
// faults, since it was last called.
func (c *Coordinators) watchCoordinators() {
	for _, g := range c.Groups {
		if !g.Coordinates || g.Deleted || c.model == nil {
			continue
		}
		if leader := g.LeaderHost(); leader != nil {
			c.model.Watch(g.Part.Partition, leader.ID, c.calm(g))
		}
	}
}

// calm reports whether a group has a working leader, and nothing disturbs its members.
func (c *Coordinators) calm(g *view.Group) bool {
	if !c.Working(g) || c.degraded(g) || g.Joint {
		return false
	}
	for _, r := range g.Members {
		if !r.Host.Fit() || len(r.Host.Faults()) > 0 || !c.Connected(g.Leader.Host, r.Host) {
			return false
		}
	}
	return true
}

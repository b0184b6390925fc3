package cluster

import (
	"cmp"
	"slices"
	"time"

	"github.com/lockstep-log/lockstep/checker"
	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/groups"
	"github.com/lockstep-log/lockstep/engine/memstate"
	"github.com/lockstep-log/lockstep/engine/metadata"
	"github.com/lockstep-log/lockstep/internal/sim/judge/groupmodel"
)

// newGroupModel returns the model that judges the coordinators of consumer groups.
func (c *Cluster) newGroupModel() *groupmodel.Model {
	cfg, newest := c.engineConfig(1), (*metadata.State)(nil)
	return groupmodel.New(groupmodel.World{
		Now:   func() time.Duration { return time.Duration(c.k.Now()) },
		Local: func(n env.NodeID) time.Duration { return time.Duration(c.hosts[n-1].clock.local(c.k.Now())) },
		State: c.groupsOn,
		Cluster: func() *metadata.State {
			newest = cmp.Or(c.latest(), newest)
			return newest
		},
		ClusterOn: func(n env.NodeID) *metadata.State { return c.hosts[n-1].process.node.Cluster() },
		Congested: c.congested,
		ClockErrors: func() (early, late time.Duration) {
			c.lookAtClocks()
			return time.Duration(c.clocks.aheadNs + c.clocks.behindNs + c.slackNs()), time.Duration(c.lateNs() + c.slackNs())
		},
		Rule: c.found.Rule, Session: cfg.ConsumerSession, Retention: cmp.Or(cfg.OffsetRetention, 7*24*time.Hour),
	})
}

// congested reports whether a node may refuse a proposal for a partition of __consumer_offsets at once: there is no
// room on the disks, or the partition has uncommitted entries and a low limit for them.
func (c *Cluster) congested(node env.NodeID, partition int32) bool {
	p := c.hosts[node-1].process
	return slices.ContainsFunc(c.groups, func(g *group) bool {
		if !g.coordinates || g.deleted || g.part.Partition != partition {
			return false
		}
		m := p.known(g)
		return m != nil && (c.limitsPartitions(checker.Produce) && m.truth.End > m.applied || c.lacksStorage(p, g))
	})
}

// groupsOn returns the consumer groups that a node's replica of a partition of __consumer_offsets has, or nil.
func (c *Cluster) groupsOn(node env.NodeID, partition int32) *groups.State {
	p := c.hosts[node-1].process
	for _, g := range c.groups {
		if !g.coordinates || g.part.Partition != partition || p == nil || p.node == nil {
			continue
		}
		if machine, ok := p.node.Machine(g.id).(*memstate.Machine[*groups.State]); ok {
			return machine.State()
		}
	}
	return nil
}

// watchCoordinators tells the model which partitions of __consumer_offsets have had a working coordinator, and no
// faults, since it was last called.
func (c *Cluster) watchCoordinators() {
	for _, g := range c.groups {
		if !g.coordinates || g.deleted || c.groupModel == nil {
			continue
		}
		if leader := g.leaderHost(); leader != nil {
			c.groupModel.Watch(g.part.Partition, leader.id, c.calm(g))
		}
	}
}

// calm reports whether a group has a working leader, and nothing disturbs its members.
func (c *Cluster) calm(g *group) bool {
	if !c.working(g) || c.degraded(g) || g.joint {
		return false
	}
	for _, r := range g.members {
		if !r.host.fit() || len(r.host.faults) > 0 || !c.connected(g.leader.host, r.host) {
			return false
		}
	}
	return true
}

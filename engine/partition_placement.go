package engine

import (
	"slices"
	"time"

	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/hosting"
	"github.com/lockstep-log/lockstep/engine/metadata"
	"github.com/lockstep-log/lockstep/engine/replica"
)

// placement is what the metadata of a managed cluster says about a partition. The pointers are nil
// until the node has the metadata. In a static cluster they are always nil.
type placement struct {
	placed   *metadata.Partition
	topic    *metadata.Topic
	configs  metadata.Configs // the settings that apply to the partition
	ended    bool             // the partition is leaving this node, and accepts no requests
	settling bool             // reportMoves waits for a confirmation that this node still leads

	moveCheck    *moveCheck    // nil unless this node has led a move that removes a replica
	verification *verification // nil unless a leader has asked this replica to verify its copy
}

// follow updates the placement and the settings of the partition from the metadata s.
func (p *partition) follow(s *metadata.State) {
	if p == p.node.managed.metadata || s == nil {
		return
	}
	placed := s.Partition(p.spec.Group)
	if placed == nil {
		return
	}
	topic := s.TopicByID(placed.Topic)
	if placed == p.placed && topic == p.topic {
		return
	}
	if p.placed == nil || p.placed.TargetsVersion != placed.TargetsVersion {
		p.moveCheck = nil // what was verified for an earlier move does not count
	}
	p.placed, p.topic, p.configs = placed, topic, s.ConfigsOf(placed)
	p.spec = specOf(s, placed)
	p.placementChanged()
}

// specOf converts a partition of the metadata to the type that Topology uses.
func specOf(s *metadata.State, p *metadata.Partition) *Partition {
	configs := s.ConfigsOf(p)
	least, _ := configs.Get(metadata.MinISR)
	spec := &Partition{
		Group: p.Group, Topic: s.TopicByID(p.Topic).Name, Partition: p.Number, MinISR: int(least), Unreplicated: p.Unreplicated, Groups: s.TopicByID(p.Topic).Groups,
		Replicas: make([]ReplicaInfo, len(p.Genesis)),
	}
	for i, o := range p.Genesis {
		spec.Replicas[i] = ReplicaInfo{Node: o.Node, ID: o.Replica}
	}
	return spec
}

// lag returns how long a follower may lag behind before it leaves the in-sync set.
func (p *partition) lag() time.Duration {
	if p.placed == nil {
		return p.node.cfg.ISRLag
	}
	ms, _ := p.configs.Get(metadata.LagMs)
	return time.Duration(ms) * time.Millisecond
}

// targets returns the target replicas of the partition's group.
func (p *partition) targets() replica.Targets {
	m := p.node.managed
	switch {
	case m == nil || m.state == nil:
		return replica.Targets{}
	case p == m.metadata:
		members := p.replica.Membership()
		voters, learners := hosting.MetadataTargets(m.state, members, m.controller.Silent)
		late := hosting.LateNodes(m.state, members, m.controller.FirstNodes(), m.controller.Silent)
		learners = append(learners, late...)
		return replica.Targets{Voters: voters, Learners: learners, Lost: p.gone(), Verifier: p}
	case p.placed == nil || p.topic.Deleting:
		return replica.Targets{}
	case !p.placed.Moving():
		return replica.Targets{Voters: p.placed.Targets, Verifier: p}
	default:
		return replica.Targets{Voters: p.placed.Targets, Lost: p.gone(), Verifier: p}
	}
}

// gone returns the nodes that were removed from the cluster, but whose replicas are still members
// of the group.
func (p *partition) gone() (nodes []env.NodeID) {
	for _, one := range p.replica.Membership().Members {
		if n, _ := p.node.managed.state.Node(one.Node); n.State == metadata.Gone {
			nodes = append(nodes, one.Node)
		}
	}
	return nodes
}

// wanted reports whether the group should have a replica on this node, as far as this node knows.
func (p *partition) wanted() bool {
	m := p.node.managed
	return m == nil || p == m.metadata ||
		(!p.ended && p.placed != nil && !p.topic.Deleting && slices.Contains(p.placed.Targets, p.node.cfg.Node))
}

// others returns the other nodes that may have a replica of the group.
func (p *partition) others() (nodes []env.NodeID) {
	for _, r := range p.spec.Replicas {
		nodes = append(nodes, r.Node)
	}
	if m := p.node.managed; m != nil {
		if p.placed != nil {
			nodes = p.placed.Holders()
		}
		if p == m.metadata {
			for _, one := range m.nodes {
				nodes = append(nodes, one.ID)
			}
		}
		for _, one := range p.replica.Membership().Members {
			nodes = append(nodes, one.Node)
		}
		slices.Sort(nodes)
		nodes = slices.Compact(nodes)
	}
	return slices.DeleteFunc(nodes, func(n env.NodeID) bool { return n == p.node.cfg.Node })
}

package engine

import (
	"slices"

	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/internal/nodeview"
)

// newView returns what the parts of a node may read of it.
func newView(n *Node) *nodeview.View {
	v := &nodeview.View{
		Self: n.cfg.Node, Peers: n.peers, Now: n.env.Clock.Monotonic, Cluster: n.Cluster,
		Nodes: func() (ids []env.NodeID) {
			for _, one := range n.nodes() {
				ids = append(ids, one.ID)
			}
			return ids
		},
		Hosts: func(g env.GroupID) bool { return n.byGroup[g] != nil },
		Replica: func(g env.GroupID) (nodeview.Replica, bool) {
			if p := n.byGroup[g]; p != nil {
				return p.view(), true
			}
			return nodeview.Replica{}, false
		},
		Replicas: func(yield func(nodeview.Replica) bool) {
			for p := range n.hosted() {
				if !yield(p.view()) {
					return
				}
			}
		},
	}
	if n.cfg.Topology.managed() {
		v.MetadataGroup = metadataGroup
	}
	return v
}

// view describes the partition as it is now.
func (p *partition) view() nodeview.Replica {
	self := p.node.cfg.Node
	v := nodeview.Replica{
		Group: p.spec.Group, Topic: p.spec.Topic, Partition: p.spec.Partition, Unreplicated: p.spec.Unreplicated,
		Target: p.placed == nil || slices.Contains(p.placed.Targets, self), MinISR: p.spec.MinISR, MaxLag: p.lag(),
		State: string(p.phase.state()), Serves: p.serves(), Differs: p.phase == phaseDiffers, Removed: p.ended,
		OutOfService: p.phase == phaseAbandoned || (p.phase == phaseFenced && !replaceable(p.why)),
	}
	r := p.replica
	if r != nil || v.Unreplicated {
		v.Leads = p.leads()
		v.Leader = p.leader()
	}
	if r == nil {
		return v
	}
	v.LeaderOfTerm = r.LeaderOfTerm()
	v.Applied = r.AppliedIndex()
	if v.Serves {
		member, is := r.Membership().Member(r.Self())
		inSync := r.InSync(make([]env.NodeID, 0, 8)) // on the stack
		v.Voter = is && !member.Learner
		v.InSync = slices.Contains(inSync, self)
		v.ISRSize = len(inSync)
		v.LeaderSilence = r.LeaderSilentFor()
	}
	return v
}

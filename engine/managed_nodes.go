package engine

import (
	"cmp"
	"slices"

	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/internal/peers"
	"github.com/lockstep-log/lockstep/engine/internal/rollback"
	"github.com/lockstep-log/lockstep/engine/membership"
	"github.com/lockstep-log/lockstep/engine/metadata"
	"github.com/lockstep-log/lockstep/engine/wire"
	"github.com/lockstep-log/lockstep/internal/drops"
)

// nodes returns the nodes of the cluster that this node knows, including this node.
func (n *Node) nodes() []NodeInfo {
	if n.managed == nil {
		return n.cfg.Topology.Nodes
	}
	return n.managed.nodes
}

func compareNode(n NodeInfo, id env.NodeID) int { return cmp.Compare(n.ID, id) }

// merge adds nodes to a list that is sorted by id, and returns the new list. If the list already
// has a node with the same id, the added node replaces it.
func merge(nodes []NodeInfo, more ...NodeInfo) []NodeInfo {
	nodes = slices.Clone(nodes)
	for _, one := range more {
		i, found := slices.BinarySearchFunc(nodes, one.ID, compareNode)
		if found {
			nodes[i] = one
		} else {
			nodes = slices.Insert(nodes, i, one)
		}
	}
	return nodes
}

// updateNodes updates the list of nodes, and calls Events.Nodes if it has changed.
func (m *managed) updateNodes() {
	var known, leaving []NodeInfo
	var gone []env.NodeID
	if m.state != nil {
		for one, load := range m.state.Nodes() {
			info := NodeInfo{ID: one.ID, Address: one.Address, Rack: one.Rack}
			switch {
			case one.State != metadata.Gone:
				known = append(known, info)
				continue
			// A removed node stays reachable as long as a group may need it. A node that was given
			// up in a takeover (see TakeOver) always stays reachable. If it comes back, it must be
			// told that it is outdated.
			case load.Held > 0 || m.inMetadataGroup(one.ID) || one.Incarnation == rollback.GivenUp:
				leaving = append(leaving, info)
			}
			gone = append(gone, one.ID)
		}
	}
	nodes := slices.DeleteFunc(merge(m.guides, known...), func(n NodeInfo) bool { return slices.Contains(gone, n.ID) })
	if slices.Equal(nodes, m.nodes) && slices.Equal(leaving, m.leaving) {
		return
	}
	m.nodes, m.leaving = nodes, leaving
	reached := merge(nodes, leaving...)
	for _, one := range gone {
		// The smallest batch limit that any node has announced applies to all nodes. The limit of a
		// removed node must not count, even if that node still runs.
		m.n.peers.Removed(one)
		if _, still := slices.BinarySearchFunc(reached, one, compareNode); !still {
			m.n.forget(one)
		}
	}
	m.n.compareSettings()
	if m.n.events.Nodes != nil {
		m.n.events.Nodes(reached)
	}
}

// inMetadataGroup reports whether a node is a member of the metadata group. A node that is being
// removed still counts, because its vote may be necessary to commit its own removal.
func (m *managed) inMetadataGroup(node env.NodeID) bool {
	members := m.metadata.replica.Membership()
	return slices.ContainsFunc(slices.Concat(members.Members, members.Outgoing), func(one membership.Member) bool { return one.Node == node })
}

// sendVoters sends the addresses of the voters of the metadata group to another node. It is called
// if that node has sent a request that only the leader can answer, but this node does not lead.
// With such a request, a node asks to join the group, or asks whether it was removed. The other
// node may not know the address of any voter, and then cannot find the leader. The method `guide`
// also calls sendVoters, when a node can be reached again.
func (m *managed) sendVoters(to env.NodeID) {
	for _, one := range m.metadata.replica.Membership().Members {
		i, known := slices.BinarySearchFunc(m.nodes, one.Node, compareNode)
		if one.Learner || !known || one.Node == to {
			continue
		}
		c := metadata.RegisterNode{Node: one.Node, Address: m.nodes[i].Address, Rack: m.nodes[i].Rack}
		hint := &wire.NodeHint{Registration: metadata.AppendCommand(nil, c)}
		m.n.Send(to, wire.Message{Group: metadataGroup, Control: hint})
	}
}

// guide is called when another node can be reached again. If this node votes in the metadata group,
// it sends the other node the addresses of all voters. The other node may have restarted from an
// old state in which it knows only nodes that have left the cluster since.
func (m *managed) guide(to env.NodeID) {
	one, member := m.metadata.replica.Membership().OnNode(m.n.cfg.Node)
	if member && !one.Learner && m.metadata.serves() {
		m.sendVoters(to)
	}
}

// guideSilent lets the controller guide the nodes that it can reach, but does not hear. They may not know it: it may
// have had no vote yet when they connected, or its message may have been lost.
func (m *managed) guideSilent() {
	if !m.metadata.replica.Leading() {
		return
	}
	for _, one := range m.nodes {
		if m.n.peers.JudgedSilentFor(one.ID, peers.MissedAfter) && !m.n.peers.IsDisconnected(one.ID) {
			m.guide(one.ID)
		}
	}
}

// receiveVoter handles a message from the method sendVoters of another node. The message contains
// the address of a voter in the metadata group. This node can then ask that voter about the
// cluster.
func (m *managed) receiveVoter(from env.NodeID, data []byte) {
	c, err := metadata.DecodeCommand(data)
	one, ok := c.(metadata.RegisterNode)
	if err != nil || !ok {
		m.n.drop(drops.MessageMalformed, from)
		return
	}
	if m.metadata.serves() && m.metadata.leader() != 0 {
		return
	}
	m.guides = merge(m.guides, NodeInfo{ID: one.Node, Address: one.Address, Rack: one.Rack})
	m.updateNodes()
}

// isGone reports whether a node was removed from the cluster. After a removal by force, it may still run and be in
// sync.
func (n *Node) isGone(node env.NodeID) bool {
	s := n.Cluster()
	if s == nil {
		return false
	}
	registered, _ := s.Node(node)
	return registered.State == metadata.Gone
}

package engine

import (
	"slices"
	"time"

	"github.com/lockstep-log/lockstep/engine/announce"
	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/internal/peers"
	"github.com/lockstep-log/lockstep/engine/metadata"
	"github.com/lockstep-log/lockstep/engine/readiness"
	"github.com/lockstep-log/lockstep/engine/wire"
	"github.com/lockstep-log/lockstep/internal/drops"
)

// This file passes the events of the node to its table of peers, and acts on what the table reports.

func newPeers(n *Node) *peers.Table {
	return peers.New(peers.Config{
		Self: n.cfg.Node, Tick: n.cfg.Tick, ServesKafka: n.cfg.servesKafka(), Suspension: n.transferTimeout(),
	})
}

// members returns the nodes of the cluster. The lists are valid until the next call. The voters are those of the
// metadata group. If there is no such group, or its voters are unknown, all nodes count.
func (n *Node) members() peers.Members {
	m := &n.memberLists
	m.Nodes = m.Nodes[:0]
	m.Voters = m.Voters[:0]
	m.Removed = m.Removed[:0]
	for _, one := range n.nodes() {
		m.Nodes = append(m.Nodes, one.ID)
	}
	if n.managed != nil {
		m.Voters = n.managed.appendVoters(m.Voters)
		for _, one := range n.managed.leaving {
			m.Removed = append(m.Removed, one.ID)
		}
	}
	if len(m.Voters) == 0 {
		m.Voters = append(m.Voters, m.Nodes...)
	}
	return *m
}

// takesPart reports whether a node has ever registered in the cluster. The nodes with which the
// cluster starts count even before they register. The configuration may also list nodes that join
// later, or never.
func (n *Node) takesPart(node env.NodeID) bool {
	if n.managed == nil || n.managed.state == nil {
		return true
	}
	known, registered := n.managed.state.Node(node)
	first := slices.ContainsFunc(n.cfg.Topology.Metadata, func(r ReplicaInfo) bool { return r.Node == node })
	return first || (registered && known.State != metadata.Joining)
}

// appendVoters appends the nodes with a vote in the metadata group, if this node's replica of it serves.
func (m *managed) appendVoters(nodes []env.NodeID) []env.NodeID {
	if !m.metadata.serves() {
		return nodes
	}
	for _, member := range m.metadata.replica.Membership().Members {
		if !member.Learner {
			nodes = append(nodes, member.Node)
		}
	}
	return nodes
}

// trackSilence is called at each tick. The controller informs the other nodes at once if its list of offline nodes
// changes.
func (n *Node) trackSilence(now time.Duration) {
	m := n.managed
	if m == nil {
		n.peers.TickSilence(!n.peers.CutOff(), 0, n.members(), now)
	} else if n.peers.TickSilence(m.metadata.replica.Leading(), m.metadata.replica.Term(), n.members(), now) {
		n.announceToAll()
	}
}

// peerRestarted is called when the first frame of another node's process has arrived.
func (n *Node) peerRestarted(node env.NodeID) {
	n.forwarder.peerLost(node)
	n.announce(node)
	if n.managed != nil {
		// The restarted node does not know any leaders, so it gets a full report at the next tick.
		// The value 1 is a time in the past. 0 would mean that no time is set (see periodic.Due).
		n.managed.nextFullReport = 1
	}
	for _, p := range n.replicated {
		p.replica.PeerRestarted(node)
	}
}

// receiveStatus handles the message in which a node announces itself.
func (n *Node) receiveStatus(from env.NodeID, o *wire.NodeStatus) {
	note, err := announce.Decode(o.Note)
	if err != nil {
		n.drop(drops.MessageMalformed, from)
		return
	}
	n.rollback.Hear(note.Progress)
	status := peers.Status{Note: &note, DiskFull: o.DiskFull}
	news := n.peers.Announced(from, status, n.members(), n.env.Clock.Monotonic())
	if news.Settings {
		n.compareSettings()
	}
	if news.First {
		for _, p := range n.replicated {
			p.replica.PeerAnnounced(from)
			p.peerReturned(from) // its connection may have opened before it served
		}
	}
	n.compareAddresses()
	// If the whole cluster stops, no group needs to wake for that.
	if news.Leaves && n.readiness.State() < readiness.Stopping {
		for _, p := range n.replicated {
			p.replica.PeerLeaves(from)
		}
	}
	if n.readiness.State() == readiness.Learning {
		n.readiness.Review()
	}
	n.clock.PeerAnnounced()
	if status.DiskFull {
		for _, p := range n.replicated {
			p.tellStart(from)
		}
	}
}

// PeerUp implements env.Receiver. It informs all replicas, because a group that had no quorum
// without the peer may have one now.
func (n *Node) PeerUp(peer env.NodeID) {
	if !n.Ready() {
		return
	}
	n.rollback.Connected(peer)
	n.announce(peer)
	n.peers.Connected(peer)
	if n.managed != nil {
		n.managed.guide(peer)
	}
	for _, p := range n.replicated {
		p.replica.PeerUp(peer)
		p.peerReturned(peer)
	}
}

// forget removes what is stored about a node that left the cluster.
func (n *Node) forget(node env.NodeID) {
	n.rollback.Forget(node)
	n.peers.Forget(node)
	if n.idle != nil {
		n.idle.Forget(node)
	}
}

// PeerDown implements env.Receiver.
func (n *Node) PeerDown(peer env.NodeID) {
	if !n.Ready() {
		return
	}
	n.ship.PeerDown(peer)
	n.peers.Disconnected(peer, n.env.Clock.Monotonic())
	n.forwarder.peerLost(peer)
	if n.idle != nil {
		// This call wakes the quiescent replicas. It must come before Replica.PeerDown, which
		// expects replicas that are awake.
		n.idle.PeerDown(peer)
	}
	for _, p := range n.replicated {
		p.replica.PeerDown(peer)
	}
}

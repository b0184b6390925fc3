package engine

import (
	"slices"
	"time"

	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/internal/peers"
)

// Most Kafka clients ask a node to which they are connected, and believe it. If it answers that a partition has no
// leader, they ask it again, for ever. So a node says that only if it would hear of a leader. Otherwise it names another
// replica. The client then connects to that node, which either leads or knows better. The guess has the newest
// epoch that this node knows, so it never replaces a newer leader in a client. Kafka's brokers give outdated answers, too.

// guessFor is how long a node names the same replica. Clients ask again at least once a second, so they get each in turn.
const guessFor = time.Second

// LeaderForClients returns the node that Kafka clients should try for a partition, or 0 if there is none. Usually this
// is p.Leader. A node that may have missed an election returns one of the other replicas.
func (n *Node) LeaderForClients(p *PartitionStatus) env.NodeID {
	// franz-go's producer follows a refusal only to a newer epoch, so any other guess would hold it up for as long as
	// that leader stays. If that leader is down, a group of three has no majority without this node.
	own := n.byGroup[p.Group]
	if own != nil && own.replica != nil && len(p.Targets()) <= 3 && n.peers.HasKafkaPorts() {
		now := n.env.Clock.Monotonic()
		last := own.replica.LeaderOfTerm()
		if last != 0 && n.peers.MayServeUnheard(last, now) && !n.peers.ClosedItsPortUnheard(last, now) {
			return last
		}
	}
	// A last leader that is still heard either leads, or refuses clients with a newer epoch. So this suits any group.
	if own != nil && own.replica != nil {
		if last := own.replica.LeaderOfTerm(); slices.Contains(p.Replicas, last) && n.mayLeadSilently(last) {
			return last
		}
	}
	return n.leaderOrGuess(p)
}

// mayLeadSilently reports whether a node serves clients, but does not hear this one. If it leads an idle group, the
// group becomes quiescent without this node's replica, which then gets no heartbeats and cannot ask for any.
func (n *Node) mayLeadSilently(node env.NodeID) bool {
	now := n.env.Clock.Monotonic()
	return n.peers.HasKafkaPorts() && n.peers.FramesOnlyArrive(node, now) && !n.peers.IsHidden(node, now) &&
		!n.hasClosedPort(node)
}

// Hears reports whether the messages of a node arrive at this one. A node hears itself.
func (n *Node) Hears(node env.NodeID) bool {
	return node == n.cfg.Node || n.peers.FramesArrive(node, n.env.Clock.Monotonic())
}

// MayMissReport reports whether a partition may have a new leader whose report cannot reach this node. That is so if
// the node has no replica, and some replica that it does not hear may serve clients.
func (n *Node) MayMissReport(p *PartitionStatus) bool {
	now := n.env.Clock.Monotonic()
	unheard := func(node env.NodeID) bool { return n.peers.MayServeUnheard(node, now) }
	return n.byGroup[p.Group] == nil && slices.ContainsFunc(p.Replicas, unheard)
}

// coordinatorOrGuess is leaderOrGuess for a partition that stores groups and transactions. A former coordinator does
// not name the next one. So if the last leader may be outdated, it takes turns with the replicas whose report would not
// arrive.
func (n *Node) coordinatorOrGuess(p *PartitionStatus) env.NodeID {
	last := n.leaderOrGuess(p)
	if last == 0 || last != p.Leader || !n.MayMissReport(p) {
		return last
	}
	now := n.env.Clock.Monotonic()
	nodes := []env.NodeID{last} // just after a move, it need not be among p.Replicas
	for _, node := range p.Replicas {
		if node != last && n.peers.MayServeUnheard(node, now) {
			nodes = append(nodes, node)
		}
	}
	return inTurn(nodes, now)
}

// leaderOrGuess returns p.Leader, or else each replica in turn that may lead or know the leader.
func (n *Node) leaderOrGuess(p *PartitionStatus) env.NodeID {
	now := n.env.Clock.Monotonic()
	if node := n.guessSplitOff(p, now); node != 0 {
		return node
	}
	if !n.peers.HasKafkaPorts() || n.mayStillLead(p, now) {
		return p.Leader
	}
	// If the node has a replica that does not serve, it hears of no election either.
	blind := p.Leader == 0 && p.State != StateServing && p.State != StateDiffers && slices.Contains(p.Replicas, n.cfg.Node)
	if p.Group != 0 && n.byGroup[p.Group] == nil {
		// In a static cluster, nobody tells a node who leads the partitions of which it has no replica. In a managed
		// one, the leader's report may have been lost.
		blind = blind || n.managed == nil || n.peers.HearsMost(p.Replicas, now)
	}
	unseen := slices.DeleteFunc(slices.Clone(p.Replicas), func(node env.NodeID) bool {
		mayLead := n.peers.MayServeUnheard(node, now) || (p.Leader == 0 && n.mayLeadSilently(node)) ||
			(blind && n.peers.FramesArrive(node, now) && !n.peers.IsHidden(node, now))
		return !mayLead
	})
	if len(unseen) == 0 {
		return p.Leader
	}
	return inTurn(unseen, now)
}

// mayStillLead reports whether clients should try the last leader that this node has heard of. A node without a vote
// in the group learns of a new leader only from that leader, and the link between them may be broken.
func (n *Node) mayStillLead(p *PartitionStatus, now time.Duration) bool {
	leader := p.Leader
	switch {
	case leader == n.cfg.Node:
		return true
	case leader == 0, n.hasMovedAway(p, now):
		return false
	case n.peers.MayServeUnheard(leader, now):
		return now-n.peers.HeardAt(leader) < peers.OfflineAfter && !n.peers.ClosedItsPortUnheard(leader, now)
	}
	return n.peers.FramesArrive(leader, now) && !n.hasClosedPort(leader)
}

// hasMovedAway reports whether the last leader that this node has heard of has no replica any more. The metadata alone
// does not prove that, because it may be older than the leader's report. So it counts only if it has changed since
// that report, or if a replica cannot reach this node to send a newer one.
func (n *Node) hasMovedAway(p *PartitionStatus, now time.Duration) bool {
	if slices.Contains(p.Replicas, p.Leader) || n.isMoving(p.Group) {
		return false
	}
	return (n.managed != nil && n.managed.leadersElsewhere[p.Group].placed) ||
		slices.ContainsFunc(p.Replicas, func(node env.NodeID) bool { return n.peers.MayServeUnheard(node, now) })
}

func inTurn(nodes []env.NodeID, now time.Duration) env.NodeID {
	return nodes[int64(now/guessFor)%int64(len(nodes))]
}

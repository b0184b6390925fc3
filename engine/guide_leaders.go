package engine

import (
	"slices"
	"time"

	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/internal/peers"
)

// Most Kafka clients ask a node to which they are connected, and believe it. If it answers that a partition has no
// leader, they ask it again, for ever. So a node says that only if it would hear of a leader. Otherwise it names
// another replica. The client then connects to that node, which either leads or knows better. The guess has the newest
// epoch that this node knows, so it never replaces a newer leader in a client. Kafka's brokers give outdated answers,
// too.

// guessFor is how long a node names the same replica. Clients ask again at least once a second, so they get each in
// turn.
const guessFor = time.Second

// LeaderForClients returns the node that Kafka clients should try for a partition, or 0 if there is none. Usually this
// is p.Leader. A node that may have missed an election returns one of the other replicas.
func (g *Guide) LeaderForClients(p *PartitionStatus) env.NodeID {
	others := g.view.Peers
	now := g.view.Now()
	own, _ := g.view.Replica(p.Group)
	last := own.LeaderOfTerm
	if last == 0 || !others.HasKafkaPorts() {
		return g.leaderOrGuess(p)
	}
	// franz-go's producer follows a refusal only to a newer epoch, so any other guess would hold it up for as long as
	// that leader stays. If that leader is down, a group of three has no majority without this node.
	if len(p.Targets()) <= 3 && others.MayServeUnheard(last, now) && !others.ClosedItsPortUnheard(last, now) {
		return last
	}
	// A last leader that is still heard either leads, or refuses clients with a newer epoch. So this suits any group.
	if slices.Contains(p.Replicas, last) && g.mayLeadSilently(last, now) {
		return last
	}
	return g.leaderOrGuess(p)
}

// mayLeadSilently reports whether a node serves clients, but does not hear this one. If it leads an idle group, the
// group becomes quiescent without this node's replica, which then gets no heartbeats and cannot ask for any.
func (g *Guide) mayLeadSilently(node env.NodeID, now time.Duration) bool {
	return g.view.Peers.FramesOnlyArrive(node, now) && !g.view.Peers.IsHidden(node, now) && !g.hasClosedPort(node)
}

// MayMissReport reports whether a partition may have a new leader whose report cannot reach this node. That is so if
// the node has no replica, and some replica that it does not hear may serve clients.
func (g *Guide) MayMissReport(p *PartitionStatus) bool {
	return g.anyMayServeUnheard(p.Replicas, g.view.Now()) && !g.view.Hosts(p.Group)
}

func (g *Guide) anyMayServeUnheard(nodes []env.NodeID, now time.Duration) bool {
	return slices.ContainsFunc(nodes, func(node env.NodeID) bool { return g.view.Peers.MayServeUnheard(node, now) })
}

// coordinatorOrGuess is leaderOrGuess for a partition that stores groups and transactions. A former coordinator does
// not name the next one. So if the last leader may be outdated, it takes turns with the replicas whose report would not
// arrive.
func (g *Guide) coordinatorOrGuess(p *PartitionStatus) env.NodeID {
	last := g.leaderOrGuess(p)
	if last == 0 || last != p.Leader || !g.MayMissReport(p) {
		return last
	}
	now := g.view.Now()
	nodes := []env.NodeID{last} // just after a move, it need not be among p.Replicas
	for _, node := range p.Replicas {
		if node != last && g.view.Peers.MayServeUnheard(node, now) {
			nodes = append(nodes, node)
		}
	}
	return inTurn(nodes, now)
}

// leaderOrGuess returns p.Leader, or else each replica in turn that may lead or know the leader.
func (g *Guide) leaderOrGuess(p *PartitionStatus) env.NodeID {
	others := g.view.Peers
	now := g.view.Now()
	if node := g.guessSplitOff(p, now); node != 0 {
		return node
	}
	if !others.HasKafkaPorts() || g.mayStillLead(p, now) {
		return p.Leader
	}
	blind := g.hearsOfNoElection(p, now)
	unseen := slices.DeleteFunc(slices.Clone(p.Replicas), func(node env.NodeID) bool {
		mayLead := others.MayServeUnheard(node, now) || (p.Leader == 0 && g.mayLeadSilently(node, now)) ||
			(blind && others.FramesArrive(node, now) && !others.IsHidden(node, now))
		return !mayLead
	})
	if len(unseen) == 0 {
		return p.Leader
	}
	return inTurn(unseen, now)
}

// hearsOfNoElection reports whether a partition may have a leader that this node hears, but does not know to lead.
func (g *Guide) hearsOfNoElection(p *PartitionStatus, now time.Duration) bool {
	if p.Leader == 0 && p.State != StateServing && p.State != StateDiffers && slices.Contains(p.Replicas, g.view.Self) {
		return true // its replica does not serve
	}
	// In a static cluster, nobody tells a node who leads the partitions of which it has no replica. In a managed one,
	// the leader's report may have been lost.
	return p.Group != 0 && !g.view.Hosts(p.Group) && (!g.view.Managed() || g.view.Peers.HearsMost(p.Replicas, now))
}

// mayStillLead reports whether clients should try the last leader that this node has heard of. A node without a vote
// in the group learns of a new leader only from that leader, and the link between them may be broken.
func (g *Guide) mayStillLead(p *PartitionStatus, now time.Duration) bool {
	others := g.view.Peers
	switch {
	case p.Leader == g.view.Self:
		return true
	case p.Leader == 0, g.hasMovedAway(p, now):
		return false
	case others.MayServeUnheard(p.Leader, now):
		return now-others.HeardAt(p.Leader) < peers.OfflineAfter && !others.ClosedItsPortUnheard(p.Leader, now)
	}
	return others.FramesArrive(p.Leader, now) && !g.hasClosedPort(p.Leader)
}

// hasMovedAway reports whether the last leader that this node has heard of has no replica any more. The metadata alone
// does not prove that, because it may be older than the leader's report. So it counts only if it has changed since
// that report, or if a replica cannot reach this node to send a newer one.
func (g *Guide) hasMovedAway(p *PartitionStatus, now time.Duration) bool {
	if slices.Contains(p.Replicas, p.Leader) || g.isMoving(p.Group) {
		return false
	}
	report, _ := g.env.reported(p.Group)
	return report.placed || g.anyMayServeUnheard(p.Replicas, now)
}

func inTurn(nodes []env.NodeID, now time.Duration) env.NodeID {
	return nodes[int64(now/guessFor)%int64(len(nodes))]
}

package engine

import (
	"slices"
	"time"

	"github.com/lockstep-log/lockstep/engine/env"
)

// If the network splits, Kafka moves all partitions to the larger side. A Raft group can only go on where its majority
// is, and clients may well reach both sides. So the larger side names the replicas of such a partition, although they
// might also have lost their power.

// split is what a node on the larger side knows about the smaller one.
type split struct {
	// needed has the silent nodes that clients need for some partition. They stay in every list of brokers, because
	// franz-go forgets a broker that any answer lacks.
	needed []env.NodeID
	review due
}

// reviewSplit is called at each tick.
func (n *Node) reviewSplit(now time.Duration) {
	s := &n.split
	if !s.review.passed(now, guessFor) {
		return
	}
	s.needed = s.needed[:0]
	if !slices.ContainsFunc(n.nodes(), func(other NodeInfo) bool { return n.peers.MayBeSplitOff(other.ID, now) }) {
		return
	}
	partitions := n.Metadata(nil).Partitions
	for i := range partitions {
		for _, node := range n.splitOffMajority(&partitions[i], now) {
			if !slices.Contains(s.needed, node) {
				s.needed = append(s.needed, node)
			}
		}
	}
}

// splitOffMajority returns the target replicas of a partition that may be on the smaller side, or nil unless they are
// most of them.
func (n *Node) splitOffMajority(p *PartitionStatus, now time.Duration) (away []env.NodeID) {
	for _, node := range p.Targets() {
		if n.peers.MayBeSplitOff(node, now) {
			away = append(away, node)
		}
	}
	if 2*len(away) <= len(p.Targets()) {
		return nil
	}
	return away
}

// guessSplitOff returns a replica on the smaller side if a partition can only work there, and otherwise 0.
func (n *Node) guessSplitOff(p *PartitionStatus, now time.Duration) env.NodeID {
	away := n.splitOffMajority(p, now)
	if away == nil {
		return 0
	}
	last := p.Leader
	if own := n.byGroup[p.Group]; own != nil && own.replica != nil {
		last = own.replica.LeaderOfTerm()
	}
	switch {
	case slices.Contains(away, last):
		return last // see LeaderForClients
	case p.Leader != 0 && n.isMoving(p.Group):
		return 0 // the targets of the move are away, but the voters may still be here
	}
	return inTurn(away, now)
}

func (n *Node) isMoving(g env.GroupID) bool {
	s := n.Cluster()
	return s != nil && s.Partition(g) != nil && s.Partition(g).Moving()
}

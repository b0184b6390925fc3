package engine

import (
	"slices"
	"time"

	"github.com/lockstep-log/lockstep/engine/env"
)

// If the network splits, Kafka moves all partitions to the larger side. A Raft group can only go on where its majority
// is, and clients may well reach both sides. So the larger side names the replicas of such a partition, although they
// might also have lost their power.

// reviewSplit is called at each tick. It renews the list Guide.splitOff.
func (g *Guide) reviewSplit(now time.Duration) {
	if !g.splitReview.Passed(now, guessFor) {
		return
	}
	g.splitOff = g.splitOff[:0]
	if !slices.ContainsFunc(g.view.Nodes(), func(id env.NodeID) bool { return g.view.Peers.MayBeSplitOff(id, now) }) {
		return
	}
	partitions := g.env.statuses()
	for i := range partitions {
		for _, node := range g.splitOffMajority(&partitions[i], now) {
			if !slices.Contains(g.splitOff, node) {
				g.splitOff = append(g.splitOff, node)
			}
		}
	}
}

// splitOffMajority returns the target replicas of a partition that may be on the smaller side, or nil unless they are
// most of them.
func (g *Guide) splitOffMajority(p *PartitionStatus, now time.Duration) (away []env.NodeID) {
	for _, node := range p.Targets() {
		if g.view.Peers.MayBeSplitOff(node, now) {
			away = append(away, node)
		}
	}
	if 2*len(away) <= len(p.Targets()) {
		return nil
	}
	return away
}

// guessSplitOff returns a replica on the smaller side if a partition can only work there, and otherwise 0.
func (g *Guide) guessSplitOff(p *PartitionStatus, now time.Duration) env.NodeID {
	away := g.splitOffMajority(p, now)
	if away == nil {
		return 0
	}
	last := p.Leader
	if own, exists := g.view.Replica(p.Group); exists {
		last = own.LeaderOfTerm
	}
	switch {
	case slices.Contains(away, last):
		return last // see LeaderForClients
	case p.Leader != 0 && g.isMoving(p.Group):
		return 0 // the targets of the move are away, but the voters may still be here
	}
	return inTurn(away, now)
}

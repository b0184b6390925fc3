package engine

import (
	"slices"
	"time"

	"go.etcd.io/raft/v3/raftpb"

	"github.com/lockstep-log/lockstep/engine/env"
)

// A new replica that has nothing yet says that a file is gone, just like one that has deleted it. So that answer does
// not show that a better copy exists. A replica whose log does not open takes no part in its group, but sees from the
// messages of the others whether they can replace it. If they cannot, it keeps its checkpoint and its journal for an
// operator's recovery.

// signs has the times until which the group is taken to have a leader, and a voter that asks for votes.
type signs struct{ leader, candidate time.Duration }

func (p *partition) noteSign(m *raftpb.Message) {
	n := p.node
	until := n.env.Clock.Monotonic() + n.transferTimeout() + n.cfg.LostEvery
	if t := m.GetType(); t == raftpb.MsgHeartbeat || t == raftpb.MsgApp {
		p.repair.signs.leader = until
	} else if t == raftpb.MsgPreVote || t == raftpb.MsgVote {
		p.repair.signs.candidate = until
	}
}

// othersCanReplace reports whether the group would go on without an operator if this replica were fenced.
func (p *partition) othersCanReplace() bool {
	n := p.node
	now := n.env.Clock.Monotonic()
	if now < p.repair.signs.leader {
		return true
	}
	targets := append(p.others(), n.cfg.Node)
	var before, tried []env.NodeID
	if p.placed != nil {
		targets = p.placed.Targets
		before = p.placed.Before
		tried = p.placed.Tried
	}
	// The survivor of two voters has no quorum, but goes on once the other reports its loss (partition_survivor.go).
	// That does not hold during a move, when the voters are not known.
	if now < p.repair.signs.candidate && before == nil && len(targets) == 2 {
		return true
	}
	// A replica that a move has removed hears no leader, so a reachable majority of the earlier replicas is enough.
	// That does not hold if this node is one of them or was a target since, because the others may then have no copy.
	if before == nil {
		before = targets
	}
	if slices.Contains(before, n.cfg.Node) || slices.Contains(tried, n.cfg.Node) {
		return false
	}
	able := 0
	for _, node := range before {
		if n.peers.FramesGoBothWays(node, now) {
			able++
		}
	}
	return 2*able > len(before)
}

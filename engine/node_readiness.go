package engine

import (
	"slices"
	"time"

	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/internal/nodeview"
	"github.com/lockstep-log/lockstep/engine/readiness"
)

// This file connects the node to package readiness.

// Readiness returns the part of the node that says whether it can serve clients, and why not.
func (n *Node) Readiness() *readiness.Tracker { return n.readiness }

// Ready reports whether the node has recovered and not ended, so that it takes part in its groups. Readiness says
// whether clients should use it.
func (n *Node) Ready() bool { return n.readiness.State().Running() }

// KnowsCluster reports whether the node's ports for Kafka clients should be open. They open once the node has the
// newest metadata and the addresses of the other nodes. They close for good when the node ends, or was removed from the
// cluster.
func (n *Node) KnowsCluster() bool { return n.readiness.PortOpen() }

func newReadiness(n *Node, view *nodeview.View) *readiness.Tracker {
	e := readiness.Env{
		DiskStall:       n.env.Disk.Stalled,
		DiskFull:        func() bool { return n.space.out },
		UnconfirmedCopy: func() bool { return n.rollback.Quarantined() },
		Leaderless: func() (nodes [][]env.NodeID) {
			for _, p := range n.Metadata(nil).Partitions {
				if p.Leader == 0 {
					nodes = append(nodes, p.Replicas)
				}
			}
			return nodes
		},
		Staged:  func(g env.GroupID) int64 { return n.ship.Progress(g) },
		Fetched: func() int64 { return n.ship.Stats().ReceivedBytes },
		ReadIndex: func(g env.GroupID, timeout time.Duration, done func(uint64, bool)) {
			n.ReadIndex(g, timeout, func(r ProposeResponse) { done(r.Index, r.Err == None) })
		},
		Publish: n.publishState,
	}
	if m := n.managed; m != nil {
		e.Metadata = readiness.Metadata{
			Synced: func() bool { return m.state != nil && m.caughtUp == m.metadata.opens },
			Sync:   func() bool { return m.state != nil && m.hasBeenCurrent() },
			Barrier: func(timeout time.Duration, done func(bool)) {
				n.ClusterBarrier(timeout, func(c Code) { done(c == None) })
			},
			ShouldVote: func() bool { return slices.Contains(m.metadata.targets().Voters, n.cfg.Node) },
			MayHaveRun: func(node env.NodeID) bool {
				registered, _ := m.state.Node(node)
				return registered.Disk != 0
			},
		}
	}
	return readiness.New(readiness.Config{
		Tick: n.cfg.Tick, ISRLag: n.cfg.ISRLag, LostEvery: n.cfg.LostEvery, MaxWaiters: n.cfg.MaxWaiters,
		LeaderTimeout: n.transferTimeout(), ServesKafka: n.cfg.servesKafka(),
	}, view, e)
}

// publishState informs the other nodes and the owner of what has changed with the state of the node.
func (n *Node) publishState() {
	n.announceIfChanged()
	n.tellPort()
}

// tellPort informs the owner if the ports for Kafka clients have to open or to close.
func (n *Node) tellPort() {
	open := n.readiness.PortOpen()
	if open != n.announcing.portOpen && n.events.KnowsCluster != nil {
		n.announcing.portOpen = open
		n.events.KnowsCluster(open)
	}
}

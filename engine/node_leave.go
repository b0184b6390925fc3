package engine

import (
	"slices"
	"time"

	"github.com/lockstep-log/lockstep/engine/announce"
	"github.com/lockstep-log/lockstep/engine/env"
)

// A node that stops cleanly first hands over its leadership, and then asks the leaders to remove it from the in-sync
// sets, as in Kafka's controlled shutdown. Scripts for rolling restarts take a full set as a sign that the node is back.
// The node votes until it ends, because a group may need it to commit the change.

// leaveWithin limits how long a node waits until it has left the in-sync sets. The leaders then go on without it.
const leaveWithin = 3 * time.Second

// leavesAtStop reports whether the node leaves the in-sync sets when it stops. A node with a program's own state machine
// does not, because the program may stop its nodes and then recover from the first one, whose copy must count as whole.
func (n *Node) leavesAtStop() bool { return n.cfg.NewMachine == nil }

// handOver transfers the leadership of all partitions that this node leads, so that clients have new leaders at once and
// need not wait for elections. It reports whether that has ended in time.
func (n *Node) handOver(t *env.Task) bool {
	n.awaitPartitions(t, n.transferTimeout(), func(p *partition) bool {
		return n.handsOver(p) && p.replica.Finishing()
	})
	return n.awaitPartitions(t, n.transferTimeout(), n.handsOver)
}

// handsOver reports whether this node leads a partition that another one can take over, or has just handed it over and may
// have to vote. It starts the transfer if none is under way.
func (n *Node) handsOver(p *partition) bool {
	now := n.env.Clock.Monotonic()
	if p.leader() != n.cfg.Node {
		return p.leader() == 0 && now < p.leadership.transferUntil
	}
	if p.canTransfer(now) && p.bestSuccessor(n.isFull) < priorityStopping {
		p.beganTransfer(now)
		p.transferAway(n.isFull)
	}
	if p.replica.Finishing() { // raft's time for the transfer has not begun
		p.leadership.transferUntil = now + time.Duration(n.cfg.ElectionTicks)*n.cfg.Tick
	}
	return n.staysInSync(p)
}

// staysInSync reports whether the in-sync set of a partition has a node that may take over, because it neither stops nor was removed.
func (n *Node) staysInSync(p *partition) bool {
	return slices.ContainsFunc(p.replica.InSync(nil), func(node env.NodeID) bool {
		return node != n.cfg.Node && !n.peers.Service(node).Has(announce.Stopping) && !n.isGone(node)
	})
}

// leaveInSyncSets waits until this node is in no in-sync set whose leader will remove it. The node may still get
// leadership from others that did not know yet that it stops. It passes that on, unless its earlier transfers have
// failed.
func (n *Node) leaveInSyncSets(t *env.Task, handedOver bool) {
	n.awaitPartitions(t, leaveWithin, func(p *partition) bool {
		now := n.env.Clock.Monotonic()
		leader := p.leader()
		switch {
		case !p.serves() || !p.replica.ReplicatedInSync().Contains(p.self()):
			return false
		case leader == n.cfg.Node:
			return handedOver && n.handsOver(p) && (!p.leads() || now < p.leadership.transferUntil)
		case n.readiness.Uptime() < leaveWithin: // the node may not have heard the others yet
			return n.staysInSync(p)
		case leader == 0:
			return !n.peers.CutOff() && n.guide.elects(p.spec.Group, now) && n.staysInSync(p)
		}
		return n.peers.Service(leader) != nil && n.peers.FramesGoBothWays(leader, now) && n.staysInSync(p)
	})
}

// awaitPartitions calls pending for each replicated partition at every tick, and returns true once none is pending. It
// returns false when the time is over.
func (n *Node) awaitPartitions(t *env.Task, limit time.Duration, pending func(*partition) bool) bool {
	for end := n.env.Clock.Monotonic() + limit; n.env.Clock.Monotonic() < end; t.Sleep(n.env.Clock, n.cfg.Tick) {
		waits := false
		for _, p := range n.replicated {
			if !p.ended && pending(p) {
				waits = true
			}
		}
		if !waits {
			return true
		}
	}
	return false
}

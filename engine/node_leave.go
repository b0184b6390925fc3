package engine

import (
	"slices"

	"github.com/lockstep-log/lockstep/engine/announce"
	"github.com/lockstep-log/lockstep/engine/env"
)

// A node that stops cleanly first hands over its leadership, and then asks the leaders to remove it from the in-sync
// sets, as in Kafka's controlled shutdown. Scripts for rolling restarts take a full set as a sign that the node is back.
// The node votes until it ends, because a group may need it to commit the change.

// handOver transfers the leadership of all partitions that this node leads, so that clients have new leaders at once and
// need not wait for elections.
func (n *Node) handOver(t *env.Task) {
	led := func(p *partition) bool { return p.leader() == n.cfg.Node && n.staysInSync(p) }
	n.awaitPartitions(t, led, func(p *partition) bool {
		if p.mayTransfer(n.env.Clock.Monotonic()) {
			p.transferAway(n.isFull)
		}
		return (p.leader() == 0 || p.leader() == n.cfg.Node) && n.staysInSync(p)
	})
}

// staysInSync reports whether the in-sync set of a partition has a node that may take over, because it does not stop, too.
func (n *Node) staysInSync(p *partition) bool {
	return slices.ContainsFunc(p.replica.InSync(nil), func(node env.NodeID) bool {
		return node != n.cfg.Node && !n.serviceOf(node).Has(announce.Stopping)
	})
}

// leaveInSyncSets waits until this node is in no in-sync set whose leader will remove it. If the time is over first, the
// leaders go on without it. A leader of an earlier release removes it only once it lags.
func (n *Node) leaveInSyncSets(t *env.Task) {
	awaited := func(p *partition) bool {
		leader := n.serviceOf(p.leader())
		removes := leader != nil && !leader.Has(announce.Stopping) && n.inContact(p.leader(), n.env.Clock.Monotonic())
		return removes && p.serves() && p.replica.ReplicatedInSync().Contains(p.self())
	}
	n.awaitPartitions(t, awaited, awaited)
}

// awaitPartitions chooses replicated partitions, and calls pending for each of them at every tick until it returns false.
// It gives up after transferTimeout.
func (n *Node) awaitPartitions(t *env.Task, chosen, pending func(*partition) bool) {
	left := slices.DeleteFunc(slices.Clone(n.replicated), func(p *partition) bool { return !chosen(p) })
	for end := n.env.Clock.Monotonic() + n.transferTimeout(); n.env.Clock.Monotonic() < end; t.Sleep(n.env.Clock, n.cfg.Tick) {
		left = slices.DeleteFunc(left, func(p *partition) bool { return p.ended || !pending(p) })
		if len(left) == 0 {
			return
		}
	}
}

// learnLeaving is called when another node has announced itself, has restarted, or has left the cluster.
func (n *Node) learnLeaving(node env.NodeID) {
	a := &n.announced
	switch leaves := n.serviceOf(node).Has(announce.Leaving); {
	case !leaves:
		a.leaving = slices.DeleteFunc(a.leaving, func(id env.NodeID) bool { return id == node })
	case !slices.Contains(a.leaving, node):
		a.leaving = append(a.leaving, node)
		if n.service.state >= ServiceStopping {
			return // the whole cluster may be stopping, and no group needs to wake for that
		}
		for _, p := range n.replicated {
			p.replica.PeerLeaves(node)
		}
	}
}

// leavingNodes is replica.Config.Leaving.
func (n *Node) leavingNodes() []env.NodeID { return n.announced.leaving }

package engine

import (
	"slices"
	"time"

	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/metadata"
)

// RemoveLost removes a node by force, like Administer with the command metadata.RemoveNode, but
// first makes sure that the node is lost. For two election timeouts, the controller waits for a
// message from the node. If one arrives, the controller refuses the removal. To remove a node that
// works, use Administer.
func (n *Node) RemoveLost(node env.NodeID, timeout time.Duration, done func(AdminResponse)) {
	remove := metadata.RemoveNode{Node: node, Force: true}
	m := n.managed
	if m == nil || !n.Ready() || !m.home.replica.Leading() || m.refuseNeeded(node, true) != nil {
		// Administer refuses this command and gives the reason.
		n.Administer(remove, timeout, done)
		return
	}
	if known, _ := m.current().Node(node); known.Disk == 0 || known.State == metadata.Gone {
		// The node has never run, or was removed already, so it makes no sense to wait for its
		// messages.
		n.Administer(remove, timeout, done)
		return
	}
	n.tasks.Go("remove a lost node", func(t *env.Task) {
		if m.answers(t, node, orDefault(timeout, n.cfg.ProduceTimeout)/2) {
			done(AdminResponse{Err: Code(metadata.InvalidRequest), Text: m.refusalOfRemoval(node), Leader: n.cfg.Node})
			return
		}
		n.Administer(remove, timeout, done)
	})
}

// answers reports whether a message from the node arrives within two election timeouts, or within
// the time `limit` if that is shorter. Messages within the first two ticks do not count, because
// the node may have sent them before it crashed. For this node itself, the method returns true at
// once.
func (m *managed) answers(t *env.Task, node env.NodeID, limit time.Duration) bool {
	clock := m.n.env.Clock
	late := clock.Monotonic() + 2*m.n.cfg.Tick
	end := clock.Monotonic() + min(2*time.Duration(m.n.cfg.ElectionTicks)*m.n.cfg.Tick, limit)
	for node != m.n.cfg.Node && clock.Monotonic() < end {
		t.Sleep(clock, m.n.cfg.Tick)
		if m.n.peers.HeardAt(node) > late {
			return true
		}
	}
	return node == m.n.cfg.Node
}

// refusalOfRemoval returns the error message for an operator who wants to remove a node as lost,
// although the node still responds. It names the partitions that would be lost with the node.
func (m *managed) refusalOfRemoval(node env.NodeID) string {
	s := m.current()
	only := s.OnlyOn(node, func(p *metadata.Partition, other env.NodeID) bool {
		isr := m.n.status(specOf(s, p)).ISR
		return !m.n.peers.JudgedSilentFor(other, placeSilence) && (len(isr) == 0 || slices.Contains(isr, other))
	})
	return s.StillThere(node, only)
}

package engine

import (
	"time"

	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/wire"
)

// contact determines when a replica asks the other members of its group whether it was removed.
// Only learners and replicas without a leader ask.
type contact struct {
	lostAt  time.Duration // since when the replica has had no leader or no vote
	askedAt time.Duration // when the replica last asked whether it was removed; 0 if it has not
}

// askWhetherRemoved is called at the interval Config.LostEvery. Quiescent replicas have a leader, so they need not ask.
func (n *Node) askWhetherRemoved(now time.Duration) {
	for _, p := range n.ticking {
		p.askWhetherRemoved(now)
		p.outliveRemoved()
	}
}

// askWhetherRemoved asks the other nodes of the group whether the group has removed this replica,
// for example while this node was down. A voter asks when it has had no leader for a while. An
// election does not always tell it about the removal, because the members that it knows may have
// been removed as well. A voter of a static cluster need not ask, because its group never moves to other nodes.
// A learner asks even if it knows a leader: it never campaigns, so it would not notice that this leader is gone.
func (p *partition) askWhetherRemoved(now time.Duration) {
	n := p.node
	if !p.serves() || (!p.learns() && (p.leader() != 0 || n.managed == nil)) {
		p.contact.lostAt = now
		return
	}
	every := n.cfg.LostEvery
	if n.managed != nil && p == n.managed.metadata && p.learns() && p.replica.LeaderSilentFor() < n.transferTimeout() {
		// Learners of the metadata group ask less often while they hear their leader. In a large cluster,
		// most nodes are such learners all the time, so their requests would be too many.
		every *= 10
	}
	if now-p.contact.lostAt < n.transferTimeout() || (p.contact.askedAt != 0 && now-p.contact.askedAt < every) {
		return
	}
	p.contact.askedAt = now
	for _, node := range p.others() {
		n.Send(node, wire.Message{Group: p.spec.Group, Control: &wire.Leaving{
			From: p.replica.Self(), Index: p.replica.Membership().Index,
		}})
	}
}

// learns reports whether the replica is a learner, or no member at all.
func (p *partition) learns() bool {
	m, ok := p.replica.Membership().Member(p.replica.Self())
	return !ok || m.Learner
}

// reportAbsent is called with groups that are being moved from this node to other nodes. This node
// has no replica of these groups any more, for example because its disk was replaced. reportAbsent
// tells this to the other members of each group. The leader can then remove this node from the
// group.
func (m *managed) reportAbsent(groups []env.GroupID) {
	n := m.n
	for _, g := range groups {
		for _, node := range m.state.Partition(g).Holders() {
			if node != n.cfg.Node {
				n.Send(node, wire.Message{Group: g, Control: &wire.Lost{
					Nonce: 1, Disk: n.journal.Disk(), Incarnation: n.journal.Incarnation(),
				}})
			}
		}
	}
}

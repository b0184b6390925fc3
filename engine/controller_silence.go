package engine

import (
	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/internal/peers"
	"github.com/lockstep-log/lockstep/engine/metadata"
)

// silent reports whether a node has been silent for longer than Config.VoterSilence. Its vote in
// the metadata group, and the replicas that are moving to it, then go to other nodes.
func (m *managed) silent(node env.NodeID) bool {
	return m.n.cfg.VoterSilence > 0 && m.n.peers.JudgedSilentFor(node, m.n.cfg.VoterSilence)
}

// placeSilence is how long a node may be silent and still get new partitions. A partition on a node
// that is down would lack a replica or even a leader from the start.
const placeSilence = peers.OfflineAfter

// placed completes the command c before it is proposed:
//
//   - It chooses the number of replicas of a new topic if the command does not name it.
//   - If some nodes are silent, it chooses the nodes of new partitions, because only the controller
//     knows which nodes are silent.
//   - If another node may run an older program that does not know some of the settings, it removes
//     what that program can do without (see shortened).
//   - It chooses the version of the command (see versioned).
//
// Only the controller does this, so that nodes with different versions of the program apply the
// command in the same way.
func (m *managed) placed(c metadata.Command) metadata.Command {
	silent := func(node env.NodeID) bool { return m.n.peers.JudgedSilentFor(node, placeSilence) }
	if !m.home.replica.Leading() {
		return c
	}
	s := m.current()
	if create, ok := c.(metadata.CreateTopic); ok {
		c = m.withSettings(m.withFactor(create))
	}
	c = m.versioned(m.shortened(c))
	if anySilent(s, silent) {
		return s.Placed(c, silent)
	}
	return c
}

// withFactor chooses the number of replicas of a new topic if the command does not name it.
func (m *managed) withFactor(c metadata.CreateTopic) metadata.CreateTopic {
	if c.Factor == 0 && len(c.Placement) == 0 {
		c.Factor = 1
		if !c.Unreplicated {
			c.Factor = int32(m.current().Capacity(m.firstNodes()).Factor())
		}
	}
	return c
}

// firstNodes returns the nodes that the cluster began with.
func (m *managed) firstNodes() (ids []env.NodeID) {
	for _, r := range m.n.cfg.Topology.Metadata {
		ids = append(ids, r.Node)
	}
	return ids
}

func anySilent(s *metadata.State, silent metadata.Silent) bool {
	for n := range s.Nodes() {
		if n.State == metadata.Active && silent(n.ID) {
			return true
		}
	}
	return false
}

package engine

import (
	"time"

	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/metadata"
)

// planEvery is how often the controller plans moves if the metadata has changed.
const planEvery = time.Second

// planAnew is the interval at which the controller plans again although the metadata has not
// changed. The controller does so only while moves are waiting or under way, because these moves
// may need other target nodes when a node becomes silent, or can begin when one is heard again.
const planAnew = 10 * time.Second

// plan moves partitions away from nodes that drain or were removed, at most Config.MovesAtOnce at a
// time. It gives GroupTopic or the states more replicas after the cluster has grown. If Config.Rebalance is true, it
// also spreads partitions evenly.
func (m *managed) plan(now time.Duration) {
	if !m.nextPlan.Passed(now, planEvery) || m.planning || m.n.cfg.MovesAtOnce == 0 || !m.home.replica.Leading() {
		return
	}
	s := m.current()
	if anew := m.nextReplan.Passed(now, planAnew) && m.unsettled; s.Version() == m.plannedVersion && !anew {
		return
	}
	m.plannedVersion = s.Version()
	moves, stuck := s.Evacuate(m.n.cfg.MovesAtOnce, m.silent)
	delayed := m.n.cfg.Rebalance && anySilent(s, m.silent)
	m.unsettled = len(stuck) > 0 || s.MovingCount() > 0 || delayed
	if moves == nil {
		moves = m.planGrowth(s, now)
	}
	if moves == nil && m.n.cfg.Rebalance && !delayed {
		moves = s.Rebalance(m.n.cfg.MovesAtOnce)
	}
	if moves == nil {
		return
	}
	m.planning = true
	m.n.administer(*moves, 0, func(r AdminResponse) {
		m.planning = false
		if r.Err != None {
			// The moves were not started. Version 0 makes the controller plan again, even if the
			// metadata does not change.
			m.plannedVersion = 0
		}
	})
}

// shrinkWithin is how long a growing topic stays as it is after an operator has taken replicas away. That is the
// first step to a cluster of fewer than three nodes, and the second one is to drain a node.
const shrinkWithin = 10 * time.Minute

// planGrowth returns the moves that give the growing topic as many replicas as it gets in a new cluster, or nil.
func (m *managed) planGrowth(s *metadata.State, now time.Duration) *metadata.Reassign {
	t, factor := m.growing(s)
	switch {
	case t == nil || factor < 2:
		return nil
	case now < m.growFrom:
		m.unsettled = true
		return nil
	}
	moves, more := s.GrowTo(t, factor, m.n.cfg.MovesAtOnce, func(node env.NodeID) bool {
		return m.silent(node) || m.n.peers.JudgedSilentFor(node, placeSilence)
	})
	m.unsettled = m.unsettled || more
	return moves
}

// noteShrinking compares a new state with the one before it. Every node does so, because it may be the next
// controller.
func (m *managed) noteShrinking(was, is *metadata.State) {
	t, factor := m.growing(is)
	if was == nil || t == nil {
		return
	}
	if _, before := m.growing(was); factor > before && m.n.cfg.StateTopic != "" {
		m.growFrom = 0 // a node has joined, so the cluster does not shrink
	}
	for p := range is.Partitions(t) {
		if before := was.Partition(p.Group); before != nil && len(p.Wish) < min(len(before.Wish), metadata.UsualFactor) {
			m.growFrom = m.n.env.Clock.Monotonic() + shrinkWithin
		}
	}
	if m.growFrom != 0 && factor < 2 {
		m.growFrom = 0
	}
}

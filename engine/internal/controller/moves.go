package controller

import (
	"time"

	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/internal/periodic"
	"github.com/lockstep-log/lockstep/engine/metadata"
)

const (
	// planEvery is how often the controller plans moves if the metadata has changed.
	planEvery = time.Second
	// replanEvery is how often it plans although the metadata has not changed, while moves are waiting or under way.
	// They may need other target nodes when a node becomes silent, or can begin when one is heard again.
	replanEvery = 10 * time.Second
	// shrinkWithin is how long a growing topic stays as it is after an operator has taken replicas away. That is the
	// first step to a cluster of fewer than three nodes, and the second one is to drain a node.
	shrinkWithin = 10 * time.Minute
)

// planner is the state of the planning of moves.
type planner struct {
	next      periodic.Due
	nextAnew  periodic.Due
	version   uint64        // of the metadata that the last plan was made from; 0 if that plan has failed
	proposing bool          // the moves of the last plan are still being committed
	unsettled bool          // moves were waiting or under way when the last plan was made
	growFrom  time.Duration // the growing topic gets no further replicas before this time
}

// Tick proposes the next moves when it is time, at most Config.MovesAtOnce at once.
func (c *Controller) Tick(now time.Duration) {
	p := &c.planner
	if !p.next.Passed(now, planEvery) || p.proposing || c.cfg.MovesAtOnce == 0 || !c.leading() {
		return
	}
	s := c.env.State()
	anew := p.nextAnew.Passed(now, replanEvery) && p.unsettled
	if s.Version() == p.version && !anew {
		return
	}
	p.version = s.Version()
	moves := c.plan(s, now)
	if moves == nil {
		return
	}
	p.proposing = true
	c.env.Propose(*moves, func(ok bool) {
		p.proposing = false
		if !ok {
			p.version = 0
		}
	})
}

// plan returns the next moves, or nil. First, partitions leave nodes that drain or were removed. Then the growing topic
// gets more replicas. Last, if Config.Rebalance is true and no node is silent, partitions are spread evenly.
func (c *Controller) plan(s *metadata.State, now time.Duration) *metadata.Reassign {
	moves, stuck := s.Evacuate(c.cfg.MovesAtOnce, c.Silent)
	delayed := c.cfg.Rebalance && anyActive(s, c.Silent)
	c.planner.unsettled = len(stuck) > 0 || s.MovingCount() > 0 || delayed
	if moves == nil {
		moves = c.planGrowth(s, now)
	}
	if moves == nil && c.cfg.Rebalance && !delayed {
		moves = s.Rebalance(c.cfg.MovesAtOnce)
	}
	return moves
}

// planGrowth returns the moves that give the growing topic as many replicas as it gets in a new cluster, or nil.
func (c *Controller) planGrowth(s *metadata.State, now time.Duration) *metadata.Reassign {
	p := &c.planner
	t, factor := c.growing(s)
	switch {
	case t == nil || factor < 2:
		return nil
	case now < p.growFrom:
		p.unsettled = true
		return nil
	}
	moves, more := s.GrowTo(t, factor, c.cfg.MovesAtOnce, func(node env.NodeID) bool {
		return c.Silent(node) || c.offline(node)
	})
	p.unsettled = p.unsettled || more
	return moves
}

// StateChanged notices when an operator takes replicas away from the growing topic. Every node calls it, because it may
// be the next controller. was is nil for the first state.
func (c *Controller) StateChanged(was, is *metadata.State) {
	t, factor := c.growing(is)
	if was == nil || t == nil {
		return
	}
	if _, before := c.growing(was); factor > before && c.cfg.StateTopic != "" {
		c.planner.growFrom = 0 // a node has joined, so the cluster does not shrink
	}
	for p := range is.Partitions(t) {
		before := was.Partition(p.Group)
		if before != nil && len(p.Targets) < min(len(before.Targets), metadata.UsualFactor) {
			c.planner.growFrom = c.env.Clock.Monotonic() + shrinkWithin
		}
	}
	if factor < 2 {
		c.planner.growFrom = 0
	}
}

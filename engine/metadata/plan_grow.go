package metadata

import (
	"slices"

	"github.com/lockstep-log/lockstep/engine/env"
)

// Grow plans the next moves that give the partitions of a topic UsualFactor replicas. At most `limit`
// partitions move at a time, including those that are moving already. The command is nil if no move is
// possible now, and `more` reports whether other partitions wait.
//
// A partition gets all its new replicas at once, so it keeps its single one in a cluster of two nodes. With
// two replicas, the loss of either node would stop it, and neither node could be decommissioned.
func (s *State) Grow(t *Topic, limit int, silent Silent) (_ *Reassign, more bool) {
	return s.GrowTo(t, UsualFactor, limit, silent)
}

// GrowTo is like Grow, for any number of replicas.
func (s *State) GrowTo(t *Topic, factor, limit int, silent Silent) (_ *Reassign, more bool) {
	pl := newPlan(s, limit, silent)
	pl.loads.countTopic(pl.s, t)
	for p := range s.Partitions(t) {
		if len(p.Targets) >= factor {
			continue
		}
		if pl.room <= 0 || !pl.movable(p) || !pl.loads.canGrow(p, factor) {
			more = true
			continue
		}
		pl.add(p, pl.loads.grown(p, factor))
	}
	return pl.reassign(), more
}

// canGrow reports whether `factor` active nodes respond, and the nodes of the partition are among them.
func (loads *nodeLoads) canGrow(p *Partition, factor int) bool {
	heard := 0
	for _, n := range loads.nodes {
		if !n.silent {
			heard++
		} else if slices.Contains(p.Targets, n.node) {
			return false
		}
	}
	return heard >= factor
}

// grown returns the target replicas of a partition with further nodes, and with the preferred leader that
// leads the fewest partitions.
func (loads *nodeLoads) grown(p *Partition, factor int) []env.NodeID {
	defer loads.nextPartition()
	target := slices.Clone(p.Targets)
	for _, n := range target {
		loads.choose(loads.find(n))
	}
	for len(target) < factor {
		at := loads.pick()
		loads.add(at)
		target = append(target, loads.nodes[at].node)
	}
	was := &loads.nodes[loads.find(target[0])]
	was.leads, was.leadsAll = was.leads-1, was.leadsAll-1
	loads.chooseLeader(target)
	return target
}

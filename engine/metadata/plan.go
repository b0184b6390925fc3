package metadata

import (
	"cmp"
	"slices"

	"github.com/lockstep-log/lockstep/engine/env"
)

// plan collects moves of partitions for one command.
type plan struct {
	s     *State
	loads *nodeLoads // the loads after the planned moves
	room  int        // number of further partitions that may start to move
	moves []Move
	moved map[env.GroupID]bool
}

func newPlan(s *State, limit int, silent Silent) *plan {
	pl := &plan{s: s, loads: loadsOf(s, silent), room: limit, moved: map[env.GroupID]bool{}}
	for p := range s.Moving() {
		if s.canEnd(p) {
			pl.room--
		}
	}
	return pl
}

// canEnd reports whether a move can end with the nodes that the cluster has. Other moves must not hold up the rest.
func (s *State) canEnd(p *Partition) bool {
	active, lost := 0, false
	for n := range s.Nodes() {
		if n.State == Active {
			active++
		}
		lost = lost || (n.State == Gone && slices.Contains(p.Targets, n.ID))
	}
	return (!lost || active >= len(p.Targets)) && s.hasQuorumLeft(p.Before)
}

// hasQuorumLeft reports whether more than half of a partition's nodes are still in the cluster. If
// not, the partition's group cannot change its members any more, so a move of the partition never
// ends. Such a move must not count towards the limit of simultaneous moves.
func (s *State) hasQuorumLeft(nodes []env.NodeID) bool {
	left := 0
	for _, id := range nodes {
		if n, _ := s.Node(id); n.State != Gone {
			left++
		}
	}
	return left > len(nodes)/2
}

func (pl *plan) add(p *Partition, target []env.NodeID) {
	pl.moves = append(pl.moves, Move{Group: p.Group, Nodes: target, Replaces: p.TargetsVersion})
	pl.moved[p.Group] = true
	if !p.Moving() && !sameNodes(p.Targets, target) && pl.s.hasQuorumLeft(p.Targets) {
		pl.room--
	}
}

// reassign returns a command with the moves of the plan, but at most MaxMoves of them. It returns
// nil if the plan is empty.
func (pl *plan) reassign() *Reassign {
	if len(pl.moves) == 0 {
		return nil
	}
	slices.SortFunc(pl.moves, func(a, b Move) int { return cmp.Compare(a.Group, b.Group) })
	return &Reassign{Moves: pl.moves[:min(len(pl.moves), MaxMoves)]}
}

// Stuck is a partition that cannot leave a node.
type Stuck struct {
	Partition *Partition
	Why       string
}

// Evacuate plans the next moves of replicas away from nodes that are draining or removed. If a
// partition is already moving to a node that has become silent, Evacuate plans another target for
// it. It moves no other replicas.
//
// At most `limit` partitions move at a time, including those that are moving already. Partitions
// without a quorum or without enough nodes do not count, because their moves never end. The command is
// nil if no move is needed or possible now. The second result lists the partitions that cannot
// leave their node.
func (s *State) Evacuate(limit int, silent Silent) (*Reassign, []Stuck) {
	var stuck []Stuck
	pl := newPlan(s, limit, silent)
	for _, g := range s.leaving(silent) {
		p := s.Partition(g)
		if p.Unreplicated {
			stuck = append(stuck, Stuck{p, "it is unreplicated and cannot move: delete the topic"})
			continue
		}
		if !p.Moving() && pl.room <= 0 && s.hasQuorumLeft(p.Targets) {
			continue
		}
		if target := pl.loads.replace(p); target == nil {
			stuck = append(stuck, Stuck{p, "too few nodes are active and heard of for its replicas: add nodes, or reassign it to fewer"})
		} else {
			pl.add(p, target)
		}
	}
	return pl.reassign(), stuck
}

// leaving returns the groups of the partitions that Evacuate has to move. These are the partitions
// with a target node that is draining or removed, and the partitions that are moving to a silent
// node. Topics that are being deleted are left out.
func (s *State) leaving(silent Silent) (groups []env.GroupID) {
	for p := range s.Moving() {
		silentAndNew := func(n env.NodeID) bool { return silent(n) && !slices.Contains(p.Before, n) }
		if slices.ContainsFunc(p.Targets, silentAndNew) {
			groups = append(groups, p.Group)
		}
	}
	for _, r := range s.nodes.all() {
		if r.node.State != Draining && r.node.State != Gone || r.replicas == 0 {
			continue
		}
		for p := range s.GroupsOn(r.node.ID) {
			if slices.Contains(p.Targets, r.node.ID) && !s.TopicByID(p.Topic).Deleting {
				groups = append(groups, p.Group)
			}
		}
	}
	slices.Sort(groups)
	return slices.Compact(groups)
}

// NeededForMoves returns an error if the given node must stay active. This is the case if a replica
// has to leave another node, and without the given node there would be too few active nodes for all
// replicas of that partition. The state itself does not check this when it applies DrainNode or
// RemoveNode: earlier versions of the program do not check it either, and every node must get the
// same result from a command. So the controller must call NeededForMoves before it proposes such a
// command.
func (s *State) NeededForMoves(node env.NodeID) *Error {
	if n, _ := s.Node(node); n.State != Active {
		return nil
	}
	active := len(s.Capacity(nil).Active)
	for _, g := range s.leaving(None) {
		if p := s.Partition(g); !p.Unreplicated && len(p.Targets) == active {
			return reject(InvalidReplicationFactor, "node %d is needed for %s, which has a replica that must leave another node: add a node first, or reassign the partition to fewer nodes", node, s.describe(p))
		}
	}
	return nil
}

// Grows reports whether a command gives a partition more replicas than it has now.
func (s *State) Grows(c Command) bool { return len(s.growing(c)) > 0 }

// movesOf returns the moves of a Reassign or CancelReassign in a new slice.
func (s *State) movesOf(c Command) (moves []Move) {
	switch c := c.(type) {
	case Reassign:
		moves = slices.Clone(c.Moves)
	case CancelReassign:
		for _, g := range c.Groups {
			if p := s.Partition(g); p != nil && p.Moving() {
				moves = append(moves, Move{Group: g, Nodes: p.Before})
			}
		}
	}
	return moves
}

// growing returns those moves of a Reassign or CancelReassign that give a partition more replicas.
func (s *State) growing(c Command) []Move {
	return slices.DeleteFunc(s.movesOf(c), func(m Move) bool {
		p := s.Partition(m.Group)
		return p == nil || len(m.Nodes) <= len(p.Targets)
	})
}

// RoomForMoves returns an error if a Reassign or CancelReassign would make it impossible to drain a
// node. This happens if the command gives a partition more replicas than there are active nodes,
// and one of these replicas is on a draining node. This replica could never leave the node, because
// no active node would be free for it. The controller must call RoomForMoves before it proposes a
// Reassign or CancelReassign, because the state itself does not reject the command.
func (s *State) RoomForMoves(c Command) *Error {
	active := len(s.Capacity(nil).Active)
	for _, m := range s.growing(c) {
		p := s.Partition(m.Group)
		if len(m.Nodes) <= active {
			continue
		}
		for _, id := range m.Nodes {
			if n, _ := s.Node(id); n.State == Draining {
				return reject(InvalidReplicaAssignment, "%s: the replica on node %d has to leave this node, which is draining, but no other node is left for it: add a node first, or name fewer nodes", s.describe(p), id)
			}
		}
	}
	return nil
}

// stays reports whether node n may stay a target replica of p. The state of the node must be
// Active. If the node does not respond and p is moving, the node must also have been a target
// replica before the move.
func (loads *nodeLoads) stays(p *Partition, n env.NodeID) bool {
	at := loads.find(n)
	return at >= 0 && (!loads.nodes[at].silent || !p.Moving() || slices.Contains(p.Before, n))
}

// replace returns new target replicas for a partition. Each node that must leave is replaced by
// another one. The result is nil if there are not enough nodes. If the preferred leader must leave,
// the target node that leads the fewest partitions becomes the preferred leader.
func (loads *nodeLoads) replace(p *Partition) []env.NodeID {
	defer loads.nextPartition()
	was := p.Targets
	target := slices.Clone(p.Targets)
	for _, n := range was {
		if loads.stays(p, n) {
			loads.choose(loads.find(n))
		}
	}
	var fresh []int
	for i, n := range was {
		if loads.stays(p, n) {
			continue
		}
		at := loads.pick()
		if at < 0 {
			for _, at := range fresh {
				loads.remove(at)
			}
			return nil
		}
		loads.add(at)
		fresh = append(fresh, at)
		target[i] = loads.nodes[at].node
	}
	if !loads.stays(p, was[0]) {
		loads.chooseLeader(target)
	}
	return target
}

// Rebalance plans the next moves that spread replicas evenly over the active nodes, for example
// after a node was added. It has three steps:
//
//  1. It moves replicas of partitions that could be spread better over the racks.
//  2. It moves replicas from nodes with many replicas to nodes with at least 2 fewer.
//  3. If no replica has to move, it evens out the preferred leaders.
//
// At most `limit` partitions move at a time, including those that are moving already. Rebalance
// ignores partitions that are moving, and those that Evacuate has to move. It returns nil if no
// move is needed or allowed now. It must not be called while a node is silent, because it could
// move replicas to that node.
func (s *State) Rebalance(limit int) *Reassign {
	pl := newPlan(s, limit, None)
	pl.spreadRacks()
	pl.levelLoads()
	if len(pl.moves) == 0 && pl.room == limit { // no move that can end is planned or under way
		pl.levelLeaders(limit)
	}
	return pl.reassign()
}

// movable reports whether a move of the partition may be added to the plan. It returns false in
// these cases:
//
//   - The partition is unreplicated.
//   - The partition is moving, or the plan has a move for it already.
//   - The partition has a target node that is not active.
//   - The topic is being deleted.
func (pl *plan) movable(p *Partition) bool {
	if p.Unreplicated || p.Moving() || pl.moved[p.Group] || pl.s.TopicByID(p.Topic).Deleting {
		return false
	}
	for _, n := range p.Targets {
		if pl.loads.find(n) < 0 {
			return false
		}
	}
	return true
}

// sharedRacks counts the pairs of replicas that are in the same rack.
func (loads *nodeLoads) sharedRacks(target []env.NodeID) (pairs int) {
	for i, a := range target {
		for _, b := range target[:i] {
			if loads.nodes[loads.find(a)].rack == loads.nodes[loads.find(b)].rack {
				pairs++
			}
		}
	}
	return pairs
}

// leastSharedRacks returns the smallest possible number of pairs of replicas in the same rack (see
// sharedRacks), for a partition with `factor` replicas.
func (loads *nodeLoads) leastSharedRacks(factor int) (pairs int) {
	used := make([]int, len(loads.racks))
	for range factor {
		best := -1
		for i := range used {
			if used[i] < loads.racks[i].nodes && (best < 0 || used[i] < used[best]) {
				best = i
			}
		}
		if best < 0 {
			return pairs
		}
		pairs += used[best]
		used[best]++
	}
	return pairs
}

// spreadRacks looks for partitions whose replicas could be spread better over the racks, and moves
// one replica of each.
func (pl *plan) spreadRacks() {
	least := make([]int, MaxFactor+1)
	for factor := range least {
		least[factor] = pl.loads.leastSharedRacks(factor)
	}
	for _, p := range pl.s.groups.all() {
		if pl.room <= 0 {
			return
		}
		if pl.movable(p) && pl.loads.sharedRacks(p.Targets) > least[len(p.Targets)] {
			if target := pl.loads.spread(p.Targets); target != nil {
				pl.add(p, target)
			}
		}
	}
}

// spread moves one replica of a partition to another node, so that fewer replicas of the partition
// share a rack. It returns the new targets, or nil if no move helps. Among moves that help equally,
// it chooses the one from the node with the most replicas to the node with the fewest.
func (loads *nodeLoads) spread(was []env.NodeID) []env.NodeID {
	var best []env.NodeID
	crowd, load := loads.sharedRacks(was), 0
	from, to := -1, -1
	for i, n := range was {
		for at := range loads.nodes {
			if slices.Contains(was, loads.nodes[at].node) {
				continue
			}
			target := slices.Clone(was)
			target[i] = loads.nodes[at].node
			c, l := loads.sharedRacks(target), loads.nodes[at].all-loads.nodes[loads.find(n)].all
			if c < crowd || c == crowd && best != nil && l < load {
				best, crowd, load, from, to = target, c, l, loads.find(n), at
			}
		}
	}
	if best != nil {
		loads.move(from, to)
	}
	return best
}

// move changes the counts as if one replica had moved from one node to the other.
func (loads *nodeLoads) move(from, to int) {
	loads.remove(from)
	loads.add(to)
	loads.nextPartition()
}

// levelLeaders gives at most `limit` partitions another preferred leader, so that each node leads
// about as many partitions as the others.
func (pl *plan) levelLeaders(limit int) {
	var parts []*Partition
	var targets [][]env.NodeID
	leads := make(map[env.NodeID]int, len(pl.loads.nodes))
	for _, at := range pl.loads.nodes {
		leads[at.node] = at.leadsAll
	}
	for _, p := range pl.s.groups.all() {
		if pl.movable(p) {
			parts = append(parts, p)
			targets = append(targets, slices.Clone(p.Targets))
		}
	}
	for _, h := range evenLeaders(targets, leads, limit) {
		h.take(targets[h.target])
	}
	for i, p := range parts {
		if !slices.Equal(p.Targets, targets[i]) {
			pl.add(p, targets[i])
		}
	}
}

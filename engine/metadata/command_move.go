package metadata

import (
	"encoding/binary"
	"slices"

	"github.com/lockstep-log/lockstep/engine/env"
)

// Reassign changes the target replicas of partitions. If any of the moves is not allowed, the whole
// command is rejected. If a move only changes the order of the nodes, no replica moves, but the
// preferred leader may change. The answer is of type Moved.
type Reassign struct {
	Moves []Move
	// Revised is set by the controller. The first version refuses fewer nodes than min.insync.replicas even if the
	// partition has no more than these now.
	Revised bool
}

// Move gives one partition new target replicas.
type Move struct {
	Group env.GroupID
	Nodes []env.NodeID // the new target replicas, the preferred leader first
	// Replaces is the TargetsVersion of the partition when the move was planned. If the partition has
	// another version when the command is applied, the move is skipped. If Replaces is 0, the move
	// is never skipped.
	Replaces uint64
}

func (c Reassign) kind() kind {
	if c.Revised {
		return kindReassignRevised
	}
	return kindReassign
}

func (c Reassign) body(dst []byte) []byte {
	dst = binary.AppendUvarint(dst, uint64(len(c.Moves)))
	for _, m := range c.Moves {
		dst = appendNodes(binary.AppendUvarint(dst, uint64(m.Group)), m.Nodes)
		dst = binary.AppendUvarint(dst, m.Replaces)
	}
	return dst
}

func readReassign(r *reader) Command {
	return Reassign{Moves: list(r, MaxMoves, func() Move {
		return Move{env.GroupID(r.Uvarint()), r.nodes(), r.Uvarint()}
	})}
}

func (c Reassign) apply(t *transaction) (Answer, *Error) {
	if bad := checkCount(len(c.Moves)); bad != nil {
		return nil, bad
	}
	var answer Moved
	seen := make(map[env.GroupID]bool, len(c.Moves))
	for _, m := range c.Moves {
		if seen[m.Group] {
			return nil, reject(InvalidRequest, "group %d is moved twice in one command: move it once", m.Group)
		}
		seen[m.Group] = true
		p, bad := t.livePartition(m.Group)
		if m.Replaces != 0 && (bad != nil || p.TargetsVersion != m.Replaces) {
			answer.Skipped++
			continue
		}
		if bad == nil {
			bad = t.checkMove(p, m.Nodes, c.Revised)
		}
		if bad != nil {
			return nil, bad
		}
		if next := p.withTarget(m.Nodes, t.index); next != p {
			t.putPartition(p, next)
			answer.Partitions++
		}
	}
	return answer, nil
}

func checkCount(n int) *Error {
	if n < 1 || n > MaxMoves {
		return reject(InvalidRequest, "%d partitions in one command: give 1 to %d", n, MaxMoves)
	}
	return nil
}

// livePartition returns the partition of a group. It returns an error if the group does not exist
// or its topic is being deleted.
func (s *State) livePartition(g env.GroupID) (*Partition, *Error) {
	p := s.Partition(g)
	if p == nil || s.TopicByID(p.Topic).Deleting {
		return nil, reject(UnknownTopicOrPartition, "group %d does not belong to a topic: look up the partition again", g)
	}
	return p, nil
}

func (s *State) checkMove(p *Partition, nodes []env.NodeID, revised bool) *Error {
	where := s.describe(p)
	switch {
	case p.Unreplicated && !slices.Equal(nodes, p.Targets):
		return reject(InvalidReplicaAssignment, "%s is unreplicated and cannot move: create a topic on the other node instead", where)
	case len(nodes) < 1 || len(nodes) > MaxFactor:
		return reject(InvalidReplicaAssignment, "%s: %d nodes are named: name 1 to %d", where, len(nodes), MaxFactor)
	case !revised && len(nodes) < s.TopicByID(p.Topic).minISR():
		return s.tooFewNodes(p, len(nodes))
	}
	return s.checkNodes(where, nodes, slices.Concat(p.Targets, p.Before))
}

// CancelReassign restores the target replicas that partitions had before they began to move. It
// skips partitions that are not moving, and is rejected if none is moving. Repeating it changes
// nothing. The answer is of type Moved.
type CancelReassign struct {
	Groups  []env.GroupID
	Revised bool // as in Reassign
}

func (c CancelReassign) kind() kind {
	if c.Revised {
		return kindCancelReassignRevised
	}
	return kindCancelReassign
}

func (c CancelReassign) body(dst []byte) []byte {
	dst = binary.AppendUvarint(dst, uint64(len(c.Groups)))
	for _, g := range c.Groups {
		dst = binary.AppendUvarint(dst, uint64(g))
	}
	return dst
}

func readCancelReassign(r *reader) Command {
	return CancelReassign{Groups: list(r, MaxMoves, func() env.GroupID { return env.GroupID(r.Uvarint()) })}
}

func (c CancelReassign) apply(t *transaction) (Answer, *Error) {
	if bad := checkCount(len(c.Groups)); bad != nil {
		return nil, bad
	}
	var answer Moved
	for _, g := range c.Groups {
		p, bad := t.livePartition(g)
		if bad != nil {
			return nil, bad
		}
		if !p.Moving() {
			answer.Skipped++
			continue
		}
		if bad := t.checkMove(p, p.Before, c.Revised); bad != nil {
			return nil, bad
		}
		if next := p.withTarget(p.Before, t.index); next != p {
			t.putPartition(p, next)
			answer.Partitions++
		}
	}
	if answer.Skipped == len(c.Groups) {
		return nil, reject(NoReassignmentInProgress, "none of the %d partitions is being reassigned (group %d is the first): there is nothing to cancel", len(c.Groups), c.Groups[0])
	}
	return answer, nil
}

// Settled reports that the members of a group are its target replicas, with no learners and no
// joint configuration. The leader of the group sends it, by the rules in the package comment.
//
// The report has no effect if the targets have changed since, if a later configuration was already
// reported, or if the same report has already arrived. The answer is of type Done.
type Settled struct {
	Group          env.GroupID
	Nodes          []env.NodeID // the members, in any order
	ConfigIndex    uint64       // index of the entry in the group's log that made them the members
	TargetsVersion uint64       // version of the targets; see Partition.TargetsVersion
}

func (c Settled) kind() kind { return kindSettled }

func (c Settled) body(dst []byte) []byte {
	dst = appendNodes(binary.AppendUvarint(dst, uint64(c.Group)), c.Nodes)
	return binary.AppendUvarint(binary.AppendUvarint(dst, c.ConfigIndex), c.TargetsVersion)
}

func readSettled(r *reader) Command {
	return Settled{env.GroupID(r.Uvarint()), r.nodes(), r.Uvarint(), r.Uvarint()}
}

func (c Settled) apply(t *transaction) (Answer, *Error) {
	p, bad := t.livePartition(c.Group)
	switch {
	case bad != nil && c.Group >= firstGroup && c.Group < t.nextGroup: // the group was deleted
		return Done{}, nil
	case bad != nil:
		return nil, bad
	case c.TargetsVersion != p.TargetsVersion || c.ConfigIndex < p.Settled:
		return Done{}, nil
	case !sameNodes(p.Targets, c.Nodes):
		return nil, reject(InvalidRequest, "%s is reported to be on its target nodes %v, but they are %v: "+
			"this is a bug of the node that reported it", t.describe(p), c.Nodes, p.Targets)
	case !p.Moving() && c.ConfigIndex == p.Settled:
		return Done{}, nil
	}
	next := *p
	next.Before, next.Tried, next.Settled = nil, nil, c.ConfigIndex
	t.putPartition(p, &next)
	return Done{Changed: true}, nil
}

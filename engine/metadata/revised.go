package metadata

import "slices"

// AddPartitions, Reassign and CancelReassign have two versions. Logs contain the first ones, so these must keep doing
// what release 0.8.0 does. Clients leave the field Revised false, and the controller chooses the version.

// WithVersion returns the revised or the first version of a command. It returns other commands unchanged.
func WithVersion(c Command, revised bool) Command {
	switch c := c.(type) {
	case AddPartitions:
		c.Revised = revised
		return c
	case Reassign:
		c.Revised = revised
		return c
	case CancelReassign:
		c.Revised = revised
		return c
	default:
		return c
	}
}

// revised returns the decoder for the revised version of a command.
func revised(read func(*reader) Command) func(*reader) Command {
	return func(r *reader) Command { return WithVersion(read(r), true) }
}

// IsRevised reports whether c is the revised version of a command, which needs the feature announce.RevisedCommands.
func IsRevised(c Command) bool {
	return c.kind() >= kindAddPartitionsRevised && c.kind() <= kindCancelReassignRevised
}

// NeedsRevised reports whether the first version of a command would do something else in this state than the revised
// one: give new partitions the wrong number of replicas, or refuse a move that is allowed.
func (s *State) NeedsRevised(c Command) bool {
	if add, ok := c.(AddPartitions); ok {
		t, bad := s.find(add.Name, add.ID)
		return bad == nil && int(add.Total) > t.Partitions() && (t.Factor != t.FirstFactor || t.minISR() > t.Factor)
	}
	return slices.ContainsFunc(s.movesOf(c), func(m Move) bool {
		p, bad := s.livePartition(m.Group)
		return bad == nil && len(m.Nodes) >= p.fewestReplicas() && len(m.Nodes) < s.TopicByID(p.Topic).minISR()
	})
}

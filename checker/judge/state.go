package judge

import (
	"fmt"
	"slices"

	"github.com/lockstep-log/lockstep/checker"
	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/membership"
	"github.com/lockstep-log/lockstep/engine/wal"
	"github.com/lockstep-log/lockstep/sim/cluster/view"
)

// SharedState is the state that a replica has derived from the log of its group, apart from the
// content of its state machine.
type SharedState struct {
	replica  env.ReplicaID
	inSync   []env.ReplicaID
	version  uint64 // index of the entry that has set inSync
	members  membership.State
	settings wal.Settings // zero if the state machine is not a log
}

// Read reads the present state of a replica. It returns false if the state is still the same.
func (s *SharedState) Read(n *view.Node, id env.GroupID) (changed bool) {
	r := n.Replica(id)
	inSync := r.ReplicatedInSync()
	is := SharedState{replica: r.Self(), inSync: inSync.Members, version: inSync.Version, members: r.Membership()}
	if log, ok := n.Log(id); ok {
		is.settings = log.Settings()
	}
	if is.equal(s) {
		return false
	}
	is.inSync = slices.Clone(is.inSync)
	is.members.Members, is.members.Outgoing = slices.Clone(is.members.Members), slices.Clone(is.members.Outgoing)
	*s = is
	return true
}

func (s *SharedState) equal(o *SharedState) bool {
	return s.replica == o.replica && s.settings == o.settings &&
		s.version == o.version && slices.Equal(s.inSync, o.inSync) &&
		s.members.Index == o.members.Index && s.members.Next == o.members.Next &&
		slices.Equal(s.members.Members, o.members.Members) && slices.Equal(s.members.Outgoing, o.members.Outgoing)
}

// Describe returns the state in the form that the oracle group-state compares.
func (s *SharedState) Describe() checker.SharedState {
	out := checker.SharedState{
		InSync:  fmt.Sprintf("%v (entry %d)", s.inSync, s.version),
		Members: fmt.Sprintf("%+v (entry %d, next id %d)", s.members.Members, s.members.Index, s.members.Next),
	}
	if len(s.members.Outgoing) > 0 {
		out.Members += fmt.Sprintf(" and outgoing %+v", s.members.Outgoing)
	}
	if s.settings != (wal.Settings{}) {
		out.Settings = fmt.Sprintf("%+v", s.settings)
	}
	return out
}

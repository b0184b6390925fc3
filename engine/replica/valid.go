package replica

import (
	"fmt"
	"slices"

	"github.com/lockstep-log/lockstep/engine/env"
)

// Check returns an error if the replica's state contradicts itself, which is a bug of this package. It is a hook for tests and
// for the simulator, and may be called between any two callbacks of the event loop.
func (r *Replica) Check() error {
	err := r.validPhases()
	if err == nil && r.rn != nil {
		err = r.valid()
	}
	if err != nil {
		return fmt.Errorf("replica %d: %w", r.cfg.Self, err)
	}
	return nil
}

// valid checks the invariants of a replica whose raft runs:
//
//  1. It has applied only committed entries.
//  2. The replicated in-sync set is sorted, has only voters, and comes from an applied entry.
//  3. Only a leader tracks followers, has a set in force, or sends snapshots.
//  4. The set in force is a part of the replicated set, unless that has changed since the last review.
//  5. A leader knows of no member that has more entries than the leader itself, and lets the journal drop no entry beyond its log.
//  6. The count of queued bytes is that of the queued proposals.
//  7. No member gets two snapshots at a time.
func (r *Replica) valid() error {
	s := &r.insync
	voters, _ := splitIDs(r.members.Members)
	queued := uint64(0)
	for _, p := range r.proposals.queued {
		queued += uint64(len(p.data))
	}
	switch {
	case r.applied > r.commit:
		return fmt.Errorf("invariant 1: entry %d is applied, and %d committed", r.applied, r.commit)
	case !slices.IsSorted(s.state.Members) || !within(s.state.Members, voters) || s.state.Version > r.applied:
		return fmt.Errorf("invariant 2: the in-sync set is %+v, the voters are %v, and entry %d is applied", s.state, voters, r.applied)
	case r.role != env.Leader && (s.tracker != nil || len(s.inForce)+len(r.sendings) > 0):
		return fmt.Errorf("invariant 3: it does not lead, but has the set %v and sends %d snapshots", s.inForce, len(r.sendings))
	case !s.reviewDue && !within(s.inForce, s.state.Members):
		return fmt.Errorf("invariant 4: the set in force is %v, and the replicated one %v", s.inForce, s.state.Members)
	case s.retain > r.lastIndex+1 || slices.ContainsFunc(s.matches, func(m member) bool { return m.match > r.lastIndex }):
		return fmt.Errorf("invariant 5: the log ends at %d, the members have %v, and entries from %d on are retained", r.lastIndex, s.matches, s.retain)
	case queued != r.proposals.bytes:
		return fmt.Errorf("invariant 6: %d bytes are queued, and %d counted", queued, r.proposals.bytes)
	}
	for i := range r.sendings {
		if r.sendings.of(r.sendings[i].to) != &r.sendings[i] {
			return fmt.Errorf("invariant 7: member %d gets two snapshots", r.sendings[i].to)
		}
	}
	return nil
}

// within reports whether all ids of `part` are in `all`.
func within(part, all []env.ReplicaID) bool {
	return !slices.ContainsFunc(part, func(id env.ReplicaID) bool { return !slices.Contains(all, id) })
}

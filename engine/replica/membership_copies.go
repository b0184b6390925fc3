package replica

import (
	"slices"
	"time"

	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/membership"
	"github.com/lockstep-log/lockstep/engine/wire"
)

// Raft knows which entries a member has acknowledged, but not whether its disk still has them. So a member that is to
// be removed may have the last good copy of a record, and the leader first asks a Verifier.

// Verifier checks the copies of the members that stay in a group.
type Verifier interface {
	// Verified is called at each tick at which only its answer delays a removal. It reports whether the removal may
	// be proposed.
	Verified(Removal) bool
	// Receive handles a wire.Verify or a wire.Verified from the Verifier of another member.
	Receive(from env.NodeID, c wire.Control)
}

// Removal describes a change that takes members out of a group.
type Removal struct {
	Voters []env.NodeID        // the target voters
	Stay   []membership.Member // those of them that are in sync and answer
	Commit uint64              // the leader's commit index
	Fewer  bool                // the group will have fewer voters
	Empty  bool                // the member to be removed has no entry of the leader
}

// mayRemove reports whether the members that stay have good copies. Only the fields Fewer and Empty of `removal` need
// to be set.
func (r *Replica) mayRemove(now time.Duration, t Targets, removal Removal) bool {
	if t.Verifier == nil {
		return true
	}
	removal.Voters = t.Voters
	removal.Commit = r.commit
	for _, m := range r.members.Members {
		inSync := now-r.insync.tracker.CaughtUp(m.ID) <= r.cfg.ISRLag && r.insync.matchOf(m.ID) > 0
		if slices.Contains(t.Voters, m.Node) && (m.ID == r.cfg.Self || (inSync && r.answers(m.ID))) {
			removal.Stay = append(removal.Stay, m)
		}
	}
	return t.Verifier.Verified(removal)
}

// mayDismiss is mayRemove for a learner. One that is lost has no copy that could be kept.
func (r *Replica) mayDismiss(now time.Duration, t Targets, m membership.Member) bool {
	if slices.Contains(t.Lost, m.Node) || r.changes.reportOf(m.Node, m.ID) != nil {
		return true
	}
	return r.mayRemove(now, t, Removal{Empty: r.insync.matchOf(m.ID) == 0 && r.answers(m.ID)})
}

package replica

import (
	"slices"
	"time"

	"github.com/lockstep-log/lockstep/engine/env"
)

// Follows reports whether this replica has a leader, and is in the in-sync set as far as it has applied
// the log.
func (r *Replica) Follows() bool {
	return r.rn != nil && r.role == env.Follower && r.Current() && r.install.phase == noSnapshot &&
		r.insync.state.Contains(r.cfg.Self) && !slices.Contains(r.differing(), r.members.Node(r.cfg.Self))
}

// CloseFollowers appends to dst the nodes of the in-sync followers that had this leader's whole log at
// most `lag` ago.
func (r *Replica) CloseFollowers(dst []env.NodeID, lag time.Duration) []env.NodeID {
	s := &r.insync
	if !r.Leading() || s.tracker == nil {
		return dst
	}
	for _, id := range s.inForce {
		m, member := r.members.Member(id)
		// A new leader takes all followers for caught up, but has no match for those that have not answered.
		if !member || id == r.cfg.Self || s.matchOf(id) == 0 || slices.Contains(r.differing(), m.Node) {
			continue
		}
		if r.now()-s.tracker.CaughtUp(id) <= lag || (r.Quiescent() && r.nodeUp(m)) {
			dst = append(dst, m.Node)
		}
	}
	return dst
}

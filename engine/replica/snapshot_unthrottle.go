package replica

import (
	"slices"
	"time"

	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/wire"
)

// commitWait is what a leader has seen of its commit index at its ticks.
type commitWait struct {
	commit uint64
	since  time.Duration // the last tick at which the commit index had risen, or no entry waited for other members
}

// watchCommits is called at a leader's ticks. It tells the members that fetch snapshots whether commits wait for them.
func (r *Replica) watchCommits(now time.Duration) {
	if w := &r.commitWait; w.commit != r.commit || r.insync.matchOf(r.cfg.Self) <= r.commit || w.since == 0 {
		*w = commitWait{commit: r.commit, since: now}
	}
	for i := range r.sendings {
		r.tellUnthrottle(&r.sendings[i])
	}
}

// commitsStall reports whether the leader has had entries on its disk for half an election timeout without committing any.
// The voters that get entries are then too few for a quorum, or too slow.
func (r *Replica) commitsStall() bool {
	w := &r.commitWait
	return w.since != 0 && w.commit == r.commit && r.insync.matchOf(r.cfg.Self) > r.commit && r.now()-w.since >= r.electionTimeout()/2
}

// commitsWaitFor reports whether a member has a vote, and the group cannot commit records. Below min ISR no commit
// stalls, because the leader refuses the records.
func (r *Replica) commitsWaitFor(id env.ReplicaID) bool {
	inSync := len(r.insync.inForce) // 0 until a new leader has committed an entry
	belowMinISR := inSync > 0 && inSync < r.cfg.MinISR
	if !belowMinISR && !r.commitsStall() {
		return false
	}
	voters, _ := splitIDs(slices.Concat(r.members.Members, r.members.Outgoing))
	return slices.Contains(voters, id)
}

// tellUnthrottle sends a notice while commits wait for a snapshot, and one more when that has ended.
func (r *Replica) tellUnthrottle(one *sending) {
	waits := r.commitsWaitFor(one.to)
	if node := r.nodeOf(one.to); (waits || one.unthrottled) && node != 0 {
		r.sendControl(node, &wire.Unthrottle{From: r.cfg.Self, To: one.to, Term: r.term, Urgent: waits})
	}
	one.unthrottled = waits
}

// unthrottle handles a leader's notice. If the next one does not come, the notice expires.
func (r *Replica) unthrottle(o *wire.Unthrottle) {
	if r.cfg.Unthrottle == nil || o.To != r.cfg.Self || o.Term < r.term {
		return
	}
	if o.Urgent {
		r.cfg.Unthrottle(2 * r.electionTimeout())
	} else {
		r.cfg.Unthrottle(0)
	}
}

package replica

import "github.com/lockstep-log/lockstep/engine/env"

// Tick advances raft's clock by one tick and checks all deadlines. On a leader, it also requests a
// review of the in-sync set and of the membership.
func (r *Replica) Tick() {
	if r.Quiescent() {
		return
	}
	shares := r.rn != nil && r.sharesTick()
	if shares && !r.choresDue() {
		return
	}
	r.guard(func() {
		now := r.now()
		r.readQuorum.tick(r)
		r.askForDigests(now)
		if r.quiesce(now) || !shares && r.skipsTick() {
			return
		}
		if !shares {
			r.tickRaft()
			r.tickSuspect()
		}
		if r.role == env.Leader {
			r.insync.reviewDue, r.changes.reviewDue = true, true
			r.sendings.expire(r, now)
			r.sendings.repeat(r, now)
			r.watchCommits(now)
			r.repeatHandOver(now)
			r.yieldIfDiskStalls(now)
		}
		r.reportStaging(now)
		r.askToLeave(now)
		if r.checkpoints.retryAt != 0 && now >= r.checkpoints.retryAt {
			r.checkpoints.retryAt, r.checkpoints.due = 0, true
		}
		r.waiters.expire(now)
		r.reads.expire(now, r)
		r.requestFlush()
	})
}

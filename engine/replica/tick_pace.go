package replica

import "github.com/lockstep-log/lockstep/engine/env"

// When a node dies, all quiescent groups with a member on it wake, possibly thousands at once. They
// wake a second time when the member on the dead node has to leave the in-sync set. Most of these
// groups have no work, but exchange heartbeats 20 times a second until they quiesce again.
//
// This could keep the event loop busy. Groups without a leader would then wait longer for an
// election. The heartbeats between nodes would be late, which wakes even more groups. So if many
// replicas of a node are awake, the replicas without work take part only in every second or third
// tick.

// maxPace is the highest n for which a replica without work takes part only in every n-th tick.
// With this value, heartbeats still arrive well within an election timeout, even if one is lost.
const maxPace = 3

// setPace decides whether the replicas without work take part in every tick, in every second one,
// or in every third one. This depends on how many replicas were awake at this tick.
func (i *Idle) setPace() {
	i.nodeTicks++
	i.pace = 1
	if i.cfg.Crowd > 0 {
		i.pace = min(1+i.awakeReplicas/i.cfg.Crowd, maxPace)
	}
	i.awakeReplicas = 0
}

// pace returns the pace of this replica while it has no work. With pace 3, the replica takes part
// in every third tick. The pace is at most a third of ElectionTicks, but never below 1.
func (r *Replica) pace() int {
	if r.cfg.Idle == nil {
		return 1
	}
	return min(r.cfg.Idle.pace, max(1, r.cfg.ElectionTicks/3))
}

// skipsTick reports whether the replica skips this tick. A follower makes up for the skipped tick
// at its next tick, unless a message of the leader arrives first. A leader does not make up for a
// skipped tick: it sends one heartbeat less. It skips none while no majority answers, because its followers may
// still hear it, and can elect no other leader before it has stepped down.
func (r *Replica) skipsTick() bool {
	i := r.cfg.Idle
	if i == nil {
		return false
	}
	i.awakeReplicas++
	pace := r.pace()
	if pace == 1 || (i.nodeTicks+int(r.cfg.Group%maxPace))%pace == 0 || !r.needsNoTick() {
		return false
	}
	if r.role != env.Leader {
		r.leases.heldTicks = min(r.leases.heldTicks+1, r.cfg.ElectionTicks)
		return true
	}
	return r.majorityAnswers()
}

// majorityAnswers reports whether a leader has lately heard from most voters, including itself.
func (r *Replica) majorityAnswers() bool {
	lead := 0
	for _, m := range r.members.Members {
		switch {
		case m.Learner:
		case m.ID == r.cfg.Self || r.answers(m.ID):
			lead++
		default:
			lead--
		}
	}
	return lead > 0
}

// needsNoTick reports whether the replica may skip a tick, because it has no work in progress.
func (r *Replica) needsNoTick() bool {
	if r.leader == 0 || r.elections.failed != 0 || r.campaign.suspect.leader != 0 || r.checkpoints.retryAt != 0 || r.life.stage == leaving || r.install.phase != noSnapshot || r.commit != r.lastIndex {
		return false
	}
	s, c := &r.insync, &r.changes
	return r.role == env.Follower || r.role == env.Leader && r.readyTerm == r.term &&
		r.waiters.len()+len(r.proposals.queued)+len(r.sendings)+len(c.reports)+len(c.caughtUp) == 0 &&
		!r.reads.pending() &&
		s.pending == 0 && c.pending <= r.applied && !c.markDue && !r.members.Joint() && !r.transferring()
}

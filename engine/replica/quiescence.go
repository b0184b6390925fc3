package replica

import (
	"slices"
	"time"

	"go.etcd.io/raft/v3/raftpb"

	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/membership"
	"github.com/lockstep-log/lockstep/engine/quiet"
)

// The replicas of an idle group are quiescent: they do not tick. Package quiet explains why this is
// useful, and why every group still notices the loss of its leader. The guarantees of that package
// hold only if a replica calls noteActivity for every event other than a heartbeat or a read, in the
// turn of the event loop in which the event occurs.

// quiescence is the state that decides whether a replica is quiescent.
type quiescence struct {
	activity  activity
	activeAt  time.Duration // time of the last tick at which the replica was active
	vainWakes int           // how often in a row the group woke without need, at most maxVainWakes
	offerAt   time.Duration // time from which this leader may try again to make its group quiesce
	place     int           // index of this replica in Idle.quiescent while it is quiescent
	// dropAt is when a quiescent leader must remove an absent member from the in-sync set. A member
	// is absent while its node is down. If no member of the set is absent, dropAt is 0.
	dropAt time.Duration
	// watchesReads is true while the timer of noteRead is running.
	watchesReads bool
}

// activity says whether a replica is quiescent. If it is not, activity also says whether an event
// has occurred since the last tick.
type activity uint8

const (
	inactive  activity = iota // only heartbeats have arrived since the last tick
	active                    // an event other than a heartbeat has occurred since the last tick
	quiescent                 // the replica does not tick
)

func (a activity) mayBecome(next phase) bool { return a != quiescent || next == active }

func (a activity) String() string { return [...]string{"inactive", "active", "quiescent"}[a] }

// Quiescent reports whether the replica is quiescent.
func (r *Replica) Quiescent() bool { return r.quiescence.activity == quiescent }

// noteActivity must be called for every event other than a heartbeat or a read. It wakes a quiescent
// group.
func (r *Replica) noteActivity() {
	if r.Quiescent() {
		r.cfg.Idle.groups.Wake(r.cfg.Group)
	} else {
		become(r, &r.quiescence.activity, active)
	}
}

// noteRead must be called for every linearizable read. A ReadIndex round needs no ticks, so a quiescent group
// stays quiescent. Otherwise a client that asks for the offsets of thousands of partitions would make them all
// exchange heartbeats for a second.
//
// Only ticks repeat a lost heartbeat and end a read whose time is over. So the group wakes after all if reads
// are pending after half an election timeout. It wakes at once if it uses leases, or if the read would then have
// less than the other half left for a second attempt.
func (r *Replica) noteRead(timeout time.Duration) {
	switch q := &r.quiescence; {
	case !r.Quiescent() || timeout < r.electionTimeout() || r.leases.leader != nil:
		r.noteActivity()
	case !q.watchesReads:
		q.watchesReads = true
		r.readQuorum.tick(r)
		r.env.Clock.AfterFunc(r.electionTimeout()/2, func() {
			if q.watchesReads = false; r.reads.pending() {
				r.noteActivity()
			}
		})
	}
}

// Wake wakes the group if it is quiescent. The node calls it when the members may have to change.
func (r *Replica) Wake() { r.noteActivity() }

// endQuiescence is called when this replica stops. It wakes the other members if the group is
// quiescent.
func (r *Replica) endQuiescence() {
	if r.Quiescent() {
		r.cfg.Idle.remove(r)
		r.cfg.Idle.groups.Wake(r.cfg.Group)
	}
}

// wakesGroup reports whether a raft message must wake the group. The result is false for heartbeats
// of the current term and the responses to them, and true for all other messages.
func (r *Replica) wakesGroup(m *raftpb.Message) bool {
	kind := m.GetType()
	return m.GetTerm() != r.term || kind != raftpb.MsgHeartbeat && kind != raftpb.MsgHeartbeatResp
}

// maxVainWakes limits how often the idle time of a group can double. The idle time is the time
// without events after which the group quiesces. It doubles whenever the group wakes although no
// event has occurred in it, for example because heartbeats between nodes were late. If it did not
// double, thousands of groups could quiesce and wake together again and again: this work delays the
// heartbeats, and late heartbeats wake groups.
const maxVainWakes = 4

// quiesce makes the group of a leader quiesce if it has been idle for long enough, and reports
// whether it did.
func (r *Replica) quiesce(now time.Duration) bool {
	if r.quiescence.activity == active {
		become(r, &r.quiescence.activity, inactive)
		r.quiescence.activeAt = now
	}
	i := r.cfg.Idle
	if i == nil || r.role != env.Leader || now-r.quiescence.activeAt < i.cfg.IdleAfter<<r.quiescence.vainWakes || now < r.quiescence.offerAt {
		return false
	}
	r.quiescence.offerAt = now + i.cfg.BeatEvery // time of the next attempt, if this one fails
	for _, m := range r.members.Members {
		if m.ID != r.cfg.Self {
			i.addNode(m.Node)
		}
	}
	if r.hasWork() {
		return false
	}
	r.sharing.choresAt = min(r.sharing.choresAt, r.quiescence.offerAt)
	return i.offer(now, r)
}

// leaderState returns the state of a leader for package quiet. It builds the list of followers in
// the memory of the slice `room`, which saves an allocation.
func (r *Replica) leaderState(room []quiet.Follower) quiet.Leader {
	l := quiet.Leader{
		Term: r.term, Last: r.lastIndex, Commit: r.commit, Applied: r.applied, Ready: r.readyTerm == r.term,
		Joint: r.members.Joint(), Busy: r.hasWork() || r.transferring(), Active: r.quiescence.activeAt, Followers: room,
	}
	for _, m := range r.members.Members {
		if m.ID != r.cfg.Self && r.nodeUp(m) {
			l.Followers = append(l.Followers, quiet.Follower{Node: m.Node, Replica: m.ID, Match: r.insync.matchOf(m.ID)})
		}
	}
	return l
}

// hasWork reports whether a leader has work in progress or due. Its group must not quiesce before
// this work is done.
func (r *Replica) hasWork() bool {
	s, c := &r.insync, &r.changes
	return r.flushHasWork() || r.rn == nil || r.checkpoints.retryAt != 0 || r.life.stage == leaving ||
		len(r.proposals.queued) > 0 || r.waiters.len() > 0 ||
		r.reads.pending() || r.leases.timerArmed ||
		len(r.sendings) > 0 || r.install.phase != noSnapshot ||
		s.pending != 0 || c.pending > r.applied || c.markDue || len(c.reports) > 0 || c.exchange.voters != nil ||
		!r.membersSettled() || r.comparisonDue()
}

// flushHasWork reports whether the next Flush has something to do. Each tick requests a Flush, so a
// requested Flush alone does not count as work. If the request counted, a follower would seem busy
// from each tick to the next Flush. It would then refuse a permission to stop ticking (quiet.Grant)
// that arrives in this time. With bad timing, the group would stay awake for minutes.
func (r *Replica) flushHasWork() bool {
	return r.flushAsked && (r.checkpoints.due || r.rn != nil && r.rn.HasReady())
}

// membersSettled reports whether three conditions hold:
//
//  1. The members are the target replicas.
//  2. All voters whose nodes are up are in sync, and they are a majority of the voters.
//  3. Every voter in the in-sync set may stay there for now, even if its node is down.
//
// So a voter whose node is down does not keep the group awake. The type Idle wakes the group when
// that node is back, or when the voter must leave the in-sync set.
func (r *Replica) membersSettled() bool {
	t := r.targets()
	var voters, up, missed int
	for _, m := range r.members.Members {
		if (t.none() && m.Learner) || (!t.none() && !slices.Contains(t.of(m.Learner), m.Node)) {
			return false
		}
		if m.Learner {
			continue
		}
		voters++
		switch present, member := r.nodeUp(m), r.insync.state.Contains(m.ID); {
		case present && member:
			up++
		case member && r.now() < r.leavesInSyncAt(m.ID):
			missed++
		case present || member:
			return false
		}
	}
	return up > voters/2 && len(r.insync.inForce) == up+missed &&
		(t.none() || (voters == len(t.Voters) && len(r.members.Members) == voters+len(t.Learners)))
}

// leavesInSyncAt returns the time at which a follower must leave the in-sync set, unless it answers
// earlier.
func (r *Replica) leavesInSyncAt(id env.ReplicaID) time.Duration {
	if r.insync.tracker == nil {
		return 0
	}
	return r.insync.tracker.CaughtUp(id) + r.cfg.ISRLag
}

// nodeUp reports whether the node of a member is up. A node counts as up while it answers the
// heartbeats of this node.
func (r *Replica) nodeUp(m membership.Member) bool {
	return m.ID == r.cfg.Self || r.cfg.Idle.groups.Up(m.Node)
}

// of returns the nodes that should have a learner, if the parameter `learner` is true. Otherwise it
// returns the nodes that should have a voter.
func (t Targets) of(learner bool) []env.NodeID {
	if learner {
		return t.Learners
	}
	return t.Voters
}

// followerState returns the state of a follower for package quiet.
func (r *Replica) followerState() quiet.Following {
	return quiet.Following{
		Term: r.term, Node: r.nodeOf(r.leader), Replica: r.cfg.Self, Last: r.lastIndex, Commit: r.commit, Applied: r.applied,
		Busy: r.flushHasWork() || r.checkpoints.retryAt != 0 || r.life.stage == leaving || r.install.phase != noSnapshot,
	}
}

// resumeTicks is called when this replica was quiescent and begins to tick again. If the reason is
// that the leader's node does not answer, the follower does not wait for raft's election timeout. It
// only gives the leader a few ticks to send a heartbeat.
//
// These ticks are necessary because the leader may be alive. If all nodes stood still for a while,
// for example because they run on one overloaded computer, all answers are late.
func (r *Replica) resumeTicks(why quiet.Reason) {
	r.insync.wasQuiescent = r.role == env.Leader
	r.trace(env.Event{Kind: env.EventWoken, Term: r.term, Text: why.String()})
	if why == quiet.Asked {
		r.quiescence.vainWakes = 0
	} else {
		r.quiescence.vainWakes = min(r.quiescence.vainWakes+1, maxVainWakes)
	}
	if r.rn == nil {
		return
	}
	r.requestFlush()
	if why == quiet.PairDown && r.role == env.Follower {
		r.campaign.suspect = suspect{leader: r.leader, ticksLeft: r.cfg.ElectionTicks}
	}
}

// heardWhileQuiescent tells the in-sync tracker when each follower's node last answered a heartbeat
// of this node. A quiescent follower has the whole log, so an answer of its node counts as an
// answer of the follower.
func (r *Replica) heardWhileQuiescent() {
	s := &r.insync
	if !s.wasQuiescent {
		return
	}
	s.wasQuiescent = false
	for _, m := range r.members.Members {
		if m.ID != r.cfg.Self {
			s.tracker.Heard(r.cfg.Idle.groups.Fresh(m.Node), m.ID, s.matchOf(m.ID))
		}
	}
}

package replica

import (
	"slices"
	"time"

	"go.etcd.io/raft/v3"
	"go.etcd.io/raft/v3/raftpb"

	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/lease"
	"github.com/lockstep-log/lockstep/engine/membership"
	"github.com/lockstep-log/lockstep/engine/wire"
)

// leases connects the replica with package lease. The documentation of that package explains each
// rule. It also lists the assumptions A1 to A6, to which the comments in this file refer.
type leases struct {
	leader     *lease.Leader // nil if leases are off: reads then wait for ReadIndex rounds
	term       uint64        // term in which this leader may hold leases; 0 if it may not
	timerArmed bool          // the timer for the next call of renew is running
	timerFired func()        // function that the timer calls; allocated only once

	supporter     *lease.Supporter
	heldTicks     int  // number of ticks that were withheld from raft (tickRaft)
	delayedVotes  int  // number of vote requests that wait until this replica may vote
	leaderDoubted bool // the leader's node seems to be gone; a message of the leader resets this
}

// startLeases is called when raft starts. Before a restart, this replica may have promised its
// leader not to help elect another leader for a while. The replica has forgotten the promise. So it
// takes part in no election until the longest possible promise is over (A3 in package lease). A
// replica that has never run before has promised nothing, so a new group elects its leader at once.
func (r *Replica) startLeases() {
	started := r.now()
	if r.cfg.Created {
		started -= lease.MaxPromise + 1
	}
	r.leases = leases{supporter: lease.NewSupporter(started)}
	if r.cfg.Lease != (lease.Config{}) {
		r.leases.leader = lease.NewLeader(r.cfg.Lease, r.cfg.Self)
	}
	r.leases.timerFired = func() {
		r.leases.timerArmed = false
		r.guard(func() { r.renew(r.now()) })
	}
}

// The following functions run on the leader. It asks the other voters for a promise: for a while,
// they will not help to elect another leader.

// beginLeases allows leases in the current term, after the leader has applied an entry of this term
// (A5 in package lease).
func (r *Replica) beginLeases() {
	if l := &r.leases; l.leader != nil && l.term != r.term {
		l.term = r.term
		incoming, outgoing := r.voters()
		l.leader.Begin(r.term, incoming, outgoing)
	}
}

// voters returns the voters of the applied configuration. If the configuration is joint, `outgoing`
// has the voters of its outgoing half.
func (r *Replica) voters() (incoming, outgoing []env.ReplicaID) {
	incoming, _ = splitIDs(r.members.Members)
	outgoing, _ = splitIDs(r.members.Outgoing)
	return incoming, outgoing
}

// reconfigured passes the new voters to package lease after a change of the membership. It must be
// called in the turn of the event loop in which the change is applied. Messages are sent only at
// the end of the turn, so no message that depends on the change is sent before this call (A5 in
// package lease).
func (l *leases) reconfigured(r *Replica) {
	if l.term != 0 {
		l.leader.Reconfigured(r.voters())
	}
}

// end ends the lease. It must be called when this replica stops leading, before it can send a vote
// for another replica.
func (l *leases) end() {
	if l.leader != nil {
		l.leader.End()
		l.term = 0
	}
}

// revoke ends the lease, and allows no other lease in the same term.
func (l *leases) revoke(r *Replica, why string) {
	if l.leader != nil {
		l.leader.Revoke(r.term)
		r.trace(env.Event{Kind: env.EventLeaseRevoked, Term: r.term, Text: why})
	}
}

// holdsLease reports whether a read can be answered from the lease. The caller must take the time
// `now` from the clock after the read request has arrived. Otherwise the lease could have ended
// before the request arrived. The call also requests that the lease is renewed for later reads.
func (r *Replica) holdsLease(now time.Duration) bool {
	l := &r.leases
	if l.leader == nil {
		return false
	}
	l.leader.Want(now)
	r.renew(now)
	return l.leader.Valid(r.term, now)
}

// Leased reports whether this replica holds a lease at this moment, and could use it to answer a
// read. Unlike a read, the call does not make the leader renew its lease. Leased is meant for
// observers.
func (r *Replica) Leased() bool {
	l := r.leases.leader
	return l != nil && r.CheckLeader() == nil && l.Valid(r.term, r.now())
}

// Promised returns how much longer this replica must stay out of elections, either because it has
// restarted or because of a promise to a leader. It is meant for observers.
func (r *Replica) Promised() time.Duration {
	if r.leases.supporter == nil {
		return 0
	}
	return r.promiseLeft()
}

// renew asks the voters for new promises if it is time to do so. It also starts the timer that
// calls renew again when the next promises are due.
func (r *Replica) renew(now time.Duration) {
	l := &r.leases
	if l.timerArmed {
		return
	}
	due, wanted := l.leader.Due()
	if wanted && due <= now {
		r.sendRound(now)
		due, wanted = l.leader.Due()
	}
	if wanted {
		l.timerArmed = true
		r.env.Clock.AfterFunc(due-now, l.timerFired)
	}
}

// sendRound asks every voter for a promise: for a while, the voter must not help to elect another
// leader.
func (r *Replica) sendRound(now time.Duration) {
	round, ok := r.leases.leader.Send(now)
	if !ok {
		return
	}
	for _, m := range r.members.Members {
		if !m.Learner {
			r.askSupport(m.ID, m.Node, round)
		}
	}
	for _, m := range r.members.Outgoing {
		asked := slices.ContainsFunc(r.members.Members, func(next membership.Member) bool { return next.ID == m.ID && !next.Learner })
		if !m.Learner && !asked {
			r.askSupport(m.ID, m.Node, round)
		}
	}
}

func (r *Replica) askSupport(of env.ReplicaID, node env.NodeID, round lease.Round) {
	if of != r.cfg.Self {
		r.sendControl(node, &wire.LeaseRound{
			From: r.cfg.Self, To: of, Term: round.Term, ID: round.ID, Promise: round.Promise,
		})
	}
}

// supported is called when a voter has promised to support this leader for a while (see sendRound).
// The leader then tries again to answer the reads that wait for a lease.
func (r *Replica) supported(from env.NodeID, o *wire.LeaseSupport) {
	if r.leases.leader == nil || r.rn == nil || o.To != r.cfg.Self || r.nodeOf(o.From) != from {
		return
	}
	r.leases.leader.Supported(o.From, lease.Round{Term: o.Term, ID: o.ID})
	if len(r.reads.waiting)+len(r.reads.inflight) > 0 {
		r.requestFlush()
	}
}

// The following functions run on the other voters. They promise the leader that, for a while, they
// will not help to elect another one.

// support handles a leader's request for a promise. The replica gives the promise if raft follows
// that leader at this moment (A6 in package lease).
func (r *Replica) support(from env.NodeID, o *wire.LeaseRound) {
	if r.rn == nil || o.To != r.cfg.Self || r.nodeOf(o.From) != from {
		return
	}
	now, st := r.now(), r.rn.BasicStatus()
	following := lease.Following{Term: st.GetTerm()}
	if st.RaftState == raft.StateFollower {
		following.Leader = env.ReplicaID(st.Lead)
	}
	if r.leases.supporter.Support(now, o.From, lease.Round{Term: o.Term, ID: o.ID, Promise: o.Promise}, following) {
		r.sendControl(from, &wire.LeaseSupport{From: r.cfg.Self, To: o.From, Term: o.Term, ID: o.ID})
	}
}

// promiseLeft returns for how long this replica must not take part in an election. 0 means that it
// may do so now.
func (r *Replica) promiseLeft() time.Duration {
	return max(0, r.leases.supporter.Until()-r.now()+1)
}

// tickRaft advances raft's clock. While a promise forbids this replica to campaign, the ticks are
// withheld from raft. Raft gets them when the promise ends, so it detects a dead leader as early as
// without leases. If a message of the leader arrives first, the withheld ticks are dropped.
func (r *Replica) tickRaft() {
	l := &r.leases
	if r.waitsForFirstVoter() || r.savesVote() || r.abstains() || r.skipsRaftTick() {
		return
	}
	if r.role != env.Leader && r.promiseLeft() > 0 {
		l.heldTicks = min(l.heldTicks+1, r.cfg.ElectionTicks)
		return
	}
	for ; l.heldTicks > 0; l.heldTicks-- {
		r.rn.Tick()
	}
	r.rn.Tick()
}

// transferContext marks the vote requests of a replica to which the leader has handed over
// leadership. Raft adds this context if the campaign was caused by a MsgTimeoutNow.
const transferContext = "CampaignTransfer"

// maxDelayedVotes limits how many vote requests can wait. They wait while a promise to the leader
// forbids this replica to vote.
const maxDelayedVotes = 8

// mayReachRaft reports whether raft may get a message now (A6 in package lease). If a vote request
// arrives while a promise to the leader forbids this replica to vote, the request waits until the
// promise ends. If it were dropped at once, its sender could lose the election, and would have to
// campaign again later.
func (r *Replica) mayReachRaft(from env.NodeID, disk uint64, w wire.Message) bool {
	m, l := w.Raft, &r.leases
	switch m.GetType() {
	case raftpb.MsgApp, raftpb.MsgHeartbeat, raftpb.MsgSnap:
		if m.GetTerm() >= r.term {
			l.heldTicks, l.leaderDoubted = 0, false // this message shows that the leader is alive
		}
	case raftpb.MsgTimeoutNow:
		return l.supporter.TimeoutNow(r.now(), env.ReplicaID(m.GetFrom()), m.GetTerm())
	case raftpb.MsgVote, raftpb.MsgPreVote:
		if !l.supporter.Refuses(r.now(), m.GetTerm(), string(m.GetContext()) == transferContext) {
			return true
		}
		if l.delayedVotes < maxDelayedVotes {
			l.delayedVotes++
			r.env.Clock.AfterFunc(r.promiseLeft(), func() {
				r.leases.delayedVotes--
				if r.promiseLeft() == 0 { // otherwise the promise was renewed, and the request is dropped
					r.Step(from, disk, w)
				}
			})
		}
		return false
	default:
	}
	return true
}

func (r *Replica) sendControl(to env.NodeID, o wire.Control) {
	r.cfg.Host.Send(to, wire.Message{Group: r.cfg.Group, Control: o})
}

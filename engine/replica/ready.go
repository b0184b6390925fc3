package replica

import (
	"errors"
	"time"

	"go.etcd.io/raft/v3"
	"go.etcd.io/raft/v3/raftpb"

	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/journal"
	"github.com/lockstep-log/lockstep/engine/wire"
)

// raftState is the state that raft reported last, and the progress of applying the log.
type raftState struct {
	role          env.Role
	leader        env.ReplicaID // 0 if no leader is known
	termLeader    env.ReplicaID // see LeaderOfTerm
	leaderHeardAt time.Duration
	term          uint64
	commit        uint64
	lastIndex     uint64
	applied       uint64
	readyTerm     uint64 // term of the last applied entry; a leader is ready once this is its own term
}

// reported has the state that was last reported to the tracer and to the host.
type reported struct {
	commit  uint64 // commit index in the last EventCommit
	applied uint64 // applied index at the last call of Host.Applied
	changed bool   // role or members have changed since the last call of Host.Applied
}

// Flush does the work that has come up in a turn of the event loop. It proposes the queued
// commands, calls raft's ReadIndex for waiting reads, processes raft's output, and answers all
// requests that are complete.
func (r *Replica) Flush() {
	r.flushAsked = false
	r.guard(r.flush)
	r.check()
}

// requestFlush makes the node call Flush at the end of this turn of the event loop.
func (r *Replica) requestFlush() {
	if !r.flushAsked {
		r.flushAsked = true
		r.cfg.Host.Wake(r)
	}
}

func (r *Replica) flush() {
	r.endExpectation()
	r.proposeQueued()
	r.reads.issue(r)
	r.drain()
	r.installStaged()
	if r.rn != nil && r.role == env.Leader {
		r.flushLeader()
		r.drain() // flushLeader may have proposed a change of the in-sync set or of the membership
	}
	if r.rn != nil {
		r.compareDigests()
	}
	if r.checkpoints.due && !r.Busy() {
		r.checkpoints.due = false
		r.Checkpoint(func(error) {})
	}
	if r.applied != r.reported.applied || r.reported.changed {
		r.reported.applied, r.reported.changed = r.applied, false
		r.cfg.Host.Applied(r)
	}
}

// drain processes raft's output until raft has no further Ready. When the entries of one Ready are
// applied, raft may produce another Ready.
func (r *Replica) drain() {
	for r.rn != nil && r.rn.HasReady() {
		r.ready(r.rn.Ready())
	}
	r.withdrawUnsent()
}

func (r *Replica) ready(rd raft.Ready) {
	if rd.Snapshot != nil {
		r.lastIndex = max(rd.Snapshot.GetMetadata().GetIndex(), 0)
	}
	if n := len(rd.Entries); n > 0 {
		r.lastIndex = rd.Entries[n-1].GetIndex()
		r.insync.grew(r.now(), r.lastIndex)
	}
	r.stateChanged(rd)
	if r.rn == nil {
		return // the callback of an answered request has taken the replica out of service
	}
	for _, state := range rd.ReadStates {
		r.reads.confirm(state)
	}
	for _, m := range rd.Messages {
		switch m.GetTo() {
		case raft.LocalAppendThread:
			r.store(m)
		case raft.LocalApplyThread:
			r.traceCommit()
			r.apply(m)
		default:
			r.send(m)
		}
	}
	r.traceCommit()
}

// traceCommit traces a rise of the commit index. It must be called after the entries of the same
// Ready are stored, and before any entry is applied, because the simulator's checker relies on this
// order of the events.
func (r *Replica) traceCommit() {
	if r.commit > r.reported.commit && r.install.phase != installing {
		r.reported.commit = r.commit
		r.trace(env.Event{Kind: env.EventCommit, Term: r.term, Index: r.commit})
	}
}

// stateChanged copies raft's soft and hard state, and reacts to a change of the role, the term
// or the leader.
func (r *Replica) stateChanged(rd raft.Ready) {
	term, role, leader := r.term, r.role, r.leader
	if rd.HardState != nil {
		term = rd.HardState.GetTerm()
		r.commit = max(r.commit, rd.HardState.GetCommit())
	}
	if rd.SoftState != nil {
		role, leader = roleOf(rd.RaftState), env.ReplicaID(rd.Lead)
	}
	if term == r.term && role == r.role && leader == r.leader {
		return
	}
	r.noteActivity()
	r.sharing = sharing{}
	r.timePreVote(role)
	if term != r.term {
		r.termEnds()
		r.termLeader = 0
	}
	if leader != 0 {
		r.termLeader = leader
	}
	led := r.role == env.Leader && (role != env.Leader || term != r.term)
	r.term, r.role, r.leader, r.reported.changed = term, role, leader, true
	r.trace(env.Event{Kind: env.EventRole, Role: role, Term: term, Peer: leader, Index: r.lastIndex})
	switch {
	case leader != 0:
		r.campaign.repeats = 0
	case role == env.Candidate, role == env.PreCandidate:
		r.campaignAgain()
	default:
	}
	if led {
		r.finishing = finishing{}
		r.leases.end()
		r.insync.stopLeading()
		r.changes.stopLeading()
		r.sendings.stopLeading(r)
		r.notices.stopLeading()
		r.readQuorum.stopLeading()
		r.abandon(ErrNotLeader)
	}
}

func roleOf(s raft.StateType) env.Role {
	switch s {
	case raft.StateLeader:
		return env.Leader
	case raft.StateCandidate:
		return env.Candidate
	case raft.StatePreCandidate:
		return env.PreCandidate
	case raft.StateFollower:
	}
	return env.Follower
}

// store takes the entries and the hard state from the message m and passes them to the journal.
// When they are durable, it sends the responses in m. If m has a snapshot, it installs the snapshot
// instead. Later messages wait in install.queue until the snapshot is installed.
func (r *Replica) store(m *raftpb.Message) {
	if m.GetSnapshot() != nil {
		r.installSnapshot(m)
		return
	}
	if r.install.phase == installing {
		r.install.queue = append(r.install.queue, m)
		return
	}
	r.cfg.Journal.Append(r.cfg.Group, hardStateOf(m), m.Entries, r.whenDurable(m))
}

// whenDurable returns the function to call when a message for the journal is durable. It returns
// nil if the message has no responses.
func (r *Replica) whenDurable(m *raftpb.Message) func() {
	if len(m.Responses) == 0 {
		return nil
	}
	r.noteVotes(m.Responses)
	return func() { r.stored(m.Responses) }
}

func hardStateOf(m *raftpb.Message) journal.HardState {
	return journal.HardState{Term: m.GetTerm(), Vote: env.ReplicaID(m.GetVote()), Commit: m.GetCommit()}
}

func (r *Replica) stored(responses []*raftpb.Message) {
	r.guard(func() {
		for _, m := range responses {
			r.traceResponse(m)
			r.noteDurable(m)
			if m.GetTo() == uint64(r.cfg.Self) {
				r.stepOwn(m)
			} else {
				r.send(m)
			}
		}
		r.requestFlush()
	})
}

// stepOwn gives raft a message that raft has addressed to this replica itself. Raft may refuse such
// a message in one case only: a leader acknowledges entries to itself, but has already applied its
// own removal. In any other case, the refusal is a bug of this package.
func (r *Replica) stepOwn(m *raftpb.Message) {
	r.noteLate(m)
	if err := r.rn.Step(m); err != nil && (r.life.stage != leaving || !errors.Is(err, raft.ErrStepPeerNotFound)) {
		panic("raft refused its own " + m.GetType().String() + ": " + err.Error())
	}
}

// traceResponse traces a vote or an acknowledgement when it is sent. The oracles of the simulator
// check these events.
func (r *Replica) traceResponse(m *raftpb.Message) {
	if m.GetReject() {
		return
	}
	e := env.Event{Term: m.GetTerm(), Peer: env.ReplicaID(m.GetTo())}
	switch m.GetType() {
	case raftpb.MsgVoteResp:
		e.Kind = env.EventVoteSent
	case raftpb.MsgAppResp:
		e.Kind, e.Index = env.EventAckSent, m.GetIndex()
	default:
		return
	}
	r.trace(e)
}

func (r *Replica) send(m *raftpb.Message) {
	to := r.nodeOf(env.ReplicaID(m.GetTo()))
	if to == 0 {
		return // the receiver is not a member
	}
	if answersShared(m) || r.role == env.Leader && (r.dropsNotice(m) || r.sharing.dropsAppend(m) || r.readQuorum.holds(r, m)) {
		return
	}
	switch m.GetType() {
	case raftpb.MsgPreVote:
		r.campaign.rival = 0
	case raftpb.MsgSnap:
		if r.role != env.Leader || m.GetTerm() != r.term {
			return // the same Ready has deposed the leader that made the message
		}
		r.sendings.began(r, m)
	case raftpb.MsgTimeoutNow:
		r.leases.revoke(r, "leadership is handed over")
	default:
	}
	r.transmit(to, m)
}

// transmit sends a raft message to another node.
func (r *Replica) transmit(to env.NodeID, m *raftpb.Message) {
	w := wire.Message{Group: r.cfg.Group, Raft: m}
	if r.role == env.Leader {
		w.RetainFrom = r.insync.retain
	}
	r.cfg.Host.Send(to, w)
}

package replica

import (
	"cmp"
	"math"
	"slices"
	"time"

	"go.etcd.io/raft/v3"
	"go.etcd.io/raft/v3/raftpb"
	"go.etcd.io/raft/v3/tracker"

	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/isr"
)

// insync has the two in-sync sets of the group. The replicated set (state) is the same on every
// replica, because it changes only through the log. The set in force (inForce) is known only to a
// leader. It leaves out followers that lag, even before they are removed from the replicated set.
// Only a leader uses the other fields.
type insync struct {
	state        isr.State
	tracker      *isr.Tracker // nil unless this replica leads
	inForce      []env.ReplicaID
	wasQuiescent bool   // the group has just woken, so no follower has answered recently
	reviewDue    bool   // the members of `state` and of `inForce` must be checked again
	pending      uint64 // index of a proposed change that is not applied yet; 0 if there is none

	answered []env.ReplicaID // members that have answered since the last Flush
	matches  []member        // last durable index of each member, sorted by id
	retain   uint64          // entries below this index are durable on all members; 0 if unknown

	scratch []uint64
	wanted  []env.ReplicaID
}

// member is what raft knew about a member at the last Flush.
type member struct {
	id    env.ReplicaID
	match uint64
	// paused is true if raft sends the member no more entries until the member answers. The reason
	// is that too many messages are unanswered, or that raft does not know which entries the member
	// has.
	paused bool
}

func (s *insync) grew(now time.Duration, end uint64) {
	if s.tracker != nil {
		s.tracker.Grew(now, end)
	}
}

func (s *insync) heard(from env.ReplicaID) {
	if s.tracker != nil && !slices.Contains(s.answered, from) {
		s.answered = append(s.answered, from)
	}
}

// committed is called when an entry with a new in-sync set is applied. It stores the set.
func (s *insync) committed(state isr.State) {
	s.state = state
	if s.pending != 0 && state.Version >= s.pending {
		s.pending = 0
	}
	s.reviewDue = true
}

func (s *insync) stopLeading() {
	s.tracker, s.inForce, s.answered, s.matches = nil, nil, s.answered[:0], s.matches[:0]
	s.pending, s.retain, s.wasQuiescent = 0, 0, false
}

// flushLeader is the leader's part of Flush. It records the progress of the followers, reviews the
// in-sync set and the membership, and answers requests.
//
// The leader begins to track the followers as soon as it is elected, before it has committed an
// entry of its term. When the tracking begins, all members of the in-sync set count as caught up.
// If the leader waited for the commit, a follower that failed during the wait would count as caught
// up, and would stay in the in-sync set for too long.
func (r *Replica) flushLeader() {
	s := &r.insync
	now := r.now()
	if s.tracker == nil {
		voters, learners := splitIDs(r.members.Members)
		s.tracker = isr.NewTracker(now, r.cfg.ISRLag, r.cfg.Self, voters, s.state, r.lastIndex)
		s.tracker.SetFollowers(voters, learners)
	}
	r.readProgress()
	r.heardWhileQuiescent()
	for _, id := range s.answered {
		s.tracker.Heard(now, id, s.matchOf(id))
	}
	s.answered = s.answered[:0]
	if r.readyTerm != r.term {
		return
	}
	r.beginLeases()
	if s.reviewDue || len(s.inForce) == 0 {
		s.reviewDue = false
		r.reviewInSync(now)
	}
	if r.changes.reviewDue && r.rn != nil {
		r.changes.reviewDue = false
		r.reviewMembership(now)
	}
	if r.rn != nil {
		r.proposeMark()
	}
	r.acknowledge()
	if r.rn != nil {
		r.reads.answer(r)
	}
	r.finishHandOver(now)
}

// readProgress asks raft for the last durable index of each member. It tells the journal which
// entries are on all members.
func (r *Replica) readProgress() {
	s := &r.insync
	s.matches = s.matches[:0]
	r.rn.WithProgress(func(id uint64, _ raft.ProgressType, p tracker.Progress) {
		s.matches = append(s.matches, member{id: env.ReplicaID(id), match: p.Match, paused: p.MsgAppFlowPaused})
	})
	slices.SortFunc(s.matches, func(a, b member) int { return cmp.Compare(a.id, b.id) })
	least := uint64(math.MaxUint64)
	for _, m := range s.matches {
		least = min(least, m.match)
	}
	// All members have the entries up to and including index `least`, so the journal can drop these
	// entries. The journal still keeps the term of the last of them, because raft's next message to
	// a follower contains this term.
	if least >= s.retain {
		s.retain = least + 1
		r.cfg.Journal.Retain(r.cfg.Group, s.retain)
	}
	r.recycleLent()
}

func (s *insync) matchOf(id env.ReplicaID) uint64 {
	for _, m := range s.matches {
		if m.id == id {
			return m.match
		}
	}
	return 0
}

// paused reports whether raft has paused a member. Raft sends a paused member no entries until the
// member has answered an earlier append. The pause ends even if that append was lost: when the
// member answers a heartbeat, raft sends the member another append, which may have no entries. The
// response to this append shows which entries the member lacks.
func (s *insync) paused(id env.ReplicaID) bool {
	i := slices.IndexFunc(s.matches, func(m member) bool { return m.id == id })
	return i >= 0 && s.matches[i].paused
}

// PeerLeaves is called when a node has been added to Config.Leaving. A leader removes the node's member from the in-sync set.
func (r *Replica) PeerLeaves(node env.NodeID) {
	if m, ok := r.members.OnNode(node); ok && r.rn != nil && r.role == env.Leader && r.insync.state.Contains(m.ID) {
		r.noteActivity()
		r.insync.reviewDue = true
		r.requestFlush()
	}
}

// noteLeaving makes the followers on nodes that stop count as lagging, although they may still answer.
func (r *Replica) noteLeaving() {
	if r.cfg.Leaving == nil {
		return
	}
	for _, node := range r.cfg.Leaving() {
		if m, ok := r.members.OnNode(node); ok {
			r.insync.tracker.Left(m.ID)
		}
	}
}

// reviewInSync computes the leader's own in-sync set anew. This set leaves out followers that lag. If
// the replicated in-sync set should change as well, reviewInSync proposes the change.
func (r *Replica) reviewInSync(now time.Duration) {
	s := &r.insync
	r.noteLeaving()
	before := len(s.inForce)
	s.wanted = append(s.wanted[:0], s.inForce...)
	s.inForce = s.tracker.InForce(s.inForce[:0], now, s.state)
	if before == 0 && len(s.inForce) > 0 || !slices.Equal(s.wanted, s.inForce) {
		e := env.Event{Kind: env.EventISR, Term: r.term, Set: r.InSync(nil)}
		e.SetISRVersion(s.state.Version)
		r.trace(e)
	}
	s.wanted = s.tracker.Wanted(s.wanted[:0], now, s.state, r.commit)
	if s.pending != 0 || slices.Equal(s.wanted, s.state.Members) {
		return
	}
	rd, err := r.proposeEntries([]*raftpb.Entry{{Data: isrCommand(s.wanted)}})
	if err != nil {
		return // the next tick tries again
	}
	s.pending = rd.Entries[len(rd.Entries)-1].GetIndex()
	r.ready(rd)
}

// acknowledge answers the proposals that are applied here and durable on enough in-sync replicas.
func (r *Replica) acknowledge() {
	if r.waiters.len() == 0 {
		return
	}
	s := &r.insync
	s.scratch = s.scratch[:0]
	for _, id := range s.inForce {
		s.scratch = append(s.scratch, s.matchOf(id))
	}
	index := min(r.applied, isr.AckIndex(s.scratch, s.matchOf(r.cfg.Self), r.cfg.MinISR))
	r.waiters.acknowledge(index, r.traceAck)
}

func (r *Replica) traceAck(p *proposal) {
	records := p.end - p.result.Offset
	if p.result.Repeated {
		records = 0 // the producer sent this batch before, and its records were counted then
	}
	e := env.Event{Kind: env.EventProduceAcked, Index: p.index, Term: p.term, Offset: p.result.Offset}
	e.SetRecords(records)
	e.SetMinISR(r.cfg.MinISR)
	r.trace(e)
}

// Tune changes min ISR and the time for which a follower may lag before it leaves the in-sync set.
func (r *Replica) Tune(minISR int, lag time.Duration) {
	if r.cfg.MinISR == minISR && r.cfg.ISRLag == lag {
		return
	}
	// A quiescent leader must wake, because it does not know the recent progress of its followers.
	r.noteActivity()
	r.cfg.MinISR, r.cfg.ISRLag = minISR, lag
	if r.insync.tracker != nil {
		r.insync.tracker.SetLag(lag)
		r.insync.reviewDue = true
	}
	if r.rn != nil {
		r.requestFlush()
	}
}

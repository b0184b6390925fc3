package replica

import (
	"bytes"
	"slices"
	"time"

	"go.etcd.io/raft/v3/raftpb"

	"github.com/lockstep-log/lockstep/engine/env"
)

const (
	// openRounds is how many ReadIndex rounds after each tick go to all followers.
	openRounds = 8
	// hedgeAfter is how long a round waits for the quickest followers alone, at least. It waits at most twice as long.
	hedgeAfter = time.Millisecond
)

// readQuorum saves messages during a stream of linearizable reads. Raft sends the heartbeat of a ReadIndex round
// to all followers, but needs the answers of only a majority. So the first rounds after each tick show which
// followers are quickest, and the later ones go only to those. The heartbeats for the others are held back. If a
// round takes too long, they are sent after all, and the rounds go to all followers until the next tick.
//
// Safety does not depend on any of this, because raft still counts the answers.
type readQuorum struct {
	context  []byte            // of the heartbeats of the newest round
	rounds   int               // since the last tick
	quickest []env.ReplicaID   // the first voters that have answered a round; a majority together with the leader
	narrow   bool              // the rounds go only to these
	hedged   bool              // a round since the last tick has taken too long
	held     []*raftpb.Message // heartbeats of the newest round
	watched  []byte            // context of the round that was the newest when the timer was set; nil without a timer
}

// holds reports whether the leader must not send a message now.
func (q *readQuorum) holds(r *Replica, m *raftpb.Message) bool {
	if m.GetType() != raftpb.MsgHeartbeat || len(m.Context) == 0 {
		return false
	}
	if !bytes.Equal(m.Context, q.context) {
		q.context, q.held = m.Context, q.held[:0]
		q.rounds++
		q.narrow = q.rounds > openRounds && !q.hedged && q.complete(r)
		if !q.narrow {
			q.quickest = q.quickest[:0]
		}
	}
	if !q.narrow || slices.Contains(q.quickest, env.ReplicaID(m.GetTo())) {
		return false
	}
	q.held = append(q.held, m)
	q.watch(r)
	return true
}

// complete reports whether the quickest followers and the leader are a majority. During a change of the
// membership, which needs two majorities, it returns false.
func (q *readQuorum) complete(r *Replica) bool {
	voters := 0
	for _, m := range r.members.Members {
		if !m.Learner {
			voters++
		}
	}
	return !r.members.Joint() && len(q.quickest) >= voters/2
}

// heard is called for each response that the leader gets.
func (q *readQuorum) heard(r *Replica, m *raftpb.Message) {
	if q.narrow || len(m.Context) == 0 || !bytes.Equal(m.Context, q.context) || q.complete(r) {
		return
	}
	from := env.ReplicaID(m.GetFrom())
	if one, ok := r.members.Member(from); ok && !one.Learner && !slices.Contains(q.quickest, from) {
		q.quickest = append(q.quickest, from)
	}
}

// watch sets the timer, unless it is set. One timer serves many rounds, because most end long before it fires.
func (q *readQuorum) watch(r *Replica) {
	if q.watched != nil {
		return
	}
	q.watched = q.context
	r.env.Clock.AfterFunc(hedgeAfter, func() {
		same := bytes.Equal(q.watched, q.context)
		switch q.watched = nil; {
		case r.rn == nil || len(q.held) == 0 || len(r.reads.inflight) == 0:
		case same:
			q.hedged = true
			q.widen(r)
		default:
			q.watch(r)
		}
	})
}

// widen sends the heartbeats that were held back, if reads still wait for their round.
func (q *readQuorum) widen(r *Replica) {
	held := q.held
	q.held, q.narrow = nil, false
	for _, m := range held {
		if len(r.reads.inflight) > 0 {
			r.send(m)
		}
	}
}

// tick lets the heartbeats of this tick and the next rounds go to all followers.
func (q *readQuorum) tick(r *Replica) {
	q.widen(r)
	q.rounds, q.hedged = 0, false
}

// stopLeading forgets the rounds, because raft counts those of each term from the beginning.
func (q *readQuorum) stopLeading() { *q = readQuorum{watched: q.watched} }

package replica

import (
	"encoding/binary"
	"time"

	"go.etcd.io/raft/v3"

	"github.com/lockstep-log/lockstep/engine/env"
)

// reads holds the linearizable reads that are not answered yet. A read waits for a ReadIndex round
// that began after the read arrived. It then waits until the index of that round is applied. Only
// one round is in progress at a time. So the leader sends at most one additional heartbeat to each
// follower per round trip, for any number of reads.
type reads struct {
	// sequence is the number of the last ReadIndex round. Raft gets it as the context of the round.
	// A context must never be used twice: a late heartbeat response to the earlier round could
	// confirm the later one (etcd-io/raft#397).
	sequence  uint64
	waiting   []*read
	inflight  []*read
	sentAt    time.Duration
	confirmed []*read // confirmed reads that wait until their index is applied
}

type read struct {
	owner    *Replica
	deadline time.Duration
	round    uint64 // number of the first ReadIndex round since the read arrived; 0 if there was none
	index    uint64
	bare     bool // the caller wants only the index, so the read need not wait for held entries
	done     func(error)
}

// pending reports whether any read is not answered yet.
func (q *reads) pending() bool { return len(q.waiting)+len(q.inflight)+len(q.confirmed) > 0 }

func (q *read) finish(err error) { answer(q.owner, &q.done, err) }

// ReadBarrier calls done(nil) when this replica has applied every write that any replica
// acknowledged before the call. If it cannot confirm that, it calls done with an error.
func (r *Replica) ReadBarrier(timeout time.Duration, done func(error)) { r.read(timeout, false, done) }

// ReadIndex is like ReadBarrier, but does not wait for entries that are held back (see Holding). When it calls
// done(nil), a replica that has applied the log up to ReadableIndex has every acknowledged write.
func (r *Replica) ReadIndex(timeout time.Duration, done func(error)) { r.read(timeout, true, done) }

// ReadableIndex returns the applied index, or the commit index if committed entries are held back.
func (r *Replica) ReadableIndex() uint64 {
	if r.Holding() {
		return r.commit
	}
	return r.applied
}

func (r *Replica) read(timeout time.Duration, bare bool, done func(error)) {
	if err := r.CheckLeader(); err != nil {
		done(err)
		return
	}
	r.noteRead(timeout)
	q := &r.reads
	now := r.now()
	if r.holdsLease(now) && r.applied >= r.commit {
		r.traceLeaseRead()
		done(nil)
		return
	}
	if len(q.waiting)+len(q.inflight)+len(q.confirmed) >= r.cfg.MaxWaiters {
		done(ErrOverloaded)
		return
	}
	q.waiting = append(q.waiting, &read{owner: r, deadline: now + min(timeout, maxTimeout), bare: bare, done: done})
	r.requestFlush()
}

// issue starts a ReadIndex round for the waiting reads, unless a round is in progress.
func (q *reads) issue(r *Replica) {
	if r.CheckLeader() != nil {
		return
	}
	q.useLease(r)
	if len(q.waiting) == 0 || len(q.inflight) > 0 {
		return
	}
	q.inflight, q.waiting = q.waiting, q.inflight
	q.sequence++
	for _, one := range q.inflight {
		if one.round == 0 {
			one.round = q.sequence
		}
	}
	q.sentAt = r.now()
	r.rn.ReadIndex(binary.BigEndian.AppendUint64(nil, q.sequence))
}

// confirm handles raft's answer to a ReadIndex round. The answer proves that this replica was still
// the leader at some time after the round began. So it confirms all reads that arrived before the
// round. This also holds for a late answer to a round that was given up. Ignoring late answers would
// block all reads while each answer takes longer than an election timeout.
func (q *reads) confirm(state raft.ReadState) {
	if len(state.RequestCtx) != 8 {
		return
	}
	round := binary.BigEndian.Uint64(state.RequestCtx)
	for _, list := range [...]*[]*read{&q.inflight, &q.waiting} {
		kept := (*list)[:0]
		for _, one := range *list {
			if one.round == 0 || one.round > round {
				kept = append(kept, one)
				continue
			}
			one.index = state.Index
			q.confirmed = append(q.confirmed, one)
		}
		clear((*list)[len(kept):])
		*list = kept
	}
}

// useLease confirms all waiting reads if the lease is valid. No heartbeats are needed for that.
func (q *reads) useLease(r *Replica) {
	if len(q.waiting)+len(q.inflight) == 0 || !r.holdsLease(r.now()) {
		return
	}
	for _, list := range [...]*[]*read{&q.inflight, &q.waiting} {
		for _, one := range *list {
			one.index = r.commit
			q.confirmed = append(q.confirmed, one)
			r.traceLeaseRead()
		}
		clear(*list)
		*list = (*list)[:0]
	}
}

func (r *Replica) traceLeaseRead() {
	r.trace(env.Event{Kind: env.EventLeaseRead, Term: r.term, Index: r.commit})
}

// answer answers the reads whose index is applied, and starts the next ReadIndex round.
func (q *reads) answer(r *Replica) {
	pending := q.confirmed
	q.confirmed = nil
	for i, one := range pending {
		if r.rn == nil { // a callback of another read has taken the replica out of service
			one.finish(ErrNotLeader)
			continue
		}
		if one.index > r.applied && (!one.bare || !r.Holding()) {
			q.confirmed = append(q.confirmed, pending[i])
			continue
		}
		one.finish(nil)
	}
	q.issue(r)
}

// expire answers reads whose deadline has passed. If a round takes longer than an election timeout,
// `expire` gives it up, and its reads wait for the next round.
func (q *reads) expire(now time.Duration, r *Replica) {
	if len(q.inflight) > 0 && now-q.sentAt > time.Duration(r.cfg.ElectionTicks)*r.cfg.Tick {
		q.waiting = append(q.inflight, q.waiting...)
		q.inflight = nil
	}
	var late []*read
	q.waiting, late = dropExpired(q.waiting, late, now)
	q.inflight, late = dropExpired(q.inflight, late, now)
	q.confirmed, late = dropExpired(q.confirmed, late, now)
	for _, one := range late { // the callbacks come last, because one of them may start a new read
		one.finish(ErrTimeout)
	}
}

func dropExpired(list, late []*read, now time.Duration) (kept, expired []*read) {
	kept = list[:0]
	for _, one := range list {
		if one.deadline <= now {
			late = append(late, one)
		} else {
			kept = append(kept, one)
		}
	}
	clear(list[len(kept):])
	return kept, late
}

func (q *reads) failAll(err error) {
	all := append(append(q.waiting, q.inflight...), q.confirmed...)
	q.waiting, q.inflight, q.confirmed = nil, nil, nil
	for _, one := range all {
		one.finish(err)
	}
}

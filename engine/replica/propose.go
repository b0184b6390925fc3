package replica

import (
	"errors"
	"slices"
	"time"

	"go.etcd.io/raft/v3"
	"go.etcd.io/raft/v3/raftpb"

	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/machine"
)

// Outcome is the answer to a proposal.
type Outcome struct {
	// Err is nil if the proposal is committed, applied, and durable on enough in-sync replicas.
	Err error
	// Unknown is true if Err is not nil but the proposal may be in the log, or may still get there.
	Unknown bool
	Term    uint64
	Index   uint64
	Result  machine.Result
}

// maxTimeout limits the timeout of every request, so that deadlines cannot overflow.
const maxTimeout = 24 * time.Hour

// proposals holds the proposals of the present turn of the event loop. Flush passes all of them to
// raft at once.
type proposals struct {
	queued []*proposal
	bytes  uint64 // total size of the queued commands
}

// proposal is a command that waits for its answer.
type proposal struct {
	owner    *Replica
	data     []byte
	term     uint64
	index    uint64
	began    time.Duration
	deadline time.Duration
	applied  bool
	result   machine.Result
	end      int64         // log end offset after the command was applied
	done     func(Outcome) // callback; nil once it was called
}

func (p *proposal) finish(o Outcome) { answer(p.owner, &p.done, o) }

// answer calls the callback of a request, unless it was called already or the replica was killed.
func answer[T any](r *Replica, done *func(T), result T) {
	if call := *done; call != nil {
		*done = nil
		if r.life.stage != killed {
			call(result)
		}
	}
}

// Propose replicates a command that was made with AppendCommand. It calls done once, on the event
// loop, unless the replica is killed before.
func (r *Replica) Propose(data []byte, timeout time.Duration, done func(Outcome)) {
	r.propose(data, r.cfg.Space(int64(len(data))), timeout, done)
}

// ProposeSmall is like Propose, but for a command that makes room on the disk, such as a trim. Even
// if the disk is full, it accepts the command under two conditions: all earlier entries are
// committed, and the commands that wait for the next Flush have at most SmallAppendBytes in all. A
// larger append would not reach followers whose disks are full, and would delay all later entries.
//
// The caller must propose few such commands, because the room that is reserved for small entries is
// limited.
func (r *Replica) ProposeSmall(data []byte, timeout time.Duration, done func(Outcome)) {
	size := int64(len(data))
	small := r.commit == r.lastIndex && int64(r.proposals.bytes)+size <= SmallAppendBytes
	r.propose(data, small || r.cfg.Space(size), timeout, done)
}

func (r *Replica) propose(data []byte, space bool, timeout time.Duration, done func(Outcome)) {
	r.noteActivity()
	if err := r.admit(uint64(len(data)), space); err != nil {
		done(Outcome{Err: err})
		return
	}
	now := r.now()
	r.proposals.queued = append(r.proposals.queued, &proposal{owner: r, data: data, began: now, deadline: now + min(timeout, maxTimeout), done: done})
	r.proposals.bytes += uint64(len(data))
	r.cfg.Journal.Expect(int64(len(data)))
	r.requestFlush()
}

// InDoubt reports whether a proposal was answered at its deadline, and its entry is not applied yet. The
// state machine may then change before the next proposal is applied, although nobody waits for an answer.
func (r *Replica) InDoubt() bool {
	return slices.ContainsFunc(r.waiters.queue[r.waiters.applied:], func(p *proposal) bool { return p.done == nil })
}

// takeQueued empties the queue and returns its proposals.
func (r *Replica) takeQueued() []*proposal {
	queued := r.proposals.queued
	r.cfg.Journal.Expect(-int64(r.proposals.bytes))
	r.proposals.queued, r.proposals.bytes = nil, 0
	return queued
}

// Crowded reports whether so many proposals wait that only the places of Config.ReservedWaiters are left.
func (r *Replica) Crowded() bool { return r.waitingProposals() >= r.cfg.MaxWaiters }

func (r *Replica) waitingProposals() int { return r.waiters.len() + len(r.proposals.queued) }

// admit returns the reason why a new proposal must be refused, or nil. A refused proposal is never
// written.
func (r *Replica) admit(size uint64, space bool) error {
	if err := r.CheckLeader(); err != nil {
		return err
	}
	switch {
	case r.Finishing():
		return ErrTransferring
	case !space && r.cfg.SlowDisk != nil && r.cfg.SlowDisk():
		return ErrOverloaded
	case !space:
		return ErrStorage
	case len(r.insync.inForce) < r.cfg.MinISR:
		return ErrNotEnoughReplicas
	case r.waitingProposals()-r.cfg.ReservedWaiters >= r.cfg.MaxWaiters, r.cfg.Journal.Pressure():
		return ErrOverloaded
	case r.proposals.bytes+r.lent.bytes > 0 && r.proposals.bytes+r.lent.bytes+size > r.cfg.MaxUncommitted:
		return ErrOverloaded // as in raft, only the first uncommitted command may exceed the limit
	case r.log != nil && r.log.Backlog() > int64(r.cfg.MaxUncommitted):
		return ErrOverloaded // too much applied data is not written to the disk yet
	default:
		return nil
	}
}

// proposeQueued passes all queued proposals to raft in one MsgProp. It then processes the Ready that
// contains their entries, with the terms and indexes that raft chose.
func (r *Replica) proposeQueued() {
	if len(r.proposals.queued) == 0 {
		return
	}
	r.drain()
	queued := r.takeQueued()
	if len(queued) == 0 || r.rn == nil {
		return // leadership is lost, and the method `drain` has answered all proposals
	}
	entries, lends := make([]*raftpb.Entry, len(queued)), r.lends()
	for i, p := range queued {
		entries[i] = &raftpb.Entry{}
		if !lends {
			entries[i].Data = p.data
		}
	}
	rd, err := r.proposeEntries(entries)
	if err != nil {
		for _, p := range queued {
			p.finish(Outcome{Err: err})
		}
		return
	}
	proposed := rd.Entries[len(rd.Entries)-len(queued):]
	for i, p := range queued {
		switch {
		case lends:
			r.lent.lend(proposed[i], p.data, r.cfg.Recycle)
		case r.cfg.Recycle != nil:
			r.cfg.Recycle(p.data) // raft has made its own copy
		}
		p.term, p.index, p.data = proposed[i].GetTerm(), proposed[i].GetIndex(), nil
		r.waiters.add(p)
	}
	r.ready(rd)
}

// proposeEntries passes entries to raft in one MsgProp. It returns a Ready that ends with these
// entries, including the terms and indexes that raft chose. The caller must process that Ready.
func (r *Replica) proposeEntries(entries []*raftpb.Entry) (raft.Ready, error) {
	kind, self := raftpb.MsgProp, uint64(r.cfg.Self)
	err := r.rn.Step(&raftpb.Message{Type: &kind, From: &self, To: &self, Entries: entries})
	switch {
	case errors.Is(err, raft.ErrProposalDropped) && r.role == env.Leader && r.transferring():
		return raft.Ready{}, ErrTransferring
	case errors.Is(err, raft.ErrProposalDropped) && r.role == env.Leader:
		return raft.Ready{}, ErrOverloaded
	case err != nil:
		return raft.Ready{}, ErrNotLeader
	}
	rd := r.rn.Ready()
	if len(rd.Entries) < len(entries) {
		panic("raft accepted a proposal and did not append it")
	}
	return rd, nil
}

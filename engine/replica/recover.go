package replica

import (
	"errors"
	"fmt"
	"strings"

	"go.etcd.io/raft/v3"
	"go.etcd.io/raft/v3/raftpb"

	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/journal"
	"github.com/lockstep-log/lockstep/engine/machine"
	"github.com/lockstep-log/lockstep/internal/stack"
)

// ErrDamaged marks the error of a replica that may have lost entries which it had acknowledged.
// Such a replica must not serve.
var ErrDamaged = errors.New("replica: damaged")

// ErrContradiction marks the error of a replica that has committed a different entry than its
// leader at the same index.
var ErrContradiction = errors.New("replica: it contradicts the committed entries of its leader")

// Recover opens the state machine, applies the journal's committed entries that follow the
// checkpoint, and starts raft. If it returns an error, the node must fence this replica, and may
// continue with the others. If the replica is fenced or retired during the recovery, or had
// stopped because of a difference, Recover returns nil without starting raft.
func (r *Replica) Recover(t *env.Task, rec journal.Recovered) error {
	if rec.Fenced != nil {
		return whyFenced(rec.Fenced)
	}
	checkpoint, err := env.AwaitResult(t, r.machine.Open)
	if err != nil {
		return fmt.Errorf("group %d: machine: %w", r.cfg.Group, err)
	}
	rec = r.catchUpJournal(t, rec, checkpoint)
	if err := checkRecovered(rec, checkpoint); err != nil {
		return fmt.Errorf("group %d: %w", r.cfg.Group, err)
	}
	m, err := decodeMeta(checkpoint.Meta)
	if err != nil {
		return fmt.Errorf("group %d: %w", r.cfg.Group, err)
	}
	r.insync.state, r.members = m.insync, m.members
	rec = r.completeTakeOver(t, rec, checkpoint)
	r.term, r.commit, r.lastIndex = rec.HardState.Term, max(rec.HardState.Commit, checkpoint.Index), rec.Last
	r.applied, r.reported.commit = checkpoint.Index, r.commit
	e := env.Event{
		Kind: env.EventRecovered, Term: r.term, Vote: rec.HardState.Vote,
		First: rec.First, Last: rec.Last, Index: r.commit,
	}
	e.SetCheckpointIndex(checkpoint.Index)
	r.trace(e)
	if r.members.Index > 0 {
		r.traceMembers()
	}
	if err := r.replay(t); err != nil {
		return fmt.Errorf("group %d: replay: %w", r.cfg.Group, err)
	}
	if r.life.stage != created {
		return nil // the replica was taken out of service during the recovery
	}
	if id, why, _ := cutStop(checkpoint.Meta); id == r.cfg.Self && why != "" {
		r.view.SetApplied(r.applied)
		r.stopForDifference(why)
		return nil
	}
	if err := catchPanic(r.startRaft); err != nil {
		return err
	}
	if r.removed() {
		r.leave()
	}
	return nil
}

// whyFenced returns the error for which an earlier process fenced the replica. The journal stores only
// the text of the error, and returns it as an error about damage. A replica that was fenced with
// ErrRemoved is not damaged, so whyFenced returns ErrRemoved for it.
func whyFenced(stored error) error {
	if _, details, removed := strings.Cut(stored.Error(), ErrRemoved.Error()); removed {
		return fmt.Errorf("%w%s", ErrRemoved, details)
	}
	return stored
}

// catchUpJournal completes the installation of a snapshot if a crash has interrupted it. In this
// case the state machine already has the snapshot, but the journal still has the old log. Term and
// vote are not lost, because they are in the journal's hard state.
//
// A checkpoint that comes from a snapshot is marked as installed. If a checkpoint without this mark
// is beyond the end of the log, the log has lost entries. catchUpJournal then changes nothing, and
// checkRecovered returns an error.
func (r *Replica) catchUpJournal(t *env.Task, rec journal.Recovered, cp machine.Checkpoint) journal.Recovered {
	if !cp.Installed || cp.ID <= rec.CheckpointID || cp.Index < rec.CheckpointIndex {
		return rec
	}
	if term, err := r.view.Term(cp.Index); err == nil && term == cp.Term {
		return rec // the log already contains the last entry of the checkpoint
	}
	t.Await(func(done func()) {
		r.cfg.Journal.Restart(r.cfg.Group, rec.HardState, cp.ID, cp.Index, cp.Term, done)
	})
	e := env.Event{Kind: env.EventSnapshot, Index: cp.Index, Term: cp.Term}
	e.File, e.Offset, e.Length = r.cfg.Journal.SpecialRecord(r.cfg.Group)
	r.trace(e)
	return r.cfg.Journal.Group(r.cfg.Group)
}

// checkRecovered returns an error if the journal and the checkpoint of the state machine do not fit
// together.
func checkRecovered(rec journal.Recovered, cp machine.Checkpoint) error {
	switch {
	case rec.CheckpointIndex > cp.Index || rec.CheckpointID > cp.ID:
		return fmt.Errorf("%w: the journal relies on checkpoint %d at index %d, the machine has %d at %d",
			ErrDamaged, rec.CheckpointID, rec.CheckpointIndex, cp.ID, cp.Index)
	case rec.First > cp.Index+1:
		return fmt.Errorf("%w: the journal begins at index %d, the checkpoint ends at %d", ErrDamaged, rec.First, cp.Index)
	case cp.Index > rec.Last:
		return fmt.Errorf("%w: the journal ends at index %d, before the checkpoint at %d", ErrDamaged, rec.Last, cp.Index)
	case rec.HardState.Commit > rec.Last:
		return fmt.Errorf("%w: the journal ends at index %d, before the commit index %d", ErrDamaged, rec.Last, rec.HardState.Commit)
	default:
		return nil
	}
}

// replay applies the entries that follow the checkpoint and are known to be committed.
func (r *Replica) replay(t *env.Task) error {
	if r.commit == r.applied {
		return nil
	}
	return r.view.Replay(t, r.applied+1, r.commit, r.replayed)
}

// replayed applies an entry that was read from the journal.
func (r *Replica) replayed(e *raftpb.Entry) error {
	return catchPanic(func() error { return r.applyEntry(e) })
}

// catchPanic calls f and turns a panic into an error. So a panic during recovery fences one replica
// and does not end the node. The function f must not wait: if its task is stopped, package env ends
// the wait by a panic, which catchPanic would take for a bug.
func catchPanic(f func() error) (err error) {
	defer func() {
		if v := recover(); v != nil {
			err = stack.Recovered(v)
		}
	}()
	return f()
}

func (r *Replica) startRaft() error {
	r.view.SetApplied(r.applied)
	r.view.SetConfState(r.members.ConfState())
	r.view.SetSnapshot(r.latestSnapshot)
	r.enterFirstTerm()
	rn, err := raft.NewRawNode(&raft.Config{
		ID:                        uint64(r.cfg.Self),
		ElectionTick:              r.cfg.ElectionTicks,
		HeartbeatTick:             1,
		Storage:                   storage{View: r.view, term: r.term, commit: r.commit},
		Applied:                   r.applied,
		AsyncStorageWrites:        true,
		MaxSizePerMsg:             uint64(r.cfg.MaxMessageBytes),
		MaxUncommittedEntriesSize: r.cfg.MaxUncommitted,
		MaxInflightMsgs:           r.cfg.MaxInflight,
		MaxInflightBytes:          r.cfg.MaxInflightByte,
		CheckQuorum:               true,
		PreVote:                   true,
		DisableProposalForwarding: true,
		StepDownOnRemoval:         true,
		Logger:                    logger{},
	})
	if err != nil {
		return fmt.Errorf("group %d: raft: %w", r.cfg.Group, err)
	}
	r.rn = rn
	become(r, &r.life.stage, serving)
	r.startLeases()
	r.campaignAsFirstVoter()
	// The replay may have applied enough for a checkpoint, and perhaps no entry follows.
	r.checkpoints.due = r.checkpoints.due || r.checkpoints.appliedBytes >= r.cfg.CheckpointBytes
	return nil
}

// storage gives raft the log in the journal, with two changes. The commit index is never below the
// applied index, or raft would panic when it starts. And a new group begins in its first term.
type storage struct {
	*journal.View
	term, commit uint64
}

// InitialState implements raft.Storage.
func (s storage) InitialState() (*raftpb.HardState, *raftpb.ConfState, error) {
	hs, cs, err := s.View.InitialState()
	if err != nil {
		return nil, nil, err
	}
	return &raftpb.HardState{
		Term: new(max(hs.GetTerm(), s.term)), Vote: new(hs.GetVote()), Commit: new(max(hs.GetCommit(), s.commit)),
	}, cs, nil
}

package replica

import (
	"fmt"
	"hash/crc32"

	"go.etcd.io/raft/v3/raftpb"

	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/isr"
	"github.com/lockstep-log/lockstep/engine/machine"
)

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

// apply applies the committed entries of a MsgStorageApply. Then it gives raft the responses that
// the message contains. Entries may have to wait for the state machine (apply_held.go).
func (r *Replica) apply(m *raftpb.Message) {
	responses := m.Responses
	for i, e := range m.Entries {
		if r.mustHold(e) {
			responses = r.hold(m, i)
			break
		}
		if err := r.applyEntry(e); err != nil {
			r.Fence(fmt.Errorf("group %d replica %d: %w", r.cfg.Group, r.cfg.Self, err))
			return
		}
		if r.rn == nil {
			return // the state machine has ended the node, for example because a write failed
		}
		if e.GetType() == raftpb.EntryConfChangeV2 && r.removed() {
			r.leave()
		}
	}
	r.view.SetApplied(r.applied)
	for _, response := range responses {
		r.stepOwn(response)
	}
	r.maybeCheckpoint()
}

// applyEntry applies one committed entry. The state machine gets an entry for every index, so that
// it has always applied the same index as this replica. If an entry has no command for the state
// machine, the state machine gets an entry without data.
func (r *Replica) applyEntry(e *raftpb.Entry) error {
	if e.GetIndex() != r.applied+1 {
		return fmt.Errorf("%w: entry %d cannot be applied after entry %d", ErrDamaged, e.GetIndex(), r.applied)
	}
	if err := r.lent.apply(e); err != nil {
		return err
	}
	data := e.GetData()
	command := machine.Entry{Index: e.GetIndex(), Term: e.GetTerm()}
	switch {
	case e.GetType() == raftpb.EntryConfChangeV2:
		if err := r.applyMembership(e); err != nil {
			return err
		}
	case e.GetType() != raftpb.EntryNormal:
		return fmt.Errorf("entry %d is of type %v, which is never proposed", e.GetIndex(), e.GetType())
	// An entry without data has no command. It is the first entry of a term, a configuration change
	// that raft has refused, or the empty entry that removal.go describes.
	case len(data) == 0:
	case data[0] == commandMachine:
		command.Data = data[1:]
	case data[0] == commandISR:
		if err := r.applyISR(e); err != nil {
			return err
		}
	default:
		return fmt.Errorf("entry %d holds a command of unknown kind %#x; was it written by a newer version?", e.GetIndex(), data[0])
	}
	result := r.machine.Apply(command)
	r.applied = e.GetIndex()
	r.readyTerm = e.GetTerm()
	r.checkpoints.appliedBytes += int64(len(data))
	end := r.logEndOffset()
	r.traceApply(e, end)
	r.waiters.apply(e.GetTerm(), e.GetIndex(), result, end)
	r.digestIfDue()
	r.entryBytes = (3*r.entryBytes + uint64(len(data))) / 4
	return nil
}

func (r *Replica) applyISR(e *raftpb.Entry) error {
	members, rest, err := isr.DecodeMembers(e.GetData()[1:])
	if err == nil && len(rest) != 0 {
		err = fmt.Errorf("%w: %d bytes left over", isr.ErrMalformed, len(rest))
	}
	if err != nil {
		return fmt.Errorf("entry %d: %w", e.GetIndex(), err)
	}
	// This in-sync set may have been proposed before one of its members was removed from the group.
	// keepVoters removes that member from the set.
	r.insync.committed(keepVoters(isr.State{Version: e.GetIndex(), Members: members}, r.members))
	return nil
}

// logEndOffset returns the log end offset of the state machine, or -1 if the state machine is not a
// log.
func (r *Replica) logEndOffset() int64 {
	if r.log == nil {
		return -1
	}
	return r.log.EndOffset()
}

func (r *Replica) traceApply(e *raftpb.Entry, end int64) {
	event := env.Event{Kind: env.EventApply, Index: e.GetIndex(), Term: e.GetTerm(), Offset: end, Data: e.GetData()}
	if r.tracesSums {
		event.Sum = crc32.Checksum(e.GetData(), castagnoli)
	}
	r.trace(event)
}

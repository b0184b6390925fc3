package journal

import (
	"encoding/binary"
	"fmt"
	"slices"

	"github.com/lockstep-log/lockstep/engine/env"
)

// Restart replaces a group's log after a snapshot was installed. The old entries become void, and
// the log continues after {index, term}, where the state machine has a durable checkpoint. The
// parameter `hs` is the new hard state. If `hs` is zero, the old hard state stays. In both cases, a
// commit index that is lower than the index of the checkpoint is raised to that index. The view
// shows the new log immediately. done, which may be nil, is called once the new log is durable, in
// the order of the group's appends.
//
// Like Append, Restart does nothing after Close, after a failure, and for a fenced group.
func (j *Journal) Restart(id env.GroupID, hs HardState, checkpointID, index, term uint64, done func()) {
	if j.stopped() {
		return
	}
	g := j.group(id)
	if g.view.fenced {
		return
	}
	c := checkpoint{checkpointID, index, term}
	g.view.newCheckpoint(c)
	if hs == (HardState{}) {
		hs = g.view.hs
	}
	g.view.restart(hs, index, term)
	g.view.applied = max(g.view.applied, index)
	g.commit = max(g.commit, g.view.hs.Commit)
	j.pushSpecial(request{group: g, special: recordRestart, hs: g.view.hs, checkpoint: c, done: done})
}

// Adopt gives a group a new replica that continues from a durable checkpoint of the state machine.
// The group must be fenced, or have no replica on this disk yet. The id of the replica must be
// greater than any id that the group had here. The group's View immediately has an empty hard state
// and an empty log that begins after {index, term}. The function `done` is called once this state
// is durable. The new replica must not send messages before that.
//
// Adopt returns ErrNotFenced if the group is not fenced or the id is not greater, ErrClosed after
// Close, or the error that stopped the journal.
func (j *Journal) Adopt(id env.GroupID, replica env.ReplicaID, checkpointID, index, term uint64, done func()) error {
	g := j.group(id)
	v := &g.view
	switch {
	case j.failed != nil:
		return j.failed
	case j.closing():
		return ErrClosed
	case !v.fenced || replica <= v.replica:
		return fmt.Errorf("%w: group %d as replica %d: it is replica %d, fenced: %v", ErrNotFenced, id, replica, v.replica, v.fenced)
	}
	c := checkpoint{checkpointID, index, term}
	v.restart(HardState{}, index, term)
	v.replica, v.fenced, v.applied, v.damage, v.checkpoint = replica, false, index, nil, c
	v.conf, v.snapshot = nil, nil
	g.retain, g.commit = 0, index
	j.pushSpecial(request{group: g, special: recordAdopt, replica: replica, checkpoint: c, done: done})
	return nil
}

// Fence fences a group because its replica may have lost an entry or a vote. The fence is
// permanent: it is written like the group's entries, and only Adopt ends it. If the group already has a
// permanent fence, Fence does nothing. If the group has a temporary fence, which would end with
// this process, the permanent fence replaces it.
func (j *Journal) Fence(id env.GroupID, reason error) {
	g := j.group(id)
	if j.stopped() || (g.view.fenced && !g.unread && !g.fenceUnwritten) {
		return
	}
	g.fenceUnwritten = false
	g.view.fenced = true
	g.view.release()
	j.pushSpecial(request{group: g, special: recordFence, reason: reason})
}

// Drained calls `done` once everything appended so far is durable, also to other groups. It does not call `done` if
// the given group ends before that.
func (j *Journal) Drained(id env.GroupID, done func()) {
	if j.stopped() {
		return
	}
	j.queue.pushBehindAll(request{group: j.group(id), done: done})
	j.flushSoon()
}

// GroupDrained is like Drained, but does not wait for other groups while the journal is at its limit. The group may have
// to make the checkpoint that these are waiting for.
func (j *Journal) GroupDrained(id env.GroupID, done func()) {
	if j.stopped() {
		return
	}
	j.queue.pushBehindAll(request{group: j.group(id), done: done, onlyOwn: true})
	j.flushSoon()
}

// endGroupDrains answers the calls of GroupDrained whose groups have nothing to write. No batch may be in flight.
func (j *Journal) endGroupDrains() {
	waiting := j.queue.waiting()
	for i := range waiting {
		r := &waiting[i]
		if r.onlyOwn && r.done != nil && !slices.ContainsFunc(waiting, func(o request) bool { return o.group == r.group && !o.empty() }) {
			j.env.Clock.Post(r.done)
			r.done = nil
		}
	}
}

// Group returns the present state of a group in the same form as Groups. A crash may lose the part
// of this state that is not durable yet. All of it is durable after Drained or Adopt has called
// done.
func (j *Journal) Group(id env.GroupID) Recovered { return j.group(id).report() }

// SpecialRecord returns where the last Restart, Adopt or Fence of the group was written by this
// process. The result `file` is empty if there was none.
func (j *Journal) SpecialRecord(id env.GroupID) (file string, offset, length int64) {
	x := j.group(id).specialRecord
	return x.file, x.offset, x.length
}

// Reopen prepares the view for a new RawNode in this process, and returns the state that a recovery
// would find. Everything appended must be durable (see Drained). Reopen empties the cache of
// entries that were read back from the files, and clears the error that the method Damage returns.
// The commit index and the applied index of the view do not change.
func (v *View) Reopen() Recovered {
	for i := range v.journal.queue.waiting() {
		if r := &v.journal.queue.waiting()[i]; r.group == v.group && !r.empty() {
			panic(fmt.Sprintf("journal: group %d is reopened while appends wait", v.group.id))
		}
	}
	v.dropCold()
	v.damage, v.missed, v.conf, v.snapshot = nil, false, nil, nil
	return v.group.report()
}

func (j *Journal) pushSpecial(r request) {
	r.truncations = r.group.view.truncations
	r.group.pendingResets++
	j.queue.push(r)
	j.flushSoon()
}

// putSpecial adds the record of a Restart, Adopt or Fence to the batch.
func (j *Journal) putSpecial(r *request) {
	g := r.group
	rec := r.specialRecord()
	traceState := r.special == recordRestart && (r.hs.Term != g.hs.Term || r.hs.Vote != g.hs.Vote)
	j.putRecord(&rec, nil, writtenRecord{group: g, truncations: r.truncations, traceState: traceState})
	written := &j.writer.inFlight.records[len(j.writer.inFlight.records)-1]
	j.applySpecial(r, fileRange{j.current().name, written.offset, written.length})
	written.hs = g.hs
}

// specialRecord returns the record of a Restart, Adopt or Fence.
func (r *request) specialRecord() record {
	c := r.checkpoint
	rec := record{kind: r.special, group: r.group.id, replica: r.group.replica, index: c.index, term: c.term, id: c.id}
	switch r.special {
	case recordRestart:
		rec.hs = r.hs
		rec.hs.Commit = max(r.hs.Commit, c.index)
		rec.payload = binary.LittleEndian.AppendUint64(nil, c.term)
		rec.payload = binary.LittleEndian.AppendUint64(rec.payload, c.id)
	case recordAdopt:
		rec.replica = r.replica
	case recordFence:
		rec.payload = []byte(reasonText(r.reason))
	case recordAppend, recordCheckpoint:
	}
	return rec
}

// applySpecial changes a group as its Restart, Adopt or Fence says. The parameter `at` is the place of the record.
func (j *Journal) applySpecial(r *request, at fileRange) {
	g := r.group
	g.pendingResets--
	j.PlanPurge()
	switch r.special {
	case recordRestart:
		g.restart(r.checkpoint, r.hs)
		g.checkpointWritten = true
	case recordAdopt:
		g.adopt(r.replica, r.checkpoint, j.current().seq)
		g.checkpointWritten = true
	case recordFence:
		if g.fenced == nil || g.unread {
			g.fenced, g.unread = r.reason, false
			j.giveUpUnread()
		}
	case recordAppend, recordCheckpoint:
	}
	j.useCheckpoint(g)
	j.remeasure()
	g.specialRecord = at
}

package journal

import (
	"fmt"

	"go.etcd.io/raft/v3"
	"go.etcd.io/raft/v3/raftpb"

	"github.com/lockstep-log/lockstep/engine/env"
)

// View is a group's log as raft sees it: everything that was appended, durable or not. It
// implements raft.Storage and never does I/O. Entries that are not in memory are read in the
// background. In the meantime, the method Entries returns ErrCompacted and Snapshot returns
// ErrSnapshotTemporarilyUnavailable, and raft tries again at the next heartbeat response.
//
// raft panics if entries that it is about to apply are not in memory. To prevent that, the caller
// must Replay everything up to the commit index and call SetApplied before raft starts. Afterwards
// it must call SetApplied whenever it has applied entries.
type View struct {
	journal *Journal
	group   *group

	replica     env.ReplicaID
	fenced      bool
	hs          HardState
	log         logTerms
	conf        *raftpb.ConfState
	applied     uint64
	durable     uint64
	truncations uint64 // number of times that entries were removed from the end of the log

	checkpoint checkpoint // newest checkpoint that was reported to the journal

	window window
	cold   cold
	damage error
	// missed is true if the entries that raft last asked for are in the files, but not in memory.
	// raft then needs no snapshot, because the entries will be read into memory.
	missed   bool
	snapshot func() (*raftpb.Snapshot, error)
}

var _ raft.Storage = (*View)(nil)

// begin initializes the view from the recovered state of g. If the commit index is lower than the
// index of the checkpoint, it is raised to that index, because entries in a checkpoint were
// committed. It is lowered to the last index of the log if later entries did not reach the disk.
func (v *View) begin(j *Journal, g *group) {
	*v = View{journal: j, group: g, replica: g.replica, fenced: g.fenced != nil, hs: g.hs, log: g.log.since(g.log.dummy()), durable: g.log.last, checkpoint: g.checkpoint}
	v.hs.Commit = min(max(g.hs.Commit, g.checkpoint.index), g.log.last)
	v.applied = v.hs.Commit
	v.window = window{first: g.log.last + 1, pin: v.applied + 1}
}

// InitialState implements raft.Storage. The commit index is at least the applied index
// and at most the last index, because raft does not start otherwise.
func (v *View) InitialState() (*raftpb.HardState, *raftpb.ConfState, error) {
	term, vote := v.hs.Term, uint64(v.hs.Vote)
	commit := min(max(v.hs.Commit, v.applied, v.log.dummy()), v.log.last)
	return &raftpb.HardState{Term: &term, Vote: &vote, Commit: &commit}, v.conf, nil
}

// SetConfState sets the configuration that InitialState returns. It must be the configuration at
// the applied index. The caller must not change c afterwards.
func (v *View) SetConfState(c *raftpb.ConfState) { v.conf = c }

// SetVoters sets a configuration that has only voters.
func (v *View) SetVoters(ids []env.ReplicaID) {
	v.conf = &raftpb.ConfState{Voters: make([]uint64, len(ids))}
	for i, id := range ids {
		v.conf.Voters[i] = uint64(id)
	}
}

// SetSnapshot sets the function that Snapshot calls if a follower needs entries that the journal no
// longer has. The function must return the newest durable checkpoint or
// ErrSnapshotTemporarilyUnavailable.
func (v *View) SetSnapshot(f func() (*raftpb.Snapshot, error)) { v.snapshot = f }

// SetApplied tells the view that the entries up to the given index are applied. Once they are also
// durable, they may leave memory.
func (v *View) SetApplied(index uint64) {
	if index <= v.applied {
		return
	}
	v.applied = index
	v.unpin()
	v.journal.evict(v)
}

// InMemoryFrom returns the index of the oldest appended entry that the view still holds in memory.
// The caller may reuse the memory of older entries once no result of Entries refers to them any
// more.
func (v *View) InMemoryFrom() uint64 { return v.window.first }

// newCheckpoint records a checkpoint that the state machine has made.
func (v *View) newCheckpoint(c checkpoint) {
	if c.id < v.checkpoint.id || c.index < v.checkpoint.index {
		panic(fmt.Sprintf("journal: group %d: checkpoint %d at %d after %d at %d", v.group.id, c.id, c.index, v.checkpoint.id, v.checkpoint.index))
	}
	v.checkpoint = c
}

// Damage returns the error that made entries of this group unreadable, or nil.
func (v *View) Damage() error { return v.damage }

// ForgetDamage lets the view read entries back again, after the damaged ones have left the journal.
func (v *View) ForgetDamage() { v.damage = nil }

// FirstIndex implements raft.Storage. It returns the index of the first entry in the
// journal.
func (v *View) FirstIndex() (uint64, error) { return v.log.first(), nil }

// LastIndex implements raft.Storage.
func (v *View) LastIndex() (uint64, error) { return v.log.last, nil }

// Term implements raft.Storage. The terms of all entries in the journal are in memory.
func (v *View) Term(i uint64) (uint64, error) {
	if term, ok := v.log.term(i); ok {
		return term, nil
	}
	if i < v.log.dummy() {
		return 0, raft.ErrCompacted
	}
	return 0, raft.ErrUnavailable
}

// Snapshot implements raft.Storage. raft calls Snapshot if it could not read the entries that a
// follower needs. If the entries have left the journal, Snapshot returns a snapshot. If they only
// have to be read into memory, no snapshot is needed: Snapshot returns an error, and raft tries
// again later.
func (v *View) Snapshot() (*raftpb.Snapshot, error) {
	missed := v.missed
	v.missed = false
	if missed || v.snapshot == nil {
		return nil, raft.ErrSnapshotTemporarilyUnavailable
	}
	return v.snapshot()
}

// Entries implements raft.Storage. It returns entries with an index in [lo, hi), beginning with lo:
// as many as are in memory and fit into maxBytes. The entry at lo is returned even if it is longer
// than maxBytes. If it is not in memory, Entries returns ErrCompacted (see View).
func (v *View) Entries(lo, hi, maxBytes uint64) ([]*raftpb.Entry, error) {
	switch {
	case lo < v.log.first():
		return nil, raft.ErrCompacted
	case hi > v.log.last+1 || lo >= hi:
		return nil, raft.ErrUnavailable
	case lo >= v.window.first:
		return copyUpTo(v.window.from(lo, hi), maxBytes), nil
	}
	entries := v.cold.from(lo, hi)
	v.readAhead(lo)
	if len(entries) == 0 {
		v.missed = true
		return nil, raft.ErrCompacted
	}
	return copyUpTo(entries, maxBytes), nil
}

// copyUpTo returns a copy of the first entries: as many as fit into maxBytes, but at least one. A
// copy is needed because the caller may change the returned slice, and the view removes entries
// from its own slice.
func copyUpTo(entries []*raftpb.Entry, maxBytes uint64) []*raftpb.Entry {
	size := wireBytes(entries[0])
	n := 1
	for n < len(entries) {
		if size += wireBytes(entries[n]); size > maxBytes {
			break
		}
		n++
	}
	return append(make([]*raftpb.Entry, 0, n), entries[:n]...)
}

// wireBytes returns an estimate of the size of the entry as raft counts it. The estimate is never
// too low.
func wireBytes(e *raftpb.Entry) uint64 {
	n := len(e.GetData())
	return uint64(5 + uvarintBytes(e.GetTerm()) + uvarintBytes(e.GetIndex()) + uvarintBytes(uint64(n)) + n)
}

// append adds entries to the log. They replace everything from the index of the first new entry on.
func (v *View) append(entries []*raftpb.Entry) {
	first := entries[0].GetIndex()
	if first <= v.log.dummy() || first > v.log.last+1 {
		panic(fmt.Sprintf("journal: group %d: entries from %d appended to a log of %d..%d", v.group.id, first, v.log.first(), v.log.last))
	}
	if first <= v.log.last {
		v.cutFrom(first)
	}
	for i, e := range entries {
		if e.GetIndex() != first+uint64(i) {
			panic(fmt.Sprintf("journal: group %d: entry %d in the place of entry %d", v.group.id, e.GetIndex(), first+uint64(i)))
		}
		v.log.add(e.GetTerm())
		v.journal.addToWindow(v, e)
		v.trace(e)
	}
	v.journal.evict(v)
}

func (v *View) trace(e *raftpb.Entry) {
	event := env.Event{
		Kind: env.EventEntry, Group: v.group.id, Replica: v.replica, Index: e.GetIndex(), Term: e.GetTerm(),
		Length: int64(len(e.GetData())),
	}
	if v.journal.traceSums {
		event.Sum = dataSum(e.GetData())
	}
	v.journal.env.Tracer.Trace(event)
}

// cutFrom removes the newest entries, beginning with the index `from`. It lowers v.durable, because
// new entries at these indexes are not durable yet, even if the removed ones were.
func (v *View) cutFrom(from uint64) {
	v.truncations++
	v.log.cut(from)
	v.window.cut(from, &v.journal.memory)
	v.cold.cut(from, &v.journal.memory)
	v.durable = min(v.durable, from-1)
}

// persisted is called when all entries up to the given index are durable.
func (v *View) persisted(index uint64) {
	v.durable = max(v.durable, index)
	v.unpin()
	v.journal.evict(v)
}

// restart replaces the log by an empty log, which continues after the entry with the given index
// and term. A checkpoint covers everything up to this entry.
func (v *View) restart(hs HardState, index, term uint64) {
	v.truncations++
	v.window.cut(0, &v.journal.memory)
	v.dropCold()
	v.log = newLogTerms(index, term)
	v.window = window{first: index + 1, pin: index + 1}
	v.durable, v.missed = index, false
	v.hs = hs
	v.hs.Commit = max(v.hs.Commit, index)
}

// compact removes all entries before index `first`.
func (v *View) compact(first uint64) {
	v.log.compact(first)
	for v.window.first < v.log.first() && v.window.drop(&v.journal.memory) {
	}
}

// end frees the memory of a group that has ended.
func (v *View) end() {
	v.fenced = true
	v.release()
}

// release frees the memory of the group's entries. It is called when raft no longer uses the view.
func (v *View) release() {
	v.window.cut(0, &v.journal.memory)
	v.dropCold()
}

// ended reports whether the journal no longer has the group.
func (v *View) ended() bool { return v.journal.groups.byID[v.group.id] != v.group }

func (v *View) event(kind env.EventKind) env.Event {
	return env.Event{Kind: kind, Group: v.group.id, Replica: v.replica}
}

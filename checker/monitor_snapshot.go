package checker

import "slices"

// staged handles the report that all files of a snapshot are on a replica's disk. The process may
// now install the snapshot, and may end before it reports the installation. So after a restart, the
// replica may begin with this snapshot even if no installation was reported.
func (m *Monitor) staged(e *Event) {
	if e.Replica == 0 {
		return // the node has no replica of the group yet
	}
	r := m.replica(e)
	r.staged = slices.DeleteFunc(r.staged, func(s uint64) bool { return s <= r.checkpoint || s == e.Index })
	r.staged = append(r.staged, e.Index)
}

// snapshot judges an installed snapshot. It must be committed state and newer than the state of the
// replica, and its journal record must be durable.
func (m *Monitor) snapshot(r *replica, e *Event) {
	m.checked[oSnapshotSafety]++
	g := r.group
	if m.sawStart(oSnapshotSafety, r.whole) && !r.down && e.Index <= r.position {
		m.object(oSnapshotSafety, e, "group %d: replica %d installs a snapshot at %d although it has applied up to %d", g.ID, r.id, e.Index, r.position)
	}
	m.isCommitted(r, e, "installs a snapshot")
	if m.durable != nil && e.Length > 0 {
		m.checked[oDurability]++
		if !m.durable(r.node, e.File, e.Offset, e.Length) {
			m.object(oDurability, e, "group %d: replica %d continues after its snapshot at %d although the record of it is not durable (%d bytes of %s at %d on node %d)",
				g.ID, r.id, e.Index, e.Length, e.File, e.Offset, r.node)
		}
	}
	r.restartLog(e.Index)
	r.log.below = e.Term
	r.takes = true
}

// isCommitted checks that the index and the term of the event are those of a committed entry.
func (m *Monitor) isCommitted(r *replica, e *Event, does string) {
	g := r.group
	if m.sawStart(oSnapshotSafety, g.isWhole()) && e.Index > g.everCommitted() {
		m.object(oSnapshotSafety, e, "group %d: replica %d %s at %d, but no replica is known to have committed more than %d", g.ID, r.id, does, e.Index, g.everCommitted())
	}
	term := g.commits.get(e.Index).term
	if term == 0 {
		term = g.applied.get(e.Index).term
	}
	if term != 0 && e.Term != 0 && e.Term != term {
		m.object(oSnapshotSafety, e, "group %d: replica %d %s at %d of term %d, but the committed entry there has term %d", g.ID, r.id, does, e.Index, e.Term, term)
	}
}

// isWhole reports whether the events of all initial members are known from the beginning.
func (g *group) isWhole() bool {
	for _, r := range g.configs[0].voters {
		if !r.whole {
			return false
		}
	}
	return len(g.Members) > 0
}

func (g *group) everCommitted() uint64 {
	n := g.committed
	for _, r := range g.replicas {
		n = max(n, r.everCommit)
	}
	return n
}

// restartLog removes all entries from the replica's log, including those that were written and not
// persisted. The log then begins after the snapshot at `index`.
func (r *replica) restartLog(index uint64) {
	r.log.restart(index + 1)
	r.log.settle()
	for i := range r.queue {
		r.queue[i].first, r.queue[i].last, r.queue[i].op = 0, 0, 0
	}
	r.queue = slices.DeleteFunc(r.queue, func(w written) bool { return w.holdsNothing() })
	r.installed = max(r.installed, index)
	r.checkpoint = max(r.checkpoint, index)
	r.commit, r.everCommit, r.sureCommit = max(r.commit, index), max(r.everCommit, index), max(r.sureCommit, index)
	r.applied, r.everApplied, r.position = index, max(r.everApplied, index), index
	r.staged = slices.DeleteFunc(r.staged, func(s uint64) bool { return s <= index })
}

// recoveredCheckpoint judges the checkpoint from which a replica recovered.
func (m *Monitor) recoveredCheckpoint(r *replica, e *Event) {
	c := e.CheckpointIndex()
	if c == 0 {
		return
	}
	whole := m.sawStart(oRecoveredState, r.whole)
	if whole && c < r.checkpoint {
		m.object(oRecoveredState, e, "group %d: replica %d recovers from its checkpoint at %d although it had a durable one at %d", r.group.ID, r.id, c, r.checkpoint)
	}
	if whole && c > max(r.everApplied, r.checkpoint) && !slices.Contains(r.staged, c) {
		m.object(oRecoveredState, e, "group %d: replica %d recovers from a checkpoint at %d although it had applied no more than %d", r.group.ID, r.id, c, r.everApplied)
	}
	if c > r.checkpoint {
		r.checkpoint, r.everApplied = c, max(r.everApplied, c)
	}
}

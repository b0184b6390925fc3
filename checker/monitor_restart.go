package checker

import (
	"fmt"
	"slices"
)

// booted checks that the incarnation number of a node grows with every start.
func (m *Monitor) booted(e *Event) {
	n := m.node(e.Node)
	incarnation := e.Incarnation()
	if n.incarnation > 0 {
		m.checked[oRecoveredState]++
	}
	if incarnation != 0 && incarnation <= n.incarnation {
		m.object(oRecoveredState, e, "node %d starts as incarnation %d, but was %d before", e.Node, incarnation, n.incarnation)
	}
	n.incarnation = max(n.incarnation, incarnation)
}

// crashed handles the end of a node's process.
func (m *Monitor) crashed(e *Event) {
	for _, l := range m.node(e.Node).alone {
		l.state = aloneDown
	}
	for _, r := range m.node(e.Node).replicas {
		m.stop(r)
		r.forgetMoves()
		r.down = true
		if r.silence == fencedNow {
			r.silence = speaking // the replica may work again after the restart
		}
	}
}

// stop resets the state that does not survive a restart of the replica.
func (m *Monitor) stop(r *replica) {
	r.fresh, r.role = true, Follower
	// The process may have ended before it reported all entries. So a Commit event that still waits
	// for them is not judged.
	if m.excused(oStateMachineSafety, commitAtStop, r.owed.Kind != EventNone) {
		r.owed.Kind = EventNone
	}
	for i := range r.queue {
		w := &r.queue[i]
		w.moved = w.moved || !w.old && w.op != 0 && w.op <= r.log.persisted
		w.old = true
	}
	r.keepCopies()
}

// forgetMoves is called when the process of a replica has ended. The queue contains records that
// were written and not persisted. Some of these records are only copies: when the journal moves
// durable entries to a newer file, it writes them again. forgetMoves removes the copies from the
// queue, because the older file still has the entries if a copy is lost. Other records that were
// written before an earlier restart stay in the queue. They may exist only in the page cache, so a
// power loss can still destroy them.
//
// If a replica starts again within its process, the copies stay, because the journal goes on and
// will report them as persisted.
func (r *replica) forgetMoves() {
	for i := range r.queue {
		if w := &r.queue[i]; w.moved {
			w.first, w.last, w.op = 0, 0, 0
		}
	}
	r.queue = slices.DeleteFunc(r.queue, func(w written) bool { return w.holdsNothing() })
}

// keepCopies remembers where an unfinished recovery has written second copies of records. The next
// recovery may find a second copy there, even if the first copy is lost.
func (r *replica) keepCopies() {
	for i := range r.early {
		e := &r.early[i]
		if e.Kind != EventWritten {
			continue
		}
		for k := range r.queue {
			w := &r.queue[k]
			entries := w.first == 0 || e.First != 0 && e.First <= w.first && w.last <= e.Last
			state := !w.state || e.First == 0 && w.term == e.Term && w.vote == e.Vote
			if entries && state {
				w.copies = append(w.copies, extent{e.File, e.Offset, e.Length})
			}
		}
	}
	r.early = r.early[:0]
}

// lost marks the journal records that a power loss has damaged. It skips records with a second
// copy, because that copy may be intact.
func (m *Monitor) lost(e *Event) {
	for _, l := range m.node(e.Node).alone {
		l.lose(e)
	}
	for _, r := range m.node(e.Node).replicas {
		for i := range r.queue {
			w := &r.queue[i]
			if len(w.copies) == 0 && w.file == e.File && w.off < e.Offset+e.Length && e.Offset < w.off+w.n {
				w.lost = true
			}
		}
	}
}

// recovered judges the state that a replica found on its disk. The log must be one that the replica
// had at some earlier time, and everything that was persisted must still be there.
func (m *Monitor) recovered(r *replica, e *Event) {
	m.comesToLife(r, e)
	if !r.down {
		m.stop(r) // the replica starts again within the same process
	}
	if r.seen && r.lives {
		m.checked[oRecoveredState]++
		m.checked[oMonotoneTerm]++
		m.recoveredCheckpoint(r, e)
		m.recoveredHardState(r, e)
		m.recoveredLog(r, e)
	} else {
		r.log.restart(max(e.Last, e.First-min(e.First, 1)) + 1)
		r.sureTerm, r.sureVote = e.Term, e.Vote
		r.everApplied = e.Index // the commit index, because no later entry can have been applied
		r.checkpoint = max(r.checkpoint, e.CheckpointIndex())
	}
	r.whole = true
	if e.Index > e.Last && e.Last >= e.First && e.Index > max(r.checkpoint, r.everApplied) {
		m.object(oRecoveredState, e, "group %d: replica %d recovers commit index %d, but its log ends at %d", r.group.ID, r.id, e.Index, e.Last)
	}
	m.restarted(r, e)
}

// restarted sets the replica's state to what it recovered.
func (m *Monitor) restarted(r *replica, e *Event) {
	r.log.settle()
	r.term, r.writtenTerm, r.everWritten = e.Term, 0, max(r.everWritten, e.Term)
	r.persistedTerm, r.persistedFor = e.Term, e.Vote
	r.commit, r.everCommit, r.sureCommit = e.Index, max(r.everCommit, e.Index), e.Index
	r.role, r.fresh, r.down = Follower, true, false
	r.position = e.CheckpointIndex()
	r.begun = r.position > 0
	if r.position == 0 && r.checkpoint > 0 {
		r.position = r.everCommit // an upper bound, because the event has no checkpoint index
	}
	r.config, r.left, r.takes = r.group.configs[0], nil, false
	r.forgetQueue(e)
	held := r.early
	r.early = nil
	for i := range held {
		m.observeReplica(r, &held[i].Event)
		if held[i].durable {
			r.queue[len(r.queue)-1].verified = true
		}
	}
	r.writtenTerm = max(r.writtenTerm, e.Term)
}

// recoveredHardState judges the recovered term and vote.
func (m *Monitor) recoveredHardState(r *replica, e *Event) {
	g := r.group
	if e.Term < r.persistedTerm {
		m.object(oMonotoneTerm, e, "group %d: replica %d recovers term %d although it had persisted term %d", g.ID, r.id, e.Term, r.persistedTerm)
	}
	switch {
	case e.Term < r.promisedTerm:
		m.object(oRecoveredState, e, "group %d: replica %d recovers term %d although it had promised term %d", g.ID, r.id, e.Term, r.promisedTerm)
	case e.Term == r.voteTerm && e.Vote != r.votePeer:
		m.object(oRecoveredState, e, "group %d: replica %d recovers %s in term %d although it had voted for replica %d", g.ID, r.id, voteName(e.Vote), e.Term, r.votePeer)
	case e.Term == r.persistedTerm && r.persistedFor != 0 && e.Vote != r.persistedFor:
		m.object(oRecoveredState, e, "group %d: replica %d recovers %s in term %d although it had persisted one for replica %d", g.ID, r.id, voteName(e.Vote), e.Term, r.persistedFor)
	case e.Term > r.everWritten && m.sawStart(oRecoveredState, r.whole):
		m.object(oRecoveredState, e, "group %d: replica %d recovers term %d although it never wrote more than %d", g.ID, r.id, e.Term, r.everWritten)
	case r.lostHardState(e.Term, e.Vote):
		m.object(oRecoveredState, e, "group %d: replica %d recovers term %d and %s, whose bytes were lost", g.ID, r.id, e.Term, voteName(e.Vote))
	}
}

// lostHardState reports whether a power loss has damaged every record of a hard state.
func (r *replica) lostHardState(term, vote uint64) bool {
	if r.persistedTerm == term && r.persistedFor == vote || r.sureTerm == term && r.sureVote == vote {
		return false
	}
	lost := false
	for i := range r.queue {
		w := &r.queue[i]
		if w.term != term || w.vote != vote {
			continue
		}
		if !w.lost {
			return false
		}
		lost = true
	}
	return lost
}

// recoveredLog judges where the recovered log begins and ends. After a crash, several logs are
// possible, because a power loss may have destroyed entries that were not persisted (see
// replicaLog.states). recoveredLog finds out which of these logs the replica has recovered.
func (m *Monitor) recoveredLog(r *replica, e *Event) {
	g, l := r.group, &r.log
	if s := e.First - min(e.First, 1); s > r.installed && slices.Contains(r.staged, s) && e.Last == s {
		r.restartLog(s) // the process installed the snapshot, but ended before it reported that
	}
	if covered := max(r.checkpoint, r.everApplied); l.placed && e.First > max(covered+1, l.first) {
		m.object(oRecoveredState, e, "group %d: replica %d recovers a log that starts at %d, but its checkpoint covers no more than %d", g.ID, r.id, e.First, covered)
	}
	end := e.Last
	if e.Last < e.First {
		end = e.First - 1
	}
	if !l.placed || m.excused(oRecoveredState, entriesUnknown, l.vague) || end+1 < l.first {
		if end < r.installed {
			m.object(oRecoveredState, e, "group %d: replica %d recovers a log that ends at %d although it had installed a snapshot at %d", g.ID, r.id, end, r.installed)
		} else if l.placed && !l.vague && l.durableEnd(&state{head: l.slots}) >= l.first {
			m.object(oRecoveredState, e, "group %d: replica %d recovers a log that ends at %d, but starts at %d", g.ID, r.id, end, l.first)
		}
		l.restart(end + 1)
		return
	}
	states := l.states()
	fits := r.fitting(states, end, e.Term)
	if len(fits) == 0 {
		m.unfit(r, e, states, end)
		return
	}
	m.adopted(r, e, states, fits, end)
}

// fitting returns the positions in `states`, the logs that a replica may recover after a crash, of
// those that can end at the index `end`. Logs with a damaged record, and logs whose last entry has
// a later term than `term`, are returned only if no other log fits.
func (r *replica) fitting(states []state, end, term uint64) []int {
	var fits, best []int
	for i := range states {
		s := &states[i]
		if end < s.low || end > s.high {
			continue
		}
		fits = append(fits, i)
		n := int(end + 1 - r.log.first)
		if r.lostRecord(s, end) == nil && (n == 0 || s.at(n-1).term <= term) {
			best = append(best, i)
		}
	}
	if len(best) > 0 {
		return best
	}
	return fits
}

// lostRecord returns a damaged journal record whose entries belong to the log `s` and end at or
// below the index `end`. It returns nil if there is none.
func (r *replica) lostRecord(s *state, end uint64) *written {
	for i := range r.queue {
		w := &r.queue[i]
		if !w.lost || w.first == 0 || w.last > end || w.last < r.log.first {
			continue
		}
		if n := int(w.last - r.log.first); n < len(s.head)+len(s.tail) && s.at(n).op == w.op {
			return w
		}
	}
	return nil
}

// unfit reports a violation: the recovered log is none of the possible logs in `states`. The
// recovered entries count as unknown from now on.
func (m *Monitor) unfit(r *replica, e *Event, states []state, end uint64) {
	low, high := states[0].low, states[0].high
	for _, s := range states[1:] {
		low, high = min(low, s.low), max(high, s.high)
	}
	switch {
	case end < low:
		m.object(oRecoveredState, e, "group %d: replica %d recovers a log that ends at %d although it had promised entries up to %d", r.group.ID, r.id, end, low)
	case end > high:
		m.object(oRecoveredState, e, "group %d: replica %d recovers a log that ends at %d although it never wrote beyond %d", r.group.ID, r.id, end, high)
	default:
		m.object(oRecoveredState, e, "group %d: replica %d recovers a log that ends at %d, which it never had", r.group.ID, r.id, end)
	}
	r.log.restart(end + 1)
}

// adopted sets the model of the replica's log to the recovered log. The parameter `states` has the
// possible logs, and `fits` the indexes of those that match the recovered log. If several logs
// match, the entries in which they differ count as unknown from now on.
func (m *Monitor) adopted(r *replica, e *Event, states []state, fits []int, end uint64) {
	l := &r.log
	s := &states[fits[0]]
	if w := r.lostRecord(s, end); w != nil {
		m.object(oRecoveredState, e, "group %d: replica %d recovers a log that ends at %d: the bytes of entries %d to %d were lost (%d bytes of %s at %d)",
			r.group.ID, r.id, end, w.first, w.last, w.n, w.file, w.off)
	}
	doubtful := end + 1
	for _, c := range l.cuts[len(l.cuts)-fits[len(fits)-1] : len(l.cuts)-fits[0]] {
		doubtful = min(doubtful, c.index)
	}
	l.adopt(s, end)
	for i := doubtful; i <= end; i++ {
		l.at(i).term = 0
	}
}

// forgetQueue is called when a replica has recovered. It removes from r.queue all entries and hard
// states that were not recovered, because the replica cannot acknowledge them any more.
func (r *replica) forgetQueue(e *Event) {
	kept := false
	for i := range r.queue {
		w := &r.queue[i]
		w.old = true
		if w.term != e.Term || w.vote != e.Vote || w.lost {
			w.state, w.term, w.vote = false, 0, 0
		}
		kept = kept || w.term != 0
		last := min(w.last, r.log.last())
		for last >= w.first && last >= r.log.first && r.log.term(last) == 0 {
			last-- // this entry is unknown: several logs match the recovered one, and differ here
		}
		// `other` is true if the recovered log has other entries at the indexes of the record w.
		other := w.op != 0 && w.first <= last && r.log.opAt(last) != w.op-(w.last-last)
		if w.first != 0 && w.first <= last && w.first >= r.log.first && !w.lost && !other {
			w.last, w.op = last, r.log.opAt(last)
		} else {
			w.first, w.last, w.op = 0, 0, 0
		}
	}
	r.queue = slices.DeleteFunc(r.queue, func(w written) bool { return w.holdsNothing() })
	if !kept && (e.Term > r.sureTerm || e.Term == r.sureTerm && r.sureVote == 0) {
		r.sureTerm, r.sureVote = e.Term, e.Vote
	}
}

// voteName describes the vote in a hard state.
func voteName(replica uint64) string {
	if replica == 0 {
		return "no vote"
	}
	return fmt.Sprintf("a vote for replica %d", replica)
}

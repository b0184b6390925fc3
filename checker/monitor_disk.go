package checker

import (
	"fmt"
	"slices"
)

// written is one journal record that was handed to the disk.
type written struct {
	first, last uint64 // indexes of the record's entries; first is 0 if there are none
	op          uint64 // operation number (see slot.op) of the record's last entry
	state       bool   // whether the record has a hard state; its term and vote may be 0
	term, vote  uint64 // the hard state
	entryTerm   uint64 // term of the last entry
	commit      uint64 // the commit index in the record
	off, n      int64
	file        string
	verified    bool     // whether the record is known to be durable
	old         bool     // whether the record is from before the last restart
	moved       bool     // whether it was only a copy of persisted entries when the replica stopped
	lost        bool     // whether a power loss has damaged the record
	copies      []extent // other places with the same record, written by recoveries that did not finish
}

// holdsNothing reports whether the record is obsolete: neither its entries nor its hard state count
// any more.
func (w *written) holdsNothing() bool { return w.first == 0 && !w.state }

// content describes the record for messages.
func (w *written) content() string {
	if w.first != 0 {
		return fmt.Sprintf("entries %d to %d of term %d", w.first, w.last, w.entryTerm)
	}
	return fmt.Sprintf("term %d and vote %d", w.term, w.vote)
}

// extent is a range of bytes of a file.
type extent struct {
	file   string
	off, n int64
}

// isDurable reports whether a record is durable, according to the disk model. Durable bytes stay
// durable, so it does not ask the disk model again after a positive answer.
func (m *Monitor) isDurable(r *replica, w *written) bool {
	if !w.verified && r.silence == diskGone {
		return false // the record is gone, because the disk was lost
	}
	if !w.verified {
		m.checked[oDurability]++
		w.verified = m.durable(r.node, w.file, w.off, w.n)
		for i := 0; i < len(w.copies) && !w.verified; i++ {
			c := &w.copies[i]
			w.verified = m.durable(r.node, c.file, c.off, c.n)
		}
	}
	if w.verified && w.term != 0 && (w.term > r.sureTerm || w.term == r.sureTerm && w.vote != 0) {
		r.sureTerm, r.sureVote = w.term, w.vote
	}
	return w.verified
}

// written handles a journal record that was handed to the disk.
func (m *Monitor) written(r *replica, e *Event) {
	if r.down {
		r.early = append(r.early, early{Event: *e})
		return
	}
	mayFollowSnapshot := r.mayFollowSnapshot(e)
	w := written{off: e.Offset, n: e.Length, file: e.File, commit: e.Index}
	if e.First != 0 {
		w.first, w.last, w.entryTerm = e.First, e.Last, e.Term
		w.op = r.log.take(e.First, e.Last, e.Term)
	} else {
		w.state, w.term, w.vote = true, e.Term, e.Vote
		m.writtenState(r, e)
	}
	isNew := w.op != 0
	if !isNew {
		r.rewritten(&w)
	}
	r.log.written = max(r.log.written, w.op)
	m.writtenCommit(r, e, isNew, mayFollowSnapshot)
	r.queue = append(r.queue, w)
}

func (m *Monitor) writtenState(r *replica, e *Event) {
	m.checked[oMonotoneTerm]++
	if e.Term < r.writtenTerm {
		m.object(oMonotoneTerm, e, "group %d: replica %d writes term %d after term %d", r.group.ID, r.id, e.Term, r.writtenTerm)
	}
	r.writtenTerm = max(r.writtenTerm, e.Term)
	r.everWritten = max(r.everWritten, e.Term)
}

// rewritten handles the record w, which may repeat older records: a recovery writes the last
// records of the journal again. From now on, only the copy in w counts. So the method removes the
// repeated entries and hard states from the older records in the queue.
func (r *replica) rewritten(w *written) {
	if s := r.log.at(w.last); s != nil && w.first != 0 {
		w.op = s.op
	}
	for i := range r.queue {
		o := &r.queue[i]
		if !o.old {
			continue
		}
		if w.state && w.term >= o.term {
			o.state, o.term, o.vote = false, 0, 0
		}
		if o.first == 0 || w.op == 0 || w.last < o.first || w.first > o.last {
			continue
		}
		if w.first <= o.first {
			o.first = w.last + 1
		} else {
			o.last = w.first - 1
			o.op = r.log.opAt(o.last)
		}
		if o.first > o.last {
			o.first, o.last, o.op = 0, 0, 0
		}
	}
	r.queue = slices.DeleteFunc(r.queue, func(o written) bool { return o.holdsNothing() && o.old })
}

func (l *replicaLog) opAt(index uint64) uint64 {
	if s := l.at(index); s != nil {
		return s.op
	}
	return 0
}

// persisted judges the engine's report that a record is durable. An engine that ignores a failed
// fsync makes a wrong report, because the bytes are not on the disk.
func (m *Monitor) persisted(r *replica, e *Event) {
	if r.down {
		m.persistedEarly(r)
		r.early = append(r.early, early{Event: *e})
		return
	}
	n := r.covered(e)
	if n == 0 && !m.sawStart(oDurability, r.whole) {
		return // the record was written before the history began
	}
	if n == 0 {
		m.checked[oDurability]++
		m.object(oDurability, e, "group %d: replica %d reports entries %d to %d, term %d, vote %d as persisted although it has not written them",
			r.group.ID, r.id, e.First, e.Last, e.Term, e.Vote)
		return
	}
	for i := range r.queue[:n] {
		w := &r.queue[i]
		if m.durable != nil && !m.isDurable(r, w) {
			m.object(oDurability, e, "group %d: replica %d reports %s as persisted, but %d bytes of %s at %d on node %d are not durable",
				r.group.ID, r.id, w.content(), w.n, w.file, w.off, r.node)
		}
		if w.term > r.persistedTerm || w.term == r.persistedTerm && w.vote != 0 {
			r.persistedTerm, r.persistedFor = w.term, w.vote
		}
		r.log.persist(w.op)
		r.sureCommit = max(r.sureCommit, w.commit)
	}
	r.queue = slices.Delete(r.queue, 0, n)
}

// early is an event that came before the Recovered event of its replica. It is judged after that
// event.
type early struct {
	Event
	durable bool // only for a Written event: its bytes are known to be durable
}

// persistedEarly is called while a replica recovers. It asks the disk model which of the records
// written so far are durable. After the recovery it could be too late, because the node may have
// reused the files.
func (m *Monitor) persistedEarly(r *replica) {
	for i := range r.early {
		if e := &r.early[i]; e.Kind == EventWritten && !e.durable && m.durable != nil {
			e.durable = m.durable(r.node, e.File, e.Offset, e.Length)
		}
	}
}

// covered returns how many records are durable after a Persisted event, which reports a journal
// record and all records before it in r.queue. It looks for the record that has exactly the entries
// or the hard state of the event. If there is none, the event may report the entries of several
// records at once. Then covered looks for the newest record that ends with the event's last entry.
func (r *replica) covered(e *Event) int {
	for i := range r.queue {
		w := &r.queue[i]
		if e.First == 0 && w.state && w.term == e.Term && w.vote == e.Vote {
			return i + 1
		}
		if e.First != 0 && w.first == e.First && w.last == e.Last && w.entryTerm == e.Term {
			return i + 1
		}
	}
	for i := len(r.queue) - 1; i >= 0 && e.First != 0; i-- {
		if w := &r.queue[i]; w.first > e.First && w.last == e.Last && w.entryTerm == e.Term {
			return i + 1
		}
	}
	return 0
}

// voteDurable checks that a vote is already durable when the replica sends it.
func (m *Monitor) voteDurable(r *replica, e *Event) {
	if m.durable == nil {
		return
	}
	m.checked[oDurability]++
	if r.sureTerm > e.Term || r.sureTerm == e.Term && r.sureVote == e.Peer {
		return
	}
	for i := range r.queue {
		w := &r.queue[i]
		if (w.term > e.Term || w.term == e.Term && w.vote == e.Peer) && m.isDurable(r, w) {
			return
		}
	}
	m.object(oDurability, e, "group %d: replica %d sends its vote for replica %d in term %d although it is not durable", r.group.ID, r.id, e.Peer, e.Term)
}

// ackSent judges an append acknowledgement. Its term and the log up to its index must be durable.
// An acknowledgement may wait before it is sent. If the replica has entered a newer term meanwhile,
// entries of that term may have replaced the acknowledged ones, so ackSent checks only the term.
func (m *Monitor) ackSent(r *replica, e *Event) {
	l := &r.log
	m.speaks(r, e)
	r.promisedTerm = max(r.promisedTerm, e.Term)
	stale := r.term > e.Term || r.writtenTerm > e.Term || l.term(l.last()) > e.Term
	if !stale {
		l.acked = max(l.acked, l.opAt(min(e.Index, l.last())))
	}
	if m.durable == nil {
		return
	}
	m.checked[oDurability]++
	if !m.termDurable(r, e.Term) {
		m.object(oDurability, e, "group %d: replica %d acknowledges in term %d although that term is not durable", r.group.ID, r.id, e.Term)
	}
	if m.excused(oDurability, acknowledgementOvertaken, stale) {
		return
	}
	if l.placed && e.Index > l.last() && e.Index > r.checkpoint {
		m.object(oDurability, e, "group %d: replica %d acknowledges entries up to %d, but its log ends at %d", r.group.ID, r.id, e.Index, l.last())
		return
	}
	if w := m.unverified(r, l.opAt(e.Index)); w != nil {
		m.object(oDurability, e, "group %d: replica %d acknowledges entries up to %d in term %d: entries %d to %d are not durable (%d bytes of %s at %d on node %d)",
			r.group.ID, r.id, e.Index, e.Term, w.first, w.last, w.n, w.file, w.off, r.node)
	}
}

func (m *Monitor) termDurable(r *replica, term uint64) bool {
	if r.sureTerm >= term {
		return true
	}
	for i := range r.queue {
		if w := &r.queue[i]; w.term >= term && m.isDurable(r, w) {
			return true
		}
	}
	return false
}

// unverified returns the first write that is not durable, or nil if all log entries up to the
// number `op` are durable. The monitor numbers entries in the order in which they were appended.
func (m *Monitor) unverified(r *replica, op uint64) *written {
	l := &r.log
	if op <= l.verified {
		return nil
	}
	if op > l.written {
		return &written{first: l.last(), last: l.last(), file: "nothing"}
	}
	for i := range r.queue {
		w := &r.queue[i]
		if w.first != 0 && !w.moved && w.op > l.verified && w.op <= op && !m.isDurable(r, w) {
			return w
		}
	}
	l.verified = op
	return nil
}

// ackDurable checks that an acknowledged entry is durable on a quorum, and on at least as many
// replicas as the minimum ISR requires. A quorum of the leader's current configuration is enough, and
// so is a quorum of the configuration under which the entry was committed.
func (m *Monitor) ackDurable(r *replica, e *Event) {
	g, c := r.group, r.config
	if m.durable == nil || len(g.Members) == 0 {
		return
	}
	m.checked[oDurability]++
	by := g.commits.get(e.Index).config
	if by == nil {
		by = c
	}
	minISR := g.MinISR
	if minISR == 0 {
		minISR = int(min(e.MinISR(), uint64(len(c.voters))))
	}
	holders := 0
	for _, v := range g.replicas {
		if (by.counts(v) || c.counts(v)) && m.durableEntry(v, e.Index, e.Term) {
			holders++
		}
	}
	if holders >= minISR && (m.durableIn(by, e) || by != c && m.durableIn(c, e)) {
		return
	}
	if by.joint() {
		m.object(oDurability, e, "group %d: replica %d acknowledges entry %d of term %d (offset %d): durable on %s, promised on %d", g.ID, r.id, e.Index, e.Term, e.Offset,
			by.share(func(v *replica) bool { return m.durableEntry(v, e.Index, e.Term) }), max(minISR, len(by.voters)/2+1))
		return
	}
	m.object(oDurability, e, "group %d: replica %d acknowledges entry %d of term %d (offset %d): durable on %d replicas, promised on %d",
		g.ID, r.id, e.Index, e.Term, e.Offset, holders, max(len(by.voters)/2+1, minISR))
}

// durableIn reports whether an entry is durable on a quorum of the configuration.
func (m *Monitor) durableIn(c *config, e *Event) bool {
	return m.durableHalf(c.voters, e) && m.durableHalf(c.outgoing, e)
}

func (m *Monitor) durableHalf(half []*replica, e *Event) bool {
	n := 0
	for _, v := range half {
		if m.durableEntry(v, e.Index, e.Term) {
			n++
		}
	}
	return len(half) == 0 || n > len(half)/2
}

func (m *Monitor) durableEntry(v *replica, index, term uint64) bool {
	if index <= v.checkpoint || v.log.placed && index < v.log.first {
		return true
	}
	s := v.log.at(index)
	if s != nil && (s.term == term || s.term == 0) && m.unverified(v, s.op) == nil {
		return true
	}
	return v.believed && m.excused(oDurability, oldCopyCounted, true)
}

// recycled is called when the journal reuses a file. The journal no longer needs the old contents,
// because newer records and checkpoints have the same data. So the monitor forgets the damage in
// this file. The terms and votes in the old contents count as durable from now on.
func (m *Monitor) recycled(e *Event) {
	m.forgetDamage(e.Node, e.File)
	for _, r := range m.node(e.Node).replicas {
		for i := range r.queue {
			w := &r.queue[i]
			if w.file == e.File && w.term > r.sureTerm {
				r.sureTerm, r.sureVote = w.term, w.vote
			}
		}
		r.queue = slices.DeleteFunc(r.queue, func(w written) bool { return w.file == e.File })
	}
}

package checker

// role checks an event that reports a new role, term or leader of a replica.
func (m *Monitor) role(r *replica, e *Event) {
	m.checked[oMonotoneTerm]++
	if e.Term < r.term {
		m.object(oMonotoneTerm, e, "group %d: replica %d goes from term %d back to %d", r.group.ID, r.id, r.term, e.Term)
	}
	r.role, r.term = e.Role, max(r.term, e.Term)
	if e.Role == Leader {
		m.elected(r, e)
	}
}

// elected judges a new leader: it must be the only one of its term (Raft, section 5.2) and must
// have every committed entry (section 5.4).
func (m *Monitor) elected(r *replica, e *Event) {
	g := r.group
	m.onlyLeader(r, e)
	if m.sawStart(oElectionSafety, g.isWhole() && r.whole) && !r.config.elects(&m.tally, r.id, e.Term) && (r.left == nil || r.leftAt != e.AtNs || !r.left.elects(&m.tally, r.id, e.Term)) {
		m.object(oElectionSafety, e, "group %d: replica %d leads in term %d with the votes of %s", g.ID, r.id, e.Term,
			r.config.share(func(v *replica) bool { return v.mayHaveVoted(r.id, e.Term) }))
	}
	m.completeLeader(r, e)
}

// survives judges a replica that commits the removal of a lost voter alone. It acts as the leader of the event's
// term, and may do so without an election only if no quorum could do without it.
func (m *Monitor) survives(r *replica, e *Event) {
	r.role = Follower
	m.onlyLeader(r, e)
	if m.sawStart(oElectionSafety, r.group.isWhole() && r.whole) &&
		r.config.quorum(func(v *replica) bool { return v != r }) {
		m.object(oElectionSafety, e,
			"group %d: replica %d goes on alone, although the other replicas are a quorum of %s",
			r.group.ID, r.id, r.config)
	}
	m.completeLeader(r, e)
}

func (m *Monitor) onlyLeader(r *replica, e *Event) {
	g := r.group
	m.checked[oElectionSafety]++
	if other, ok := g.leaders[e.Term]; !ok {
		g.leaders[e.Term] = r.id
	} else if other != r.id {
		m.object(oElectionSafety, e, "group %d: replicas %d and %d both lead in term %d", g.ID, other, r.id, e.Term)
	}
}

func (m *Monitor) completeLeader(r *replica, e *Event) {
	g := r.group
	m.checked[oLeaderCompleteness]++
	if index, c := g.missing(r, e.Term); index != 0 {
		m.object(oLeaderCompleteness, e, "group %d: replica %d leads in term %d without entry %d of term %d, which replica %d knew to be committed in term %d",
			g.ID, r.id, e.Term, index, c.term, c.observer, c.inTerm)
	}
}

// elects reports whether a quorum may have voted for a replica in a term.
func (c *config) elects(t *tally, id, term uint64) bool {
	return c.quorum(func(v *replica) bool { return v.voteTerm == term && v.votePeer == id }) ||
		t.excused(oElectionSafety, votedSince, c.quorum(func(v *replica) bool { return v.mayHaveVoted(id, term) }))
}

// mayHaveVoted reports whether the replica may have voted for id in a term. Only its newest vote is
// known. If that vote has a newer term, the replica may have voted for anyone in older terms.
func (r *replica) mayHaveVoted(id, term uint64) bool {
	return r.voteTerm > term || r.voteTerm == term && r.votePeer == id
}

// missing looks at all entries that were committed before the given term, and returns the first one
// that the log of r lacks. It checks the newest of these entries first. If the log has this entry,
// it also has all earlier ones, by log matching.
func (g *group) missing(r *replica, term uint64) (uint64, commit) {
	index := g.known
	for index > 0 && g.commits.get(index).inTerm >= term {
		index--
	}
	if index == 0 || !g.lacks(r, index) {
		return 0, commit{}
	}
	for index > 1 && g.lacks(r, index-1) {
		index--
	}
	return index, g.commits.get(index)
}

// lacks reports whether r's log certainly does not have the committed entry at the index.
func (g *group) lacks(r *replica, index uint64) bool {
	c := g.commits.get(index)
	if c.term == 0 || !r.log.placed || index < r.log.first || index <= r.checkpoint {
		return false
	}
	s := r.log.at(index)
	return s == nil || (s.term != 0 && s.term != c.term)
}

// voteSent judges a granted vote: a replica has one vote in a term, and the vote must be durable
// before it is sent.
func (m *Monitor) voteSent(r *replica, e *Event) {
	m.checked[oElectionSafety]++
	m.speaks(r, e)
	if e.Term == r.voteTerm && e.Peer != r.votePeer {
		m.object(oElectionSafety, e, "group %d: replica %d votes for replica %d and for replica %d in term %d", r.group.ID, r.id, r.votePeer, e.Peer, e.Term)
	}
	if c := m.named(r.group, e.Peer); c != r && m.sawStart(oElectionSafety, c.whole && r.group.isWhole()) && !c.asks(r) {
		m.object(oElectionSafety, e, "group %d: replica %d votes for replica %d in term %d, but no configuration has both as voters", r.group.ID, r.id, e.Peer, e.Term)
	}
	if e.Term >= r.voteTerm {
		r.voteTerm, r.votePeer = e.Term, e.Peer
	}
	r.promisedTerm = max(r.promisedTerm, e.Term)
	m.voteDurable(r, e)
}

// asks reports whether the candidate r may have asked `voter` for its vote. That is possible if the
// voter was in a configuration that r has applied.
func (r *replica) asks(voter *replica) bool {
	for _, c := range r.group.configs {
		if c.index <= r.reached && c.counts(voter) {
			return true
		}
	}
	return false
}

// entry judges an entry that is appended to a log.
func (m *Monitor) entry(r *replica, e *Event) {
	g, l := r.group, &r.log
	if r.role == Leader {
		m.checked[oLeaderAppendOnly]++
	}
	m.checked[oLogMatching]++
	if l.placed && e.Index <= l.last() {
		m.cutting(r, e)
	}
	prev := l.term(e.Index - 1)
	if prev > e.Term {
		m.object(oLogMatching, e, "group %d: replica %d has entry %d of term %d after one of term %d", g.ID, r.id, e.Index, e.Term, prev)
	}
	m.match(r, e, prev)
	last := l.last()
	if l.append(e.Index, e.Term, e.Sum) && e.Index != r.checkpoint+1 {
		m.object(oLogMatching, e, "group %d: replica %d appends entry %d after entry %d and leaves a gap", g.ID, r.id, e.Index, last)
	}
}

// cutting judges an entry that replaces older entries of the same log.
func (m *Monitor) cutting(r *replica, e *Event) {
	g, l := r.group, &r.log
	if r.role == Leader {
		m.object(oLeaderAppendOnly, e, "group %d: replica %d leads in term %d and replaces its entries %d to %d", g.ID, r.id, r.term, e.Index, l.last())
	}
	old := l.at(e.Index)
	same := old != nil && (old.term == 0 || old.term == e.Term && old.sum == e.Sum)
	if e.Index < r.commit || e.Index == r.commit && !same {
		m.object(oLogMatching, e, "group %d: replica %d truncates its log at %d although it had committed up to %d", g.ID, r.id, e.Index, r.commit)
	}
}

// match checks log matching (Raft, section 5.3): entries with the same index and term are equal in
// all logs, and so are their predecessors. By induction, two logs that share an entry are equal up
// to this entry.
func (m *Monitor) match(r *replica, e *Event, prev uint64) {
	g := r.group
	now := knownEntry{term: e.Term, prevTerm: prev, sum: e.Sum, prev: prev != 0 || e.Index == 1}
	known := g.entries.at(e.Index)
	if known.term == 0 {
		*known = now
		return
	}
	if known.term != e.Term {
		key := entryKey{e.Index, e.Term}
		other, ok := g.others[key]
		if !ok || !other.prev && now.prev && other.sum == now.sum {
			g.others[key] = now
			return
		}
		known = &other
	}
	switch {
	case known.sum != now.sum:
		m.object(oLogMatching, e, "group %d: replica %d has entry %d of term %d with sum %08x, but another replica has it with %08x", g.ID, r.id, e.Index, e.Term, now.sum, known.sum)
	case known.prev && now.prev && known.prevTerm != now.prevTerm:
		m.object(oLogMatching, e, "group %d: replica %d has entry %d of term %d after one of term %d, but on another replica after one of term %d", g.ID, r.id, e.Index, e.Term, now.prevTerm, known.prevTerm)
	case now.prev && !known.prev:
		known.prev, known.prevTerm = true, now.prevTerm
	}
}

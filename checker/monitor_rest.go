package checker

import "slices"

// rest says that a replica became quiescent in a term, with a log that ended at an index.
type rest struct {
	term, index uint64
	atNs        int64
}

// rests judges a replica that becomes quiescent. Nothing wakes it later only because it has work left, so
// there must be none: the log ends with the entry at e.Index, which is committed and applied. If the leader
// is quiescent, too, this is also the end of the leader's log. Only a node that stood still, or whose messages
// were late, may handle an earlier permission first, and at once learns that it was taken back.
func (m *Monitor) rests(r *replica, e *Event) {
	m.checked[oRest]++
	g := r.group
	last := max(r.log.last(), r.checkpoint)
	if m.sawStart(oRest, r.whole && r.log.placed) && (last != e.Index || r.position != e.Index || r.commit != e.Index) {
		m.object(oRest, e, "group %d: replica %d becomes quiescent at entry %d, but its log ends at %d, and it has committed %d and applied %d", g.ID, r.id, e.Index, last, r.commit, r.position)
	}
	for len(r.rests) > 1 && e.AtNs-r.rests[1].atNs > lateGrant.Limit(0) {
		r.rests = r.rests[1:]
	}
	r.rests = append(r.rests, rest{e.Term, e.Index, e.AtNs})
	if e.Peer == 0 || e.Peer == r.id {
		return
	}
	l := m.named(g, e.Peer)
	if l.role != Leader || l.term != e.Term || len(l.rests) == 0 {
		return
	}
	newest := l.rests[len(l.rests)-1]
	if newest.term == e.Term && l.log.last() == newest.index && !l.rested(&m.tally, e) {
		m.object(oRest, e, "group %d: replica %d becomes quiescent at entry %d, but the log of its leader ends at %d", g.ID, r.id, e.Index, newest.index)
	}
}

// rested reports whether a leader may have permitted a follower to become quiescent at e.Index.
func (r *replica) rested(t *tally, e *Event) bool {
	for i, s := range slices.Backward(r.rests) {
		if s.term == e.Term && s.index == e.Index {
			return i+1 == len(r.rests) || t.excuses.Allows(Rest, lateGrant, e.AtNs-r.rests[i+1].atNs, 0)
		}
	}
	return false
}

package checker

import (
	"fmt"
	"slices"
)

// writtenCommit judges the commit index in a journal record. It must be the highest one that the
// replica knows, but may only cover entries that are on the disk. A higher one would make older
// entries, which the new ones replace, count as committed after a crash. With a lower one, a replica
// could forget that members were removed, and need their votes. This applies only to a record with
// new entries, and not to a copy of an older record. In the events of earlier versions, the commit index
// is 0.
func (m *Monitor) writtenCommit(r *replica, e *Event, isNew, mayFollowSnapshot bool) {
	l := &r.log
	if !m.sawStart(oStoredCommit, l.placed && r.whole) || m.excused(oStoredCommit, entriesUnknown, l.vague) {
		return
	}
	reached := l.first - 1 // the last entry of the log that is the same on the disk
	if n, _ := slices.BinarySearchFunc(l.slots, l.written+1, func(s slot, op uint64) int { return int(int64(s.op - op)) }); n > 0 {
		reached += uint64(n)
	}
	reached = max(reached, r.checkpoint)
	known := r.commit
	if r.owed.Kind != EventNone {
		known = max(known, r.owed.Index)
	}
	ofSnapshot := mayFollowSnapshot && slices.Contains(r.staged, e.Index)
	m.checked[oStoredCommit]++
	switch {
	case m.excused(oStoredCommit, snapshotStaged, e.Index > reached && ofSnapshot):
		// The journal has the record of a snapshot, but the replica does not know yet that it is durable.
	case e.Index > reached:
		m.object(oStoredCommit, e, "group %d: replica %d stores commit index %d, but its disk has the log only up to %d", r.group.ID, r.id, e.Index, reached)
	case m.excused(oStoredCommit, snapshotStaged, len(r.staged) > 0 && slices.Max(r.staged) >= known):
		// The replica reports an installed snapshot only when the journal has a record of it, too.
	case isNew && e.Index != 0 && max(e.Index, r.checkpoint) < min(known, reached):
		m.object(oStoredCommit, e, "group %d: replica %d stores entries up to %d with commit index %d, but knows %d", r.group.ID, r.id, e.Last, e.Index, known)
	}
}

// mayFollowSnapshot reports whether the hard state in a journal record may be that of a staged snapshot. The record
// of a snapshot has an event only if it raises the term. So the head of any file may be the first to show its state.
// The replica has not reported the snapshot by then if it has stopped, or if the record came with the previous head.
func (r *replica) mayFollowSnapshot(e *Event) bool {
	return e.Offset == 0 || (e.First == 0 && e.Term > r.writtenTerm)
}

// Release says that a replica has stopped because its group has removed it.
type Release struct {
	AtNs                 int64
	Group, Node, Replica uint64
}

// ObserveRelease checks that the group does not need the vote of a removed replica any more. The
// members may restart at any time, and then use the members of the group that their disks prove to be
// committed. Any majority of the newest members must be able to elect a leader after such a restart.
func (m *Monitor) ObserveRelease(e Release) {
	g := m.groups[e.Group]
	if g == nil || g.alone != nil || m.excused(oMembership, groupTakenOver, g.before != nil || g.over) || !m.sawStart(oMembership, g.isWhole()) {
		return
	}
	r := m.named(g, e.Replica)
	m.mute(r, released)
	newest := g.configs[len(g.configs)-1]
	m.checked[oMembership]++
	if newest.counts(r) {
		m.fail(oMembership, Violation{AtNs: e.AtNs, Group: e.Group, Node: e.Node}, "%s", m.placed(e.Group, fmt.Sprintf("group %d: replica %d has stopped as if it was removed, but it is a voter of %s", g.ID, r.id, newest)))
		return
	}
	var members, removed []*replica
	for _, o := range g.replicas {
		switch {
		case o == r || !o.lives || o.silence > fencedNow:
		case newest.counts(o):
			members = append(members, o)
		default:
			removed = append(removed, o)
		}
	}
	for set := range 1 << len(members) {
		some := slices.Clone(removed)
		for i, o := range members {
			if set&(1<<i) != 0 {
				some = append(some, o)
			}
		}
		if newest.quorum(func(v *replica) bool { return v != r && slices.Contains(some, v) }) && !elect(some) && elect(append(some, r)) {
			m.fail(oMembership, Violation{AtNs: e.AtNs, Group: e.Group, Node: e.Node}, "%s", m.placed(e.Group, fmt.Sprintf(
				"group %d: replica %d has stopped because it was removed, but if the others restart, replicas %v cannot elect a leader without it", g.ID, r.id, ids(some))))
			return
		}
	}
}

// elect reports whether the replicas could elect one of them as the leader if all of them restarted now.
func elect(all []*replica) bool {
	return slices.ContainsFunc(all, func(c *replica) bool {
		known := c.group.upTo(max(c.sureCommit, c.checkpoint))
		return known.counts(c) && known.quorum(func(v *replica) bool { return slices.Contains(all, v) && !v.isAhead(c) })
	})
}

// isAhead reports whether the durable log of a replica is newer than that of another one, so that it
// would not vote for the other one (Raft, section 5.4.1).
func (r *replica) isAhead(o *replica) bool {
	index, term := r.durableLast()
	last, newest := o.durableLast()
	return term > newest || term == newest && index > last
}

func (r *replica) durableLast() (index, term uint64) {
	index = r.log.durableEnd(&state{head: r.log.slots})
	return index, r.log.term(index)
}

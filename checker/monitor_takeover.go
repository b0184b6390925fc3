package checker

import "slices"

// takenOver handles a group that has lost its majority for good and continues with a single copy.
// Everything in this copy counts as committed from then on. The lost replicas must not acknowledge
// anything any more. Their events are still judged, with the old state of the group.
func (m *Monitor) takenOver(e *Event) {
	old := m.groups[e.Group]
	if old == nil || old.since == e.Replica {
		return
	}
	old.over = true
	for _, r := range old.replicas {
		if r.node == e.Node {
			r.role = Follower
			m.mute(r, gaveWay)
		}
	}
	now := old.Group
	now.Members = []Member{{Replica: e.Replica, Node: e.Node}}
	g := m.addGroup(now)
	g.before, g.since = old, e.Replica
	g.trims = slices.DeleteFunc(slices.Clone(old.trims), func(t trim) bool { return t.offset > e.Offset })
	m.recent = nil
}

package checker

import (
	"cmp"
	"fmt"
	"slices"
)

// config is one configuration of a group.
type config struct {
	index    uint64 // index of the configuration's entry, or 0 for the initial one
	voters   []*replica
	outgoing []*replica // the old voters of a joint configuration; otherwise empty
	learners []*replica
}

// joint reports whether decisions need a majority of the old voters and also a majority of the new
// voters.
func (c *config) joint() bool { return len(c.outgoing) > 0 }

// counts reports whether a replica has a vote.
func (c *config) counts(r *replica) bool {
	return slices.Contains(c.voters, r) || slices.Contains(c.outgoing, r)
}

// persisted reports whether a quorum has reported the entry as durable.
func (c *config) persisted(index, term uint64) bool {
	return c.quorum(func(v *replica) bool { return v.persistedEntry(index, term) })
}

// quorum reports whether the function `is` returns true for a majority of the voters, and in a
// joint configuration also for a majority of the old voters.
func (c *config) quorum(is func(*replica) bool) bool {
	return majority(c.voters, is) && majority(c.outgoing, is)
}

// majority reports whether the function `is` returns true for more than half of the given voters.
// It also returns true if the list of voters is empty. An empty list has one of two reasons: the
// voters are not known, or the list is that of the old voters, which only a joint configuration
// has.
func majority(half []*replica, is func(*replica) bool) bool {
	return len(half) == 0 || count(half, is) > len(half)/2
}

func count(half []*replica, is func(*replica) bool) (n int) {
	for _, v := range half {
		if is(v) {
			n++
		}
	}
	return n
}

// share describes how many voters meet the condition `is`, for example "2 of 3 replicas".
func (c *config) share(is func(*replica) bool) string {
	if !c.joint() {
		return fmt.Sprintf("%d of %d replicas", count(c.voters, is), len(c.voters))
	}
	return fmt.Sprintf("%d of %d and %d of %d replicas of the joint configuration of entry %d",
		count(c.voters, is), len(c.voters), count(c.outgoing, is), len(c.outgoing), c.index)
}

// String lists the voters and learners.
func (c *config) String() string {
	s := fmt.Sprintf("voters %v", ids(c.voters))
	if c.joint() {
		s += fmt.Sprintf(" outgoing %v", ids(c.outgoing))
	}
	if len(c.learners) > 0 {
		s += fmt.Sprintf(" learners %v", ids(c.learners))
	}
	return s
}

func ids(half []*replica) []uint64 {
	out := make([]uint64, len(half))
	for i, r := range half {
		out[i] = r.id
	}
	return out
}

// is(e) reports whether the event e describes this configuration. The order of the replicas does
// not matter.
func (c *config) is(e *Event) bool {
	return sameIDs(c.voters, e.Voters) && sameIDs(c.outgoing, e.Outgoing) && sameIDs(c.learners, e.Learners)
}

func sameIDs(half []*replica, want []uint64) bool {
	if len(half) != len(want) {
		return false
	}
	for _, r := range half {
		if !slices.Contains(want, r.id) {
			return false
		}
	}
	return true
}

// upTo returns the newest configuration whose entry is at or before the index.
func (g *group) upTo(index uint64) *config {
	i := len(g.configs) - 1
	for i > 0 && g.configs[i].index > index {
		i--
	}
	return g.configs[i]
}

// members checks the configuration that a replica reports with a Members event. The committed log
// must have the same configuration at the event's index, and the replica must have applied all
// entries before that index.
func (m *Monitor) members(r *replica, e *Event) {
	g := r.group
	m.checked[oConfiguration]++
	c := g.upTo(e.Index)
	if len(e.Voters) == 0 && len(g.Members) > 0 {
		m.object(oConfiguration, e, "group %d: replica %d has a configuration without voters for entry %d", g.ID, r.id, e.Index)
		return
	}
	switch {
	case c.index != e.Index:
		c = m.addConfig(g, e)
	case c.index == 0 && len(g.Members) == 0: // the initial configuration is unknown
	case !c.is(e):
		m.object(oConfiguration, e, "group %d: replica %d has for entry %d the configuration %s, elsewhere it is %s", g.ID, r.id, e.Index, m.describe(g, e), c)
	}
	if whole := m.sawStart(oConfiguration, r.whole); whole && e.Index > r.position+1 {
		m.object(oConfiguration, e, "group %d: replica %d uses the configuration of entry %d, but has applied only up to %d", g.ID, r.id, e.Index, r.position)
	} else if whole && r.takes && e.Index > r.position {
		m.object(oConfiguration, e, "group %d: replica %d installed the snapshot at %d with the configuration of entry %d", g.ID, r.id, r.installed, e.Index)
	}
	r.left, r.leftAt, r.takes = r.config, e.AtNs, false
	r.config, r.reached = c, max(r.reached, c.index)
}

func (m *Monitor) describe(g *group, e *Event) *config {
	return &config{index: e.Index, voters: m.all(g, e.Voters), outgoing: m.all(g, e.Outgoing), learners: m.all(g, e.Learners)}
}

func (m *Monitor) addConfig(g *group, e *Event) *config {
	c := m.describe(g, e)
	i, _ := slices.BinarySearchFunc(g.configs, c.index, func(c *config, index uint64) int { return cmp.Compare(c.index, index) })
	g.configs = slices.Insert(g.configs, i, c)
	return c
}

func (m *Monitor) all(g *group, ids []uint64) []*replica {
	out := make([]*replica, len(ids))
	for i, id := range ids {
		out[i] = m.named(g, id)
	}
	return out
}

// inConfig checks the configuration that a replica has when it applies an entry. It must be the
// configuration that the log prescribes at this entry.
func (m *Monitor) inConfig(r *replica, e *Event) {
	g := r.group
	if n := g.configs[len(g.configs)-1]; n.index == 0 || n == r.config && n.index <= e.Index {
		return
	}
	m.checked[oConfiguration]++
	want := g.upTo(e.Index)
	if want == r.config || !m.sawStart(oConfiguration, r.whole) {
		return
	}
	m.object(oConfiguration, e, "group %d: replica %d applies entry %d in the configuration of entry %d, but the log requires that of entry %d", g.ID, r.id, e.Index, r.config.index, want.index)
	r.config, r.reached = want, max(r.reached, want.index)
}

package binaries

import (
	"slices"

	"github.com/lockstep-log/lockstep/sim"
	"github.com/lockstep-log/lockstep/sim/programs/rules"
	"github.com/lockstep-log/lockstep/sim/schedule"
)

// UsualFaults returns the kinds of faults that happen unless a cluster file chooses others.
func (c *Cluster) UsualFaults() []string {
	kinds := append(schedule.UsualKinds(), schedule.SlowPlaces)
	if slices.ContainsFunc(c.Servers, func(m Machine) bool { return len(m.Versions) > 1 }) {
		kinds = append(kinds, schedule.Upgrade)
	}
	if slices.ContainsFunc(c.Servers, func(m Machine) bool { return m.mayHaveChildren() }) {
		kinds = append(kinds, schedule.KillChild)
	}
	return kinds
}

// mayHaveChildren reports whether a version of the machine's program is able to start processes.
func (m *Machine) mayHaveChildren() bool {
	return slices.ContainsFunc(m.Versions, func(p Program) bool { return p.Traced })
}

// allows reports whether seeds may inject faults of a kind on a server.
func (m *Machine) allows(kind string) bool {
	if m.Once || kind == schedule.KillChild && !m.mayHaveChildren() {
		return false
	}
	return m.Faults == nil || slices.Contains(m.Faults, kind)
}

// aimableKinds returns the kinds of faults that aimed runs may inject on a server, in a cluster with these kinds. A
// server that gets all usual faults must also survive a disk that is full for a moment.
func (m *Machine) aimableKinds(ofCluster []string) []string {
	kinds := slices.DeleteFunc(slices.Clone(ofCluster), func(kind string) bool { return !m.allows(kind) })
	lacks := func(kind string) bool { return !slices.Contains(kinds, kind) }
	if lacks(schedule.FullDisk) && !slices.ContainsFunc(schedule.UsualKinds(), lacks) {
		kinds = append(kinds, schedule.FullDisk)
	}
	return kinds
}

// Schedule draws the run of a seed.
func (t *Trial) Schedule(seed uint64) schedule.Schedule {
	s := t.search().Schedule(seed)
	s.Scenario, s.Digests = schedule.WholeScenario, t.Digests
	s.Date = t.Cluster.Date
	t.sparingLaterGroups(seed).confine(&s)
	return s
}

// addAimed is explore.Registry.AddAimed.
func (t *Trial) addAimed(s *schedule.Schedule, kind, digest string) {
	chosen, err := t.with(s.Settings)
	if err != nil {
		return // the run reports the error
	}
	last := len(s.Faults)
	chosen.search().AddAimed(s, kind, digest)
	added := schedule.Schedule{Faults: s.Faults[last:]}
	c := chosen.Cluster
	c.Servers = slices.Clone(c.Servers)
	for i := range c.Servers {
		c.Servers[i].Faults = c.Servers[i].aimableKinds(chosen.Faults)
	}
	c.confine(&added)
	s.Faults = append(s.Faults[:last], added.Faults...)
}

func (t *Trial) search() *rules.Search {
	search := &rules.Search{
		Servers: len(t.Cluster.Servers), Clients: len(t.Cluster.Clients), Kinds: t.Faults,
		Warmup: t.Warmup, Duration: t.Duration, Settle: t.Settle,
		NoRollback: t.NoRollback, AtomicSectors: t.Cluster.AtomicSectors,
		Steps: true, FewSteps: !t.Cluster.hasReplicas(), Replicas: t.Cluster.hasReplicas(),
	}
	for _, m := range t.Cluster.Servers {
		var versions []string
		for _, p := range m.Versions {
			versions = append(versions, p.Version)
		}
		search.Versions = append(search.Versions, versions)
	}
	return search
}

// sparingLaterGroups returns the cluster with the faults that a seed allows. Tests look for a server that stays broken,
// and its own restart would cure it. So with tests, half of the seeds restart only the first groups, on which the others
// depend.
func (t *Trial) sparingLaterGroups(seed uint64) *Cluster {
	c := t.Cluster
	ofServer := c.groups().Machines
	groups := slices.Compact(slices.Clone(ofServer))
	hasTests := slices.ContainsFunc(c.Clients, func(m Machine) bool { return m.Suite != nil && !m.Suite.Load })
	draw := sim.NewRand(seed, "spared groups", 0)
	if !hasTests || len(groups) < 2 || draw.Chance(1, 2) {
		return &c
	}
	c.Servers = slices.Clone(c.Servers)
	for i := slices.Index(ofServer, groups[1+draw.Pick(len(groups)-1)]); i < len(c.Servers); i++ {
		m := &c.Servers[i]
		m.Faults = slices.DeleteFunc(slices.Clone(t.Faults), func(kind string) bool {
			return !m.allows(kind) || kind == schedule.KillChild || schedule.KindOf(kind).Span == schedule.Returns
		})
	}
	return &c
}

// hasReplicas reports whether a group has several servers.
func (c *Cluster) hasReplicas() bool {
	groups := c.groups().Machines
	return len(slices.Compact(groups)) < len(c.Servers)
}

// confine moves the faults of a schedule to the servers whose groups allow them, and removes those that none allows.
// It also makes more places slow for Traced programs, which have far fewer of them than Go's.
func (c *Cluster) confine(s *schedule.Schedule) {
	traced := slices.ContainsFunc(c.Servers, func(m Machine) bool { return len(m.Versions) > 0 && m.Versions[0].Traced })
	var kept []schedule.Fault
	for _, f := range s.Faults {
		if traced {
			f.SlowPPM = min(10*f.SlowPPM, 1_000_000)
		}
		var allowed []uint64
		for i, m := range c.Servers {
			if m.allows(f.Kind) {
				allowed = append(allowed, uint64(i+1))
			}
		}
		if len(allowed) == len(c.Servers) || moveTo(&f, allowed) {
			kept = append(kept, f)
		}
	}
	s.Faults = kept
}

// moveTo gives a fault other targets for those that are not allowed, and reports whether it still makes sense.
func moveTo(f *schedule.Fault, allowed []uint64) bool {
	if len(allowed) == 0 {
		return false
	}
	if f.Role == schedule.RoleAll {
		f.Role, f.Nodes = "", allowed
		return true
	}
	var nodes []uint64
	for _, node := range f.Nodes {
		if !slices.Contains(allowed, node) {
			if f.Kind == schedule.Upgrade { // another server need not have the version
				return false
			}
			node = allowed[node%uint64(len(allowed))]
		}
		if !slices.Contains(nodes, node) {
			nodes = append(nodes, node)
		}
	}
	f.Nodes = nodes
	return f.Kind != schedule.SwapDisks || len(nodes) > 1
}

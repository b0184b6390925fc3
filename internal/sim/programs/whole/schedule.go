package whole

import (
	"slices"

	"github.com/lockstep-log/lockstep/internal/sim/programs"
	"github.com/lockstep-log/lockstep/internal/sim/schedule"
)

// UsualFaults returns the kinds of faults that happen unless a cluster file chooses others.
func (c *Cluster) UsualFaults() []string {
	kinds := append(schedule.UsualKinds(), schedule.SlowPlaces)
	if slices.ContainsFunc(c.Servers, func(m Machine) bool { return len(m.Versions) > 1 }) {
		kinds = append(kinds, schedule.Upgrade)
	}
	return kinds
}

// Schedule draws the run of a seed.
func (t *Trial) Schedule(seed uint64) schedule.Schedule {
	search := programs.Search{
		Servers: len(t.Cluster.Servers), Clients: len(t.Cluster.Clients), Kinds: t.Faults,
		Warmup: t.Warmup, Duration: t.Duration, Settle: t.Settle,
		NoRollback: t.NoRollback, AtomicSectors: t.Cluster.AtomicSectors,
	}
	for _, m := range t.Cluster.Servers {
		var versions []string
		for _, p := range m.Versions {
			versions = append(versions, p.Version)
		}
		search.Versions = append(search.Versions, versions)
	}
	s := search.Schedule(seed)
	s.Scenario = schedule.WholeScenario
	return s
}

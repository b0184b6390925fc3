package scenarios

import (
	"slices"
	"strings"
	"testing"

	"github.com/lockstep-log/lockstep/internal/shorttest"
	"github.com/lockstep-log/lockstep/sim/cluster"
)

// TestDrillsReachTheirHardStates checks that more than half of a drill's runs reach each of its hard states. A few seeds may
// miss one by chance, so their number is doubled before the test fails.
func TestDrillsReachTheirHardStates(t *testing.T) {
	shorttest.Skip(t)
	const mostSeeds = 64
	for _, d := range drills {
		t.Run(d.name, func(t *testing.T) {
			for seeds := shorttest.ChooseLong(4, mostSeeds); ; seeds *= 2 {
				results := firstResults(t, Scenario{Name: d.name, Schedule: d.schedule}, seeds)
				i := slices.IndexFunc(d.hard, func(probes string) bool { return 2*reaching(results, probes) <= seeds })
				if i < 0 {
					return
				}
				if seeds == mostSeeds {
					t.Fatalf("only %d of %d runs reach %s", reaching(results, d.hard[i]), seeds, d.hard[i])
				}
			}
		})
	}
}

// reaching counts the runs that have reached one of the probes, which "|" separates.
func reaching(results []*cluster.Result, probes string) (runs int) {
	for _, r := range results {
		if slices.ContainsFunc(strings.Split(probes, "|"), func(name string) bool { return r.Probes[name] > 0 }) {
			runs++
		}
	}
	return runs
}

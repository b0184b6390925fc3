package scenarios

import (
	"testing"

	"github.com/lockstep-log/lockstep/internal/shorttest"
)

// TestNineOfTenClustersAreManaged checks that the default scenarios simulate what is shipped, and static clusters, too.
func TestNineOfTenClustersAreManaged(t *testing.T) {
	shorttest.Skip(t)
	const seeds = 4000
	for name, scenario := range map[string]Scenario{"logs": mixed(), "other state machines": Machines()[0]} {
		managed := 0
		for seed := range uint64(seeds) {
			s := scenario.Schedule(seed)
			if err := s.Validate(); err != nil {
				t.Fatalf("%s, seed %d: %v", name, seed, err)
			}
			if s.Managed {
				managed++
			}
		}
		t.Logf("%s: %d of %d clusters are managed", name, managed, seeds)
		if percent := 100 * managed / seeds; percent < 88 || percent > 92 {
			t.Errorf("%s: %d%% of the clusters are managed", name, percent)
		}
	}
}

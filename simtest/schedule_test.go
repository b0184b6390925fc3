package simtest

import (
	"slices"
	"testing"

	"github.com/lockstep-log/lockstep/sim/cluster"
)

func TestTheUsualSchedules(t *testing.T) {
	const seeds = 1000
	managed := 0
	for seed := range uint64(seeds) {
		s := replicatedScenarios()[0].Schedule(1 + seed)
		if err := s.Validate(); err != nil || !s.MachineClocks {
			t.Fatalf("seed %d: %v; machineClocks is %t", s.Seed, err, s.MachineClocks)
		}
		for _, kind := range []string{cluster.Pause, cluster.Suspend} {
			if !slices.ContainsFunc(s.Faults, func(f cluster.Fault) bool { return f.Kind == kind }) {
				t.Fatalf("seed %d has no %s", s.Seed, kind)
			}
		}
		if s.Managed {
			managed++
		}
	}
	t.Logf("%d of %d clusters are managed", managed, seeds)
	if managed < seeds*85/100 || managed > seeds*97/100 {
		t.Error("most clusters should be managed, as those of lockstep.Start are, and some static")
	}
}

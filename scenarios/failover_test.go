package scenarios_test

import (
	"slices"
	"testing"
	"time"

	"github.com/lockstep-log/lockstep/sim/cluster"
)

// In this schedule, node 3 is elected while its replica of the metadata waits five seconds for a repair.
func TestALeaderWithoutMetadataHandsOver(t *testing.T) {
	var elected int64
	for _, m := range runSaved(t, "testdata/leader-without-metadata.json").Timeline {
		switch {
		case m.Kind != cluster.MarkLeader || m.Group != 2:
		case elected > 0:
			if led := time.Duration(m.AtNs - elected); led > time.Second {
				t.Errorf("node 3 has led for %v", led)
			}
			return
		case m.Node == 3:
			elected = m.AtNs
		}
	}
	t.Error("node 3 was not elected, or has never handed over")
}

// After an operator has chosen one of the replicas that differ, the others are fenced. The election ends when they are back.
func TestAnElectionEndsWhenReplicasAreReplaced(t *testing.T) {
	r := runSaved(t, "testdata/leader-of-fenced-replicas.json")
	if r.Counters["runsWithDestroyedQuorum"] != 1 || r.Counters["fencedReplicas"] < 4 {
		t.Fatalf("no old copy was believed, or too few replicas were fenced: %v", r.Counters)
	}
	if longest := time.Duration(slices.Max(r.ElectionNs)); longest > 2*time.Second {
		t.Errorf("an election is said to have taken %v", longest)
	}
}

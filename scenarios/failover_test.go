package scenarios_test

import (
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/lockstep-log/lockstep/scenarios"
	"github.com/lockstep-log/lockstep/sim/cluster"
	"github.com/lockstep-log/lockstep/sim/timeline"
)

// runSaved runs the schedule in a file with its scenario.
func runSaved(t *testing.T, file string) *cluster.Result {
	t.Helper()
	b, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	s, err := cluster.ParseSchedule(b)
	if err != nil {
		t.Fatal(err)
	}
	sc, err := scenarios.Lookup(s.Scenario)
	if err != nil {
		t.Fatal(err)
	}
	r, err := scenarios.Run(sc, s, cluster.Options{})
	if err != nil {
		t.Fatal(err)
	}
	return r
}

// In this schedule, node 3 is elected while its replica of the metadata waits five seconds for a repair.
func TestALeaderWithoutMetadataHandsOver(t *testing.T) {
	var elected int64
	for _, m := range runSaved(t, "testdata/leader-without-metadata.json").Timeline {
		switch {
		case m.Kind != timeline.MarkLeader || m.Group != 2:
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

// The clients' pauses are allowed for, but they must not hide an election that has waited for raft's timeout.
func TestASlowElectionAfterACrashIsReported(t *testing.T) {
	r := runSaved(t, "testdata/client-pauses-after-an-election.json")
	sc, err := scenarios.Lookup("leader-election")
	if err != nil {
		t.Fatal(err)
	}
	if found := sc.Check(r); len(found) > 0 {
		t.Fatalf("the run itself fails: %v", found)
	}
	if len(r.CrashElectionNs) != 4 {
		t.Fatalf("the elections after four crashes took %v", r.CrashElectionNs)
	}
	r.CrashElectionNs[0] = int64(450 * time.Millisecond)
	if found := sc.Check(r); len(found) != 1 || !strings.Contains(found[0].Message, "an election took") {
		t.Errorf("the violations are %v", found)
	}
}

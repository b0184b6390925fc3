package explore

import (
	"os"
	"slices"
	"testing"
	"time"

	"github.com/lockstep-log/lockstep/checker"
	"github.com/lockstep-log/lockstep/scenarios"
	"github.com/lockstep-log/lockstep/sim/cluster"
	"github.com/lockstep-log/lockstep/sim/cluster/probes"
	"github.com/lockstep-log/lockstep/sim/tools/sweep"
	"github.com/lockstep-log/lockstep/test/simulated"
)

// asWorker is the argument with which this test binary starts itself as a worker.
const asWorker = "as-worker"

// fearful has a scenario whose check objects to every crash. Its even seeds have one.
var fearful = Registry{Scenarios: []scenarios.Scenario{{
	Name: "fearful",
	Schedule: func(seed uint64) cluster.Schedule {
		s := cluster.Defaults(seed)
		s.Scenario, s.DurationNs = "fearful", int64(time.Second)
		if seed%2 == 0 {
			s.Faults = []cluster.Fault{{AtNs: int64(100 * time.Millisecond), Kind: cluster.Crash, Nodes: []uint64{1}}}
		}
		return s
	},
	Check: func(r *cluster.Result) []checker.Violation {
		return slices.Repeat([]checker.Violation{{Oracle: "fearful", Message: "a node has crashed"}}, r.Faults[cluster.Crash])
	},
}}}

func TestMain(m *testing.M) {
	if slices.Equal(os.Args[1:], []string{asWorker, WorkerCommand}) {
		if err := fearful.Worker(os.Stdin, os.Stdout); err != nil {
			panic(err)
		}
		return
	}
	sweep.SelfArgs = []string{asWorker}
	simulated.Main(m)
}

func TestSweepAndShrinkRunTheEngine(t *testing.T) {
	pool := Pool{Command: SelfCommand, Workers: 1, Budget: DefaultBudget()}
	if cmd, err := pool.Command(); err != nil || !slices.Contains(cmd.Args, asWorker) {
		t.Fatalf("SelfArgs has no effect: %v, %v", cmd, err)
	}
	sweep := Sweep{
		Registry: &fearful, Scenarios: fearful.Tools().Names(), From: 1, To: 2, Pool: pool, Artefacts: t.TempDir(),
	}
	report, err := sweep.Run(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	if report.Passed != 1 || report.Failed != 1 || report.Programs || len(report.Probes) != len(probes.All()) {
		t.Fatalf("%s, %d probes: %v", report.RunsText(), len(report.Probes), report.Failures)
	}
	s, err := fearful.Schedule(report.Failures[0].Job)
	if err != nil {
		t.Fatal(err)
	}
	found, err := (&Shrink{Pool: pool, Runs: 45}).Run(t.Context(), s)
	if err != nil || found.After.Nodes >= found.Before.Nodes {
		t.Errorf("the cluster has not become smaller: %+v, %v", found, err)
	}
}

func TestReferenceWorkloadsAreLookedUp(t *testing.T) {
	if s, err := fearful.Tools().Lookup("bench-r2"); err != nil || s.Schedule(1).Partitions != 16 {
		t.Errorf("the reference workload R2: %+v, %v", s, err)
	}
}

package sweep

import (
	"os"
	"testing"
	"time"

	"github.com/lockstep-log/lockstep/checker"
	"github.com/lockstep-log/lockstep/scenarios"
	"github.com/lockstep-log/lockstep/sim/cluster"
)

// leakyWorker is a real worker in which each run leaves 30 MiB behind. A run fails if four others have done so.
func leakyWorker() {
	var kept [][]byte
	r := Registry{Partitions: true, Guest: cluster.Options{}.Run, Scenarios: []scenarios.Scenario{{
		Name: "leaky",
		Schedule: func(seed uint64) cluster.Schedule {
			s := cluster.Defaults(seed)
			s.Scenario, s.DurationNs = "leaky", int64(time.Second)
			return s
		},
		Check: func(*cluster.Result) []checker.Violation {
			if kept = append(kept, make([]byte, 30<<20)); len(kept) > 4 {
				return []checker.Violation{{Oracle: "leaky", Message: "the worker was not replaced"}}
			}
			return nil
		},
	}}}
	if err := r.Worker(os.Stdin, os.Stdout); err != nil {
		panic(err)
	}
}

func TestAWorkerThatLeaksIsReplaced(t *testing.T) {
	t.Parallel()
	s := scriptedSweep(t, 8, "leaky")
	s.Pool = Pool{Command: scriptedCommand("leaky"), Workers: 1, Budget: DefaultBudget()}
	r, err := s.Run(t.Context())
	if err != nil || r.Passed != 8 {
		t.Fatalf("%v: %+v", err, r.Failures)
	}
}

package cli_test

import (
	"time"

	"github.com/lockstep-log/lockstep/scenarios"
	"github.com/lockstep-log/lockstep/sim/cluster"
	"github.com/lockstep-log/lockstep/sim/explore"
)

// quietProgram returns a variant of the command sim with two scenarios, which are short and have no
// faults. One of them replaces "mixed", the default scenario.
func quietProgram() explore.Registry {
	return explore.Registry{Scenarios: []scenarios.Scenario{quiet("mixed"), quiet("still")}}
}

func quiet(name string) scenarios.Scenario {
	return scenarios.Scenario{Name: name, About: "a short run without faults", Schedule: func(seed uint64) cluster.Schedule {
		s := cluster.Defaults(seed)
		s.Scenario, s.DurationNs = name, int64(time.Second)
		s.Workload.Clients = 2
		s.Engine.JournalFileBytes = 32 << 10 // most of such a short run would go into preparing files
		s.Engine.SegmentBytes = 8 << 10
		s.Engine.MaxBatchBytes = 4 << 10
		return s
	}}
}

package cli_test

import (
	"time"

	"github.com/lockstep-log/lockstep/scenarios"
	"github.com/lockstep-log/lockstep/sim"
	"github.com/lockstep-log/lockstep/sim/cluster"
	"github.com/lockstep-log/lockstep/sim/explore"
)

// unsteady is a load that writes the real time to the trace, one second after it began. No two runs
// therefore have the same trace.
type unsteady struct {
	cluster.Workload
	scheduler *sim.Scheduler
}

func (u *unsteady) Start() {
	u.Workload.Start()
	u.scheduler.After(time.Second, func() {
		u.scheduler.RecordSum(sim.KindClient, 99<<32, 0, 0, 0, uint64(time.Now().UnixNano()))
	})
}

// unsteadyProgram returns a variant of the command sim whose load reads the real clock, which makes
// runs nondeterministic.
func unsteadyProgram() explore.Registry {
	steady := scenarios.Scenario{Name: "unsteady", About: "nothing happens", Schedule: func(seed uint64) cluster.Schedule {
		s := cluster.Defaults(seed)
		s.Scenario, s.DurationNs = "unsteady", int64(2*time.Second)
		return s
	}}
	return explore.Registry{
		Scenarios: []scenarios.Scenario{steady},
		Options: cluster.Options{NewWorkload: func(w cluster.World) cluster.Workload {
			return &unsteady{cluster.NewLogLoad(w), w.Scheduler()}
		}},
	}
}

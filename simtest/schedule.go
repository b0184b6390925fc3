package simtest

import (
	"slices"
	"time"

	"github.com/lockstep-log/lockstep/scenarios"
	"github.com/lockstep-log/lockstep/sim"
	"github.com/lockstep-log/lockstep/sim/cluster"
)

// replicatedScenarios returns the scenarios for Replicated.
func replicatedScenarios() []scenarios.Scenario {
	all := scenarios.Machines()
	for i := range all {
		all[i].Schedule = forPrograms(all[i].Schedule)
	}
	return all
}

// forPrograms changes schedules so that there is one state, as in a live cluster without
// lockstep.Config.Partitions. Some seeds get fewer faults: while many faults overlap, programs hardly get
// anything done, and their mistakes do not show. All get pauses of machines, because many mistakes need a
// program that goes on after a long pause.
func forPrograms(schedule func(uint64) cluster.Schedule) func(uint64) cluster.Schedule {
	return func(seed uint64) cluster.Schedule {
		s := schedule(seed)
		s.Partitions = 1
		for i := range s.Faults {
			s.Faults[i].Group = min(s.Faults[i].Group, 1)
		}
		draw := sim.NewRand(seed, "simtest", 0)
		kept := draw.Pick(4) // of four faults
		s.Faults = slices.DeleteFunc(s.Faults, func(cluster.Fault) bool { return draw.Pick(4) > kept })
		s.DurationNs = max(s.DurationNs, int64(10*time.Second))
		for range draw.Between(2, 5) { // they end before the load does, so that the programs go on afterwards
			s.Faults = append(s.Faults, cluster.Fault{
				AtNs: draw.Between(int64(time.Second), s.DurationNs/2), ForNs: int64(300*time.Millisecond) << draw.Below(5),
				Kind: cluster.Pause, Nodes: []uint64{1 + draw.Below(uint64(s.Nodes))},
			})
		}
		return s
	}
}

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
// anything done, and their mistakes do not show. All get suspensions and pauses of machines, because many
// mistakes need a program that goes on after a long time, with a clock that is behind or with timers that are late.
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
		add := func(kind string, least, most int64) {
			for range draw.Between(least, most) { // they end before the load does, so that the programs go on afterwards
				s.Faults = append(s.Faults, cluster.Fault{
					AtNs: draw.Between(int64(time.Second), s.DurationNs/2), ForNs: int64(300*time.Millisecond) << draw.Below(5),
					Kind: kind, Nodes: []uint64{1 + draw.Below(uint64(s.Nodes))},
				})
			}
		}
		add(cluster.Suspend, 2, 5)
		add(cluster.Pause, 1, 2)
		s.MachineClocks, s.Engine.LeaseNs = true, 0 // the leases of leaders need clocks that never stand still
		return s
	}
}

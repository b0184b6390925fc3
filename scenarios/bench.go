package scenarios

import (
	"time"

	"github.com/lockstep-log/lockstep/engine/quiet"
	"github.com/lockstep-log/lockstep/sim"
	"github.com/lockstep-log/lockstep/sim/cluster"
	"github.com/lockstep-log/lockstep/sim/schedule"
)

// References returns the reference workloads, whose cost is compared between versions of the
// program. The function All returns only the first of them, because the others take too long for
// tests that run every scenario.
func References() []Scenario { return []Scenario{benchR1(), benchR2(), benchR3()} }

// benchR1 is reference workload R1: 3 nodes, 1 partition and 60 virtual seconds, in which the
// leader crashes once and is cut off once.
func benchR1() Scenario {
	return benchmark("bench-r1", "3 nodes, 1 partition, 10 operations a second, a crash and a partition", func(*cluster.Schedule) {})
}

// benchR2 is reference workload R2, which has 16 partitions and ten times the load of R1.
func benchR2() Scenario {
	return benchmark("bench-r2", "3 nodes, 16 partitions, 100 operations a second, a crash and a partition", func(s *cluster.Schedule) {
		s.Partitions = 16
		s.Workload.ProducesPerMinute, s.Workload.FetchesPerMinute, s.Workload.ListsPerMinute = 3000, 2400, 600
	})
}

// benchR3 is reference workload R3: 5 nodes with 500 partitions, in 30 virtual seconds. A partition
// gets a request every 2.5 s on average. As in a live cluster, a partition becomes quiescent after a
// second without a request. In R1 and R2, no partition is idle for that long.
func benchR3() Scenario {
	return benchmark("bench-r3", "5 nodes, 500 partitions, 200 operations a second, a crash and a partition", func(s *cluster.Schedule) {
		s.Nodes, s.Partitions, s.DurationNs = 5, 500, int64(30*time.Second)
		s.Workload.ProducesPerMinute, s.Workload.FetchesPerMinute, s.Workload.ListsPerMinute = 6000, 4800, 1200
		s.Engine.IdleNs = int64(quiet.DefaultConfig().IdleAfter)
		for i := range s.Faults {
			s.Faults[i].AtNs /= 2
		}
	})
}

// benchmark returns a reference workload. It makes the schedule of benchR1, and then calls the
// function `change` to adapt this schedule to the workload.
func benchmark(name, about string, change func(*cluster.Schedule)) Scenario {
	return Scenario{
		Name:  name,
		About: "reference workload: " + about,
		Schedule: func(seed uint64) cluster.Schedule {
			s := cluster.Defaults(seed)
			s.Scenario = name
			draw := sim.NewRand(seed, "bench", 1)
			s.Faults = []cluster.Fault{
				{
					AtNs: draw.Between(int64(10*time.Second), int64(20*time.Second)), ForNs: int64(3 * time.Second),
					Kind: cluster.Crash, Role: schedule.RoleLeader,
				},
				{
					AtNs: draw.Between(int64(30*time.Second), int64(45*time.Second)), ForNs: int64(5 * time.Second),
					Kind: cluster.Partition, Role: schedule.RoleLeader,
				},
			}
			change(&s)
			return s
		},
	}
}

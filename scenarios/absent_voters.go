package scenarios

import (
	"time"

	"github.com/lockstep-log/lockstep/sim"
	"github.com/lockstep-log/lockstep/sim/cluster"
	"github.com/lockstep-log/lockstep/sim/schedule"
)

// absentVoters gives a partition fewer replicas while most of those that should stay are away. The group must keep
// its present voters until the others are back. Otherwise it could commit nothing until then, although a majority
// of its voters works.
func absentVoters() Scenario {
	const name = "absent-voters"
	return Scenario{
		Name:  name,
		About: "a partition is reassigned to three of its five nodes while two of these are away; it goes on with the others until they are back",
		Schedule: func(seed uint64) cluster.Schedule {
			draw := sim.NewRand(seed, name, 0)
			s := cluster.Defaults(seed)
			s.Scenario, s.Managed, s.Heal = name, true, schedule.HealAll
			s.Nodes, s.Partitions, s.Replication, s.MinISR = 5, 1+draw.Pick(3), 5, 1
			s.DurationNs = int64(40 * time.Second)
			away, from := []uint64{4, 5}, drawNs(draw, 3*time.Second, 6*time.Second)
			s.Faults = []cluster.Fault{{AtNs: from, ForNs: int64(25 * time.Second), Kind: pick(draw, cluster.Crash, cluster.Partition, cluster.Pause), Nodes: away}}
			for group := range s.Partitions {
				s.Faults = append(s.Faults, cluster.Fault{
					AtNs: from + drawNs(draw, 6*time.Second, 12*time.Second), ForNs: int64(time.Hour), Kind: cluster.Reassign,
					Group: uint64(group + 1), Nodes: []uint64{1 + draw.Below(3), 4, 5},
				})
			}
			return s
		},
		Check: checkReached(name, "cluster/reassigned"),
	}
}

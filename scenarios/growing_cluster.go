package scenarios

import (
	"time"

	"github.com/lockstep-log/lockstep/sim"
	"github.com/lockstep-log/lockstep/sim/cluster"
	"github.com/lockstep-log/lockstep/sim/schedule"
)

// growingCluster adds nodes to a cluster of one or two, which has consumer groups already. Nodes die while
// the topic of the groups gets its further replicas.
func growingCluster() Scenario {
	const name = "growing-cluster"
	return Scenario{
		Name:  name,
		About: "a cluster of one or two nodes grows under consumer groups, whose topic must grow with it",
		Schedule: func(seed uint64) cluster.Schedule {
			s := cluster.Defaults(seed)
			draw := sim.NewRand(seed, name, 0)
			s.Scenario, s.Managed, s.Heal, s.DurationNs = name, true, schedule.HealAll, int64(20*time.Second)
			s.Nodes, s.Joiners = pick(draw, 1, 1, 2), pick(draw, 2, 2, 3)
			s.Replication, s.MinISR = s.Nodes, 1
			s.Workload.Clients, s.Workload.ProducesPerMinute = 2, 600
			s.Workload.FetchesPerMinute, s.Workload.ListsPerMinute = 60, 30
			drawConsumerGroups(&s.Workload, draw)
			at := int64(4 * time.Second)
			for i := range s.Joiners {
				at += drawNs(draw, 0, 3*time.Second)
				s.Faults = append(s.Faults, cluster.Fault{AtNs: at, Kind: cluster.JoinNode, Nodes: []uint64{uint64(s.Nodes + 1 + i)}})
			}
			for range draw.Pick(3) {
				at += drawNs(draw, 500*time.Millisecond, 3*time.Second)
				s.Faults = append(s.Faults, killDuringWrite(draw, at, []uint64{1 + draw.Below(uint64(s.Nodes+s.Joiners))}))
			}
			return s
		},
	}
}

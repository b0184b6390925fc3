package scenarios

import (
	"time"

	"github.com/lockstep-log/lockstep/checker"
	"github.com/lockstep-log/lockstep/sim"
	"github.com/lockstep-log/lockstep/sim/cluster"
	"github.com/lockstep-log/lockstep/sim/schedule"
)

// lastCopy loses all nodes except one. An operator lets this node continue alone, and the cluster
// grows back to three nodes. Meanwhile the lost nodes return. They must stop themselves, because the
// cluster has continued without them. Before the loss, acknowledgements needed all replicas, so the
// remaining copy must contain every acknowledged record.
func lastCopy() Scenario {
	const name = "last-copy"
	return Scenario{
		Name:  name,
		About: "a majority is lost: one node continues alone, new ones join it, and the lost ones return and must end",
		Schedule: func(seed uint64) cluster.Schedule {
			draw := sim.NewRand(seed, name, 0)
			s := cluster.Defaults(seed)
			s.Scenario, s.Managed, s.Joiners, s.Heal = name, true, 2, schedule.HealAll
			s.Nodes, s.Partitions, s.Replication, s.MinISR = 3, 1+draw.Pick(3), 3, 3
			s.DurationNs, s.HealNs = int64(40*time.Second), int64(30*time.Second)
			// Many records are in progress when the nodes are lost. So the last copy contains
			// acknowledged records, but its node does not know yet that they are committed.
			s.Workload.ProducesPerMinute, s.Network.BaseNs = 2400, drawNs(draw, time.Millisecond, 10*time.Millisecond)
			last := 1 + draw.Below(3)
			at := drawNs(draw, 3*time.Second, 10*time.Second)
			s.Faults = []cluster.Fault{
				{AtNs: at, ForNs: drawNs(draw, time.Second, 12*time.Second), Kind: cluster.TakeOver, Nodes: []uint64{last}, Mode: "any"},
				{AtNs: at + drawNs(draw, time.Second, 5*time.Second), Kind: cluster.JoinNode, Nodes: []uint64{4, 5}},
			}
			for group := range uint64(s.Partitions) {
				s.Faults = append(s.Faults, cluster.Fault{
					AtNs: at + int64(12*time.Second), ForNs: int64(time.Minute), Kind: cluster.Reassign, Group: group + 1, Nodes: []uint64{last, 4, 5},
				})
			}
			return s
		},
		Check: func(r *cluster.Result) []checker.Violation {
			v := verdict{scenario: name}
			for _, g := range r.History.Groups {
				if len(g.Members) != 3 {
					v.fail(0, "group %d has %d members in the end", g.ID, len(g.Members))
				}
			}
			return append(v.found, checkReached(name, "cluster/taken-over", "cluster/lost-node-refused")(r)...)
		},
	}
}

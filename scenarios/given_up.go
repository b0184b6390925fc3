package scenarios

import (
	"maps"
	"slices"
	"time"

	"github.com/lockstep-log/lockstep/checker"
	"github.com/lockstep-log/lockstep/sim"
	"github.com/lockstep-log/lockstep/sim/cluster"
	"github.com/lockstep-log/lockstep/sim/schedule"
	"github.com/lockstep-log/lockstep/sim/timeline"
)

// givenUp removes a working node by force. An operator might do this in the belief that the node is
// lost. Clients no longer get the address of this node. It must therefore transfer the leadership
// of its partitions to other nodes, and must not lead them again. It keeps its replicas, because
// there is no other node for them until a new node joins at the end.
func givenUp() Scenario {
	const name = "given-up"
	return Scenario{
		Name:  name,
		About: "a working node is removed by force: others take over as leaders, and a new node replaces it",
		Schedule: func(seed uint64) cluster.Schedule {
			draw := sim.NewRand(seed, name, 0)
			s := cluster.Defaults(seed)
			s.Scenario, s.Managed, s.Joiners, s.Heal = name, true, 1, schedule.HealAll
			s.Nodes, s.Partitions, s.Replication, s.MinISR = 3, 4, 3, pick(draw, 1, 2)
			s.DurationNs, s.HealNs = int64(35*time.Second), int64(20*time.Second)
			s.Workload.ProducesPerMinute = 600
			at, lasts := drawNs(draw, 2*time.Second, 8*time.Second), drawNs(draw, 16*time.Second, 20*time.Second)
			s.Faults = []cluster.Fault{
				{AtNs: at, ForNs: lasts, Kind: cluster.GiveUp, Nodes: []uint64{1 + draw.Below(3)}},
				{AtNs: at + lasts + int64(time.Second), Kind: cluster.JoinNode, Nodes: []uint64{4}},
			}
			return s
		},
		Check: func(r *cluster.Result) []checker.Violation {
			v := verdict{scenario: name}
			v.leadsNothing(r)
			return append(v.found, checkReached(name, "cluster/node-given-up")(r)...)
		},
	}
}

// handOverLimit is how long a removed node may still lead partitions. The node checks every second
// whether it has to transfer its leadership.
const handOverLimit = int64(3 * time.Second)

// leadsNothing adds a violation if a removed node still leads a partition after handOverLimit.
func (v *verdict) leadsNothing(r *cluster.Result) {
	removal, done := first(r, 0, func(m timeline.Mark) bool { return m.Kind == timeline.MarkFault })
	if !done {
		return // no node was removed, which checkReached reports
	}
	leaders := map[uint64]timeline.Mark{}
	limit := removal.AtNs + handOverLimit
	for _, m := range marks(r, timeline.MarkLeader) {
		if m.AtNs <= limit {
			leaders[m.Group] = m
		} else if m.Node == removal.Nodes[0] {
			v.fail(m.AtNs, "group %d is led by node %d, which was removed at %v", m.Group, m.Node, time.Duration(removal.AtNs))
		}
	}
	for _, group := range slices.Sorted(maps.Keys(leaders)) {
		if m := leaders[group]; m.Node == removal.Nodes[0] {
			v.fail(limit, "group %d is still led by node %d, which was removed at %v", m.Group, m.Node, time.Duration(removal.AtNs))
		}
	}
}

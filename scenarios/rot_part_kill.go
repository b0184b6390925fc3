package scenarios

import (
	"time"

	"github.com/lockstep-log/lockstep/sim"
	"github.com/lockstep-log/lockstep/sim/cluster"
	"github.com/lockstep-log/lockstep/sim/schedule"
)

// rotPartKill cuts off one of three nodes until it is stale, while the other two acknowledge
// records. Then the stale node returns. At the same time, the second node crashes and stays down
// for a while, and the third node restarts with a damaged disk. The third node has lost durable
// data, and perhaps does not know which. If it voted for the stale node, acknowledged records would
// be lost.
func rotPartKill() Scenario {
	const name = "rot-part-kill"
	return Scenario{
		Name:  name,
		About: "for a moment only a stale node and one with a damaged disk run; acknowledged records that were on that disk must not be lost",
		Extra: true,
		Schedule: func(seed uint64) cluster.Schedule {
			s := cluster.Defaults(seed)
			s.Scenario = name
			s.DurationNs, s.HealNs = int64(8*time.Second), int64(15*time.Second)
			draw := sim.NewRand(seed, name, 0)
			s.Workload.ProducesPerMinute = pick(draw, int64(60), 60, 120, 600, 1200, 2400)
			if draw.Chance(1, 2) { // make checkpoints rare, so that the damaged entries are still needed
				s.Engine.JournalFileBytes, s.Engine.CheckpointBytes = 1<<20, 512<<10
			}
			nodes := []uint64{1, 2, 3}
			draw.Shuffle(len(nodes), func(i, k int) { nodes[i], nodes[k] = nodes[k], nodes[i] })
			at, stale := drawNs(draw, 1500*time.Millisecond, 2500*time.Millisecond), drawNs(draw, 1500*time.Millisecond, 2500*time.Millisecond)
			strike := at + stale
			s.Faults = []cluster.Fault{
				{AtNs: at - int64(500*time.Millisecond), ForNs: int64(30 * time.Millisecond), Kind: pick(draw, cluster.Crash, cluster.Stop), Nodes: nodes[1:2]},
				{AtNs: at, ForNs: stale, Kind: cluster.Partition, Nodes: nodes[:1]},
			}
			s.Faults = append(s.Faults, damageAt(draw, strike, nodes[1:2])...)
			s.Faults = append(s.Faults, cluster.Fault{AtNs: strike, ForNs: drawNs(draw, 1500*time.Millisecond, 2500*time.Millisecond), Kind: cluster.Crash, Nodes: nodes[2:]})
			return s
		},
	}
}

// damageAt returns faults that damage durable data on a node's disk and restart the node.
func damageAt(draw *sim.Rand, at int64, node []uint64) []cluster.Fault {
	back := int64(100 * time.Millisecond)
	switch draw.Pick(4) {
	case 0:
		return []cluster.Fault{{AtNs: at, ForNs: back, Kind: cluster.LostDisk, Nodes: node, Formatted: draw.Chance(1, 2)}}
	case 1:
		return []cluster.Fault{{AtNs: at, ForNs: back, Kind: cluster.LostEntry, Nodes: node, Area: schedule.AreaJournal, Mode: "all"}}
	}
	return []cluster.Fault{
		{AtNs: at - 1, Kind: cluster.Rot, Area: schedule.AreaJournal, Sectors: pick(draw, 1, 1, 2, 8, 64, 512), Nodes: node},
		{AtNs: at, ForNs: back, Kind: pick(draw, cluster.PowerLoss, cluster.Crash), Nodes: node, Mode: "all"},
	}
}

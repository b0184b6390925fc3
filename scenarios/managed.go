package scenarios

import (
	"time"

	"github.com/lockstep-log/lockstep/sim"
	"github.com/lockstep-log/lockstep/sim/cluster"
	"github.com/lockstep-log/lockstep/sim/schedule"
)

// managed is like the scenario "mixed", but always with a managed cluster: topics, nodes and the
// placement of replicas are replicated metadata, and operators change them all the time.
func managed() Scenario {
	return Scenario{
		Name:  "managed",
		About: "like mixed, always with a managed cluster: topics and nodes are added and removed, and replicas move",
		Schedule: func(seed uint64) cluster.Schedule {
			s := drawAll("managed", seed)
			manage(&s, seed)
			drawPlacement(&s, seed)
			drawMixed(&s, seed)
			drawPace(&s, sim.NewRand(seed, "managed.pace", 0))
			return s
		},
	}
}

// manage changes a schedule so that the cluster keeps its topics and nodes in replicated metadata,
// and adds machines that may join the cluster. The cluster begins without unreplicated partitions.
// At the end all nodes are healed, because a change of placement may have to wait for a broken
// node. Without the healing it could wait forever, although there is no bug.
func manage(s *cluster.Schedule, seed uint64) {
	draw := sim.NewRand(seed, "managed.topology", 0)
	s.Managed, s.Unreplicated, s.Heal = true, 0, schedule.HealAll
	s.Joiners = pick(draw, 1, 1, 2)
	if s.Nodes == 5 {
		s.Joiners = pick(draw, 0, 1)
		s.Replication = 3
	}
	s.MinISR = min(s.MinISR, s.Replication)
	if draw := sim.NewRand(seed, "managed.administrator", 0); draw.Chance(3, 4) {
		s.Workload.AdminRequestsPerMinute = pick(draw, int64(300), 1500, 6000)
	}
}

// drawPlacement lets some managed clusters rebalance themselves. It puts the machines of some into racks, which have
// the same number of machines in half of these clusters.
func drawPlacement(s *cluster.Schedule, seed uint64) {
	s.Engine.Rebalance = s.Managed && sim.NewRand(seed, "managed.rebalance", 0).Chance(1, 3)
	draw, machines := sim.NewRand(seed, "managed.racks", 0), s.Nodes+s.Joiners
	if !s.Managed || !draw.Chance(1, 2) {
		return
	}
	s.Racks = make([]int, machines)
	racks, even := int(draw.Between(2, int64(machines))), draw.Chance(1, 2)
	for i := range s.Racks {
		if s.Racks[i] = i % racks; !even {
			s.Racks[i] = draw.Pick(racks)
		}
	}
}

func drawJoin(s *cluster.Schedule, draw *sim.Rand, at int64) []cluster.Fault {
	if s.Joiners == 0 {
		return nil
	}
	return []cluster.Fault{{AtNs: at, Kind: cluster.JoinNode, Nodes: []uint64{uint64(s.Nodes) + 1 + draw.Below(uint64(s.Joiners))}}}
}

func drawCreateTopic(_ *cluster.Schedule, draw *sim.Rand, at int64) []cluster.Fault {
	f := cluster.Fault{AtNs: at, ForNs: drawNs(draw, 500*time.Millisecond, 20*time.Second), Kind: cluster.CreateTopic, Count: int(draw.Between(1, 3))}
	f.Unreplicated = draw.Chance(1, 3)
	return []cluster.Fault{f}
}

func drawAddPartitions(_ *cluster.Schedule, draw *sim.Rand, at int64) []cluster.Fault {
	return []cluster.Fault{{AtNs: at, Kind: cluster.AddPartitions, Count: int(draw.Between(1, 2))}}
}

func drawAlterTopic(s *cluster.Schedule, draw *sim.Rand, at int64) []cluster.Fault {
	return []cluster.Fault{{
		AtNs: at, ForNs: drawNs(draw, time.Second, 8*time.Second), Kind: cluster.AlterTopic,
		Count: 1 + draw.Pick(s.Replication), Bytes: pick(draw, int64(0), 1<<10, 4<<10),
	}}
}

func drawReassign(s *cluster.Schedule, draw *sim.Rand, at int64) []cluster.Fault {
	nodes := make([]uint64, s.Nodes+s.Joiners)
	for i := range nodes {
		nodes[i] = uint64(i + 1)
	}
	draw.Shuffle(len(nodes), func(i, k int) { nodes[i], nodes[k] = nodes[k], nodes[i] })
	replicas := s.Replication
	if draw.Chance(1, 3) {
		replicas = 1 + draw.Pick(len(nodes))
	}
	return []cluster.Fault{{
		AtNs: at, ForNs: drawNs(draw, 50*time.Millisecond, 10*time.Second), Kind: cluster.Reassign,
		Group: 1 + draw.Below(uint64(s.Partitions)), Nodes: nodes[:replicas],
	}}
}

func drawDrain(s *cluster.Schedule, draw *sim.Rand, at int64) []cluster.Fault {
	return []cluster.Fault{{AtNs: at, ForNs: drawNs(draw, time.Second, 10*time.Second), Kind: cluster.DrainNode, Nodes: anyNode(s, draw)}}
}

func drawDecommission(s *cluster.Schedule, draw *sim.Rand, at int64) []cluster.Fault {
	return []cluster.Fault{{AtNs: at, Kind: cluster.Decommission, Nodes: anyNode(s, draw)}}
}

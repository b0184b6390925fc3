package scenarios

import (
	"slices"
	"time"

	"github.com/lockstep-log/lockstep/sim"
	"github.com/lockstep-log/lockstep/sim/cluster"
	"github.com/lockstep-log/lockstep/sim/schedule"
)

// consumerGroups runs consumer groups with everything that can happen to them, while the nodes that coordinate them
// die, are paused, are cut off or are stopped cleanly. Half of the runs have no faults in their second half: only
// then does the model of the groups know how soon something must happen.
func consumerGroups() Scenario {
	const name = "consumer-groups"
	return Scenario{
		Name:  name,
		About: "members of consumer groups come and go, while their coordinators die, pause and are cut off",
		Schedule: func(seed uint64) cluster.Schedule {
			s := cluster.Defaults(seed)
			s.Scenario, s.Managed = name, true
			draw := sim.NewRand(seed, name, 0)
			s.Partitions = pick(draw, 1, 3, 6)
			s.DurationNs = draw.Between(int64(30*time.Second), int64(pick(draw, 60*time.Second, 60*time.Second, 240*time.Second)))
			s.Workload.Clients, s.Workload.ProducesPerMinute = 2, 600
			s.Workload.FetchesPerMinute, s.Workload.ListsPerMinute = 60, 30
			drawNetwork(&s.Network, draw)
			drawIdle(&s.Engine, draw)
			drawConsumerGroups(&s.Workload, draw)
			drawGroupTimes(&s, sim.NewRand(seed, name, 1))
			s.Faults = drawFaults(&s, []family{
				{name: "crash", always: true, draw: drawCrash},
				{name: "partition", always: true, draw: drawPartition},
				{name: "power loss", onPPM: 300_000, draw: drawPowerLoss},
				{name: "pause", onPPM: 700_000, draw: drawPause},
				{name: "one way", onPPM: 500_000, draw: drawOneWay},
				{name: "slow disk", onPPM: 300_000, draw: drawSlowDisk},
				{name: "clean stop", onPPM: 300_000, draw: drawStop},
				{name: "stalled majority", apart: true, onPPM: 400_000, draw: drawStalledMajority},
			}, seed)
			if calm := s.DurationNs / 2; draw.Chance(1, 2) {
				s.Faults = slices.DeleteFunc(s.Faults, func(f cluster.Fault) bool { return f.AtNs > calm })
			}
			return s
		},
	}
}

// consumerProtocol is like the scenario "consumer-groups", but its groups use the consumer protocol
// (KIP-848).
func consumerProtocol() Scenario {
	const name = "consumer-protocol"
	return Scenario{
		Name:  name,
		About: "like consumer-groups, but the coordinators assign the partitions (KIP-848)",
		Schedule: func(seed uint64) cluster.Schedule {
			s := consumerGroups().Schedule(seed)
			s.Scenario, s.Workload.ConsumerProtocolGroups = name, s.Workload.ConsumerGroups
			return s
		},
	}
}

func drawConsumerGroups(w *schedule.WorkloadSpec, draw *sim.Rand) {
	w.ConsumerGroups = pick(draw, 1, 1, 2)
	w.GroupMembers = pick(draw, 2, 3, 5)
}

// drawGroupTimes draws how long sessions, rebalances and offsets last, and how often something unusual happens to a
// group. A quarter of the seeds keep the short timeouts of the other scenarios.
func drawGroupTimes(s *cluster.Schedule, draw *sim.Rand) {
	s.Workload.GroupActsPerMinute = pick(draw, int64(0), 6, 30, 60)
	if draw.Chance(1, 4) {
		return
	}
	longest := pick(draw, 8*time.Second, 15*time.Second, 60*time.Second)
	s.Workload.GroupTimeoutNs = drawNs(draw, 7*time.Second, longest)
	s.Engine.ConsumerSessionNs = drawNs(draw, 5*time.Second, longest)
	s.Engine.OffsetRetentionNs = pick(draw, 0, drawNs(draw, 5*time.Second, 30*time.Second), drawNs(draw, 5*time.Second, 2*time.Minute))
}

// drawStalledMajority makes the disks of a majority stand still, some for longer than a coordinator waits for the
// replication of a change. The nodes still answer, so the coordinators stay where they are.
func drawStalledMajority(s *cluster.Schedule, draw *sim.Rand, at int64) []cluster.Fault {
	first := draw.Below(uint64(s.Nodes))
	f := cluster.Fault{AtNs: at, ForNs: drawNs(draw, 2*time.Second, 12*time.Second), Kind: cluster.StallDisk}
	for i := range uint64(s.Nodes/2 + 1) {
		f.Nodes = append(f.Nodes, 1+(first+i)%uint64(s.Nodes))
	}
	slices.Sort(f.Nodes)
	return []cluster.Fault{f}
}

package scenarios

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"github.com/lockstep-log/lockstep/sim"
	"github.com/lockstep-log/lockstep/sim/cluster"
	"github.com/lockstep-log/lockstep/sim/schedule"
)

// A drill is a short scenario that keeps one part of the engine at its limit, and aims all faults at that part. In the
// same processor time, it finds far more of that part's bugs than "mixed" does.
type drill struct {
	name, about string
	// hard names the probes that most runs of the drill must reach. "a|b" means one of the two.
	hard []string
	// press changes a schedule whose settings were drawn as in "mixed", and gives it faults.
	press func(s *cluster.Schedule, draw *sim.Rand)
}

var drills = []drill{
	journalDrill, snapshotDrill, membersDrill, repairDrill, compactionDrill, electionDrill, groupDrill, operatorDrill,
}

// drillScenarios returns the scenario "drills", whose seeds take the drills in turn, and a scenario for each drill.
func drillScenarios() []Scenario {
	all := []Scenario{{
		Name: "drills", About: "the scenarios drill-*, one for each seed in turn", Extra: true,
		Schedule: func(seed uint64) cluster.Schedule {
			s := drills[seed%uint64(len(drills))].schedule(seed)
			s.Scenario = "drills"
			return s
		},
	}}
	for _, d := range drills {
		all = append(all, Scenario{Name: d.name, About: d.about, Schedule: d.schedule})
	}
	return all
}

// drillLoad is how long the load and the faults of a drill last.
const drillLoad = 8 * time.Second

// byDefault is a value for Schedule.Limits, with which a drill prevents that the limit is drawn.
const byDefault = -1

func (d drill) schedule(seed uint64) cluster.Schedule {
	s := drawAll(d.name, seed)
	draw := sim.NewRand(seed, d.name, 0)
	s.Managed = draw.Chance(4, 5)
	s.Unreplicated = 0
	s.MinISR = min(s.MinISR, s.Replication/2+1) // the load goes on while a node is down
	s.DurationNs = int64(drillLoad)
	s.MaxEvents = 100_000
	s.Restart = pick(draw, "", "", cluster.Stop, cluster.Crash, cluster.PowerLoss)
	s.Engine.RestartNs = int64(100 * time.Millisecond)
	s.Limits = map[string]int64{}
	drawKafkaClients(&s.Workload, draw)
	s.Disk.SlowRemovalNs = int64(pick(sim.NewRand(seed, "slow removal", 0), 0, 20*time.Millisecond))
	s.Disk.StrictRoom = sim.NewRand(seed, "strict room", 0).Chance(3, 4)

	d.press(&s, draw)
	if !s.Operator { // its oracles know no limits
		drawRest(&s, draw)
	}
	slices.SortStableFunc(s.Faults, func(a, b cluster.Fault) int { return cmp.Compare(a.AtNs, b.AtNs) })
	return s
}

// drawRest draws what a drill has left open.
func drawRest(s *cluster.Schedule, draw *sim.Rand) {
	drawCounters(s, sim.NewRand(s.Seed, "counters", 0))

	if s.Managed {
		s.DurationNs += managedBoot
	}
	own := maps.Clone(s.Limits)
	drawLimits(s, draw)
	drawFrequentLimits(s, s.Seed)
	maps.Copy(s.Limits, own)
	for name, value := range own { //lockstep:unordered each name is deleted on its own
		if value == byDefault {
			delete(s.Limits, name)
		}
	}
	if len(s.Limits) == 0 {
		s.Limits = nil
	}
	scrubIfDamaged(s)
	disableUnsafeLeases(s)
	chooseLosses(s, draw)
}

// threeReplicas gives the cluster so many nodes, and each partition three replicas.
func threeReplicas(s *cluster.Schedule, nodes, partitions int) {
	s.Nodes = nodes
	s.Partitions = partitions
	s.Replication = 3
	s.MinISR = min(s.MinISR, 2)
}

// spread returns n times during the load of a drill, in nanoseconds. Each is in another n-th part of it.
func spread(draw *sim.Rand, n int64) (times []int64) {
	part := int64(drillLoad-time.Second) / n
	for i := range n {
		times = append(times, i*part+draw.Between(0, part-1))
	}
	return times
}

// mishap returns a short fault that ends the process of a node or fills its disk, at one of the first `most`
// occurrences of a trigger.
func mishap(draw *sim.Rand, at int64, nodes []uint64, on string, most int) cluster.Fault {
	return cluster.Fault{
		AtNs: at, ForNs: drawNs(draw, 20*time.Millisecond, 400*time.Millisecond), Nodes: nodes, On: on, Nth: 1 + draw.Pick(most),
		Kind: pick(draw, cluster.FailSync, pick(draw, cluster.FullDisk, cluster.Shortage),
			cluster.Crash, cluster.PowerLoss),
	}
}

// mishapAtCall returns a mishap at a call site of the disk. Early call sites are more likely.
func mishapAtCall(draw *sim.Rand, at int64, nodes []uint64) cluster.Fault {
	return mishap(draw, at, nodes, schedule.OnCall, 8<<draw.Pick(3))
}

// dethrone returns a fault that gives a group another leader.
func dethrone(draw *sim.Rand, at int64, group uint64) cluster.Fault {
	f := cluster.Fault{
		AtNs: at, ForNs: drawNs(draw, 100*time.Millisecond, 1500*time.Millisecond), Role: schedule.RoleLeader, Group: group,
		Kind: pick(draw, cluster.Crash, cluster.Crash, cluster.PowerLoss, cluster.Stop, cluster.Pause, cluster.Partition, cluster.TransferLeader),
	}
	if f.Kind == cluster.TransferLeader {
		f.Role = schedule.RoleISRFollower
		f.ForNs = 0
	}
	return f
}

func anyPartition(s *cluster.Schedule, draw *sim.Rand) uint64 {
	return 1 + draw.Below(uint64(s.Partitions))
}

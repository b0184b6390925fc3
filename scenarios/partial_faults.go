package scenarios

import (
	"cmp"
	"slices"
	"time"

	"github.com/lockstep-log/lockstep/sim"
	"github.com/lockstep-log/lockstep/sim/cluster"
	"github.com/lockstep-log/lockstep/sim/schedule"
)

// partialFaults has stock producers and little other load, so that faults can last for longer than the producers may
// wait. The faults come one after the other, and each leaves a working majority.
func partialFaults() Scenario {
	return Scenario{
		Name: "partial-faults",
		About: "a link stays broken or slow, the network splits, or a node stops, hangs or returns late; " +
			"producers like those of Kafka's libraries go on within 5 s",
		Schedule: func(seed uint64) cluster.Schedule {
			s := cluster.Defaults(seed)
			draw := sim.NewRand(seed, "partial-faults", 0)
			s.Scenario = "partial-faults"
			s.Managed = true
			s.Nodes = pick(draw, 3, 3, 3, 5)
			s.Partitions = pick(draw, 1, 3)
			e := &s.Engine
			w := &s.Workload
			e.ISRLagNs = int64(pick(draw, 2*time.Second, 30*time.Second))
			e.StallNs = int64(2 * time.Second)
			e.IdleNs = int64(pick(draw, 0, 100*time.Millisecond, time.Second))
			w.Clients = 1
			w.ProducesPerMinute = 30
			w.FetchesPerMinute = 10
			w.ListsPerMinute = 10
			w.StockProducers = pick(draw, 3, 6)
			at := drawNs(draw, time.Second, 3*time.Second)
			for i := range 2 {
				faults := drawLastingFault(&s, draw, at)
				if other := sim.NewRand(seed, "partial-faults.contact", uint64(i)); other.Chance(1, 3) {
					faults = []cluster.Fault{drawFaultWithContact(&s, other, at)}
				}
				s.Faults = append(s.Faults, faults...)
				last := faults[len(faults)-1]
				s.DurationNs = last.AtNs + last.ForNs
				at = s.DurationNs + drawNs(draw, 0, 4*time.Second)
			}
			return s
		},
	}
}

// drawLastingFault draws a fault that leaves a majority, and lasts for longer than a stock producer may wait. It strikes
// the leader or a follower, of a partition or of the metadata. The fault that ends last comes last.
func drawLastingFault(s *cluster.Schedule, draw *sim.Rand, at int64) []cluster.Fault {
	f := cluster.Fault{
		AtNs: at, ForNs: drawNs(draw, 12*time.Second, 18*time.Second),
		Role: pick(draw, schedule.RoleLeader, schedule.RoleLeader, schedule.RoleFollower), Group: 1 + draw.Below(uint64(s.Partitions)),
	}
	if s.Managed && draw.Chance(1, 4) {
		f.Group = uint64(s.Partitions) + 1
	}
	switch draw.Pick(8) {
	case 0, 1: // the clients still reach the node
		f.Kind = cluster.Partition
	case 2, 3: // of three nodes, the other two lose their link
		f.Kind = cluster.Bridge
		f.Role = pick(draw, schedule.RoleFollower, schedule.RoleFollower, schedule.RoleLeader)
		f.ForNs += int64(10 * time.Second) // only then does the controller count a node as offline
	case 4:
		f.Kind = cluster.OneWay
		f.Direction = pick(draw, schedule.DirectionIn, schedule.DirectionOut)
	case 5:
		f.Kind = pick(draw, cluster.StallDisk, cluster.Stop)
	default:
		return drawLateReturn(s, draw, f)
	}
	return []cluster.Fault{f}
}

// drawFaultWithContact draws a fault under which the nodes of a working majority go on hearing each other, although
// contact says little about service.
func drawFaultWithContact(s *cluster.Schedule, draw *sim.Rand, at int64) cluster.Fault {
	f := cluster.Fault{
		AtNs: at, ForNs: drawNs(draw, 12*time.Second, 18*time.Second), Kind: cluster.Degrade,
		Role: schedule.RoleLeader, Group: 2 + draw.Below(uint64(s.Partitions)),
	}
	w := &s.Workload
	switch kind := draw.Pick(5); {
	case s.Nodes == 5 && len(s.Faults) == 0 && kind < 3: // a node that has just restarted could not open its port
		first := 1 + draw.Below(5)
		f = cluster.Fault{AtNs: at, ForNs: f.ForNs, Kind: cluster.Partition, Nodes: []uint64{first, first%5 + 1}}
		f.ForNs += int64(10 * time.Second) // only then does the controller count a node as offline
	case kind < 2:
		f.Bytes = 1400
		w.ValueBytes = max(w.ValueBytes, 3000)
	case kind < 4:
		f.BytesPerSecond = 12_000
		w.ValueBytes = 40_000
		w.MaxRecords = 1
	default:
		f.Kind = cluster.SlowDisk
		f.LatencyNs = drawNs(draw, 20*time.Millisecond, 200*time.Millisecond)
	}
	return f
}

// drawLateReturn keeps a node away for the time of f. When it is back, it cannot reach one other node.
func drawLateReturn(s *cluster.Schedule, draw *sim.Rand, f cluster.Fault) []cluster.Fault {
	f.Kind = pick(draw, cluster.Stop, cluster.Crash)
	f.Role = ""
	f.Group = 0
	f.Nodes = anyNode(s, draw)
	f.ForNs = drawNs(draw, 4*time.Second, 12*time.Second)
	other := 1 + (f.Nodes[0]+draw.Below(uint64(s.Nodes-1)))%uint64(s.Nodes)
	return []cluster.Fault{f, brokenLink(s, f.Nodes[0], other, f.AtNs+f.ForNs, drawNs(draw, 12*time.Second, 18*time.Second))}
}

// brokenLink returns a fault that cuts the link between two nodes: all other machines bridge them.
func brokenLink(s *cluster.Schedule, a, b uint64, at, forNs int64) cluster.Fault {
	f := cluster.Fault{AtNs: at, ForNs: forNs, Kind: cluster.Bridge}
	for node := uint64(1); node <= uint64(s.Nodes+s.Joiners); node++ {
		if node != a && node != b {
			f.Nodes = append(f.Nodes, node)
		}
	}
	return f
}

// withPartialFaults reports whether a seed of mixed begins with a schedule of partialFaults. The seeds that tests and
// pages name do not, so that they keep their runs.
func withPartialFaults(seed uint64) bool {
	return seed > 100 && sim.NewRand(seed, "mixed.partial-faults", 0).Chance(1, 20)
}

// drawStockProducers adds stock producers to some runs of mixed that last for longer than these may wait, and a lasting
// fault to half of these runs. The producers would be most of the cost of much longer runs.
func drawStockProducers(s *cluster.Schedule, draw *sim.Rand) {
	long := s.DurationNs >= int64(20*time.Second) && s.DurationNs <= int64(70*time.Second)
	if s.Seed <= 100 || !long || s.Workload.StockProducers > 0 || takesOver(s) || !draw.Chance(1, 4) {
		return
	}
	s.Workload.StockProducers = 3
	if !suits(stageLimit, s.Limits[stageLimit], s) {
		delete(s.Limits, stageLimit)
	}
	if s.Nodes >= 3 && draw.Chance(1, 2) {
		s.Faults = append(s.Faults, drawLastingFault(s, draw, drawNs(draw, time.Second, 6*time.Second))...)
		slices.SortStableFunc(s.Faults, func(a, b cluster.Fault) int { return cmp.Compare(a.AtNs, b.AtNs) })
	}
}

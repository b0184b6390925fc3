package scenarios

import (
	"cmp"
	"math"
	"slices"
	"time"

	"github.com/lockstep-log/lockstep/sim"
	"github.com/lockstep-log/lockstep/sim/cluster"
	"github.com/lockstep-log/lockstep/sim/schedule"
)

// drawCounters lets half of the runs begin shortly before a counter wraps or ends, since no run lives long enough to
// get there by itself.
func drawCounters(s *cluster.Schedule, draw *sim.Rand) {
	w := &s.Workload
	if w.Producers > 0 && draw.Chance(1, 2) {
		w.FirstSequence = math.MaxInt32 - draw.Between(0, 30)
	}
	if w.TransactionalIDs > 0 && draw.Chance(1, 2) {
		s.Engine.FirstTransactionEpoch = math.MaxInt16 - 1 - draw.Pick(6)
	}
}

// barelyRoom returns a fault that leaves a disk about as much room as the snapshot of a drill needs.
func barelyRoom(draw *sim.Rand, at int64, nodes []uint64) cluster.Fault {
	return cluster.Fault{
		AtNs: at, ForNs: drawNs(draw, 500*time.Millisecond, 1500*time.Millisecond), Kind: cluster.FullDisk,
		Nodes: nodes, Bytes: draw.Between(1, 16<<(10+draw.Pick(4))), Left: true,
	}
}

// drawTightDisks lets a third of the full disks have a little room left.
func drawTightDisks(s *cluster.Schedule, draw *sim.Rand) {
	for i := range s.Faults {
		f := &s.Faults[i]
		if f.Kind == cluster.FullDisk && f.Bytes == 0 && f.Role != schedule.RoleAll && draw.Chance(1, 3) {
			f.Bytes = barelyRoom(draw, f.AtNs, nil).Bytes
			f.Left = true
		}
	}
}

// drawRaisedMinISR lets some runs demand all replicas for a while, when one of them is down. Only then does a raised
// min ISR matter.
func drawRaisedMinISR(s *cluster.Schedule, draw *sim.Rand) {
	if !s.Managed || s.Replication < 3 || s.MinISR == s.Replication ||
		s.Workload.StockProducers > 0 || !draw.Chance(1, 5) {
		return
	}
	at := drawNs(draw, 0, 2*time.Second)
	lasts := drawNs(draw, 3*time.Second, 4*time.Second)
	s.Faults = append(s.Faults,
		cluster.Fault{AtNs: at, ForNs: lasts, Kind: cluster.AlterTopic, Count: s.Replication},
		cluster.Fault{
			AtNs: at, ForNs: lasts, Kind: cluster.Stop, Role: schedule.RoleISRFollower, Group: anyPartition(s, draw),
		})
	slices.SortStableFunc(s.Faults, func(a, b cluster.Fault) int { return cmp.Compare(a.AtNs, b.AtNs) })
}

package scenarios

import (
	"time"

	"github.com/lockstep-log/lockstep/sim/cluster"
	"github.com/lockstep-log/lockstep/sim/schedule"
)

// snapshotCatchUp keeps a node down until the journals of the other nodes no longer contain the entries
// that it needs. The node then gets a snapshot, whose transfer takes long. The node crashes twice during
// the transfer. After that, the leader crashes or is cut off. Clients write all the time.
func snapshotCatchUp() Scenario {
	const name = "snapshot-catch-up"
	return Scenario{
		Name:  name,
		About: "a node that was away for long gets a snapshot; the node dies during the transfer, and so does the sender",
		Schedule: func(seed uint64) cluster.Schedule {
			s, draw := storageSchedule(name, seed)
			s.DurationNs = int64(25 * time.Second)
			s.Engine.ShipBytesPerSecond = pick(draw, int64(24<<10), 40<<10)
			away := anyNode(&s, draw)
			at := drawNs(draw, time.Second, 2*time.Second)
			back := drawNs(draw, 8*time.Second, 9*time.Second)
			s.Faults = []cluster.Fault{{AtNs: at, ForNs: back, Kind: pick(draw, cluster.Crash, cluster.PowerLoss), Nodes: away, Mode: "any"}}
			at += back
			// The crashes follow the progress of the transfer, which is not throttled while commits stall.
			for _, kind := range []string{pick(draw, cluster.Crash, cluster.PowerLoss), cluster.Crash} {
				s.Faults = append(s.Faults, cluster.Fault{
					AtNs: at, ForNs: drawNs(draw, 50*time.Millisecond, 300*time.Millisecond),
					Kind: kind, Nodes: away, On: schedule.OnStageIO, Nth: int(draw.Between(25, 40)), Mode: "any",
				})
			}
			at += drawNs(draw, 3900*time.Millisecond, 5600*time.Millisecond)
			s.Faults = append(s.Faults, cluster.Fault{
				AtNs: at, ForNs: drawNs(draw, 500*time.Millisecond, 2*time.Second),
				Kind: pick(draw, cluster.Crash, cluster.PowerLoss, cluster.Partition), Role: schedule.RoleLeader, Mode: "any",
			})
			return s
		},
		// After a crash the node resumes the transfer, unless a new leader has offered a newer
		// snapshot.
		Check: checkReached(name, "storage/snapshot-installed", "storage/snapshot-resumed-after-crash|storage/snapshot-superseded", "storage/snapshot-under-load"),
	}
}

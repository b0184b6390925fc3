package scenarios

import (
	"time"

	"github.com/lockstep-log/lockstep/sim/cluster"
	"github.com/lockstep-log/lockstep/sim/schedule"
)

// recycledTorn tears the last write to recycled journal files. After the torn write the file
// still contains complete batches from its earlier use, and recovery must not read them as new
// ones.
func recycledTorn() Scenario {
	const name = "recycled-torn"
	return Scenario{
		Name:  name,
		About: "power losses tear the last write to recycled journal files, which still contain old batches",
		Schedule: func(seed uint64) cluster.Schedule {
			s, draw := storageSchedule(name, seed)
			s.DurationNs = int64(26 * time.Second)
			s.Engine.JournalRetainBytes = 16 << 10
			s.Workload.ProducesPerMinute = 6000
			at := drawNs(draw, 7*time.Second, 8*time.Second)
			for range 13 {
				f := cluster.Fault{
					AtNs: at, ForNs: drawNs(draw, 100*time.Millisecond, 500*time.Millisecond), Kind: cluster.PowerLoss, Nodes: anyNode(&s, draw),
					Mode: "torn", On: schedule.OnWrite, DelayNs: draw.Between(s.Disk.WriteNs, s.Disk.SyncNs),
				}
				if draw.Chance(1, 4) {
					f.Nodes, f.Role = nil, schedule.RoleAll
				}
				s.Faults = append(s.Faults, f)
				at += drawNs(draw, 900*time.Millisecond, 1300*time.Millisecond)
			}
			return s
		},
		Check: checkReached(name, "storage/recycled-file-then-torn", "storage/tail-resynced-at-recovery"),
	}
}

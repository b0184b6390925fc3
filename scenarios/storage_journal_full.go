package scenarios

import (
	"time"

	"github.com/lockstep-log/lockstep/sim/cluster"
	"github.com/lockstep-log/lockstep/sim/schedule"
)

// journalFull lets clients write faster than checkpoints can free journal files. The journal is
// limited to eight small files. It reaches this limit while the disk is slow and many batches share
// one sync. Produce requests are then refused, because the journal is full or because too much data
// is waiting to be written to it. The raft groups must continue to work. Produce requests succeed
// again after checkpoints have freed files.
func journalFull() Scenario {
	const name = "journal-full"
	return Scenario{
		Name:  name,
		About: "a journal at its size limit refuses produces until checkpoints have freed files, and never exceeds the limit",
		Schedule: func(seed uint64) cluster.Schedule {
			s, draw := storageSchedule(name, seed)
			s.Partitions = pick(draw, 1, 2, 4)
			s.Engine.JournalMaxBytes = 8 * s.Engine.JournalFileBytes
			s.Engine.CheckpointBytes = pick(draw, int64(8<<10), 64<<20)
			s.Workload.Clients, s.Workload.ProducesPerMinute, s.Workload.ValueBytes = 40, 6000, 1500
			s.Workload.AttemptTimeoutNs = int64(2 * time.Second)
			for at := int64(2 * time.Second); at < s.DurationNs-int64(5*time.Second); at += drawNs(draw, 3*time.Second, 6*time.Second) {
				f := cluster.Fault{
					AtNs: at, ForNs: drawNs(draw, 2*time.Second, 4*time.Second),
					Kind: pick(draw, cluster.SlowDisk, cluster.ThrottleDisk), Role: pick(draw, schedule.RoleLeader, schedule.RoleAll, schedule.RoleFollower),
					LatencyNs: drawNs(draw, 50*time.Millisecond, 400*time.Millisecond), BytesPerSecond: pick(draw, int64(30_000), 100_000),
				}
				if len(s.Faults) == 0 {
					f.Kind, f.Role, f.LatencyNs = cluster.SlowDisk, pick(draw, schedule.RoleLeader, schedule.RoleAll), drawNs(draw, 200*time.Millisecond, 400*time.Millisecond)
				}
				s.Faults = append(s.Faults, f)
			}
			return s
		},
		Check: checkReached(name, "client/journal-full|client/throttled"),
	}
}

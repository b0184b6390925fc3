package scenarios

import (
	"time"

	"github.com/lockstep-log/lockstep/sim/cluster"
	"github.com/lockstep-log/lockstep/sim/schedule"
)

// divergentSnapshot cuts off a leader from the other nodes, but not from clients. The leader
// therefore appends entries that can never be committed. The other nodes continue, and delete the
// journal entries that the old leader would need to catch up. So the old leader gets a snapshot.
// Its own log is longer than the snapshot, and none of its entries after the end of the snapshot
// may remain.
func divergentSnapshot() Scenario {
	const name = "divergent-snapshot"
	return Scenario{
		Name:  name,
		About: "a replaced leader gets a snapshot that ends before its own log does; none of its later entries may remain",
		Extra: true,
		Schedule: func(seed uint64) cluster.Schedule {
			s, draw := storageSchedule(name, seed)
			s.DurationNs = int64(4 * time.Second)
			s.Engine.JournalRetainBytes, s.Engine.JournalFileBytes = 8<<10, 8<<10
			s.Workload.Clients, s.Workload.ProducesPerMinute = 100, pick(draw, int64(6000), 9000)
			s.Workload.FetchesPerMinute, s.Workload.ListsPerMinute, s.Workload.ValueBytes = 60, 60, 1500
			s.Faults = []cluster.Fault{{
				AtNs:  drawNs(draw, 700*time.Millisecond, 1000*time.Millisecond),
				ForNs: drawNs(draw, 900*time.Millisecond, 1300*time.Millisecond), Kind: cluster.Partition, Role: schedule.RoleLeader,
			}}
			return s
		},
	}
}

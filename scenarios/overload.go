package scenarios

import (
	"time"

	"github.com/lockstep-log/lockstep/sim/cluster"
)

// overload keeps nodes at their limits. Kafka clients read old records of many partitions, more than a node may
// read from its disk at once. In half of the runs, only two requests may wait for each partition.
func overload() Scenario {
	const name = "overload"
	return Scenario{
		Name:  name,
		Extra: true,
		About: "Kafka clients ask for more than the nodes may read and queue at once",
		Schedule: func(seed uint64) cluster.Schedule {
			s, draw := storageSchedule(name, seed)
			s.Partitions, s.DurationNs = 6, drawNs(draw, 4*time.Second, 6*time.Second)
			e, w := &s.Engine, &s.Workload
			e.MaxBatchBytes, e.JournalFileBytes, e.SegmentBytes, e.CheckpointBytes = 1<<20, 8<<20, 1<<20, 1<<20
			w.Clients, w.KafkaClients, w.ValueBytes, w.MaxRecords, w.MaxBurst = 12, 9, 16<<10, 4, 8
			w.ProducesPerMinute, w.FetchesPerMinute, w.FetchBytes, w.FromStartPPM = 1200, 6000, 256<<10, 700_000
			s.Limits = map[string]int64{"FetchBytes": 256 << 10}
			if draw.Chance(1, 2) {
				s.Limits["MaxWaiters"] = 2
			}
			return s
		},
	}
}

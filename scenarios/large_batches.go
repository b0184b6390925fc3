package scenarios

import (
	"slices"
	"time"

	"github.com/lockstep-log/lockstep/sim"
	"github.com/lockstep-log/lockstep/sim/cluster"
)

// largeBatches has batches and files of megabytes, as live nodes do. In other scenarios everything is so small that it
// fits into the first buffer, so that code which reads or sends something in pieces never needs a second one.
func largeBatches() Scenario {
	const name = "large-batches"
	return Scenario{
		Name:  name,
		Extra: true,
		About: "like mixed, with batches of up to half a megabyte in files of megabytes",
		Schedule: func(seed uint64) cluster.Schedule {
			s, draw := drawAll(name, seed), sim.NewRand(seed, name, 0)
			s.Nodes, s.Replication, s.MinISR, s.Partitions, s.DurationNs = 3, 3, 2, 1, drawNs(draw, 6*time.Second, 9*time.Second)
			s.Network.BytesPerSecond, s.Network.QueueBytes = 0, 0
			e, w := &s.Engine, &s.Workload
			e.MaxBatchBytes, e.JournalFileBytes, e.SegmentBytes = 1<<20, 8<<20, pick(draw, int64(1<<20), 4<<20)
			e.CheckpointBytes, e.JournalRetainBytes, e.JournalMaxBytes = pick(draw, int64(1<<20), 8<<20), pick(draw, int64(0), 1<<20), 0
			e.ChunkBytes, e.ShipBytesPerSecond, e.StageSyncBytes, e.RetentionBytes = 0, 0, 0, 0
			w.ValueBytes, w.MaxRecords, w.ProducesPerMinute, w.FetchesPerMinute = 60<<10, 8, 400, 60
			drawMixed(&s, seed)
			s.Faults = slices.DeleteFunc(s.Faults, func(f cluster.Fault) bool { return f.Bytes > 0 || f.BytesPerSecond > 0 }) // they are made for small batches
			e.SmallNodes, e.SmallBatchBytes = 0, 0                                                                            // such a node would refuse every batch
			e.ScrubBytesPerSecond = 16 << 20
			return s
		},
	}
}

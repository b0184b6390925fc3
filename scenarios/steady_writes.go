package scenarios

import (
	"time"

	"github.com/lockstep-log/lockstep/checker"
	"github.com/lockstep-log/lockstep/sim/cluster"
	"github.com/lockstep-log/lockstep/sim/schedule"
)

// steadyWrites is a scenario in which the segments of compacted topics end faster than the nodes look for
// work. There are no faults, so everything that keeps the logs small must get its turn.
func steadyWrites() Scenario {
	const name = "steady-writes"
	return Scenario{
		Name:  name,
		About: "clients write all the time, and short segments end, are compacted and expire",
		Schedule: func(seed uint64) cluster.Schedule {
			s, draw := storageSchedule(name, seed)
			s.Managed, s.Partitions = true, pick(draw, 1, 2)
			s.Workload.ValueBytes, s.Workload.MaxRecords = pick(draw, 40, 400), pick(draw, 1, 4)
			drawCompaction(&s, draw)
			s.Workload.CleanupPolicy = schedule.CleanupBoth
			s.Engine.MinDirtyPPM, s.Engine.SegmentNs = 1, int64(pick(draw, 50*time.Millisecond, 100*time.Millisecond, 500*time.Millisecond))
			s.Engine.RetentionNs = int64(pick(draw, 3*time.Second, 6*time.Second))
			return s
		},
		Check: func(r *cluster.Result) []checker.Violation {
			v := verdict{scenario: name}
			v.converged(r)
			// Each second, a node looks which logs it has to compact. The first seconds pass before the
			// topic exists and has a segment that has ended.
			for _, work := range []struct {
				probe string
				least uint64
			}{{"compaction/under-load", 8}, {"storage/trimmed-by-time", 4}} {
				if n := r.Probes[work.probe]; n < work.least {
					v.fail(0, "%s: only %d times, want %d", about(work.probe), n, work.least)
				}
			}
			return v.found
		},
	}
}

package scenarios

import (
	"time"

	"github.com/lockstep-log/lockstep/checker"
	"github.com/lockstep-log/lockstep/sim/cluster"
	"github.com/lockstep-log/lockstep/sim/schedule"
)

// journalReclaim sets the limit for regular checkpoints so high that there are none. Only the size
// of the journal can then force a checkpoint, which frees journal files. Meanwhile a follower is
// away. The journal must free files even if this follower still needs their entries.
func journalReclaim() Scenario {
	const name = "journal-reclaim"
	return Scenario{
		Name:  name,
		About: "forced checkpoints free the files of a small journal, which does not wait for a follower that is away",
		Schedule: func(seed uint64) cluster.Schedule {
			s, draw := storageSchedule(name, seed)
			s.Partitions = 1 + draw.Pick(3)
			s.Engine.CheckpointBytes = 64 << 20
			s.Workload.ProducesPerMinute *= int64(s.Partitions)
			away := anyNode(&s, draw)
			at := drawNs(draw, 3*time.Second, 5*time.Second)
			s.Faults = []cluster.Fault{
				{AtNs: at, ForNs: drawNs(draw, 8*time.Second, 10*time.Second), Kind: pick(draw, cluster.Partition, cluster.Crash), Nodes: away},
				{
					AtNs: at + drawNs(draw, time.Second, 6*time.Second), ForNs: drawNs(draw, 200*time.Millisecond, time.Second),
					Kind: pick(draw, cluster.SlowDisk, cluster.StallDisk), Role: schedule.RoleLeader, LatencyNs: int64(20 * time.Millisecond),
				},
			}
			return s
		},
		Check: func(r *cluster.Result) []checker.Violation {
			v := verdict{scenario: name}
			if r.Counters["checkpoints"] == 0 {
				v.fail(0, "no checkpoint was forced")
			}
			if n := r.Probes["storage/journal-of-many-files"]; n > 0 {
				v.fail(0, "a journal that keeps 32 KiB for others and forces checkpoints from four files on has come to 24 files, %d times", n)
			}
			v.reached(r, "storage/journal-recycled", "storage/snapshot-installed")
			v.converged(r)
			return v.found
		},
	}
}

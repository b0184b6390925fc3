package scenarios

import (
	"fmt"
	"strings"
	"time"

	"github.com/lockstep-log/lockstep/checker"
	"github.com/lockstep-log/lockstep/sim"
	"github.com/lockstep-log/lockstep/sim/cluster"
	"github.com/lockstep-log/lockstep/sim/cluster/probes"
	"github.com/lockstep-log/lockstep/sim/schedule"
)

// storage returns the scenarios about disks: recycled journal files, snapshots, damage and its
// repair, full and lost disks. Their files are so small that a few batches fill one. New files,
// checkpoints and deletions therefore happen within seconds.
func storage() []Scenario {
	return []Scenario{
		journalReclaim(), snapshotCatchUp(), rotInJournal(), rotInSegments(), rotInCheckpoint(),
		misdirected(), recycledTorn(), fullDisk(), lostDisk(), retention(), compaction(), steadyWrites(), journalFull(), unreplicated(),
		divergentSnapshot(), recycledVote(), slowReplacement(), unreadableTail(), filledDisk(), shortage(), replacedUnderLoad(), offersInTurn(), allFull(),
	}
}

// storageSchedule returns the schedule that the scenarios about disks are based on. Clients write
// about 16 KB per second into files of 8 and 16 KiB.
func storageSchedule(name string, seed uint64) (cluster.Schedule, *sim.Rand) {
	s := cluster.Defaults(seed)
	s.Scenario = name
	s.DurationNs = int64(20 * time.Second)
	s.Engine.JournalFileBytes, s.Engine.JournalRetainBytes = 16<<10, 32<<10
	s.Engine.MaxBatchBytes = 2 << 10
	s.Engine.SegmentBytes, s.Engine.CheckpointBytes, s.Engine.LogTailBytes = 8<<10, 8<<10, 8<<10
	s.Engine.ChunkBytes = 2 << 10
	s.Workload = schedule.WorkloadSpec{
		Clients: 8, ProducesPerMinute: 2400, FetchesPerMinute: 900, ListsPerMinute: 120,
		LinearizablePPM: 300_000, ValueBytes: 400, FetchBytes: 8 << 10,
		AttemptTimeoutNs: int64(500 * time.Millisecond), DeadlineNs: int64(5 * time.Second),
	}
	return s, sim.NewRand(seed, name, 0)
}

func anyNode(s *cluster.Schedule, draw *sim.Rand) []uint64 {
	return []uint64{1 + draw.Below(uint64(s.Nodes))}
}

// checkReached returns a check that passes only if each of the named situations occurred in the run
// (see runs.Probe), and the cluster recovered at the end. A name such as "a|b" means that one of
// the two situations is enough.
func checkReached(scenario string, names ...string) func(*cluster.Result) []checker.Violation {
	return func(r *cluster.Result) []checker.Violation {
		v := verdict{scenario: scenario}
		v.reached(r, names...)
		v.converged(r)
		return v.found
	}
}

// reached adds a violation for each of the named situations (see runs.Probe) that did not occur
// in the run. A name such as "a|b" means that one of the two situations is enough.
func (v *verdict) reached(r *cluster.Result, names ...string) {
	for _, name := range names {
		times := uint64(0)
		for one := range strings.SplitSeq(name, "|") {
			times += r.Probes[one]
		}
		if times == 0 {
			v.fail(0, "the run never came to %s", about(name))
		}
	}
}

// about returns the name and the description of a situation (see runs.Probe). If the name has
// the form "a|b", it stands for two situations, and only the first one is described.
func about(names string) string {
	first, _, _ := strings.Cut(names, "|")
	for _, p := range probes.All() {
		if p.Name == first {
			return fmt.Sprintf("%s: %s", names, p.About)
		}
	}
	return names + ", which is no probe"
}

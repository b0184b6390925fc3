package scenarios

import (
	"time"

	"github.com/lockstep-log/lockstep/sim"
	"github.com/lockstep-log/lockstep/sim/cluster"
	"github.com/lockstep-log/lockstep/sim/schedule"
)

// compaction is a scenario in which clients write to compacted topics. Their logs are compacted every
// few seconds, while nodes die and leaders change. In some seeds disks are full, in others they are
// damaged.
func compaction() Scenario {
	const name = "compaction"
	return Scenario{
		Name:  name,
		About: "logs are compacted again and again, while nodes die, leaders change and disks are full or damaged",
		Schedule: func(seed uint64) cluster.Schedule {
			s, draw := storageSchedule(name, seed)
			s.DurationNs = int64(25 * time.Second)
			s.Managed, s.Partitions = true, pick(draw, 1, 2)
			s.Engine.JournalMaxBytes = pick(draw, int64(0), 16*s.Engine.JournalFileBytes)
			s.Workload.ProducesPerMinute = pick(draw, int64(900), 2400)
			s.Workload.ValueBytes = pick(draw, 40, 400)
			s.Workload.MaxRecords = pick(draw, 1, 4, 4)
			s.Workload.RetryUnknown = draw.Chance(1, 2)
			drawKafkaClients(&s.Workload, draw)
			drawProducers(&s.Workload, draw)
			drawCompaction(&s, draw)
			more := sim.NewRand(seed, "compaction.services", 0)
			drawServices(&s, more)
			families := compactionFaults(draw)
			if more.Chance(1, 4) {
				// Compaction alone, for much longer: a few keys, steady writes and hardly any faults.
				s.DurationNs, s.Engine.SegmentBytes = drawNs(more, 40*time.Second, 100*time.Second), pick(more, int64(2<<10), 16<<10)
				s.Workload.ProducesPerMinute, s.Workload.Keys = pick(more, int64(120), 1200), pick(more, 2, 20)
				s.Engine.MinDirtyPPM = max(s.Engine.MinDirtyPPM, 200_000)
				families = []family{{name: "leadership transferred", always: true, draw: drawTransfer}}
			}
			s.Faults = drawFaults(&s, families, seed)
			scrubIfDamaged(&s)
			return s
		},
		Check: checkReached(name, "compaction/compacted"),
	}
}

// drawCompaction makes the topics compacted, with settings that cause several compactions in a run.
func drawCompaction(s *cluster.Schedule, draw *sim.Rand) {
	s.Workload.CleanupPolicy = pick(draw, schedule.CleanupCompact, schedule.CleanupCompact, schedule.CleanupBoth)
	s.Workload.Keys = pick(draw, 3, 10, 40)
	s.Workload.TombstonePPM = pick(draw, uint64(50_000), 200_000, 500_000)
	s.Engine.MinDirtyPPM = pick(draw, uint64(1), 200_000, 500_000)
	s.Engine.DeleteRetentionNs = int64(pick(draw, time.Second, 2*time.Second, 10*time.Second))
	s.Engine.SegmentNs = int64(pick(draw, time.Second, 2*time.Second, 10*time.Second))
}

// compactionFaults draws which kinds of faults one seed of the scenario "compaction" may have.
func compactionFaults(draw *sim.Rand) []family {
	all := []family{
		{name: "crash", always: true, draw: drawCrash},
		{name: "partition", always: true, draw: drawPartition},
		{name: "power loss", onPPM: 500_000, draw: drawPowerLoss},
		{name: "slow disk", onPPM: 500_000, draw: drawSlowDisk},
		{name: "crash at an operation of the disk", onPPM: 500_000, draw: drawCrashPoint},
		{name: "leadership transferred", onPPM: 500_000, draw: drawTransfer},
		{name: "clean stop", onPPM: 250_000, draw: drawStop},
		{name: "reassign", managed: true, onPPM: 250_000, draw: drawReassign},
	}
	switch draw.Pick(3) {
	case 0:
		return append(all, family{name: "full disk", always: true, draw: drawFullDisk}, family{name: "shortage", onPPM: 500_000, draw: drawShortage})
	case 1:
		return append(all,
			family{name: "rot", always: true, draw: drawRot}, family{name: "bad read", onPPM: 500_000, draw: drawBadRead},
			family{name: "lost write", onPPM: 300_000, draw: drawLostWrite}, family{name: "lost disk", onPPM: 300_000, draw: drawLostDisk})
	default:
		return all
	}
}

package scenarios

import (
	"time"

	"github.com/lockstep-log/lockstep/sim"
	"github.com/lockstep-log/lockstep/sim/cluster"
)

// subjects are the scenarios whose schedules "mixed" also uses. Each of them does one thing and does it hard, such
// as compaction or moves of partitions. A scenario that is listed several times is used that much more often.
func subjects() []Scenario {
	return []Scenario{
		consumerGroups(), consumerGroups(), consumerGroups(),
		consumerProtocol(), consumerProtocol(), consumerProtocol(),
		managed(), managed(), managed(),
		compaction(), compaction(), compaction(),
		retention(), retention(), retries(), retries(), idleGroups(), idleGroups(), steadyWrites(),
		oneReplica(), hastyChanges(), lastCopy(), givenUp(), stalledLeader(), wrongClock(), leasesUnderDrift(),
		snapshotCatchUp(), journalReclaim(), journalFull(), filledDisk(), shortage(), lostDisk(), recycledTorn(),
		rotInJournal(), rotInSegments(), rotInCheckpoint(), replacedUnderLoad(), largeBatches(), largeBatches(),
	}
}

// diskSubjects are like subjects, for disks that lose what they had promised to keep.
func diskSubjects() []Scenario {
	return []Scenario{
		damaged(), damaged(), damaged(), beyond(), beyond(), unreplicated(), unreplicated(), unreplicated(),
		unreadableTail(), misdirected(), recycledVote(), offersInTurn(), divergentSnapshot(),
	}
}

// focus returns the schedule of one of the subjects. In some seeds, its network and its disks are drawn as in the
// other seeds of "mixed", unless the clients are too impatient for slow ones.
func focus(seed uint64, draw *sim.Rand) cluster.Schedule {
	s := pick(draw, subjects()...).Schedule(seed)
	if disks := sim.NewRand(seed, "mixed.disks", 0); disks.Chance(1, 5) {
		s = pick(disks, diskSubjects()...).Schedule(seed)
	} else if disks.Chance(1, 16) { // among other faults, the atlas often allows no such damage
		s = pick(disks, rotInSegments(), diskSnapshot()).Schedule(seed)
	}
	usual := cluster.Defaults(seed)
	s.Scenario, s.HealNs, s.Workload.MaxRecords = "mixed", max(s.HealNs, usual.HealNs), max(s.Workload.MaxRecords, usual.Workload.MaxRecords)
	if s.Workload.AttemptTimeoutNs < int64(500*time.Millisecond) {
		return s
	}
	if draw.Chance(1, 3) {
		drawNetwork(&s.Network, draw)
	}
	if draw.Chance(1, 3) {
		drawDisk(&s.Disk, draw)
	}
	return s
}

// drawTempo makes some runs several times as long, with little in them, and gives others several times the load.
// Some bugs need time to pass, such as that of a session or of a retention, and others a backlog.
func drawTempo(s *cluster.Schedule, draw *sim.Rand) {
	w := &s.Workload
	switch draw.Pick(10) {
	case 0, 1: // virtual time in which little happens costs next to nothing
		if w.StockProducers > 0 && w.ValueBytes >= largeValue {
			return // these producers keep their pace, and would write more than the memory of a worker holds
		}
		slower := draw.Between(3, 10)
		s.DurationNs *= slower
		for i := range s.Faults {
			s.Faults[i].AtNs *= slower
		}
		for _, rate := range []*int64{&w.ProducesPerMinute, &w.FetchesPerMinute, &w.ListsPerMinute, &w.DeletesPerMinute, &w.SearchesPerMinute, &w.CommandsPerMinute, &w.GroupActsPerMinute, &w.AdminRequestsPerMinute} {
			*rate = (*rate + slower - 1) / slower
		}
	case 2:
		faster := draw.Between(2, 10)
		s.DurationNs = max(s.DurationNs/faster, min(s.DurationNs, int64(shortRun)/2))
		w.ProducesPerMinute *= faster
		s.Engine.ShipBytesPerSecond *= faster // a replica that was away must still get the log in time
	}
}

// drawEnd draws how much a run may cost, and whether all nodes restart at its end. Without a limit, the few runs that
// are both long and busy would take most of the time of a sweep. With it, each size of runs gets about the same share.
func drawEnd(s *cluster.Schedule, draw *sim.Rand) {
	s.MaxEvents = 50_000
	if s.DurationNs > int64(2*time.Minute) {
		s.MaxEvents *= 3 // such a run is meant to let time pass
	}
	for s.MaxEvents < 2_000_000 && draw.Chance(1, 5) {
		s.MaxEvents *= 4
	}
	s.Restart = pick(draw, "", "", "", cluster.Stop, cluster.Stop, cluster.Crash, cluster.PowerLoss)
}

// drawChores gives most clusters work after the faults. A job that is never due cannot be late, so in most runs even a
// light load is enough for several checkpoints, and writes tombstones until its end.
func drawChores(s *cluster.Schedule, draw *sim.Rand) {
	const checkpoints = 8
	w := &s.Workload
	s.Chores = draw.Chance(9, 10) || w.Compacted()
	if draw.Chance(2, 3) {
		s.Engine.CheckpointBytes = min(s.Engine.CheckpointBytes, max(bytesPerLog(s)/checkpoints, 256))
		if w.TombstonePPM > 0 {
			w.TombstonePPM = max(w.TombstonePPM, 200_000)
		}
	}
}

// bytesPerLog estimates how much the load writes to each partition, if each batch has one record.
func bytesPerLog(s *cluster.Schedule) int64 {
	w := &s.Workload
	return w.ProducesPerMinute * (s.DurationNs / int64(time.Second)) / 60 * int64(w.ValueBytes+batchOverhead) / int64(s.Partitions)
}

// batchOverhead is about what a batch needs besides its value.
const batchOverhead = 70

// largeValue is the size of records from which logs grow to megabytes without bursts.
const largeValue = 4 << 10

// drawBursts lets the clients of some runs send many batches at once now and then.
func drawBursts(s *cluster.Schedule, draw *sim.Rand) {
	if draw.Chance(1, 3) && s.Workload.ValueBytes < largeValue {
		s.Workload.MaxBurst = pick(draw, 16, 16, 128, 128, 4096)
	}
}

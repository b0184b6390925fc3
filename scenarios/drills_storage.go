package scenarios

import (
	"slices"
	"time"

	"github.com/lockstep-log/lockstep/sim"
	"github.com/lockstep-log/lockstep/sim/cluster"
	"github.com/lockstep-log/lockstep/sim/schedule"
)

var journalDrill = drill{
	name:  "drill-journal",
	about: "journals of eight tiny files under a heavy load, while disk operations are slow or fail and processes end",
	hard:  []string{"journal/at-limit", "journal/recovered-at-limit", "storage/sync-failed"},
	press: func(s *cluster.Schedule, draw *sim.Rand) {
		threeReplicas(s, pick(draw, 3, 3, 5), pick(draw, 1, 3, 5))
		e := &s.Engine
		e.JournalFileBytes = pick(draw, int64(8<<10), 16<<10)
		e.JournalMaxBytes = 8 * e.JournalFileBytes
		e.JournalRetainBytes = pick(draw, int64(1), 1, 3, 6) * e.JournalFileBytes
		e.MaxBatchBytes = 2 << 10
		e.SegmentBytes = 8 << 10
		e.CheckpointBytes = pick(draw, int64(16<<10), 64<<20, 64<<20)
		e.ChunkBytes = 2 << 10
		e.ShipBytesPerSecond = 0
		s.Limits["Journal.PendingBytes"] = byDefault // the values that are drawn exceed such a journal
		s.Workload = schedule.WorkloadSpec{
			Clients: 24, ProducesPerMinute: 4000, FetchesPerMinute: 120, ListsPerMinute: 60, CommandsPerMinute: pick(draw, int64(0), 2400),
			DeletesPerMinute: s.Workload.DeletesPerMinute, ValueBytes: pick(draw, 100, 400, 1200, 1200), FetchBytes: 8 << 10,
			AttemptTimeoutNs: int64(300 * time.Millisecond), DeadlineNs: int64(500 * time.Millisecond),
		}
		drawSlowPlaces(s, draw)
		if draw.Chance(1, 2) {
			// A node crashes whenever it is about to finish a checkpoint, so each recovery finds a fuller journal.
			at := drawNs(draw, 0, drillLoad/2)
			node := anyNode(s, draw)
			for i := range 10 {
				s.Faults = append(s.Faults, cluster.Fault{
					AtNs: at, ForNs: int64(10 * time.Millisecond), Kind: cluster.Crash, Nodes: node, On: schedule.OnCall, Where: "rename copy of checkpoint", Nth: 1 + i,
				})
			}
		}
		for _, at := range spread(draw, 16) {
			f := mishapAtCall(draw, at, anyNode(s, draw))
			s.Faults = append(s.Faults, f)
			switch draw.Pick(8) {
			case 0: // the mishap strikes a clean stop
				s.Faults = append(s.Faults, cluster.Fault{AtNs: at, ForNs: f.ForNs, Kind: cluster.Stop, Nodes: f.Nodes})
			case 1, 2: // another one strikes the recovery
				again := mishap(draw, at+1, f.Nodes, schedule.OnRecoveryIO, 40)
				s.Faults = append(s.Faults, again)
			case 3: // a new or deleted group makes the journal begin a file
				if s.Managed {
					s.Faults = append(s.Faults, cluster.Fault{AtNs: at, ForNs: drawNs(draw, 200*time.Millisecond, 2*time.Second), Kind: cluster.CreateTopic, Count: 1})
				}
			}
		}
	},
}

var snapshotDrill = drill{
	name:  "drill-snapshots",
	about: "a node needs one snapshot after the other, while it fails in the middle of them and leaders change",
	hard:  []string{"storage/snapshot-installed", "snapshot/vote", "snapshot/died-fetching|snapshot/died-installing", "storage/snapshot-superseded"},
	press: func(s *cluster.Schedule, draw *sim.Rand) {
		threeReplicas(s, 3, pick(draw, 1, 1, 2))
		smallStorage(s, draw)
		s.Engine.JournalRetainBytes = 1
		if draw.Chance(1, 3) { // the snapshot is installed while the journal is at its limit
			s.Engine.JournalMaxBytes = 8 * s.Engine.JournalFileBytes
			s.Engine.CheckpointBytes = 64 << 20
			s.Limits["Journal.PendingBytes"] = byDefault
		}
		s.Engine.ShipBytesPerSecond = pick(draw, int64(32<<10), 64<<10, 256<<10)
		if s.Managed && draw.Chance(1, 2) {
			drawCompaction(s, draw)
		}
		away := anyNode(s, draw)
		for _, at := range []int64{0, int64(drillLoad / 2)} {
			back := at + drawNs(draw, 1500*time.Millisecond, 2500*time.Millisecond)
			s.Faults = append(s.Faults, cluster.Fault{AtNs: at, ForNs: back - at, Kind: pick(draw, cluster.Crash, cluster.Partition), Nodes: away})
			s.Faults = append(s.Faults, mishap(draw, back, away, schedule.OnStageIO, 25), mishap(draw, back, away, schedule.OnInstallIO, 6))
			if draw.Chance(1, 3) {
				s.Faults = append(s.Faults, barelyRoom(draw, back, away))
			}
			for range 2 {
				s.Faults = append(s.Faults, dethrone(draw, back+drawNs(draw, 50*time.Millisecond, time.Second), anyPartition(s, draw)))
			}
		}
	},
}

var repairDrill = drill{
	name:  "drill-repair",
	about: "one node's disk is damaged again and again, or set back to an old copy, while its repairs fail and leaders change",
	hard:  []string{"storage/damage-found-in-service", "storage/segment-repaired-from-peer", "repair/died", "repair/leader-changed"},
	press: func(s *cluster.Schedule, draw *sim.Rand) {
		threeReplicas(s, 3, pick(draw, 1, 1, 2))
		smallStorage(s, draw)
		s.Engine.ShipBytesPerSecond = pick(draw, int64(16<<10), 64<<10)
		s.Engine.RetentionBytes = pick(draw, int64(0), 0, 64<<10)
		s.Limits["ScrubEvery"] = int64(500 * time.Millisecond)
		victim := anyNode(s, draw)
		for _, at := range spread(draw, 6)[1:] {
			damage := cluster.Fault{
				AtNs: at, Kind: pick(draw, cluster.Rot, cluster.Rot, cluster.BadRead), Nodes: victim, Sectors: pick(draw, 1, 1, 4),
				Area: pick(draw, schedule.AreaSegment, schedule.AreaSegment, schedule.AreaSegment, drawArea(draw)),
			}
			s.Faults = append(s.Faults, damage, mishap(draw, at, victim, schedule.OnStageIO, 12), dethrone(draw, at+drawNs(draw, 0, time.Second), anyPartition(s, draw)))
		}
		switch draw.Pick(6) {
		case 0, 1:
			loseCheckpoints(s, draw, victim)
		case 2:
			damageAllCopies(s, draw)
		case 3, 4:
			// Only a managed cluster is sure to remember how far the node was.
			s.Managed = true
			s.Faults = append(s.Faults, cluster.Fault{
				AtNs: drawNs(draw, 100*time.Millisecond, time.Second), ForNs: drawNs(draw, 2*time.Second, 6*time.Second),
				Kind: cluster.OldCopy, Nodes: victim, Running: draw.Chance(1, 2), Formatted: draw.Chance(1, 3),
			})
		}
	},
}

// loseCheckpoints damages so many files of checkpoints after a crash that a log mostly loses both of its own. The
// replica is replaced, and keeps those of its old segments that the snapshot has, too.
func loseCheckpoints(s *cluster.Schedule, draw *sim.Rand, victim []uint64) {
	s.Engine.JournalRetainBytes = 1
	at := drawNs(draw, 2*time.Second, 5*time.Second)
	s.Faults = append(s.Faults,
		cluster.Fault{AtNs: at, ForNs: int64(100 * time.Millisecond), Kind: cluster.Crash, Nodes: victim},
		mishap(draw, at+1, victim, schedule.OnInstallIO, 12))
	for i := range int64(8) {
		s.Faults = append(s.Faults, cluster.Fault{
			AtNs: at + 2 + i, Kind: cluster.Rot, Nodes: victim, Area: schedule.AreaCheckpoint,
		})
	}
}

// damageAllCopies lets a sector of the same large segment rot on each node, which has to put the segment together from
// the good batches of all copies.
func damageAllCopies(s *cluster.Schedule, draw *sim.Rand) {
	s.Beyond = true
	s.Partitions = 1
	s.Engine.SegmentBytes = 64 << 10
	s.Faults = slices.DeleteFunc(s.Faults, func(f cluster.Fault) bool { return f.Area != "" || f.Group > 1 })
	for _, at := range spread(draw, 3)[1:] {
		s.Faults = append(s.Faults, cluster.Fault{
			AtNs: at, Kind: cluster.Rot, Role: schedule.RoleAll, Area: schedule.AreaSegment,
		})
	}
}

var compactionDrill = drill{
	name:  "drill-compaction",
	about: "logs are compacted and trimmed several times a second, while leaders change and disk operations are slow or fail",
	hard:  []string{"compaction/under-load", "storage/trimmed", "compaction/replica-late", "compaction/restarted-meanwhile|compaction/leader-changed-meanwhile"},
	press: func(s *cluster.Schedule, draw *sim.Rand) {
		threeReplicas(s, pick(draw, 3, 3, 4), pick(draw, 1, 1, 2))
		smallStorage(s, draw)
		s.Managed = true
		drawCompaction(s, draw)
		e := &s.Engine
		e.MinDirtyPPM = 1
		e.SegmentNs = int64(time.Second)
		e.RetentionBytes = e.SegmentBytes * draw.Between(2, 6)
		e.RetentionNs = pick(draw, 0, drawNs(draw, 2*time.Second, 6*time.Second))
		s.Workload.CleanupPolicy = schedule.CleanupBoth
		s.Workload.DeletesPerMinute = pick(draw, int64(0), 20, 60)
		s.Limits["RetentionEvery"] = int64(200 * time.Millisecond)
		drawSlowPlaces(s, draw)
		for _, at := range spread(draw, 5) {
			s.Faults = append(s.Faults, mishapAtCall(draw, at, anyNode(s, draw)), dethrone(draw, at+drawNs(draw, 0, time.Second), anyPartition(s, draw)))
		}
	},
}

// smallStorage gives a schedule the files and the load of storageSchedule, with even smaller segments.
func smallStorage(s *cluster.Schedule, draw *sim.Rand) {
	e := &s.Engine
	e.JournalFileBytes = 16 << 10
	e.JournalMaxBytes = pick(draw, int64(0), 16*e.JournalFileBytes)
	e.JournalRetainBytes = 32 << 10
	e.MaxBatchBytes = 2 << 10
	e.SegmentBytes = pick(draw, int64(2<<10), 4<<10, 8<<10)
	e.CheckpointBytes = 4 << 10
	e.ChunkBytes = pick(draw, int64(512), 2<<10)
	w := &s.Workload
	w.ProducesPerMinute = 2400
	w.ValueBytes = 400
	w.MaxRecords = 1
	w.AttemptTimeoutNs = int64(500 * time.Millisecond)
}

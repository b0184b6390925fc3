package scenarios

import (
	"slices"
	"time"

	"github.com/lockstep-log/lockstep/checker"
	"github.com/lockstep-log/lockstep/sim/cluster"
	"github.com/lockstep-log/lockstep/sim/schedule"
)

// Some workloads crash node 1 in a window that begins together with the load. crashLoad is the
// length of this window. crashRest is the time between the end of this window and the stop of node
// 2. Node 1 must recover before node 2 stops.
const (
	crashLoad = 1500 * time.Millisecond
	crashRest = 100 * time.Millisecond
)

// CrashWorkloads returns all workloads.
func CrashWorkloads() []CrashWorkload {
	return append([]CrashWorkload{
		{
			Name: "append", About: "it appends to one journal file",
			until: crashLoad, rest: crashRest, shows: []checker.EventKind{checker.EventPersisted},
			knobs: func(*cluster.Schedule) {},
		},
		{
			Name: "roll", About: "it appends to a journal that begins new files and keeps the old ones",
			until: crashLoad, rest: crashRest, shows: []checker.EventKind{checker.EventPersisted},
			knobs: func(s *cluster.Schedule) { s.Engine.JournalFileBytes, s.Engine.CheckpointBytes = 16<<10, 1<<20 },
		},
		{
			Name: "checkpoint", About: "it begins new segments and writes checkpoints",
			until: crashLoad, rest: crashRest, shows: []checker.EventKind{checker.EventCheckpoint},
			knobs: func(s *cluster.Schedule) { s.Engine.SegmentBytes, s.Engine.CheckpointBytes = 8<<10, 4<<10 },
		},
		{
			Name: "recycle", About: "it begins new journal files, and recycles old ones after checkpoints",
			until: crashLoad, rest: crashRest, shows: []checker.EventKind{checker.EventCheckpoint, checker.EventRecycled},
			knobs: smallCrashFiles,
		},
		{
			Name: "direct", About: "it appends to an unreplicated log, records its durable end, and checkpoints and trims it",
			until: crashLoad, rest: crashRest,
			shows: []checker.EventKind{checker.EventDurableEnd, checker.EventCheckpoint, checker.EventTrim},
			knobs: func(s *cluster.Schedule) {
				smallCrashFiles(s)
				s.Unreplicated = 1 // a single unreplicated partition, which is on node 1
				s.Engine.SegmentBytes, s.Engine.RetentionBytes = 4<<10, 4<<10
			},
		},
	}, slices.Concat(crashProcedures(), crashTrims())...)
}

// smallCrashFiles sets small file sizes, so that new files, checkpoints and recycling happen soon.
func smallCrashFiles(s *cluster.Schedule) {
	s.Engine.JournalFileBytes, s.Engine.SegmentBytes, s.Engine.CheckpointBytes = 16<<10, 8<<10, 4<<10
}

// crashProcedures returns the workloads in which node 1 crashes while it handles the consequences of
// earlier faults, such as damage to its disk.
func crashProcedures() []CrashWorkload {
	return []CrashWorkload{
		{
			Name: "install", About: "it installs a snapshot, because it was cut off for longer than the journals reach back",
			from: 3000 * time.Millisecond, until: 3300 * time.Millisecond, rest: 600 * time.Millisecond,
			shows: []checker.EventKind{checker.EventSnapshotStaged, checker.EventSnapshot},
			knobs: func(s *cluster.Schedule) {
				procedureLoad(s)
				s.Engine.JournalRetainBytes, s.Engine.ChunkBytes, s.Engine.ShipBytesPerSecond = 1, 2<<10, 512<<10
				s.Engine.ISRLagNs = int64(200 * time.Millisecond)
				s.Faults = append(s.Faults,
					// Node 3 is cut off at first, so that node 1 becomes the leader and not node 3.
					cluster.Fault{AtNs: 0, ForNs: int64(900 * time.Millisecond), Kind: cluster.Partition, Nodes: []uint64{3}, Clients: true},
					// Clients still reach node 1, so its disk gets entries that no other node has.
					cluster.Fault{AtNs: int64(1300 * time.Millisecond), ForNs: int64(1700 * time.Millisecond), Kind: cluster.Partition, Nodes: []uint64{1}},
				)
			},
		},
		{
			Name: "adopt", About: "it finds rot in its journal, and its replica is replaced under a new id",
			from: 1700 * time.Millisecond, until: 3500 * time.Millisecond, rest: 2500 * time.Millisecond, restarts: true,
			shows: []checker.EventKind{checker.EventFenced, checker.EventBooted, checker.EventReplica, checker.EventMembers},
			knobs: func(s *cluster.Schedule) {
				procedureLoad(s)
				restartDamaged(s, schedule.AreaJournal)
				s.Seed = 5 // with this seed the rot is not at the end of the journal, where recovery would remove it as a torn write
			},
		},
		{
			Name: "reformat", About: "it finds rot in both copies of its checkpoint, and its replica is replaced under a new id",
			from: 1700 * time.Millisecond, until: 3500 * time.Millisecond, rest: 2500 * time.Millisecond, restarts: true,
			shows: []checker.EventKind{checker.EventFenced, checker.EventBooted, checker.EventReplica, checker.EventMembers, checker.EventCheckpoint},
			knobs: func(s *cluster.Schedule) {
				procedureLoad(s)
				restartDamaged(s, schedule.AreaCheckpoint, schedule.AreaCheckpoint)
			},
		},
		{
			Name: "rebuild", About: "it finds rot in one copy of its checkpoint and rebuilds that copy",
			from: 1700 * time.Millisecond, until: 2000 * time.Millisecond, rest: 300 * time.Millisecond, restarts: true,
			shows: []checker.EventKind{checker.EventRepaired, checker.EventCheckpoint},
			knobs: func(s *cluster.Schedule) {
				procedureLoad(s)
				restartDamaged(s, schedule.AreaCheckpoint)
			},
		},
		{
			Name: "repair", About: "its scrub finds rot in a sealed segment, which it fetches from a peer",
			from: 2000 * time.Millisecond, until: 2400 * time.Millisecond, rest: 2500 * time.Millisecond,
			shows: []checker.EventKind{checker.EventDamaged, checker.EventRepaired},
			knobs: func(s *cluster.Schedule) {
				procedureLoad(s)
				s.Engine.ScrubBytesPerSecond, s.Engine.ChunkBytes = 1<<20, 2<<10
				s.Faults = append(s.Faults, cluster.Fault{
					AtNs: int64(1500 * time.Millisecond), Kind: cluster.Rot, Nodes: []uint64{1}, Area: schedule.AreaSegment,
				})
			},
		},
	}
}

// crashTrims returns the workloads in which the oldest records of a log are deleted.
func crashTrims() []CrashWorkload {
	return []CrashWorkload{
		{
			Name: "trim", About: "retention deletes the oldest segments of its log",
			from: 1950 * time.Millisecond, until: 2450 * time.Millisecond, rest: 300 * time.Millisecond,
			shows: []checker.EventKind{checker.EventTrim, checker.EventCheckpoint},
			knobs: func(s *cluster.Schedule) {
				procedureLoad(s)
				s.Engine.RetentionBytes = 8 << 10
			},
		},
		{
			Name: "delete", About: "clients delete the oldest records of its log, and sometimes all",
			from: 1200 * time.Millisecond, until: 1650 * time.Millisecond, rest: 300 * time.Millisecond,
			shows: []checker.EventKind{checker.EventTrim, checker.EventTrim, checker.EventCheckpoint},
			knobs: func(s *cluster.Schedule) {
				procedureLoad(s)
				s.Workload.DeletesPerMinute = 1200
			},
		},
	}
}

// procedureLoad sets a lighter load and small files, so that most disk operations of node 1 belong to
// the procedure that is tested, and not to appends. Other workloads test crashes during appends.
func procedureLoad(s *cluster.Schedule) {
	smallCrashFiles(s)
	s.Workload.ProducesPerMinute, s.Workload.FetchesPerMinute, s.Workload.ListsPerMinute = 3000, 300, 300
}

// restartDamaged damages the given areas of node 1's disk 1.5 s after the start of the load. Then
// it kills the node, which starts again 200 ms later.
func restartDamaged(s *cluster.Schedule, areas ...string) {
	const at = int64(1500 * time.Millisecond)
	s.Engine.ISRLagNs = int64(200 * time.Millisecond)
	for i, area := range areas {
		s.Faults = append(s.Faults, cluster.Fault{AtNs: at + int64(i), Kind: cluster.Rot, Nodes: []uint64{1}, Area: area})
	}
	died := at + int64(len(areas))
	s.Faults = append(s.Faults, cluster.Fault{
		AtNs: died, ForNs: at + int64(200*time.Millisecond) - died, Kind: cluster.Crash, Nodes: []uint64{1},
	})
}

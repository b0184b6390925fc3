package scenarios

import (
	"slices"
	"time"

	"github.com/lockstep-log/lockstep/checker"
	"github.com/lockstep-log/lockstep/sim"
	"github.com/lockstep-log/lockstep/sim/cluster"
	"github.com/lockstep-log/lockstep/sim/schedule"
	"github.com/lockstep-log/lockstep/sim/timeline"
)

// replacedUnderLoad replaces a replica while clients write all the time. Segments are larger than
// the part of the journal that the leader keeps for followers. So when the new replica has fetched
// a segment, the leader may already have removed the entries that the replica needs next.
// Nevertheless, the new replica must get in sync before the load ends, even if its node or a leader
// dies before that.
func replacedUnderLoad() Scenario {
	const name = "replaced-under-load"
	return Scenario{
		Name:  name,
		About: "a disk is lost under steady writes, and segments are larger than what journals keep; the new replica is in sync before the writes end",
		Schedule: func(seed uint64) cluster.Schedule {
			s, draw := storageSchedule(name, seed)
			s.DurationNs = int64(110 * time.Second)
			s.Partitions = 1 + draw.Pick(3)
			s.Engine.MaxBatchBytes, s.Engine.LogTailBytes, s.Engine.ChunkBytes = 8<<10, 16<<10, 4<<10
			s.Engine.StageSyncBytes = pick(draw, int64(8<<10), 64<<10)
			s.Engine.JournalFileBytes, s.Engine.JournalRetainBytes = 32<<10, pick(draw, int64(128<<10), 192<<10)
			s.Engine.SegmentBytes, s.Engine.CheckpointBytes = pick(draw, int64(256<<10), 1<<20), pick(draw, int64(16<<10), 48<<10)
			s.Engine.ShipBytesPerSecond = pick(draw, int64(32<<10), 48<<10)
			// Clients write about 17 KB per second. A node can fetch about twice as much or more,
			// so a new replica can catch up.
			s.Workload.ProducesPerMinute, s.Workload.ValueBytes, s.Workload.FetchesPerMinute = 500, 2000, 120
			lost := anyNode(&s, draw)
			at := drawNs(draw, 15*time.Second, 25*time.Second)
			s.Faults = []cluster.Fault{{AtNs: at, ForNs: drawNs(draw, 500*time.Millisecond, 2*time.Second), Kind: cluster.LostDisk, Nodes: lost, Formatted: true}}
			for range draw.Pick(4) {
				at += drawNs(draw, 3*time.Second, 8*time.Second)
				s.Faults = append(s.Faults, interruption(&s, draw, at, lost))
			}
			return s
		},
		Check: func(r *cluster.Result) []checker.Violation {
			v := verdict{scenario: name}
			v.reached(r, "storage/replica-replaced-after-lost-disk", "storage/snapshot-under-load")
			v.inSyncUnderLoad(r)
			v.converged(r)
			return v.found
		},
	}
}

// interruption draws a fault that disturbs a transfer of files. Either the node that fetches the
// files dies, or a leader dies, is cut off or transfers its leadership.
func interruption(s *cluster.Schedule, draw *sim.Rand, at int64, fetches []uint64) cluster.Fault {
	f := cluster.Fault{AtNs: at, ForNs: drawNs(draw, 100*time.Millisecond, 2*time.Second), Group: 1 + draw.Below(uint64(s.Partitions))}
	switch draw.Pick(4) {
	case 0:
		f.Kind, f.Nodes, f.Group = pick(draw, cluster.Crash, cluster.PowerLoss), fetches, 0
	case 1:
		f.Kind, f.Role, f.ForNs = cluster.TransferLeader, schedule.RoleISRFollower, 0
	default:
		f.Kind, f.Role = pick(draw, cluster.Crash, cluster.Partition, cluster.Stop), schedule.RoleLeader
	}
	if f.Kind == cluster.PowerLoss {
		f.Mode = "any"
	}
	return f
}

// inSyncUnderLoad adds a violation for each group that does not have all replicas in sync when the
// load ends.
func (v *verdict) inSyncUnderLoad(r *cluster.Result) {
	inSync := map[uint64][]uint64{}
	var groups []uint64
	for _, m := range r.Timeline {
		if m.Kind == timeline.MarkISR && m.AtNs < r.HealedNs {
			if inSync[m.Group] == nil {
				groups = append(groups, m.Group)
			}
			inSync[m.Group] = m.Nodes
		}
	}
	slices.Sort(groups)
	for _, g := range groups {
		if len(inSync[g]) < 3 {
			v.fail(r.HealedNs, "group %d has only %v in sync when the writes end", g, inSync[g])
		}
	}
}

package scenarios

import (
	"time"

	"github.com/lockstep-log/lockstep/sim"
	"github.com/lockstep-log/lockstep/sim/cluster"
	"github.com/lockstep-log/lockstep/sim/schedule"
)

// rotInSegments damages a node's segments and indexes twice. The scrub or a restart must find the
// damage, and the node must fetch damaged segments from another replica.
func rotInSegments() Scenario {
	const name = "rot-in-segments"
	return Scenario{
		Name:  name,
		About: "segments and indexes rot; the node notices it, fetches segments from another replica and rebuilds indexes",
		Schedule: func(seed uint64) cluster.Schedule {
			s, draw := storageSchedule(name, seed)
			s.Partitions = 1 + draw.Pick(2)
			s.Engine.JournalRetainBytes = 256 << 10 // large enough that the node needs no snapshot, which would replace the damaged segment, too
			s.Engine.ScrubBytesPerSecond = pick(draw, int64(128<<10), 256<<10, 1<<20)
			node := anyNode(&s, draw)
			at := drawNs(draw, 4*time.Second, 6*time.Second)
			s.Faults = append(rotSegments(draw, at, node), rotSegments(draw, at+drawNs(draw, 5*time.Second, 7*time.Second), node)...)
			return s
		},
		Check: checkReached(name, "storage/segment-repaired-from-peer", "storage/damage-found-in-service"),
	}
}

// rotSegments damages two segments of a node and, at practically the same time, a third segment or an
// index. After that, either this node or the leader from which it fetches data may die.
func rotSegments(draw *sim.Rand, at int64, node []uint64) []cluster.Fault {
	faults := []cluster.Fault{
		{AtNs: at, Kind: cluster.Rot, Nodes: node, Area: schedule.AreaSegment, Sectors: pick(draw, 1, 2, 8)},
		{AtNs: at + 1, Kind: pick(draw, cluster.Rot, cluster.BadRead), Nodes: node, Area: schedule.AreaSegment, Sectors: pick(draw, 1, 4)},
		{AtNs: at + 2, Kind: cluster.Rot, Nodes: node, Area: pick(draw, schedule.AreaSegment, schedule.AreaIndex)},
	}
	switch draw.Pick(3) {
	case 0:
		faults = append(faults, cluster.Fault{
			AtNs: at + drawNs(draw, 0, 2*time.Second), ForNs: drawNs(draw, 50*time.Millisecond, time.Second),
			Kind: pick(draw, cluster.Crash, cluster.PowerLoss), Nodes: node, Mode: "any",
		})
	case 1:
		faults = append(faults, cluster.Fault{
			AtNs: at + drawNs(draw, 0, 2*time.Second), ForNs: drawNs(draw, 50*time.Millisecond, time.Second),
			Kind: pick(draw, cluster.Crash, cluster.Partition), Role: schedule.RoleLeader,
		})
	}
	return faults
}

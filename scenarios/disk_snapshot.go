package scenarios

import (
	"cmp"
	"slices"
	"time"

	"github.com/lockstep-log/lockstep/sim"
	"github.com/lockstep-log/lockstep/sim/cluster"
)

// diskSnapshot sets a node back to a snapshot of its disk that was taken while it ran. Other nodes have seen it
// further ahead.
func diskSnapshot() Scenario {
	const name = "disk-snapshot"
	return Scenario{
		Name:  name,
		About: "a node is set back to a snapshot of its disk; nodes that have seen it further ahead refuse it, even after they have restarted",
		Schedule: func(seed uint64) cluster.Schedule {
			s, draw := storageSchedule(name, seed)
			s.DurationNs, s.HealNs = int64(18*time.Second), int64(30*time.Second)
			s.Managed, s.Partitions = draw.Chance(1, 2), 1+draw.Pick(3)
			if draw.Chance(1, 2) { // the original is still in the file in which the snapshot ends
				s.Engine.JournalFileBytes, s.Engine.JournalRetainBytes = 1<<20, 2<<20
			}
			s.Faults = drawDiskSnapshot(&s, draw, drawNs(draw, 2*time.Second, 4*time.Second))
			slices.SortStableFunc(s.Faults, func(a, b cluster.Fault) int { return cmp.Compare(a.AtNs, b.AtNs) })
			return s
		},
		Check: checkReached(name, "damage/old-copy-refused"),
	}
}

// drawDiskSnapshot takes a snapshot of a node's disk and restores it later. Further faults make that hard to notice,
// or dangerous.
func drawDiskSnapshot(s *cluster.Schedule, draw *sim.Rand, at int64) []cluster.Fault {
	if s.Replication < 3 || s.Unreplicated > 0 {
		return nil // most disks would be spared
	}
	target, stale, others := drawRoles(s, draw)
	back := at + drawNs(draw, 6*time.Second, 8*time.Second)
	faults := []cluster.Fault{{AtNs: at, ForNs: back - at, Kind: cluster.OldCopy, Running: true, Nodes: target, Formatted: draw.Chance(1, 3)}}
	maybe := func(more ...cluster.Fault) {
		if draw.Chance(1, 2) {
			faults = append(faults, more...)
		}
	}
	brief := func(at int64, nodes []uint64) cluster.Fault {
		return cluster.Fault{AtNs: at, ForNs: int64(50 * time.Millisecond), Kind: cluster.Crash, Nodes: nodes}
	}
	// The original restarts after the snapshot.
	maybe(brief(draw.Between(at, back), target))
	// A node misses entries, and knows the target only from its disk.
	from := back - drawNs(draw, 100*time.Millisecond, 1500*time.Millisecond)
	maybe(cluster.Fault{AtNs: from, ForNs: back - from, Kind: pick(draw, cluster.Crash, cluster.PowerLoss, cluster.Stop), Nodes: stale})
	// Only that node and the snapshot are left.
	maybe(cluster.Fault{AtNs: back, ForNs: drawNs(draw, 2*time.Second, 5*time.Second), Kind: cluster.Crash, Nodes: others})
	// The snapshot restarts several times before anybody hears it.
	alone := drawNs(draw, 500*time.Millisecond, 2*time.Second)
	maybe(cluster.Fault{AtNs: back - 1, ForNs: alone, Kind: cluster.Partition, Nodes: target}, brief(back+alone/4, target), brief(back+alone/2, target))
	return faults
}

// unnoticedSnapshot lets a node on a snapshot form a majority with a node that was down since before the snapshot. The
// third node has the records that were acknowledged in between, and returns last.
func unnoticedSnapshot() Scenario {
	const name = "unnoticed-snapshot"
	return Scenario{
		Name:  name,
		About: "a node on a snapshot of its disk meets only a node that knows no better; replicas that differ afterwards are reported",
		Schedule: func(seed uint64) cluster.Schedule {
			s, draw := storageSchedule(name, seed)
			s.DurationNs, s.HealNs = int64(18*time.Second), int64(30*time.Second)
			s.Partitions = 1 + draw.Pick(3)
			// The returning node continues from the leader's journal, so no snapshot of raft replaces its records.
			s.Engine.JournalFileBytes, s.Engine.JournalRetainBytes = 1<<20, 4<<20
			target, stale, others := drawRoles(&s, draw)
			gone := drawNs(draw, 2*time.Second, 3*time.Second)
			at := gone + drawNs(draw, time.Millisecond, 1500*time.Millisecond)
			back := at + drawNs(draw, 2*time.Second, 4*time.Second)
			s.Faults = []cluster.Fault{
				{AtNs: gone, ForNs: back - gone, Kind: cluster.Crash, Nodes: stale},
				{AtNs: at, ForNs: back - at, Kind: cluster.OldCopy, Running: true, Unnoticed: true, Formatted: true, Nodes: target},
				// An election uses up the term that the snapshot will use again.
				{AtNs: at + int64(100*time.Millisecond), ForNs: int64(time.Second), Kind: cluster.Crash, Nodes: others},
				{AtNs: back, ForNs: drawNs(draw, 2*time.Second, 7*time.Second), Kind: cluster.Crash, Nodes: others},
			}
			return s
		},
		Check: checkReached(name, "damage/old-copy-believed"),
	}
}

package scenarios

import (
	"cmp"
	"slices"
	"time"

	"github.com/lockstep-log/lockstep/sim"
	"github.com/lockstep-log/lockstep/sim/cluster"
	"github.com/lockstep-log/lockstep/sim/schedule"
)

// oldCopy restores a node from an old copy of its data directory, often at a moment at which another node would
// profit from its vote.
func oldCopy() Scenario {
	const name = "old-copy"
	return Scenario{
		Name:  name,
		About: "a node is restored from an old copy of its data directory; no other node relies on it, and its replicas are replaced",
		Schedule: func(seed uint64) cluster.Schedule {
			s, draw := storageSchedule(name, seed)
			s.DurationNs, s.HealNs = int64(18*time.Second), int64(30*time.Second)
			s.Managed, s.Partitions = true, 1+draw.Pick(3) // all nodes of a static cluster might forget what they knew
			s.Faults = drawOldCopy(&s, draw, drawNs(draw, 2*time.Second, 4*time.Second))
			if draw.Chance(1, 3) {
				s.Faults = drawHearsay(&s, draw)
			}
			slices.SortStableFunc(s.Faults, func(a, b cluster.Fault) int { return cmp.Compare(a.AtNs, b.AtNs) })
			return s
		},
		Check: checkReached(name, "damage/old-copy-refused"),
	}
}

// drawOldCopy copies the disk of a node and puts the copy back later. Further faults make that hard to notice, or
// dangerous.
func drawOldCopy(s *cluster.Schedule, draw *sim.Rand, at int64) []cluster.Fault {
	if s.Replication < 3 || s.Unreplicated > 0 {
		return nil // most disks would be spared
	}
	target, stale, others := drawRoles(s, draw)
	age := drawNs(draw, 2*time.Second, 6*time.Second)
	back, during := at+age, func() int64 { return at + draw.Between(age/4, age*3/4) }
	faults := []cluster.Fault{{AtNs: at, ForNs: age, Kind: cluster.OldCopy, Nodes: target, Formatted: draw.Chance(1, 3)}}
	maybe := func(more ...cluster.Fault) {
		if draw.Chance(1, 2) {
			faults = append(faults, more...)
		}
	}
	// The copy is several starts old.
	maybe(cluster.Fault{AtNs: during(), ForNs: int64(50 * time.Millisecond), Kind: cluster.Crash, Nodes: target})
	// A node misses entries. If it also restarts, it knows the target only from the metadata.
	from := during()
	maybe(cluster.Fault{AtNs: from, ForNs: back - from, Kind: pick(draw, cluster.Crash, cluster.Partition), Nodes: stale})
	// Only that node and the copy are left.
	maybe(cluster.Fault{AtNs: back, ForNs: drawNs(draw, 2*time.Second, 5*time.Second), Kind: cluster.Crash, Nodes: others})
	// The copy is heard for a while before it can be told.
	maybe(cluster.Fault{AtNs: back, ForNs: drawNs(draw, 100*time.Millisecond, 3*time.Second), Kind: cluster.OneWay, Direction: schedule.DirectionIn, Nodes: target})
	if s.Managed { // the copy lacks whole replicas
		maybe(cluster.Fault{AtNs: during(), ForNs: int64(time.Hour), Kind: cluster.CreateTopic, Count: 1})
	}
	return faults
}

// drawHearsay leaves an old copy alone with a node that has not heard from the original since the copy was made. That
// node knows of the later start only from the metadata.
func drawHearsay(s *cluster.Schedule, draw *sim.Rand) []cluster.Fault {
	target, stale, others := drawRoles(s, draw)
	at, age := drawNs(draw, 2*time.Second, 4*time.Second), drawNs(draw, 4*time.Second, 6*time.Second)
	return []cluster.Fault{
		{AtNs: at - 1, ForNs: age, Kind: cluster.Bridge, Nodes: others},
		{AtNs: at, ForNs: age, Kind: cluster.OldCopy, Nodes: target},
		{AtNs: at + age*3/4, ForNs: age / 4, Kind: cluster.Crash, Nodes: stale},
		{AtNs: at + age, ForNs: int64(5 * time.Second), Kind: cluster.Crash, Nodes: others},
		{AtNs: at + age, ForNs: drawNs(draw, time.Second, 3*time.Second), Kind: cluster.OneWay, Direction: schedule.DirectionIn, Nodes: target},
	}
}

// drawRoles chooses the node whose disk is copied, and a node that will miss entries.
func drawRoles(s *cluster.Schedule, draw *sim.Rand) (target, stale, others []uint64) {
	nodes := make([]uint64, s.Nodes)
	for i := range nodes {
		nodes[i] = uint64(i + 1)
	}
	draw.Shuffle(len(nodes), func(i, k int) { nodes[i], nodes[k] = nodes[k], nodes[i] })
	return nodes[:1], nodes[1:2], nodes[2:]
}

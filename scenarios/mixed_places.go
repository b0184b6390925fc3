package scenarios

import (
	"cmp"
	"slices"
	"time"

	"github.com/lockstep-log/lockstep/sim"
	"github.com/lockstep-log/lockstep/sim/cluster"
	"github.com/lockstep-log/lockstep/sim/schedule"
)

// withPlaces reports whether a seed of mixed has faults at places, as three in five have. The seeds that tests and pages
// name have none, so that they keep their runs.
func withPlaces(seed uint64) bool { return seed > 100 && (seed+1)%5 < 3 }

// drawPlaces adds faults that depend on the place in the engine from which a disk operation comes.
func drawPlaces(s *cluster.Schedule, draw *sim.Rand) {
	if takesOver(s) {
		return
	}
	which := draw.Pick(3)
	if which != 0 {
		drawAtPlaces(s, draw)
	}
	if which != 1 {
		drawSlowPlaces(s, draw)
	}
	slices.SortStableFunc(s.Faults, func(a, b cluster.Fault) int { return cmp.Compare(a.AtNs, b.AtNs) })
}

// drawAtPlaces adds errors of the disk, crashes and power losses that strike at a place. Each place counts once, so the
// steps of a recovery or of a repair are struck as often as the sync of the journal.
func drawAtPlaces(s *cluster.Schedule, draw *sim.Rand) {
	others := s.Faults
	for range 2 + draw.Pick(5) {
		f := cluster.Fault{
			AtNs: draw.Between(0, s.DurationNs*3/4), Kind: pick(draw, cluster.FailSync, cluster.FailSync, cluster.FullDisk, cluster.Crash, cluster.PowerLoss),
			On: schedule.OnCall, Nth: 1 + draw.Pick(8<<draw.Pick(4)), Nodes: anyNode(s, draw), ForNs: drawNs(draw, 20*time.Millisecond, time.Second),
		}
		// The rarest places are reached when another fault begins or ends.
		if len(others) > 0 && draw.Chance(1, 2) {
			other := &others[draw.Pick(len(others))]
			if at := other.AtNs + pick(draw, 0, other.ForNs, other.ForNs); at < s.DurationNs {
				f.AtNs = at
			}
			if len(other.Nodes) > 0 {
				f.Nodes = []uint64{pick(draw, other.Nodes...)}
			}
		}
		s.Faults = append(s.Faults, f)
	}
}

// drawSlowPlaces slows down a few kinds of disk operations, and then others. If the whole disk is slow, its operations
// keep their order, so what a node does while one of them is under way stays untested.
func drawSlowPlaces(s *cluster.Schedule, draw *sim.Rand) {
	for at := draw.Between(0, s.DurationNs/4); at < s.DurationNs; {
		f := cluster.Fault{
			AtNs: at, ForNs: draw.Between(s.DurationNs/8, s.DurationNs/3), Kind: cluster.SlowDisk, Role: schedule.RoleAll,
			SlowPPM: pick(draw, uint64(100_000), 250_000), LatencyNs: drawNs(draw, 5*time.Millisecond, 200*time.Millisecond),
		}
		if draw.Chance(1, 3) {
			f.Role, f.Nodes = "", anyNode(s, draw)
		}
		s.Faults = append(s.Faults, f)
		at += f.ForNs
	}
}

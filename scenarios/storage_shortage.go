package scenarios

import (
	"time"

	"github.com/lockstep-log/lockstep/sim"
	"github.com/lockstep-log/lockstep/sim/cluster"
	"github.com/lockstep-log/lockstep/sim/schedule"
)

// shortage lets a machine run out of a resource for a while, as if another process used it. The
// resource is file descriptors, inodes, or the disk space that some file systems need even to
// overwrite data. The node must not stop itself because of the shortage. Nodes that die during the
// shortage must be able to start.
func shortage() Scenario {
	const name = "shortage"
	return Scenario{
		Name:  name,
		About: "machines run out of file descriptors, inodes or room to overwrite for a while; no node stops, and killed ones can start",
		Schedule: func(seed uint64) cluster.Schedule {
			s, draw := storageSchedule(name, seed)
			s.Unreplicated = pick(draw, 0, 1)
			s.Engine.MaxOpenFiles = pick(draw, 0, 4)
			for at := drawNs(draw, 2*time.Second, 3*time.Second); at < s.DurationNs-int64(5*time.Second); at += drawNs(draw, 3*time.Second, 6*time.Second) {
				f := drawShortage(&s, draw, at)[0]
				s.Faults = append(s.Faults, f)
				if draw.Chance(1, 2) {
					s.Faults = append(s.Faults, killDuringWrite(draw, at+draw.Between(0, f.ForNs), anyNode(&s, draw)))
				}
			}
			return s
		},
		Check: checkReached(name, "storage/shortage-waited|damage/no-space"),
	}
}

func drawShortage(s *cluster.Schedule, draw *sim.Rand, at int64) []cluster.Fault {
	f := drawTarget(s, draw, cluster.Fault{AtNs: at, ForNs: drawNs(draw, 300*time.Millisecond, 5*time.Second), Kind: cluster.Shortage})
	f.Of = pick(draw, schedule.OfDescriptors, schedule.OfInodes, schedule.OfCopies, schedule.OfCopies)
	return []cluster.Fault{f}
}

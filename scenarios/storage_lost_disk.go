package scenarios

import (
	"time"

	"github.com/lockstep-log/lockstep/sim/cluster"
	"github.com/lockstep-log/lockstep/sim/schedule"
)

// lostDisk replaces a node's disk with an empty one. When all faults are healed at the end of the
// run, the empty disk is formatted. Then all replicas of the node are replaced under new ids, and
// get their data from the other nodes.
func lostDisk() Scenario {
	const name = "lost-disk"
	return Scenario{
		Name:  name,
		About: "a disk is lost; the node is formatted again, and its replicas are replaced under new ids",
		Schedule: func(seed uint64) cluster.Schedule {
			s, draw := storageSchedule(name, seed)
			s.DurationNs = int64(12 * time.Second)
			s.Partitions = 1 + draw.Pick(3)
			at := drawNs(draw, 4*time.Second, 6*time.Second)
			s.Faults = []cluster.Fault{{AtNs: at, ForNs: drawNs(draw, 500*time.Millisecond, 3*time.Second), Kind: cluster.LostDisk, Nodes: anyNode(&s, draw)}}
			if draw.Chance(1, 2) {
				s.Faults = append(s.Faults, cluster.Fault{
					AtNs: at + drawNs(draw, 500*time.Millisecond, 4*time.Second), ForNs: drawNs(draw, 100*time.Millisecond, time.Second),
					Kind: pick(draw, cluster.Crash, cluster.PowerLoss), Role: schedule.RoleLeader, Mode: "any",
				})
			}
			return s
		},
		Check: checkReached(name, "damage/disk-lost", "storage/replica-replaced-after-lost-disk"),
	}
}

package scenarios

import (
	"time"

	"github.com/lockstep-log/lockstep/sim/cluster"
	"github.com/lockstep-log/lockstep/sim/schedule"
)

// fullDisk fills the leader's disk. If records do not fit, the leader must refuse them before it
// writes any part of them. It must then transfer its leadership. When there is room again, it must
// continue without a restart.
func fullDisk() Scenario {
	const name = "full-disk"
	return Scenario{
		Name:  name,
		About: "the leader's disk is full: it hands over, and continues without a restart once there is room",
		Schedule: func(seed uint64) cluster.Schedule {
			s, draw := storageSchedule(name, seed)
			at := drawNs(draw, 4*time.Second, 5*time.Second)
			s.Faults = []cluster.Fault{
				{AtNs: at, ForNs: drawNs(draw, 4*time.Second, 5*time.Second), Kind: cluster.FullDisk, Role: schedule.RoleLeader},
			}
			at += drawNs(draw, 7*time.Second, 8*time.Second)
			second := cluster.Fault{AtNs: at, ForNs: drawNs(draw, 3*time.Second, 4*time.Second), Kind: cluster.FullDisk, Role: schedule.RoleLeader}
			if draw.Chance(1, 3) {
				second.Role = schedule.RoleAll // the disks of all nodes are full
			}
			s.Faults = append(s.Faults, second)
			return s
		},
		Check: checkReached(name, "damage/no-space", "storage/disk-full-transferred", "storage/disk-full-recovered"),
	}
}

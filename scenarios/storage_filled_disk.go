package scenarios

import (
	"time"

	"github.com/lockstep-log/lockstep/sim/cluster"
	"github.com/lockstep-log/lockstep/sim/schedule"
)

// filledDisk gives the nodes such small disks that their own logs fill them again and again. There
// is room again only when clients delete records. Meanwhile nodes die, and must be able to start
// although their disks are full.
func filledDisk() Scenario {
	const name = "filled-disk"
	return Scenario{
		Name:  name,
		About: "the logs fill the disks, and only deleted records make room, while nodes die and restart",
		Schedule: func(seed uint64) cluster.Schedule {
			s, draw := storageSchedule(name, seed)
			s.DurationNs = int64(40 * time.Second)
			s.Partitions = pick(draw, 1, 2)
			s.Unreplicated = pick(draw, 0, 1)
			s.Workload.ProducesPerMinute, s.Workload.ValueBytes, s.Workload.DeletesPerMinute = 3000, 700, 220
			s.Workload.FetchesPerMinute, s.Workload.DeadlineNs = 2400, int64(time.Second)
			small := cluster.Fault{ForNs: s.DurationNs, Kind: cluster.FullDisk, Role: schedule.RoleAll, Bytes: draw.Between(130<<10, 160<<10)}
			if draw.Chance(1, 3) {
				small.Role, small.Nodes = "", anyNode(&s, draw)
			}
			s.Faults = append(s.Faults, small)
			for at := drawNs(draw, 12*time.Second, 20*time.Second); at < s.DurationNs-int64(time.Second); at += drawNs(draw, time.Second, 6*time.Second) {
				s.Faults = append(s.Faults, killDuringWrite(draw, at, anyNode(&s, draw)))
			}
			s.Disk.StrictRoom = draw.Chance(1, 2)
			if draw.Chance(1, 2) {
				// For a while, another program takes every byte that becomes free, from a moment in a checkpoint on.
				at := drawNs(draw, 4*time.Second, 25*time.Second)
				restarts := restartsOfOneNode(&s, draw, at, at+int64(6*time.Second))
				first := &restarts[0]
				*first = cluster.Fault{
					AtNs: at, ForNs: first.ForNs, Kind: cluster.Crash, Nodes: first.Nodes,
					On: schedule.OnCall, Where: "rename copy of checkpoint", Nth: 1,
				}
				taken := *first
				taken.Kind = cluster.FullDisk
				taken.ForNs = int64(12 * time.Second)
				s.Faults = append(append(s.Faults, taken), restarts...)
			}
			return s
		},
		// This does not check that a full disk gets room again, because the run may end, or the node
		// may restart, before that happens. TestFilledDisksAreFreed checks it over several runs.
		Check: checkReached(name, "damage/no-space"),
	}
}

package scenarios

import (
	"time"

	"github.com/lockstep-log/lockstep/sim"
	"github.com/lockstep-log/lockstep/sim/cluster"
	"github.com/lockstep-log/lockstep/sim/schedule"
)

// offersInTurn moves the leadership back and forth between two nodes while the third node fetches a
// snapshot. One of the two leaders has a slow disk, so its newest checkpoint contains segments that
// the other leader has already deleted. A file can therefore be missing in one snapshot and be part
// of the next one again.
func offersInTurn() Scenario {
	const name = "offers-in-turn"
	return Scenario{
		Name:  name,
		About: "a follower fetches a snapshot slowly while two nodes lead in turn, whose snapshots contain different files",
		Extra: true,
		Schedule: func(seed uint64) cluster.Schedule {
			s, draw := storageSchedule(name, seed)
			s.DurationNs = int64(40 * time.Second)
			s.Engine.SegmentBytes, s.Engine.StageSyncBytes = 4<<10, pick(draw, int64(1<<10), 16<<10)
			// This limit is so high that only the trimming of a log causes a checkpoint.
			s.Engine.CheckpointBytes = 64 << 20
			s.Engine.RetentionBytes = pick(draw, int64(32<<10), 64<<10)
			s.Engine.ShipBytesPerSecond = pick(draw, int64(12<<10), 24<<10)
			behind := anyNode(&s, draw)
			slow := []uint64{1 + (behind[0]+draw.Below(2))%uint64(s.Nodes)}
			for at := int64(2 * time.Second); at < s.DurationNs-int64(12*time.Second); at += int64(2 * time.Second) {
				at = takeTurns(&s, draw, at, behind, slow)
			}
			return s
		},
		Check: checkReached(name, "storage/snapshot-installed"),
	}
}

// takeTurns cuts off the node `behind` until it needs a snapshot. While this node fetches one, the
// other two lead in turn. takeTurns returns the time at which this round ends.
func takeTurns(s *cluster.Schedule, draw *sim.Rand, at int64, behind, slow []uint64) int64 {
	cut := drawNs(draw, 3*time.Second, 5*time.Second)
	healed := at + cut
	s.Faults = append(s.Faults,
		cluster.Fault{AtNs: at, ForNs: cut, Kind: cluster.Partition, Nodes: behind},
		cluster.Fault{
			AtNs: healed - int64(200*time.Millisecond), ForNs: int64(4 * time.Second),
			Kind: cluster.SlowDisk, LatencyNs: drawNs(draw, 60*time.Millisecond, 200*time.Millisecond), Nodes: slow,
		})
	for at = healed; at < healed+int64(4*time.Second); at += drawNs(draw, 200*time.Millisecond, time.Second) {
		s.Faults = append(s.Faults, cluster.Fault{AtNs: at, Kind: cluster.TransferLeader, Role: schedule.RoleISRFollower, Group: 1})
	}
	return at
}

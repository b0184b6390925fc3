package scenarios

import (
	"time"

	"github.com/lockstep-log/lockstep/checker"
	"github.com/lockstep-log/lockstep/sim"
	"github.com/lockstep-log/lockstep/sim/cluster"
	"github.com/lockstep-log/lockstep/sim/schedule"
)

// retention is a scenario in which the logs are limited by size, by time, or by both. Clients also
// delete the oldest records, so slow readers ask for records below the log start offset. Some clients
// send batches with wrong timestamps. One node is away for so long that the logs of the other nodes
// then start after the end of its own log. It therefore needs a snapshot. The oldest segments of the
// snapshot may be deleted while the node fetches them. Meanwhile leaders change, sometimes before a
// deletion is committed.
func retention() Scenario {
	const name = "retention"
	return Scenario{
		Name:  name,
		About: "the oldest records are deleted by size, by time and by request, while clients read them and a follower gets snapshots",
		Schedule: func(seed uint64) cluster.Schedule {
			s, draw := storageSchedule(name, seed)
			s.DurationNs = int64(25 * time.Second)
			s.Partitions = pick(draw, 1, 1, 2)
			s.Heal = pick(draw, schedule.HealAll, schedule.HealQuorum)
			bound := draw.Pick(3)
			if bound != 0 {
				s.Engine.RetentionBytes = pick(draw, int64(32<<10), 64<<10)
			}
			if bound != 1 {
				s.Engine.RetentionNs = drawNs(draw, time.Second, 3*time.Second)
			}
			s.Engine.ShipBytesPerSecond = pick(draw, int64(32<<10), 64<<10)
			s.Workload.FetchBytes = 1 << 10
			s.Workload.DeletesPerMinute = 40
			s.Workload.CarelessPPM = pick(draw, uint64(0), 300_000)
			s.Faults = append(awayForLong(&s, draw), faultsWhileTrimming(&s, draw)...)
			more := sim.NewRand(seed, "retention.services", 0)
			drawServices(&s, more)
			if more.Chance(1, 4) {
				// All clocks jump, so nobody can know the right time. For a day, no record may be deleted that
				// would be too young by either time. If the clocks were an hour behind, a node that starts
				// later would refuse all records.
				at := drawNs(more, 8*time.Second, 20*time.Second)
				ahead := drawNs(more, 11*time.Second, 24*time.Hour)
				s.Faults = append(s.Faults, cluster.Fault{
					AtNs: at, Kind: cluster.WallJump, Role: schedule.RoleAll,
					LatencyNs: pick(more, ahead, -drawNs(more, 11*time.Second, 50*time.Minute)),
				})
				if more.Chance(1, 2) { // all nodes are down at that moment, or restart soon after it
					s.Faults = append(s.Faults, cluster.Fault{
						AtNs: at + drawNs(more, -time.Second, time.Second), ForNs: int64(time.Second),
						Kind: pick(more, cluster.Crash, cluster.Stop, cluster.PowerLoss),
						Role: schedule.RoleAll, Mode: "any",
					})
				}
			}
			return s
		},
		Check: func(r *cluster.Result) []checker.Violation {
			v := verdict{scenario: name}
			// In a rare run, the clients leave nothing for the limits of size and age to delete. So a test looks
			// for those deletions in several runs.
			v.reached(r, "storage/trimmed", "storage/follower-below-start-snapshot",
				"client/fetch-below-start", "client/delete-records-applied")
			v.converged(r)
			return v.found
		},
	}
}

// awayForLong returns a fault that keeps a node away for so long that it needs a snapshot: the logs
// of the other nodes then start after the end of its own log.
func awayForLong(s *cluster.Schedule, draw *sim.Rand) []cluster.Fault {
	return []cluster.Fault{{
		AtNs: drawNs(draw, 2*time.Second, 4*time.Second), ForNs: drawNs(draw, 9*time.Second, 11*time.Second),
		Kind: pick(draw, cluster.Crash, cluster.Partition, cluster.PowerLoss), Nodes: anyNode(s, draw), Mode: "any",
	}}
}

// faultsWhileTrimming returns four faults. Two strike leaders, which decide what is deleted, and
// two strike followers, which carry out the deletion. The faults are short, because another node
// may be away at the same time.
func faultsWhileTrimming(s *cluster.Schedule, draw *sim.Rand) []cluster.Fault {
	var faults []cluster.Fault
	for i, role := range []string{schedule.RoleLeader, schedule.RoleFollower, schedule.RoleLeader, schedule.RoleFollower} {
		f := cluster.Fault{
			AtNs: int64(5*time.Second)*int64(i) + drawNs(draw, 2*time.Second, 6*time.Second), ForNs: drawNs(draw, 200*time.Millisecond, time.Second),
			Kind: pick(draw, cluster.Crash, cluster.PowerLoss, cluster.Pause, cluster.Partition, cluster.SlowDisk), Role: role, Mode: "any",
			Group: 1 + draw.Below(uint64(s.Partitions)), LatencyNs: drawNs(draw, 5*time.Millisecond, 50*time.Millisecond),
		}
		if f.Kind == cluster.PowerLoss && draw.Chance(1, 2) {
			f.On, f.DelayNs = schedule.OnWrite, draw.Between(0, s.Disk.SyncNs)
		}
		faults = append(faults, f)
	}
	return faults
}

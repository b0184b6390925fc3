package scenarios

import (
	"time"

	"github.com/lockstep-log/lockstep/sim"
	"github.com/lockstep-log/lockstep/sim/cluster"
	"github.com/lockstep-log/lockstep/sim/schedule"
)

// unprovenLeader tests reads from a leader that has not committed anything in its term. The old
// leader dies after it has sent its last entries to only one follower. This follower is elected,
// and is cut off before it can commit the entries. Clients that read from it must not get these
// entries, because the next leader may not have them.
func unprovenLeader() Scenario {
	return Scenario{
		Name:  "unproven-leader",
		About: "a leader is cut off before it commits anything in its term; it must not have served entries that only it has",
		Schedule: func(seed uint64) cluster.Schedule {
			s := cluster.Defaults(seed)
			s.Scenario = "unproven-leader"
			s.Nodes, s.Replication, s.MinISR = 5, 5, 1
			s.DurationNs = int64(52 * time.Second)
			s.Workload = schedule.WorkloadSpec{
				Clients: 20, ProducesPerMinute: 4800, FetchesPerMinute: 9600, ValueBytes: 32,
				AttemptTimeoutNs: int64(100 * time.Millisecond), DeadlineNs: int64(5 * time.Second),
			}
			draw := sim.NewRand(seed, "unproven-leader", 0)
			hidesCommits := seed%2 == 0
			for at := 3 * time.Second; at < 46*time.Second; at += draw.Duration(6*time.Second, 7*time.Second) {
				if hidesCommits && at > 25*time.Second {
					hideCommits(&s, at)
					continue
				}
				after := func(d time.Duration) int64 { return int64(at + d) }
				s.Faults = append(s.Faults,
					cluster.Fault{AtNs: after(0), ForNs: int64(250 * time.Millisecond), Kind: cluster.Partition, Role: schedule.RoleLeader, Count: 2},
					cluster.Fault{AtNs: after(200 * time.Millisecond), ForNs: int64(3 * time.Second), Kind: cluster.Crash, Role: schedule.RoleLeader},
					cluster.Fault{
						AtNs: after(251 * time.Millisecond), ForNs: int64(3 * time.Second), Kind: cluster.SlowDisk, Role: schedule.RoleShortestLog, Count: 3,
						LatencyNs: int64(draw.Duration(200*time.Millisecond, 300*time.Millisecond)),
					},
					// The follower first writes its vote, and soon after that the first entry of its term.
					cluster.Fault{
						AtNs: after(251 * time.Millisecond), On: schedule.OnWrite, Nth: 3, ForNs: int64(2500 * time.Millisecond),
						Kind: cluster.Partition, Role: schedule.RoleLongestLog,
					},
				)
			}
			return s
		},
		Check: checkReached("unproven-leader", "replication/suffix-truncated"),
	}
}

// hideCommits lets a leader acknowledge records although its followers do not hear that these are committed. Until the
// next leader has committed an entry, it must not list offsets, because it would leave these records out.
func hideCommits(s *cluster.Schedule, at time.Duration) {
	const lasts = int64(3 * time.Second)
	s.Workload.ListsPerMinute = 4800
	s.Faults = append(s.Faults,
		cluster.Fault{AtNs: int64(at), ForNs: lasts, Kind: cluster.SlowDisk, Role: schedule.RoleAll, LatencyNs: int64(15 * time.Millisecond)},
		cluster.Fault{AtNs: int64(at + 200*time.Millisecond), ForNs: lasts, Kind: cluster.OneWay, Role: schedule.RoleLeader},
	)
}

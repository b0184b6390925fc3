package scenarios

import (
	"time"

	"github.com/lockstep-log/lockstep/sim"
	"github.com/lockstep-log/lockstep/sim/cluster"
	"github.com/lockstep-log/lockstep/sim/schedule"
)

// delayedTransfer delays the message with which a leader transfers its leadership. Until the
// message arrives, the old leader normally continues to lead. When the message arrives, the
// receiver stands for election at once, even if the voters have promised the old leader a lease.
// From then on, the old leader receives nothing from the other nodes for a while, so it does not
// notice that it was replaced. But clients still send it reads, and the old leader must not return
// stale data.
func delayedTransfer() Scenario {
	return Scenario{
		Name:  "delayed-transfer",
		About: "a leader hands over, but the message arrives late, and the leader does not learn that it was replaced: no read is stale",
		Schedule: func(seed uint64) cluster.Schedule {
			s := cluster.Defaults(seed)
			s.Scenario = "delayed-transfer"
			s.DurationNs = int64(35 * time.Second)
			s.Engine.LeaseNs = int64(100 * time.Millisecond)
			s.Workload = schedule.WorkloadSpec{
				Clients: 20, ProducesPerMinute: 6000, ListsPerMinute: 12_000, ValueBytes: 32,
				AttemptTimeoutNs: int64(20 * time.Millisecond), DeadlineNs: int64(5 * time.Second),
			}
			draw := sim.NewRand(seed, "delayed-transfer", 0)
			for at := 2 * time.Second; at < 32*time.Second; at += draw.Duration(2*time.Second, 3*time.Second) {
				late := draw.Duration(50*time.Millisecond, 800*time.Millisecond)
				s.Faults = append(s.Faults,
					cluster.Fault{AtNs: int64(at), ForNs: int64(late), Kind: cluster.Clog, Direction: schedule.DirectionIn, Role: schedule.RoleISRFollower},
					cluster.Fault{AtNs: int64(at), Kind: cluster.TransferLeader, Role: schedule.RoleISRFollower},
					cluster.Fault{AtNs: int64(at + late), ForNs: int64(400 * time.Millisecond), Kind: cluster.OneWay, Direction: schedule.DirectionIn, Role: schedule.RoleLeader},
				)
			}
			return s
		},
		Check: checkReached("delayed-transfer", "lease/read-served", "election/handed-over", "election/two-leaders"),
	}
}

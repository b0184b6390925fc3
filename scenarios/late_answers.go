package scenarios

import (
	"time"

	"github.com/lockstep-log/lockstep/sim"
	"github.com/lockstep-log/lockstep/sim/cluster"
	"github.com/lockstep-log/lockstep/sim/schedule"
)

// lateAnswers delays the messages of followers to their leader until another leader has been
// elected, and then delivers all of them at once. The clock of the old leader is slow, so the old
// leader has not noticed that messages were missing. The old leader is allowed to use a late
// message as confirmation only for reads that it received before the message was sent.
func lateAnswers() Scenario {
	return Scenario{
		Name:  "late-answers",
		About: "messages of followers reach their leader after it was replaced; they must not confirm later reads",
		Schedule: func(seed uint64) cluster.Schedule {
			s := cluster.Defaults(seed)
			s.Scenario = "late-answers"
			s.DurationNs = int64(28 * time.Second)
			s.Workload = schedule.WorkloadSpec{
				Clients: 60, ProducesPerMinute: 480, ListsPerMinute: 1800, ValueBytes: 32,
				AttemptTimeoutNs: int64(800 * time.Millisecond), DeadlineNs: int64(5 * time.Second),
			}
			draw := sim.NewRand(seed, "late-answers", 0)
			for at := 3 * time.Second; at < 24*time.Second; at += draw.Duration(4*time.Second, 5*time.Second) {
				late := int64(draw.Duration(1200*time.Millisecond, 1500*time.Millisecond))
				s.Faults = append(s.Faults,
					cluster.Fault{AtNs: int64(at - time.Second), ForNs: int64(3 * time.Second), Kind: cluster.Drift, DriftPPM: -500_000, Role: schedule.RoleLeader},
					cluster.Fault{AtNs: int64(at), ForNs: late, Kind: cluster.Clog, Direction: schedule.DirectionIn, Role: schedule.RoleLeader},
					cluster.Fault{AtNs: int64(at + 150*time.Millisecond), ForNs: late, Kind: cluster.OneWay, Direction: schedule.DirectionOut, Role: schedule.RoleLeader},
				)
			}
			return s
		},
		Check: checkReached("late-answers", "election/two-leaders"),
	}
}

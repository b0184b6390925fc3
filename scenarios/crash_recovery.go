package scenarios

import (
	"time"

	"github.com/lockstep-log/lockstep/checker"
	"github.com/lockstep-log/lockstep/sim"
	"github.com/lockstep-log/lockstep/sim/cluster"
	"github.com/lockstep-log/lockstep/sim/schedule"
	"github.com/lockstep-log/lockstep/sim/timeline"
)

// crashRecovery ends processes by crashes and power losses. Some of them are ended again while they
// recover. Each node must keep its log, and must have the same data as the other nodes at the end.
func crashRecovery() Scenario {
	return Scenario{
		Name:  "crash-recovery",
		About: "killed nodes return with their data and become equal to the others",
		Schedule: func(seed uint64) cluster.Schedule {
			s := cluster.Defaults(seed)
			s.Scenario = "crash-recovery"
			s.DurationNs = int64(30 * time.Second)
			draw := sim.NewRand(seed, "crash-recovery", 0)
			at := time.Duration(0)
			for range 4 {
				at += draw.Duration(3*time.Second, 6*time.Second)
				f := cluster.Fault{
					AtNs: int64(at), ForNs: draw.Between(int64(200*time.Millisecond), int64(3*time.Second)),
					Kind: []string{cluster.Crash, cluster.PowerLoss}[draw.Pick(2)], Nodes: []uint64{1 + uint64(draw.Pick(3))},
				}
				if draw.Chance(1, 2) {
					f.On, f.DelayNs = schedule.OnWrite, draw.Between(0, int64(500*time.Microsecond))
				}
				s.Faults = append(s.Faults, f)
				if draw.Chance(1, 3) {
					again := f
					again.On, again.DelayNs = schedule.OnStart, draw.Between(0, int64(5*time.Millisecond))
					s.Faults = append(s.Faults, again)
				}
			}
			return s
		},
		Check: checkRecovery,
	}
}

func checkRecovery(r *cluster.Result) []checker.Violation {
	v := verdict{scenario: "crash-recovery"}
	kills := marks(r, timeline.MarkFault)
	if len(kills) == 0 {
		v.fail(0, "no node was killed")
	}
	for _, kill := range kills {
		node := kill.Nodes[0]
		if _, back := first(r, kill.AtNs, func(m timeline.Mark) bool { return m.Kind == timeline.MarkServes && m.Node == node }); !back {
			v.fail(kill.AtNs, "node %d never served again after it was killed", node)
		}
		found, recovered := first(r, kill.AtNs, func(m timeline.Mark) bool { return m.Kind == timeline.MarkRecovered && m.Node == node })
		if recovered && found.Term == 0 {
			v.fail(found.AtNs, "node %d came back with an empty log", node)
		}
	}
	v.converged(r)
	return v.found
}

package scenarios

import (
	"time"

	"github.com/lockstep-log/lockstep/checker"
	"github.com/lockstep-log/lockstep/sim"
	"github.com/lockstep-log/lockstep/sim/cluster"
	"github.com/lockstep-log/lockstep/sim/schedule"
	"github.com/lockstep-log/lockstep/sim/timeline"
)

// stalledLeader stalls the leader's disk, but not the leader's process. The leader continues to
// send heartbeats, so the followers do not replace it. It must transfer its leadership by itself.
func stalledLeader() Scenario {
	const stallNs = int64(300 * time.Millisecond)
	return Scenario{
		Name:  "stalled-leader",
		About: "the leader's disk stalls; the leader gives up its lease and hands over, and clients continue with another node",
		Schedule: func(seed uint64) cluster.Schedule {
			s := cluster.Defaults(seed)
			s.Scenario = "stalled-leader"
			s.DurationNs = int64(30 * time.Second)
			s.Engine.LeaseNs, s.Engine.StallNs = int64(100*time.Millisecond), stallNs
			s.Workload.ProducesPerMinute, s.Workload.ListsPerMinute = 2400, 600
			s.Workload.AttemptTimeoutNs = int64(500 * time.Millisecond)
			draw := sim.NewRand(seed, "stalled-leader", 0)
			for at := 3 * time.Second; at < 25*time.Second; at += draw.Duration(5*time.Second, 7*time.Second) {
				s.Faults = append(s.Faults, cluster.Fault{
					AtNs: int64(at), ForNs: draw.Between(int64(2*time.Second), int64(4*time.Second)), Kind: cluster.StallDisk, Role: schedule.RoleLeader,
				})
			}
			return s
		},
		Check: func(r *cluster.Result) []checker.Violation {
			v := verdict{scenario: "stalled-leader"}
			v.reached(r, "lease/revoked-on-stall", "election/handed-over")
			for _, stall := range marks(r, timeline.MarkFault) {
				next, elected := first(r, stall.AtNs, func(m timeline.Mark) bool { return m.Kind == timeline.MarkLeader })
				if limit := stallNs + int64(time.Second); !elected || next.AtNs-stall.AtNs > limit {
					v.fail(stall.AtNs, "nobody took over within %v from node %d, whose disk hung", time.Duration(limit), stall.Nodes[0])
				}
			}
			v.converged(r)
			return v.found
		},
	}
}

package scenarios

import (
	"time"

	"github.com/lockstep-log/lockstep/sim"
	"github.com/lockstep-log/lockstep/sim/cluster"
	"github.com/lockstep-log/lockstep/sim/schedule"
)

// lonelyCandidate asks a follower to take over the leadership while none of the follower's messages
// reach the other nodes. The follower votes for itself in a new term, but the other nodes stay in
// the old term. When the messages of the follower arrive again, it has a higher term than the
// leader. It must nevertheless become a working member again.
func lonelyCandidate() Scenario {
	return Scenario{
		Name:  "lonely-candidate",
		About: "a follower is asked to lead while its messages are lost; with a higher term than its leader, it must still return to the group",
		Schedule: func(seed uint64) cluster.Schedule {
			s := cluster.Defaults(seed)
			s.Scenario = "lonely-candidate"
			s.DurationNs = int64(15 * time.Second)
			draw := sim.NewRand(seed, "lonely-candidate", 0)
			for _, at := range []time.Duration{4 * time.Second, 8 * time.Second, 13 * time.Second} {
				told := cluster.Fault{AtNs: int64(at + draw.Duration(0, time.Second)), Kind: cluster.TransferLeader, Role: schedule.RoleISRFollower}
				// Both faults strike the same node, because they have the same time and role.
				unheard := told
				unheard.Kind, unheard.Direction, unheard.ForNs = cluster.OneWay, schedule.DirectionOut, drawNs(draw, 100*time.Millisecond, 450*time.Millisecond)
				s.Faults = append(s.Faults, unheard, told)
			}
			return s
		},
		Check: checkReached("lonely-candidate", "election/handed-over"),
	}
}

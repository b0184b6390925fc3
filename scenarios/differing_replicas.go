package scenarios

import (
	"time"

	"github.com/lockstep-log/lockstep/sim"
	"github.com/lockstep-log/lockstep/sim/cluster"
)

// differingReplicas is unnoticedSnapshot in the forms in which a difference is hardest to notice.
func differingReplicas() Scenario {
	const name = "differing-replicas"
	return Scenario{
		Name:  name,
		About: "a replica with other records returns to an idle group, or needs a snapshot; the log stops until an operator chooses a replica",
		Schedule: func(seed uint64) cluster.Schedule {
			s, draw := unnoticedSnapshot().Schedule(seed), sim.NewRand(seed, name, 0)
			s.Scenario = name
			away := &s.Faults[len(s.Faults)-1]
			if draw.Chance(1, 2) { // nothing is produced after its return
				s.DurationNs = away.AtNs + drawNs(draw, 2*time.Second, 6*time.Second)
				away.ForNs = s.DurationNs - away.AtNs
			}
			if draw.Chance(1, 2) { // the leader's journal does not reach back to where the logs part
				s.Engine.JournalFileBytes, s.Engine.JournalRetainBytes = 16<<10, 32<<10
			}
			return s
		},
		Check: checkReached(name, "damage/old-copy-believed"),
	}
}

package scenarios

import (
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/lockstep-log/lockstep/checker"
	"github.com/lockstep-log/lockstep/sim"
	"github.com/lockstep-log/lockstep/sim/cluster"
	"github.com/lockstep-log/lockstep/sim/schedule"
	"github.com/lockstep-log/lockstep/sim/timeline"
)

// wrongClock moves the wall clocks of a minority of the nodes forward or back by more than an hour,
// while logs delete old records. The nodes with wrong clocks must use the time of the other nodes,
// so that no young record is deleted or refused.
func wrongClock() Scenario {
	const name = "wrong-clock"
	return Scenario{
		Name:  name,
		About: "wall clocks of a minority jump by an hour to a day: no young record is deleted or refused, and other nodes take over as leaders",
		Schedule: func(seed uint64) cluster.Schedule {
			s, draw := storageSchedule(name, seed)
			s.DurationNs = int64(50 * time.Second)
			s.Nodes = pick(draw, 3, 3, 5)
			s.Replication, s.MinISR = s.Nodes, 2
			s.Partitions = pick(draw, 1, 2)
			s.Unreplicated = draw.Pick(2)
			s.Engine.RetentionNs = drawNs(draw, 5*time.Second, 10*time.Second)
			s.Clock.WallSpreadNs = int64(pick(draw, 0, time.Second))
			at := drawNs(draw, 2*time.Second, 10*time.Second)
			for range (s.Nodes - 1) / 2 {
				s.Faults = append(s.Faults, cluster.Fault{
					AtNs: at, Kind: cluster.WallJump, Role: pick(draw, schedule.RoleLeader, schedule.RoleLeader, schedule.RoleFollower),
					Group: 1 + draw.Below(uint64(s.Partitions)), LatencyNs: wrongBy(draw),
				})
				at += drawNs(draw, 3*time.Second, 8*time.Second)
			}
			if sim.NewRand(seed, "wrong-clock.restarts", 0).Chance(1, 3) {
				s.Faults = append(s.Faults, wrongClockFirst(&s, draw, at)...)
			}
			s.Faults = append(s.Faults, cluster.Fault{
				AtNs: at + drawNs(draw, time.Second, 10*time.Second), ForNs: drawNs(draw, 100*time.Millisecond, 2*time.Second),
				Kind: pick(draw, cluster.Crash, cluster.Stop, cluster.Partition, cluster.PowerLoss), Mode: "any",
				Role: pick(draw, schedule.RoleLeader, schedule.RoleFollower), Group: 1 + draw.Below(uint64(s.Partitions)),
			})
			return s
		},
		Check: func(r *cluster.Result) []checker.Violation {
			v := verdict{scenario: name}
			v.reached(r, "process/clock-alone", "storage/trimmed-by-time")
			v.ledByRightClocks(r)
			v.converged(r)
			return v.found
		},
	}
}

// wrongClockFirst restarts all nodes, and some of them later than the others. So a node may learn a wrong clock before
// the right ones.
func wrongClockFirst(s *cluster.Schedule, draw *sim.Rand, at int64) (faults []cluster.Fault) {
	for node := range uint64(s.Nodes) {
		faults = append(faults, cluster.Fault{
			AtNs: at, ForNs: drawNs(draw, time.Second, 6*time.Second), Kind: cluster.Stop, Nodes: []uint64{node + 1},
		})
	}
	return faults
}

// ledByRightClocks adds a violation if a node with a wrong clock leads a replicated partition at
// the end.
func (v *verdict) ledByRightClocks(r *cluster.Result) {
	wrong := map[uint64]bool{}
	for _, m := range marks(r, timeline.MarkFault) {
		if strings.Contains(m.Text, "wall clock") {
			for _, node := range m.Nodes {
				wrong[node] = true
			}
		}
	}
	leaders := map[uint64]timeline.Mark{}
	for _, m := range marks(r, timeline.MarkLeader) {
		leaders[m.Group] = m
	}
	for _, group := range slices.Sorted(maps.Keys(leaders)) {
		if m := leaders[group]; wrong[m.Node] {
			v.fail(m.AtNs, "group %d is led by node %d in the end, whose clock is wrong", group, m.Node)
		}
	}
}

package scenarios

import (
	"time"

	"github.com/lockstep-log/lockstep/checker"
	"github.com/lockstep-log/lockstep/sim"
	"github.com/lockstep-log/lockstep/sim/cluster"
	"github.com/lockstep-log/lockstep/sim/schedule"
	"github.com/lockstep-log/lockstep/sim/timeline"
)

// hastyChanges tests that a leader commits a change of the members before it begins the next one. A
// partition on nodes 1, 2 and 3 gets additional replicas on nodes 4 and 5. The leader promotes one
// of these replicas to a voter, but stalled disks prevent the commit of this change. Then node 4 or
// 5 is paused. If the paused node has the promoted replica, a leader that does not wait for the
// commit would promote the other new replica next. After that, the paused node continues and the
// disks work again, but two of the nodes 1, 2 and 3 receive nothing.
//
// If both promotions were in progress, there could now be two majorities without a common member.
// For example, nodes 1, 4 and 5 are a majority of five voters, and nodes 2 and 3 are a majority of
// the old three (D. Ongaro, "bug in single-server membership changes", raft-dev, 2015).
//
// In half of the seeds the leader dies after the first promotion. The new leader must not begin the
// second promotion either, because it has not committed an entry of its term.
func hastyChanges() Scenario {
	const name = "hasty-changes"
	return Scenario{
		Name:  name,
		About: "a change of the members cannot be committed; neither the leader nor its successor may begin another one",
		Schedule: func(seed uint64) cluster.Schedule {
			draw := sim.NewRand(seed, name, 0)
			s := cluster.Defaults(seed)
			s.Scenario, s.Managed, s.Heal = name, true, schedule.HealAll
			s.Nodes, s.Partitions, s.Replication, s.MinISR = 5, 1, 3, 1
			s.DurationNs, s.HealNs = int64(14*time.Second), int64(10*time.Second)
			s.Network = schedule.Network{BaseNs: drawNs(draw, 2*time.Millisecond, 4*time.Millisecond)}
			s.Disk = schedule.Disk{WriteNs: int64(20 * time.Microsecond), SyncNs: int64(time.Millisecond)}
			s.Workload.Clients, s.Workload.ProducesPerMinute, s.Workload.FetchesPerMinute = 10, 1200, 60
			s.Faults = []cluster.Fault{{AtNs: int64(8 * time.Second), ForNs: int64(time.Minute), Kind: cluster.Reassign, Nodes: []uint64{1, 2, 3, 4, 5}}}
			if draw.Chance(1, 2) {
				s.Faults = append(s.Faults, oneHastyLeader(draw)...)
			} else {
				s.Faults = append(s.Faults, twoHastyLeaders(draw)...)
			}
			return s
		},
		Check: func(r *cluster.Result) []checker.Violation {
			return append(checkReached(name, "cluster/reassigned")(r), checkPromotionWaits(name, r)...)
		},
	}
}

// checkPromotionWaits fails if a new replica has its vote before the disks stall, because the run then tests nothing.
func checkPromotionWaits(name string, r *cluster.Result) []checker.Violation {
	const partition = 2 // its group
	v := verdict{scenario: name}
	faults := marks(r, timeline.MarkFault) // the reassignment is the first
	for _, m := range marks(r, timeline.MarkISR) {
		if len(faults) > 1 && m.Group == partition && len(m.Nodes) > 3 && m.AtNs < faults[1].AtNs {
			v.fail(m.AtNs, "a new replica was promoted before the disks stalled; the scenario's faults must begin earlier")
		}
	}
	return v.found
}

// afterReassign returns a fault. The parameter `after` is the time from the reassignment to the
// beginning of the fault. The new replicas become learners 0.2 s after the reassignment, and the
// first one is promoted 0.5 s later.
func afterReassign(after, lasts time.Duration, kind string, nodes ...uint64) cluster.Fault {
	return cluster.Fault{AtNs: int64(8*time.Second + after), ForNs: int64(lasts), Kind: kind, Nodes: nodes}
}

// oneHastyLeader returns the faults for the case in which node 1 remains the leader.
func oneHastyLeader(draw *sim.Rand) []cluster.Fault {
	unheard := afterReassign(1950*time.Millisecond, 3*time.Second, cluster.OneWay, 2, 3)
	unheard.Direction = schedule.DirectionIn
	return []cluster.Fault{
		afterReassign(400*time.Millisecond, 1600*time.Millisecond, cluster.StallDisk, 2, 3),
		afterReassign(750*time.Millisecond, 950*time.Millisecond, cluster.Pause, pick(draw, uint64(4), 5)),
		unheard,
	}
}

// twoHastyLeaders returns the faults for the case in which node 1 crashes before the first
// promotion is committed. Node 2 has this promotion in its log and becomes the leader. The disks
// stall again as soon as node 2 has its votes, so it cannot commit anything.
func twoHastyLeaders(draw *sim.Rand) []cluster.Fault {
	elected := afterReassign(851*time.Millisecond, 950*time.Millisecond, cluster.StallDisk, 2, 3)
	elected.On, elected.Nth = schedule.OnSync, int(draw.Between(4, 5))
	unheard := afterReassign(1700*time.Millisecond, 3*time.Second, cluster.OneWay, 1, 3)
	unheard.Direction = schedule.DirectionIn
	return []cluster.Fault{
		afterReassign(400*time.Millisecond, 450*time.Millisecond, cluster.StallDisk, 2, 3),
		afterReassign(750*time.Millisecond, 950*time.Millisecond, cluster.Pause, pick(draw, uint64(4), 5)),
		afterReassign(800*time.Millisecond, 1050*time.Millisecond, cluster.Crash, 1),
		elected, unheard,
	}
}

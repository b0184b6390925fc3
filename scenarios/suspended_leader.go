package scenarios

import (
	"time"

	"github.com/lockstep-log/lockstep/checker"
	"github.com/lockstep-log/lockstep/sim"
	"github.com/lockstep-log/lockstep/sim/cluster"
	"github.com/lockstep-log/lockstep/sim/schedule"
)

// suspendedLeader suspends the leader's machine, as a cloud may do with a virtual machine: the
// process stops, and so does its clock. Meanwhile another leader is elected. When the machine
// continues, its clock shows that no time has passed, and for a moment it cannot reach the other
// nodes. Clients that do not know the new leader yet have sent requests to the old one. It must not
// answer them with stale data.
func suspendedLeader() Scenario {
	const name = "suspended-leader"
	return Scenario{
		Name:     name,
		About:    "the leader's machine and its clock are suspended until another leader is elected; when it continues, it serves no stale read",
		Schedule: func(seed uint64) cluster.Schedule { return suspendSchedule(name, seed) },
		Check: func(r *cluster.Result) []checker.Violation {
			v := verdict{scenario: name}
			v.reached(r, "process/leader-suspended", "election/two-leaders")
			v.converged(r)
			return v.found
		},
	}
}

// suspendedLeaderWithLeases is like suspendedLeader, but with leases. The leader's clock stands still
// while its machine is suspended, so the leader does not notice that its lease has ended. It then
// answers with stale data, and the oracle must detect this.
func suspendedLeaderWithLeases() Scenario {
	const name = "suspended-leader-leases"
	return Scenario{
		Name:        name,
		About:       "like suspended-leader, with leases, which need a clock that never stops: there must be stale reads, and linearizability must report them",
		MustViolate: checker.Linearizability,
		Schedule: func(seed uint64) cluster.Schedule {
			s := suspendSchedule(name, seed)
			s.Engine.LeaseNs = int64(100 * time.Millisecond)
			return s
		},
	}
}

// suspendSchedule returns a schedule that suspends the leader several times. It has many clients that
// send few requests each. So when a suspended leader continues, most clients do not know the new
// leader yet.
func suspendSchedule(name string, seed uint64) cluster.Schedule {
	s := cluster.Defaults(seed)
	s.Scenario = name
	s.DurationNs = int64(30 * time.Second)
	s.Workload = schedule.WorkloadSpec{
		Clients: 100, ProducesPerMinute: 1200, ListsPerMinute: 1200, ValueBytes: 32,
		AttemptTimeoutNs: int64(500 * time.Millisecond), DeadlineNs: int64(5 * time.Second),
	}
	draw := sim.NewRand(seed, "suspended-leader", 0)
	for at := 2 * time.Second; at < 26*time.Second; at += draw.Duration(5*time.Second, 6*time.Second) {
		s.Faults = append(s.Faults, suspend(draw, int64(at), drawNs(draw, 2*time.Second, 3*time.Second), 1)...)
	}
	return s
}

// suspend suspends the machine of a group's leader together with its clock. The connections to the
// other nodes return some time after the machine continues.
func suspend(draw *sim.Rand, atNs, forNs int64, group uint64) []cluster.Fault {
	f := cluster.Fault{AtNs: atNs, ForNs: forNs, Role: schedule.RoleLeader, Group: group}
	cut, pause, freeze := f, f, f
	cut.Kind, cut.ForNs = cluster.Partition, forNs+drawNs(draw, 50*time.Millisecond, time.Second)
	pause.Kind, freeze.Kind = cluster.Pause, cluster.Freeze
	return []cluster.Fault{cut, freeze, pause}
}

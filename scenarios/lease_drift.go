package scenarios

import (
	"time"

	"github.com/lockstep-log/lockstep/checker"
	"github.com/lockstep-log/lockstep/sim"
	"github.com/lockstep-log/lockstep/sim/cluster"
	"github.com/lockstep-log/lockstep/sim/schedule"
)

// leasesUnderDrift lets clocks drift as far as leases allow, in the worst combination. The leader's
// clock is slow, so that its lease lasts long. The followers' clocks are fast, so that their
// promise not to elect another leader expires early. Then the leader loses its connections to the
// followers, but clients still reach it. The followers elect a new leader as soon as their promises
// allow it.
func leasesUnderDrift() Scenario {
	return Scenario{
		Name:  "lease-drift",
		About: "clocks drift as far as leases allow, and a leader is replaced as soon as its lease may end: no read is stale",
		Schedule: func(seed uint64) cluster.Schedule {
			return driftSchedule("lease-drift", seed, worstDriftPPM)
		},
		Check: checkReached("lease-drift", "lease/read-served", "election/two-leaders"),
	}
}

// leasesBeyondDrift is like leasesUnderDrift, but the clocks drift more than the leases allow. This
// must cause stale reads, and the oracle must report them. So the scenario proves that the oracle
// detects stale reads.
func leasesBeyondDrift() Scenario {
	return Scenario{
		Name:        "lease-beyond-drift",
		About:       "like lease-drift, with clocks that drift more than the leases allow: there must be stale reads, and linearizability must report them",
		MustViolate: checker.Linearizability,
		Schedule: func(seed uint64) cluster.Schedule {
			return driftSchedule("lease-beyond-drift", seed, 1000)
		},
	}
}

// worstDriftPPM is how much slower the leader's clock runs, and how much faster the followers'
// clocks run.
const worstDriftPPM = int64(400_000)

func driftSchedule(name string, seed uint64, allowedPPM int64) cluster.Schedule {
	s := cluster.Defaults(seed)
	s.Scenario = name
	s.DurationNs = int64(16 * time.Second)
	s.Clock.DriftPPM = 0
	s.Engine.LeaseNs, s.Engine.LeaseDriftPPM = int64(100*time.Millisecond), allowedPPM
	s.Workload = schedule.WorkloadSpec{
		Clients: 20, ProducesPerMinute: 12_000, ListsPerMinute: 12_000, ValueBytes: 32,
		AttemptTimeoutNs: int64(20 * time.Millisecond), DeadlineNs: int64(5 * time.Second),
	}
	draw := sim.NewRand(seed, "lease-drift", 0)
	for at := 2 * time.Second; at < 13*time.Second; at += draw.Duration(2500*time.Millisecond, 3500*time.Millisecond) {
		drift := cluster.Fault{AtNs: int64(at), ForNs: int64(1500 * time.Millisecond), Kind: cluster.Drift}
		slow, fast := drift, drift
		slow.Role, slow.DriftPPM = schedule.RoleLeader, -worstDriftPPM
		fast.Role, fast.Count, fast.DriftPPM = schedule.RoleFollower, 2, worstDriftPPM
		closed := int64(at + draw.Duration(900*time.Millisecond, time.Second))
		s.Faults = append(s.Faults, slow, fast,
			cluster.Fault{AtNs: closed, Kind: cluster.Reset, Role: schedule.RoleLeader},
			cluster.Fault{AtNs: closed + int64(time.Millisecond), ForNs: int64(500 * time.Millisecond), Kind: cluster.Partition, Role: schedule.RoleLeader},
		)
	}
	return s
}

package scenarios

import (
	"slices"
	"time"

	"github.com/lockstep-log/lockstep/sim"
	"github.com/lockstep-log/lockstep/sim/cluster"
	"github.com/lockstep-log/lockstep/sim/schedule"
)

var membersDrill = drill{
	name:  "drill-members",
	about: "moves of replicas overlap and are cancelled, while leaders change and processes end",
	hard:  []string{"cluster/reassignment-cancelled", "cluster/learner-promoted-under-fault", "storage/leader-changed-in-joint"},
	press: func(s *cluster.Schedule, draw *sim.Rand) {
		threeReplicas(s, pick(draw, 4, 5, 5), pick(draw, 1, 1, 2))
		s.Managed = true
		s.Heal = schedule.HealAll // see manage
		s.Joiners = draw.Pick(2)
		s.Limits["LostEvery"] = int64(200 * time.Millisecond)
		s.Faults = drawJoin(s, draw, drawNs(draw, 0, 2*time.Second))
		for _, at := range spread(draw, 6) {
			move := drawReassign(s, draw, at)[0]
			move.ForNs = drawNs(draw, 400*time.Millisecond, 4*time.Second)
			other := mishapAtCall(draw, at, anyNode(s, draw))
			if draw.Chance(2, 3) { // the leader falls right after it has proposed or applied a change of the members
				other = dethrone(draw, at, move.Group)
				if other.Kind != cluster.TransferLeader {
					other.On = schedule.OnRare
					other.Nth = 1 + draw.Pick(3)
				}
			}
			later := dethrone(draw, at+drawNs(draw, 0, time.Second), move.Group)
			if later.Kind != cluster.TransferLeader {
				later.On = schedule.OnJoint
				later.ForNs /= 3
			}
			s.Faults = append(s.Faults, move, other, later)
		}
	},
}

var electionDrill = drill{
	name:  "drill-elections",
	about: "leaders with leases are cut off, paused and replaced all the time, while clients read and clocks drift",
	hard:  []string{"lease/read-served", "election/two-leaders", "election/two-candidates|election/pre-vote-failed", "election/inherited-entries"},
	press: func(s *cluster.Schedule, draw *sim.Rand) {
		s.Partitions = pick(draw, 1, 1, 2)
		s.Clock.DriftPPM = min(s.Clock.DriftPPM, 50_000)
		s.Disk.SyncNs = min(s.Disk.SyncNs, int64(time.Millisecond)) // see drawForgottenPromise
		s.Engine.LeaseNs = int64(pick(draw, 50*time.Millisecond, 100*time.Millisecond))
		w := &s.Workload
		w.Clients = 10
		w.ProducesPerMinute = 1800
		w.ListsPerMinute = 1800
		w.LinearizablePPM = 700_000
		w.ValueBytes = 16
		w.AttemptTimeoutNs = int64(pick(draw, 100*time.Millisecond, 500*time.Millisecond))
		for _, at := range spread(draw, 8) {
			faults := pick(draw, drawReplacedLeader, drawMuteLeader, forgetPromise, drawTransfer, drawShape, drawFlap, drawPartition, drawClog)(s, draw, at)
			for i := range faults {
				faults[i].ForNs = min(faults[i].ForNs, drawNs(draw, 800*time.Millisecond, 1500*time.Millisecond))
			}
			s.Faults = append(s.Faults, faults...)
		}
	},
}

var groupDrill = drill{
	name:  "drill-groups",
	about: "consumer groups rebalance and transactions end, while their coordinators change all the time",
	hard:  []string{"coordinator/inherited-members", "coordinator/inherited-transaction"},
	press: func(s *cluster.Schedule, draw *sim.Rand) {
		const joining = int64(2500 * time.Millisecond) // see aimTransactions
		base := transactions().Schedule(s.Seed)
		threeReplicas(s, 3, base.Partitions)
		s.Managed = true
		s.DurationNs += joining
		s.Engine = base.Engine
		s.Engine.RestartNs = int64(100 * time.Millisecond)
		s.Workload = base.Workload
		s.Workload.GroupActsPerMinute = 240
		drawConsumerGroups(&s.Workload, draw)
		s.Workload.ConsumerProtocolGroups = draw.Pick(s.Workload.ConsumerGroups + 1)
		for _, at := range spread(draw, 10) {
			f := dethrone(draw, joining+at, 0)
			f.Role = ""
			f.Nodes = anyNode(s, draw)
			if slices.Contains([]string{cluster.TransferLeader, cluster.PowerLoss}, f.Kind) {
				f = mishapAtCall(draw, f.AtNs, f.Nodes)
			}
			s.Faults = append(s.Faults, f)
		}
	},
}

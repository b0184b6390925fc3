package scenarios

import (
	"time"

	"github.com/lockstep-log/lockstep/sim"
	"github.com/lockstep-log/lockstep/sim/cluster"
	"github.com/lockstep-log/lockstep/sim/schedule"
)

var operatorDrill = drill{
	name:  "drill-operator",
	about: "an operator tries any command and each procedure of the manual, among crashes, damage and lost disks",
	hard:  []string{"cluster/reassigned", "cluster/topic-grown"},
	press: func(s *cluster.Schedule, draw *sim.Rand) {
		usual := cluster.Defaults(s.Seed)
		usual.Scenario = s.Scenario
		*s = usual
		s.Managed = sim.NewRand(s.Seed, "managed", 0).Chance(7, 8)
		s.Operator = true
		s.Nodes = pick(draw, 2, 3, 3, 3, 4, 5, 5)
		s.Replication = 1 // the operator chooses its topics itself
		s.MinISR = 1
		if s.Managed {
			s.Joiners = 9
		}
		s.DurationNs = int64(2 * drillLoad)
		s.Workload = schedule.WorkloadSpec{Clients: 1, ProducesPerMinute: 1500, ValueBytes: 200}
		// Only the clocks order two recoveries from the same state, and this operator needs no more than a second for
		// one.
		s.Clock.WallSpreadNs = int64(100 * time.Millisecond)
		e := &s.Engine
		e.RestartNs = int64(100 * time.Millisecond)
		e.JournalFileBytes = 64 << 10
		e.MaxBatchBytes = 8 << 10
		e.SegmentBytes = pick[int64](draw, 2<<10, 16<<10)
		e.CheckpointBytes = pick[int64](draw, 1<<10, 1<<10, 16<<10)
		e.LogTailBytes = pick(draw, 1<<10, 16<<10)
		e.IdleNs = int64(pick(draw, 0, 300*time.Millisecond, 300*time.Millisecond))
		e.ScrubBytesPerSecond = pick[int64](draw, 0, 0, 1<<20) // a real scrub is an hour away
		for range draw.Pick(6) {
			s.Faults = append(s.Faults, anyMember(s, draw, cluster.Fault{
				Kind:  pick(draw, cluster.Crash, cluster.PowerLoss, cluster.Stop, cluster.Pause, cluster.Partition),
				ForNs: drawNs(draw, 20*time.Millisecond, 3*time.Second), Count: pick(draw, 1, 1, 2),
			}))
		}
		lose := cluster.LoseNode
		if !s.Managed {
			lose = cluster.LostDisk // a new machine takes the place of a lost one
		}
		rot := func(area string) cluster.Fault { return cluster.Fault{Kind: cluster.Rot, Area: area} }
		for range draw.Pick(6) {
			s.Faults = append(s.Faults, anyMember(s, draw, pick(draw,
				rot(schedule.AreaSegment), rot(schedule.AreaSegment),
				rot(schedule.AreaSegment), rot(schedule.AreaSegment),
				rot(schedule.AreaJournal), rot(schedule.AreaCheckpoint),
				cluster.Fault{Kind: cluster.LostDisk}, cluster.Fault{Kind: cluster.LostDisk},
				cluster.Fault{Kind: lose},
			)))
		}
	},
}

// anyMember lets a fault strike at any time, and any nodes that the cluster has then.
func anyMember(s *cluster.Schedule, draw *sim.Rand, f cluster.Fault) cluster.Fault {
	f.AtNs = draw.Between(int64(time.Second), s.DurationNs-int64(time.Second))
	f.Role = schedule.RoleFollower
	return f
}

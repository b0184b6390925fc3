package scenarios

import (
	"time"

	"github.com/lockstep-log/lockstep/sim"
	"github.com/lockstep-log/lockstep/sim/cluster"
	"github.com/lockstep-log/lockstep/sim/schedule"
)

// followerReads has busy readers in the rack of each node. One follower is cut off or has a stalled disk for much
// longer than it may keep its readers. Other faults strike at random, and old records are deleted.
func followerReads() Scenario {
	const name = "follower-reads"
	return Scenario{
		Name:  name,
		About: "clients read from the followers in their racks, which lag, are cut off, lose files and leave",
		Schedule: func(seed uint64) cluster.Schedule {
			s, draw := storageSchedule(name, seed)
			s.Managed, s.Partitions = draw.Chance(1, 2), pick(draw, 1, 2)
			if s.Managed {
				s.Nodes, s.Replication = pick(draw, 3, 4), 3
			}
			w := &s.Workload
			w.KafkaClients, w.FollowerReads, w.LinearizablePPM, w.FromStartPPM = w.Clients, true, 0, 20_000
			w.ProducesPerMinute, w.FetchesPerMinute, w.DeletesPerMinute, w.ValueBytes = 600, 2400, pick(draw, int64(0), 30), 100
			drawIdle(&s.Engine, draw)
			s.Faults = drawFaults(&s, append(compactionFaults(draw), family{name: "pause", onPPM: 300_000, draw: drawPause}), seed)
			s.Faults = append(s.Faults, cluster.Fault{
				AtNs: drawNs(draw, 2*time.Second, 8*time.Second), ForNs: int64(8 * time.Second),
				Kind: pick(draw, cluster.Partition, cluster.StallDisk), Role: schedule.RoleFollower,
			})
			scrubIfDamaged(&s)
			return s
		},
	}
}

// drawFollowerReads lets the Kafka clients read from followers in a third of the schedules that have some.
func drawFollowerReads(s *cluster.Schedule, seed uint64) {
	w := &s.Workload
	reads := w.KafkaClients > 0 && w.FetchesPerMinute > 0 || w.ConsumerGroups > 0 || w.TransactionalIDs > 0
	w.FollowerReads = reads && s.Replication > 1 && sim.NewRand(seed, "mixed.follower-reads", 0).Chance(1, 3)
}

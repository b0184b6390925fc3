package scenarios

import (
	"time"

	"github.com/lockstep-log/lockstep/sim/cluster"
	"github.com/lockstep-log/lockstep/sim/schedule"
)

// rotInJournal damages a node's journal, which may destroy entries that the node has acknowledged.
// If the node finds the damage when it starts, it must fence every replica that has damaged
// batches. A fenced replica stays out of service until the leader has replaced it with a replica
// that has a new id. Meanwhile, leaders change. If the scrub of a running node finds the damage,
// the node still has the data in memory. The node then writes a checkpoint and frees the damaged
// file.
func rotInJournal() Scenario {
	const name = "rot-in-journal"
	return Scenario{
		Name:  name,
		About: "a journal rots; replicas that may have lost entries are fenced and replaced under new ids, while leaders change",
		Schedule: func(seed uint64) cluster.Schedule {
			s, draw := storageSchedule(name, seed)
			s.DurationNs = int64(22 * time.Second)
			s.Partitions = 1 + draw.Pick(2)
			s.Engine.JournalFileBytes, s.Engine.CheckpointBytes = 64<<10, 64<<10
			s.Engine.JournalRetainBytes = 128 << 10
			s.Engine.ScrubBytesPerSecond = pick(draw, int64(256<<10), 1<<20)
			node := anyNode(&s, draw)
			at := drawNs(draw, 4*time.Second, 6*time.Second)
			down := drawNs(draw, 50*time.Millisecond, 500*time.Millisecond)
			s.Faults = []cluster.Fault{
				{AtNs: at, Kind: cluster.Rot, Nodes: node, Area: schedule.AreaJournal, Sectors: 24},
				{AtNs: at + 1, ForNs: down, Kind: pick(draw, cluster.Crash, cluster.PowerLoss), Nodes: node, Mode: "any"},
				{
					AtNs: at + down + drawNs(draw, 0, 1500*time.Millisecond), ForNs: drawNs(draw, 200*time.Millisecond, 2*time.Second),
					Kind: pick(draw, cluster.Crash, cluster.PowerLoss, cluster.Partition, cluster.Pause), Role: schedule.RoleLeader, Mode: "any",
				},
				{
					AtNs: at + down + drawNs(draw, 3*time.Second, 5*time.Second), ForNs: drawNs(draw, 50*time.Millisecond, time.Second),
					Kind: pick(draw, cluster.Crash, cluster.PowerLoss), Nodes: node, Mode: "any",
				},
				{AtNs: at + down + drawNs(draw, 7*time.Second, 9*time.Second), Kind: cluster.Rot, Nodes: node, Area: schedule.AreaJournal, Sectors: 24},
			}
			at += drawNs(draw, 12*time.Second, 13*time.Second)
			s.Faults = append(s.Faults,
				cluster.Fault{AtNs: at, Kind: cluster.Rot, Nodes: node, Area: schedule.AreaJournal, Sectors: 24},
				cluster.Fault{AtNs: at + 1, ForNs: down, Kind: pick(draw, cluster.Crash, cluster.PowerLoss), Nodes: node, Mode: "any"})
			if seed%2 == 0 {
				rotUnderTheLeader(&s, node)
			}
			return s
		},
		Check: checkReached(name, "damage/replica-fenced", "storage/replica-replaced-after-rot"),
	}
}

// rotUnderTheLeader makes node the leader, and lets it find damage in entries that it no longer has in memory, when it
// reads them for a follower that returns.
func rotUnderTheLeader(s *cluster.Schedule, node []uint64) {
	const second = int64(time.Second)
	s.Engine.JournalWindowBytes = 4 << 10
	s.Faults = append([]cluster.Fault{
		{AtNs: second / 2, Kind: cluster.TransferLeader, Nodes: node},
		{AtNs: second, ForNs: second, Kind: cluster.Crash, Role: schedule.RoleFollower},
		{AtNs: 2 * second, Kind: cluster.Rot, Nodes: node, Area: schedule.AreaJournal, Sectors: 64},
	}, s.Faults...)
}

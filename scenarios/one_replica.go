package scenarios

import (
	"time"

	"github.com/lockstep-log/lockstep/sim"
	"github.com/lockstep-log/lockstep/sim/cluster"
	"github.com/lockstep-log/lockstep/sim/schedule"
)

// oneReplica tests raft groups with a single member, because some code runs only in such groups.
// For example, a record is acknowledged as soon as its only copy is synced, and the data of a
// command is usually not copied into its log entry. The partitions move from node to node under
// load, get a second and a third replica, and lose these again. Meanwhile nodes die and lose
// unsynced data.
func oneReplica() Scenario {
	const name = "one-replica"
	return Scenario{
		Name:  name,
		About: "partitions with one replica move, get more replicas and lose them under load, while nodes die: nothing acknowledged is lost",
		Schedule: func(seed uint64) cluster.Schedule {
			s, draw := storageSchedule(name, seed)
			s.Managed, s.Heal = true, schedule.HealAll
			s.Partitions, s.Replication, s.MinISR = pick(draw, 1, 2, 3), 1, 1
			s.Engine.JournalFileBytes = pick(draw, int64(16<<10), 256<<10)
			s.Engine.LogTailBytes = pick(draw, 512, 8<<10, 64<<10)
			s.Workload.ValueBytes = pick(draw, 16, 400)
			s.Workload.MaxRecords = pick(draw, 1, 4)
			s.Disk.SyncNs = int64(pick(draw, 200*time.Microsecond, 2*time.Millisecond, 8*time.Millisecond))
			for at := drawNs(draw, time.Second, 3*time.Second); at < s.DurationNs-int64(3*time.Second); at += drawNs(draw, 500*time.Millisecond, 3*time.Second) {
				s.Faults = append(s.Faults, resize(&s, draw, at))
				if draw.Chance(1, 2) {
					s.Faults = append(s.Faults, killDuringWrite(draw, at+drawNs(draw, 0, time.Second), anyNode(&s, draw)))
				}
			}
			return s
		},
		Check: checkReached(name, "cluster/reassigned"),
	}
}

// resize returns a fault that moves a partition to one, two or three nodes. In half of the cases,
// it is one node.
func resize(s *cluster.Schedule, draw *sim.Rand, at int64) cluster.Fault {
	nodes := []uint64{1, 2, 3}
	draw.Shuffle(len(nodes), func(i, k int) { nodes[i], nodes[k] = nodes[k], nodes[i] })
	return cluster.Fault{
		AtNs: at, ForNs: int64(time.Minute), Kind: cluster.Reassign,
		Group: 1 + draw.Below(uint64(s.Partitions)), Nodes: nodes[:pick(draw, 1, 1, 2, 3)],
	}
}

// killDuringWrite ends a process by a crash or a power loss, in the middle of a write or right
// after a sync.
func killDuringWrite(draw *sim.Rand, at int64, node []uint64) cluster.Fault {
	return cluster.Fault{
		AtNs: at, ForNs: drawNs(draw, 20*time.Millisecond, time.Second), Nodes: node,
		Kind: pick(draw, cluster.Crash, cluster.PowerLoss), Mode: pick(draw, "any", "all", "prefix", "subset", "torn"),
		On: pick(draw, schedule.OnWrite, schedule.OnSync), Nth: int(draw.Between(1, 20)),
	}
}

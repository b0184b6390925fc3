package scenarios

import (
	"time"

	"github.com/lockstep-log/lockstep/sim"
	"github.com/lockstep-log/lockstep/sim/cluster"
	"github.com/lockstep-log/lockstep/sim/schedule"
)

// allFull fills all disks at once while transactions are open and consumer groups read. In half of the runs,
// a node restarts again and again meanwhile. The oracles reserve and start-without-room judge the result.
func allFull() Scenario {
	const name = "all-disks-full"
	return Scenario{
		Name:  name,
		About: "all disks are full at once: consumer groups go on, transactions end, and nodes can restart",
		Schedule: func(seed uint64) cluster.Schedule {
			s, draw := storageSchedule(name, seed)
			s.Managed, s.Partitions, s.DurationNs = true, pick(draw, 1, 2), int64(28*time.Second)
			s.Engine.JournalFileBytes, s.Engine.JournalRetainBytes = 1<<20, 2<<20
			w := &s.Workload
			w.Clients, w.ProducesPerMinute, w.FetchesPerMinute, w.ListsPerMinute = 4, 200, 400, 0
			w.DeadlineNs = int64(time.Second)
			w.TransactionalIDs, w.TransactionTimeoutNs = pick(draw, 3, 5), drawNs(draw, 2*time.Second, 4*time.Second)
			drawConsumerGroups(w, draw)
			s.Disk.StrictRoom = true
			at := drawNs(draw, 6*time.Second, 8*time.Second)
			s.Faults = []cluster.Fault{{AtNs: at, ForNs: s.DurationNs - at, Kind: cluster.FullDisk, Role: schedule.RoleAll}}
			if draw.Chance(1, 2) {
				s.Faults = append(s.Faults, restartsOfOneNode(&s, draw, at, at+int64(8*time.Second))...)
			}
			return s
		},
		Check: checkReached(name, "damage/no-space"),
	}
}

// restartsOfOneNode stops or kills a node several times between two moments.
func restartsOfOneNode(s *cluster.Schedule, draw *sim.Rand, from, until int64) (faults []cluster.Fault) {
	node := anyNode(s, draw)
	for at := from; at < until; at += drawNs(draw, 500*time.Millisecond, 2*time.Second) {
		f := killDuringWrite(draw, at, node)
		switch draw.Pick(4) {
		case 0:
			f = cluster.Fault{AtNs: at, ForNs: f.ForNs, Kind: cluster.Stop, Nodes: node}
		case 1:
			f.On = "" // an idle node may not write at all
			f.Nth = 0
		}
		faults = append(faults, f)
	}
	return faults
}

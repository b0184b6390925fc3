package scenarios

import (
	"time"

	"github.com/lockstep-log/lockstep/sim/cluster"
	"github.com/lockstep-log/lockstep/sim/schedule"
)

// unreadableTail kills a node and makes the last sectors that it wrote to its journal unreadable.
// The node cannot know whether they contained acknowledged entries or an incomplete write. It must
// start, but must fence the replicas that may have had entries there. These replicas are replaced
// under new ids.
func unreadableTail() Scenario {
	const name = "unreadable-tail"
	return Scenario{
		Name:  name,
		About: "the end of a journal cannot be read at a start: the node runs, and replicas that may have had entries there are replaced",
		Schedule: func(seed uint64) cluster.Schedule {
			s, draw := storageSchedule(name, seed)
			s.Partitions = 1 + draw.Pick(4)
			s.Engine.JournalFileBytes, s.Engine.CheckpointBytes = 256<<10, 64<<10
			s.Engine.JournalRetainBytes = 512 << 10
			node := anyNode(&s, draw)
			at := drawNs(draw, 4*time.Second, 6*time.Second)
			down := drawNs(draw, 50*time.Millisecond, 500*time.Millisecond)
			s.Faults = []cluster.Fault{
				{AtNs: at, ForNs: down, Kind: cluster.Crash, Nodes: node},
				{AtNs: at + 1, Kind: cluster.BadRead, Nodes: node, Area: schedule.AreaTail, Sectors: 64},
				{
					AtNs: at + down + drawNs(draw, 0, 5*time.Second), ForNs: drawNs(draw, 200*time.Millisecond, 2*time.Second),
					Kind: pick(draw, cluster.Crash, cluster.PowerLoss, cluster.Partition, cluster.Pause), Role: schedule.RoleLeader, Mode: "any",
				},
			}
			// Some seconds later, end the process and damage the end of the journal once more. Usually,
			// the fenced replicas have been replaced by then.
			at += down + drawNs(draw, 6*time.Second, 9*time.Second)
			s.Faults = append(s.Faults,
				cluster.Fault{AtNs: at, ForNs: drawNs(draw, 50*time.Millisecond, time.Second), Kind: pick(draw, cluster.Crash, cluster.PowerLoss), Nodes: node, Mode: "any"},
				cluster.Fault{AtNs: at + 1, Kind: cluster.BadRead, Nodes: node, Area: schedule.AreaTail, Sectors: pick(draw, 1, 2, 64)})
			return s
		},
		Check: checkReached(name, "storage/tail-in-doubt", "damage/replica-fenced", "storage/replica-replaced-after-rot"),
	}
}

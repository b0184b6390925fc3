package scenarios

import (
	"time"

	"github.com/lockstep-log/lockstep/sim/cluster"
	"github.com/lockstep-log/lockstep/sim/schedule"
)

// rotInCheckpoint damages a node's checkpoint several times, and each time the node restarts soon.
// A checkpoint consists of two files with the same bytes. If one of them is damaged, the node must
// write it again. If both are damaged when the node starts, the replica must be replaced under a
// new id.
func rotInCheckpoint() Scenario {
	const name = "rot-in-checkpoint"
	return Scenario{
		Name:  name,
		About: "checkpoints rot; a running or a starting node notices it, and gets a new one",
		Schedule: func(seed uint64) cluster.Schedule {
			s, draw := storageSchedule(name, seed)
			s.Engine.CheckpointBytes = 32 << 10
			s.Engine.ScrubBytesPerSecond = pick(draw, int64(0), 256<<10, 1<<20)
			node := anyNode(&s, draw)
			at := drawNs(draw, 3*time.Second, 4*time.Second)
			for round := range 4 {
				// In the first rounds, restart the node at once, before a new checkpoint replaces
				// the damaged one.
				found := int64(1)
				if round > 1 {
					found = drawNs(draw, 0, time.Second)
				}
				s.Faults = append(s.Faults,
					cluster.Fault{AtNs: at, Kind: cluster.Rot, Nodes: node, Area: schedule.AreaCheckpoint, Sectors: 8},
					cluster.Fault{
						AtNs: at + found, ForNs: drawNs(draw, 50*time.Millisecond, time.Second),
						Kind: pick(draw, cluster.Crash, cluster.PowerLoss), Nodes: node, Mode: "any",
					})
				at += drawNs(draw, 3500*time.Millisecond, 4*time.Second)
			}
			return s
		},
		Check: checkReached(name, "storage/checkpoint-rebuilt|storage/replica-replaced-after-rot"),
	}
}

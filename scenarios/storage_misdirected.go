package scenarios

import (
	"time"

	"github.com/lockstep-log/lockstep/sim/cluster"
	"github.com/lockstep-log/lockstep/sim/schedule"
)

// misdirected makes a disk lose one write, and put the data of another write in the wrong place of
// the file. In both cases the disk reports success. Data in the wrong place has a correct checksum,
// and the node must still notice that it does not belong there.
func misdirected() Scenario {
	const name = "misdirected"
	return Scenario{
		Name:  name,
		About: "writes are lost or written to the wrong place while the disk reports success; the node notices it",
		Schedule: func(seed uint64) cluster.Schedule {
			s, draw := storageSchedule(name, seed)
			s.DurationNs = int64(25 * time.Second)
			s.Engine.ScrubBytesPerSecond = pick(draw, int64(256<<10), 1<<20)
			node := anyNode(&s, draw)
			at := drawNs(draw, 3*time.Second, 5*time.Second)
			kinds := []string{cluster.LostWrite, cluster.MisdirectedWrite}
			draw.Shuffle(len(kinds), func(i, k int) { kinds[i], kinds[k] = kinds[k], kinds[i] })
			for _, kind := range kinds {
				s.Faults = append(s.Faults,
					cluster.Fault{AtNs: at, ForNs: int64(5 * time.Second), Kind: kind, Nodes: node, Area: schedule.AreaSegment, Shift: pick(draw, int64(-4), -1, 1, 3)},
					cluster.Fault{
						AtNs: at + drawNs(draw, 2*time.Second, 4*time.Second), ForNs: drawNs(draw, 50*time.Millisecond, time.Second),
						Kind: pick(draw, cluster.Crash, cluster.PowerLoss), Nodes: node, Mode: "any",
					})
				at += drawNs(draw, 8*time.Second, 9*time.Second)
			}
			return s
		},
		Check: checkReached(name, "storage/stale-write-found", "storage/misdirected-write-found"),
	}
}

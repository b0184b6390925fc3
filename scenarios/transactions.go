package scenarios

import (
	"time"

	"github.com/lockstep-log/lockstep/sim"
	"github.com/lockstep-log/lockstep/sim/cluster"
)

// transactions runs transactional producers that die, pause and are replaced at every step, while coordinators
// and leaders fail and their consumer group rebalances. Segments are small, so that transactions span several
// of them, and in some seeds they are compacted or deleted. In some, a job with a new id for each transaction
// fills a coordinator.
func transactions() Scenario {
	const name = "transactions"
	return Scenario{
		Name:  name,
		About: "transactional producers die, pause and are fenced, while coordinators and leaders fail",
		Schedule: func(seed uint64) cluster.Schedule {
			s, draw := storageSchedule(name, seed)
			s.Managed, s.Nodes, s.Partitions = true, pick(draw, 3, 3, 3, 5), pick(draw, 1, 2, 3)
			s.DurationNs = drawNs(draw, 8*time.Second, pick(draw, 12*time.Second, 12*time.Second, 30*time.Second))
			s.Engine.SegmentBytes, s.Engine.CheckpointBytes = pick(draw, int64(2<<10), 2<<10, 8<<10), pick(draw, int64(2<<10), 8<<10)
			s.Engine.LogTailBytes = pick(draw, 1<<10, 8<<10)
			s.Engine.TransactionalIDExpiryNs = pick(draw, 0, 0, drawNs(draw, 500*time.Millisecond, 4*time.Second))
			w := &s.Workload
			w.Clients, w.ProducesPerMinute, w.FetchesPerMinute, w.ListsPerMinute, w.ValueBytes = 1, 60, 30, 0, 40
			w.TransactionalIDs, w.TransactionTimeoutNs = pick(draw, 2, 3, 5), drawNs(draw, time.Second, 6*time.Second)
			if fresh := sim.NewRand(seed, name+".fresh", 0); fresh.Chance(1, 3) {
				w.FreshIDs, s.Engine.MaxTransactionalIDs = true, pick(fresh, 5, 8, 20)
			}
			switch draw.Pick(4) {
			case 0, 1:
				drawCompaction(&s, draw)
			case 2:
				s.Engine.RetentionBytes = pick(draw, int64(2<<10), 8<<10)
			}
			drawNetwork(&s.Network, draw)
			drawIdle(&s.Engine, draw)
			s.Faults = drawFaults(&s, append(compactionFaults(draw),
				family{name: "pause", onPPM: 500_000, draw: drawPause},
				family{name: "one way", onPPM: 300_000, draw: drawOneWay},
				family{name: "stalled majority", apart: true, onPPM: 150_000, draw: drawStalledMajority},
			), seed)
			scrubIfDamaged(&s)
			drawFollowerReads(&s, seed)
			return s
		},
	}
}

// withTransactions reports whether a seed of "mixed" has a schedule of the scenario "transactions".
func withTransactions(seed uint64) bool {
	return sim.NewRand(seed, "mixed.transactions", 0).Chance(1, 12)
}

package scenarios

import (
	"math"
	"time"

	"github.com/lockstep-log/lockstep/sim"
	"github.com/lockstep-log/lockstep/sim/cluster"
	"github.com/lockstep-log/lockstep/sim/schedule"
)

// retries is a scenario in which answers are lost and leaders are killed. Every client is an
// idempotent producer with up to five batches in flight. After all retries each record must be in
// the log once, and in order.
func retries() Scenario {
	return Scenario{
		Name:  "retries",
		About: "idempotent producers retry after lost answers and failovers; no record is duplicated or out of order",
		Schedule: func(seed uint64) cluster.Schedule {
			s := cluster.Defaults(seed)
			s.Scenario = "retries"
			s.DurationNs = int64(25 * time.Second)
			s.Partitions = 2
			s.Workload.Producers, s.Workload.InFlight = s.Workload.Clients, 5
			s.Workload.ProducesPerMinute, s.Workload.MaxRecords = 2400, 3
			s.Workload.AttemptTimeoutNs = int64(200 * time.Millisecond)
			// The journals are small, so a node that was away gets a snapshot.
			s.Engine.MaxBatchBytes, s.Engine.JournalFileBytes, s.Engine.JournalRetainBytes = 16<<10, 64<<10, 64<<10
			draw := sim.NewRand(seed, "retries", 0)
			drawServices(&s, sim.NewRand(seed, "retries.services", 0))
			drawForgetful(&s, sim.NewRand(seed, "retries.forgetful", 0))
			for at := 5 * time.Second; at < 20*time.Second; at += draw.Duration(4*time.Second, 7*time.Second) {
				// During this fault the disks are so slow that clients give up before they get an
				// answer.
				s.Faults = append(s.Faults, cluster.Fault{
					AtNs: int64(at), ForNs: int64(1500 * time.Millisecond),
					Kind: cluster.SlowDisk, Role: schedule.RoleAll, LatencyNs: int64(150 * time.Millisecond),
				})
			}
			every := []family{{draw: drawCrash}, {draw: drawPowerLoss}, {draw: drawClientCut}, {draw: drawDegrade}, {draw: drawTransfer}, {draw: drawPause}, {draw: drawReset}}
			for at := 2 * time.Second; at < 22*time.Second; at += draw.Duration(500*time.Millisecond, 3*time.Second) {
				s.Faults = append(s.Faults, every[draw.Pick(len(every))].draw(&s, draw, int64(at))...)
			}
			return s
		},
		Check: checkReached("retries", "client/retry-answered-from-window|client/producer-forgotten"),
	}
}

// drawServices draws what clients ask of logs besides storing records: searches by timestamp and by leader
// epoch, and producer ids. It also draws old timestamps, and sequence numbers that soon begin again at 0.
func drawServices(s *cluster.Schedule, draw *sim.Rand) {
	w := &s.Workload
	w.SearchesPerMinute = pick(draw, int64(60), 300, 1200)
	w.AgeNs = int64(pick(draw, 0, 0, time.Second, time.Minute, 5*time.Hour, 10*24*time.Hour))
	w.AssignedIDs = pick(draw, 0, w.Producers/2, w.Producers)
	if draw.Chance(1, 2) {
		w.FirstSequence = math.MaxInt32 - draw.Between(0, 200)
	}
	if s.Engine.RetentionBytes == 0 && !w.Compacted() && draw.Chance(1, 3) {
		s.Engine.SegmentBytes = 1 << 20 // the index for searches by timestamp then has several batches in an entry
	}
}

// drawForgetful makes some seeds managed clusters. In some of the others, logs soon forget producers that come back
// later.
func drawForgetful(s *cluster.Schedule, draw *sim.Rand) {
	switch draw.Pick(4) {
	case 0:
		s.Managed = true
	case 1:
		s.Engine.MaxProducers = draw.Between(1, int64(s.Workload.Producers))
		s.Engine.ProducerExpiryNs = int64(pick(draw, 0, time.Second, 5*time.Second, time.Hour))
	}
}

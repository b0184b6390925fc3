package scenarios

import (
	"slices"
	"strings"
	"time"

	"github.com/lockstep-log/lockstep/sim"
	"github.com/lockstep-log/lockstep/sim/cluster"
	"github.com/lockstep-log/lockstep/sim/schedule"
)

// drawSizes changes a few sizes of a schedule in some seeds, to exercise code that the usual sizes
// never reach. Each change has its own random stream, so that it does not affect the others.
func drawSizes(s *cluster.Schedule, seed uint64) {
	if draw := sim.NewRand(seed, "mixed.few-replicas", 0); draw.Chance(1, 6) {
		s.Replication = pick(draw, 1, 2, 2)
		s.MinISR = 1 + draw.Pick(s.Replication)
	}
	if draw := sim.NewRand(seed, "mixed.forgotten-producers", 0); !s.Managed && s.Workload.Producers > 1 && draw.Chance(1, 3) {
		s.Engine.MaxProducers = 1 + int64(draw.Pick(s.Workload.Producers-1))
		s.Engine.ProducerExpiryNs = int64(pick(draw, 0, 0, time.Second, 5*time.Second))
	}
	if draw := sim.NewRand(seed, "mixed.from-start", 0); draw.Chance(1, 4) {
		// Clients often fetch from the start of a log, while others delete records there. The log keeps
		// few bytes in memory, so nearly all of these fetches read from the disk.
		s.Workload.FromStartPPM = pick(draw, uint64(100_000), 500_000)
		s.Workload.DeletesPerMinute = max(s.Workload.DeletesPerMinute, pick(draw, int64(60), 240))
		s.Engine.LogTailBytes = 1 << 10
	}
	if sim.NewRand(seed, "mixed.impatient", 0).Chance(1, 6) {
		s.Workload.AttemptTimeoutNs = min(s.Workload.AttemptTimeoutNs, int64(time.Second)/2)
		s.Workload.DeadlineNs = s.Workload.AttemptTimeoutNs // there is hardly time for a second attempt
	}
	if draw := sim.NewRand(seed, "mixed.small-messages", 0); draw.Chance(1, 5) {
		// A message to a follower has at least one entry. With these limits it seldom has more, so a
		// follower that was away needs many messages to catch up.
		s.Engine.FrameBytes = pick(draw, 256, 1<<10)
	}
}

// drawLimits gives half of the clusters up to 16 unusual limits, such as a single message in flight.
func drawLimits(s *cluster.Schedule, draw *sim.Rand) {
	if !draw.Chance(1, 2) {
		return
	}
	limits := slices.DeleteFunc(schedule.Limits(), isFrequent)
	for range 1 << draw.Pick(5) {
		l := pick(draw, limits...)
		if value := pick(draw, l.Values...); suits(l.Name, value, s) {
			if s.Limits == nil {
				s.Limits = map[string]int64{}
			}
			s.Limits[l.Name] = value
		}
	}
	if all := s.Limits["Ship.ServeQueue"]; all > 0 && s.Limits["Ship.PeerQueue"] > all {
		s.Limits["Ship.PeerQueue"] = all // one peer cannot have more than the whole queue
	}
}

// frequentLimits are drawn more often than the others, each from its own random stream. With their defaults, no run
// would purge a journal, share heartbeats or fill the produce window.
var frequentLimits = []frequentLimit{
	{"Journal.PurgeAfter", "mixed.purges", 6},
	{"Idle.ShareFrom", "mixed.shared-heartbeats", 3},
	{"ProduceWindowBytes", "mixed.produce-window", 4},
}

type frequentLimit struct {
	name, stream string
	oneIn        uint64
}

func drawFrequentLimits(s *cluster.Schedule, seed uint64) {
	limits := schedule.Limits()
	for _, f := range frequentLimits {
		draw := sim.NewRand(seed, f.stream, 0)
		if !draw.Chance(1, f.oneIn) {
			continue
		}
		if s.Limits == nil {
			s.Limits = map[string]int64{}
		}
		i := slices.IndexFunc(limits, func(l schedule.Limit) bool { return l.Name == f.name })
		s.Limits[f.name] = pick(draw, limits[i].Values...)
	}
}

func isFrequent(l schedule.Limit) bool {
	return slices.ContainsFunc(frequentLimits, func(f frequentLimit) bool { return f.name == l.Name })
}

// suits reports whether nodes can take a load in spite of a low limit. They rightly refuse large batches if they may hold
// only a few bytes, and the snapshot of a long log if it is larger than they may fetch.
func suits(limit string, value int64, s *cluster.Schedule) bool {
	w := &s.Workload
	if w.ValueBytes >= largeValue {
		return !strings.HasSuffix(limit, "Bytes")
	}
	return limit != stageLimit ||
		(w.MaxBurst == 0 && w.LargePPM == 0 && (bytesPerLog(s)+stockBytes(s))*int64(w.MaxRecords) < value)
}

// stageLimit is the name of the limit on the size of a snapshot.
const stageLimit = "Ship.StageBytes"

// stockBytes estimates what the stock producers write. They may all choose the same partition.
func stockBytes(s *cluster.Schedule) int64 {
	w := &s.Workload
	batches := int64(w.StockProducers) * schedule.StockPerMinute * (s.DurationNs / int64(time.Second)) / 60
	return batches * int64(w.ValueBytes+batchOverhead)
}

// drawTopicSettings gives the topics of some managed clusters settings that Kafka's clients can give.
func drawTopicSettings(s *cluster.Schedule, draw *sim.Rand) {
	if !s.Managed || !draw.Chance(1, 2) {
		return
	}
	s.TopicSettings = map[string]string{}
	for _, one := range schedule.TopicSettings() {
		if draw.Chance(1, 2) {
			s.TopicSettings[one.Name] = pick(draw, one.Values...)
		}
	}
}

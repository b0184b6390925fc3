package scenarios

import (
	"cmp"
	"slices"
	"time"

	"github.com/lockstep-log/lockstep/sim"
	"github.com/lockstep-log/lockstep/sim/cluster"
	"github.com/lockstep-log/lockstep/sim/schedule"
)

// mixed is the default scenario. Half of its seeds have a little of everything, and the others do one thing and do
// it hard.
func mixed() Scenario {
	return Scenario{
		Name:  "mixed",
		About: "random topology, settings and load under random, overlapping faults of all kinds",
		Schedule: func(seed uint64) cluster.Schedule {
			var s cluster.Schedule
			if draw := sim.NewRand(seed, "mixed.focus", 0); withTransactions(seed) {
				s = transactions().Schedule(seed)
				s.Scenario, s.Workload.MaxRecords = "mixed", cluster.Defaults(seed).Workload.MaxRecords
			} else if withPartialFaults(seed) {
				s = partialFaults().Schedule(seed)
				s.Scenario = "mixed"
			} else if draw.Chance(1, 2) {
				s = focus(seed, draw)
			} else {
				s = everything(seed)
			}
			if draw := sim.NewRand(seed, "mixed.commands", 0); draw.Chance(1, 8) {
				s.Workload.CommandsPerMinute = pick(draw, int64(60), 600, 2400)
			}
			drawTempo(&s, sim.NewRand(seed, "mixed.tempo", 0))
			drawBursts(&s, sim.NewRand(seed, "mixed.bursts", 0))
			drawLimits(&s, sim.NewRand(seed, "mixed.limits", 0))
			drawFrequentLimits(&s, seed)
			drawPlacement(&s, seed)
			drawTopicSettings(&s, sim.NewRand(seed, "mixed.topic-settings", 0))
			drawAmbushes(&s, sim.NewRand(seed, "mixed.ambushes", 0))
			drawEnd(&s, sim.NewRand(seed, "mixed.end", 0))
			drawChores(&s, sim.NewRand(seed, "mixed.chores", 0))
			mostlyManaged(&s)
			drawStockProducers(&s, sim.NewRand(seed, "mixed.stock", 0))
			aim(&s, sim.NewRand(seed, "mixed.aim", 0))
			drawFollowerReads(&s, seed)
			if withPlaces(seed) {
				drawPlaces(&s, sim.NewRand(seed, "mixed.places", 0))
			}
			chooseLosses(&s, sim.NewRand(seed, "mixed.losses", 0))
			s.Disk.SlowRemovalNs = int64(pick(sim.NewRand(seed, "mixed.removals", 0), 0, 0, 0, 20*time.Millisecond))
			drawRaisedMinISR(&s, sim.NewRand(seed, "mixed.min-isr", 0))
			drawTightDisks(&s, sim.NewRand(seed, "mixed.tight", 0))
			drawCounters(&s, sim.NewRand(seed, "mixed.counters", 0))
			s.Disk.StrictRoom = sim.NewRand(seed, "mixed.room", 0).Chance(1, 2)
			return s
		},
	}
}

// chooseLosses lets the power losses of some runs take one thing and leave the rest, which a random loss rarely does.
func chooseLosses(s *cluster.Schedule, draw *sim.Rand) {
	if !draw.Chance(1, 4) {
		return
	}
	for i := range s.Faults {
		if f := &s.Faults[i]; f.Kind == cluster.PowerLoss {
			f.Mode = pick(draw, "bytes", "names", "write-end", "write-start")
		}
	}
}

// everything draws the cluster, the load and the faults at random.
func everything(seed uint64) cluster.Schedule {
	s := drawAll("mixed", seed)
	if sim.NewRand(seed, "mixed.managed", 0).Chance(2, 5) {
		manage(&s, seed)
	}
	drawSizes(&s, seed)
	drawKafkaClients(&s.Workload, sim.NewRand(seed, "mixed.kafka", 0))
	if draw := sim.NewRand(seed, "mixed.compaction", 0); s.Managed && draw.Chance(1, 2) {
		drawCompaction(&s, draw)
	}
	if draw := sim.NewRand(seed, "mixed.groups", 0); s.Managed && draw.Chance(1, 3) {
		drawConsumerGroups(&s.Workload, draw)
		s.Workload.ConsumerProtocolGroups = draw.Pick(s.Workload.ConsumerGroups + 1)
	}
	if draw := sim.NewRand(seed, "mixed.services", 0); draw.Chance(1, 2) {
		drawServices(&s, draw)
	}
	drawMixed(&s, seed)
	return s
}

// drawMixed draws the faults of a schedule. All other parts of the schedule must be set already.
func drawMixed(s *cluster.Schedule, seed uint64) {
	s.Faults = drawFaults(s, slices.Concat(families, rareFamilies), seed)
	scrubIfDamaged(s)
	disableUnsafeLeases(s)
	keepMostClocksRight(s)
}

// drawAll draws everything except the faults.
func drawAll(name string, seed uint64) cluster.Schedule {
	s := cluster.Defaults(seed)
	s.Scenario = name
	drawTopology(&s, sim.NewRand(seed, "mixed.topology", 0))
	if draw := sim.NewRand(seed, "mixed.even", 0); draw.Chance(1, 10) { // half of such a cluster is no majority
		s.Nodes, s.Replication = 4, pick(draw, 3, 4)
		s.MinISR = min(s.MinISR, 3)
	}
	drawNetwork(&s.Network, sim.NewRand(seed, "mixed.network", 0))
	drawDisk(&s.Disk, sim.NewRand(seed, "mixed.disk", 0))
	drawEngine(&s.Engine, sim.NewRand(seed, "mixed.engine", 0))
	drawWorkload(&s.Workload, sim.NewRand(seed, "mixed.workload", 0))
	drawBounds(&s, sim.NewRand(seed, "mixed.bounds", 0))
	drawLeases(&s.Engine, sim.NewRand(seed, "mixed.leases", 0))
	drawIdle(&s.Engine, sim.NewRand(seed, "mixed.idle", 0))
	drawProducers(&s.Workload, sim.NewRand(seed, "mixed.producers", 0))
	if draw := sim.NewRand(seed, "mixed.careless", 0); draw.Chance(1, 3) {
		s.Workload.CarelessPPM = pick(draw, uint64(20_000), 200_000)
	}
	if draw := sim.NewRand(seed, "mixed.drift", 0); draw.Chance(1, 4) {
		s.Clock.DriftPPM = pick(draw, int64(5_000), 50_000, 100_000)
	}
	if sim.NewRand(seed, "mixed.heal", 0).Chance(3, 5) {
		s.Heal = schedule.HealQuorum
	}
	if sim.NewRand(seed, "mixed.unreplicated", 0).Chance(1, 4) {
		s.Unreplicated = 1
	}
	return s
}

// scrubIfDamaged turns on the scrub if faults damage disks. The scrub reads all files of a node to
// verify them. Nothing else reads some of these files, so only the scrub can find damage to them
// and start the repair.
func scrubIfDamaged(s *cluster.Schedule) {
	if slices.ContainsFunc(s.Faults, func(f cluster.Fault) bool { return schedule.KindOf(f.Kind).Damages }) {
		s.Engine.ScrubBytesPerSecond = 1 << 20
	}
}

// disableUnsafeLeases turns leases off if a clock may stand still or drift more than leases allow.
// Otherwise there could be stale reads without a bug in the engine.
func disableUnsafeLeases(s *cluster.Schedule) {
	worst := s.Clock.DriftPPM
	for i := range s.Faults {
		switch f := &s.Faults[i]; f.Kind {
		case cluster.Freeze:
			s.Engine.LeaseNs = 0
		case cluster.Drift:
			// If several drifts strike the same node at once, they add up.
			worst += max(f.DriftPPM, -f.DriftPPM)
		}
	}
	if worst > s.Engine.LeaseDriftPPM {
		s.Engine.LeaseNs = 0
	}
}

func pick[T any](draw *sim.Rand, from ...T) T { return from[draw.Pick(len(from))] }

func drawTopology(s *cluster.Schedule, draw *sim.Rand) {
	s.Nodes = pick(draw, 3, 3, 5)
	s.Partitions = pick(draw, 1, 1, 2, 4)
	s.Replication = s.Nodes
	if s.Nodes == 5 {
		s.Replication = pick(draw, 3, 5)
	}
	s.MinISR = 1 + draw.Pick(s.Replication)
	if s.MinISR == s.Replication && draw.Chance(1, 2) {
		// If acknowledgements need all replicas, every fault stops the writes. So for half of the seeds
		// with this setting, let a majority of the replicas be enough.
		s.MinISR = s.Replication/2 + 1
	}
	s.DurationNs = drawDuration(draw)
	s.Clock.WallSpreadNs = int64(pick(draw, 0, time.Second, 10*time.Second))
	s.Clock.DriftPPM = pick(draw, int64(0), 100, 500)
}

// shortRun is the duration up to which a run counts as short. drawFaults lets faults strike more often
// in short runs.
const shortRun = 16 * time.Second

// drawDuration draws how long the load and the faults last. Nine of ten runs are short, because short
// runs with many faults find most bugs in less processor time. The others are long enough for what
// takes time, such as the retention of records or many elections in a row.
func drawDuration(draw *sim.Rand) int64 {
	if draw.Chance(1, 10) {
		return draw.Between(int64(20*time.Second), int64(60*time.Second))
	}
	return draw.Between(int64(6*time.Second), int64(shortRun))
}

// drawNetwork draws the properties of the network. Some networks lose, duplicate, reorder or
// corrupt a few messages.
func drawNetwork(n *schedule.Network, draw *sim.Rand) {
	n.BaseNs = int64(pick(draw, 50*time.Microsecond, 200*time.Microsecond, time.Millisecond, 3*time.Millisecond))
	n.JitterNs = draw.Between(0, 2*n.BaseNs)
	n.TailNs = int64(pick(draw, time.Millisecond, 5*time.Millisecond))
	n.TailPPM = pick(draw, uint64(0), 1000, 5000)
	n.LossPPM = pick(draw, uint64(0), 0, 1000, 5000)
	n.DuplicatePPM = pick(draw, uint64(0), 0, 2000, 10_000)
	n.ReorderPPM = pick(draw, uint64(0), 0, 5000, 20_000)
	n.ReorderNs = int64(pick(draw, time.Millisecond, 20*time.Millisecond))
	n.CorruptPPM = pick(draw, uint64(0), 0, 0, 500)
	n.BytesPerSecond = pick(draw, int64(0), 0, 1_000_000_000, 100_000_000, 5_000_000)
	if n.BytesPerSecond != 0 {
		n.QueueBytes = pick(draw, int64(0), 256<<10, 4<<20)
	}
}

func drawDisk(d *schedule.Disk, draw *sim.Rand) {
	d.WriteNs = int64(pick(draw, 10*time.Microsecond, 50*time.Microsecond, 200*time.Microsecond))
	d.SyncNs = int64(pick(draw, 150*time.Microsecond, 500*time.Microsecond, 2*time.Millisecond, 8*time.Millisecond))
	d.JitterNs = draw.Between(0, d.SyncNs)
	d.TailNs = int64(pick(draw, time.Millisecond, 3*time.Millisecond))
	d.TailPPM = pick(draw, uint64(0), 2000, 10_000)
}

// drawEngine draws small sizes for files and checkpoints. A few seconds of light load are then enough to
// begin new files, recycle old ones and write checkpoints.
func drawEngine(e *schedule.Engine, draw *sim.Rand) {
	e.MaxBatchBytes = 16 << 10
	e.JournalFileBytes = pick(draw, int64(64<<10), 128<<10, 256<<10)
	e.JournalSpares = pick(draw, 1, 2)
	e.SegmentBytes = pick(draw, int64(4<<10), 16<<10, 64<<10)
	e.IndexIntervalBytes = pick(draw, int64(256), 1<<10, 4<<10)
	e.CheckpointBytes = pick(draw, int64(4<<10), 16<<10, 64<<10)
	e.LogTailBytes = pick(draw, 1<<10, 16<<10, 256<<10)
	e.ISRLagNs = int64(pick(draw, time.Second, 2*time.Second, 4*time.Second))
	e.TurnNs = int64(pick(draw, 0, 0, 20*time.Microsecond, 300*time.Microsecond, 3*time.Millisecond))
	e.JournalRetainBytes = pick(draw, int64(0), 0, 32<<10, 128<<10)
	e.ChunkBytes = pick(draw, int64(0), 512, 4<<10)
	e.ShipBytesPerSecond = pick(draw, int64(0), 0, 256<<10)
	e.ScrubBytesPerSecond = pick(draw, int64(0), 64<<10)
	e.MaxOpenFiles = pick(draw, 0, 8)
	if draw.Chance(1, 4) {
		e.RetentionBytes = e.SegmentBytes * draw.Between(3, 10)
	}
	if draw.Chance(1, 6) {
		e.RetentionNs = draw.Between(int64(8*time.Second), int64(40*time.Second))
	}
	e.RestartNs = draw.Between(int64(100*time.Millisecond), int64(2*time.Second))
}

func drawWorkload(w *schedule.WorkloadSpec, draw *sim.Rand) {
	w.Clients = pick(draw, 3, 6, 10)
	w.ProducesPerMinute = pick(draw, int64(300), 600, 1200)
	w.FetchesPerMinute = pick(draw, int64(120), 240, 600)
	w.ListsPerMinute = pick(draw, int64(30), 60, 240)
	w.LinearizablePPM = pick(draw, uint64(100_000), 300_000, 700_000)
	w.ValueBytes = pick(draw, 16, 100, 700)
	w.MaxRecords = pick(draw, 1, 3)
	w.FetchBytes = pick(draw, 512, 4<<10, 32<<10)
	w.AttemptTimeoutNs = int64(pick(draw, 500*time.Millisecond, time.Second, 4*time.Second))
	w.DeadlineNs = int64(pick(draw, 6*time.Second, 12*time.Second))
	w.RetryUnknown = draw.Chance(1, 2)
}

// drawLeases draws whether leaders have leases, and how much clock drift the leases tolerate.
func drawLeases(e *schedule.Engine, draw *sim.Rand) {
	if draw.Chance(4, 5) {
		e.LeaseNs = int64(pick(draw, 20*time.Millisecond, 50*time.Millisecond, 100*time.Millisecond, 100*time.Millisecond))
	}
	e.LeaseDriftPPM = pick(draw, int64(100_000), 200_000)
}

// drawIdle draws how soon idle groups quiesce, and how soon a leader with a stalled disk transfers
// its leadership.
func drawIdle(e *schedule.Engine, draw *sim.Rand) {
	e.IdleNs = int64(pick(draw, 0, 100*time.Millisecond, 100*time.Millisecond, 400*time.Millisecond, time.Second))
	e.StallNs = int64(pick(draw, 0, 100*time.Millisecond, 500*time.Millisecond, time.Second))
	e.IdleCrowd = pick(draw, 0, 1, 3)
}

// drawProducers makes none, half or all of the clients idempotent producers.
func drawProducers(w *schedule.WorkloadSpec, draw *sim.Rand) {
	w.Producers = pick(draw, 0, w.Clients/2, w.Clients, w.Clients)
	w.InFlight = pick(draw, 1, 3, 5)
}

// drawKafkaClients draws how many clients use Kafka's protocol. In a third of the seeds, half or
// all of the clients use it. In the other seeds, none does.
func drawKafkaClients(w *schedule.WorkloadSpec, draw *sim.Rand) {
	if draw.Chance(1, 3) {
		w.KafkaClients = pick(draw, (w.Clients+1)/2, w.Clients)
	}
}

// drawBounds draws the limit of the journal's size, how much a node writes between two syncs while
// it fetches a file, and whether clients delete old records.
func drawBounds(s *cluster.Schedule, draw *sim.Rand) {
	s.Engine.JournalMaxBytes = s.Engine.JournalFileBytes * pick(draw, int64(0), 0, 8, 16)
	s.Engine.StageSyncBytes = pick(draw, int64(0), 1<<10, 16<<10)
	s.Workload.DeletesPerMinute = pick(draw, int64(0), 0, 0, 20, 120)
}

// usualFamilies is the largest number of active families (kinds of faults) at which each family
// still strikes at its usual rate. If more families are active, each family strikes less often, so
// that the total number of faults stays about the same.
const usualFamilies = 6

// drawFaults draws the faults of several families. Families with the field `always` are active in
// every seed. For each other family, its own random stream decides whether it is active.
// Schedule.DurationNs must be longer than five seconds, because no family strikes in the first two
// seconds of the load or in about the last three.
func drawFaults(s *cluster.Schedule, families []family, seed uint64) []cluster.Fault {
	draws := make([]*sim.Rand, len(families)) // nil for families that are not active
	on := 0
	for i, f := range families {
		draw := sim.NewRand(seed, "mixed.family", uint64(i))
		if f.always || draw.PPM(f.onPPM) && (!f.managed || s.Managed) {
			draws[i] = draw
			if !f.apart {
				on++
			}
		}
	}
	var faults []cluster.Fault
	pace := sim.NewRand(seed, "mixed.pace", 0)
	// The average time between two faults of a family grows with the number of active families.
	// Otherwise the cluster would hardly ever work.
	every := pace.Duration(6*time.Second, 14*time.Second) * time.Duration(max(on, usualFamilies)) / usualFamilies
	if s.DurationNs <= int64(shortRun) {
		every = every * 2 / 5
	}
	for i, f := range families {
		draw := draws[i]
		if draw == nil {
			continue
		}
		// Even in the shortest run, each active family strikes at least once.
		begin, end := int64(2*time.Second), s.DurationNs-int64(3*time.Second)
		for at := begin + draw.Between(0, min(int64(every), end-begin-1)); at < end; at += draw.Between(int64(every)/2, int64(every)*2) {
			faults = append(faults, f.draw(s, draw, at)...)
		}
	}
	slices.SortStableFunc(faults, func(a, b cluster.Fault) int { return cmp.Compare(a.AtNs, b.AtNs) })
	return faults
}

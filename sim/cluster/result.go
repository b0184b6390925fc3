package cluster

import (
	"github.com/lockstep-log/lockstep/checker"
	"github.com/lockstep-log/lockstep/diskmodel"
	"github.com/lockstep-log/lockstep/internal/sim/probes"
	"github.com/lockstep-log/lockstep/internal/sim/runs"
)

// The result of a run and its parts. `go doc` shows their fields with the package internal/sim/runs.
type (
	// Result is the outcome of a run.
	Result = runs.Result
	// OpCounts counts the clients' operations by outcome.
	OpCounts = runs.OpCounts
	// Metrics has the metrics of one run. The package comment defines them.
	Metrics = runs.Metrics
	// Quantiles are quantiles of a set of times, in milliseconds.
	Quantiles = runs.Quantiles
	// Thousandths is a number with three decimals: the value 12345 means 12.345.
	Thousandths = runs.Thousandths
	// Strike is one occurrence of a fault in a run.
	Strike = runs.Strike
)

// QuantilesOf returns the quantiles of times in nanoseconds, or nil if there are none.
func QuantilesOf(ns []int64) *Quantiles { return runs.QuantilesOf(ns) }

func (c *Cluster) result() *Result {
	var ops []checker.Op
	if c.load != nil {
		ops = c.load.Operations()
	}
	history := c.history()
	report := c.believed.excuse(c.judge(history))
	r := &Result{
		Unrecoverable: c.proof, Unproven: c.unproven(), Seed: c.schedule.Seed, Scenario: c.schedule.Scenario, Hash: c.k.Hash(),
		Passed: report.Passed() && len(report.Violations) == 0, Violations: report.Violations,
		VirtualNs: c.k.Now(), Events: c.k.Recorded(), Ops: c.countOps(ops), Faults: c.faults, Missed: c.missed(),
		Elections: int(c.count.elections), Oracles: report.Verdicts, Counters: c.counters(), Probes: c.probed(ops),
		ElectionNs: c.electionNs, FailoverNs: c.failoverNs, DisconnectedNs: c.disconnectedNs, SilencedNs: c.silencedNs, ISR: report.ISR,
		LoadedNs: c.loadedNs, HealedNs: c.healedNs, Timeline: c.marks, Strikes: c.strikes,
		Notes: c.notes(), Names: c.names(), HistoryChecked: c.historyChecked,
		Metrics: Metrics{
			ElectionMs: QuantilesOf(c.electionNs), FailoverMs: QuantilesOf(c.failoverNs),
			ISRAccuracyPct: (*Thousandths)(report.ISR.AccuracyMilliPercent()),
		},
	}
	for _, h := range c.hosts {
		r.DiskOperations = append(r.DiskOperations, h.operations)
	}
	if r.Violations == nil {
		r.Violations = []checker.Violation{}
	}
	if c.guests != nil {
		firstThingsFirst(r.Violations)
	}
	if v, ok := report.Verdict(checker.LostWrite); ok {
		r.Metrics.DataLoss = v.Violations
	}
	if !r.Passed || c.options.KeepHistory {
		r.History = history
	}
	return r
}

func (c *Cluster) countOps(ops []checker.Op) OpCounts {
	if own, ok := c.load.(Counter); ok {
		return own.Counts()
	}
	var n OpCounts
	for i := range ops {
		if ops[i].Return == 0 {
			n.Unanswered++
		}
		n.Add(ops[i].Outcome)
	}
	return n
}

// Probe is a rare situation that should occur at least once in a sweep.
type Probe = probes.Probe

// Probes returns all rare situations that a sweep counts, grouped by subject.
func Probes() []Probe { return probes.All() }

// probed returns how often each rare situation (Probe) occurred in the run. It is called at the
// end.
func (c *Cluster) probed(ops []checker.Op) map[string]uint64 {
	if c.readable && c.options.NewMachine == nil {
		c.probes.Operations(ops, c.logs)
		c.probes.Tombstones(ops, c.logs)
	}
	c.probes.Network(c.net.Stats())
	for _, h := range c.hosts {
		c.probes.Disk(h.disk.Stats())
	}
	return c.probes.Reached()
}

type counts struct {
	crashes, crashesInRecovery, powerLosses, stops, restarts, selfStops uint64
	pauses, partitions, oneWayPartitions, skipped                       uint64
	lostWrites, tornSectors, lostEntries, lostFiles                     uint64
	tornTails, resyncedBytes, checkpoints, recycled, readBacks          uint64
	damages, withheld, fenced                                           uint64
	elections, leaderChanges, isrChanges, applied                       uint64
}

func (c *Cluster) countLoss(r diskmodel.LossReport) {
	c.count.lostWrites += uint64(r.LostWrites)
	c.count.tornSectors += uint64(r.TornSectors)
	c.count.lostEntries += uint64(r.LostEntries)
	c.count.lostFiles += uint64(r.LostFiles)
}

// counters returns the statistics for Result.Counters, by name.
func (c *Cluster) counters() map[string]uint64 {
	n, net := &c.count, c.net.Stats()
	m := map[string]uint64{
		"crashes": n.crashes, "crashesInRecovery": n.crashesInRecovery, "powerLosses": n.powerLosses,
		"cleanStops": n.stops, "restarts": n.restarts, "selfStops": n.selfStops, "pauses": n.pauses,
		"partitions": n.partitions, "oneWayPartitions": n.oneWayPartitions, "faultsWithoutTarget": n.skipped,
		"lostUnsyncedWrites": n.lostWrites, "tornSectors": n.tornSectors, "lostEntries": n.lostEntries,
		"lostFiles": n.lostFiles, "tornTails": n.tornTails, "resyncedBytes": n.resyncedBytes,
		"checkpoints": n.checkpoints, "recycledFiles": n.recycled, "readBacks": n.readBacks,
		"damages": n.damages, "damagesWithheld": n.withheld, "fencedReplicas": n.fenced,
		"elections": n.elections, "leaderChanges": n.leaderChanges, "isrChanges": n.isrChanges, "applied": n.applied,
		"framesSent": net.Sent, "framesLost": net.Lost, "framesDuplicated": net.Duplicated,
		"framesReordered": net.Reordered, "framesCorrupted": net.Corrupted, "framesCut": net.Cut,
	}
	for _, h := range c.hosts {
		s := h.disk.Stats()
		m["syncs"] += s.Syncs
		m["failedSyncs"] += s.FailedSyncs
		m["diskBytesWritten"] += s.BytesWritten
	}
	return m
}

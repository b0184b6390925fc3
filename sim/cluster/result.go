package cluster

import (
	"slices"
	"strconv"
	"time"

	"github.com/lockstep-log/lockstep/checker"
	"github.com/lockstep-log/lockstep/diskmodel"
	"github.com/lockstep-log/lockstep/internal/probes"
)

// OpCounts counts the clients' operations by outcome. An operation without an
// answer counts as unknown and as unanswered.
type OpCounts struct {
	OK         int `json:"ok"`
	Failed     int `json:"failed"`
	Unknown    int `json:"unknown"`
	Unanswered int `json:"unanswered"`
}

// Add counts an operation with this outcome.
func (n *OpCounts) Add(o checker.Outcome) {
	switch o {
	case checker.OK:
		n.OK++
	case checker.Failed:
		n.Failed++
	case checker.Unknown:
		n.Unknown++
	}
}

// Thousandths is a number with three decimals: the value 12345 means 12.345.
type Thousandths int64

// String returns the number in decimal notation, such as "12.345".
func (t Thousandths) String() string {
	sign, v := "", int64(t)
	if v < 0 {
		sign, v = "-", -v
	}
	return sign + strconv.FormatInt(v/1000, 10) + "." + strconv.FormatInt(1000+v%1000, 10)[1:]
}

// MarshalJSON returns the same as String.
func (t Thousandths) MarshalJSON() ([]byte, error) { return []byte(t.String()), nil }

// Quantiles are quantiles of a set of times, in milliseconds.
type Quantiles struct {
	P50     Thousandths `json:"p50"`
	P99     Thousandths `json:"p99"`
	Max     Thousandths `json:"max"`
	Samples int         `json:"samples"`
}

// QuantilesOf returns the quantiles of times in nanoseconds, or nil if there
// are none.
func QuantilesOf(ns []int64) *Quantiles {
	if len(ns) == 0 {
		return nil
	}
	sorted := slices.Sorted(slices.Values(ns))
	at := func(percent int) Thousandths {
		rank := (len(sorted)*percent + 99) / 100
		return Thousandths(sorted[max(rank-1, 0)] / int64(time.Microsecond))
	}
	return &Quantiles{P50: at(50), P99: at(99), Max: at(100), Samples: len(sorted)}
}

// Metrics has the metrics of one run. The package comment defines them under "Metrics". A metric
// without samples is nil.
type Metrics struct {
	ElectionMs     *Quantiles   `json:"electionMs"`
	FailoverMs     *Quantiles   `json:"failoverMs"`
	DataLoss       int          `json:"dataLoss"`       // acknowledged records missing in the final log
	ISRAccuracyPct *Thousandths `json:"isrAccuracyPct"` // share of the reported in-sync states that are true, in percent
}

// Result is the outcome of a run. Everything in it depends only on the schedule, with two
// exceptions: WallNs, and the Details of Violations, which differ between builds.
type Result struct {
	Seed     uint64 `json:"seed"`
	Scenario string `json:"scenario"`
	Hash     uint64 `json:"-"`
	Passed   bool   `json:"passed"`

	// Unrecoverable is the proof that no correct system could recover. It is empty if the run
	// needed no such proof. With a proof, the run ended early, and the oracles judged only the
	// events before that.
	Unrecoverable string `json:"unrecoverable,omitempty"`
	// Unproven says that the run had faults, but that no operation succeeded while they lasted. So it
	// proves nothing about that time. It is empty for all other runs.
	Unproven string `json:"unproven,omitempty"`

	// Violations lists the first checker.KeptViolations of each oracle. Oracles counts all of them.
	Violations []checker.Violation `json:"violations"`
	// Expected has the violations that the scenario causes on purpose: see Expect.
	Expected  []checker.Violation `json:"expected,omitempty"`
	VirtualNs int64               `json:"virtualNs"`
	WallNs    int64               `json:"wallNs"` // real time that the run took; the caller sets it
	Events    uint64              `json:"events"` // number of events in the trace
	Ops       OpCounts            `json:"ops"`
	Faults    map[string]int      `json:"faults"`
	// Missed lists the faults of the schedule that never began or had no effect, with the reasons.
	Missed    []string          `json:"missed,omitempty"`
	Elections int               `json:"elections"`
	Metrics   Metrics           `json:"metrics"`
	Oracles   []checker.Verdict `json:"oracles"`
	Counters  map[string]uint64 `json:"counters"`
	// Probes says how often each rare situation (see Probe) occurred. It omits situations that
	// never occurred.
	Probes map[string]uint64 `json:"probes"`

	// HistoryChecked is how many checks each oracle made on the clients' operations after the run.
	// The numbers in the field Oracles include these checks.
	HistoryChecked map[string]uint64 `json:"-"`

	// ElectionNs has the measured durations of elections, and FailoverNs those of failovers. Metrics
	// has their quantiles for this run. A report combines the durations of many runs.
	ElectionNs []int64 `json:"-"`
	FailoverNs []int64 `json:"-"`
	// DisconnectedNs has the durations of the failovers that began when the leader's process ended,
	// which closes its connections. SilencedNs has the durations of the failovers that began when
	// the leader became unreachable. Both are empty if clients wait longer for an answer than they
	// do by default, because the durations would not be comparable with those of other runs.
	DisconnectedNs []int64           `json:"-"`
	SilencedNs     []int64           `json:"-"`
	ISR            checker.ISRMetric `json:"-"`

	// DiskOperations has the number of operations that changed each disk since the load began. The
	// index is the node id - 1. The trigger "io" counts the same operations.
	DiskOperations []uint64 `json:"-"`

	// LoadedNs is the time at which the load began. HealedNs is the time at which the faults ended.
	LoadedNs int64 `json:"-"`
	HealedNs int64 `json:"-"`

	// Strikes are the faults that began, in the order in which they began.
	Strikes []*Strike `json:"-"`

	Timeline []Mark           `json:"-"`
	Notes    []Note           `json:"-"` // the timeline in words
	Names    Names            `json:"-"` // empty unless programs ran in place of nodes
	History  *checker.History `json:"-"` // nil if the run passed and Options.KeepHistory is not set
}

// Fail adds violations that were found outside of the run, for example by a scenario. The result
// then lists no more than the first checker.KeptViolations of each oracle.
func (r *Result) Fail(v ...checker.Violation) {
	if len(v) > 0 {
		r.Violations = checker.Merge(checker.Report{Violations: r.Violations}, checker.Report{Violations: v}).Violations
		r.Passed = false
	}
}

// Expect moves the violations of an oracle to Expected, so that they do not fail the run. It
// reports whether Expected now has violations of this oracle, including those that an earlier call has
// moved. It is for scenarios that break an assumption of the engine on purpose.
func (r *Result) Expect(oracle string) bool {
	var others []checker.Violation
	for _, v := range r.Violations {
		if v.Oracle == oracle {
			r.Expected = append(r.Expected, v)
		} else {
			others = append(others, v)
		}
	}
	r.Violations = append([]checker.Violation{}, others...)
	r.Passed = len(r.Violations) == 0
	return slices.ContainsFunc(r.Expected, func(v checker.Violation) bool { return v.Oracle == oracle })
}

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

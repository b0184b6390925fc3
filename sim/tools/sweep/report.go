package sweep

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"reflect"
	"slices"

	"github.com/lockstep-log/lockstep/internal/input"
	"github.com/lockstep-log/lockstep/sim/known"
)

// Report is the result of a sweep so far. It contains everything that is needed to resume
// the sweep.
type Report struct {
	Version int `json:"version"`
	// Build is a digest of the binary. Another binary may give other results for the same seeds.
	Build string `json:"build"`
	// Origin is information for readers. It does not affect the sweep.
	Origin Origin `json:"origin,omitzero"`
	From   uint64 `json:"from"` // first seed of the sweep
	To     uint64 `json:"to"`   // last seed of the sweep
	// Shard is the part of the seeds that was run. The zero value stands for all seeds.
	Shard Shard `json:"shard,omitzero"`
	// Parts is only set in a merged report. It contains the range of seeds of each original report.
	Parts     []Part   `json:"parts,omitempty"`
	Scenarios []string `json:"scenarios"`
	// File is the cluster file of the sweep, as its command named it, or "".
	File string `json:"file,omitempty"`
	// Digests identifies the programs and mounts that are part of Build: see Registry.Digests.
	Digests map[string]string `json:"digests,omitempty"`
	// Programs says that programs ran on the machines, in place of the engine's nodes.
	Programs bool `json:"programs,omitempty"`
	// OwnGuest says that these were whole programs, each in a process of its own. Such a report has no Targets.
	OwnGuest bool `json:"ownGuest,omitempty"`
	Complete bool `json:"complete"`
	// Accepted is Registry.Accepted.
	Accepted []string `json:"accepted,omitempty"`
	// Result is nil while the sweep runs.
	Result *SweepResult `json:"result,omitempty"`

	Seeds    uint64    `json:"seeds"` // number of runs that ended, one for each seed and scenario
	Passed   uint64    `json:"passed"`
	Failed   uint64    `json:"failed"`
	Failures []Failure `json:"failures"`
	// Kinds groups the failures by signature, and is sorted by signature.
	Kinds []FailureKind `json:"failureKinds"`

	// FailedRuns has what each run with violations has shown, in the order of their seeds. Samples has the schedules that were
	// shrunk for some of these violations, and the stories.
	FailedRuns []FailedRun `json:"failedRuns,omitempty"`
	Samples    []Sample    `json:"samples,omitempty"`
	// Causes and KnownMatches are computed from these when a sweep ends: see Conclude.
	Causes       []Cause      `json:"causes,omitempty"`
	KnownMatches []KnownMatch `json:"knownMatches,omitempty"`
	// Known has the known failures by which the runs were judged, and KnownRuns says in how many runs each has occurred.
	Known     known.List     `json:"known,omitempty"`
	KnownRuns map[string]int `json:"knownRuns,omitempty"`
	OnlyKnown int            `json:"onlyKnown,omitempty"` // number of passed runs that have known failures
	ShrinkNs  int64          `json:"shrinkNs,omitempty"`  // the part of ElapsedNs in which runs were shrunk
	RepeatNs  int64          `json:"repeatNs,omitempty"`  // the part in which they were repeated and saved

	// Unrecoverable counts the runs that passed although the cluster did not recover, and lists the
	// first of them. In these runs, recovery was proven to be impossible.
	Unrecoverable Excuses `json:"unrecoverable"`
	// Unproven counts the runs that passed although no operation succeeded while faults lasted, and
	// lists the first of them.
	Unproven Excuses `json:"unproven,omitzero"`

	Audited uint64 `json:"audited"` // number of runs that were repeated

	SeedsPerSecond float64 `json:"seedsPerSecond"`
	VirtualPerReal float64 `json:"virtualPerReal"`

	// ElapsedNs is the real time of the sweep, including the time before it was resumed.
	ElapsedNs int64             `json:"elapsedNs"`
	VirtualNs int64             `json:"virtualNs"`
	Events    uint64            `json:"events"`
	Elections int               `json:"elections"`
	Ops       Ops               `json:"ops"`
	Faults    map[string]int    `json:"faults"`
	Counters  map[string]uint64 `json:"counters"`
	// UnrecordedOps is how many of Ops are connections and syncs, from runs in which the programs recorded no operation.
	UnrecordedOps int `json:"unrecordedOps,omitempty"`
	// Probes has the count of each runs.Probe of the build, including those that never occurred.
	Probes map[string]ProbeCount `json:"probes"`
	// Struck says how often each kind of fault struck groups in each protocol phase.
	Struck map[string]map[string]ProbeCount `json:"struck,omitzero"`
	// Explored is computed from Probes and Struck whenever the report is saved.
	Explored *Exploration `json:"explored,omitempty"`
	// Tried is only in the reports of whole programs.
	Tried *Tried `json:"tried,omitempty"`

	Oracles []Verdict `json:"oracles"`
	// Shares says for each oracle, by name, how often it could have failed.
	Shares  []Share      `json:"shares,omitempty"`
	Metrics SweepMetrics `json:"metrics"`
	// Targets compares the metrics with their targets.
	Targets []Target `json:"targets,omitempty"`
	// Hashes is a digest of the trace hashes of all runs. It does not depend on the order in
	// which they ended, so equal sweeps of the same build have the same digest.
	Hashes Hash `json:"hashes"`
	// PeakWorkerBytes is the largest memory of a worker. It is 0 on systems without /proc.
	PeakWorkerBytes int64 `json:"peakWorkerBytes"`

	// Done contains the numbers of the jobs that ended, as ranges [from, to). Jobs are
	// numbered seed by seed, and for each seed in the order of Scenarios.
	Done spans `json:"done"`
}

// SweepMetrics are the metrics over the samples of all runs.
type SweepMetrics struct {
	ElectionMs *Distribution `json:"electionMs"`
	FailoverMs *Distribution `json:"failoverMs"`
	// DisconnectedMs contains the failovers after the leader's process ended. SilencedMs contains
	// the failovers after the leader stopped answering. The documentation of package cluster
	// defines both.
	DisconnectedMs *Distribution `json:"disconnectedMs,omitempty"`
	SilencedMs     *Distribution `json:"silencedMs,omitempty"`
	DataLoss       int           `json:"dataLoss"`
	// LeftOutMs has the elections and failovers that injected delays made too long. No other metric has them.
	LeftOutMs *Distribution `json:"leftOutMs,omitempty"`
	// ExcusedLoss counts the acknowledged records that were lost with an excuse, such as with their only copy.
	ExcusedLoss int `json:"excusedLoss,omitempty"`
}

// Failure is one failed run.
type Failure struct {
	Job
	Oracle  string `json:"oracle"` // the oracle of the first violation
	Message string `json:"message"`
	// Severity is Serious or Minor. It is set when the sweep ends.
	Severity string `json:"severity,omitempty"`
	Hash     Hash   `json:"hash"`
	// Schedule is the path of the saved schedule. It is empty if the file could not be written.
	Schedule string `json:"schedule"`
	// Artefacts is the folder with the files that were saved about the run.
	Artefacts string `json:"artefacts,omitempty"`
}

const reportVersion = 1

// sweepAgain ends the message about a report that lacks something which every sweep writes.
const sweepAgain = "if an earlier release of sim wrote it, use that release, or sweep again"

// ErrReport means that a report is not valid, or that a sweep cannot resume it, for example because
// it belongs to a different sweep. The errors that ParseReport and Sweep.Run return in these cases
// wrap ErrReport.
var ErrReport = errors.New("this report cannot be used here")

func newReport(build string, from, to uint64, shard Shard, scenarios []string) *Report {
	return &Report{
		Version: reportVersion, Build: build, From: from, To: to, Shard: shard, Scenarios: scenarios,
		Failures: []Failure{}, Kinds: []FailureKind{}, Unrecoverable: Excuses{First: []Excuse{}}, Faults: map[string]int{}, Counters: map[string]uint64{},
		Probes: map[string]ProbeCount{}, Struck: map[string]map[string]ProbeCount{}, Oracles: []Verdict{}, Done: spans{},
	}
}

// total returns the number of jobs.
func (r *Report) total() uint64 { return r.wanted() * uint64(len(r.Scenarios)) }

// wanted returns the number of seeds to run.
func (r *Report) wanted() uint64 {
	var n uint64
	for _, p := range r.parts() {
		n += p.Shard.Count(p.From, p.To)
	}
	return n
}

// Total returns the number of runs in the whole sweep.
func (r *Report) Total() uint64 { return r.total() }

// job returns the job with the given number. Jobs are numbered seed by seed, and for each seed in
// the order of Scenarios.
func (r *Report) job(n uint64) Job {
	each := uint64(len(r.Scenarios))
	return Job{Scenario: r.Scenarios[n%each], Seed: r.Shard.first(r.From) + n/each*r.Shard.of()}
}

// number returns the number of a job. Jobs are numbered seed by seed, and for each seed in the order
// of Scenarios.
func (r *Report) number(j Job) uint64 {
	nth := (j.Seed - r.Shard.first(r.From)) / r.Shard.of()
	return nth*uint64(len(r.Scenarios)) + uint64(r.scenarioOf(j))
}

// scenarioOf returns the index of a job's scenario, or -1. An aimed run belongs to the scenario whose seed it repeats.
func (r *Report) scenarioOf(j Job) int {
	if i := slices.Index(r.Scenarios, j.Scenario); i >= 0 {
		return i
	}
	if base, _, _, aimed := parseAimed(j.Scenario); aimed {
		return slices.Index(r.Scenarios, base)
	}
	return -1
}

// add counts a run that ended.
func (r *Report) add(job Job, o *Outcome, failure Failure) {
	r.Done = r.Done.add(r.number(job))
	r.Seeds++
	if o.Passed {
		r.Passed++
		if len(o.Known) == 0 { // otherwise Judge may let it fail after all
			r.Unrecoverable.add(r, job, o.Unrecoverable)
			r.Unproven.add(r, job, o.Unproven)
		}
	} else {
		r.Failed++
		at, _ := slices.BinarySearchFunc(r.Failures, failure, func(a, b Failure) int { return r.compareJobs(a.Job, b.Job) })
		r.Failures = slices.Insert(r.Failures, at, failure)
		r.addKind(&failure)
	}
	r.addShown(job, o)
	if o.Unrecorded {
		r.UnrecordedOps += o.Ops.OK
	}
	r.addCounts(&Report{
		Programs: o.Programs, VirtualNs: o.VirtualNs, Events: o.Events, Elections: o.Elections, Ops: o.Ops,
		Faults: o.Faults, Counters: o.Counters, Oracles: o.Oracles, Shares: sharesOf(job, o), Tried: triedBy(job, o),
	})
	r.addProbes(job, o.Probes)
	for kind, phases := range o.Struck {
		for phase, n := range phases {
			r.addStruck(kind, phase, ProbeCount{Runs: 1, Times: n, First: RunName(job)})
		}
	}
	r.Hashes += Hash(MixJob(job, o.Hash))
	m, times := &r.Metrics, &o.samples
	m.ElectionMs = m.ElectionMs.add(job, times.ElectionNs)
	m.FailoverMs = m.FailoverMs.add(job, times.FailoverNs)
	m.DisconnectedMs = m.DisconnectedMs.add(job, times.DisconnectedNs)
	m.SilencedMs = m.SilencedMs.add(job, times.SilencedNs)
	m.LeftOutMs = m.LeftOutMs.add(job, times.LeftOutNs)
	m.DataLoss += o.Metrics.DataLoss
	m.ExcusedLoss += o.Metrics.ExcusedLoss
}

// addCounts adds the counts in another report to those in r.
func (r *Report) addCounts(o *Report) {
	r.Programs, r.OwnGuest = r.Programs || o.Programs, r.OwnGuest || o.OwnGuest
	r.VirtualNs += o.VirtualNs
	r.Events += o.Events
	r.Elections += o.Elections
	r.Ops.add(o.Ops)
	r.addTried(o.Tried)
	r.UnrecordedOps += o.UnrecordedOps
	for kind, n := range o.Faults {
		r.Faults[kind] += n
	}
	for name, n := range o.Counters {
		r.Counters[name] += n
	}
	for _, v := range o.Oracles {
		r.addVerdict(v)
	}
	for i := range o.Shares {
		r.addShare(&o.Shares[i])
	}
}

func (r *Report) addVerdict(v Verdict) {
	at, found := slices.BinarySearchFunc(r.Oracles, v.Name, func(a Verdict, name string) int {
		return cmp.Compare(a.Name, name)
	})
	if !found {
		r.Oracles = slices.Insert(r.Oracles, at, Verdict{Name: v.Name})
	}
	r.Oracles[at].Checked += v.Checked
	r.Oracles[at].InHistory += v.InHistory
	r.Oracles[at].Violations += v.Violations
}

// elapsed sets the real time of the sweep. It also updates the other fields that depend on this
// time, and compares the metrics with their targets.
func (r *Report) elapsed(ns int64) {
	r.ElapsedNs = ns
	r.Targets = r.judgeTargets()
	if ns -= r.ShrinkNs; ns > 0 {
		r.SeedsPerSecond = float64(r.Seeds) / (float64(ns) / 1e9)
		r.VirtualPerReal = float64(r.VirtualNs) / float64(ns)
	}
}

// Write writes the report as indented JSON. Numbers beyond 2^53 are text, because programs such as jq
// would round them (see input.Exact).
func (r *Report) Write(w io.Writer) error {
	b, err := json.MarshalIndent(r, "", "  ")
	if err != nil {
		return err
	}
	_, err = w.Write(append(input.Exact(b), '\n'))
	return err
}

// ReadReport reads the file of a report, as ParseReport does.
func ReadReport(path string) (*Report, error) {
	b, err := input.Report.ReadJSON(path, reflect.TypeFor[Report]())
	if err != nil {
		return nil, err
	}
	return ParseReport(b)
}

// ParseReport reads and checks a report that Write wrote.
func ParseReport(b []byte) (*Report, error) {
	b, err := input.Text(b)
	if err != nil {
		return nil, fmt.Errorf("%w: %w", ErrReport, err)
	}
	r := newReport("", 0, 0, Shard{}, nil)
	r.Struck = nil // so that check notices if the file lacks it
	b = input.JSON(b, reflect.TypeFor[Report]())
	d := json.NewDecoder(bytes.NewReader(b))
	d.DisallowUnknownFields()
	err = d.Decode(r)
	if r.Version != reportVersion { // that also explains fields that do not fit
		return nil, fmt.Errorf("%w: its format has version %d, but this sim reads version %d; "+
			"use the sim that wrote it, or sweep again", ErrReport, r.Version, reportVersion)
	}
	if err != nil {
		return nil, fmt.Errorf("%w: byte %d: %w", ErrReport, d.InputOffset(), err)
	}
	if len(bytes.TrimSpace(b[d.InputOffset():])) > 0 {
		return nil, fmt.Errorf("%w: byte %d: text follows its end", ErrReport, d.InputOffset())
	}
	if err := r.check(); err != nil {
		return nil, fmt.Errorf("%w: %w", ErrReport, err)
	}
	r.groupKinds() // Kinds is not read from the file
	return r, nil
}

// IsReport reports whether a file looks like the report of a sweep, of any version.
func IsReport(r io.Reader) bool {
	var fields map[string]json.RawMessage
	if json.NewDecoder(r).Decode(&fields) != nil {
		return false
	}
	for _, name := range []string{"version", "seeds", "passed", "failed", "failures"} {
		if _, there := fields[name]; !there {
			return false
		}
	}
	return true
}

func (r *Report) check() error {
	switch {
	case r.Struck == nil:
		return errors.New(`it lacks the field "struck"; ` + sweepAgain)
	case r.From > r.To || r.To-r.From >= maxSeeds || len(r.Scenarios) == 0 || len(r.Scenarios) > maxScenarios:
		return fmt.Errorf("invalid range: seeds %d..%d over %d scenarios", r.From, r.To, len(r.Scenarios))
	case r.Shard.Valid() != nil:
		return r.Shard.Valid()
	case r.Seeds != r.Done.count() || r.Seeds != r.Passed+r.Failed || r.Failed != uint64(len(r.Failures)):
		return fmt.Errorf("its counts contradict each other: %d seeds, %d passed, %d failed, %d failures, %d done",
			r.Seeds, r.Passed, r.Failed, len(r.Failures), r.Done.count())
	}
	for i, f := range r.Failures {
		if !r.covers(f.Job) {
			return fmt.Errorf("failure %d is of seed %d of %q, but the report does not cover that seed", i, f.Seed, f.Scenario)
		}
	}
	if err := errors.Join(r.Unrecoverable.check(r, "unrecoverable"), r.Unproven.check(r, "unproven")); err != nil {
		return err
	}
	if r.Faults == nil || r.Counters == nil || r.Probes == nil {
		return errors.New("faults, counters or probes are null")
	}
	if err := r.Metrics.check(); err != nil {
		return err
	}
	if err := errors.Join(r.checkTargets(), r.checkMerged(), r.checkShares(), r.checkFailed(), r.Tried.check(r)); err != nil {
		return err
	}
	if err := r.Done.check(r.Shard.Count(r.From, r.To) * uint64(len(r.Scenarios))); err != nil {
		return err
	}
	return r.checkExplored()
}

func (m *SweepMetrics) check() error {
	return errors.Join(m.ElectionMs.check(), m.FailoverMs.check(), m.DisconnectedMs.check(), m.SilencedMs.check(), m.LeftOutMs.check())
}

// covers reports whether a job belongs to the sweep.
func (r *Report) covers(j Job) bool {
	return j.Seed >= r.From && j.Seed <= r.To && j.Seed%r.Shard.of() == r.Shard.Index && r.scenarioOf(j) >= 0
}

// Limits of a sweep, chosen so that job numbers always fit into 64 bits.
const (
	maxSeeds     = 1 << 40
	maxScenarios = 1 << 12
)

// extend prepares a report for resuming its sweep with a new last seed. The build, the first seed,
// the shard and the scenarios must be the same as before, and the last seed must not be lower.
func (r *Report) extend(build string, from, to uint64, shard Shard, scenarios []string) error {
	switch {
	case r.Build != build:
		return fmt.Errorf("%w: it was made by build %s, and this is build %s; start again without resuming", ErrReport, r.Build, build)
	case len(r.Parts) > 0:
		return fmt.Errorf("%w: it was merged from several; resume these instead", ErrReport)
	case r.Shard != shard:
		return fmt.Errorf("%w: it is of shard %v, not of %v", ErrReport, r.Shard, shard)
	case r.From != from || to < r.To || !slices.Equal(r.Scenarios, scenarios):
		return fmt.Errorf("%w: it covers seeds %d..%d of %q; give the same seeds and scenarios, or a higher last seed", ErrReport, r.From, r.To, r.Scenarios)
	}
	r.To = to
	r.Complete = r.Seeds == r.total()
	return nil
}

// cut makes the range of a report end at the last seed that was run. In a sweep with a time limit,
// the last seed is not known in advance.
func (r *Report) cut() {
	r.To, r.Complete = r.From, false
	if n := len(r.Done); n > 0 {
		r.To = r.job(r.Done[n-1][1] - 1).Seed
	}
}

// FaultKinds lists the kinds of faults that were applied, sorted.
func (r *Report) FaultKinds() []string { return slices.Sorted(maps.Keys(r.Faults)) }

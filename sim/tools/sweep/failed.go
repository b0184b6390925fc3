package sweep

import (
	"fmt"
	"maps"
	"reflect"
	"slices"

	"github.com/lockstep-log/lockstep/checker"
	"github.com/lockstep-log/lockstep/sim/known"
	"github.com/lockstep-log/lockstep/sim/schedule"
)

// FailedRun is a run with violations. If all of them are known failures, it counts as passed.
type FailedRun struct {
	Job
	Hash   Hash   `json:"hash"`
	Events uint64 `json:"events"`
	WallNs int64  `json:"wallNs"`
	known.Run
	Pinned map[int]schedule.Fault `json:"pinned,omitzero"` // see Outcome.Pinned
}

// firstNew returns the first violation that is no known failure, or nil.
func (f *FailedRun) firstNew() *known.Violation {
	if i := slices.IndexFunc(f.Violations, func(v known.Violation) bool { return v.Known == "" }); i >= 0 {
		return &f.Violations[i]
	}
	return nil
}

// knownNames returns the names of the run's known failures.
func (f *FailedRun) knownNames() (names []string) {
	for _, v := range f.Violations {
		if v.Known != "" && !slices.Contains(names, v.Known) {
			names = append(names, v.Known)
		}
	}
	return names
}

// jobsOf returns the runs with violations that meet a condition.
func (r *Report) jobsOf(condition func(*FailedRun) bool) (jobs []Job) {
	for i := range r.FailedRuns {
		if f := &r.FailedRuns[i]; condition(f) {
			jobs = append(jobs, f.Job)
		}
	}
	return jobs
}

// passedWithKnown is OnlyKnown with each seed counted once, and not at all if another of its runs has failed.
func (r *Report) passedWithKnown() int {
	onlyKnown := r.jobsOf(func(f *FailedRun) bool { return f.firstNew() == nil })
	failed := r.jobsOf(func(f *FailedRun) bool { return f.firstNew() != nil })
	return r.OnlyKnown - len(onlyKnown) + countSeeds(slices.Concat(onlyKnown, failed)) - countSeeds(failed)
}

// keptKnown is how many passing runs a report keeps for each known failure. It only counts the others.
const keptKnown = 1000

// addShown keeps what a run with violations has shown.
func (r *Report) addShown(job Job, o *Outcome) {
	f := FailedRun{Job: job, Hash: o.Hash, Events: o.Events, WallNs: o.WallNs, Pinned: o.Pinned}
	if o.shown != nil {
		f.Run = *o.shown
	}
	// The other violations of a run that differs when it is repeated may not happen again.
	if o.Oracle() == checker.Nondeterminism || (o.shown == nil && len(o.Violations) > 0) {
		f.Violations = []known.Violation{o.Violations[0].shown()}
	}
	if len(f.Violations) == 0 {
		return
	}
	r.countKnown(&f, 1)
	if o.Passed && !slices.ContainsFunc(f.knownNames(), func(name string) bool { return r.KnownRuns[name] <= keptKnown }) {
		return
	}
	at, _ := slices.BinarySearchFunc(r.FailedRuns, job, func(a FailedRun, j Job) int { return r.compareJobs(a.Job, j) })
	r.FailedRuns = slices.Insert(r.FailedRuns, at, f)
}

// countKnown adds a run to the counts of known failures, or takes it out of them if n is -1.
func (r *Report) countKnown(f *FailedRun, n int) {
	for _, name := range f.knownNames() {
		r.addKnownRuns(name, n)
	}
	if f.firstNew() == nil {
		r.OnlyKnown += n
	}
}

func (r *Report) addKnownRuns(name string, n int) {
	if r.KnownRuns == nil {
		r.KnownRuns = map[string]int{}
	}
	if r.KnownRuns[name] += n; r.KnownRuns[name] == 0 {
		delete(r.KnownRuns, name)
	}
}

// Judge applies a list of known failures to the runs of the report, in place of the list that it was made with.
func (r *Report) Judge(list known.List) {
	r.Result = nil
	patterns := map[string]*known.Pattern{}
	for i := range r.Known {
		patterns[r.Known[i].Name] = &r.Known[i].Pattern
	}
	same := map[string]bool{}
	for _, f := range list {
		same[f.Name] = reflect.DeepEqual(patterns[f.Name], &f.Pattern)
	}
	changed := slices.DeleteFunc(slices.Clone(list), func(f known.Failure) bool { return same[f.Name] })
	judge := func(run *known.Run) {
		for i := range run.Violations {
			switch v := &run.Violations[i]; {
			case v.Oracle == checker.Nondeterminism || same[v.Known]:
			case v.Known == "": // the other patterns have seen more of the run than the report has
				v.Known = changed.Match(run, i)
			default:
				v.Known = list.Match(run, i)
			}
		}
	}
	before := map[Job]Failure{}
	for _, f := range r.Failures {
		before[f.Job] = f
	}
	for i := range r.FailedRuns {
		f := &r.FailedRuns[i]
		first := f.firstNew()
		r.countKnown(f, -1)
		judge(&f.Run)
		r.countKnown(f, 1)
		if v := f.firstNew(); v == nil {
			delete(before, f.Job)
		} else if failure, listed := before[f.Job]; v != first || !listed {
			failure.Job, failure.Hash, failure.Oracle, failure.Message = f.Job, f.Hash, v.Oracle, v.Message
			before[f.Job] = failure
		}
	}
	for i := range r.Samples {
		judge(&r.Samples[i].Run)
	}
	r.Known = list
	if len(list) == 0 {
		r.Known = nil
	}
	r.setFailures(slices.AppendSeq([]Failure{}, maps.Values(before)))
}

// setFailures replaces the failures. A seed counts once, with its first failure, however many runs have repeated it.
func (r *Report) setFailures(all []Failure) {
	slices.SortFunc(all, func(a, b Failure) int { return r.compareJobs(a.Job, b.Job) })
	r.Failures = slices.CompactFunc(all, func(a, b Failure) bool { return r.number(a.Job) == r.number(b.Job) })
	r.Kinds = []FailureKind{}
	for i := range r.Failures {
		r.addKind(&r.Failures[i])
	}
	r.Failed = uint64(len(r.Failures))
	r.Passed = r.Seeds - r.Failed
}

// includeFailed adds the failed runs, the samples and the known failures of another report.
func (r *Report) includeFailed(o *Report) {
	r.FailedRuns, r.Samples = append(r.FailedRuns, o.FailedRuns...), append(r.Samples, o.Samples...)
	slices.SortFunc(r.FailedRuns, func(a, b FailedRun) int { return r.compareJobs(a.Job, b.Job) })
	r.OnlyKnown, r.ShrinkNs = r.OnlyKnown+o.OnlyKnown, r.ShrinkNs+o.ShrinkNs
	r.RepeatNs += o.RepeatNs
	for name, n := range o.KnownRuns {
		r.addKnownRuns(name, n)
	}
	for _, f := range o.Known {
		if !slices.ContainsFunc(r.Known, func(own known.Failure) bool { return own.Name == f.Name }) {
			r.Known = append(r.Known, f)
		}
	}
}

// checkFailed returns an error if the failed runs or the samples that were read from a file are not possible.
func (r *Report) checkFailed() error {
	for i := range r.FailedRuns {
		if f := &r.FailedRuns[i]; !r.covers(f.Job) || !r.Done.has(r.number(f.Job)) || len(f.Violations) == 0 || i > 0 && r.compareJobs(r.FailedRuns[i-1].Job, f.Job) >= 0 {
			return fmt.Errorf("the failed run of seed %d of %q has no violation, is out of order, or the report does not cover it", f.Seed, f.Scenario)
		}
	}
	described := map[Job]bool{}
	for i := range r.FailedRuns {
		described[r.FailedRuns[i].Job] = true
	}
	for _, f := range r.Failures {
		if !described[f.Job] {
			return fmt.Errorf("it lacks the violations of seed %d of %q; %s", f.Seed, f.Scenario, sweepAgain)
		}
	}
	for i := range r.Samples {
		if s := &r.Samples[i]; s.Index < 0 || s.Index >= len(s.Run.Violations) {
			return fmt.Errorf("the sample of seed %d of %q lacks its violation", s.Seed, s.Scenario)
		}
	}
	return nil
}

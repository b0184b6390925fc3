package sweep

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/lockstep-log/lockstep/sim/runs"
	"github.com/lockstep-log/lockstep/sim/timeline"
)

// Tried says where the faults of a sweep of whole programs have hit.
type Tried struct {
	Hit       int                `json:"hit"`       // steps at which a fault was aimed
	Reachable int                `json:"reachable"` // steps at which one could have been
	Steps     []TriedStep        `json:"steps"`     // the network first, and then by name
	Servers   []runs.ServerCount `json:"servers"`   // by name
	// Aimed is the number of further runs, which have repeated a seed with one more fault at a step.
	Aimed uint64 `json:"aimed,omitempty"`
	// Pending has such runs that were planned when the sweep ended. A resumed sweep makes them.
	Pending []Job `json:"pending,omitempty"`
	// Truncated means that the programs have further steps, which the report does not count.
	Truncated bool `json:"truncated,omitempty"`
}

// TriedStep says what the runs of a sweep have done at one step.
type TriedStep struct {
	timeline.Step
	Runs      uint64              `json:"runs"`                // in which it occurred
	Reachable bool                `json:"reachable,omitempty"` // see runs.StepCount
	Hits      map[string]StepHits `json:"hits,omitempty"`      // by runs.Strike.Outcome
}

// StepHits counts the runs in which a step had one outcome. A run with a known failure counts as failed, so that the
// counts hold for any list of known failures.
type StepHits struct {
	Passed ProbeCount `json:"passed,omitzero"`
	Failed ProbeCount `json:"failed,omitzero"`
}

// mostSteps bounds a report. Each run bounds its own steps, but random names can differ in each.
const mostSteps = 10_000

func compareSteps(a, b TriedStep) int {
	link := func(s *TriedStep) []string { // an answer stands beside its request
		if s.Answer {
			return []string{s.To, s.From, s.What, s.Site}
		}
		return []string{s.From, s.To, s.What, s.Site}
	}
	return cmp.Or(oneIf(a.OnDisk())-oneIf(b.OnDisk()), slices.Compare(link(&a), link(&b)), oneIf(a.Answer)-oneIf(b.Answer))
}

// triedBy returns what one run has tried, or nil if its guest has no steps.
func triedBy(job Job, o *Outcome) *Tried {
	if len(o.Steps)+len(o.Servers) == 0 {
		return nil
	}
	t := &Tried{Servers: o.Servers}
	for _, count := range o.Steps {
		s := TriedStep{Step: count.Step, Runs: 1, Reachable: count.Reachable, Hits: map[string]StepHits{}}
		for outcome, times := range count.Hits {
			n := ProbeCount{Runs: 1, Times: uint64(times), First: RunName(job)}
			if o.Passed && len(o.Known) == 0 {
				s.Hits[outcome] = StepHits{Passed: n}
			} else {
				s.Hits[outcome] = StepHits{Failed: n}
			}
		}
		t.Steps = append(t.Steps, s)
	}
	return t
}

// addTried adds what other runs have tried, which may be nil.
func (r *Report) addTried(o *Tried) {
	if o == nil {
		return
	}
	if r.Tried == nil {
		r.Tried = &Tried{Steps: []TriedStep{}, Servers: []runs.ServerCount{}}
	}
	t := r.Tried
	t.Truncated = t.Truncated || o.Truncated
	t.Aimed += o.Aimed
	for _, s := range o.Steps {
		r.addStep(s)
	}
	t.Hit, t.Reachable = countHit(t.Steps)
	for _, s := range o.Servers {
		at, found := slices.BinarySearchFunc(t.Servers, s, func(a, b runs.ServerCount) int { return cmp.Compare(a.Name, b.Name) })
		if !found {
			t.Servers = slices.Insert(t.Servers, at, runs.ServerCount{Name: s.Name})
		}
		t.Servers[at].Stoppable = t.Servers[at].Stoppable || s.Stoppable
		t.Servers[at].Stopped += s.Stopped
	}
}

func (r *Report) addStep(s TriedStep) {
	t := r.Tried
	at, found := slices.BinarySearchFunc(t.Steps, s, compareSteps)
	if !found && len(t.Steps) >= mostSteps {
		t.Truncated = true
		return
	}
	if !found {
		t.Steps = slices.Insert(t.Steps, at, TriedStep{Step: s.Step})
	}
	sum := &t.Steps[at]
	sum.Runs += s.Runs
	sum.Reachable = sum.Reachable || s.Reachable
	for outcome, n := range s.Hits {
		if sum.Hits == nil {
			sum.Hits = map[string]StepHits{}
		}
		old := sum.Hits[outcome]
		sum.Hits[outcome] = StepHits{Passed: r.sum(old.Passed, n.Passed), Failed: r.sum(old.Failed, n.Failed)}
	}
}

func countHit(steps []TriedStep) (hit, reachable int) {
	for i := range steps {
		hit += oneIf(len(steps[i].Hits) > 0)
		reachable += oneIf(steps[i].Reachable)
	}
	return hit, reachable
}

// aimed returns the number of aimed runs. The receiver may be nil.
func (t *Tried) aimed() uint64 {
	if t == nil {
		return 0
	}
	return t.Aimed
}

// byMedium returns the steps of the network, and those of disks.
func (t *Tried) byMedium() (network, disks []TriedStep) {
	at := slices.IndexFunc(t.Steps, TriedStep.OnDisk)
	if at < 0 {
		return t.Steps, nil
	}
	return t.Steps[:at], t.Steps[at:]
}

// check returns an error if the steps that were read from a file are not possible in its report.
func (t *Tried) check(r *Report) error {
	if t == nil {
		return nil
	}
	for i, job := range t.Pending {
		if BaseScenario(job.Scenario) == job.Scenario || !r.covers(job) || !r.Done.has(r.number(job)) || slices.Contains(t.Pending[:i], job) {
			return fmt.Errorf("the pending run of seed %d of %q is listed twice, or repeats no seed of the report", job.Seed, job.Scenario)
		}
	}
	for i, s := range t.Steps {
		if s.Runs > r.Seeds+t.Aimed || (i > 0 && compareSteps(t.Steps[i-1], s) >= 0) {
			return fmt.Errorf("the step %q is out of order, or has more runs than the report", s.Step)
		}
	}
	return nil
}

package explore

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"sync"

	"github.com/lockstep-log/lockstep/internal/sim/runs"
	"github.com/lockstep-log/lockstep/internal/sim/schedule"
	"github.com/lockstep-log/lockstep/internal/sim/timeline"
)

// A seed chooses its steps without knowledge of other runs, so it seldom hits one that few seeds reach. A sweep therefore
// adds aimed runs. Each repeats a seed with one more fault, at a step that this seed has reached and that no run has hit.
//
// Such a run has a scenario of its own, such as "whole+crash-5f3a09c1", whose name has the kind of the fault and the digest
// of the step. So a scenario and a seed identify it, like any other run. If it fails, its seed counts as failed.
//
// The choice depends only on the results of the seeds, taken in their order. It is the same for any number of workers.
const (
	seedsPerAim     = 3  // so at most a quarter of all runs are aimed
	seedsBeforeAims = 24 // until then, most steps that were not hit are common ones, which seeds will hit anyway
)

var aimedName = regexp.MustCompile(`^([^+]+)\+([a-z-]+)-([0-9a-f]{8})$`)

// parseAimed splits the name of an aimed run's scenario. It returns false for any other name.
func parseAimed(name string) (base, kind, digest string, ok bool) {
	parts := aimedName.FindStringSubmatch(name)
	if parts == nil || !slices.Contains(schedule.KindsAtSteps, parts[2]) {
		return "", "", "", false
	}
	return parts[1], parts[2], parts[3], true
}

// BaseScenario returns the scenario whose seed an aimed run repeats. Any other name stays as it is.
func BaseScenario(name string) string {
	base, _, _, _ := parseAimed(name)
	return cmp.Or(base, name)
}

// seedOf returns the run of the seed that an aimed run repeats. Any other job stays as it is.
func seedOf(job Job) Job { return Job{Scenario: BaseScenario(job.Scenario), Seed: job.Seed} }

// countSeeds counts runs as all figures of a report do: the aimed runs of a seed count as one with it.
func countSeeds(jobs []Job) int {
	seeds := map[Job]bool{}
	for _, job := range jobs {
		seeds[seedOf(job)] = true
	}
	return len(seeds)
}

// SeedText returns a text such as "seed 7". That of an aimed run has its scenario, without which the seed passes.
func SeedText(job Job) string {
	if BaseScenario(job.Scenario) != job.Scenario {
		return fmt.Sprintf("seed %d of %s", job.Seed, job.Scenario)
	}
	return fmt.Sprint("seed ", job.Seed)
}

// aimedScenario returns the scenario of an aimed run.
func (r *Registry) aimedScenario(name string) (runs.Scenario, bool) {
	base, kind, digest, ok := parseAimed(name)
	if !ok || r.AddAimed == nil {
		return runs.Scenario{}, false
	}
	scenario, err := r.Lookup(base)
	draw := scenario.Schedule
	scenario.Name = name
	scenario.Schedule = func(seed uint64) schedule.Schedule {
		s := draw(seed)
		s.Scenario = name
		r.AddAimed(&s, kind, digest)
		return s
	}
	return scenario, err == nil
}

// aims plans the aimed runs of a sweep.
type aims struct {
	next    uint64                // the number of the job whose result is taken next
	early   map[uint64]seedResult // the results of later jobs, which have ended before it
	resumed spans                 // the jobs of an earlier sweep, whose results do not come
	steps   map[timeline.Step]*aimedStep
	seeds   int // how many results were taken
	planned int
	pending []Job // the planned runs that have not ended

	mu    sync.Mutex // the goroutine that hands out jobs takes them from the queue
	queue []Job
}

// seedResult is what aims needs of the run of a seed.
type seedResult struct {
	steps []runs.StepCount
	// clean means that the run has passed without a known failure, so that a failure of an aimed run is news.
	clean bool
}

// aimedStep is what aims knows about a step.
type aimedStep struct {
	digest  string
	reached int      // by so many seeds
	job     Job      // the last clean one of them
	kinds   []string // of the faults that are still to be aimed at it
	hit     bool
	aimed   bool
}

// begin takes over what a resumed sweep has hit and planned. Any other step needs a new seed that reaches it.
func (a *aims) begin(r *Report) {
	*a = aims{early: map[uint64]seedResult{}, resumed: slices.Clone(r.Done), steps: map[timeline.Step]*aimedStep{}}
	if r.Tried == nil {
		return
	}
	a.seeds = int(r.Seeds)
	a.planned = int(r.Tried.Aimed) + len(r.Tried.Pending)
	a.pending = slices.Clone(r.Tried.Pending)
	a.queue = slices.Clone(r.Tried.Pending)
	for _, s := range r.Tried.Steps {
		a.steps[s.Step] = &aimedStep{digest: runs.DigestOf(s.Step), reached: int(s.Runs), hit: len(s.Hits) > 0}
	}
}

// count adds a run that has ended to the report, and plans further ones.
func (s *Sweep) count(r *Report, f finished) {
	failure := failureOf(f, s.folder(f.job))
	if i := slices.Index(s.aims.pending, f.job); i >= 0 {
		s.aims.pending = slices.Delete(s.aims.pending, i, i+1)
		r.addAimed(f.job, f.out, failure)
	} else {
		r.To = max(r.To, f.job.Seed)
		r.add(f.job, f.out, failure)
		s.planAims(r, f)
	}
	if r.Tried != nil {
		r.Tried.Pending = slices.Clone(s.aims.pending)
	}
}

// planAims is called with the result of each seed.
func (s *Sweep) planAims(r *Report, f finished) {
	if s.Registry.AddAimed == nil {
		return
	}
	a := &s.aims
	o := f.out
	clean := o.Passed && len(o.Known) == 0 && BaseScenario(f.job.Scenario) == f.job.Scenario
	a.early[r.number(f.job)] = seedResult{steps: o.Steps, clean: clean}
	for ; ; a.next++ {
		if result, ended := a.early[a.next]; ended {
			delete(a.early, a.next)
			a.take(r.job(a.next), result)
		} else if !a.resumed.has(a.next) {
			return
		}
	}
}

// take counts the result of the next seed, and plans as many runs as the seeds so far allow.
func (a *aims) take(job Job, result seedResult) {
	for _, count := range result.steps {
		s := a.steps[count.Step]
		if s == nil {
			if len(a.steps) >= mostSteps {
				continue
			}
			s = &aimedStep{digest: runs.DigestOf(count.Step)}
			a.steps[count.Step] = s
		}
		s.reached += oneIf(count.Reachable)
		s.hit = s.hit || len(count.Hits) > 0
		if result.clean && count.Reachable && !s.aimed {
			s.job = job
			s.kinds = kindsToAim(&count)
		}
	}
	a.seeds++
	for a.seeds >= seedsBeforeAims && a.planned < a.seeds/seedsPerAim {
		s := a.rarest()
		if s == nil {
			return
		}
		aimed := Job{Scenario: s.job.Scenario + "+" + s.kinds[0] + "-" + s.digest, Seed: s.job.Seed}
		a.pending = append(a.pending, aimed)
		a.mu.Lock()
		a.queue = append(a.queue, aimed)
		a.mu.Unlock()
		s.kinds = s.kinds[1:]
		s.aimed = true
		a.planned++
	}
}

// kindsToAim returns the faults for a step: the loss of a message, or a crash and then a power loss at an operation of a
// disk. If the cluster file permits none of these, it returns another.
func kindsToAim(s *runs.StepCount) []string {
	forbidden := func(kind string) bool { return !slices.Contains(s.Kinds, kind) }
	best := []string{schedule.Reset}
	if s.OnDisk() {
		best = []string{schedule.Crash, schedule.PowerLoss}
	}
	if best = slices.DeleteFunc(best, forbidden); len(best) > 0 {
		return best
	}
	others := slices.DeleteFunc(slices.Clone(schedule.KindsAtSteps), forbidden)
	return others[:min(len(others), 1)]
}

// rarest returns the step for the next run, or nil. A step gets its second fault only after all others have had one.
func (a *aims) rarest() (best *aimedStep) {
	for _, s := range a.steps {
		if len(s.kinds) == 0 || (s.hit && !s.aimed) {
			continue
		}
		if best == nil || cmp.Or(oneIf(s.aimed)-oneIf(best.aimed), s.reached-best.reached, cmp.Compare(s.digest, best.digest)) < 0 {
			best = s
		}
	}
	return best
}

// waiting reports whether a run is planned, but has not been handed out.
func (a *aims) waiting() bool {
	a.mu.Lock()
	defer a.mu.Unlock()
	return len(a.queue) > 0
}

// aimedJobs yields the runs that are planned so far, while there is time for them. Only one goroutine may call it.
func (s *Sweep) aimedJobs(yield func(Job) bool) {
	a := &s.aims
	for a.waiting() && s.mayStart() {
		a.mu.Lock()
		job := a.queue[0]
		a.queue = a.queue[1:]
		a.mu.Unlock()
		if !yield(job) {
			return
		}
	}
}

// addAimed counts an aimed run that has ended. It adds only to the failures and the steps, so that all other figures of
// the report are those of the seeds.
func (r *Report) addAimed(job Job, o *Outcome, failure Failure) {
	if !o.Passed {
		r.setFailures(append(r.Failures, failure))
	}
	r.addShown(job, o)
	tried := cmp.Or(triedBy(job, o), &Tried{})
	tried.Aimed = 1
	r.addTried(tried)
}

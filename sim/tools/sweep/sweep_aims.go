package sweep

import (
	"cmp"
	"slices"
	"sync"

	"github.com/lockstep-log/lockstep/sim/runs"
)

// A seed chooses its steps without knowledge of other runs, so it seldom hits one that few seeds reach. A sweep
// therefore adds aimed runs. Each repeats a seed with one more fault, at a step that this seed has reached: see
// aims_choice.go. If it fails, its seed counts as failed.
//
// The choice depends only on results that are taken in a fixed order. It is the same for any number of workers.
const (
	seedsPerAim     = 3  // so at most a quarter of all runs are aimed
	seedsBeforeAims = 24 // until then, most steps that were not hit are common ones, which seeds will hit anyway
	unreadAims      = 32 // the choice does not wait for the results of the newest aimed runs, so these can run at once
)

// aims plans the aimed runs of a sweep.
type aims struct {
	next    uint64                // the number of the job whose result is taken next
	early   map[uint64]seedResult // the results of later jobs, which have ended before it
	resumed spans                 // the jobs of an earlier sweep, whose results do not come
	choice  aimChoice
	seeds   int // how many results were taken
	planned int
	pending []Job       // the planned runs that have not ended
	unread  []*aimedRun // the planned runs whose results the choice has not taken, the oldest first

	mu    sync.Mutex // the goroutine that hands out jobs takes them from the queue
	queue []Job
}

// seedResult is what aims needs of the run of a seed.
type seedResult struct {
	steps []runs.StepCount
	// clean means that the run has passed without a known failure, so that a failure of an aimed run is news.
	clean  bool
	causes []Signature
}

// aimedRun is a run that was planned.
type aimedRun struct {
	Job
	way    *way
	ended  bool
	causes []Signature
}

// causesIn returns what tells the failures of a run apart, as far as that is known without shrinking.
func causesIn(o *Outcome) (all []Signature) {
	for _, v := range slices.Concat(o.Violations, o.Known) {
		all = append(all, SignatureOf(v))
	}
	return all
}

// begin takes over what a resumed sweep has hit and planned. Any other step needs a new seed that reaches it.
func (a *aims) begin(r *Report) {
	*a = aims{early: map[uint64]seedResult{}, resumed: slices.Clone(r.Done), choice: newAimChoice(r.Tried)}
	if r.Tried == nil {
		return
	}
	a.seeds = int(r.Seeds)
	a.planned = int(r.Tried.Aimed) + len(r.Tried.Pending)
	a.pending = slices.Clone(r.Tried.Pending)
	a.queue = slices.Clone(r.Tried.Pending)
}

// count adds a run that has ended to the report, and plans further ones.
func (s *Sweep) count(r *Report, f finished) {
	a := &s.aims
	o := f.out
	failure := failureOf(f, s.folder(f.job))
	if i := slices.Index(a.pending, f.job); i >= 0 {
		a.pending = slices.Delete(a.pending, i, i+1)
		r.addAimed(f.job, o, failure)
		if i := slices.IndexFunc(a.unread, func(run *aimedRun) bool { return run.Job == f.job }); i >= 0 {
			a.unread[i].ended = true
			a.unread[i].causes = causesIn(o)
		}
	} else {
		r.To = max(r.To, f.job.Seed)
		r.add(f.job, o, failure)
		if s.Registry.AddAimed != nil {
			clean := o.Passed && len(o.Known) == 0 && seedOf(f.job) == f.job
			a.early[r.number(f.job)] = seedResult{steps: o.Steps, clean: clean, causes: causesIn(o)}
		}
	}
	a.advance(r)
	if r.Tried != nil {
		r.Tried.Pending = slices.Clone(a.pending)
	}
}

// advance takes the results that are next in their order, and plans as many runs as these allow.
func (a *aims) advance(r *Report) {
	for ; ; a.next++ {
		for len(a.unread) > unreadAims {
			oldest := a.unread[0]
			if !oldest.ended {
				return
			}
			a.choice.takeAimed(oldest.way, oldest.causes)
			a.unread = a.unread[1:]
		}
		if result, ended := a.early[a.next]; ended {
			delete(a.early, a.next)
			a.choice.takeSeed(r.job(a.next), result)
			a.seeds++
			a.plan()
		} else if !a.resumed.has(a.next) {
			return
		}
	}
}

// plan plans as many runs as the seeds so far allow.
func (a *aims) plan() {
	for a.seeds >= seedsBeforeAims && a.planned < a.seeds/seedsPerAim {
		job, chosen := a.choice.choose(a.planned%2 == 1)
		if chosen == nil {
			return
		}
		a.pending = append(a.pending, job)
		a.unread = append(a.unread, &aimedRun{Job: job, way: chosen})
		a.mu.Lock()
		a.queue = append(a.queue, job)
		a.mu.Unlock()
		a.planned++
	}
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

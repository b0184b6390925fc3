package explore

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	core "github.com/lockstep-log/lockstep/internal/sim/tools/explore"
)

// MutationHunt makes many small changes to the source, one at a time, and runs seeds until a run
// fails. A mutation that no run notices is a blind spot of the simulator, unless the changed code
// does the same as the original.
type MutationHunt struct {
	Module   *Module
	Packages []string // patterns of the packages to mutate, such as ./engine/...
	// Scenarios are run one after the other for each seed.
	Scenarios []string
	// Draw is the seed for the random choice of the mutations. The same source and the same Draw
	// give the same mutations.
	Draw  uint64
	Count int      // number of mutations
	Only  []string // ids of the mutations to try; if it is empty, Count mutations are drawn
	Seeds uint64   // the last seed to run; the first is 1
	// Time is the time limit of the hunt. When it has passed, no further mutation is tried. 0 means
	// no limit.
	Time    time.Duration
	Workers int
	Budget  Budget // of each run
	// File is the file to which each result is appended. If Resume is true and the file exists, the
	// hunt that wrote it is continued.
	File   string
	Resume bool
	// Progress is called for each mutation when a run has failed because of it, or when it has survived
	// all seeds. It is called on the goroutine that called Run.
	Progress func(*Fate)

	began   time.Time
	program string            // the mutated program
	dir     string            // for temporary files
	plain   map[Job]*plainRun // runs without a mutation
	results *mutationFile
}

// Fate is what has become of a mutation.
type Fate struct {
	Mutation
	Number int `json:"number"` // selects the mutation in the mutated program
	// Tried is the last seed that was tried. A run is skipped if the mutation would have no effect
	// in it, or if it fails even without the mutation. Its seed still counts as tried.
	Tried uint64 `json:"tried"`
	Runs  int    `json:"runs"`
	// Changed is the number of runs that the mutation has changed: their trace hash differs from that
	// of the same run without the mutation.
	Changed int `json:"changed"`
	// Seed is the lowest seed with which a run failed, or 0. Oracle and Message describe the first
	// violation of that run.
	Seed     uint64 `json:"seed,omitempty"`
	Scenario string `json:"scenario,omitempty"`
	Oracle   string `json:"oracle,omitempty"`
	Message  string `json:"message,omitempty"`
}

// Found reports whether a run has noticed the mutation.
func (f *Fate) Found() bool { return f.Seed != 0 }

// plainRun is a run of the mutated program with all mutations switched off.
type plainRun struct {
	Job
	Hash    Hash  `json:"hash"`
	Passed  bool  `json:"passed"`
	Reached []int `json:"reached"` // sorted numbers of the mutations that would have had an effect
}

// coverageSeeds is the number of seeds that are first run without any mutation. If none of these
// runs executes the code of a mutation, the mutation is tried only if MutationHunt.Only names it.
const coverageSeeds = 20

// mutationRounds divides the seeds into rounds: each number is the last seed of a round, and the
// remaining seeds are one more round. All mutations are tried with the seeds of a round before any is
// tried with those of the next, because the first seeds find most mutations.
var mutationRounds = []uint64{3, coverageSeeds, 100}

// spareDraws is how many mutations are drawn for each one that will be tried. The spare ones are
// needed, because many mutations are in code that the scenarios do not execute.
const spareDraws = 3

// Run tries the mutations and returns a Fate for each of them. If ctx ends early, it returns the
// results that it has by then.
func (h *MutationHunt) Run(ctx context.Context, dir string) ([]*Fate, error) {
	h.began, h.dir, h.plain = time.Now(), dir, map[Job]*plainRun{}
	drawn, err := h.build(ctx)
	if err != nil {
		return nil, err
	}
	defer h.results.close()
	var fates []*Fate
	for _, last := range append(slices.DeleteFunc(slices.Clone(mutationRounds), func(n uint64) bool { return n >= h.Seeds }), h.Seeds) {
		if fates != nil && h.timeOver() {
			return fates, nil
		}
		// Run at least coverageSeeds seeds: they decide which mutations are tried. This choice must not
		// depend on h.Seeds, so that a hunt can be resumed with more seeds.
		if err := h.runPlain(ctx, max(last, coverageSeeds)); err != nil || ctx.Err() != nil {
			return fates, err
		}
		if fates == nil {
			fates = h.choose(drawn)
		}
		if err := h.round(ctx, fates, last); err != nil || ctx.Err() != nil {
			return fates, err
		}
	}
	return fates, nil
}

func (h *MutationHunt) timeOver() bool { return h.Time > 0 && time.Since(h.began) >= h.Time }

// build draws the mutations and builds the program that contains them. An element of the result is
// nil if its mutation does not compile.
func (h *MutationHunt) build(ctx context.Context) ([]*Mutation, error) {
	source, err := loadMutable(ctx, h.Module, h.Packages)
	if err != nil {
		return nil, err
	}
	drawn := source.candidates(h.Draw)
	if len(h.Only) > 0 {
		drawn = slices.DeleteFunc(drawn, func(m *Mutation) bool { return !slices.Contains(h.Only, m.ID) })
		unknown := slices.DeleteFunc(slices.Clone(h.Only), func(id string) bool {
			return slices.ContainsFunc(drawn, func(m *Mutation) bool { return m.ID == id })
		})
		if len(unknown) > 0 {
			return nil, fmt.Errorf("%w: the present source has no mutation %s; ids change with the code around them", ErrMutant, strings.Join(unknown, ","))
		}
	} else {
		drawn = drawn[:min(len(drawn), spareDraws*h.Count)]
	}
	h.results, err = openMutationFile(h.File, h.Resume, mutationHead{source.digest, h.Packages, h.Scenarios, h.Draw, h.Count, h.Only})
	if err != nil {
		return nil, err
	}
	changed, err := source.apply(drawn)
	if err == nil {
		t := &tree{module: h.Module}
		h.program, err = t.build(ctx, changed, h.dir, "sim-mutated")
	}
	if err != nil {
		h.results.close()
		return nil, fmt.Errorf("%w: %w", ErrMutant, err)
	}
	return drawn, nil
}

// choose selects the mutations to try. It returns a Fate for each of them, with its earlier results if
// there are any.
func (h *MutationHunt) choose(drawn []*Mutation) []*Fate {
	var fates []*Fate
	for i, m := range drawn {
		isReached := false
		for _, p := range h.plain {
			isReached = isReached || p.reaches(i+1)
		}
		if m == nil || len(h.Only) == 0 && (!isReached || len(fates) == h.Count) {
			continue
		}
		f := &Fate{Mutation: *m, Number: i + 1}
		if old := h.results.fates[m.ID]; old != nil {
			old.Mutation, old.Number, f = *m, i+1, old
		}
		fates = append(fates, f)
	}
	return fates
}

func (p *plainRun) reaches(number int) bool {
	_, found := slices.BinarySearch(p.Reached, number)
	return found
}

// runPlain runs the seeds 1 to `last` without a mutation. It skips runs whose results are already
// in the results file.
func (h *MutationHunt) runPlain(ctx context.Context, last uint64) error {
	var jobs []Job
	for seed := uint64(1); seed <= last; seed++ {
		for _, scenario := range h.Scenarios {
			job := Job{Scenario: scenario, Seed: seed}
			if p := h.results.plain[job]; p != nil {
				h.plain[job] = p
			}
			if h.plain[job] == nil {
				jobs = append(jobs, job)
			}
		}
	}
	return parallel(ctx, h.Workers, jobs, h.onePlain, func(p *plainRun) error {
		h.plain[p.Job] = p
		return h.results.add(mutationLine{Plain: p})
	})
}

// onePlain makes a run in which no mutation is on, and records which mutations the run reaches. Each
// run has a process of its own, because a process reports each mutation only once.
func (h *MutationHunt) onePlain(ctx context.Context, job Job) (*plainRun, error) {
	reached := filepath.Join(h.dir, fmt.Sprintf("reached-%s-%d", job.Scenario, job.Seed))
	r := &plainRun{Job: job}
	pool := Pool{Command: func() (*exec.Cmd, error) { return h.command(-1, reached), nil }, Workers: 1, Budget: h.Budget}
	err := core.Each(ctx, &pool, slices.Values([]Job{job}), func(_ Job, out *Outcome) bool {
		r.Hash, r.Passed = out.Hash, passedSomething(out)
		return true
	})
	if err = cmp.Or(err, ctx.Err()); err != nil {
		return nil, err
	}
	text, err := os.ReadFile(reached)
	if err != nil && !os.IsNotExist(err) {
		return nil, err
	}
	for line := range strings.Lines(string(text)) {
		number, err := strconv.Atoi(strings.TrimSpace(line))
		if err != nil {
			return nil, err
		}
		r.Reached = append(r.Reached, number)
	}
	slices.Sort(r.Reached)
	return r, os.RemoveAll(reached)
}

// command returns the command that starts a worker of the mutated program.
func (h *MutationHunt) command(number int, reached string) *exec.Cmd {
	cmd := exec.Command(h.program, WorkerCommand)
	cmd.Env = append(os.Environ(), fmt.Sprintf("%s=%d", mutationVariable, number), reachedVariable+"="+reached)
	return cmd
}

// passedSomething reports whether a run passed and had at least one successful operation.
func passedSomething(out *Outcome) bool { return out.Passed && out.Ops.OK > 0 }

// round takes the mutations that no seed has found yet, and runs them with further seeds, up to the
// seed `last`.
func (h *MutationHunt) round(ctx context.Context, fates []*Fate, last uint64) error {
	var open []*Fate
	for _, f := range fates {
		if !f.Found() && f.Tried < last {
			open = append(open, f)
		}
	}
	try := func(ctx context.Context, f *Fate) (*Fate, error) {
		if h.timeOver() {
			return nil, nil
		}
		tried := *f
		return &tried, h.try(ctx, &tried, last)
	}
	return parallel(ctx, h.Workers, open, try, func(tried *Fate) error {
		if tried == nil {
			return nil
		}
		*fates[slices.IndexFunc(fates, func(f *Fate) bool { return f.ID == tried.ID })] = *tried
		if h.Progress != nil && (tried.Found() || tried.Tried == h.Seeds) {
			h.Progress(tried)
		}
		return h.results.add(mutationLine{Fate: tried})
	})
}

// try runs the program with a mutation and the seeds after f.Tried, up to the seed `last`. It stops
// at the first run that fails.
func (h *MutationHunt) try(ctx context.Context, f *Fate, last uint64) error {
	var jobs []Job
	for seed := f.Tried + 1; seed <= last; seed++ {
		for _, scenario := range h.Scenarios {
			if plain := h.plain[Job{Scenario: scenario, Seed: seed}]; plain.Passed && plain.reaches(f.Number) {
				jobs = append(jobs, plain.Job)
			}
		}
	}
	pool := Pool{Command: func() (*exec.Cmd, error) { return h.command(f.Number, ""), nil }, Workers: 1, Budget: h.Budget}
	err := core.Each(ctx, &pool, slices.Values(jobs), func(job Job, out *Outcome) bool {
		f.add(h.plain[job], out)
		return !f.Found()
	})
	if f.Tried = last; f.Found() {
		f.Tried = f.Seed
	}
	return err
}

func (f *Fate) add(plain *plainRun, out *Outcome) {
	f.Runs++
	if out.Hash != plain.Hash {
		f.Changed++
	}
	if passedSomething(out) {
		return
	}
	f.Seed, f.Scenario, f.Oracle, f.Message = plain.Seed, plain.Scenario, NothingProven, "no operation succeeded"
	if len(out.Violations) > 0 {
		f.Oracle, f.Message = out.Violations[0].Oracle, out.Violations[0].Message
	}
}

// parallel calls `work` for each item, several at a time. It passes each result to the function
// `done`, on the caller's goroutine. It stops at the first error. If ctx ends, it returns nil, and
// `done` gets no result for the items whose `work` has not ended.
func parallel[T, R any](ctx context.Context, atOnce int, items []T, work func(context.Context, T) (R, error), done func(R) error) error {
	ctx, stop := context.WithCancelCause(ctx)
	defer stop(nil)
	results := make(chan R)
	var running sync.WaitGroup
	var begun atomic.Int64
	for range min(atOnce, len(items)) {
		running.Go(func() {
			for ctx.Err() == nil {
				i := int(begun.Add(1)) - 1
				if i >= len(items) {
					return
				}
				r, err := work(ctx, items[i])
				if ctx.Err() != nil {
					return
				}
				if err != nil {
					stop(failedWork{err})
					return
				}
				results <- r
			}
		})
	}
	go func() {
		running.Wait()
		close(results)
	}()
	for r := range results {
		if err := done(r); err != nil {
			stop(failedWork{err})
		}
	}
	if failed, ok := errors.AsType[failedWork](context.Cause(ctx)); ok {
		return failed.error
	}
	return nil
}

// failedWork wraps the error that made `parallel` stop its workers. The type distinguishes this
// error from a cancellation by the caller.
type failedWork struct{ error }

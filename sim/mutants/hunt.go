package mutants

import (
	"context"
	"fmt"
	"io"
	"iter"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/lockstep-log/lockstep/sim/tools/sweep"
)

// Hunt runs seeds with a planted bug until the expected oracle finds it.
type Hunt struct {
	Module *Module
	Pool   sweep.Pool // limits for the runs; the field Command of Pool is not used
	Seeds  uint64     // the last seed to try; the first is 1
	// Time is how long each bug is looked for. When it is up, the runs that have started are completed. 0 means no
	// limit.
	Time time.Duration
	// Known has a seed for some bugs, by the bug's id. This seed is tried before all others, because it
	// has found the bug in an earlier hunt.
	Known map[string]uint64
	// Keep is the folder in which each binary with a planted bug is saved under the bug's id. If it
	// is empty, no binary is saved.
	Keep string
}

// Catch says whether and how a planted bug was found.
type Catch struct {
	ID       string `json:"id"`
	About    string `json:"about"`
	Oracle   string `json:"oracle"`
	Scenario string `json:"scenario"`
	Found    bool   `json:"found"`
	By       string `json:"by,omitempty"` // the oracle that found the bug: Oracle, unless that is AnyOracle
	// Seed is the lowest seed with which the expected oracle found the bug, or 0 if it did not find the
	// bug. Seeds start at 1, so this is also the number of seeds that were needed. With
	// Hunt.Known, a lower seed may find the bug, too.
	Seed    uint64 `json:"seed"`
	Message string `json:"message,omitempty"`
	Seeds   uint64 `json:"seeds"` // number of seeds that were run
	// Fired has an entry for each oracle that reported a violation: the number of runs in which it
	// did so.
	Fired  map[string]int `json:"fired"`
	WallNs int64          `json:"wallNs"`
	// Unusable is why the bug could not be planted. It is empty if the bug was planted.
	Unusable string `json:"unusable,omitempty"`
}

// Each returns an iterator, which plants the given bugs and yields a result for every bug, in the
// order of `mutants`. One build contains as many bugs as can be merged, because a build usually
// takes much longer than finding a bug. The iterator tries several bugs at the same time, one for
// each worker of the pool.
func (h *Hunt) Each(ctx context.Context, mutants []Mutant, dir string) iter.Seq2[*Catch, error] {
	return func(yield func(*Catch, error) bool) {
		atOnce := max(1, min(h.Pool.Workers, len(mutants)))
		one := *h
		one.Pool.Workers = max(1, h.Pool.Workers/atOnce)
		type result struct {
			catch *Catch
			err   error
		}
		results := make([]chan result, len(mutants))
		for i := range results {
			results[i] = make(chan result, 1)
		}
		ctx, stop := context.WithCancel(ctx)
		var running sync.WaitGroup
		defer running.Wait()
		defer stop()
		shared := h.buildTogether(ctx, mutants, dir)
		var begun atomic.Int64
		for range atOnce {
			running.Go(func() {
				for {
					i := int(begun.Add(1)) - 1
					if i >= len(mutants) {
						return
					}
					var r result
					if slices.Contains(shared.ids, mutants[i].ID) {
						r.catch, r.err = one.hunt(ctx, &mutants[i], shared.binary)
					} else {
						r.catch, r.err = one.Run(ctx, &mutants[i], dir)
					}
					results[i] <- r
				}
			})
		}
		for _, r := range results {
			if r := <-r; !yield(r.catch, r.err) {
				return
			}
		}
	}
}

// together is a binary with several planted bugs.
type together struct {
	binary string
	ids    []string
}

// buildTogether builds one binary with all bugs that can be merged. Each bug that is not in the
// result needs a build of its own. The result is empty if Hunt.Keep is set, because each saved
// binary must contain only one bug. It is also empty if the common build fails. The separate builds
// then show which bug does not compile.
func (h *Hunt) buildTogether(ctx context.Context, mutants []Mutant, dir string) together {
	if len(mutants) < 2 || h.Keep != "" {
		return together{}
	}
	var built together
	m := merger{tree: &tree{module: h.Module}, added: map[string]string{}}
	for i := range mutants {
		if err := m.add(ctx, &mutants[i]); err == nil {
			built.ids = append(built.ids, mutants[i].ID)
		}
	}
	var err error
	if built.binary, err = m.tree.build(ctx, m.merged(), dir, "sim-merged"); err != nil {
		return together{}
	}
	return built
}

// Run builds a binary with the planted bug, using the folder dir, and runs seeds until the bug is
// found. It returns an error if the bug could not be tried. A bug that was not found is no error.
func (h *Hunt) Run(ctx context.Context, mutant *Mutant, dir string) (*Catch, error) {
	began := time.Now()
	binary, err := h.Module.Build(ctx, mutant, dir, fmt.Sprintf("sim-%s", mutant.ID))
	if err != nil {
		return nil, err
	}
	defer func() { _ = os.Remove(binary) }()
	if h.Keep != "" {
		if err := keepBinary(binary, filepath.Join(h.Keep, mutant.ID)); err != nil {
			return nil, fmt.Errorf("keeping the binary of %s: %w", mutant.ID, err)
		}
	}
	c, err := h.hunt(ctx, mutant, binary)
	c.WallNs = time.Since(began).Nanoseconds()
	return c, err
}

// hunt runs seeds with a binary that contains the planted bug. The binary may also contain other
// bugs.
func (h *Hunt) hunt(ctx context.Context, mutant *Mutant, binary string) (*Catch, error) {
	if known := h.Known[mutant.ID]; known > 0 {
		if c, err := h.search(ctx, mutant, binary, known, known); err != nil || c.Found {
			return c, err
		}
	}
	return h.search(ctx, mutant, binary, 1, h.Seeds)
}

// search runs the seeds from `first` to `last` until one of them finds the bug.
func (h *Hunt) search(ctx context.Context, mutant *Mutant, binary string, first, last uint64) (*Catch, error) {
	began := time.Now()
	c := &Catch{
		ID: mutant.ID, About: mutant.About, Oracle: mutant.Oracle, Scenario: mutant.Scenario,
		Fired: map[string]int{},
	}
	pool := h.Pool
	pool.Command = func() (*exec.Cmd, error) {
		cmd := exec.Command(binary, sweep.WorkerCommand)
		cmd.Env = append(os.Environ(), plantedBugVariable+"="+mutant.ID)
		return cmd, nil
	}
	// When a seed has found the bug, runs with lower seeds are still completed. The result is
	// therefore always the lowest seed, whatever the number of workers. Runs with higher seeds are
	// abandoned, because a planted bug can make a run last minutes.
	var found atomic.Bool
	var ended []uint64
	limit := h.Time // jobs may outlive this call, after which the caller changes h
	jobs := func(yield func(sweep.Job) bool) {
		for seed := first; seed <= last && !found.Load() && (limit == 0 || time.Since(began) < limit); seed++ {
			if !yield(sweep.Job{Scenario: mutant.Scenario, Seed: seed}) {
				return
			}
		}
	}
	err := sweep.Each(ctx, &pool, jobs, func(job sweep.Job, out *sweep.Outcome) bool {
		c.add(job, out)
		found.Store(c.Found)
		ended = append(ended, job.Seed)
		below := 0
		for _, seed := range ended {
			if seed < c.Seed {
				below++
			}
		}
		return !c.Found || uint64(below) < c.Seed-first
	})
	c.WallNs = time.Since(began).Nanoseconds()
	if err == nil {
		err = ctx.Err()
	}
	return c, err
}

// keepBinary copies a program and makes the copy executable.
func keepBinary(from, to string) error {
	f, err := os.Open(from)
	if err != nil {
		return err
	}
	defer func() { _ = f.Close() }()
	err = sweep.WriteFile(to, func(w io.Writer) error {
		_, err := io.Copy(w, f)
		return err
	})
	if err != nil {
		return err
	}
	return os.Chmod(to, 0o755)
}

func (c *Catch) add(job sweep.Job, out *sweep.Outcome) {
	c.Seeds++
	seen := map[string]bool{}
	for _, v := range out.Violations {
		if !seen[v.Oracle] {
			seen[v.Oracle] = true
			c.Fired[v.Oracle]++
		}
		if (v.Oracle == c.Oracle || c.Oracle == AnyOracle) && (!c.Found || job.Seed < c.Seed) {
			c.Found, c.By, c.Seed, c.Message = true, v.Oracle, job.Seed, v.Message
		}
	}
}

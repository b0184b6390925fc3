package sweep

import (
	"context"
	"iter"
	"os"
	"os/exec"
	"slices"
	"sync"
	"time"
)

// Pool runs jobs in worker processes, several at a time.
type Pool struct {
	// Command returns the command that starts a worker process.
	Command func() (*exec.Cmd, error)
	Workers int
	Budget  Budget
}

// SelfArgs are the arguments that this binary needs before a command of the simulator. The binary of a test needs
// them to run only the test that simulates (see package simtest).
var SelfArgs []string

// startDir is the folder in which this process has begun.
var startDir, _ = os.Getwd()

// SelfCommand returns the command that starts this binary as a worker.
func SelfCommand() (*exec.Cmd, error) {
	self, err := os.Executable()
	if err != nil {
		return nil, err
	}
	cmd := exec.Command(self, append(slices.Clone(SelfArgs), WorkerCommand)...)
	if len(SelfArgs) > 0 { // the worker runs the test from its beginning, and so changes the folder as this process has
		cmd.Dir = startDir
	}
	return cmd, nil
}

// SelfCommand returns the command that starts this binary as a worker for this registry.
func (r *Registry) SelfCommand() (*exec.Cmd, error) {
	cmd, err := SelfCommand()
	if err == nil {
		cmd.Env = slices.Concat(os.Environ(), r.WorkerEnv, r.knownEnv())
	}
	return cmd, err
}

// WorkerCommand is the command line argument that makes a binary a worker.
const WorkerCommand = "worker"

// finished is a job that has ended.
type finished struct {
	job   Job
	out   *Outcome
	extra string // why the files of a failure could not be saved, or ""
	peak  int64  // largest memory of the worker so far, in bytes

	audited  bool          // whether the run was repeated
	followed time.Duration // how long its followUp took
}

// followUp is called after each job, before the worker of this job gets the next one. So it can
// send further requests to this worker. If the worker died, p is nil. The result `alive` is true if
// the worker can be used again.
type followUp func(ctx context.Context, p *process, f *finished) (alive bool)

// Each runs jobs in a pool, and calls done on the caller's goroutine whenever one has ended. If done returns false or
// ctx ends, it abandons the other runs. The error is that of a worker that cannot be started or cannot make a run.
// The iterator runs on another goroutine, and may take one more step after Each has returned.
func Each(ctx context.Context, p *Pool, jobs iter.Seq[Job], done func(Job, *Outcome) bool) error {
	return p.each(ctx, jobs, nil, func(f finished) bool { return done(f.job, f.out) })
}

// each runs the jobs. It calls done() on the caller's goroutine whenever a job has ended. If done()
// returns false or ctx ends, the method abandons the other runs and returns nil. If a worker cannot
// be started or cannot make a run, the method abandons the other runs and returns an error.
func (p *Pool) each(ctx context.Context, jobs iter.Seq[Job], follow followUp, done func(finished) bool) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	queue := make(chan Job)
	ends := make(chan finished)
	failure := make(chan error, p.Workers)
	var workers sync.WaitGroup
	for range p.Workers {
		workers.Go(func() {
			if err := p.work(ctx, queue, ends, follow); err != nil {
				failure <- err
				cancel()
			}
		})
	}
	go func() {
		defer close(queue)
		for job := range jobs {
			select {
			case queue <- job:
			case <-ctx.Done():
				return
			}
		}
	}()
	go func() {
		workers.Wait()
		close(ends)
	}()
	for f := range ends {
		if ctx.Err() == nil && !done(f) {
			cancel()
		}
	}
	select {
	case err := <-failure:
		return err
	default:
		return nil
	}
}

// work runs jobs from the queue one after the other. It starts a new process when the last one died
// or uses much memory.
func (p *Pool) work(ctx context.Context, queue <-chan Job, ends chan<- finished, follow followUp) error {
	var proc *process
	defer func() {
		if proc != nil {
			proc.retire()
		}
	}()
	for job := range queue {
		if proc == nil {
			var err error
			if proc, err = p.start(); err != nil {
				return err
			}
		}
		out, alive, err := proc.ask(ctx, request{Job: job})
		f := finished{job: job, out: out, peak: proc.peak}
		if !alive {
			proc = nil
		}
		if ctx.Err() != nil {
			return nil
		}
		if err != nil {
			return err
		}
		ended := time.Now()
		if follow != nil && !follow(ctx, proc, &f) {
			proc = nil
		}
		f.followed = time.Since(ended)
		if proc != nil && proc.peak > p.Budget.recycleBytes() {
			proc.retire()
			proc = nil
		}
		ends <- f
	}
	return nil
}

func (p *Pool) start() (*process, error) {
	cmd, err := p.Command()
	if err != nil {
		return nil, err
	}
	return startProcess(cmd, p.Budget)
}

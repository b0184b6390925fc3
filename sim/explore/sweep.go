package explore

import (
	"cmp"
	"context"
	"os/exec"
	"time"

	"github.com/lockstep-log/lockstep/sim/cluster"
	"github.com/lockstep-log/lockstep/sim/tools/sweep"
)

type (
	// Pool runs jobs in worker processes, several at a time.
	Pool = sweep.Pool
	// Report is the result of a Sweep.
	Report = sweep.Report
	// Shrunk is the result of a Shrink.
	Shrunk = sweep.Shrunk
)

// WorkerCommand is the argument with which SelfCommand starts this binary. The binary must then call Registry.Worker.
const WorkerCommand = sweep.WorkerCommand

// SelfCommand is the usual Pool.Command: it starts this binary as a worker.
func SelfCommand() (*exec.Cmd, error) { return sweep.SelfCommand() }

// DefaultBudget is a Pool.Budget that is enough for a slow and busy machine.
func DefaultBudget() sweep.Budget { return sweep.DefaultBudget() }

// Sweep runs one or several scenarios, each with a range of seeds.
type Sweep struct {
	Registry  *Registry
	Scenarios []string
	From, To  uint64      // first and last seed
	Shard     sweep.Shard // the part of the seeds that is run
	Pool      Pool
	// Time is the duration after which the sweep starts no new runs; 0 means no limit. Runs that
	// have already started are completed, and at least one seed is always run. The report covers
	// only the seeds that were run.
	Time time.Duration

	// ReportPath is the file in which the report is saved every SaveEvery and at the end. If
	// it is empty, the report is not saved.
	ReportPath string
	SaveEvery  time.Duration
	// Resume is the report of an earlier sweep to continue, or nil.
	Resume *Report

	// Artefacts is the folder in which each failing run gets a folder of its own. The schedules of
	// all failures are saved there. Traces and histories are saved only for the first failures.
	// Keep is the number of these failures.
	Artefacts string
	Keep      int
	// Audit is the share of passing runs that are repeated, in runs per million. A repeated run
	// must give the same hash again. AuditAll repeats all passing runs. The same share of failing runs
	// is repeated, and also those that Keep asks for and the first of each kind.
	Audit uint64
	// MaxFailures is the number of failures after which the sweep stops. 0 means never.
	MaxFailures int

	// Command is the command line of the sweep, for the report.
	Command string

	// Progress is called after each run, on the goroutine that called Run.
	Progress func(*Report)
}

// Run runs all seeds. If ctx ends first, the report covers the runs that have ended, and the sweep
// can be resumed.
func (s *Sweep) Run(ctx context.Context) (*Report, error) {
	forAnyGuest := sweep.Sweep{
		Registry: cmp.Or(s.Registry, &Registry{}).Tools(), Scenarios: s.Scenarios,
		From: s.From, To: s.To, Shard: s.Shard,
		Pool: s.Pool, Time: s.Time, ReportPath: s.ReportPath, SaveEvery: s.SaveEvery, Resume: s.Resume,
		Artefacts: s.Artefacts, Keep: s.Keep, Audit: s.Audit, MaxFailures: s.MaxFailures, Command: s.Command, Progress: s.Progress,
	}
	return forAnyGuest.Run(ctx)
}

// Shrink searches for the smallest schedule that fails with the same signature as the original
// schedule.
type Shrink struct {
	// Pool runs the schedules. If the first run is fast, the later runs get a lower time limit than
	// the one in Pool.Budget.
	Pool Pool
	// Oracle is the oracle whose failure is preserved. If it is empty, the first failure is
	// preserved. A run passes even without recovery if recovery is proven to be impossible. To
	// shrink a run of this kind, set Oracle to Unrecoverable. The search then preserves the proof
	// instead of a failure.
	Oracle string
	Time   time.Duration // real time after which the search ends; 0 means no limit
	Runs   int           // number of runs after which the search ends; 0 means no limit
	// Progress is called after each round of runs.
	Progress func(sweep.ShrinkProgress)
}

// Run searches for the smallest schedule that fails in the same way as the given one. If ctx ends, the
// result is the smallest one that was found by then.
func (s *Shrink) Run(ctx context.Context, schedule cluster.Schedule) (*Shrunk, error) {
	shrink := sweep.Shrink{
		Pool: s.Pool, Oracle: s.Oracle, Time: s.Time, Runs: s.Runs, Progress: s.Progress, Edits: edits(),
	}
	return shrink.Run(ctx, schedule)
}

package explore

import (
	"context"
	"io"
	"time"

	"github.com/lockstep-log/lockstep/checker"
	"github.com/lockstep-log/lockstep/internal/sim/enginesim/enginetools"
	core "github.com/lockstep-log/lockstep/internal/sim/tools/explore"
	"github.com/lockstep-log/lockstep/scenarios"
	"github.com/lockstep-log/lockstep/sim/cluster"
	"github.com/lockstep-log/lockstep/sim/story"
)

// Registry describes what a simulator binary can run. A program can use it to run its own
// scenarios. With Options, the program can also supply its own workload and state machine.
type Registry struct {
	// Scenarios must not be empty. The first one is the default.
	Scenarios []scenarios.Scenario
	// Options apply to every run, except that Replay does not call Options.Sink.
	Options cluster.Options
	// Standstill is a limit in real time: if a run has no event for this long, the run counts as
	// hanging. 0 means 10 seconds. Standstill must be longer than the slowest Apply of the state
	// machine.
	Standstill time.Duration
	// Alone is set if a process can make only one run. Further runs have a process of their own.
	Alone bool
	// Difference, if it is set, describes the first event that differs when a run is repeated. It is called in
	// the process of the repeated run, which has stopped at this event.
	Difference func(*Divergence) string
}

// Standard returns the registry of cmd/sim.
func Standard() Registry { return Registry{Scenarios: scenarios.All()} }

func (r *Registry) core() *core.Registry { return enginetools.Registry(*r).Core() }

// Repeat makes a run once more, and compares it with the trace file of the first run. It returns a description of
// the first event that differs, or "" if the runs are equal. After a difference, no other simulation may run in this
// process (see Registry.Replay).
func (r *Registry) Repeat(s cluster.Schedule, trace string, first *Outcome) (differs string, err error) {
	return r.core().Repeat(s, trace, first)
}

// Pivot searches for the point of no return of a failed run. If all faults end at that moment or
// later, the run still fails in the same way.
//
// To test a moment, Pivot repeats the run and ends all faults at that moment. It first tests the
// moments at which faults begin. This gives an interval that contains the point of no return, and
// Pivot then narrows this interval. It assumes that a run which fails also fails if its faults last
// longer. This is not always true, so there may be an earlier point of no return. If one of the
// repeated runs hangs, the search cannot continue, and the result is nil.
func (r *Registry) Pivot(ctx context.Context, s cluster.Schedule, st *story.Story, v checker.Violation) (found *story.Pivot) {
	return r.core().Pivot(ctx, s, st, v)
}

// Lookup returns the scenario with the given name, or the default scenario if the name is "". It also
// finds the reference workloads, such as bench-r2, which Registry.Scenarios need not contain.
func (r *Registry) Lookup(name string) (scenarios.Scenario, error) { return r.core().Lookup(name) }

// Names returns the names of all scenarios in order.
func (r *Registry) Names() []string { return r.core().Names() }

// Usual returns the names of the scenarios that a sweep over all scenarios runs. It omits scenarios
// that are marked as Extra.
func (r *Registry) Usual() []string { return r.core().Usual() }

// Oracles returns everything that can fail a run: all declared oracles, and the scenarios' own checks.
func (r *Registry) Oracles() []checker.Oracle { return r.core().Oracles() }

// Schedule returns the schedule of a job.
func (r *Registry) Schedule(job Job) (cluster.Schedule, error) { return r.core().Schedule(job) }

// Replay repeats the run of a trace and compares every event. It returns the outcome of the run, or the
// first divergence.
//
// If the replay panics or hangs, its outcome says so, and there is no divergence.
//
// After a divergence, the run is ended in the middle of an event. The coroutines of the simulated nodes
// (see env.Task) then stay forever, and no other simulation may run in this process.
func (r *Registry) Replay(t *Recorded) (*Outcome, *Divergence, error) { return r.core().Replay(t) }

// Run runs a schedule in this process. It returns an error if the schedule is not valid or a file
// cannot be written. A panic in the run is not an error: the outcome then has a violation of the
// oracle Crash. If the run hangs, the outcome has a violation of the oracle Hang. This process can
// then do no further runs.
func (r *Registry) Run(s cluster.Schedule, rec Recording) (*Outcome, error) {
	return r.core().Run(s, rec)
}

// Watch is like Run, and also returns a description of everything that happened in the run. The
// description is nil if the simulator panicked or the run hangs.
func (r *Registry) Watch(s cluster.Schedule, rec Recording) (*story.Story, *Outcome, error) {
	return r.core().Watch(s, rec)
}

// Record runs a schedule and saves everything about the run in the folder dir: schedule.json,
// trace.bin, history.jsonl, report.txt, and page.html, which shows the run. If the simulator panicked
// or the run hangs, there are only schedule.json and report.txt.
func (r *Registry) Record(s cluster.Schedule, dir string) (*Outcome, error) {
	return r.core().Record(s, dir)
}

// Worker reads requests from its input, makes the requested runs and writes the replies. It returns
// when the input ends or a run hangs.
func (r *Registry) Worker(in io.Reader, out io.Writer) error { return r.core().Worker(in, out) }

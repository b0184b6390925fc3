package explore

import (
	"io"
	"time"

	"github.com/lockstep-log/lockstep/checker"
	"github.com/lockstep-log/lockstep/scenarios"
	"github.com/lockstep-log/lockstep/sim/cluster"
	"github.com/lockstep-log/lockstep/sim/cluster/enginestory"
	"github.com/lockstep-log/lockstep/sim/cluster/probes"
	"github.com/lockstep-log/lockstep/sim/tools/sweep"
)

// Registry describes what a simulator binary can run. A program can use it to run its own
// scenarios. With Options, the program can also supply its own workload and state machine.
type Registry struct {
	// Scenarios must not be empty. The first one is the default.
	Scenarios []scenarios.Scenario
	// Options apply to every run, except that a replay does not call Options.Sink.
	Options cluster.Options
	// Standstill is a limit in real time: if a run has no event for this long, the run counts as
	// hanging. 0 means 10 seconds. Standstill must be longer than the slowest Apply of the state
	// machine.
	Standstill time.Duration
}

type (
	// Job identifies a run by its scenario and its seed.
	Job = sweep.Job
	// Recording names the files for the trace and the history of a run.
	Recording = sweep.Recording
	// Outcome is the result of a run.
	Outcome = sweep.Outcome
)

// Standard returns the registry of cmd/sim.
func Standard() Registry { return Registry{Scenarios: scenarios.All()} }

var declaredProbes = sweep.DeclareProbes(probes.All()...)

// Tools returns the registry in the form that the tools take for any guest. It adds the engine's words, oracles and
// probes, and the ways to make its schedules smaller. The result also replays, records and explains runs.
func (r *Registry) Tools() *sweep.Registry {
	return &sweep.Registry{
		Scenarios:      r.Scenarios,
		Unlisted:       scenarios.References(),
		Guest:          r.Options.Run,
		Options:        r.Options.Observation(),
		Partitions:     true,
		Standstill:     r.Standstill,
		Narrator:       enginestory.Narrator{},
		Frame:          enginestory.DescribeFrame,
		Checks:         checker.AllOracles(),
		Probes:         declaredProbes,
		ProbesOptional: r.Options.NewWorkload != nil || r.Options.NewMachine != nil,
		Edits:          edits(),
		GoTest:         r.goTest,
	}
}

// Schedule returns the schedule of a job.
func (r *Registry) Schedule(job Job) (cluster.Schedule, error) { return r.Tools().Schedule(job) }

// Run runs a schedule in this process. It returns an error if the schedule is not valid or a file
// cannot be written. A panic in the run is not an error: the outcome then has a violation of the
// oracle "crash". If the run hangs, the outcome has a violation of the oracle "hang". This process can
// then do no further runs.
func (r *Registry) Run(s cluster.Schedule, rec Recording) (*Outcome, error) {
	return r.Tools().Run(s, rec)
}

// Repeat makes a run once more, and compares it with the trace file of the first run. It returns a description of
// the first event that differs, or "" if the runs are equal. After a difference, no other simulation may run in this
// process.
func (r *Registry) Repeat(s cluster.Schedule, trace string, first *Outcome) (differs string, err error) {
	return r.Tools().Repeat(s, trace, first)
}

// Worker makes the runs that a Sweep or a Shrink in another process asks for. It returns when the input ends or a
// run hangs.
func (r *Registry) Worker(in io.Reader, out io.Writer) error { return r.Tools().Worker(in, out) }

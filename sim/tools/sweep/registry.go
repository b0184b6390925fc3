package sweep

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/lockstep-log/lockstep/checker"
	"github.com/lockstep-log/lockstep/sim/known"
	"github.com/lockstep-log/lockstep/sim/runs"
	"github.com/lockstep-log/lockstep/sim/schedule"
	"github.com/lockstep-log/lockstep/sim/tools/story"
)

// Registry describes what a simulator binary can run. It needs Scenarios and Guest. With the other fields, a guest adds
// its own words and checks.
type Registry struct {
	// Scenarios must not be empty. The first one is the default.
	Scenarios []runs.Scenario
	// Unlisted has further scenarios, which only Lookup finds.
	Unlisted []runs.Scenario

	// AddAimed adds a fault of a kind to the schedule of a seed, at the step with a digest (see runs.DigestOf). It is nil if
	// the runs have no steps.
	AddAimed func(s *schedule.Schedule, kind, digest string)

	// Guest makes the runs.
	Guest runs.Func
	// Options apply to every run, except that Replay does not call Options.Sink.
	Options runs.Options

	// Partitions is set if the runs have the engine's partitions, with their elections and failovers. Otherwise the
	// tools speak of programs on machines.
	Partitions bool
	// OwnProcesses is set if each program runs in a real process of its own. A run then takes about a hundred times as
	// long as one of the engine, has long logs, and cannot reach the variables of this binary.
	OwnProcesses bool
	// Inspectable is set if the runs obey Options.Stop.
	Inspectable bool

	// Standstill is a limit in real time: if a run has no event for this long, the run counts as
	// hanging. 0 means 10 seconds.
	Standstill time.Duration
	// Alone is set if a process can make only one run. Further runs have a process of their own.
	Alone bool
	// Difference, if it is set, describes the first event that differs when a run is repeated. It is called in
	// the process of the repeated run, which has stopped at this event.
	Difference func(*Divergence) string

	// Narrator tells the stories of runs. If it is nil, they have only what the machines show of any guest.
	Narrator story.Narrator
	// Frame describes a frame that one machine sends to another.
	Frame func([]byte) string
	// Checks has the oracles of the guest, for those who look for their names and meanings.
	Checks []checker.Oracle
	// Probes has the rare situations that the runs count: a result of DeclareProbes.
	Probes []runs.Probe
	// ProbesOptional is set if some of the required probes may be impossible, so that a sweep need not reach them.
	ProbesOptional bool
	// Edits has the guest's own ways to make a schedule smaller.
	Edits Edits
	// GoTest returns the source of a test for shrink --go-test. It is nil if no test can be written for this guest.
	GoTest func(GoTest) ([]byte, error)

	// Digest identifies what runs, as far as that is not part of this binary. Reports with different digests cannot be
	// merged or resumed.
	Digest string
	// Digests identifies each part of that, by a name for people. Schedules record it: see OtherPrograms.
	Digests map[string]string
	// WorkerEnv has the environment variables from which a worker learns what runs.
	WorkerEnv []string
	// File is the cluster file that a command needs to make the same runs, or "".
	File string

	// Known has the failures that do not fail a run. Workers get them if Registry.SelfCommand starts them.
	Known known.List
	// KnownFor is the cluster file to which they belong. Unlike File, it is also set in a test.
	KnownFor string
	// Accepted has the names of the runs.Remarks that the cluster file accepts.
	Accepted []string
	// FirstSettings has the most ordinary value of each setting of a cluster file.
	FirstSettings map[string]string
	// Servers returns the names of a cluster file's servers, or nil if the settings are not valid. It is nil for other guests.
	Servers func(settings map[string]string) []string

	heartbeat  func() // nil unless request.Heartbeats is set
	uncompared bool   // stories do without the run that has no faults
}

// StartsProcesses reports whether each run needs new processes, which takes time.
func (r *Registry) StartsProcesses() bool { return r.Alone || r.OwnProcesses }

// ErrScenario means that there is no scenario with the given name. The error of Lookup wraps it.
var ErrScenario = errors.New("unknown scenario")

// Lookup returns the scenario with the given name, or the default scenario if the name is "".
func (r *Registry) Lookup(name string) (runs.Scenario, error) {
	if name == "" {
		return r.Scenarios[0], nil
	}
	for _, s := range slices.Concat(r.Scenarios, r.Unlisted) {
		if s.Name == name {
			return s, nil
		}
	}
	if s, ok := r.aimedScenario(name); ok {
		return s, nil
	}
	return runs.Scenario{}, fmt.Errorf("%w %q; known: %s", ErrScenario, name, strings.Join(r.Names(), ", "))
}

// Names returns the names of all scenarios in order.
func (r *Registry) Names() []string {
	names := make([]string, len(r.Scenarios))
	for i, s := range r.Scenarios {
		names[i] = s.Name
	}
	return names
}

// Usual returns the names of the scenarios that a sweep over all scenarios runs. It omits scenarios
// that are marked as Extra.
func (r *Registry) Usual() []string {
	var names []string
	for _, s := range r.Scenarios {
		if !s.Extra {
			names = append(names, s.Name)
		}
	}
	return names
}

// Oracles returns everything that can fail a run: Checks, the failures that the tools find, and the scenarios' own checks.
func (r *Registry) Oracles() []checker.Oracle {
	all := slices.Clone(r.Checks)
	for _, o := range checker.AllOracles() {
		if slices.Contains([]string{checker.Crash, checker.Hang, checker.Memory, checker.NothingProven, checker.Nondeterminism}, o.Name) &&
			!slices.ContainsFunc(r.Checks, func(own checker.Oracle) bool { return own.Name == o.Name }) {
			all = append(all, o)
		}
	}
	for _, s := range r.Scenarios {
		if s.Check != nil {
			all = append(all, checker.Oracle{Name: s.Name, About: "the scenario's own check: " + s.About})
		}
	}
	return all
}

// Trimmed returns a schedule in the form in which this guest's own schedules are written. For programs, it removes the
// engine's fields, which older files have. If a fault needs one of these fields, the schedule stays as it is.
func (r *Registry) Trimmed(s schedule.Schedule) schedule.Schedule {
	if r.Partitions || !r.Scenarios[0].Schedule(s.Seed).Programs {
		return s
	}
	trimmed := s.ForPrograms()
	if trimmed.Validate() != nil {
		return s
	}
	return trimmed
}

// Job identifies a run of a sweep.
type Job struct {
	Scenario string `json:"scenario"`
	Seed     uint64 `json:"seed"`
}

// Schedule returns the schedule of a job.
func (r *Registry) Schedule(job Job) (schedule.Schedule, error) {
	s, err := r.Lookup(job.Scenario)
	if err != nil {
		return schedule.Schedule{}, err
	}
	return s.Schedule(job.Seed), nil
}

package explore

import (
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/lockstep-log/lockstep/checker"
	"github.com/lockstep-log/lockstep/scenarios"
	"github.com/lockstep-log/lockstep/sim/cluster"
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

// ErrScenario means that there is no scenario with the given name. The error of Lookup wraps it.
var ErrScenario = errors.New("unknown scenario")

// Lookup returns the scenario with the given name, or the default scenario if the name is "". It also
// finds the reference workloads, such as bench-r2, which Registry.Scenarios need not contain.
func (r *Registry) Lookup(name string) (scenarios.Scenario, error) {
	if name == "" {
		return r.Scenarios[0], nil
	}
	for _, s := range r.Scenarios {
		if s.Name == name {
			return s, nil
		}
	}
	for _, ref := range References() {
		if ref.Scenario.Name == name {
			return ref.Scenario, nil
		}
	}
	return scenarios.Scenario{}, fmt.Errorf("%w %q; known: %s", ErrScenario, name, strings.Join(r.Names(), ", "))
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

// Oracles returns everything that can fail a run: all declared oracles, and the scenarios' own checks.
func (r *Registry) Oracles() []checker.Oracle {
	all := checker.AllOracles()
	for _, s := range r.Scenarios {
		if s.Check != nil {
			all = append(all, checker.Oracle{Name: s.Name, About: "the scenario's own check: " + s.About})
		}
	}
	return all
}

// Job identifies a run of a sweep.
type Job struct {
	Scenario string `json:"scenario"`
	Seed     uint64 `json:"seed"`
}

// Schedule returns the schedule of a job.
func (r *Registry) Schedule(job Job) (cluster.Schedule, error) {
	s, err := r.Lookup(job.Scenario)
	if err != nil {
		return cluster.Schedule{}, err
	}
	return s.Schedule(job.Seed), nil
}

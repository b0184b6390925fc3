package binaries

import (
	"fmt"
	"slices"
	"sync/atomic"
	"time"

	"github.com/lockstep-log/lockstep/checker/userprograms"
	"github.com/lockstep-log/lockstep/sim/runs"
	"github.com/lockstep-log/lockstep/sim/schedule"
	"github.com/lockstep-log/lockstep/sim/tools/sweep"
)

// Trial is a cluster together with what happens to it. A cluster file describes one.
type Trial struct {
	Cluster  Cluster
	Faults   []string      // the kinds of faults that seeds draw from
	Warmup   time.Duration // how long the cluster runs before the first fault
	Duration time.Duration // for how long faults are injected
	Settle   time.Duration // how long the clients may take to exit after that

	NoRollback bool // no seed takes an upgrade back
	Warned     bool `json:",omitzero"` // the cluster file has warnings

	// Digests is what each schedule has under that name.
	Digests map[string]string `json:"-"`

	// Settings are drawn by each seed. The other fields are those for their first values, and Apply changes a copy of the
	// trial for other values.
	Settings []Setting
	Apply    func(t *Trial, settings map[string]string) error `json:"-"`
}

// standstill is long, because a run itself notices a program that hangs, and can say more about it than the tools.
const standstill = time.Minute

// Registry returns what the tools need to run the trial.
func (t *Trial) Registry() *sweep.Registry {
	var last atomic.Pointer[Cluster] // of the run that has begun last
	last.Store(&t.Cluster)
	return &sweep.Registry{
		Scenarios: []runs.Scenario{{Name: schedule.WholeScenario, About: "whole programs on machines that fail", Schedule: t.draw}},
		Guest: func(s schedule.Schedule, o runs.Options) (*runs.Result, error) {
			chosen, err := t.with(s.Settings)
			if err != nil {
				return nil, fmt.Errorf("schedule: settings: %w", err)
			}
			last.Store(&chosen.Cluster)
			result, err := chosen.run(s, o)
			if err == nil {
				result.Settings = t.describe(s.Settings)
			}
			return result, err
		},
		AddAimed:      t.addAimed,
		OwnProcesses:  true,
		Inspectable:   true,
		Checks:        userprograms.Oracles(),
		Digests:       t.Digests,
		Standstill:    standstill,
		FirstSettings: t.FirstSettings(),
		Servers:       t.serverNames,
		Difference:    func(d *sweep.Divergence) string { return last.Load().difference(d) },
		Edits:         sweep.Edits{Settings: t.settingEdits(), Warmup: t.warmup},
	}
}

func (t *Trial) serverNames(settings map[string]string) []string {
	chosen, err := t.with(settings)
	if err != nil {
		return nil // the run reports the error
	}
	return chosen.Cluster.names().Machines
}

// warmup returns the warmup for the settings of a schedule.
func (t *Trial) warmup(s *schedule.Schedule) time.Duration {
	if chosen, err := t.with(s.Settings); err == nil {
		return chosen.Warmup
	}
	return t.Warmup // the run reports the error
}

// run runs a schedule, which may have been saved for another cluster, or written by hand.
func (t *Trial) run(s schedule.Schedule, o runs.Options) (*runs.Result, error) {
	servers := t.Cluster.Servers
	if s.Nodes != len(servers) {
		return nil, fmt.Errorf("schedule: nodes: it is for %d servers, but the cluster file has %d", s.Nodes, len(servers))
	}
	for i, f := range s.Faults {
		if f.Kind == schedule.Upgrade && !t.Cluster.mayUpgrade(&f) {
			return nil, fmt.Errorf("schedule: faults[%d].version: the cluster file has no version %q for its targets", i, f.Version)
		}
	}
	s.Workload.Clients = len(t.Cluster.Clients)
	c := t.Cluster
	c.faults = t.Faults
	c.warmup = t.Warmup
	c.duration = t.Duration
	result, err := c.Run(s, o)
	if err == nil {
		t.remark(&s, result)
	}
	return result, err
}

// mayUpgrade reports whether a target of an upgrade has its version.
func (c *Cluster) mayUpgrade(f *schedule.Fault) bool {
	for i, m := range c.Servers {
		struck := len(f.Nodes) == 0 || slices.Contains(f.Nodes, uint64(i+1))
		if struck && slices.ContainsFunc(m.Versions, func(p Program) bool { return p.Version == f.Version }) {
			return true
		}
	}
	return false
}

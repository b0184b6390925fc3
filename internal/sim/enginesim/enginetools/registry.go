// Package enginetools plugs the engine into the tools of package explore: its runs, words, oracles and probes
// (registry.go), and the ways to make its schedules smaller (edits.go).
package enginetools

import (
	"time"

	"github.com/lockstep-log/lockstep/checker"
	"github.com/lockstep-log/lockstep/internal/sim/enginesim/enginestory"
	"github.com/lockstep-log/lockstep/internal/sim/enginesim/options"
	"github.com/lockstep-log/lockstep/internal/sim/tools/explore"
	"github.com/lockstep-log/lockstep/scenarios"
	"github.com/lockstep-log/lockstep/sim/cluster"
)

// Registry has the fields of the Registry of package sim/explore, which can therefore be converted to it.
type Registry struct {
	Scenarios  []scenarios.Scenario
	Options    cluster.Options
	Standstill time.Duration
	Alone      bool
	Difference func(*explore.Divergence) string
}

var probes = explore.DeclareProbes(cluster.Probes()...)

// Core returns the registry for the tools.
func (r Registry) Core() *explore.Registry {
	return &explore.Registry{
		Scenarios: r.Scenarios, Unlisted: scenarios.References(),
		Guest: options.Func(r.Options), Partitions: r.Options.NewGuests == nil, Options: options.OfTools(r.Options),
		Standstill: r.Standstill, Alone: r.Alone, Difference: r.Difference,
		Frame: enginestory.DescribeFrame, Checks: checker.AllOracles(), Edits: Edits(),
		Probes: probes, ProbesOptional: r.Options.NewWorkload != nil || r.Options.NewMachine != nil,
	}
}

// Package options converts between cluster.Options, which released packages take, and runs.Options, which the tools
// take. The former also say what runs on the machines.
package options

import (
	"github.com/lockstep-log/lockstep/internal/sim/runs"
	"github.com/lockstep-log/lockstep/sim/cluster"
)

// OfTools returns the part of o that says what a tool wants to see of a run.
func OfTools(o cluster.Options) runs.Options {
	return runs.Options{
		Sink: o.Sink, OnEvent: o.OnEvent, Observer: o.Observer, LiftNs: o.LiftNs,
		KeepHistory: o.KeepHistory, WithoutPorcupine: o.WithoutPorcupine,
	}
}

// With returns o, with t in place of the part that OfTools returns.
func With(o cluster.Options, t runs.Options) cluster.Options {
	o.Sink, o.OnEvent, o.Observer, o.LiftNs = t.Sink, t.OnEvent, t.Observer, t.LiftNs
	o.KeepHistory, o.WithoutPorcupine = t.KeepHistory, t.WithoutPorcupine
	return o
}

// Func returns the function that makes runs with the workload, the state machine or the programs of o.
func Func(o cluster.Options) runs.Func {
	return func(s cluster.Schedule, t runs.Options) (*runs.Result, error) { return cluster.Run(s, With(o, t)) }
}

package cluster

import (
	"github.com/lockstep-log/lockstep/checker"
	"github.com/lockstep-log/lockstep/engine"
	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/machine"
	"github.com/lockstep-log/lockstep/sim"
	"github.com/lockstep-log/lockstep/sim/runs"
)

// Options are the parameters of a run that are not part of its schedule. Only LiftNs and the
// functions whose names begin with New change what happens in the run.
type Options struct {
	// Sink receives every recorded event, for a trace file.
	Sink func(sim.Event)

	// OnEvent receives every event that the oracles see, for a debug log. Its
	// slices are valid only during the call.
	OnEvent func(checker.Event)

	// Observer receives details of the run that are shown to people, such as the requests of clients.
	Observer runs.Observer

	// LiftNs ends all faults at this virtual time, counted from the start of the run. Later faults
	// never begin. 0 means that the schedule alone decides.
	LiftNs int64

	// KeepHistory keeps the clients' operations in the Result if the run
	// passes. A failed run always has them.
	KeepHistory bool

	// WithoutPorcupine skips the library porcupine, which checks linearizability again after our
	// own check and takes about a twentieth of a run's time.
	WithoutPorcupine bool

	// NewWorkload makes the workload. If it is nil, the run uses NewLogLoad.
	NewWorkload func(World) Workload

	// NewMachine makes the state machine of each replica. If it is nil, the state machine is the
	// log, and the final content of the log is compared with what the clients wrote and read.
	NewMachine func(engine.MachineSpec) machine.StateMachine

	// network returns the network that a node uses instead of the simulated network n. Only tests
	// set it.
	network func(node env.NodeID, n env.Network) env.Network
}

// Observation returns the options that say what a tool wants to see of a run. They are the same for all guests.
func (o Options) Observation() runs.Options {
	return runs.Options{
		Sink: o.Sink, OnEvent: o.OnEvent, Observer: o.Observer, LiftNs: o.LiftNs,
		KeepHistory: o.KeepHistory, WithoutPorcupine: o.WithoutPorcupine,
	}
}

// observedBy returns o with the observation t.
func (o Options) observedBy(t runs.Options) Options {
	o.Sink = t.Sink
	o.OnEvent = t.OnEvent
	o.Observer = t.Observer
	o.LiftNs = t.LiftNs
	o.KeepHistory = t.KeepHistory
	o.WithoutPorcupine = t.WithoutPorcupine
	return o
}

// Run runs a schedule with the workload and the state machine of o, and with the observation t. It is the
// runs.Func of the engine.
func (o Options) Run(s Schedule, t runs.Options) (*Result, error) { return Run(s, o.observedBy(t)) }

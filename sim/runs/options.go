package runs

import (
	"github.com/lockstep-log/lockstep/checker"
	"github.com/lockstep-log/lockstep/diskmodel"
	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/netmodel"
	"github.com/lockstep-log/lockstep/sim"
	"github.com/lockstep-log/lockstep/sim/schedule"
)

// Func runs a schedule. It returns an error only if the schedule is invalid; problems in the run are violations in
// the Result. Each kind of guest has such a function, and it is all that a tool needs to make runs.
type Func func(schedule.Schedule, Options) (*Result, error)

// Options say what a tool wants to see of a run. Only LiftNs changes what happens.
type Options struct {
	// Sink receives every recorded event, for a trace file.
	Sink func(sim.Event)

	// OnEvent receives every event that the oracles see, for a debug log. Its
	// slices are valid only during the call.
	OnEvent func(checker.Event)

	// Observer receives details of the run that are shown to people, such as the requests of clients.
	Observer Observer

	// LiftNs ends all faults at this virtual time, counted from the start of the run. Later faults
	// never begin. 0 means that the schedule alone decides.
	LiftNs int64

	// KeepHistory keeps the clients' operations in the Result if the run
	// passes. A failed run always has them.
	KeepHistory bool

	// WithoutPorcupine skips the library porcupine, which checks linearizability again after our
	// own check and takes about a twentieth of a run's time.
	WithoutPorcupine bool

	// Nearby asks for Result.Nearby.
	Nearby bool

	// Stop, unless it is nil, stops a run of whole programs for a while.
	Stop *Stop

	// ForComparison marks a run of whole programs that only helps to explain another one. It ignores
	// Stop, and adds nothing to the coverage.
	ForComparison bool
}

// Observer receives details of a run that can be shown to people. These details are neither in the run's
// trace nor in its result. A function that is nil is not called. An observer must not change the
// run. The hash of the run does not depend on it.
type Observer struct {
	// Frame is called just before a node passes a frame to the network. It must not change the
	// frame. What the network does with the frame is in the trace: in the events of kind
	// sim.KindMessage whose Sum is sim.Sum(frame).
	Frame func(from, to env.NodeID, lane env.Lane, frame []byte)

	// Disk is called after each operation of a node's disk, with the time in nanoseconds.
	Disk func(atNs int64, node uint64, s diskmodel.Step)

	// Logged is called with each line that a program logs, before the trace gets it. It must not keep or change the line.
	Logged func(at netmodel.Addr, line []byte)

	// Attempt is called when a client sends a request to a node. When the answer reaches the
	// client, the run adds it to the Attempt.
	Attempt func(*Attempt)

	// Clock is called when the clocks of a node have changed. The parameters monotonicNs and wallNs
	// say how far the two clocks are ahead of the true time. A negative value means that the clock
	// is behind, for example because it was frozen.
	Clock func(atNs int64, node uint64, monotonicNs, wallNs int64)

	// Lost is called after each power loss, with the changes that it has undone.
	Lost func(atNs int64, node uint64, lost []diskmodel.Lost)
}

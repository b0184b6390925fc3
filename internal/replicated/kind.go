package replicated

import (
	"encoding"
	"fmt"

	"github.com/lockstep-log/lockstep/engine"
	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/machine"
	"github.com/lockstep-log/lockstep/engine/memstate"
	"github.com/lockstep-log/lockstep/internal/stable"
)

// State is the method that a user's type needs: C is the type of its commands, and R of their results.
type State[C, R any] interface {
	Apply(command C) (R, error)
}

// upgrader is implemented by states whose rules have changed (see lockstep.Config.Version).
type upgrader interface{ Upgrade(version int) }

// ownEncoding is implemented by states that encode themselves.
type ownEncoding interface {
	encoding.BinaryMarshaler
	encoding.BinaryUnmarshaler
}

// snapshotter is implemented by large states (see lockstep.State).
type snapshotter[S any] interface{ Snapshot() S }

// fingerprinter is implemented by states that compute their own fingerprint.
type fingerprinter interface{ Fingerprint() uint64 }

// Kind is a user's type with everything that is needed to replicate it.
type Kind[S State[C, R], C, R any] struct {
	fresh    func() S
	version  int // newest version of the rules that the program knows
	states   *stable.Codec[S]
	compared *stable.Codec[S] // for digests
	commands *stable.Codec[C]
	contents *stable.Codec[C] // for Content
	results  *stable.Codec[R]
	shape    uint64 // copies are compared only if this number is equal
	own      bool   // the state encodes itself

	// Before and After are called around each call of Apply, if they are not nil. The simulator sets them to
	// check the state. A command that the state refuses has an error.
	Before func(state S, command C)
	After  func(state S, command C, result R, err error)

	// Warn is called, on any goroutine, with a text about a field that is not kept as it is. It may be nil.
	Warn func(text string)

	// Peers is what the node knows about the commands that other nodes can read. It is nil in a simulation with only one
	// version of the program.
	Peers *Peers

	// MaxIDs is the number of ids at which new ones wait. It is above RememberedIDs, and equal on all nodes. Only tests
	// change it.
	MaxIDs int

	// Live has what needs more than an event loop. It is nil in the simulator.
	Live *Live
}

// Live lets other goroutines than the event loop use the states.
type Live struct {
	// NewCounter returns a counter that any goroutine may use.
	NewCounter func() Counter
	// Background calls `work` on another goroutine, and then `done` on the event loop with the given clock.
	Background func(loop env.Clock, work, done func())
	// Submit calls f on the event loop with the given clock. It may be called anywhere, and does not wait.
	Submit func(loop env.Clock, f func())
	// Slow is called on the event loop when commands have waited for SlowUse. It may be nil.
	Slow func()
	// Reused is called on the event loop when a command is dropped because another one had its id. It may be nil.
	Reused func(id string)

	refused refusedSnapshot // the last one
}

// NewKind returns the Kind of the states that the function `fresh` makes. It returns an error if a field
// of the state, of the commands or of the results cannot be kept.
func NewKind[S State[C, R], C, R any](fresh func() S, version int) (*Kind[S, C, R], error) {
	k := &Kind[S, C, R]{fresh: fresh, version: version, MaxIDs: maxIDs}
	var err error
	if k.states, err = stable.New[S](); err != nil {
		return nil, fmt.Errorf("the state cannot be replicated: %w", err)
	}
	k.compared, _ = stable.NewComparing[S]() // it refuses the same types
	k.shape = stable.Shape[S](digestFormat, uint64(version))
	_, own := any(*new(S)).(ownEncoding)
	k.own = own && stable.EncodesItself[S]()
	if k.commands, err = stable.New[C](); err != nil {
		return nil, fmt.Errorf("the commands cannot be replicated: %w", err)
	}
	k.contents, _ = stable.NewComparing[C]() // it refuses the same types
	if k.results, err = stable.New[R](); err != nil {
		return nil, fmt.Errorf("the results of commands cannot be sent to other nodes: %w", err)
	}
	return k, nil
}

// NewMachine makes the state machine of a replica. It has the type of engine.Config.NewMachine.
func (k *Kind[S, C, R]) NewMachine(s engine.MachineSpec) machine.StateMachine {
	m := &Machine[S, C, R]{group: s.Partition.Group, live: k.Live, access: newAccess(s.Env.Clock, k.Live)}
	c := memstate.Config[*state[S, C, R]]{
		Dir: s.Dir, New: func() *state[S, C, R] { return k.newState(m.access) },
		Stream: (*state[S, C, R]).stream, KeptBytes: simulatedKeptBytes,
		GoOnAfterDifference: k.Live == nil, // a simulation fails instead, and names the command
	}
	if k.Live != nil {
		c.Background, c.KeptBytes = m.access.background, 0
	}
	m.Machine = memstate.New(s.Env, s.Tasks, c, s.Fail)
	return m
}

// simulatedKeptBytes lets the small states of a simulation be saved as large ones are on a live node.
const simulatedKeptBytes = 256

// empty returns a first state that belongs to no replica.
func (k *Kind[S, C, R]) empty() *state[S, C, R] { return k.newState(nil) }

func (k *Kind[S, C, R]) newState(a *access) *state[S, C, R] {
	return &state[S, C, R]{kind: k, user: k.fresh(), access: a}
}

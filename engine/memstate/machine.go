package memstate

import (
	"cmp"
	"fmt"
	"io"
	"time"

	"github.com/lockstep-log/lockstep/engine/checkpoints"
	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/machine"
	"github.com/lockstep-log/lockstep/engine/wal"
	"github.com/lockstep-log/lockstep/internal/stack"
)

// Config says where the files of a Machine are and how to make its state.
type Config[S State] struct {
	// Dir is the directory of the Machine's files. The path is relative to the data directory. No
	// other Machine may use the same directory.
	// The right value is engine.MachineSpec.Dir.
	Dir string
	// New returns an empty state. The Machine uses it as the state at index 0, or loads a
	// checkpoint into it.
	New func() S
	// OnRepaired is called on the event loop when a damaged file was replaced. It may be nil.
	OnRepaired func(wal.Repaired)
	// Background calls `work`, and then `done` on the event loop. It returns at once. A live node can call
	// `work` on another goroutine. Default: the event loop calls both a little later. It is only used if
	// the state is a Snapshotter, or with Stream.
	Background func(work, done func())
	// Stream, if it is set, lets the Machine save and load states in the background, and write a large one to its
	// files piece by piece. It calls ready on the event loop, at once or later. The function `write` must then
	// write the bytes that State.Save would have appended when Stream was called. It is called once, in the
	// background, and then `end` is called on the event loop, unless the node has ended. If `write` panics, or
	// its error wraps machine.ErrBroken, the replica is taken out of service. Any other error ends the node.
	Stream func(state S, ready func(write func(io.Writer) error, end func()))
	// KeptBytes is the size up to which the encoding of a streamed state stays in memory. Default: 1 MiB.
	KeptBytes int
	// Version must grow when State.Fingerprint or State.Save gives other results for the same state. Replicas
	// are only compared if they have the same Version, and if their types have the same fields.
	Version uint64
	// GoOnAfterDifference lets replicas that differ go on, so that they give different answers. The difference is
	// only reported. By default, all replicas stop until an operator has chosen one.
	GoOnAfterDifference bool
}

// Machine keeps one State durable and equal on all replicas. All methods must be called on the
// event loop. The package comment lists what a Machine promises.
type Machine[S State] struct {
	store  store
	fresh  func() S
	tracer env.Tracer

	opened bool
	busy   bool // a checkpoint or a restore is under way

	state       S
	index, term uint64 // index and term of the last applied entry
	background  func(work, done func())

	stream     func(S, func(func(io.Writer) error, func()))
	keptBytes  int
	concurrent bool     // background may use other goroutines
	reading    env.Lock // held by the task of readLarge
	shedding   bool     // a timer will call shed

	version, digestVersion uint64 // Config.Version, and the version of digests once it is known
	stops                  bool
}

// New returns a Machine that keeps its files in cfg.Dir. The next call must be Open, Format or
// Reformat. The parameter `tasks` runs the operations that wait for the disk. The function `fail`
// is called at most once, when a write or a sync fails. The node must stop then, and no operation of
// the Machine completes after that. An engine.MachineSpec has the right values for `e`, `tasks`,
// `fail` and cfg.Dir.
func New[S State](e env.Env, tasks *env.Tasks, cfg Config[S], fail func(error)) *Machine[S] {
	m := &Machine[S]{store: store{fail: fail, onRepaired: cfg.OnRepaired}, fresh: cfg.New, version: cfg.Version}
	m.stops = !cfg.GoOnAfterDifference
	m.stream, m.keptBytes, m.concurrent = cfg.Stream, cmp.Or(cfg.KeptBytes, pieceBytes), cfg.Background != nil
	if m.background = cfg.Background; m.background == nil {
		m.background = m.inBackground
	}
	m.tracer = e.Tracer
	s := &m.store
	s.Store = checkpoints.Store[*record]{
		Dir: checkpoints.Dir{Disk: e.Disk, Name: cfg.Dir, Stopped: s.stopped}, Format: &recordFormat,
		Clock: e.Clock, Tasks: tasks, Failed: s.failed,
	}
	return m
}

var (
	_ machine.StateMachine = (*Machine[State])(nil)
	_ machine.Formatter    = (*Machine[State])(nil)
	_ machine.Source       = (*Machine[State])(nil)
	_ machine.Exporter     = (*Machine[State])(nil)
	_ machine.Comparer     = (*Machine[State])(nil)
)

// State returns the state after the last applied entry, for reading. Callers must not keep it,
// because Open and Restore replace it.
func (m *Machine[S]) State() S { return m.state }

// AppliedIndex returns the index of the last applied entry.
func (m *Machine[S]) AppliedIndex() uint64 { return m.index }

// Apply implements machine.StateMachine. An entry without data belongs to the engine and only
// changes the applied index. Such an entry may also skip some indexes, if the group has lost all
// other replicas and continues with this one (replica.TakeOver).
func (m *Machine[S]) Apply(e machine.Entry) machine.Result {
	if !m.opened {
		panic("memstate: Apply before Open")
	}
	if e.Index != m.index+1 && (e.Index <= m.index || len(e.Data) > 0) {
		panic(fmt.Sprintf("memstate: entry %d applied after entry %d", e.Index, m.index))
	}
	m.index, m.term = e.Index, e.Term
	if len(e.Data) == 0 {
		return machine.Result{Offset: -1}
	}
	r := m.state.Apply(e)
	r.Offset = -1 // only logs have offsets
	return r
}

// Fingerprint implements machine.StateMachine.
func (m *Machine[S]) Fingerprint() uint64 { return m.state.Fingerprint() }

// Close implements machine.StateMachine. Nothing is lost, because the journal has all entries after
// the last checkpoint.
func (m *Machine[S]) Close() { m.store.dead = true }

// become replaces the state by one that was loaded from the record r.
func (m *Machine[S]) become(state S, r *record) {
	m.state, m.index, m.term = state, r.index, r.term
	m.opened = true
}

// load returns the state in a record. A panic of State.Load is an error, so it only ends this replica.
func (m *Machine[S]) load(r *record) (state S, err error) {
	defer func() {
		if v := recover(); v != nil {
			err = fmt.Errorf("%w: %w", ErrLoad, stack.Recovered(v))
		}
	}()
	state = m.fresh()
	if err := state.Load(r.state()); err != nil {
		return state, fmt.Errorf("%w: %d bytes at index %d: %w", ErrLoad, len(r.state()), r.index, err)
	}
	return state, nil
}

// begin marks that a checkpoint or a restore is under way. It panics if the Machine is not open, or
// if a checkpoint or a restore is under way already.
func (m *Machine[S]) begin(what string) {
	if !m.opened || m.busy {
		panic("memstate: " + what + " before Open, or during a Checkpoint or Restore")
	}
	m.busy = true
}

// NoSpace reports whether the disk had no space for a checkpoint or a snapshot. The Machine checks
// at intervals whether there is space again; once there is, NoSpace returns false.
func (m *Machine[S]) NoSpace() bool { return m.store.NoSpace() }

func (m *Machine[S]) now() time.Duration { return m.store.Clock.Monotonic() }

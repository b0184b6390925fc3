package replicated

import (
	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/machine"
	"github.com/lockstep-log/lockstep/engine/memstate"
)

// Machine is the state machine of a replica. Other goroutines may use its state between two commands.
type Machine[S State[C, R], C, R any] struct {
	*memstate.Machine[*state[S, C, R]]
	group env.GroupID
	live  *Live // nil in the simulator

	access    *access
	switching bool // the switch to the exact encoding is proposed
	ticking   bool // a tick is proposed
	digester  digester
	closed    bool
}

// Free implements machine.Sharer.
func (m *Machine[S, C, R]) Free(resume func()) bool { return m.access.free(resume) }

// Restore implements machine.StateMachine. Reads and jobs go on with the state that it replaces.
func (m *Machine[S, C, R]) Restore(manifest machine.Manifest, from machine.Source, done func(machine.Checkpoint, error)) {
	m.Machine.Restore(manifest, from, func(c machine.Checkpoint, err error) {
		m.live.restored(m.group, manifest.Checkpoint.Index, err)
		done(c, err)
	})
}

// Close implements machine.StateMachine.
func (m *Machine[S, C, R]) Close() {
	m.Machine.Close()
	m.closed = true
	m.access.close()
}

// User returns the user's state after the last applied entry.
func (m *Machine[S, C, R]) User() S { return m.State().user }

// Rules returns the version of the state's rules that applies now.
func (m *Machine[S, C, R]) Rules() int { return m.State().rules }

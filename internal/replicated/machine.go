package replicated

import (
	"slices"
	"time"

	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/machine"
	"github.com/lockstep-log/lockstep/engine/memstate"
)

// Machine is the state machine of a replica. Reads can wait until it has applied the log up to an index.
type Machine[S State[C, R], C, R any] struct {
	*memstate.Machine[*state[S, C, R]]
	group env.GroupID
	live  *Live // nil in the simulator
	clock env.Clock
	lock  Lock // held while an entry changes the state

	background func(work, done func())
	digester   digester

	reads   []read
	expires env.Timer // for the oldest of the reads; nil if there are none
}

// read waits until the replica has applied an index.
type read struct {
	index    uint64
	deadline time.Duration
	done     func(reached bool)
}

// readPatience is how long a read waits for this replica. After that, the replica may be far behind, or out
// of service.
const readPatience = time.Second

// Apply implements machine.StateMachine.
func (m *Machine[S, C, R]) Apply(e machine.Entry) machine.Result {
	r := m.apply(e)
	m.serveReads()
	return r
}

func (m *Machine[S, C, R]) apply(e machine.Entry) machine.Result {
	m.lock.Lock()
	defer m.lock.Unlock()
	return m.Machine.Apply(e)
}

// Restore implements machine.StateMachine.
func (m *Machine[S, C, R]) Restore(manifest machine.Manifest, from machine.Source, done func(machine.Checkpoint, error)) {
	m.Machine.Restore(manifest, from, func(c machine.Checkpoint, err error) {
		m.live.restored(m.group, manifest.Checkpoint.Index, err)
		m.serveReads()
		done(c, err)
	})
}

// Close implements machine.StateMachine.
func (m *Machine[S, C, R]) Close() {
	m.Machine.Close()
	m.endReads(func(read) bool { return true }, false)
}

// User returns the user's state after the last applied entry.
func (m *Machine[S, C, R]) User() S { return m.State().user }

// Rules returns the version of the state's rules that applies now.
func (m *Machine[S, C, R]) Rules() int { return m.State().rules }

// awaitIndex calls done once the replica has applied the index, or with false if this takes too long.
func (m *Machine[S, C, R]) awaitIndex(index uint64, done func(reached bool)) {
	if m.AppliedIndex() >= index {
		done(true)
		return
	}
	m.reads = append(m.reads, read{index, m.clock.Monotonic() + readPatience, done})
	if m.expires == nil {
		m.expires = m.clock.AfterFunc(readPatience, m.expireReads)
	}
}

func (m *Machine[S, C, R]) serveReads() {
	if len(m.reads) > 0 {
		m.endReads(func(r read) bool { return m.AppliedIndex() >= r.index }, true)
	}
}

func (m *Machine[S, C, R]) expireReads() {
	now := m.clock.Monotonic()
	m.expires = nil
	m.endReads(func(r read) bool { return now >= r.deadline }, false)
	if len(m.reads) > 0 {
		m.expires = m.clock.AfterFunc(m.reads[0].deadline-now, m.expireReads)
	}
}

// endReads answers the reads for which the function `which` returns true.
func (m *Machine[S, C, R]) endReads(which func(read) bool, reached bool) {
	var ended []read
	m.reads = slices.DeleteFunc(m.reads, func(r read) bool {
		if !which(r) {
			return false
		}
		ended = append(ended, r)
		return true
	})
	for _, r := range ended {
		r.done(reached)
	}
}

package memstate

import (
	"fmt"
	"slices"
	"time"

	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/machine"
	"github.com/lockstep-log/lockstep/internal/stack"
)

// Checkpoint implements machine.StateMachine. Entries that are applied after the call are not part of
// the checkpoint. The state is encoded before Checkpoint returns, unless it is a Snapshotter or is streamed.
//
// If the disk is full, the error is env.ErrNoSpace. The last checkpoint stays valid, and Checkpoint
// may be called again.
func (m *Machine[S]) Checkpoint(meta []byte, done func(machine.Checkpoint, error)) {
	m.begin("Checkpoint")
	if m.stream != nil {
		st, h := m.beginStream(), header{id: m.store.NextID(), index: m.index, term: m.term}
		meta = slices.Clone(meta)
		m.put("memstate checkpoint", func(t *env.Task) (refused, failed error) { return m.commitStream(t, st, meta, h) }, done)
		return
	}
	captured := m.capture(meta)
	m.put("memstate checkpoint", func(t *env.Task) (full, failed error) {
		r, err := captured(t)
		if err != nil {
			return nil, err
		}
		return m.commit(t, r)
	}, done)
}

// capture returns a function that makes a checkpoint record with the next id from the state as it is now.
func (m *Machine[S]) capture(meta []byte) func(t *env.Task) (*record, error) {
	p := beginRecord(meta, len(m.store.durable.state()))
	h := header{id: m.store.NextID(), index: m.index, term: m.term}
	var save func(dst []byte) []byte
	if s, ok := any(m.state).(Snapshotter); ok {
		save = s.Snapshot()
	}
	if save == nil {
		r := sealRecord(m.state.Save(p), h, len(meta))
		return func(*env.Task) (*record, error) { return r, nil }
	}
	return func(t *env.Task) (r *record, err error) {
		t.Await(func(done func()) {
			m.background(func() {
				defer func() {
					if v := recover(); v != nil {
						err = fmt.Errorf("the state cannot be saved: %w", stack.Recovered(v))
					}
				}()
				r = sealRecord(save(p), h, len(meta))
			}, done)
		})
		return r, err
	}
}

// inBackground is the default of Config.Background.
func (m *Machine[S]) inBackground(work, done func()) {
	m.store.Clock.AfterFunc(backgroundDelay, func() {
		work()
		done()
	})
}

// backgroundDelay gives the node time to apply more entries. So if a snapshot shares memory with the state
// by mistake, the simulator notices.
const backgroundDelay = 10 * time.Millisecond

// commit makes the record r durable. If the disk is full, the error is in the result `full`. Any other
// error is in the result `failed`.
func (m *Machine[S]) commit(t *env.Task, r *record) (full, failed error) {
	return m.commitBy(r, func() (full, failed error) { return m.store.commit(t, r) })
}

// commitBy is like commit, and lets the function `write` make the record durable.
func (m *Machine[S]) commitBy(r *record, write func() (full, failed error)) (full, failed error) {
	full, failed = write()
	if full != nil && failed == nil {
		m.store.AwaitSpace(r.fileBytes())
	}
	return full, failed
}

// put runs the function `body` and then calls `done`. The function `body` commits a checkpoint or
// changes nothing. The comment of checkpoints.Store.Change explains the two errors that `body`
// returns.
func (m *Machine[S]) put(name string, body func(t *env.Task) (refused, failed error), done func(machine.Checkpoint, error)) {
	m.store.Change(name, body, func(refused error) {
		m.busy = false
		m.shed()
		if refused != nil {
			done(machine.Checkpoint{}, refused)
			return
		}
		done(m.store.durable.public(), nil)
	})
}

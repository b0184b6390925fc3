package memstate

import (
	"fmt"

	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/internal/panics"
	"github.com/lockstep-log/lockstep/engine/machine"
	"github.com/lockstep-log/lockstep/internal/stack"
)

// Export implements machine.Exporter. The result has the bytes that State.Save has written.
func (m *Machine[S]) Export(done func(machine.Result)) {
	m.export(func(r machine.Result) {
		panics.Trace(m.tracer, r.Err)
		done(r)
	})
}

func (m *Machine[S]) export(done func(machine.Result)) {
	if r := m.store.durable; m.stream != nil && (r.index != m.index || r.leftOut > 0) {
		m.exportStream(done)
		return
	}
	if r := m.store.durable; r.index == m.index {
		done(machine.Result{Data: r.state()})
		return
	}
	captured, err := m.tryCapture()
	if err != nil {
		done(machine.Result{Err: err})
		return
	}
	m.store.Tasks.Go("memstate export", func(t *env.Task) {
		r, err := captured(t)
		if err != nil {
			done(machine.Result{Err: err})
			return
		}
		done(machine.Result{Data: r.state()})
	})
}

// tryCapture is like capture, but returns an error if the state panics, so that only this request fails.
func (m *Machine[S]) tryCapture() (captured func(t *env.Task) (*record, error), err error) {
	defer func() {
		if v := recover(); v != nil {
			err = fmt.Errorf("the state cannot be saved: %w", stack.Recovered(v))
		}
	}()
	return m.capture(nil), nil
}

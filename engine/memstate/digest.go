package memstate

import (
	"github.com/lockstep-log/lockstep/engine/internal/panics"
	"github.com/lockstep-log/lockstep/engine/machine"
	"github.com/lockstep-log/lockstep/internal/stable"
	"github.com/lockstep-log/lockstep/internal/stack"
)

// Digest implements machine.Comparer. The sum is State.Fingerprint. If the state is a Snapshotter, it is a
// checksum of a snapshot instead, which does not stop the event loop. If the state panics, there is no digest.
func (m *Machine[S]) Digest(done func(machine.Digest)) {
	if m.digestVersion == 0 {
		m.digestVersion = stable.Shape[S](m.version)
	}
	var d machine.Digest
	var save func(dst []byte) []byte
	err := catchPanic(func() {
		if s, ok := any(m.state).(Snapshotter); ok {
			save = s.Snapshot()
		}
		if save == nil {
			d = machine.Digest{Version: m.digestVersion, Sum: m.fingerprint()}
		}
	})
	finish := func() {
		panics.Trace(m.tracer, err)
		done(d)
	}
	if save == nil {
		finish()
		return
	}
	version, size := m.digestVersion+1, len(m.store.durable.state())
	m.background(func() {
		err = catchPanic(func() { d = machine.Digest{Version: version, Sum: stable.Sum(save(make([]byte, 0, size)))} })
	}, finish)
}

// fingerprint also serves programs that are never simulated, whose State.Fingerprint may just return 0.
func (m *Machine[S]) fingerprint() uint64 {
	if sum := m.state.Fingerprint(); sum != 0 {
		return sum
	}
	return stable.Sum(m.state.Save(nil))
}

// StopsOnDifference implements machine.Comparer.
func (m *Machine[S]) StopsOnDifference() bool { return m.stops }

// catchPanic calls f and returns its panic, because a comparison must not end a replica that works.
func catchPanic(f func()) (err error) {
	defer func() {
		if v := recover(); v != nil {
			err = stack.Recovered(v)
		}
	}()
	f()
	return nil
}

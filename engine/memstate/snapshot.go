package memstate

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"slices"
	"time"

	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/machine"
)

// These constants belong to the format of a manifest's body, which the package comment describes.
const (
	bodyMagic   = 0x4d534d4c // "LMSM"
	bodyVersion = 1
	bodyBytes   = 8
)

func encodeBody() []byte {
	p := binary.LittleEndian.AppendUint32(nil, bodyMagic)
	return binary.LittleEndian.AppendUint32(p, bodyVersion)
}

// fileName returns the name that the state at an index has in the manifest of a snapshot. The name
// is the same on all replicas.
func fileName(index uint64) string { return fmt.Sprintf("at-%016x", index) }

// Snapshot implements machine.StateMachine. It describes the newest durable checkpoint. The
// snapshot has one file, which contains the state. The Machine itself is the machine.Source from
// which that file is read.
func (m *Machine[S]) Snapshot() (machine.Manifest, error) {
	if m.store.dead || !m.opened {
		return machine.Manifest{}, ErrStopped
	}
	if m.store.lost {
		return machine.Manifest{}, m.store.errLost()
	}
	r := m.store.durable
	m.store.shipped.used(r, m.now())
	public := r.public()
	public.Installed = false
	return machine.Manifest{
		Checkpoint: public, Body: encodeBody(),
		Files: []machine.FileInfo{{Name: fileName(r.index), Bytes: r.stateBytes(), Sum: r.stateSum}},
	}, nil
}

// ReadAt implements machine.Source for the state of the durable checkpoint, and for older ones
// that other replicas are still reading. For any other file the error is env.ErrNotExist.
func (m *Machine[S]) ReadAt(file string, off int64, n int, done func([]byte, error)) {
	s := &m.store
	r := s.durable
	if m.opened && !s.dead && r.leftOut > 0 && file == fileName(r.index) && s.shipped.find(file) == nil {
		m.readLarge(file, off, n, done)
		return
	}
	p, err := m.piece(file, off, n)
	// The callback does not check whether the Machine was closed meanwhile: `done` must be called
	// in any case.
	m.store.Clock.Post(func() { done(p, err) })
}

func (m *Machine[S]) piece(file string, off int64, n int) ([]byte, error) {
	if m.store.dead || !m.opened {
		return nil, ErrStopped
	}
	r := m.store.shipped.find(file)
	if r == nil && file == fileName(m.store.durable.index) {
		r = m.store.durable
	}
	if r == nil {
		return nil, fmt.Errorf("%w: no state %q; the newest one is %q", env.ErrNotExist, file, fileName(m.store.durable.index))
	}
	state := r.state()
	if off < 0 || n < 0 || off > int64(len(state)-n) {
		return nil, fmt.Errorf("%w: bytes %d to %d of %s, which has %d", env.ErrNotExist, off, off+int64(n), file, len(state))
	}
	m.store.shipped.used(r, m.now())
	return bytes.Clone(state[off:][:n]), nil
}

const (
	shippedFor  = 30 * time.Second // how long a replaced state stays in memory after its last read
	mostShipped = 2                // largest number of replaced states that stay in memory
)

// shipped holds the states that other replicas may still be reading. They stay in memory although
// newer checkpoints have replaced them.
type shipped struct {
	newest time.Duration // time at which Snapshot or ReadAt last used the durable state
	any    bool          // whether `newest` is set
	older  []shipment    // states that newer checkpoints have replaced, least recently used first
}

// shipment is the state of an old checkpoint, which other replicas are still reading.
type shipment struct {
	*record
	used time.Duration
}

// find searches the states that newer checkpoints have replaced. It returns the state whose
// snapshot file has the given name (see fileName), or nil if there is none.
func (s *shipped) find(file string) *record {
	for _, o := range s.older {
		if fileName(o.index) == file {
			return o.record
		}
	}
	return nil
}

// used records that Snapshot or ReadAt has just used the state in r. A state that a newer
// checkpoint replaces stays in memory for a while after its last use, so that other replicas can
// read the rest of it.
func (s *shipped) used(r *record, now time.Duration) {
	i := slices.IndexFunc(s.older, func(o shipment) bool { return o.record == r })
	if i < 0 {
		s.newest, s.any = now, true
	} else {
		s.older = append(slices.Delete(s.older, i, i+1), shipment{record: r, used: now})
	}
	s.drop(now)
}

// replaced is called when a newer checkpoint replaces r. If Snapshot or ReadAt has used r within
// the last 30 s (shippedFor), r stays in memory. The number of old checkpoints in memory never
// exceeds mostShipped.
func (s *shipped) replaced(r *record, now time.Duration) {
	s.drop(now)
	if s.any && now-s.newest < shippedFor && r.leftOut == 0 {
		s.keep(r, s.newest)
	}
	s.any = false
}

// keep adds a replaced state, which was last used at the given time.
func (s *shipped) keep(r *record, used time.Duration) {
	s.older = append(s.older, shipment{record: r, used: used})
	slices.SortStableFunc(s.older, func(a, b shipment) int { return int(max(-1, min(1, a.used-b.used))) })
	s.older = slices.Delete(s.older, 0, max(0, len(s.older)-mostShipped))
}

// drop removes the replaced states that were not used within the last 30 s (shippedFor).
func (s *shipped) drop(now time.Duration) {
	s.older = slices.DeleteFunc(s.older, func(o shipment) bool { return now-o.used >= shippedFor })
}

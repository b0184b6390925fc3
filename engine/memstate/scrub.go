package memstate

import (
	"bytes"
	"errors"
	"fmt"
	"io"

	"github.com/lockstep-log/lockstep/engine/env"
)

// scrubBytes is the number of bytes that a scrub reads at once.
const scrubBytes = 256 << 10

// Scrub compares both files of the durable checkpoint with the record in memory, and writes damaged
// files again. Before each read it calls the function `pace` with the number of bytes. This
// function may wait, to limit the rate. Damage is not an error: Scrub returns only errors of the
// disk, such as env.ErrNoSpace, and ErrStopped. But if the state is not in memory and both files are
// damaged, the error wraps machine.ErrCheckpointLost.
func (m *Machine[S]) Scrub(t *env.Task, pace func(t *env.Task, bytes int64)) error {
	s := &m.store
	if !m.opened || s.dead {
		return ErrStopped
	}
	m.store.shipped.drop(m.now())
	r := s.durable
	for _, name := range recordFormat.Files(r.id) {
		good := r.leftOut > 0 && s.holdsLarge(t, name, r, pace) || r.leftOut == 0 && s.holds(t, name, r.whole, pace)
		if s.dead {
			return ErrStopped
		}
		if good {
			continue
		}
		full, failed := s.Alone(t, func(t *env.Task) (full, failed error) { return m.rewrite(t, r.id, name) })
		if failed != nil && !s.dead {
			s.failed(failed)
		}
		if err := errors.Join(full, failed); err != nil {
			return fmt.Errorf("memstate: scrub of %s: %w", s.Path(name), err)
		}
	}
	return nil
}

// holds reports whether a file contains exactly the bytes `want`. It reads the file in pieces,
// because a state may be large. If a read fails, it tries once more. The result is also false if a
// newer checkpoint has replaced this one, and the file was therefore removed before it could be
// opened. The method `rewrite` recognizes this case.
func (s *store) holds(t *env.Task, name string, want []byte, pace func(*env.Task, int64)) bool {
	f, err := s.Open(t, name, env.OpenExisting)
	if err != nil {
		return false
	}
	defer f.Close()
	if size, err := t.Size(f); err != nil || size != int64(len(want)) {
		return false
	}
	p := make([]byte, min(len(want), scrubBytes))
	for off := 0; off < len(want); off += len(p) {
		piece := p[:min(len(p), len(want)-off)]
		pace(t, int64(len(piece)))
		n, err := t.ReadAt(f, piece, int64(off))
		if err != nil && !errors.Is(err, io.EOF) {
			n, _ = t.ReadAt(f, piece, int64(off))
		}
		if !bytes.Equal(piece[:n], want[off:][:len(piece)]) {
			return false
		}
	}
	return true
}

// rewrite writes one of the two files of a checkpoint again. The parameter `name` says which
// one. See checkpoints.Store.Rewrite for the errors.
func (m *Machine[S]) rewrite(t *env.Task, id uint64, name string) (full, failed error) {
	s := &m.store
	if s.durable.id != id {
		return nil, nil // a newer checkpoint has replaced this one in the meantime
	}
	r, err := m.readBack(t)
	if err != nil {
		return err, nil
	}
	full, failed = s.Rewrite(t, r, name)
	if full == nil && failed == nil {
		s.repaired(name, false)
	}
	return full, failed
}

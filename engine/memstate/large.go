package memstate

import (
	"errors"
	"fmt"
	"hash/crc32"
	"io"

	"github.com/lockstep-log/lockstep/engine/checkpoints"
	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/internal/crc"
	"github.com/lockstep-log/lockstep/engine/machine"
)

// The record of a large state that is streamed has only its head in memory: the header and meta. The state is read
// from the files when another replica needs it, or a damaged file, and is dropped again when nobody uses it.

// files writes both files of a checkpoint at the same time, under their temporary names.
type files struct {
	store   *store
	names   [2]string
	open    []env.File
	writing int    // number of writes that are under way
	wake    func() // of the task that waits for them
	err     error  // the first one
}

func (s *store) beginFiles(t *env.Task, id uint64) *files {
	w := &files{store: s, names: recordFormat.Files(id)}
	for i := range w.names {
		w.names[i] += checkpoints.Temporary
		if w.err == nil {
			var f env.File
			if f, w.err = s.Open(t, w.names[i], env.OpenNew); w.err == nil {
				w.open = append(w.open, f)
			}
		}
	}
	return w
}

// begin starts to write p to both files. After an error, it does nothing.
func (w *files) begin(p []byte, off int64) {
	if w.err == nil {
		w.err = w.store.Stopped()
	}
	if w.err != nil {
		return
	}
	for _, f := range w.open {
		w.writing++
		f.WriteAt(p, off, w.written)
	}
}

func (w *files) written(err error) {
	if err != nil && (w.err == nil || errors.Is(w.err, env.ErrNoSpace)) {
		w.err = err
	}
	if w.writing--; w.writing == 0 && w.wake != nil {
		w.wake()
	}
}

func (w *files) wait(t *env.Task) {
	if w.writing > 0 {
		t.Await(func(done func()) { w.wake = done })
		w.wake = nil
	}
}

func (w *files) close() {
	for _, f := range w.open {
		f.Close()
	}
	w.open = nil
}

func (w *files) remove(t *env.Task) error {
	w.close()
	return w.store.Remove(t, w.names[:]...)
}

// commit writes the head of the record, and then does what store.commit does.
func (w *files) commit(t *env.Task, r *record) (full, failed error) {
	w.begin(r.whole, 0)
	w.wait(t)
	if full, failed = checkpoints.FullOrFailed(w.err); failed != nil {
		return nil, failed
	} else if full != nil {
		return full, w.remove(t)
	}
	for _, f := range w.open {
		if err := w.store.Stopped(); err != nil {
			return nil, err
		}
		if err := t.Sync(f); err != nil {
			return nil, err
		}
	}
	w.close()
	if err := w.store.Publish(t, r.id); err != nil {
		return nil, err
	}
	return nil, w.store.adopt(t, r)
}

// shed drops the state of the durable record from memory if it is large, as soon as no other replica reads it.
func (m *Machine[S]) shed() {
	s := &m.store
	if m.shedding || m.stream == nil || s.dead || (len(s.durable.state()) <= m.keptBytes && len(s.shipped.older) == 0) {
		return
	}
	now := m.now()
	s.shipped.drop(now)
	used := s.shipped.any && now-s.shipped.newest < shippedFor
	if !used && len(s.durable.state()) > m.keptBytes {
		s.durable = s.durable.head()
	}
	if used || len(s.shipped.older) > 0 {
		m.shedding = true
		s.Clock.AfterFunc(shippedFor, func() {
			m.shedding = false
			m.shed()
		})
	}
}

// readBack returns the durable record with its state. If neither file is good, the
// error wraps machine.ErrCheckpointLost.
func (m *Machine[S]) readBack(t *env.Task) (r *record, err error) {
	s := &m.store
	head := s.durable
	if head.leftOut == 0 {
		return head, nil
	}
	for _, name := range recordFormat.Files(head.id) {
		var p []byte
		if p, err = s.ReadFile(t, name); err != nil {
			continue
		}
		if m.aside(t, func() { r, err = parseRecord(p) }); err == nil && r.header == head.header && r.stateSum == head.stateSum {
			return r, nil
		}
	}
	switch {
	case s.dead:
		return nil, ErrStopped
	case s.durable.id != head.id:
		return nil, fmt.Errorf("%w: a newer checkpoint has replaced %d in %s", env.ErrNotExist, head.id, s.Name)
	}
	s.lost = true
	return nil, s.errLost()
}

func (s *store) errLost() error {
	return fmt.Errorf("%w: neither file of checkpoint %d in %s is good", machine.ErrCheckpointLost, s.durable.id, s.Name)
}

// readLarge is ReadAt for a durable record whose state is not in memory. It does not wait for a checkpoint that
// is being written, which would remove the files.
func (m *Machine[S]) readLarge(file string, off int64, n int, done func([]byte, error)) {
	s := &m.store
	s.Tasks.Go("memstate read back", func(t *env.Task) {
		m.reading.Acquire(t)
		defer m.reading.Release()
		var p []byte
		var err error
		if file == fileName(s.durable.index) {
			var r *record
			if r, err = m.readBack(t); err == nil && r.id == s.durable.id {
				s.durable = r
			} else if err == nil {
				s.shipped.keep(r, m.now())
			}
		}
		if err == nil {
			p, err = m.piece(file, off, n)
		}
		m.shed()
		s.Clock.Post(func() { done(p, err) })
	})
}

// holdsLarge is like holds for a record without its state, which it compares by the checksum.
func (s *store) holdsLarge(t *env.Task, name string, r *record, pace func(*env.Task, int64)) bool {
	f, err := s.Open(t, name, env.OpenExisting)
	if err != nil {
		return false
	}
	defer f.Close()
	want := int64(len(r.whole)) + r.leftOut
	if size, err := t.Size(f); err != nil || size != want {
		return false
	}
	p, sum := make([]byte, min(want, scrubBytes)), uint32(0)
	for off := int64(0); off < want; off += int64(len(p)) {
		piece := p[:min(int64(len(p)), want-off)]
		pace(t, int64(len(piece)))
		n, err := t.ReadAt(f, piece, off)
		if err != nil && !errors.Is(err, io.EOF) {
			n, _ = t.ReadAt(f, piece, off)
		}
		sum = crc32.Update(sum, castagnoli, piece[:n])
	}
	return sum == crc.Join(crc32.Checksum(r.whole, castagnoli), r.stateSum, r.leftOut)
}

package memstate

import (
	"errors"
	"fmt"
	"slices"

	"github.com/lockstep-log/lockstep/engine/checkpoints"
	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/machine"
)

// Open implements machine.StateMachine. It loads the newest checkpoint. The errors are
// ErrNotFormatted, ErrForeign, ErrDamaged, ErrUnread, ErrVersion, ErrLoad and those of the disk.
// After an error the Machine stays closed, and Open may be called again.
func (m *Machine[S]) Open(done func(machine.Checkpoint, error)) {
	if m.opened || m.busy {
		panic("memstate: Open called again")
	}
	m.busy = true
	m.store.Tasks.Go("memstate open", func(t *env.Task) {
		err := m.recover(t)
		m.busy = false
		if err != nil {
			done(machine.Checkpoint{}, err)
			return
		}
		done(m.store.durable.public(), nil)
	})
}

// recover loads the newest checkpoint, makes sure that it is durable, and removes other files.
func (m *Machine[S]) recover(t *env.Task) error {
	s := &m.store
	s.Lock.Acquire(t)
	defer s.Lock.Release()
	names, ids, err := s.List(t)
	switch {
	case errors.Is(err, env.ErrNotExist):
		return fmt.Errorf("%w: no directory %s", ErrNotFormatted, s.Name)
	case err != nil:
		return err
	case len(ids) == 0:
		return fmt.Errorf("%w: no checkpoint in %s", ErrNotFormatted, s.Name)
	}
	r, lost, err := s.Read(t, ids[0], names)
	if err != nil {
		return err
	}
	state, err := m.loadAside(t, r)
	if err != nil {
		return fmt.Errorf("%s: %w", s.Path(recordFormat.Files(r.id)[0]), err)
	}
	isUnpublished := func(name string) bool { return slices.Contains(checkpoints.Unpublished(names, lost), name) }
	others := slices.DeleteFunc(slices.Clone(names), isUnpublished)
	if err := s.RemoveTemporary(t, others); err != nil {
		return err
	}
	s.durable = r
	if !checkpoints.IsDurable(ids, lost) {
		if err := s.recommit(t, names, lost, s.Damaged(r, names, ids, lost)); err != nil {
			return err
		}
	}
	m.become(state, s.durable)
	m.shed()
	return nil
}

// recommit writes the newest checkpoint again, under the next id, because the names of its files
// may not be durable (see package checkpoints). On a full disk, it names these files again instead.
// `names` lists the directory, `lost` the files of the checkpoint that are not good, and `damaged`
// those of them that a fault has destroyed.
func (s *store) recommit(t *env.Task, names, lost, damaged []string) error {
	full, failed := s.commit(t, s.durable.again(s.NextID()))
	if full != nil && failed == nil {
		if full, failed = s.Keep(t, s.durable.id, names, lost); full == nil && failed == nil {
			failed = s.RemoveOthers(t, names, s.durable.id)
		}
	}
	if err := errors.Join(full, failed); err != nil {
		return err
	}
	if err := s.RemoveTemporary(t, checkpoints.Unpublished(names, lost)); err != nil {
		return err
	}
	for _, name := range damaged {
		s.repaired(name, !slices.Contains(names, name))
	}
	return nil
}

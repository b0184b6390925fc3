package checkpoints

import (
	"errors"
	"slices"

	"github.com/lockstep-log/lockstep/engine/env"
)

// Unpublished returns those files in `lost` that still exist under their temporary names, by these names. The caller
// must not remove them before it has committed the checkpoint again, or has called Keep.
func Unpublished(names, lost []string) (temporary []string) {
	for _, name := range lost {
		if !slices.Contains(names, name) && slices.Contains(names, name+Temporary) {
			temporary = append(temporary, name+Temporary)
		}
	}
	return temporary
}

// Keep makes the newest checkpoint durable under its own id, if the disk has no room to commit it again. It creates no
// file. The parameters are results of List and Read. If a file is damaged or lost, the error is in the result `full`.
// After an error in `failed`, the state machine must stop.
//
// A name that a failed sync has missed only becomes durable if it is given again. So Keep gives each file its
// temporary name and then its own, one file after the other.
func (s *Store[R]) Keep(t *env.Task, id uint64, names, lost []string) (full, failed error) {
	if len(Unpublished(names, lost)) < len(lost) {
		return env.ErrNoSpace, nil
	}
	files := s.Format.Files(id)
	named := slices.DeleteFunc(files[:], func(name string) bool { return slices.Contains(lost, name) })
	for _, name := range lost {
		if full, failed := s.copyOver(t, named[0], name+Temporary); full != nil || failed != nil {
			return full, failed
		}
		if err := s.giveName(t, name); err != nil {
			return nil, err
		}
	}
	for _, name := range named {
		if err := s.Rename(t, name, name+Temporary); err != nil {
			return nil, err
		}
		if err := s.giveName(t, name); err != nil {
			return nil, err
		}
	}
	return nil, nil
}

// giveName durably renames a file from its temporary name.
func (s *Store[R]) giveName(t *env.Task, name string) error {
	if err := s.Rename(t, name+Temporary, name); err != nil {
		return err
	}
	return s.Sync(t)
}

// copyOver overwrites the file `to` with the bytes of the file `from`, and syncs it.
func (s *Store[R]) copyOver(t *env.Task, from, to string) (full, failed error) {
	p, err := s.ReadFile(t, from)
	if err != nil {
		return nil, errors.Join(s.Format.Unread, err)
	}
	f, err := s.Open(t, to, env.OpenExisting)
	if err != nil {
		return FullOrFailed(err)
	}
	defer f.Close()
	if err := s.writeAt(t, f, p, 0); err != nil {
		return FullOrFailed(err)
	}
	return nil, t.Sync(f)
}

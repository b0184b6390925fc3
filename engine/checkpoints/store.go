package checkpoints

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/lockstep-log/lockstep/engine/env"
)

// Store reads and writes the checkpoints of one state machine. All methods must be called on the
// event loop.
type Store[R Record] struct {
	Dir
	Format *Format[R]
	Clock  env.Clock
	Tasks  *env.Tasks
	Failed func(error) // called after an error of the disk; the state machine must stop then

	lastID     uint64 // the largest id that was seen or used
	lowOnSpace bool   // there was no space for the last checkpoint
	probing    bool   // a timer or a task checks whether there is space again
	needed     int64  // number of bytes that the method `probe` must be able to write
}

// NextID returns an id that was never used for a checkpoint. List must be called before the first
// call of NextID, because List finds the existing ids.
func (s *Store[R]) NextID() uint64 {
	s.lastID++
	return s.lastID
}

// SkipIDs makes sure that NextID returns only ids larger than id.
func (s *Store[R]) SkipIDs(id uint64) { s.lastID = max(s.lastID, id) }

// Change runs the function `body` in a task of its own, while no other task changes files. `body`
// returns two errors:
//   - `refused` means that `body` has changed nothing, for example because the disk is full. Change
//     passes this error to `done`.
//   - `failed` means that the disk has failed and files may have changed. The state machine must
//     then stop, so Change calls Failed instead of `done`.
//
// Without an error, `done` gets nil. If the state machine has stopped, `done` is not called.
func (s *Store[R]) Change(name string, body func(t *env.Task) (refused, failed error), done func(refused error)) {
	s.Tasks.Go(name, func(t *env.Task) {
		refused, failed := s.Alone(t, body)
		switch {
		case s.Stopped() != nil:
		case failed != nil:
			s.Failed(failed)
		default:
			done(refused)
		}
	})
}

// List returns the names of all files in the directory, and the ids of the checkpoints
// that have at least one file, the newest first. If there is no such checkpoint, but one of another
// kind of state machine, the error wraps Format.Foreign.
func (s *Store[R]) List(t *env.Task) (names []string, ids []uint64, err error) {
	if err := s.Stopped(); err != nil {
		return nil, nil, err
	}
	names, err = t.List(s.Disk, s.Name)
	for _, name := range names {
		if id, ok := s.Format.ID(name); ok && !slices.Contains(ids, id) {
			ids = append(ids, id)
		}
	}
	slices.Sort(ids)
	slices.Reverse(ids)
	if len(ids) > 0 {
		s.SkipIDs(ids[0])
	} else if s.Format.isForeign(names) {
		return nil, nil, fmt.Errorf("%w: %s", s.Format.Foreign, s.Name)
	}
	return names, ids, err
}

// Read reads both files of a checkpoint. The parameter `names` lists the files that exist. One good
// file is enough. The result `lost` lists the files that must be written again.
//
// If neither file is good, the error depends on both files. It is Format.Version if another version
// of the program wrote one of them. Otherwise it is Format.Unread if the disk could not read one of
// them, because that file may be good. In all other cases it is Format.Damaged.
func (s *Store[R]) Read(t *env.Task, id uint64, names []string) (r R, lost []string, err error) {
	var found []R
	var errs []error
	files := s.Format.Files(id)
	for _, name := range files {
		err := fmt.Errorf("%w: %s: there is no such record", s.Format.Damaged, s.Path(name))
		var one R
		if slices.Contains(names, name) {
			one, err = s.ReadOne(t, name)
		}
		if err != nil {
			lost, errs = append(lost, name), append(errs, err)
			continue
		}
		found = append(found, one)
	}
	switch len(found) {
	case 0:
		return r, lost, s.bestHope(errs)
	case 1:
		return found[0], lost, nil
	}
	if string(found[0].Bytes()) == string(found[1].Bytes()) {
		return found[0], nil, nil
	}
	if supersedes := s.Format.Supersedes; supersedes != nil {
		if supersedes(found[0], found[1]) {
			return found[0], files[1:], nil
		}
		if supersedes(found[1], found[0]) {
			return found[1], files[:1], nil
		}
	}
	return r, nil, fmt.Errorf("%w: the two records of checkpoint %d in %s differ", s.Format.Damaged, id, s.Name)
}

// IsDurable reports whether the newest checkpoint is known to be durable. ids and lost are
// results of List and Read. If IsDurable returns false, the caller must commit the same
// checkpoint under a new id before it relies on it; the package comment has the reason.
func IsDurable(ids []uint64, lost []string) bool { return len(ids) == 1 && len(lost) == 0 }

// Damaged returns the files in the list `lost` that a fault of the disk has destroyed. It omits a
// missing file if the reason may be that the last process, or the machine, stopped during a commit.
// There are three such cases:
//   - Files of an older checkpoint still exist. They are removed at the end of a commit, so the
//     last commit may have been interrupted.
//   - The missing file still exists under its temporary name.
//   - The newest checkpoint has the state of a newly formatted state machine, so it may be the
//     first checkpoint. The first commit has no older files that could show whether it was
//     interrupted.
//
// The parameters are results of List and Read.
func (s *Store[R]) Damaged(newest R, names []string, ids []uint64, lost []string) []string {
	formatted := s.Format.IsFormatted(newest)
	return slices.DeleteFunc(slices.Clone(lost), func(name string) bool {
		return !slices.Contains(names, name) && (formatted || len(ids) > 1 || slices.Contains(names, name+Temporary))
	})
}

// bestHope chooses the error that Read returns when neither file of a checkpoint can be used. The
// errors Version and Unread have priority over Damaged, so that the caller does not treat the
// checkpoint as lost. A file with one of these two errors may be good: another version of the
// program, or a later attempt, may be able to read it.
func (s *Store[R]) bestHope(errs []error) error {
	for _, kind := range []error{s.Format.Version, s.Format.Unread} {
		for _, err := range errs {
			if errors.Is(err, kind) {
				return err
			}
		}
	}
	return errors.Join(errs...)
}

// ReadOne reads one file of a checkpoint.
func (s *Store[R]) ReadOne(t *env.Task, name string) (r R, err error) {
	p, err := s.ReadFile(t, name)
	if errors.Is(err, env.ErrNotExist) {
		return r, fmt.Errorf("%w: %s: %w", s.Format.Damaged, s.Path(name), err)
	}
	if err != nil {
		return r, fmt.Errorf("%w: %s: %w", s.Format.Unread, s.Path(name), err)
	}
	one, err := s.Format.Parse(p)
	if err != nil {
		return r, fmt.Errorf("%s: %w", s.Path(name), err)
	}
	if id, _ := s.Format.ID(name); one.ID() != id {
		return r, fmt.Errorf("%w: %s: it is checkpoint %d", s.Format.Damaged, s.Path(name), one.ID())
	}
	return one, nil
}

// Commit makes r the newest checkpoint. The files of older checkpoints stay, and the caller removes
// them. If the disk is full, nothing changes and the error is in the result `full`. Any other error
// is in the result `failed`, and the state machine must then stop.
func (s *Store[R]) Commit(t *env.Task, r R) (full, failed error) {
	files := s.Format.Files(r.ID())
	for _, name := range files {
		if full, failed := s.Create(t, name+Temporary, r.Bytes()); failed != nil {
			return nil, failed
		} else if full != nil {
			return full, s.Remove(t, files[0]+Temporary, files[1]+Temporary)
		}
	}
	return nil, s.Publish(t, r.ID())
}

// Publish is the second half of Commit. Both files of the checkpoint must be written and synced, under their
// temporary names. After an error, the state machine must stop.
//
// Publish first makes all names in the directory durable. So no power loss leaves the checkpoint without the files that
// it refers to, or one of its two files without the other, for which a full disk would have no room.
func (s *Store[R]) Publish(t *env.Task, id uint64) error {
	if err := s.Sync(t); err != nil {
		return err
	}
	files := s.Format.Files(id)
	for _, name := range []string{files[1], files[0]} {
		if err := s.Rename(t, name+Temporary, name); err != nil {
			return err
		}
	}
	if err := s.Sync(t); err != nil {
		return err
	}
	s.lowOnSpace = false
	return nil
}

// Confirm makes the newest checkpoint durable. It is called when a state machine is to be
// formatted, but already has checkpoints. An earlier attempt to format it may have failed to sync
// the names of the checkpoint's files. After such a failure, no later sync makes these names
// durable. So Confirm commits the same checkpoint again, under the next id. There are two
// exceptions, which the next opening of the state machine handles:
//   - The checkpoint cannot be read. The next opening reports that.
//   - Entries were already applied to the state. So the checkpoint is not from a format, but from a
//     later commit. The next opening checks whether that commit was complete, and repeats the
//     commit if not.
//
// The parameters are results of List.
func (s *Store[R]) Confirm(t *env.Task, names []string, ids []uint64) error {
	if err := s.SyncParents(t); err != nil {
		return err
	}
	newest, _, err := s.Read(t, ids[0], names)
	if err != nil || !s.Format.IsFormatted(newest) {
		return s.Sync(t)
	}
	if err := s.RemoveTemporary(t, names); err != nil {
		return err
	}
	again := s.Format.Again(newest, s.NextID())
	if err := errors.Join(s.Commit(t, again)); err != nil {
		return err
	}
	return s.RemoveOthers(t, names, again.ID())
}

// Rewrite writes one lost file of the newest checkpoint again. If the disk is full, the error is in
// the result `full`. Any other error is in the result `failed`, and the state machine must then
// stop.
func (s *Store[R]) Rewrite(t *env.Task, r R, name string) (full, failed error) {
	full, failed = s.Create(t, name+Temporary, r.Bytes())
	switch {
	case failed != nil:
		return nil, failed
	case full != nil:
		return full, s.Remove(t, name+Temporary)
	}
	if err := s.Rename(t, name+Temporary, name); err != nil {
		return nil, err
	}
	return nil, s.Sync(t)
}

// RemoveOthers removes the files of all checkpoints except the one with the given id, which must be
// durable. The parameter `names` lists the existing files.
func (s *Store[R]) RemoveOthers(t *env.Task, names []string, id uint64) error {
	var others []string
	for _, name := range names {
		if of, ok := s.Format.ID(name); ok && of != id {
			others = append(others, name)
		}
	}
	return s.Remove(t, others...)
}

// RemoveTemporary removes the checkpoint files that still have a temporary name. An earlier process
// ended before it renamed them. They must be removed, because Commit fails if it needs a name that
// exists already. The parameter `names` lists the existing files.
func (s *Store[R]) RemoveTemporary(t *env.Task, names []string) error {
	return s.Remove(t, slices.DeleteFunc(slices.Clone(names), func(name string) bool { return !s.Format.IsTemporary(name) })...)
}

// IsTemporary reports whether `name` is the temporary name of a checkpoint file.
func (f *Format[R]) IsTemporary(name string) bool {
	name, temporary := strings.CutSuffix(name, Temporary)
	_, ok := f.ID(name)
	return temporary && ok
}

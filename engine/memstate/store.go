package memstate

import (
	"slices"

	"github.com/lockstep-log/lockstep/engine/checkpoints"
	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/wal"
)

// store keeps the checkpoints of one Machine in its directory.
type store struct {
	checkpoints.Store[*record]
	fail       func(error)
	onRepaired func(wal.Repaired)

	dead    bool    // the Machine has failed or was closed, so no operation completes any more
	durable *record // the newest durable checkpoint; nil before Open
	lost    bool    // its state is not in memory, and neither of its files is good
	shipped shipped
}

// recordFormat tells package checkpoints how to name and read the records of a Machine.
//
// The file names begin like those of a log's checkpoints. So code that looks for checkpoint files
// by the beginning of their names finds the files of logs and of Machines.
var recordFormat = checkpoints.Format[*record]{
	Suffix: checkpoints.StateSuffix, Parse: parseRecord,
	IsFormatted: func(r *record) bool { return r.index == 0 }, Again: (*record).again,
	Damaged: ErrDamaged, Unread: ErrUnread, Version: ErrVersion, Foreign: ErrForeign,
}

// Owns reports whether a directory with these files belongs to a Machine of this package. The files of
// a log have other names.
func Owns(names []string) bool {
	return slices.ContainsFunc(names, func(name string) bool {
		_, ok := recordFormat.ID(name)
		return ok
	})
}

// stopped returns an error once the Machine has failed or was closed.
func (s *store) stopped() error {
	if s.dead {
		return ErrStopped
	}
	return nil
}

// failed stops the Machine after an error of the disk. It reports only the first error.
func (s *store) failed(err error) {
	if s.dead {
		return
	}
	s.dead = true
	s.fail(err)
}

// commit makes r the newest checkpoint and removes the files of older ones. If the disk is full,
// the last checkpoint stays valid, and the error is in the result `full`. Any other error is in the
// result `failed`.
func (s *store) commit(t *env.Task, r *record) (full, failed error) {
	if full, failed := s.Commit(t, r); full != nil || failed != nil {
		return full, failed
	}
	return nil, s.adopt(t, r)
}

// adopt makes a record whose files are durable the newest checkpoint, and removes the files of older ones.
// It keeps the previous record in memory if other replicas are reading it. That must happen before the removal, because
// they go on reading meanwhile.
func (s *store) adopt(t *env.Task, r *record) error {
	s.shipped.replaced(s.durable, s.Clock.Monotonic())
	s.durable, s.lost = r, false
	names, _, err := s.List(t)
	if err != nil {
		return err
	}
	return s.RemoveOthers(t, names, r.id)
}

// repaired calls Config.OnRepaired after a lost or damaged file was replaced.
func (s *store) repaired(name string, absent bool) {
	if s.onRepaired != nil {
		s.onRepaired(wal.Repaired{
			File: s.Path(name), Bytes: int64(s.durable.fileBytes()), Kind: "checkpoint", Absent: absent,
		})
	}
}

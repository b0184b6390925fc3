package wal

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/lockstep-log/lockstep/engine/checkpoints"
	"github.com/lockstep-log/lockstep/engine/env"
)

// If the sync of a repair fails, the process ends, and the next one reads the good bytes from the page cache, although the disk
// still has the damaged ones. So an empty file marks each segment while it is repaired, and Open has the repair repeated. The
// mark need not be durable: a power loss also empties the page cache, and the damage can be found again.

const repairMarkPrefix = "repairing-"

var errRepairUnfinished = errors.New("its repair has not ended, and may not be durable")

func (e extent) repairMark() string {
	return fmt.Sprintf("%s%020d%s", repairMarkPrefix, e.Base, generationSuffix(e.Generation))
}

func isRepairMark(name string) bool { return strings.HasPrefix(name, repairMarkPrefix) }

// markRepair creates the mark of a segment. On a full disk, the repair goes on without one.
func (l *Log) markRepair(t *env.Task, s *segment) error {
	f, err := l.store.Open(t, s.repairMark(), env.OpenCreate)
	if errors.Is(err, env.ErrNoSpace) {
		return nil
	}
	if err == nil {
		s.marked = true
		f.Close()
	}
	return err
}

// unmarkRepair removes the mark of a segment, if it has one. That is durable, or else a power loss would undo the end of
// the repair.
func (l *Log) unmarkRepair(t *env.Task, s *segment) error {
	if !s.marked {
		return nil
	}
	s.marked = false
	if err := l.store.Remove(t, s.repairMark()); err != nil {
		return err
	}
	return l.store.Sync(t)
}

// findMarks lists the segments as damaged whose marks are among the files. They can be read all the same.
func (l *Log) findMarks(names []string) {
	if !slices.ContainsFunc(names, isRepairMark) {
		return
	}
	for _, s := range l.segments {
		if s.marked = slices.Contains(names, s.repairMark()); s.marked && !l.isBad(s.Base) {
			l.noteBad(l.badSegment(s.extent, -1, errRepairUnfinished))
		}
	}
}

// nameMarkedAgain makes the name of the active segment durable when the log opens, if that segment is marked. A repair may have
// renamed a new file over it, and failed to sync the directory. No later sync would make up for that, and the next repair
// overwrites the active segment in place.
func (l *Log) nameMarkedAgain(t *env.Task) error {
	s := l.active()
	if l.opened || s == nil || !s.marked || s.unfit {
		return nil
	}
	name := s.fileName()
	f, err := l.store.Open(t, name, env.OpenExisting)
	if err != nil {
		return err
	}
	defer f.Close()
	if err := t.Sync(f); err != nil {
		return err
	}
	switch err := l.store.Rename(t, name, name+checkpoints.Temporary); {
	case errors.Is(err, env.ErrNoSpace):
		return nil // as in markRepair
	case err != nil:
		return err
	}
	if err := l.store.Rename(t, name+checkpoints.Temporary, name); err != nil {
		return err
	}
	return l.store.Sync(t)
}

// renameBack does the second rename of nameMarkedAgain, if an earlier attempt has ended before it. It updates the list of names.
func (l *Log) renameBack(t *env.Task, c *stored, names []string) error {
	if len(c.segments) == 0 {
		return nil
	}
	active := c.segments[len(c.segments)-1]
	name := active.fileName()
	at := slices.Index(names, name+checkpoints.Temporary)
	if at < 0 || slices.Contains(names, name) || !slices.Contains(names, active.repairMark()) {
		return nil
	}
	names[at] = name
	return l.store.Rename(t, name+checkpoints.Temporary, name)
}

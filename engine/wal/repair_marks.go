package wal

import (
	"errors"
	"fmt"
	"slices"
	"strings"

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

package journal

import (
	"fmt"
	"slices"

	"github.com/lockstep-log/lockstep/engine/env"
)

// nextSpare returns the position in spares.ready of the spare that becomes the next file, or -1 if none is ready.
//
// A long spare was made for that file. A stale spare would delay the running purge, so it is the last choice. The first
// one is being erased: a writer that is faster than that would take each spare before it is clean, and the purge would never end.
func (j *Journal) nextSpare() int {
	ready := j.spares.ready
	if n := slices.IndexFunc(ready, func(f *file) bool { return f.size > j.cfg.FileBytes }); n >= 0 {
		return n
	}
	if n := slices.IndexFunc(ready, func(f *file) bool { return !j.stale(f) }); n >= 0 {
		return n
	}
	return len(ready) - 1
}

// nextFileBytes returns the size that a file would have if it began now.
func (j *Journal) nextFileBytes() int64 {
	if n := j.nextSpare(); n >= 0 {
		return j.spares.ready[n].size
	}
	return j.cfg.FileBytes
}

// takeSpare returns the spare that becomes the next file, after awaitSpare.
func (j *Journal) takeSpare(t *env.Task) (*file, error) {
	if err := j.awaitSpare(t); err != nil {
		return nil, err
	}
	s := &j.spares
	n := j.nextSpare()
	f := s.ready[n]
	s.ready = slices.Delete(s.ready, n, n+1)
	s.inHand = append(s.inHand, f)
	return f, nil
}

// awaitSpare waits until a spare is ready, even while the disk is full. If the journal is being closed, or Open
// can do without, it returns an error instead of waiting for room.
func (j *Journal) awaitSpare(t *env.Task) error {
	s := &j.spares
	for j.dropVainSpare(); len(s.ready) == 0 && j.failed == nil; j.dropVainSpare() {
		j.stats.RollsWaiting = 1
		s.err = nil
		s.urgent = true
		t.Await(func(done func()) {
			s.wanted = done
			j.prepareSpares()
		})
		j.stats.RollsWaiting = 0
		if len(s.ready) == 0 && s.err != nil {
			return s.err
		}
	}
	return j.failed
}

// renameSpare finds out whether the disk has room for a rename, by giving the next spare another name. The old one
// leaves room in the directory for the name of a journal file.
func (j *Journal) renameSpare(t *env.Task) error {
	f, err := j.takeSpare(t)
	if err != nil {
		return err
	}
	defer j.addSpare(f)
	name := spareName(j.cfg.Dir, j.spares.next)
	j.spares.next++
	if err := t.Rename(j.env.Disk, f.name, name); err != nil {
		return fmt.Errorf("journal: rename %s: %w", f.name, err)
	}
	f.name = name
	return j.syncSpares(t)
}

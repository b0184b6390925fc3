package journal

import (
	"cmp"
	"errors"
	"fmt"
	"math"
	"slices"

	"github.com/lockstep-log/lockstep/engine/env"
)

// zeroChunkBytes is how many zeros are written and synced at a time when a file is prepared. It is
// small, so that the syncs of appends are not delayed for long.
const zeroChunkBytes = 1 << 20

// urgentChunkBytes applies instead while no spare is ready. On a busy disk, small chunks fall behind the appends,
// which then all wait for the next file.
const urgentChunkBytes = 4 * zeroChunkBytes

var zeros [urgentChunkBytes]byte

// makeSpare creates a file full of zeros.
func (j *Journal) makeSpare(t *env.Task, size int64) (*file, error) {
	if j.starves() {
		return nil, env.ErrNoSpace
	}
	s := &j.spares
	name := spareName(j.cfg.Dir, s.next)
	s.next++
	f := &file{name: name}
	j.account.resize(f, size)
	s.inHand = append(s.inHand, f)
	defer s.letGo(f)
	if err := j.create(t, f); err != nil {
		j.account.resize(f, 0)
		return nil, err
	}
	j.stats.Spares++
	f.zeroBytes = f.size
	return f, nil
}

func (j *Journal) create(t *env.Task, f *file) (err error) {
	if f.handle, err = t.Open(j.env.Disk, f.name, env.OpenNew); err != nil {
		return fmt.Errorf("journal: create %s: %w", f.name, err)
	}
	if err := j.fillWithZeros(t, f); err != nil {
		if errors.Is(err, env.ErrNoSpace) {
			err = cmp.Or(j.remove(t, f), err)
		} else { // it stops the journal, which must not wait for the disk first
			f.handle.Close()
		}
		return fmt.Errorf("journal: fill %s: %w", f.name, err)
	}
	if err := j.syncSpares(t); err != nil {
		f.handle.Close()
		return err
	}
	return nil
}

// syncSpares syncs the journal's directory. Its error never matches env.ErrNoSpace, because a failed sync must not be repeated.
func (j *Journal) syncSpares(t *env.Task) error {
	err := t.SyncDir(j.env.Disk, j.cfg.Dir)
	if errors.Is(err, env.ErrNoSpace) {
		err = fmt.Errorf("%w: the disk is full", env.ErrIO)
	}
	if err != nil {
		return fmt.Errorf("journal: sync directory %s: %w", j.cfg.Dir, err)
	}
	return nil
}

func (j *Journal) fillWithZeros(t *env.Task, f *file) error {
	for off := int64(0); off < f.size; {
		n := min(zeroChunkBytes, f.size-off)
		if len(j.spares.ready) == 0 {
			n = min(urgentChunkBytes, f.size-off)
		}
		if err := t.WriteAt(f.handle, zeros[:n], off); err != nil {
			return err
		}
		if err := t.Sync(f.handle); err != nil {
			return err
		}
		off += n
	}
	return nil
}

// takeRetired returns a retired file that no task reads, or nil.
func (j *Journal) takeRetired() *file {
	s := &j.spares
	for i, f := range s.retired {
		if f.readers == 0 {
			s.retired = append(s.retired[:i], s.retired[i+1:]...)
			return f
		}
	}
	return nil
}

// remove deletes a spare or a retired file. It empties the file first, because a power loss may bring its name back after
// the slot was taken again. A sync of the directory would not rule that out, since it may fail.
func (j *Journal) remove(t *env.Task, f *file) error {
	if !slices.Contains(j.spares.inHand, f) {
		j.spares.inHand = append(j.spares.inHand, f)
	}
	defer j.spares.letGo(f)
	err := t.Truncate(f.handle, 0)
	if err == nil {
		err = t.Sync(f.handle)
	}
	f.handle.Close()
	if err == nil || errors.Is(err, env.ErrNoSpace) { // some file systems need room to shorten a file
		// No other spare can go meanwhile: this is the task that removes them, or Open has not found them all yet.
		err = j.retry(t, math.MaxInt, func() error { return t.Remove(j.env.Disk, f.name) })
	}
	if err != nil {
		return fmt.Errorf("journal: remove %s: %w", f.name, err)
	}
	j.account.resize(f, 0)
	return nil
}

// recycle turns a retired file into a spare. If there are enough spares, or if the file's length is
// not FileBytes, it removes the file instead. It also removes a damaged file, because the file may
// have an unreadable sector. That sector stays unreadable until the journal writes to it. If the
// node crashed before that, recovery might have to assume that the sector held an acknowledged
// batch.
//
// The new name is durable before anything is written to the file. Otherwise a power loss could
// leave a file with the old name and new content.
func (j *Journal) recycle(t *env.Task, f *file) error {
	s := &j.spares
	old := f.name
	j.stats.Recycled++
	j.env.Tracer.Trace(env.Event{Kind: env.EventRecycled, File: old})
	surplus := len(s.ready) >= j.sparesToKeep()
	if (surplus && !j.mayShrink(f.size)) || f.size != j.cfg.FileBytes || f.damaged {
		return j.remove(t, f)
	}
	s.inHand = append(s.inHand, f) // until addSpare
	name := spareName(j.cfg.Dir, s.next)
	s.next++
	switch err := t.Rename(j.env.Disk, old, name); {
	case errors.Is(err, env.ErrNoSpace): // the directory cannot grow
		return j.remove(t, f)
	case err != nil:
		return fmt.Errorf("journal: rename %s: %w", old, err)
	}
	f.name = name
	f.seq = 0
	if err := j.syncSpares(t); err != nil {
		return err
	}
	if surplus {
		return j.shrinkAndRemove(t, f)
	}
	j.addSpare(f)
	return nil
}

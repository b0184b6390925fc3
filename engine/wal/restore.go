package wal

import (
	"cmp"
	"errors"
	"fmt"
	"hash/crc32"
	"slices"

	"github.com/lockstep-log/lockstep/engine/checkpoints"
	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/machine"
)

// Restore implements machine.StateMachine. It replaces the whole log by a snapshot.
//
// If a segment has the same bytes in the log and in the snapshot, the log keeps this segment. The
// other segments of the snapshot get new file names with the next generation, so they do not
// replace files in use. If `from` is a machine.Giver, its files are already in the log's directory,
// and are only renamed to these names. The files of any other source are copied. All segments are
// verified and synced before the new checkpoint is committed. After a crash before the commit, Open
// loads the old log. After a crash that comes later, Open loads the new log. In both cases Open
// removes the files that the loaded log does not need.
//
// If the snapshot is refused, the log is unchanged. The error is ErrSnapshot if the snapshot is
// older than the log, contradicts itself or is damaged. It is env.ErrNoSpace if there is no space.
// An error of the source is returned as it is. Any other error of the log's own disk stops the log.
func (l *Log) Restore(m machine.Manifest, from machine.Source, done func(machine.Checkpoint, error)) {
	l.begin("Restore")
	l.store.Change("wal restore", func(t *env.Task) (refused, failed error) {
		return l.restore(t, m, from)
	}, func(refused error) {
		l.busy = false
		if refused != nil {
			done(machine.Checkpoint{}, refused)
			return
		}
		l.resumeCompaction()
		done(l.durable.public(), nil)
	})
}

// restore does the work of Restore. If the snapshot was not installed and the log is unchanged, the
// error is in the result `refused`. If the log's own disk has failed, the error is in the result
// `failed`.
func (l *Log) restore(t *env.Task, m machine.Manifest, from machine.Source) (refused, failed error) {
	c, err := l.admit(m)
	if err != nil {
		return err, nil
	}
	c.id = l.store.NextID()
	c.generation, c.installed, c.replica = l.generation+1, true, l.cfg.Replica
	compacted := l.nextGeneration()
	refused, failed = l.fetchSegments(t, &c, compacted, from)
	if refused == nil && failed == nil {
		failed = l.store.Sync(t)
	}
	if refused == nil && failed == nil {
		refused, failed = l.commit(t, c)
	}
	switch {
	case failed != nil:
		return nil, failed
	case refused != nil:
		return refused, l.discard(t, c.generation, compacted)
	}
	return nil, l.replace(t)
}

// admit reads a manifest. It returns an error if the manifest contradicts itself or is older than
// the log.
func (l *Log) admit(m machine.Manifest) (checkpoint, error) {
	c, err := parseCheckpoint(m.Body)
	if err != nil {
		return c, fmt.Errorf("%w: %w", ErrSnapshot, err)
	}
	public := c.public()
	if public.Index != m.Checkpoint.Index || public.Term != m.Checkpoint.Term ||
		!slices.Equal(public.Meta, m.Checkpoint.Meta) || !slices.Equal(files(c.segments), m.Files) {
		return c, fmt.Errorf("%w: its manifest and its record differ", ErrSnapshot)
	}
	if c.state.index < l.state.index {
		return c, fmt.Errorf("%w: it is at index %d, the log at %d", ErrSnapshot, c.state.index, l.state.index)
	}
	return c, nil
}

// fetchSegments makes sure that each segment of a snapshot is on this disk. The name of a segment's
// file contains a generation, which differs between replicas. So fetchSegments stores in c which
// generation each file has on this disk. The parameter `compacted` is the generation for new files
// of compacted segments. See restore for the two errors.
func (l *Log) fetchSegments(t *env.Task, c *checkpoint, compacted uint32, from machine.Source) (refused, failed error) {
	var missing []extent
	for i := range c.segments {
		e := &c.segments[i]
		generation, kept, full, failed := l.reuse(t, *e)
		if full != nil || failed != nil {
			return full, failed
		}
		if kept {
			e.Generation = generation
			continue
		}
		if e.Generation = c.generation; e.Compacted {
			e.Generation = compacted
		}
		missing = append(missing, *e)
	}
	atOnce := 1 // other sources need not expect concurrent reads
	if _, ok := from.(verifiedGiver); ok {
		atOnce = segmentsAtOnce
	}
	refused = t.Each(len(missing), atOnce, func(t *env.Task, i int) error {
		active := missing[i].Base == c.segments[len(c.segments)-1].Base
		refusal, failure := l.fetchSegment(t, missing[i], active, from)
		failed = cmp.Or(failed, failure)
		return cmp.Or(failure, refusal)
	})
	if failed != nil {
		return nil, failed
	}
	return refused, nil
}

// segmentsAtOnce limits the segments of a snapshot that are installed concurrently, and the indexes that a checkpoint writes.
const segmentsAtOnce = 8

// A verifiedGiver knows the lengths and checksums of its files, as ship.Staged does.
type verifiedGiver interface {
	machine.Giver
	Verified(f machine.FileInfo) bool
}

// fetchSegment gets one segment from the source. If the source is a machine.Giver that has the file on
// this disk, the file is only renamed. Otherwise its bytes are copied. A sealed segment that the source has
// verified is not opened, because opens wait for all operations on directories. See restore for the two errors.
func (l *Log) fetchSegment(t *env.Task, e extent, active bool, from machine.Source) (refused, failed error) {
	if giver, ok := from.(machine.Giver); ok {
		source, knows := from.(verifiedGiver)
		verified := knows && source.Verified(e.info())
		err := t.AwaitError(func(done func(error)) { giver.Give(e.manifestName(), l.store.Path(e.fileName()), done) })
		switch {
		case err == nil && verified && !active:
			return nil, nil
		case err == nil:
			return l.measure(t, e)
		case errors.Is(err, env.ErrNoSpace):
			return err, nil
		case !errors.Is(err, env.ErrNotExist):
			return nil, err
		}
	}
	f, err := l.store.Open(t, e.fileName(), env.OpenNew)
	if err != nil {
		return checkpoints.FullOrFailed(err)
	}
	defer f.Close()
	return fetch(t, f, e, from)
}

// measure checks the length of a segment's file that fetchSegment has renamed. The content of the
// file was verified before. The length is checked again, because a wrong length must never get into
// a checkpoint.
func (l *Log) measure(t *env.Task, e extent) (refused, failed error) {
	f, err := l.store.Open(t, e.fileName(), env.OpenExisting)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	size, err := t.Size(f)
	if err == nil && size != e.Bytes {
		return fmt.Errorf("%w: %s was offered with %d bytes, want %d", ErrSnapshot, e.manifestName(), size, e.Bytes), nil
	}
	return nil, err
}

// fetch copies one file from the source, verifies it and syncs it.
func fetch(t *env.Task, f env.File, e extent, from machine.Source) (refused, failed error) {
	var sum uint32
	for off := int64(0); off < e.Bytes; {
		p, err := checkpoints.ReadPiece(t, from, e.info(), off, ErrSnapshot)
		if err != nil {
			return err, nil
		}
		sum = crc32.Update(sum, castagnoli, p)
		if err := t.WriteAt(f, p, off); err != nil {
			return checkpoints.FullOrFailed(err)
		}
		off += int64(len(p))
	}
	if sum != e.Sum {
		return fmt.Errorf("%w: %s has sum %08x, want %08x", ErrSnapshot, e.manifestName(), sum, e.Sum), nil
	}
	return nil, t.Sync(f)
}

// discard removes the files of a refused snapshot. It recognizes them by the generation in their
// names, which is either `first` or `second`.
func (l *Log) discard(t *env.Task, first, second uint32) error {
	names, err := t.List(l.env.Disk, l.cfg.Dir)
	if err != nil {
		return err
	}
	var fetched []string
	for _, name := range names {
		if _, generation, ok := parseSegmentName(name); ok && (generation == first || generation == second) {
			fetched = append(fetched, name)
		}
	}
	return l.store.Remove(t, fetched...)
}

// replace loads the committed checkpoint of a snapshot and begins to remove the files of the old log.
// Reads of the old log that are under way get ErrReplaced.
func (l *Log) replace(t *env.Task) error {
	names, err := t.List(l.env.Disk, l.cfg.Dir)
	if err != nil {
		return err
	}
	leftovers := l.leftovers
	// The segments were verified by fetchSegments or by the source.
	if err := l.adopt(t, &l.durable, names, true); err != nil {
		return err
	}
	for _, s := range l.segments {
		s.verified = !l.isBad(s.Base)
	}
	for _, s := range leftovers {
		s.file.retire(nil)
	}
	if err := l.removeReplaced(t, names); err != nil {
		return err
	}
	return l.store.RemoveOthers(t, names, l.durable.id)
}

package wal

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/lockstep-log/lockstep/engine/checkpoints"
	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/machine"
)

// Open implements machine.StateMachine. It loads the newest checkpoint and checks the length
// of each segment. The content of a segment is verified when it is read, or at once after VerifyAtOpen.
//
// The errors are ErrNotFormatted, ErrForeign, ErrVersion, ErrUnread, ErrDamaged and those of the
// disk. After an error the log stays closed, and Open may be called again. If the error is a
// *DamageError, the checkpoint is good, but segments are damaged. The error lists all of them, and
// Repair can replace them. Any other ErrDamaged means that the checkpoint is lost; see Reformat
// and ErrNoCheckpoint.
func (l *Log) Open(done func(machine.Checkpoint, error)) {
	if l.opened || l.busy {
		panic("wal: Open called again")
	}
	l.busy = true
	l.tasks.Go("wal open", func(t *env.Task) {
		l.store.Lock.Acquire(t)
		err := l.recover(t)
		l.store.Lock.Release()
		l.busy = false
		if err != nil {
			done(machine.Checkpoint{}, err)
			return
		}
		l.opened = true
		l.resumeCompaction()
		done(l.durable.public(), nil)
	})
}

// VerifyAtOpen makes Open read all segments, so that it returns a *DamageError for any damage in them.
func (l *Log) VerifyAtOpen() { l.verifiesAtOpen = true }

// recover loads the newest checkpoint, makes sure that it is durable, and removes files that are
// not part of it.
func (l *Log) recover(t *env.Task) error {
	names, ids, err := l.store.List(t)
	if errors.Is(err, env.ErrNotExist) {
		return fmt.Errorf("%w: no directory %s", ErrNotFormatted, l.cfg.Dir)
	}
	if err != nil {
		return err
	}
	if len(ids) == 0 {
		return l.noCheckpoint(names)
	}
	newest, lost, err := l.store.Read(t, ids[0], names)
	if err != nil {
		return err
	}
	if err := l.renameBack(t, newest, names); err != nil {
		return err
	}
	if err := l.adopt(t, newest, names, false); err != nil {
		return err
	}
	if checkpoints.IsDurable(ids, lost) {
		if l.spared, err = l.confirmShed(t, names); err != nil {
			return err
		}
		return l.removeStrays(t, names, l.spared)
	}
	older := append(l.otherSegments(t, ids, names), checkpoints.Unpublished(names, lost)...)
	damaged := l.store.Damaged(newest, names, ids, lost)
	var shed []string
	if len(ids) == 1 {
		// The last process may have ended inside the method `shed`, which overwrites the two files
		// of the checkpoint. A half overwritten file does not count as damaged. If shed was
		// interrupted, segments that are older than the first segment of the checkpoint still
		// exist, because shed removes them last. isHalfShed looks for these segments. They must
		// stay until the checkpoint is committed again: if this process ends earlier, the next
		// process needs them for the same check.
		shed = l.olderSegments(names)
		older = append(older, shed...)
		damaged = slices.DeleteFunc(damaged, func(name string) bool { return l.isHalfShed(t, name, shed) })
	}
	if err := l.removeStrays(t, names, older); err != nil {
		return err
	}
	err = l.recommit(t, names, len(ids), lost, damaged)
	if errors.Is(err, env.ErrNoSpace) && len(shed) > 0 {
		// The older segments may occupy the space that the checkpoint needs.
		gaveUp, failed := l.freeShed(t, shed)
		if failed != nil {
			return failed
		}
		if gaveUp == nil {
			err = l.recommit(t, names, len(ids), lost, damaged)
		}
	}
	if err != nil {
		return err
	}
	return l.removeStrays(t, older, nil)
}

// otherSegments returns the files of the segments that are listed in any existing checkpoint file.
// The newest checkpoint may not be durable until Open has written it again. Before that, a power
// loss could bring back an older checkpoint, which needs its segments.
func (l *Log) otherSegments(t *env.Task, ids []uint64, names []string) (files []string) {
	for _, id := range ids {
		for _, name := range recordFormat.Files(id) {
			if !slices.Contains(names, name) {
				continue
			}
			c, err := l.store.ReadOne(t, name)
			if err != nil {
				continue
			}
			for _, e := range c.segments {
				if slices.Contains(names, e.fileName()) && !slices.Contains(files, e.fileName()) {
					files = append(files, e.fileName())
				}
			}
		}
	}
	return files
}

// noCheckpoint returns the error for a directory without a checkpoint.
func (l *Log) noCheckpoint(names []string) error {
	for _, name := range names {
		if _, _, ok := parseSegmentName(name); ok {
			return fmt.Errorf("%w: %s has %w", ErrDamaged, l.cfg.Dir, ErrNoCheckpoint)
		}
	}
	return fmt.Errorf("%w: no checkpoint in %s", ErrNotFormatted, l.cfg.Dir)
}

// recommit writes the newest checkpoint again, under the next id, because the names of its files
// may not be durable (see package checkpoints). The parameter `existing` is the number of
// checkpoints that have files. `lost` lists the files of the newest one that are not good, and
// `damaged` those of them that a fault has destroyed.
//
// On a full disk, the checkpoint keeps its id. If it is the only one and has both files, their names
// are durable, and recommit overwrites them in place. Otherwise it names them again. If a file is
// lost for good, or is damaged while another checkpoint has files, the error is env.ErrNoSpace.
func (l *Log) recommit(t *env.Task, names []string, existing int, lost, damaged []string) error {
	c := l.durable.checkpoint
	c.id = l.store.NextID()
	full, failed := l.commit(t, c)
	switch {
	case full == nil || failed != nil:
	case existing > 1 || len(checkpoints.Unpublished(names, lost)) > 0:
		full, failed = l.store.Keep(t, l.durable.id, names, lost)
	default:
		var gaveUp error
		if gaveUp, failed = l.overwriteRecords(t, l.durable.record); gaveUp == nil {
			full = nil
		}
	}
	if err := errors.Join(full, failed); err != nil {
		return err
	}
	if err := l.store.RemoveOthers(t, names, l.durable.id); err != nil {
		return err
	}
	for _, name := range damaged {
		l.report(Repaired{
			File: l.store.Path(name), Bytes: int64(len(l.durable.record)), Kind: "checkpoint",
			Absent: !slices.Contains(names, name),
		})
	}
	return nil
}

// adopt makes c the durable checkpoint and loads its state. If a segment is missing or has the
// wrong length, adopt returns a *DamageError and does not load the state. If the caller has
// verified the segments, adopt does not open the sealed ones that are in names.
func (l *Log) adopt(t *env.Task, c *stored, names []string, verified bool) error {
	l.durable = *c
	var bad []BadFile // not l.bad, to which readers of the old log may still add
	l.loadLeftovers(t, names)
	l.skipGenerations(names)
	segments := make([]*segment, len(c.segments))
	for i, e := range c.segments {
		s := l.newSegment(e)
		s.issued, s.old = e.Bytes, true
		s.hasIndexFile = slices.Contains(names, e.indexFile())
		active := i == len(c.segments)-1
		if active {
			s.index, s.unloaded = &index{prior: c.lastEntry + 1}, &e
		}
		segments[i] = s
		if verified && !active && slices.Contains(names, e.fileName()) {
			continue
		}
		err := l.checkLength(t, s, active)
		if l.givesUp && (errors.Is(err, errLength) || errors.Is(err, env.ErrNotExist)) {
			s.unfit = true
			continue
		}
		if err == nil && l.verifiesAtOpen {
			err = l.checkContent(t, e, c.state.terms)
		}
		switch {
		case l.dead:
			return ErrStopped // the log was closed meanwhile, so `err` says nothing about the file
		case errors.Is(err, env.ErrNoSpace): // the file is intact, but could not be cut
			return err
		case err != nil:
			bad = append(bad, l.badSegment(e, -1, err))
		}
	}
	if len(bad) > 0 {
		l.bad = bad
		return &DamageError{Bad: slices.Clone(bad)}
	}
	// Damage stays known only in the files that a snapshot keeps.
	l.bad = slices.DeleteFunc(l.bad, func(b BadFile) bool {
		return !l.opened || !slices.ContainsFunc(segments, func(s *segment) bool { return l.store.Path(s.fileName()) == b.File })
	})
	l.trimUnlisted(names)
	l.become(c.checkpoint, segments)
	l.findMarks(names)
	if s := l.active(); s != nil && s.unfit {
		l.state.compaction.sealed = true // a reader could not find the batches that follow the zeros
	}
	if err := l.syncMarked(t); err != nil {
		return err
	}
	return l.nameMarkedAgain(t)
}

// trimUnlisted finds files that the method removeReplaced would miss when a snapshot replaces the
// log. removeReplaced removes only those files of the old log that are in the list `names`. The old
// log may create more files after the list was made, because another log can make the old log write
// its tail at any time (Tails). trimUnlisted moves the segments of these files to l.trimmed, and
// the method `become` then removes the files.
func (l *Log) trimUnlisted(names []string) {
	l.segments = slices.DeleteFunc(l.segments, func(s *segment) bool {
		unlisted := !s.old && !slices.Contains(names, s.fileName())
		if unlisted {
			l.trimmed = append(l.trimmed, s)
		}
		return unlisted
	})
}

// become loads a checkpoint's state in one step, so that readers see either the old log or the
// new one.
func (l *Log) become(c checkpoint, segments []*segment) {
	producers, err := c.table()
	if err != nil {
		panic("wal: the checkpoint's producer table was good and is not: " + err.Error())
	}
	for _, s := range l.segments {
		l.dropWaiting(s)
		s.file.retire(nil)
	}
	l.removeSegments(l.trimmed)
	l.trimmed = nil
	l.spared = nil
	l.cancelJob()
	l.since = activeSince{base: -1}
	l.generation = c.generation
	l.state = c.state
	l.state.terms = slices.Clone(c.state.terms)
	l.producers = producers
	now := l.env.Clock.Monotonic()
	l.witnessed = witnessed{loaded: now, told: now, began: map[int64]time.Duration{}}
	l.segments = segments
	l.readable = nil
	l.ages.begin()
	l.filesNamed = l.filesMade
	l.tail.reset()
	l.replaced++
}

// checkLength checks the length of a segment's file. The file of the active segment may be longer
// than the checkpoint says, because batches were appended later. If the log has a journal,
// checkLength removes these batches from the file, and the engine applies them again. If the disk
// returns an error twice, the segment counts as damaged.
func (l *Log) checkLength(t *env.Task, s *segment, active bool) (err error) {
	for range 2 {
		if err = l.checkLengthOnce(t, s, active); err == nil || !errors.Is(err, env.ErrIO) {
			break
		}
	}
	return err
}

func (l *Log) checkLengthOnce(t *env.Task, s *segment, active bool) error {
	f, err := l.store.Open(t, s.fileName(), env.OpenExisting)
	if err != nil {
		return err
	}
	defer f.Close()
	size, err := t.Size(f)
	if err != nil {
		return err
	}
	switch {
	case size < s.Bytes || size > s.Bytes && !active:
		return fmt.Errorf("%w: %d bytes, but its checkpoint says %d", errLength, size, s.Bytes)
	case size > s.Bytes && l.cfg.Alone:
		// The file may have batches after the checkpoint. This log has no journal, so Salvage
		// recovers these batches from the file.
		return nil
	case size > s.Bytes:
		return t.Truncate(f, s.Bytes)
	}
	return nil
}

// checkContent reads and verifies a segment that is not part of the log yet.
func (l *Log) checkContent(t *env.Task, e extent, terms []termStart) error {
	s := l.newSegment(e)
	s.issued = e.Bytes
	defer s.file.retire(nil)
	_, err := l.scan(t, s, e, terms, nil)
	return err
}

// removeStrays removes those files in the list `names` that the durable checkpoint does not need:
// unfinished files, the remains of an unfinished restore, and segments that began after the
// checkpoint. But in a log without a journal, these later segments stay, because Salvage needs
// them. removeStrays also keeps leftover segments, the files in the list `spare`, and files that
// this package does not write.
func (l *Log) removeStrays(t *env.Task, names, spare []string) error {
	return l.store.Remove(t, l.strays(names, spare)...)
}

// strays returns the files that removeStrays removes.
func (l *Log) strays(names, spare []string) (strays []string) {
	keep := map[string]bool{}
	for _, name := range spare {
		keep[name] = true
	}
	for _, e := range l.durable.segments {
		for _, name := range []string{e.fileName(), e.indexFile(), e.repairMark()} {
			keep[name] = true
		}
	}
	for _, s := range l.leftovers {
		keep[s.fileName()] = true
	}
	keep[leftoversName] = len(l.leftovers) > 0
	for _, name := range names {
		if isStray(name) && !keep[name] && !l.mayFollow(name) {
			strays = append(strays, name)
		}
	}
	return strays
}

// isStray reports whether a file with this name may be deleted if the log does not need it. This is
// true for segments and their indexes, unfinished files, marks of repairs, and the list of leftover segments.
func isStray(name string) bool {
	if _, _, ok := parseSegmentName(name); ok || isRepairMark(name) {
		return true
	}
	made, unfinished := strings.CutSuffix(name, checkpoints.Temporary)
	_, _, segment := parseSegmentName(made)
	_, record := recordFormat.ID(made)
	return made == leftoversName || unfinished && (segment || record)
}

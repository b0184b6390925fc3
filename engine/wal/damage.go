package wal

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/lockstep-log/lockstep/engine/checkpoints"
	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/machine"
)

// BadFile describes a damaged segment. Bytes and Sum are the length and the CRC32C that the segment
// should have. Repair accepts a file with these values from any replica.
type BadFile struct {
	Base, End int64 // offset of the first record, and offset after the last
	Bytes     int64
	Sum       uint32
	Index     bool
	File      string // relative to the data directory
	Pos       int64  // position of the damage; -1 for the whole file
	Why       error
	// Missing is true if the file does not exist, because this replica failed to write it when it
	// compacted the log. Repair handles it like a damaged file.
	Missing bool

	name string // name in the manifest of a snapshot and in transfers
}

// Info returns the file that Repair needs from another replica.
func (b BadFile) Info() machine.FileInfo {
	return machine.FileInfo{Name: b.name, Bytes: b.Bytes, Sum: b.Sum}
}

// Repaired names a damaged file that was replaced.
type Repaired struct {
	File  string
	Bytes int64
	Kind  string // segment, index or checkpoint

	Absent bool // the file is a copy of a checkpoint that did not exist when Open was called
}

// DamageError lists damaged segments. The checkpoint is good, and the log is complete once the
// segments are repaired.
type DamageError struct {
	Bad []BadFile
}

// Error returns a message that names each file.
func (e *DamageError) Error() string {
	var b strings.Builder
	for i, f := range e.Bad {
		if i > 0 {
			b.WriteString("; ")
		}
		fmt.Fprintf(&b, "%v: %s at %d: %v", ErrDamaged, f.File, f.Pos, f.Why)
	}
	return b.String()
}

// Is makes errors.Is(err, ErrDamaged) true for every DamageError.
func (e *DamageError) Is(target error) bool { return target == ErrDamaged }

// Unwrap returns the reason for each file.
func (e *DamageError) Unwrap() []error {
	errs := make([]error, len(e.Bad))
	for i, f := range e.Bad {
		errs[i] = f.Why
	}
	return errs
}

// Bad returns the damaged segments, sorted by offset. If the active segment is damaged, its End
// includes batches that were appended after the damage was found, because readers stop at the
// damage, which lies before these batches.
func (l *Log) Bad() []BadFile {
	out := slices.Clone(l.bad)
	for i := range out {
		for _, s := range l.segments {
			if s.Base == out[i].Base {
				out[i].End = max(out[i].End, s.End)
			}
		}
	}
	return out
}

// badSegment returns the BadFile that describes a damaged segment. The parameter `e` has the
// length, the sum and the offsets that the segment should have.
func (l *Log) badSegment(e extent, pos int64, why error) BadFile {
	return BadFile{Base: e.Base, End: e.End, Bytes: e.Bytes, Sum: e.Sum, File: l.store.Path(e.fileName()), Pos: pos, Why: why, name: e.manifestName()}
}

// damaged returns the error for a reader that found a damaged segment. If the damage was not known,
// the method also records it and calls Config.OnDamage. It does neither if the segment was repaired
// during the read, or is no longer part of the log. To detect a repair, the caller passes the value
// that s.repairs had before the read.
func (l *Log) damaged(s *segment, repairs int, pos int64, why error) error {
	b := l.badSegment(s.extent, pos, why)
	if l.dead || s.repairs != repairs {
		return &DamageError{Bad: []BadFile{b}}
	}
	s.verified = false // also if it was replaced, so that no new segment inherits its file
	if !slices.Contains(l.segments, s) {
		return &DamageError{Bad: []BadFile{b}}
	}
	if l.cfg.Alone {
		l.ReadAround(s.Base)
	}
	known := slices.ContainsFunc(l.bad, func(o BadFile) bool { return o.Base == b.Base })
	if !known {
		l.noteBad(b)
		if l.opened && l.cfg.OnDamage != nil {
			l.cfg.OnDamage(b)
		}
	}
	return &DamageError{Bad: []BadFile{b}}
}

func (l *Log) noteBad(b BadFile) {
	i, _ := slices.BinarySearchFunc(l.bad, b, func(x, y BadFile) int { return int(max(-1, min(1, x.Base-y.Base))) })
	l.bad = slices.Insert(l.bad, i, b)
}

func (l *Log) repaired(file string, bytes int64, kind string) {
	l.report(Repaired{File: file, Bytes: bytes, Kind: kind})
}

func (l *Log) report(r Repaired) {
	if l.cfg.OnRepaired != nil {
		l.cfg.OnRepaired(r)
	}
}

// Repair replaces the bytes of the damaged segment that begins at base. The parameter `staged` has
// a file with the good bytes, under the name that BadFile.Info returns. Repair also works after an
// Open that has returned a DamageError. Open may be called again after the repair.
//
// Normally the staged file is renamed over the damaged one. A crash then leaves either the old file
// or the new one. But if the segment is the active one of an open log, or has grown since the
// damage was found, the good bytes are written over the segment's bytes in place. A crash may then
// leave some of the damage, but adds none, because the undamaged bytes do not change.
//
// Repair returns nil only after it has verified the whole segment. The error is env.ErrNotExist if
// the segment is not damaged or no longer part of the log. After any other error the segment is
// still damaged.
func (l *Log) Repair(t *env.Task, base int64, staged machine.Giver) error {
	l.store.Lock.Acquire(t)
	defer l.store.Lock.Release()
	i := slices.IndexFunc(l.bad, func(b BadFile) bool { return b.Base == base })
	if i < 0 || l.dead {
		return fmt.Errorf("%w: no damaged segment begins at %d", env.ErrNotExist, base)
	}
	b := l.bad[i]
	s := l.toRepair(base)
	if s == nil {
		return fmt.Errorf("%w: the segment that begins at %d was removed", env.ErrNotExist, base)
	}
	if !b.Missing { // no checkpoint names a missing file yet
		if err := l.markRepair(t, s); err != nil {
			return err
		}
	}
	if l.opened && !l.keepsBad(s, b) {
		return errors.Join(fmt.Errorf("%w: the segment that begins at %d was removed", env.ErrNotExist, base), l.unmarkRepair(t, s))
	}
	var err error
	if s.Bytes == b.Bytes && (!l.opened || s != l.active() || s.Compacted) {
		err = l.replaceFile(t, s, staged)
	} else {
		err = l.overwrite(t, s, b, staged)
	}
	if err != nil {
		return err
	}
	s.repairs++
	if err := l.unmarkRepair(t, s); err != nil {
		return err
	}
	return l.proveRepaired(t, s, b)
}

// keepsBad reports whether the segment s is still part of the log, and still has the damage b.
func (l *Log) keepsBad(s *segment, b BadFile) bool {
	return l.toRepair(b.Base) == s && slices.ContainsFunc(l.bad, func(o BadFile) bool { return o.Info() == b.Info() })
}

// toRepair returns the segment that begins at `base`, or nil if there is none. After a failed Open it
// uses the checkpoint's list of segments, because the log has not loaded its own.
func (l *Log) toRepair(base int64) *segment {
	if l.opened {
		if s := l.segmentAt(base); s != nil && s.Base == base {
			return s
		}
		return nil
	}
	for _, e := range l.durable.segments {
		if e.Base == base {
			s := l.newSegment(e)
			s.issued = e.Bytes
			return s
		}
	}
	return nil
}

// replaceFile renames the staged file, which has the good bytes, over the segment's file. If this
// replica had no file for the segment, a compaction may finish writing one during the rename. Then
// nothing is left to repair. So replaceFile removes the renamed file and returns env.ErrNotExist.
func (l *Log) replaceFile(t *env.Task, s *segment, staged machine.Giver) error {
	name := s.fileName()
	err := t.AwaitError(func(done func(error)) { staged.Give(s.manifestName(), l.store.Path(name), done) })
	if err != nil {
		return err
	}
	if err := l.store.Sync(t); err != nil {
		l.failed(err)
		return err
	}
	if s.fileName() != name {
		if err := l.store.Remove(t, name); err != nil {
			l.failed(err)
			return err
		}
		return fmt.Errorf("%w: a compaction has written %s", env.ErrNotExist, s.file.name)
	}
	// Readers may still use the old file, so it is closed only after the last read has ended. Bytes
	// that wait for space on the disk are dropped, because the new file already has them.
	old := s.file
	s.file = l.newHandle(s.extent)
	old.retire(nil)
	l.dropWaiting(s)
	l.gotFile(s)
	l.forgetSources(s.job)
	return nil
}

// overwrite writes the good bytes of the staged file over the segment's bytes, in place.
func (l *Log) overwrite(t *env.Task, s *segment, b BadFile, staged machine.Giver) error {
	for off := int64(0); off < b.Bytes; {
		p, err := checkpoints.ReadPiece(t, staged, b.Info(), off, ErrSnapshot)
		if err != nil {
			return err
		}
		err = t.AwaitError(func(done func(error)) { l.writePiece(s, piece{p: p, off: off}, done) })
		if errors.Is(err, env.ErrNoSpace) {
			// The damaged file was too short, and the disk has no space. A later repair tries
			// again.
			return err
		}
		if err != nil {
			l.failed(err)
			return err
		}
		off += int64(len(p))
	}
	err := t.AwaitError(s.file.sync)
	if err != nil {
		l.failed(err)
	}
	return err
}

// proveRepaired verifies a repaired segment and removes it from the list of damaged segments.
func (l *Log) proveRepaired(t *env.Task, s *segment, b BadFile) error {
	e := s.extent
	e.Bytes, e.End, e.Sum = b.Bytes, b.End, b.Sum
	terms := l.state.terms
	if !l.opened {
		terms = l.durable.state.terms
	}
	x, err := l.scan(t, s, e, terms, nil)
	if !l.opened {
		s.file.retire(nil)
	}
	if err != nil {
		return err
	}
	if s.index == nil && s.extent == e {
		s.index, s.hasIndexFile = x, false
	}
	s.verified = s.extent == e
	s.intact = nil
	// A compaction may have replaced the segment meanwhile by one with the same bytes, and so the same name in
	// transfers. If its file is missing, it still needs a repair.
	l.bad = slices.DeleteFunc(l.bad, func(o BadFile) bool { return o.name == b.name && o.File == b.File })
	l.repaired(b.File, b.Bytes, "segment")
	l.jobEnded()
	return nil
}

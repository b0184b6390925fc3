package direct

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/lockstep-log/lockstep/engine/checkpoints"
	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/wal"
)

// Format makes an empty log. It is safe to call Format again after a crash. It returns the errors
// of wal.Log.Format. If an earlier Format was interrupted before it had written the file "durable",
// Format completes it and returns nil.
func (l *Log) Format(t *env.Task) error {
	formatted := t.AwaitError(func(done func(error)) { l.wal.Format(nil, done) })
	if formatted != nil && (!errors.Is(formatted, wal.ErrFormatted) || l.hasSegments(t)) {
		return formatted
	}
	if l.readNote(t) != nil {
		formatted = nil
	}
	if err := l.createNote(t); err != nil {
		return err
	}
	return formatted
}

// createNote creates the file "durable". If the file exists, createNote replaces it by a new one,
// because an earlier Format may have failed to sync its directory entry. After a failed sync, a
// later sync may succeed without writing that entry. The new file gets the durable end that Format
// has read from the old file, or 0 if Format could not read the old file.
func (l *Log) createNote(t *env.Task) error {
	unfinished := l.notePath() + checkpoints.Temporary
	f, err := t.Open(l.env.Disk, unfinished, env.OpenCreate)
	if err != nil {
		return err
	}
	defer f.Close()
	// The file gets its full length now, so that later writes to it need no more space.
	p := make([]byte, 2*slotApart)
	for _, counter := range []uint64{l.note.counter, l.note.counter + 1} {
		copy(p[slotApart*(counter%2):], encodeSlot(counter, l.note.end))
	}
	if err := t.WriteAt(f, p, 0); err != nil {
		return err
	}
	if err := t.Sync(f); err != nil {
		return err
	}
	if err := t.Rename(l.env.Disk, unfinished, l.notePath()); err != nil {
		return err
	}
	return t.SyncDir(l.env.Disk, l.cfg.Log.Dir)
}

// hasSegments reports whether the log may contain records.
func (l *Log) hasSegments(t *env.Task) bool {
	names, err := t.List(l.env.Disk, l.cfg.Log.Dir)
	return err != nil || slices.ContainsFunc(names, func(name string) bool { return strings.Contains(name, ".log") })
}

// Open recovers the log. If it returns nil, the log serves requests, and all its records are
// durable.
//
// The errors wal.ErrDamaged, wal.ErrNotFormatted, wal.ErrUnread and wal.ErrVersion concern only
// this log. If the error is a *wal.LostError or a *wal.DamageError, it contains the offsets of the
// lost or damaged records. env.ErrNoSpace means that the recovery needs more space. Any other error
// comes from the disk. After an error this Log is closed, but a new Log may be opened on the same
// files.
func (l *Log) Open(t *env.Task) error {
	if err := l.recover(t); err != nil {
		l.Kill()
		return fmt.Errorf("direct: %s: %w", l.cfg.Log.Dir, err)
	}
	l.end = l.wal.EndOffset()
	if err := l.renewNote(t); err != nil {
		l.Kill()
		return fmt.Errorf("direct: %s: record the durable end: %w", l.cfg.Log.Dir, err)
	}
	l.opened = true
	e := env.Event{Kind: env.EventRecovered, Length: int64(l.ProducerStats().Told)}
	e.SetOffsets(l.StartOffset(), l.end)
	e.SetEndOffset(l.end)
	l.cfg.Trace(e)
	return nil
}

func (l *Log) recover(t *env.Task) error {
	_, err := env.AwaitResult(t, l.wal.Open)
	if err != nil {
		return err
	}
	if err := l.readNote(t); err != nil {
		return err
	}
	l.salvaged, err = l.wal.Salvage(t, l.note.end)
	return err
}

// ConcernsOnlyLog reports whether an error of Open concerns only this log. If so, the node can continue without
// the log.
func ConcernsOnlyLog(err error) bool {
	return errors.Is(err, wal.ErrDamaged) || errors.Is(err, wal.ErrUnread) || errors.Is(err, wal.ErrNotFormatted) || errors.Is(err, wal.ErrVersion)
}

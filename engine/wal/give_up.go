package wal

import (
	"errors"

	"github.com/lockstep-log/lockstep/engine/env"
)

// GiveUpMissingBytes makes Open accept segments whose files are missing or have the wrong length. The next checkpoint
// gives them the right length, with zeros for the lost bytes. After the next Open, Bad lists them, and all other
// records can be read.
//
// It is only for a copy that replaces all others, because a damaged active segment ends, and that is replicated state.
func (l *Log) GiveUpMissingBytes() { l.givesUp = true }

// errLength is the reason of a BadFile whose file exists.
var errLength = errors.New("wrong length")

// fitLengths gives files the length that the durable checkpoint has for them, if Open has given up their missing bytes.
// That must not happen earlier: after a crash, the log would open by itself and append after the zeros. The mark of an
// unfinished repair comes first, so that each later Open knows of the damage.
func (l *Log) fitLengths(t *env.Task, segments []*segment) error {
	for _, s := range segments {
		if !s.unfit {
			continue
		}
		err := l.markRepair(t, s)
		if err == nil {
			err = l.setLength(t, s.extent)
		}
		if errors.Is(err, env.ErrNoSpace) {
			return nil // the log does not open, and the recovery can be repeated
		}
		if err != nil {
			return err
		}
		s.unfit = false
		if err := l.store.Sync(t); err != nil {
			return err
		}
	}
	return nil
}

// syncMarked makes the files of marked segments durable when the log opens, because the last process may have ended
// inside setLength. nameMarkedAgain does that for the active segment.
func (l *Log) syncMarked(t *env.Task) error {
	for _, s := range l.segments {
		if l.opened || !s.marked || s.unfit || s == l.active() {
			continue
		}
		err := l.syncFile(t, s.fileName())
		if err == nil {
			err = l.store.Sync(t)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// setLength cuts the file of a segment, or fills it with zeros, and syncs it. It creates a file that is missing.
func (l *Log) setLength(t *env.Task, e extent) error {
	f, err := l.store.Open(t, e.fileName(), env.OpenCreate)
	if err != nil {
		return err
	}
	defer f.Close()
	size, err := t.Size(f)
	if err == nil && size != e.Bytes {
		err = t.Truncate(f, e.Bytes)
	}
	if err != nil {
		return err
	}
	return t.Sync(f)
}

func (l *Log) fileLength(t *env.Task, name string) (int64, error) {
	f, err := l.store.Open(t, name, env.OpenExisting)
	if err != nil {
		return 0, err
	}
	defer f.Close()
	return t.Size(f)
}

func (l *Log) syncFile(t *env.Task, name string) error {
	f, err := l.store.Open(t, name, env.OpenExisting)
	if err != nil {
		return err
	}
	defer f.Close()
	return t.Sync(f)
}

// Offsets returns the log start offset and the log end offset of the newest checkpoint, also if Open has returned a
// *DamageError.
func (l *Log) Offsets() (start, end int64) { return l.durable.state.start, l.durable.state.end }

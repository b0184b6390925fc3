package wal

import (
	"errors"

	"github.com/lockstep-log/lockstep/engine/env"
)

// GiveUpMissingBytes makes Open accept segments whose files are missing or have the wrong length. Open gives them the
// right length, with zeros for the lost bytes, and Bad lists them. All other records can then be read.
//
// It is only for a copy that replaces all others, because a damaged active segment ends, and that is replicated state.
func (l *Log) GiveUpMissingBytes() { l.givesUp = true }

// errLength is the reason of a BadFile whose file exists.
var errLength = errors.New("wrong length")

// fitLength gives the file of a segment the length that the checkpoint has for it. The mark of an unfinished repair
// comes first, so that each later Open knows of the damage. fitLength returns the name of the mark.
func (l *Log) fitLength(t *env.Task, s *segment) (mark string, err error) {
	if err := l.markRepair(t, s); err != nil {
		return "", err
	}
	f, err := l.store.Open(t, s.fileName(), env.OpenCreate)
	if err != nil {
		return "", err
	}
	defer f.Close()
	if err := t.Truncate(f, s.Bytes); err != nil {
		return "", err
	}
	if err := t.Sync(f); err != nil {
		return "", err
	}
	return s.repairMark(), l.store.Sync(t)
}

// Offsets returns the log start offset and the log end offset of the newest checkpoint, also if Open has returned a
// *DamageError.
func (l *Log) Offsets() (start, end int64) { return l.durable.state.start, l.durable.state.end }

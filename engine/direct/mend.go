package direct

import (
	"errors"

	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/wal"
)

// ErrChanged means that Mend has found other records than Survey had.
var ErrChanged = errors.New("the log's files have changed")

// Survey finds out what Mend would keep of a log whose Open has returned wal.ErrDamaged or wal.ErrNotFormatted. It
// changes nothing. It needs a new Log, and closes it.
func (l *Log) Survey(t *env.Task) (*wal.Remains, error) {
	defer l.Kill()
	return l.survey(t)
}

func (l *Log) survey(t *env.Task) (*wal.Remains, error) {
	if err := l.readNote(t); err != nil && !errors.Is(err, wal.ErrDamaged) {
		return nil, err
	}
	return l.wal.Survey(t, l.note.end)
}

// Mend accepts the loss that Survey has found, so that the log opens again. It needs a new Log, and closes it. If it is
// interrupted and the log does not open, Survey and Mend can be repeated.
func (l *Log) Mend(t *env.Task, accepted *wal.Remains) error {
	defer l.Kill()
	r, err := l.survey(t)
	if err != nil {
		return err
	}
	if !r.Equal(accepted) {
		return ErrChanged
	}
	if err := l.wal.Mend(t, r); err != nil {
		return err
	}
	l.note.end = r.End
	return l.createNote(t)
}

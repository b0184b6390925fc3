package transactions

import (
	"context"
	"errors"
	"io"
	"testing"
)

// failing is a connection whose requests return the given errors.
type failing struct {
	Conn
	do, commit, rollback error
}

func (f failing) Begin(context.Context) error                     { return nil }
func (f failing) Do(context.Context, Step, func(...string)) error { return f.do }
func (f failing) Commit(context.Context) error                    { return f.commit }
func (f failing) Rollback(context.Context) error                  { return f.rollback }

func TestOnlyACommitWithoutAnAnswerIsUncertain(t *testing.T) {
	for _, c := range []struct {
		conn              failing
		uncertain, usable bool
	}{
		{conn: failing{do: io.EOF}},
		{conn: failing{do: ErrAborted}, usable: true},
		{conn: failing{do: ErrAborted, rollback: io.EOF}},
		{conn: failing{commit: ErrAborted}, usable: true},
		{conn: failing{commit: io.EOF}, uncertain: true},
	} {
		attempt := &transaction{steps: []Step{{Kind: Put, Key: "k", Value: "v"}}}
		err := (&session{Conn: c.conn}).run(t.Context(), attempt)
		if err == nil || attempt.uncertain != c.uncertain || errors.Is(err, ErrAborted) != c.usable {
			t.Errorf("%+v: the error is %v, and uncertain is %v", c, err, attempt.uncertain)
		}
	}
}

func TestDamagedPaddingMakesAnotherValue(t *testing.T) {
	if got := unpadded("a.1=" + padding[:9]); got != "a.1" {
		t.Errorf("a whole value is recorded as %q", got)
	}
	for _, damaged := range []string{"a.1", "a.1=", "a.1=" + padding[:9] + "\x00", "a.1=" + padding[1:9]} {
		if unpadded(damaged) == "a.1" {
			t.Errorf("%q is recorded like a whole value", damaged)
		}
	}
}

package transactions

import (
	"context"
	"errors"
	"io"
	"net"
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
		{conn: failing{commit: ErrRefused}},
		{conn: failing{commit: io.EOF}, uncertain: true},
	} {
		attempt := &transaction{steps: []Step{{Kind: Put, Key: "k", Value: "v"}}}
		err := (&session{Conn: c.conn}).run(t.Context(), attempt)
		if err == nil || attempt.uncertain != c.uncertain || errors.Is(err, ErrAborted) != c.usable {
			t.Errorf("%+v: the error is %v, and uncertain is %v", c, err, attempt.uncertain)
		}
	}
}

func TestAnyDamageMakesAnotherValue(t *testing.T) {
	for _, size := range []int{9, maxPadding} {
		whole := padded("a.1", size)
		if got := unpadded(whole); got != "a.1" {
			t.Errorf("a whole value is recorded as %q", got)
		}
		all := []string{whole + " ", "a.1=-1=", "a.1=99999=", "a.1" + padded("a.2", size)[3:]}
		for i := range len(whole) {
			all = append(all, whole[:i], whole[:i]+whole[i+1:], whole[:i]+"\x00"+whole[i+1:])
		}
		for _, damaged := range all {
			if unpadded(damaged) == "a.1" {
				t.Fatalf("%q is recorded like a whole value", damaged)
			}
		}
	}
}

func TestACanceledLookupIsNoWrongName(t *testing.T) {
	canceled := &net.DNSError{Name: "db", Err: "operation was canceled", UnwrapErr: context.Canceled}
	if err := new(cluster).exitIfHopeless(canceled); !errors.Is(err, context.Canceled) {
		t.Error(err)
	}
}

package replicated

import (
	"bytes"
	"errors"
	"fmt"

	"github.com/lockstep-log/lockstep/internal/stable"
)

// Change compares two versions of a program, which must agree for as long as they run in one cluster. The simulator
// shows it each command that the old version applies.
type Change[S State[C, R], C, R any, S2 State[C2, R2], C2, R2 any] struct {
	Old *Kind[S, C, R]
	New *Kind[S2, C2, R2]
}

// carry returns the state that one program loads if another one has saved s.
func carry[S State[C, R], C, R any, S2 State[C2, R2], C2, R2 any](from *Kind[S, C, R], s S, to *Kind[S2, C2, R2]) (S2, error) {
	saved := from.empty()
	saved.user, saved.exact = s, true
	return to.Load(saved.Save(nil))
}

func (k *Kind[S, C, R]) sum(s S) uint64 { return k.digest(new(digester), s, 0).Sum }

// First compares the first states.
func (c Change[S, C, R, S2, C2, R2]) First() error { return c.compare(c.Old.fresh(), c.New.fresh()) }

// compare returns an error unless each program gets its own state from what the other one saves.
func (c Change[S, C, R, S2, C2, R2]) compare(old S, next S2) error {
	upgraded, err := carry(c.Old, old, c.New)
	if err != nil {
		return fmt.Errorf("the new program cannot read the state of the old one: %w", err)
	}
	back, err := carry(c.New, next, c.Old)
	if err != nil {
		return fmt.Errorf("a rollback is impossible, because the old program cannot read the state of the new one: %w", err)
	}
	// The state of the old program is saved and loaded as well, so that only the change can make a difference.
	if old, err = carry(c.Old, old, c.Old); err != nil {
		return err
	}
	if c.Old.sum(back) != c.Old.sum(old) {
		return fmt.Errorf("the copies differ: the old program has %.300s, and the new one saves %.300s", fmt.Sprintf("%+v", old), fmt.Sprintf("%+v", back))
	}
	if next, err = carry(c.New, next, c.New); err == nil && c.New.sum(upgraded) != c.New.sum(next) {
		return fmt.Errorf("the copies differ: the new program has %.300s, and the old one saves %.300s", fmt.Sprintf("%+v", next), fmt.Sprintf("%+v", upgraded))
	}
	return err
}

// Apply lets both programs apply a command to copies of the state s, and returns an error if they disagree.
func (c Change[S, C, R, S2, C2, R2]) Apply(s S, command C) error {
	next, err := carry(c.Old, s, c.New)
	if err != nil {
		return fmt.Errorf("the new program cannot read the state of the old one: %w", err)
	}
	old, err := carry(c.Old, s, c.Old)
	entry, encodeErr := c.Old.Command("", command)
	if err = errors.Join(err, encodeErr); err != nil {
		return err
	}
	var own C // Apply may change its command
	var its C2
	if err := errors.Join(c.Old.decodeEntry(entry, &own), c.New.decodeEntry(entry, &its)); err != nil {
		return fmt.Errorf("the new program cannot read a command that may still be in its log: %w", err)
	}
	r, refusal := old.Apply(own)
	r2, refusal2 := next.Apply(its)
	if err := c.compare(old, next); err != nil {
		return err
	}
	if (refusal == nil) != (refusal2 == nil) {
		return fmt.Errorf("the error of the old program is %s, and that of the new one %s", fmt.Sprint(refusal), fmt.Sprint(refusal2))
	}
	if refusal != nil {
		return nil
	}
	return c.compareResults(r, r2)
}

// compareResults returns an error unless the old program gets its own result from a leader with the new program, and
// the new program can read the result of the old one.
func (c Change[S, C, R, S2, C2, R2]) compareResults(r R, r2 R2) error {
	b, _ := c.Old.results.Append([]byte{accepted}, &r) // an error ends the replica, too
	b2, _ := c.New.results.Append([]byte{accepted}, &r2)
	own, ownErr := c.Old.Result(b)
	got, err := c.Old.Result(b2)
	_, err2 := c.New.Result(b)
	if err := errors.Join(ownErr, err, err2); err != nil {
		return fmt.Errorf("one program cannot read the result of the other: %w", err)
	}
	b, _ = c.Old.results.Append(nil, &own)
	if b2, _ = c.Old.results.Append(nil, &got); !bytes.Equal(b, b2) {
		return fmt.Errorf("the result of the old program is %+v, and that of the new one %+v", r, r2)
	}
	return nil
}

// Fingerprint implements machine.StateMachine. If the nodes may have run different programs, it leaves out what may
// differ then: the bytes of remembered results, and whether a new slice or map is nil or empty.
func (m *Machine[S, C, R]) Fingerprint() uint64 {
	s := m.State()
	if s.kind.Peers == nil {
		return m.Machine.Fingerprint()
	}
	var ids []byte
	for u := range s.once.all {
		ids = appendText(ids, u.key)
	}
	return stable.Sum(ids) + s.once.ticks + s.kind.digest(new(digester), s.user, s.rules).Sum
}

// WithVersion returns a copy of k for a program that knows the given version of the rules.
func (k *Kind[S, C, R]) WithVersion(version int) *Kind[S, C, R] {
	copied := *k
	copied.version, copied.shape = version, stable.Shape[S](digestFormat, uint64(version))
	return &copied
}

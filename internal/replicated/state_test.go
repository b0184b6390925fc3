package replicated

import (
	"encoding/binary"
	"errors"
	"fmt"
	"strings"
	"testing"

	"github.com/lockstep-log/lockstep/engine/machine"
)

// counter counts its commands. It refuses negative ones.
type counter struct{ n, rules int }

var errNegative = errors.New("a negative number")

func (c *counter) Apply(by int) (string, error) {
	if by < 0 {
		return "", fmt.Errorf("add %d: %w", by, errors.Join(errNegative, errors.New("try again")))
	}
	c.n += by
	return fmt.Sprint(c.n), nil
}

func (c *counter) Upgrade(version int) {
	if version == c.rules+1 { // each version in turn
		c.rules = version
	}
}

// replica is one copy of a counter.
type replica struct {
	t    *testing.T
	kind *Kind[*counter, int, string]
	*state[*counter, int, string]
}

func newReplica(t *testing.T, version int) replica {
	k, err := NewKind(func() *counter { return new(counter) }, version)
	if err != nil {
		t.Fatal(err)
	}
	return replica{t, k, k.empty()}
}

func (r replica) add(id string, by int) (string, error) {
	r.t.Helper()
	entry, err := r.kind.Command(id, by)
	if err != nil {
		r.t.Fatal(err)
	}
	return r.kind.Result(r.Apply(machine.Entry{Data: entry}).Data)
}

// restarted returns a copy that was saved and loaded.
func (r replica) restarted(version int) (replica, error) {
	next := newReplica(r.t, version)
	return next, next.Load(r.Save(nil))
}

// TestACommandWithAnIDIsAppliedOnce repeats commands without stamps, also after a restart. Exactly the ids must be
// forgotten that release 74781e88 forgets.
func TestACommandWithAnIDIsAppliedOnce(t *testing.T) {
	r := newReplica(t, 0)
	check := func(id, want string) {
		t.Helper()
		if got, err := r.add(id, 1); got != want || err != nil {
			t.Errorf("command %s: %s, %v, want %s", id, got, err, want)
		}
	}
	check("a", "1")
	check("b", "2")
	check("a", "1")
	var err error
	if r, err = r.restarted(0); err != nil {
		t.Fatal(err)
	}
	check("a", "1")
	check("c", "3")
	for i := range RememberedIDs - 2 {
		check(fmt.Sprint(i), fmt.Sprint(4+i))
	}
	check("a", fmt.Sprint(2+RememberedIDs)) // it was forgotten
	check("0", fmt.Sprint(4))
	if r.once.remember(&used{key: "large", result: make([]byte, RememberedBytes)}); len(r.once.byKey) != 1 || r.once.order.Len() != 1 {
		t.Errorf("%d results are remembered beside a very large one", len(r.once.byKey)-1)
	}
}

// TestErrorsOfApply checks that the caller finds each error that Apply has wrapped.
func TestErrorsOfApply(t *testing.T) {
	r := newReplica(t, 0)
	for range 2 { // a refusal is remembered, too
		_, err := r.add("a", -1)
		if err == nil || err.Error() != "add -1: a negative number\ntry again" || !errors.Is(err, errNegative) || errors.Is(err, errSaved) {
			t.Errorf("%v", err)
		}
	}
}

// TestRules checks that new rules apply once, and that a program without them says what to do.
func TestRules(t *testing.T) {
	r := newReplica(t, 2)
	for _, version := range []uint64{2, 1, 2} { // two leaders may propose them
		r.Apply(machine.Entry{Data: binary.AppendUvarint([]byte{newRules}, version)})
	}
	if r.user.rules != 2 {
		t.Errorf("version %d applies", r.user.rules)
	}
	if next, err := r.restarted(3); err != nil || next.rules != 2 || next.user.rules != 2 {
		t.Errorf("after a restart, version %d applies: %v", next.rules, err)
	}
	if _, err := r.restarted(1); err == nil || !strings.Contains(err.Error(), "update this node") {
		t.Errorf("an old program: %v", err)
	}
	defer func() {
		if got := fmt.Sprint(recover()); !strings.Contains(got, "update this node") {
			t.Errorf("an old program: %s", got)
		}
	}()
	newReplica(t, 1).Apply(machine.Entry{Data: binary.AppendUvarint([]byte{newRules}, 2)})
}

// TestMalformedStates loads each beginning of a saved state. None may be accepted or panic.
func TestMalformedStates(t *testing.T) {
	r := newReplica(t, 0)
	_, _ = r.add("a", 300)
	saved := r.Save(nil)
	for i := range saved {
		if err := newReplica(t, 0).Load(saved[:i]); err == nil {
			t.Errorf("%d bytes of %d are accepted", i, len(saved))
		}
	}
}

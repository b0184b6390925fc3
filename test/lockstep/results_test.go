package lockstep_test

import (
	"context"
	"errors"
	"testing"

	"github.com/lockstep-log/lockstep"
	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/internal/replicated"
	"github.com/lockstep-log/lockstep/internal/stable"
)

type (
	oldResult struct{ Count int8 }
	newResult struct{ Count, Rest int }
	tally     struct{}
)

func (*tally) Apply(int) (oldResult, error) { return oldResult{}, nil }

// newerLeader answers each command as a node with a newer program does.
type newerLeader struct {
	t     *testing.T
	count int
}

func (newerLeader) Groups(context.Context) ([]env.GroupID, error) { return []env.GroupID{1}, nil }

func (l newerLeader) Ask(context.Context, replicated.Request) (replicated.Answer, error) {
	c, err := stable.New[newResult]()
	if err != nil {
		l.t.Fatal(err)
	}
	b, err := c.Append([]byte{0}, &newResult{l.count, 2})
	return replicated.Answer{Result: b}, err
}

// TestAResultOfANewerProgram checks that a caller does not take a command for one that was not applied, if this
// program cannot read its result. A field that this program lacks is no obstacle, but too large a number is.
func TestAResultOfANewerProgram(t *testing.T) {
	kind, err := replicated.NewKind(func() *tally { return new(tally) }, 0)
	if err != nil {
		t.Fatal(err)
	}
	if got, err := lockstep.Attach(kind, newerLeader{t, 1}).Propose(t.Context(), "", 1); err != nil || got.Count != 1 {
		t.Errorf("a result with one more field: %v, %v", got, err)
	}
	if _, err := lockstep.Attach(kind, newerLeader{t, 1000}).Propose(t.Context(), "", 1); !errors.Is(err, lockstep.ErrOutcomeUnknown) {
		t.Errorf("the command was applied, and the error is %v", err)
	}
}

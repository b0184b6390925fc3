package simtest

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"strings"
	"testing"
	"time"

	"github.com/lockstep-log/lockstep"
	"github.com/lockstep-log/lockstep/internal/shorttest"
)

// shelf is the old version of a program.
type shelf struct{ Count int }

type restock struct{ N int }

type level struct{ Count int }

func newShelf() *shelf { return new(shelf) }

func (s *shelf) Apply(r restock) (level, error) { s.Count += r.N; return level{s.Count}, nil }

// nextShelf has a renamed field, a new command, a larger result, and new rules.
type nextShelf struct {
	Items   int `lockstep:"Count"`
	Cleared int
	Limit   int
}

type nextRestock struct {
	N     int
	Clear bool
}

type nextLevel struct {
	Count int
	Odd   bool
}

func (s *nextShelf) Upgrade(int) { s.Limit = 1000 }

func (s *nextShelf) Apply(r nextRestock) (nextLevel, error) {
	if s.Items += r.N; r.Clear || s.Limit > 0 && s.Items > s.Limit {
		s.Items = 0
		s.Cleared++
	}
	return nextLevel{s.Items, s.Items%2 == 1}, nil
}

// proposing returns a program that proposes the commands in turn, and passes their errors to `failed`.
func proposing[S lockstep.State[C, R], C, R any](random func() uint64, failed func(error), commands ...C) func(context.Context, *lockstep.Node[S, C, R]) {
	return func(ctx context.Context, node *lockstep.Node[S, C, R]) {
		for i := 0; ctx.Err() == nil; i++ {
			if _, err := node.ProposeOnce(ctx, "", fmt.Sprint(random()), commands[i%len(commands)]); err != nil && ctx.Err() == nil {
				failed(err)
			}
			select {
			case <-ctx.Done():
			case <-time.After(100 * time.Millisecond):
			}
		}
	}
}

func TestASafeUpgrade(t *testing.T) {
	shorttest.Skip(t)
	refused, rolledBack, cleared, upgraded := false, false, false, false
	runs := 0
	Replicated(t, newShelf, func(run *Run[*shelf, restock, level]) {
		runs++
		updated := false
		run.Program(func(ctx context.Context, node *lockstep.Node[*shelf, restock, level]) {
			rolledBack = rolledBack || updated
			proposing[*shelf](run.Rand.Uint64, func(err error) { run.Errorf("%v", err) }, restock{1})(ctx, node)
		})
		Upgrade(run, func() *nextShelf { return new(nextShelf) }, func(next *Run[*nextShelf, nextRestock, nextLevel]) {
			next.Version = 1
			next.Program(func(context.Context, *lockstep.Node[*nextShelf, nextRestock, nextLevel]) { updated = true })
			next.Program(proposing[*nextShelf](run.Rand.Uint64, func(err error) {
				if refused = true; !errors.Is(err, lockstep.ErrUnreadable) {
					run.Errorf("%v", err)
				}
			}, nextRestock{N: 2}, nextRestock{Clear: true}))
			next.Finally(func(s *nextShelf) error {
				cleared, upgraded = cleared || s.Cleared > 0, upgraded || s.Limit > 0
				return nil
			})
		})
	})
	if runs >= 3 && (!refused || !rolledBack || !cleared || !upgraded) {
		t.Errorf("a command was refused: %v; an old program started again: %v; the new command was applied: %v; the new rules: %v", refused, rolledBack, cleared, upgraded)
	}
}

// These are versions of shelf that cannot run together with it.
type (
	untagged struct{ Items int }
	counting struct{ Count, Commands int }
	doubling struct{ Count int }
	unkept   struct {
		_ int `lockstep:"Count"`
	}
	mapped struct {
		Count int
		ByDay map[int]int
	}
	worded  struct{ Count int }
	ordered struct{ Count int }
)

func (s *untagged) Apply(r restock) (level, error) { s.Items += r.N; return level{s.Items}, nil }
func (s *doubling) Apply(r restock) (level, error) { s.Count += 2 * r.N; return level{s.Count}, nil }
func (s *unkept) Apply(restock) (level, error)     { return level{}, nil }
func (s *mapped) Apply(r restock) (level, error)   { s.Count += r.N; return level{s.Count}, nil }
func (s *worded) Apply(r restock) (string, error)  { s.Count += r.N; return "many", nil }

func (s *counting) Apply(r restock) (level, error) {
	s.Count, s.Commands = s.Count+r.N, s.Commands+1
	return level{s.Count}, nil
}

func (s *ordered) Apply(r struct{ Amount int }) (level, error) {
	s.Count += r.Amount
	return level{s.Count}, nil
}

func upgradeTo[S lockstep.State[C, R], C, R any](newState func() S) func(*Run[*shelf, restock, level]) {
	return func(run *Run[*shelf, restock, level]) { Upgrade(run, newState, func(*Run[S, C, R]) {}) }
}

var unsafeChanges = map[string]struct {
	upgrade func(*Run[*shelf, restock, level])
	message string
}{
	"renamed": {upgradeTo(func() *untagged { return new(untagged) }), "the new program cannot read the state of the old one"},
	"filled":  {upgradeTo(func() *counting { return new(counting) }), "a rollback is impossible"},
	"rules":   {upgradeTo(func() *doubling { return new(doubling) }), "the copies differ"},
	"removed": {upgradeTo(func() *unkept { return new(unkept) }), "the copies differ"},
	"first":   {upgradeTo(func() *mapped { return &mapped{ByDay: map[int]int{}} }), "the first states must be equal"},
	"result":  {upgradeTo(func() *worded { return new(worded) }), "cannot read the result of the other"},
	"command": {upgradeTo(func() *ordered { return new(ordered) }), "cannot read a command that may still be in its log"},
}

// TestUnsafeUpgrades runs itself for each change, in a process that has to fail.
func TestUnsafeUpgrades(t *testing.T) {
	const variable = "SIMTEST_UNSAFE_CHANGE"
	if change, chosen := unsafeChanges[os.Getenv(variable)]; chosen {
		Replicated(t, newShelf, func(run *Run[*shelf, restock, level]) {
			run.Program(proposing[*shelf](run.Rand.Uint64, func(error) {}, restock{1}))
			change.upgrade(run)
		})
		return
	}
	shorttest.Skip(t) // not earlier: the other processes always run with -short
	for name, change := range unsafeChanges {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			c := exec.CommandContext(t.Context(), os.Args[0], "-test.run=^TestUnsafeUpgrades$", "-test.short")
			c.Env = append(os.Environ(), variable+"="+name, "SIM_SEEDS=")
			if out, err := c.CombinedOutput(); err == nil || !strings.Contains(strings.Join(strings.Fields(string(out)), " "), change.message) {
				t.Errorf("the message does not say %q: %v\n%s", change.message, err, out)
			}
		})
	}
}

package simtest_test

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"sync/atomic"
	"testing"
	"time"

	"github.com/lockstep-log/lockstep"
	"github.com/lockstep-log/lockstep/internal/shorttest"
	"github.com/lockstep-log/lockstep/simtest"
)

// ledger is a state that every program reads. Its copies may be saved while commands are applied.
type ledger struct{ entries map[string]int }

func (l *ledger) Apply(who string) (int, error) {
	l.entries[who]++
	return l.entries[who], nil
}

func (l *ledger) Snapshot() *ledger {
	return &ledger{maps.Clone(l.entries)}
}

func newLedger() *ledger { return &ledger{map[string]int{}} }

// TestProgramsReadTheirOwnWrites runs programs on all machines, also on those without a copy of the state.
func TestProgramsReadTheirOwnWrites(t *testing.T) {
	shorttest.Skip(t)
	simtest.Replicated(t, newLedger, func(run *simtest.Run[*ledger, string, int]) {
		var programs atomic.Int32
		run.Program(func(ctx context.Context, n *lockstep.Node[*ledger, string, int]) {
			own, written, unknown := fmt.Sprint("program ", programs.Add(1)), 0, 0
			for ctx.Err() == nil {
				limited, cancel := context.WithTimeout(ctx, time.Second)
				_, err := n.Propose(limited, "", own)
				if err == nil {
					written++
				} else if errors.Is(err, lockstep.ErrOutcomeUnknown) {
					unknown++
				}
				_ = n.Read(limited, "", func(l *ledger) error {
					if got := l.entries[own]; got < written || got > written+unknown {
						run.Errorf("%s reads %d entries after %d commands; the outcome of %d more is unknown", own, got, written, unknown)
					}
					return nil
				})
				cancel()
				time.Sleep(20 * time.Millisecond)
			}
		})
	})
}

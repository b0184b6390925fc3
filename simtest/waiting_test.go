package simtest_test

import (
	"context"
	"fmt"
	"sync/atomic"
	"testing"
	"time"

	"github.com/lockstep-log/lockstep"
	"github.com/lockstep-log/lockstep/internal/shorttest"
	"github.com/lockstep-log/lockstep/simtest"
)

// TestProgramsWaitAndReadSlowly lets each program wait for its own command, and then take its time with a read, also
// on machines without a copy of the state.
func TestProgramsWaitAndReadSlowly(t *testing.T) {
	shorttest.Skip(t)
	var woken atomic.Int32
	simtest.Replicated(t, newLedger, func(run *simtest.Run[*ledger, string, int]) {
		var programs atomic.Int32
		run.Program(func(ctx context.Context, n *lockstep.Node[*ledger, string, int]) {
			own := programs.Add(1)
			keys, _ := n.PartitionKeys(ctx)
			for round := 0; ctx.Err() == nil; round++ {
				key, entry, calls := keys[round%len(keys)], fmt.Sprint("program ", own, ", round ", round), 0
				go func() {
					time.Sleep(30 * time.Millisecond)
					_, _ = n.ProposeOnce(ctx, key, entry, entry)
				}()
				if n.WaitUntil(ctx, key, func(l *ledger) bool { calls++; return l.entries[entry] > 0 }) != nil {
					return
				}
				if calls > 1 {
					woken.Add(1)
				}
				_ = n.ReadStale(ctx, key, func(l *ledger) error {
					before := len(l.entries)
					if time.Sleep(40 * time.Millisecond); len(l.entries) != before && ctx.Err() == nil {
						run.Errorf("the state has changed during a read")
					}
					return nil
				})
			}
		})
	})
	t.Logf("%d waits in this process were ended by a command", woken.Load())
}

package simtest_test

import (
	"context"
	"fmt"
	"sync"
	"testing"
	"time"

	"github.com/lockstep-log/lockstep/internal/shorttest"
	"github.com/lockstep-log/lockstep/simtest"
)

// TestOneLeaderInEachTerm runs the work of the leader on each machine. No two programs may get the same term,
// also not after a crash, because the term protects other systems from a leader that was replaced.
func TestOneLeaderInEachTerm(t *testing.T) {
	shorttest.Skip(t)
	var runs, terms int
	simtest.Replicated(t, newBank, func(run *simtest.Run[*bank, transfer, int]) {
		var mu sync.Mutex
		programs, owner := 0, map[uint64]int{}
		run.Program(func(ctx context.Context, n *node) {
			mu.Lock()
			programs++
			own := programs
			mu.Unlock()
			_ = n.WhileLeading(ctx, "", func(leading context.Context, term uint64) error {
				mu.Lock()
				if other, taken := owner[term]; taken && other != own {
					run.Errorf("the programs %d and %d both lead in term %d", other, own, term)
				}
				owner[term] = own
				mu.Unlock()
				for leading.Err() == nil {
					_, _ = n.Propose(leading, "", transfer{"ada", "bob", 1})
					time.Sleep(50 * time.Millisecond)
				}
				return nil
			})
		})
		run.Finally(func(*bank) error {
			if runs, terms = runs+1, terms+len(owner); len(owner) == 0 {
				return fmt.Errorf("no program has led")
			}
			return nil
		})
	})
	t.Logf("%d terms, in checks of %d states", terms, runs)
}

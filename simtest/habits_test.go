package simtest_test

import (
	"context"
	"fmt"
	"testing"
	"time"

	"github.com/lockstep-log/lockstep"
	"github.com/lockstep-log/lockstep/simtest"
)

func TestContextOfTheTestInReplicated(t *testing.T) {
	t.Setenv("SIM_SEEDS", "1..1")
	fmt.Println("the test begins")
	simtest.Replicated(t, func() *counter { return new(counter) }, func(run *simtest.Run[*counter, int64, int64]) {
		run.Program(func(ctx context.Context, node *lockstep.Node[*counter, int64, int64]) {
			for ; ctx.Err() == nil; time.Sleep(500 * time.Millisecond) {
				ctx, cancel := context.WithTimeout(t.Context(), time.Second)
				_, _ = node.Propose(ctx, "", 1)
				cancel()
			}
		})
	})
}

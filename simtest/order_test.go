package simtest_test

import (
	"context"
	"flag"
	"os"
	"os/exec"
	"sync"
	"testing"
	"time"

	"github.com/lockstep-log/lockstep/internal/shorttest"
	"github.com/lockstep-log/lockstep/simtest"
)

// TestWorkers has a program whose goroutines take numbers at the same moment. It only runs for
// TestGoroutinesKeepTheirOrder.
func TestWorkers(t *testing.T) {
	if flag.NArg() == 0 {
		t.Skip("this test needs a command of the simulator")
	}
	simtest.Replicated(t, newBank, func(run *simtest.Run[*bank, transfer, int]) {
		run.Program(func(ctx context.Context, n *node) {
			var mu sync.Mutex
			taken := 0
			for worker := range 8 {
				go func() {
					for ctx.Err() == nil {
						mu.Lock()
						taken++
						amount := taken % 50
						mu.Unlock()
						_, _ = n.Propose(ctx, "", transfer{"ada", "bob", amount})
						time.Sleep(time.Duration(20+worker%2*20) * time.Millisecond)
					}
				}()
			}
			<-ctx.Done()
		})
	})
}

// TestGoroutinesKeepTheirOrder checks that the commands which a failed test prints repeat its run, although
// the machine has several processors.
func TestGoroutinesKeepTheirOrder(t *testing.T) {
	shorttest.Skip(t)
	c := exec.CommandContext(t.Context(), os.Args[0], "-test.run=^TestWorkers$", "run", "--seed", "1", "--repeat", "8")
	c.Env = append(os.Environ(), "GOMAXPROCS=4")
	if out, err := c.CombinedOutput(); err != nil {
		t.Errorf("%v\n%s", err, out)
	}
}

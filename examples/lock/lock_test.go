package lock_test

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"strings"
	"sync"
	"testing"

	"github.com/lockstep-log/lockstep/examples/lock"
	"github.com/lockstep-log/lockstep/simtest"
)

// TestLock simulates a worker on each machine. While a machine is suspended, its worker does not notice that its
// lease ends and another worker gets the lock. When it goes on, it prints between the pages of the other one.
func TestLock(t *testing.T) {
	simtest.Replicated(t, lock.New, func(run *simtest.Run[*lock.Locks, lock.Request, int64]) {
		shared := new(printer)
		run.Program(func(ctx context.Context, node *lock.Node) {
			lock.Work(ctx, node, shared.newWorker(), func(token int64) {
				if err := shared.print(token); err != nil {
					run.Errorf("%v", err)
				}
			})
		})
	})
}

// printer is a printer that all workers use. It refuses each page whose token is lower than one that it has
// seen: the tokens are a fence.
type printer struct {
	mu      sync.Mutex
	newest  int64
	workers int
}

// unfenced is an environment variable that makes the printer accept all pages.
const unfenced = "UNFENCED"

// print returns an error if it prints a page of a worker that has lost the lock.
func (p *printer) print(token int64) error {
	p.mu.Lock()
	defer p.mu.Unlock()
	if token >= p.newest {
		p.newest = token
		return nil
	}
	if os.Getenv(unfenced) == "" {
		return nil // the page is refused, so it does no harm
	}
	return fmt.Errorf("a page was printed with lock %d, after a page with lock %d", token, p.newest)
}

func (p *printer) newWorker() string {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.workers++
	return fmt.Sprint("worker ", p.workers)
}

// TestWithoutFence checks that the simulator finds the fault if the printer accepts all pages.
func TestWithoutFence(t *testing.T) {
	if testing.Short() {
		t.Skip("searches for the bug")
	}
	c := exec.CommandContext(t.Context(), os.Args[0], "-test.run=^TestLock$")
	c.Env = append(os.Environ(), unfenced+"=yes")
	out, err := c.CombinedOutput()
	if err == nil || !strings.Contains(string(out), "after a page with lock") {
		t.Errorf("no seed finds a worker that goes on after a suspension: %v\n%s", err, out)
	}
	t.Logf("%s", out)
}

// TestSavedSchedule repeats a failure from a schedule that an earlier version of the simulator has saved. Its only fault
// is a pause, which then stopped the clocks of programs.
func TestSavedSchedule(t *testing.T) {
	c := exec.CommandContext(t.Context(), os.Args[0], "-test.run=^TestLock$", "run", "--schedule", "testdata/released-pause.json")
	c.Env = append(os.Environ(), unfenced+"=yes")
	out, err := c.CombinedOutput()
	if err == nil || !strings.Contains(string(out), "after a page with lock") || !strings.Contains(string(out), "as in earlier versions") {
		t.Errorf("the run does not fail with a warning about its schedule: %v\n%s", err, out)
	}
}

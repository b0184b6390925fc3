package simtest_test

import (
	"context"
	"errors"
	"os"
	"os/exec"
	"os/signal"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/lockstep-log/lockstep"
	"github.com/lockstep-log/lockstep/internal/shorttest"
	"github.com/lockstep-log/lockstep/simtest"
)

// flaw is an environment variable that selects a mistake in Apply or in a program.
const flaw = "FLAW"

// counter is a state with mistakes.
type counter struct {
	sum  int64
	last map[string]int64
	// calls is not saved, so Apply must not depend on it.
	calls int64 `lockstep:"-"`
}

func (c *counter) Apply(add int64) (int64, error) {
	c.sum += add
	switch os.Getenv(flaw) {
	case "clock":
		c.last["time"] = time.Now().UnixNano()
	case "order":
		c.last = map[string]int64{"a": c.sum, "b": 2 * c.sum, "c": 3 * c.sum, "d": 4 * c.sum}
		for _, v := range c.last {
			return v, nil
		}
	case "left-out":
		c.calls++
		c.sum += c.calls
	case "panic":
		if c.sum > 10 {
			panic("more than ten")
		}
	case "loop":
		for i := 0; c.sum > 10; i++ {
			c.last["i"] = int64(i)
		}
	}
	return c.sum, nil
}

// TestFlawed is the test of a user who has made a mistake. It only runs for TestMistakesGetTheirName.
func TestFlawed(t *testing.T) {
	if os.Getenv(flaw) == "" {
		t.Skip("this test has a mistake on purpose")
	}
	if os.Getenv(flaw) == "parallel" {
		t.Parallel()
	}
	ran := false
	t.Cleanup(func() {
		if os.Getenv(flaw) == "early-cleanup" && ran {
			t.Error("my assertion")
		}
	})
	simtest.Replicated(t, func() *counter { return &counter{last: map[string]int64{}} }, func(run *simtest.Run[*counter, int64, int64]) {
		ran = true
		t.Cleanup(func() {
			if os.Getenv(flaw) == "cleanup" {
				t.Fatal("my assertion")
			}
		})
		run.Program(func(ctx context.Context, node *lockstep.Node[*counter, int64, int64]) {
			if os.Getenv(flaw) == "mutex" {
				var mu sync.Mutex
				mu.Lock()
				go mu.Lock()
				time.Sleep(time.Second) // the clock never reaches the end, because a goroutine waits for the mutex
			}
			_, stop := signal.NotifyContext(ctx, os.Interrupt) // it must do no harm
			defer stop()
			switch time.Sleep(time.Second); os.Getenv(flaw) {
			case "errorf":
				t.Errorf("my assertion")
			case "fatal":
				t.Fatal("my assertion")
			}
			for ctx.Err() == nil {
				_, _ = node.Propose(ctx, "", 1)
				time.Sleep(50 * time.Millisecond)
			}
		})
		run.Always(func(c *counter) error {
			if os.Getenv(flaw) == "invariant" && c.sum > 10 {
				return errors.New("the sum is more than ten")
			}
			if os.Getenv(flaw) == "require" && c.sum > 10 {
				t.Fatalf("my assertion")
			}
			return nil
		})
		run.Finally(func(*counter) error {
			if os.Getenv(flaw) == "final" {
				t.Error("my assertion")
			}
			return nil
		})
	})
}

// TestMistakesGetTheirName checks that the message of a failed test names the mistake, or shows the line of the
// user's code.
func TestMistakesGetTheirName(t *testing.T) {
	shorttest.Skip(t)
	for name, want := range map[string]string{
		"clock":     "The usual causes are a clock (time.Now)",
		"order":     "the order in which a map is read",
		"left-out":  "or a field that is left out",
		"panic":     "(*counter).Apply",
		"loop":      "(*counter).Apply",
		"mutex":     "hold a mutex",
		"parallel":  "remove t.Parallel",
		"invariant": "the sum is more than ten",
		"errorf":    "a program on node 1: mistakes_test.go:",
		"fatal":     "my assertion",
		"require":   "my assertion",
		"final":     "my assertion",
	} {
		t.Run(name, func(t *testing.T) {
			if name == "loop" {
				shorttest.OnlyLong(t, "it spins for ten seconds, and sim/cli tests such loops with a shorter limit")
			}
			t.Parallel()
			c := exec.CommandContext(t.Context(), os.Args[0], "-test.run=^TestFlawed$", "-test.short")
			c.Env = append(os.Environ(), flaw+"="+name)
			out, err := c.CombinedOutput()
			if err == nil || !strings.Contains(string(out), want) {
				t.Errorf("the message does not say %q: %v\n%s", want, err, out)
			}
			t.Logf("%s", out)
		})
	}
}

// TestAssertionsFailASweep checks that a worker process does not keep a failure to itself.
func TestAssertionsFailASweep(t *testing.T) {
	shorttest.Skip(t)
	c := exec.CommandContext(t.Context(), os.Args[0], "-test.run=^TestFlawed$", "sweep", "--seeds", "1..1", "--artefacts", t.TempDir())
	c.Env = append(os.Environ(), flaw+"=errorf")
	if out, err := c.CombinedOutput(); err == nil || !strings.Contains(string(out), "FAIL seed=1") || !strings.Contains(string(out), "my assertion") {
		t.Errorf("%v\n%s", err, out)
	}
}

func TestCleanupsFailASweep(t *testing.T) {
	shorttest.Skip(t)
	for name, want := range map[string]string{"cleanup": "FAIL seed=1", "early-cleanup": "after the runs of a worker process"} {
		c := exec.CommandContext(t.Context(), os.Args[0], "-test.run=^TestFlawed$", "sweep", "--seeds", "1..1", "--artefacts", t.TempDir())
		c.Env = append(os.Environ(), flaw+"="+name)
		if out, err := c.CombinedOutput(); err == nil || !strings.Contains(string(out), want) || !strings.Contains(string(out), "my assertion") {
			t.Errorf("%s: %v\n%s", name, err, out)
		}
	}
}

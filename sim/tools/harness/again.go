package harness

import (
	"context"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"github.com/lockstep-log/lockstep/sim/programs/bubble"
	"github.com/lockstep-log/lockstep/sim/programs/expected"
)

// startDir is the folder in which the test has begun, which is that of its package.
var startDir, _ = os.Getwd()

// reachedVariable is an environment variable with the name of a file. The second build creates the file when it comes to
// its simulation.
const reachedVariable = "SIM_REACHED"

// antithesis makes Antithesis's SDK write its assertions. Package simtest/programs sees them on their way to
// the file.
var antithesis = []string{expected.AntithesisVariable + "=" + os.DevNull, expected.AntithesisFolderVariable + "="}

// Again builds the test once more, so that programs repeat exactly, and makes the call there.
func (c Call) Again() {
	t := c.T
	t.Helper()
	inputs, done := collectInputs(t)
	defer done()
	reached := filepath.Join(t.TempDir(), "reached")
	c.RunBuilt(callVariable+"="+c.String(), inputsVariable+"="+inputs, reachedVariable+"="+reached)
	if b, err := os.ReadFile(reached); err != nil {
		t.Fatal("nothing was simulated: the test runs once more in another process, and did not come to this call there")
	} else if string(b) == "true" {
		t.Skip("the test was skipped while the world was prepared")
	}
}

// Reach tells the process that has called Again that the call was made, and whether it has skipped the test.
func (c Call) Reach() {
	if file := os.Getenv(reachedVariable); file != "" {
		_ = os.WriteFile(file, fmt.Append(nil, c.T.Skipped()), 0o600) // otherwise that process fails
	}
}

// RunBuilt runs the test in the second build, with further environment variables.
func (c Call) RunBuilt(env ...string) {
	t := c.T
	t.Helper()
	ctx, cancel := beforeTimeout(t)
	defer cancel()
	binary, release, err := built(ctx)
	if err != nil && ctx.Err() != nil {
		t.Fatal("the time of go test -timeout is over while the test is compiled for the simulation, together with Go's standard library. " +
			"That takes some minutes the first time. What is compiled so far is kept: run the test again, or give it more time")
	} else if err != nil {
		t.Fatal(err)
	}
	defer release()
	child := exec.CommandContext(ctx, binary, slices.Concat(c.args(), []string{"-test.v=" + fmt.Sprint(testing.Verbose())}, flag.Args())...)
	// Each seed has a process of its own, and with the race detector, each would wait for a second when it ends.
	child.Env = slices.Concat(os.Environ(), bubble.Environment, env, antithesis, []string{"GORACE=atexit_sleep_ms=0 " + os.Getenv("GORACE")})
	child.Env = append(child.Env, replacedVariable+"="+replacedModules())
	child.Dir, child.Stdin, child.Stdout, child.Stderr = startDir, os.Stdin, os.Stdout, os.Stderr
	if err := runBound(child); ctx.Err() != nil {
		t.Fatal("the time of go test -timeout is over, and the simulation has not ended: give it more time, or fewer seeds")
	} else if err != nil {
		t.Fatalf("the simulation has failed: %v", err)
	}
}

// beforeTimeout returns a context that ends shortly before package testing ends the process with a panic, which would
// not say what the test waits for.
func beforeTimeout(t *testing.T) (context.Context, context.CancelFunc) {
	deadline, limited := t.Deadline()
	if !limited {
		return context.WithCancel(t.Context())
	}
	return context.WithDeadline(t.Context(), deadline.Add(-min(3*time.Second, time.Until(deadline)/4)))
}

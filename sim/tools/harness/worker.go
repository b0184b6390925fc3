package harness

import (
	"fmt"
	"os"
	"testing"

	"github.com/lockstep-log/lockstep/sim/tools/sweep"
)

// answers is where a worker process answers its sweep.
var answers = takeStdout()

// takeStdout returns the standard output. In a worker, all that others print there goes to the standard error instead,
// from before TestMain on. The file itself is changed, because loggers may already point to it.
func takeStdout() *os.File {
	if !testing.Testing() || os.Getenv(callVariable) == "" || os.Args[len(os.Args)-1] != sweep.WorkerCommand {
		return os.Stdout
	}
	out := *os.Stdout
	*os.Stdout = *os.Stderr
	return &out
}

// work makes runs for a sweep, calls the cleanups of the test, and ends the process.
func work(t *testing.T, r *Tool) {
	t.Helper()
	err := r.Worker(os.Stdin, answers)
	// Programs in other processes cannot reach the mocks of the test, so its cleanups say nothing about them.
	if failure := cleanUpWorker(t); failure != nil && err == nil && !r.OwnProcesses {
		err = tellFailedCleanups(failure)
	}
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1) //nolint:forbidigo // the rest of the test must not run in a worker
	}
	flushInputs()
	os.Exit(0) //nolint:forbidigo // see above
}

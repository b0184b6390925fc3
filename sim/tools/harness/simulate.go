package harness

import (
	"context"
	"flag"
	"fmt"
	"io"
	"os"
	"runtime"
	"runtime/debug"
	"strings"
	"testing"

	"github.com/lockstep-log/lockstep/checker"
	"github.com/lockstep-log/lockstep/internal/version"
	"github.com/lockstep-log/lockstep/sim/schedule"
	"github.com/lockstep-log/lockstep/sim/tools/commands"
	"github.com/lockstep-log/lockstep/sim/tools/sweep"
)

// usualSeeds is how many seeds a test runs if the environment does not choose them. With -short, it runs
// shortSeeds.
const (
	usualSeeds = 10
	shortSeeds = 3
)

// Tool has the runs of a simulation, and its command line.
type Tool struct {
	*sweep.Registry

	// Command runs a command of the simulator, and returns its exit code.
	Command func(ctx context.Context, args []string, in io.Reader, out, errs io.Writer) int
}

// ProgramsTool returns the tool for a simulation of programs.
func ProgramsTool(r *sweep.Registry) *Tool {
	return &Tool{r, (&commands.Tool{Registry: r, Version: version.Text()}).Run}
}

// Simulate runs the seeds or Call.Schedule, or the command of the simulator that follows -args.
func (c Call) Simulate(r *Tool) {
	t := c.T
	t.Helper()
	beAlone(t)
	inputs, done := collectInputs(t)
	defer done()
	defer setenv(inputsVariable, inputs)() // for the workers
	defer setenv(callVariable, c.String())()
	defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(1)) // with more than one processor, the order of goroutines would be chance
	sweep.SelfArgs = c.args()
	commands.Program = c.command()
	if flag.Arg(0) == sweep.WorkerCommand {
		work(t, r)
	}
	defer hearFailedCleanups(t)()
	args := flag.Args()
	if len(args) == 0 && c.Schedule == nil && r.KnownFor != "" {
		verifyFolder(t, r)
	}
	switch {
	case len(args) == 0 && c.Verify:
		verifySchedule(t, r, c.Schedule)
	case len(args) == 0 && c.Schedule != nil:
		runSchedule(t, r, *c.Schedule)
	case len(args) == 0 && os.Getenv("SIM_SEEDS") != "":
		sweepSeeds(t, r, os.Getenv("SIM_SEEDS"))
	case len(args) == 0 && r.StartsProcesses():
		runApart(t, r)
	case len(args) == 0:
		runUsual(t, r)
	default:
		if code := r.Command(t.Context(), args, os.Stdin, os.Stdout, os.Stderr); code != sweep.ExitPassed {
			t.Fatalf("%s exited with code %d", strings.Join(args, " "), code)
		}
	}
}

// setenv sets an environment variable until `restore` is called. With t.Setenv, it would stay for the next call of the test.
func setenv(name, value string) (restore func()) {
	old := os.Getenv(name)
	_ = os.Setenv(name, value) // the name is valid
	return func() { _ = os.Setenv(name, old) }
}

// beAlone ends the test if it may run together with others. They would draw random numbers from the simulation,
// which replaces crypto/rand.Reader, and a second simulation cannot begin.
func beAlone(t *testing.T) {
	t.Helper()
	defer func() {
		if recover() != nil {
			t.Fatal("a simulated test cannot run together with others: remove t.Parallel")
		}
	}()
	t.Setenv("SIM_TEST", t.Name()) // panics after t.Parallel, and makes a later call of it panic
}

// runUsual runs a few seeds in this process, so that the output of the programs is seen, and coverage is
// measured.
func runUsual(t *testing.T, r *Tool) {
	t.Helper()
	defer debug.SetGCPercent(debug.SetGCPercent(400))
	seeds, succeeded := usualSeeds, 0
	if testing.Short() {
		seeds = shortSeeds
	}
	for seed := uint64(1); seed <= uint64(seeds); seed++ {
		s, err := r.Schedule(sweep.Job{Seed: seed})
		if err != nil {
			t.Fatal(err)
		}
		out, err := r.Run(s, sweep.Recording{})
		if err != nil {
			t.Fatal(err)
		}
		if !out.Passed {
			t.Errorf("seed %d fails:\n%s", seed, explain(t, r, s, out))
			return
		}
		succeeded += out.Ops.OK
	}
	if succeeded == 0 {
		t.Error("no request succeeded, so the test has proven nothing: add programs with Run.Program")
	}
	t.Logf("%d seeds passed, with %d requests that were carried out; SIM_SEEDS=1..1000 runs more", seeds, succeeded)
}

// explain says why a seed has failed, and how to repeat it.
func explain(t *testing.T, r *Tool, s schedule.Schedule, out *sweep.Outcome) string {
	t.Helper()
	var text, errs strings.Builder
	if out.Found(checker.Hang) || strings.HasPrefix(out.Violations[0].Message, "panic: ") {
		// The run has ended in the middle, so there is nothing more to tell than the outcome.
		if err := sweep.Text(&text, s, out, false); err != nil {
			t.Error(err)
		}
		return text.String()
	}
	if r.Command(context.WithoutCancel(t.Context()), []string{"explain", "--seed", fmt.Sprint(s.Seed)},
		strings.NewReader(""), &text, &errs) != sweep.ExitViolated {
		return fmt.Sprintf("%s\nIt does not always fail in the same way.\n%s%s", out.Violations[0].Message, text.String(), errs.String())
	}
	return text.String() + errs.String()
}

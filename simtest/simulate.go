package simtest

import (
	"context"
	"flag"
	"fmt"
	"os"
	"runtime"
	"runtime/debug"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/lockstep-log/lockstep/scenarios"
	"github.com/lockstep-log/lockstep/sim"
	"github.com/lockstep-log/lockstep/sim/cli"
	"github.com/lockstep-log/lockstep/sim/cluster"
	"github.com/lockstep-log/lockstep/sim/explore"
)

// usualSeeds is how many seeds a test runs if the environment does not choose them. With -short, it runs
// shortSeeds.
const (
	usualSeeds = 10
	shortSeeds = 3
)

// simulate runs the seeds, or the command of the simulator that follows -args.
func (c call) simulate(r *explore.Registry) {
	t := c.t
	t.Helper()
	beAlone(t)
	inputs, done := collectInputs(t)
	defer done()
	defer setenv(inputsVariable, inputs)() // for the workers
	defer setenv(callVariable, c.String())()
	defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(1)) // with more than one processor, the order of goroutines would be chance
	explore.SelfArgs, cli.Program = c.args(), c.command()
	args := flag.Args()
	switch {
	case len(args) == 0 && os.Getenv("SIM_SEEDS") != "":
		sweep(t, r, os.Getenv("SIM_SEEDS"))
	case len(args) == 0 && r.Alone:
		runApart(t, r)
	case len(args) == 0:
		runUsual(t, r)
	case args[0] == explore.WorkerCommand:
		work(r)
	default:
		if code := cli.Run(t.Context(), *r, args, os.Stdin, os.Stdout, os.Stderr); code != cli.Passed {
			t.Fatalf("%s ended with exit code %d", strings.Join(args, " "), code)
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

// replicatedScenarios returns the scenarios for Replicated.
func replicatedScenarios() []scenarios.Scenario {
	all := scenarios.Machines()
	for i := range all {
		all[i].Schedule = forPrograms(all[i].Schedule)
	}
	return all
}

// forPrograms changes schedules so that there is one state, as in a live cluster without
// lockstep.Config.Partitions. Some seeds get fewer faults: while many faults overlap, programs hardly get
// anything done, and their mistakes do not show. All get pauses of machines, because many mistakes need a
// program that goes on after a long pause.
func forPrograms(schedule func(uint64) cluster.Schedule) func(uint64) cluster.Schedule {
	return func(seed uint64) cluster.Schedule {
		s := schedule(seed)
		s.Partitions = 1
		for i := range s.Faults {
			s.Faults[i].Group = min(s.Faults[i].Group, 1)
		}
		draw := sim.NewRand(seed, "simtest", 0)
		kept := draw.Pick(4) // of four faults
		s.Faults = slices.DeleteFunc(s.Faults, func(cluster.Fault) bool { return draw.Pick(4) > kept })
		s.DurationNs = max(s.DurationNs, int64(10*time.Second))
		for range draw.Between(2, 5) { // they end before the load does, so that the programs go on afterwards
			s.Faults = append(s.Faults, cluster.Fault{
				AtNs: draw.Between(int64(time.Second), s.DurationNs/2), ForNs: int64(300*time.Millisecond) << draw.Below(5),
				Kind: cluster.Pause, Nodes: []uint64{1 + draw.Below(uint64(s.Nodes))},
			})
		}
		return s
	}
}

// runUsual runs a few seeds in this process, so that the output of the programs is seen, and coverage is
// measured.
func runUsual(t *testing.T, r *explore.Registry) {
	t.Helper()
	defer debug.SetGCPercent(debug.SetGCPercent(400))
	seeds, succeeded := usualSeeds, 0
	if testing.Short() {
		seeds = shortSeeds
	}
	for seed := uint64(1); seed <= uint64(seeds); seed++ {
		s, err := r.Schedule(explore.Job{Seed: seed})
		if err != nil {
			t.Fatal(err)
		}
		out, err := r.Run(s, explore.Recording{})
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
func explain(t *testing.T, r *explore.Registry, s cluster.Schedule, out *explore.Outcome) string {
	t.Helper()
	var text, errs strings.Builder
	if out.Found(explore.Hang) || strings.HasPrefix(out.Violations[0].Message, "panic: ") {
		// The run has ended in the middle, so there is nothing more to tell than the outcome.
		if err := explore.Text(&text, s, out, false); err != nil {
			t.Error(err)
		}
		return text.String()
	}
	if cli.Run(context.WithoutCancel(t.Context()), *r, []string{"explain", "--seed", fmt.Sprint(s.Seed)}, strings.NewReader(""), &text, &errs) != cli.Violated {
		return fmt.Sprintf("%s\nIt does not always fail in the same way.\n%s%s", out.Violations[0].Message, text.String(), errs.String())
	}
	return text.String() + errs.String()
}

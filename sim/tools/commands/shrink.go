package commands

import (
	"errors"
	"fmt"
	"io"
	"runtime"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/lockstep-log/lockstep/sim/schedule"
	"github.com/lockstep-log/lockstep/sim/tools/sweep"
)

type shrinkFlags struct {
	memoryMiB int64
	from      runFlags // the options that choose the schedule
	oracle    string
	message   string
	out       string
	goTest    string
	pkg       string
	time      time.Duration
	runTime   time.Duration
	runs      int
	workers   int
	json      bool
}

func newShrink(r *sweep.Registry) *cobra.Command {
	var f shrinkFlags
	c := &cobra.Command{
		Use:   "shrink --seed N | FILE",
		Short: "Find the smallest schedule that still fails in the same way",
		Long: "Find the smallest schedule that still fails in the same way: with fewer faults,\n" +
			"operations, nodes and partitions, a shorter run, milder faults, no random errors of\n" +
			"disks and network, and round times.\n\n" +
			"A smaller schedule counts only if the same oracle fails with the same message, apart\n" +
			"from numbers, and a panic with the same stack. No fault is moved into the warmup.\n" +
			"In a few further runs, the faults of whole programs are tied to steps.\n" +
			"The result is run twice more and must give the same hash both times.\n" +
			"It is written to stdout or, with -o, to a file. When a limit of time or runs is\n" +
			"reached, or on Ctrl-C, the smallest schedule so far is the result.",
		Example: "  sim shrink --seed 3 -o small.json && sim run --schedule small.json\n" +
			"  sim shrink cluster.yaml --seed 3 --go-test regressions/lost_write_test.go\n" +
			"  sim shrink out/artefacts/mixed-3/schedule.json --go-test regressions/lost_write_test.go",
		Args: atMostOneArg("the schedule's file"),
		RunE: func(c *cobra.Command, args []string) error { return f.run(c, r, args) },
	}
	flags := c.Flags()
	flags.Uint64Var(&f.from.seed, "seed", 0, "seed of the run that fails")
	f.from.scenarioChoice.flags(c, r, fmt.Sprintf("scenario `NAME` that makes the schedule of --seed (default %q)", r.Names()[0]))
	flags.StringVar(&f.oracle, "oracle", "", "keep the failure that the oracle `NAME` reports (default the first failure); \"unrecoverable\" keeps the proof of a run that passes because recovery was impossible")
	flags.StringVar(&f.message, "message", "", "keep the first failure whose message contains this `TEXT`")
	flags.StringVarP(&f.out, "out", "o", "", "write the schedule to this `FILE`")
	flags.StringVar(&f.goTest, "go-test", "", "write a Go test that verifies the schedule to this `FILE`")
	flags.StringVar(&f.pkg, "package", sweep.RegressionPackage, "package `NAME` of the Go test")
	flags.DurationVar(&f.time, "time", time.Minute, "time limit of the search, 5m with a cluster file; 0 means none")
	flags.IntVar(&f.runs, "runs", 0, "search with at most `N` runs, after which a few more finish the result; 0 means no limit")
	flags.DurationVar(&f.runTime, "run-timeout", 0, "real time after which a run counts as hanging (default: only when its simulation stands still); runs after the first get at most 20 times what that took")
	flags.IntVar(&f.workers, "workers", runtime.NumCPU(), "start `N` worker processes")
	flags.BoolVar(&f.json, "json", false, "print one JSON object that contains the schedule")
	memoryFlag(c, &f.memoryMiB)
	return c
}

// atMostOneArg accepts one argument or none. The parameter `what` describes the argument in error
// messages.
func atMostOneArg(what string) cobra.PositionalArgs {
	return func(c *cobra.Command, args []string) error {
		if len(args) > 1 {
			return BadInputf("%s takes at most one argument, %s; got %d", c.CommandPath(), what, len(args))
		}
		return nil
	}
}

func (f *shrinkFlags) run(c *cobra.Command, r *sweep.Registry, args []string) error {
	s, err := f.read(c, r, args)
	if err != nil {
		return err
	}
	defer Interruptible(c)()
	var choose func(sweep.Violation) bool
	if f.message != "" {
		choose = func(v sweep.Violation) bool { return strings.Contains(v.Message, f.message) }
	}
	found, err := f.search(c, r, s, choose)
	if err != nil {
		return err
	}
	if f.goTest != "" {
		if err := f.measureForTest(c, r, found); err != nil {
			return err
		}
	}
	if err := f.write(c, r, found); err != nil {
		return err
	}
	if found.Ended == sweep.EndedInterrupted {
		return ExitWith(sweep.ExitInterrupted)
	}
	return nil
}

// search shrinks a schedule. For choose, see explore.Shrink.
func (f *shrinkFlags) search(c *cobra.Command, r *sweep.Registry, s schedule.Schedule, choose func(sweep.Violation) bool) (*sweep.Shrunk, error) {
	if err := checkMemory(f.memoryMiB); err != nil {
		return nil, err
	}
	if r.OwnProcesses && !c.Flags().Changed("time") { // each run takes long
		f.time = 5 * time.Minute
	}
	shown := NewProgress(c.ErrOrStderr(), nil, 0)
	shrink := &sweep.Shrink{
		Oracle: f.oracle, Time: f.time, Runs: f.runs, Progress: shown.shrink, Edits: r.Edits, Choose: choose,
		Pool: sweep.Pool{
			Command: r.SelfCommand, Workers: f.workers,
			Budget: sweep.Budget{Wall: f.runTime, MemoryBytes: f.memoryMiB << 20},
		},
	}
	found, err := shrink.Run(c.Context(), s)
	shown.End()
	switch {
	case err != nil && c.Context().Err() != nil:
		return nil, ExitWith(sweep.ExitInterrupted)
	case errors.Is(err, sweep.ErrPasses) && c.Name() == "keep":
		return nil, BadInputf("keep: seed %d of %s: %w; a failure can only be kept while the programs have the bug", s.Seed, s.Scenario, err)
	case errors.Is(err, sweep.ErrPasses):
		return nil, BadInputf("shrink: seed %d of %s: %w, so there is nothing to shrink", s.Seed, s.Scenario, err)
	case errors.Is(err, sweep.ErrVaries):
		return nil, &exit{sweep.ExitNondeterministic, fmt.Errorf("%s: %w", c.Name(), err)}
	case err != nil:
		return nil, BadInputf("%s: %w", c.Name(), err)
	}
	return found, nil
}

// measureForTest adds the rate that the test of --go-test needs. After Ctrl-C, the test does without it.
func (f *shrinkFlags) measureForTest(c *cobra.Command, r *sweep.Registry, found *sweep.Shrunk) error {
	verify, err := newVerifier(r, f.workers, 0, f.memoryMiB)
	if err != nil {
		return err
	}
	err = measure(c, verify, found)
	if c.Context().Err() != nil {
		found.Ended = sweep.EndedInterrupted
		return nil
	}
	if failure := &found.Schedule.Failure; sweep.NeededRuns(failure) == 0 {
		fmt.Fprintf(c.ErrOrStderr(), "warning: only %d of %d neighbours fail, so the test can never prove a fix; shrink another run of this bug\n", failure.Failed, failure.Neighbours)
	}
	return err
}

// read checks the flags and returns the schedule to shrink.
func (f *shrinkFlags) read(c *cobra.Command, r *sweep.Registry, args []string) (schedule.Schedule, error) {
	switch {
	case f.workers < 1 || f.workers > 1024:
		return schedule.Schedule{}, BadInputf("--workers %d: it must be from 1 to 1024", f.workers)
	case f.time < 0 || f.runs < 0 || (f.runTime <= 0 && c.Flags().Changed("run-timeout")):
		return schedule.Schedule{}, BadInputf("--time %v, --runs %d, --run-timeout %v: none may be negative, and --run-timeout must be more than 0", f.time, f.runs, f.runTime)
	case len(args) == 0 && !c.Flags().Changed("seed"):
		return schedule.Schedule{}, BadInputf("nothing to shrink: give --seed N, or the FILE of a schedule")
	case len(args) > 0 && c.Flags().Changed("seed"):
		return schedule.Schedule{}, BadInputf("--seed %d and %s: a schedule has its own seed; leave one of the two out", f.from.seed, args[0])
	}
	if f.goTest != "" && r.GoTest == nil {
		return schedule.Schedule{}, BadInputf("--go-test: only their own test can run these programs; save the schedule with -o FILE, and run it with run --schedule FILE")
	}
	if f.goTest != "" && f.oracle == sweep.Unrecoverable {
		return schedule.Schedule{}, BadInputf("--go-test: a run that is %s passes, so a test could not fail", f.oracle)
	}
	if f.goTest != "" { // check the package name now, because the search takes a minute
		if _, err := f.test(r, &sweep.Shrunk{Schedule: schedule.Defaults(0)}); err != nil {
			return schedule.Schedule{}, BadInputf("--package: %w", err)
		}
	}
	if len(args) == 0 {
		return f.from.makeSchedule(c, r)
	}
	if err := f.from.choose(r); err != nil {
		return schedule.Schedule{}, err
	}
	s, err := readSchedule(c, r, "shrink", args[0])
	if err == nil && f.from.scenario != "" && f.from.scenario != s.Scenario {
		err = BadInputf("--scenario %s: the schedule in %s is of scenario %q; leave one of the two out", f.from.scenario, args[0], s.Scenario)
	}
	return s, err
}

// test returns the source of the test for --go-test.
func (f *shrinkFlags) test(r *sweep.Registry, found *sweep.Shrunk) ([]byte, error) {
	return r.GoTest(sweep.GoTest{File: f.goTest, Package: f.pkg, Found: found})
}

// write saves the results in the files that the options name, and prints a summary. If the
// schedule itself goes to stdout, the summary goes to stderr.
func (f *shrinkFlags) write(c *cobra.Command, r *sweep.Registry, found *sweep.Shrunk) error {
	if f.goTest != "" {
		b, err := f.test(r, found)
		if err == nil {
			err = sweep.WriteBytes(f.goTest, b)
		}
		if err != nil {
			return BadInputf("--go-test: %w", err)
		}
	}
	if f.out != "" {
		if err := sweep.WriteBytes(f.out, found.Schedule.JSON()); err != nil {
			return BadInputf("--out: %w", err)
		}
	}
	summary := c.OutOrStdout()
	switch {
	case f.json:
		return PrintJSON(summary, found)
	case f.out == "":
		if _, err := summary.Write(found.Schedule.JSON()); err != nil {
			return err
		}
		summary = c.ErrOrStderr()
	}
	printShrunk(summary, r, found)
	if f.out != "" {
		fmt.Fprintf(summary, "%s --schedule %s\n", command(r, "run"), quote(f.out))
	}
	return nil
}

func printShrunk(w io.Writer, r *sweep.Registry, found *sweep.Shrunk) {
	b, a := found.Before, found.After
	columns := [][]string{
		{"", "before", "after"},
		{"faults", fmt.Sprint(b.Faults), fmt.Sprint(a.Faults)},
		{"nodes", fmt.Sprint(b.Nodes), fmt.Sprint(a.Nodes)},
		{"partitions", fmt.Sprint(b.Partitions), fmt.Sprint(a.Partitions)},
		{"clients", fmt.Sprint(b.Clients), fmt.Sprint(a.Clients)},
		{"operations", fmt.Sprint(b.Operations), fmt.Sprint(a.Operations)},
		{"load", round(b.DurationNs), round(a.DurationNs)},
		{"events", fmt.Sprint(b.Events), fmt.Sprint(a.Events)},
	}
	for _, row := range columns {
		if !r.Partitions && row[0] == "partitions" {
			continue
		}
		fmt.Fprintf(w, "%-10s  %10s  %10s\n", row[0], row[1], row[2])
	}
	fmt.Fprintf(w, "\n%s: %s\n", found.Signature.Oracle, found.Message)
	for _, line := range slices.Concat(found.Opening.Lines()[1:], found.SettingLines()) {
		fmt.Fprintln(w, line)
	}
	fmt.Fprintf(w, "SHRUNK seed=%d scenario=%s faults=%d->%d events=%d->%d seconds=%.1f runs=%d hash=%v (%s)\n",
		found.Schedule.Seed, found.Schedule.Scenario, b.Faults, a.Faults, b.Events, a.Events,
		time.Duration(found.WallNs).Seconds(), found.Runs, found.Hash, found.Ended)
}

func round(ns int64) string { return time.Duration(ns).Round(time.Millisecond).String() }

// shrink shows the progress of the search for a smaller schedule. It is called after each round of
// runs.
func (p *Progress) shrink(at sweep.ShrinkProgress) {
	if time.Since(p.last) < p.every {
		return
	}
	p.last = time.Now()
	p.show(fmt.Sprintf("%v  %d runs, %d smaller  faults %d->%d  events %d->%d  load %s  %s",
		time.Since(p.began).Round(time.Second), at.Runs, at.Accepted, at.Before.Faults, at.Now.Faults,
		at.Before.Events, at.Now.Events, round(at.Now.DurationNs), at.Pass))
}

package commands

import (
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/lockstep-log/lockstep/checker"
	"github.com/lockstep-log/lockstep/sim/schedule"
	"github.com/lockstep-log/lockstep/sim/tools/story"
	"github.com/lockstep-log/lockstep/sim/tools/sweep"
)

// shownEvents is how many events the command "sim explain" prints without --all.
const shownEvents = 20

type explainFlags struct {
	from     runFlags // the options that choose the schedule
	oracle   string
	message  string
	all      bool
	pivot    bool
	runs     int // of the search for the point of no return
	pictures pictureFlags
}

func newExplain(r *sweep.Registry) *cobra.Command {
	var f explainFlags
	c := &cobra.Command{
		Use:   "explain --seed N | FILE | FOLDER",
		Short: "Show why a run failed",
		Long: "Show why a run failed: which promise broke, the faults and what they did, the point of no\n" +
			"return, the events that led there, and the state of the replicas at that moment.\n\n" +
			"The run is made again, from a seed, from a schedule, from a trace that sim run --trace\n" +
			"wrote, or from a folder that a sweep left behind.\n\n" +
			"The point of no return is the earliest moment after which the run fails even if all\n" +
			"faults end. It is found by running the schedule up to 40 more times, or less often if\n" +
			"runs are long. For Lockstep's nodes it is printed last, so the rest need not wait for it.\n\n" +
			"A short schedule gives a short explanation: use sim shrink first.",
		Example: "  sim explain --seed 1 --scenario suspended-leader-leases\n" +
			"  sim explain out/artefacts/mixed-3\n" +
			"  sim shrink --seed 3 -o small.json && sim explain small.json --html why.html",
		Args: atMostOneArg("a schedule, a trace, or the folder of a failed run"),
		RunE: func(c *cobra.Command, args []string) error { return f.run(c, r, args) },
	}
	flags := c.Flags()
	flags.Uint64Var(&f.from.seed, "seed", 0, "seed of the run that fails")
	f.from.scenarioChoice.flags(c, r, fmt.Sprintf("scenario `NAME` that makes the schedule of --seed (default %q)", r.Names()[0]))
	flags.StringVar(&f.from.schedule, "schedule", "", "explain the run of the schedule in this `FILE`")
	flags.StringVar(&f.oracle, "oracle", "", "explain the first violation that the oracle `NAME` reports (default the one that sim shrink has kept, or the first)")
	flags.StringVar(&f.message, "message", "", "explain the first violation whose message contains this `TEXT`")
	flags.BoolVar(&f.all, "all", false, "show all events that can matter, not only the most important ones")
	flags.BoolVar(&f.pivot, "pivot", true, "search for the point of no return")
	flags.IntVar(&f.runs, "pivot-runs", 0,
		"narrow down the point of no return for `N` runs, however long they take (default up to 40)")
	f.pictures.flags(flags)
	return c
}

func (f *explainFlags) run(c *cobra.Command, r *sweep.Registry, args []string) error {
	source := f.from.schedule
	if len(args) > 0 {
		source = args[0]
	}
	if err := Distinct("the run", source, "--html", f.pictures.html, "--perfetto", f.pictures.perfetto); err != nil {
		return err
	}
	if f.runs < 0 {
		return BadInputf("--pivot-runs must not be negative")
	}
	s, err := f.read(c, r, args)
	if err != nil {
		return err
	}
	defer Interruptible(c)()
	told, out, differs, err := watchTwice(r, s)
	if err != nil {
		return BadInputf("explain: %w", err)
	}
	if differs != "" {
		return f.unsteady(c, r, told, differs)
	}
	if told == nil { // the simulator panicked, so only the outcome is known
		if err := sweep.Text(c.OutOrStdout(), s, out, true); err != nil {
			return err
		}
		return ExitWith(sweep.ExitViolated)
	}
	v, others, found := f.choose(told)
	if !found {
		return f.nothing(c, told, out)
	}
	x := &story.Explanation{Story: told, Violation: v, Others: others, Lines: shownEvents, Commands: f.commands(r, &s, v.Oracle, args)}
	if out.Passed {
		x.Commands = x.Commands[:1] // the scenario expects the violation, and sim shrink needs a run that fails
	}
	if f.all {
		x.Lines = 0
	}
	if err := f.print(c, r, s, x); err != nil {
		return err
	}
	var text strings.Builder
	_ = x.Write(&text) // writing to memory cannot fail
	if err := f.pictures.write(told, text.String()); err != nil || out.Passed {
		return err
	}
	return ExitWith(sweep.ExitViolated)
}

// print searches for the point of no return, and prints the explanation. The story of the engine's nodes is printed
// before the search begins. What is told of a user's code depends on the result, so it waits for the search.
func (f *explainFlags) print(c *cobra.Command, r *sweep.Registry, s schedule.Schedule, x *story.Explanation) error {
	var b strings.Builder
	storyFirst := !x.Story.OfUser(&x.Violation)
	if storyFirst {
		x.WriteStory(&b)
		if _, err := io.WriteString(c.OutOrStdout(), b.String()); err != nil {
			return err
		}
		b.Reset()
	}
	if f.pivot {
		x.Pivot = r.Pivot(c.Context(), s, x.Story, x.Violation, f.runs)
	}
	if c.Context().Err() != nil {
		return ExitWith(sweep.ExitInterrupted)
	}
	if storyFirst {
		story.WritePivot(&b, x)
	} else {
		x.WriteStory(&b)
	}
	x.WriteCommands(&b)
	_, err := io.WriteString(c.OutOrStdout(), b.String())
	return err
}

// watchTwice makes a run and repeats it. The text `differs` is the first difference between the two. It is
// empty if they are equal, or if the run did not end.
func watchTwice(r *sweep.Registry, s schedule.Schedule) (told *story.Story, out *sweep.Outcome, differs string, err error) {
	dir, err := os.MkdirTemp("", "sim-explain-")
	if err != nil {
		return nil, nil, "", err
	}
	defer func() { _ = os.RemoveAll(dir) }()
	trace := filepath.Join(dir, "trace.bin")
	if told, out, err = r.Watch(s, sweep.Recording{Trace: trace}); told != nil && err == nil {
		differs, err = r.Repeat(s, trace, out)
	}
	return told, out, differs, err
}

// unsteady explains a run that differs when it is repeated. An explanation of its violations would not hold
// for the next run, but their messages may name the cause.
func (f *explainFlags) unsteady(c *cobra.Command, r *sweep.Registry, told *story.Story, differs string) error {
	var b strings.Builder
	fmt.Fprintf(&b, "The run is not deterministic: it differs when it is repeated. (%s)\n  %s\n", checker.Nondeterminism, strings.ReplaceAll(differs, "\n", "\n  "))
	if r.Difference == nil { // otherwise the difference names its cause
		b.WriteString("\nSomething outside of the simulation has an effect on it. The usual causes are a clock (time.Now), random numbers,\n" +
			"the order in which a map is read, goroutines, and variables that outlive a run.\n")
	}
	for _, v := range told.Violations {
		fmt.Fprintf(&b, "\nThe first time, it had this violation of %s:\n  %s\n", v.Oracle, v.Message)
	}
	text := b.String()
	if _, err := io.WriteString(c.OutOrStdout(), text); err != nil {
		return err
	}
	told.Violations = append([]checker.Violation{{Oracle: checker.Nondeterminism, Message: differs}}, told.Violations...)
	if err := f.pictures.write(told, text); err != nil {
		return err
	}
	return ExitWith(sweep.ExitNondeterministic)
}

// nothing prints why there is nothing to explain. Either the run has no violation, or the oracle
// that is given with --oracle has not reported any.
func (f *explainFlags) nothing(c *cobra.Command, told *story.Story, out *sweep.Outcome) error {
	why := "the run passes with this build"
	if others := told.ToExplain(); len(others) > 0 && f.message != "" {
		why = fmt.Sprintf("no violation of this run matches --message %q; sim run lists them", f.message)
	} else if len(others) > 0 {
		why = fmt.Sprintf("%s reports no violation of this run, but %s does", f.oracle, others[0].Oracle)
	}
	fmt.Fprintf(c.OutOrStdout(), "%s\nThere is nothing to explain: %s.\n", sweep.VerdictLine(out), why)
	if err := f.pictures.write(told, ""); err != nil || out.Passed {
		return err
	}
	return ExitWith(sweep.ExitViolated)
}

// choose returns the violation to explain, and the number of further violations. It considers the
// violations that made the run fail. If there are none, it considers those that the scenario
// expected.
func (f *explainFlags) choose(s *story.Story) (v checker.Violation, others int, found bool) {
	all := s.ToExplain()
	wanted := func(v checker.Violation) bool {
		return (f.oracle == "" || v.Oracle == f.oracle) && strings.Contains(v.Message, f.message)
	}
	if len(all) > 0 && wanted(s.Main()) {
		return s.Main(), len(all) - 1, true
	}
	i := slices.IndexFunc(all, wanted)
	if i < 0 {
		return v, 0, false
	}
	return all[i], len(all) - 1, true
}

func (f *explainFlags) read(c *cobra.Command, r *sweep.Registry, args []string) (schedule.Schedule, error) {
	f.from.oracle = f.oracle
	if err := f.from.knownOracle(r); err != nil {
		return schedule.Schedule{}, err
	}
	if len(args) == 0 {
		return f.from.makeSchedule(c, r)
	}
	if c.Flags().Changed("seed") || f.from.schedule != "" {
		return schedule.Schedule{}, BadInputf("%s has a schedule with its own seed; leave out --seed and --schedule", args[0])
	}
	return readAnySchedule(c, r, args[0])
}

// readAnySchedule reads the schedule from a schedule file, from a trace, or from the folder in
// which a sweep has saved a failed run.
func readAnySchedule(c *cobra.Command, r *sweep.Registry, path string) (schedule.Schedule, error) {
	if isFolder(path) {
		return readSchedule(c, r, "explain", filepath.Join(path, sweep.ScheduleName))
	}
	if !sweep.IsTrace(path) {
		return readSchedule(c, r, "explain", path)
	}
	trace, err := sweep.OpenTrace(path)
	if err != nil {
		return schedule.Schedule{}, BadInputf("explain: %s: %w", path, err)
	}
	err = adopt(c, r, path, &trace.Schedule)
	return trace.Schedule, err
}

// commands returns shell commands that repeat and shrink the run.
func (f *explainFlags) commands(r *sweep.Registry, s *schedule.Schedule, oracle string, args []string) []string {
	source := strings.TrimSpace(seedOptions(r, s.Seed, s.Scenario))
	file := f.from.schedule
	if len(args) > 0 {
		file = args[0]
		if isFolder(file) {
			file = filepath.Join(file, sweep.ScheduleName)
		} else if sweep.IsTrace(file) {
			file = ""
		}
	}
	shrink := source
	if file != "" {
		source, shrink = "--schedule "+quote(file), quote(file)
	}
	if f.message != "" {
		shrink += " --message " + quote(f.message)
	}
	return []string{
		command(r, "run") + " " + source,
		command(r, "shrink") + " " + shrink + " --oracle " + oracle + " -o small.json",
	}
}

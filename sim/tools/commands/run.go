package commands

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"slices"

	"github.com/spf13/cobra"

	"github.com/lockstep-log/lockstep/checker"
	"github.com/lockstep-log/lockstep/sim/runs"
	"github.com/lockstep-log/lockstep/sim/schedule"
	"github.com/lockstep-log/lockstep/sim/tools/story"
	"github.com/lockstep-log/lockstep/sim/tools/sweep"
)

type runFlags struct {
	seed        uint64
	seeded      bool // whether --seed was given
	schedule    string
	scheduleOut string
	trace       string
	history     string
	json        bool
	repeat      int
	bisect      bool
	oracle      string
	verbose     bool
	scenarioChoice
	pictures pictureFlags
}

func newRun(r *sweep.Registry) *cobra.Command {
	var f runFlags
	c := &cobra.Command{
		Use:   "run --seed N",
		Short: "Run one seed or one schedule and check it with all oracles",
		Example: "  sim run --seed 42\n" +
			"  sim run --seed 7 --scenario network-partition --schedule-out s.json --trace t.bin\n" +
			"  sim run --schedule s.json --json",
		Args: func(c *cobra.Command, args []string) error { return f.skip(NoArgs(c, args)) },
		RunE: func(c *cobra.Command, _ []string) error { return f.skip(f.run(c, r)) },
	}
	// git bisect may build a version that does not know an option yet. The exit code must then make
	// git bisect skip the commit.
	c.SetFlagErrorFunc(func(c *cobra.Command, err error) error { return f.skip(badFlag(c, err)) })
	flags := c.Flags()
	flags.Uint64Var(&f.seed, "seed", 0, "seed of the run; with --schedule it replaces the seed in that file")
	f.scenarioChoice.flags(c, r, fmt.Sprintf("make the schedule with the scenario `NAME` (default %q)", r.Names()[0]))
	flags.StringVar(&f.schedule, "schedule", "", "run the schedule in this `FILE`")
	flags.StringVar(&f.scheduleOut, "schedule-out", "", "write the schedule to this `FILE`")
	flags.StringVar(&f.trace, "trace", "", "write the trace to this `FILE`; sim replay reads it")
	flags.StringVar(&f.history, "history", "", "write the history to this `FILE`; sim check reads it")
	f.pictures.flags(flags)
	flags.BoolVar(&f.verbose, "verbose", false, "show the whole timeline and all violations")
	flags.BoolVar(&f.json, "json", false, "print one JSON object")
	flags.IntVar(&f.repeat, "repeat", 1, "make the run `N` times and compare the hashes")
	flags.BoolVar(&f.bisect, "bisect", false, "for git bisect run: exit with 125 instead of 2, 3 or 4, so that git skips the commit")
	flags.StringVar(&f.oracle, "oracle", "", "with --bisect: also exit with 125 if the run fails but the oracle `NAME` reports nothing")
	return c
}

// skip changes the exit code if the run does not show whether the commit is good or bad. git bisect
// then skips the commit. Without --bisect the method returns err unchanged.
func (f *runFlags) skip(err error) error {
	if e, ok := errors.AsType[*exit](err); ok && f.bisect && e.code >= sweep.ExitBadInput &&
		e.code != sweep.ExitInterrupted {
		e.code = bisectSkip
	}
	return err
}

// NoArgs accepts no argument.
func NoArgs(c *cobra.Command, args []string) error {
	if len(args) > 0 {
		return BadInputf("%s takes no argument, got %q (see %s --help)", c.CommandPath(), args[0], c.CommandPath())
	}
	return nil
}

// OneArg accepts exactly one argument. The parameter `what` describes it in the error message.
func OneArg(what string) cobra.PositionalArgs {
	return func(c *cobra.Command, args []string) error {
		if len(args) != 1 {
			return BadInputf("%s takes one argument, %s; got %d", c.CommandPath(), what, len(args))
		}
		return nil
	}
}

func (f *runFlags) run(c *cobra.Command, r *sweep.Registry) error {
	s, err := f.makeSchedule(c, r)
	if err != nil {
		return err
	}
	if f.repeat < 1 {
		return BadInputf("--repeat %d: it must be at least 1", f.repeat)
	}
	if err := f.checkOracle(r); err != nil {
		return err
	}
	if err := Distinct("--schedule", f.schedule, "--schedule-out", f.scheduleOut, "--trace", f.trace, "--history", f.history, "--html", f.pictures.html, "--perfetto", f.pictures.perfetto); err != nil {
		return err
	}
	if f.scheduleOut != "" {
		if err := sweep.WriteBytes(f.scheduleOut, s.JSON()); err != nil {
			return BadInputf("--schedule-out: %w", err)
		}
	}
	told, out, err := f.record(r, s)
	if err != nil {
		return err
	}
	code, err := f.judge(r, s, out)
	if err != nil {
		return err
	}
	if err := f.draw(told, out, code); err != nil {
		return err
	}
	if err := f.print(c.OutOrStdout(), r, s, out); err != nil {
		return err
	}
	// The schedule may be written by hand. So warn about an unknown scenario, and about faults that
	// never began or had no effect.
	if f.schedule != "" {
		if _, err := r.Lookup(s.Scenario); err != nil && s.Scenario != schedule.Defaults(0).Scenario {
			fmt.Fprintf(c.ErrOrStderr(), "warning: %s: there is no scenario %q, so only the general oracles check this run; sim list shows all scenarios\n", f.schedule, s.Scenario)
		}
		for _, missed := range out.Missed {
			fmt.Fprintf(c.ErrOrStderr(), "warning: %s: %s\n", f.schedule, missed)
		}
		if s.Failure.Recorded() && (code == sweep.ExitPassed || code == sweep.ExitNothingProven) {
			fmt.Fprintf(c.ErrOrStderr(), "One run does not show that the bug is gone. This does: %s %s\n", command(r, "verify"), quote(f.schedule))
		}
	}
	return ExitWith(code)
}

// record makes the run, and writes its trace and history if they were asked for. There is a story only if pictures need
// one, and the run has ended.
func (f *runFlags) record(r *sweep.Registry, s schedule.Schedule) (told *story.Story, out *sweep.Outcome, err error) {
	files := sweep.Recording{Trace: f.trace, History: f.history}
	switch {
	case f.pictures.wanted():
		told, out, err = r.Watch(s, files)
	case f.json:
		out, err = r.Run(s, files)
	default:
		out, err = r.RunForText(s, files)
	}
	if err != nil {
		return nil, nil, BadInputf("run: %w", err)
	}
	return told, out, nil
}

// draw writes the pictures of a run, with the violation that judge may have added.
func (f *runFlags) draw(told *story.Story, out *sweep.Outcome, code int) error {
	if told == nil {
		return nil
	}
	text := ""
	if code == sweep.ExitNondeterministic || code == sweep.ExitNothingProven {
		v := out.Violations[0]
		told.Violations = append([]checker.Violation{{Oracle: v.Oracle, Message: v.Message}}, told.Violations...)
		text = fmt.Sprintf("%s (%s)", v.Message, v.Oracle)
	}
	return f.pictures.write(told, text)
}

func (f *runFlags) checkOracle(r *sweep.Registry) error {
	if f.oracle != "" && !f.bisect {
		return BadInputf("--oracle %s: this option needs --bisect; without --bisect all oracles count", f.oracle)
	}
	return f.knownOracle(r)
}

// knownOracle returns an error if --oracle names no oracle. If a guest does not list its oracles, any name may be one.
func (f *runFlags) knownOracle(r *sweep.Registry) error {
	if f.oracle != "" && len(r.Checks) > 0 && !slices.ContainsFunc(r.Oracles(), func(o checker.Oracle) bool { return o.Name == f.oracle }) {
		return BadInputf("--oracle %s: unknown oracle; sim list shows all oracles", f.oracle)
	}
	return nil
}

// makeSchedule reads the schedule of --schedule, or makes one from the seed.
func (f *runFlags) makeSchedule(c *cobra.Command, r *sweep.Registry) (schedule.Schedule, error) {
	if err := f.choose(r); err != nil {
		return schedule.Schedule{}, err
	}
	f.seeded = c.Flags().Changed("seed")
	if f.schedule == "" {
		if !f.seeded {
			return schedule.Schedule{}, BadInputf("nothing to run: give --seed N, or --schedule FILE")
		}
		s, err := r.Schedule(sweep.Job{Scenario: f.scenario, Seed: f.seed})
		if err != nil {
			return s, BadInputf("--scenario: %w", err)
		}
		return s, nil
	}
	s, err := readSchedule(c, r, "--schedule", f.schedule)
	switch {
	case err != nil:
		return s, err
	case f.scenario != "" && f.scenario != s.Scenario:
		return s, BadInputf("--scenario %s: the schedule in %s is of scenario %q; leave one of the two out", f.scenario, f.schedule, s.Scenario)
	case f.seeded:
		s.Seed = f.seed
	}
	return s, nil
}

// readSchedule reads the file of a schedule. The parameter `what` is the name of the option or command
// that got the path. It is only used in error messages.
func readSchedule(c *cobra.Command, r *sweep.Registry, what, path string) (s schedule.Schedule, err error) {
	if s, err = schedule.Read(path); err != nil {
		return s, Unreadable(what, path, "sim run --seed N --schedule-out FILE", err)
	}
	if err := adopt(c, r, path, &s); err != nil {
		return s, err
	}
	return r.Trimmed(s), nil
}

// judge repeats the run as often as --repeat demands, and returns the exit code.
func (f *runFlags) judge(r *sweep.Registry, s schedule.Schedule, out *sweep.Outcome) (int, error) {
	for i := 1; i < f.repeat && !out.Found(checker.Hang); i++ { // no other run is possible after one that hangs
		again, err := r.Run(s, sweep.Recording{})
		if err != nil {
			return 0, BadInputf("run: %w", err)
		}
		if again.Hash != out.Hash {
			addViolation(out, checker.Nondeterminism, fmt.Sprintf("the hash was %v in run 1 and %v in run %d", out.Hash, again.Hash, i+1))
			return sweep.ExitNondeterministic, nil
		}
		if how := out.Unlike(again); how != "" {
			addViolation(out, checker.Nondeterminism, how)
			return sweep.ExitNondeterministic, nil
		}
	}
	switch {
	case !out.Passed && f.oracle != "" && !out.Found(f.oracle):
		return bisectSkip, nil
	case !out.Passed:
		return sweep.ExitViolated, nil
	case out.MissedStep(&s) != "":
		addViolation(out, checker.NothingProven, out.MissedStep(&s))
		return sweep.ExitNothingProven, nil
	case out.Ops.OK == 0 && out.Unrecoverable == "":
		addViolation(out, checker.NothingProven, "no operation succeeded")
		return sweep.ExitNothingProven, nil
	case f.untested(r, &s, out) != "":
		addViolation(out, checker.NothingProven, f.untested(r, &s, out))
		return sweep.ExitNothingProven, nil
	default:
		return sweep.ExitPassed, nil
	}
}

// untested says why a run that has passed proves nothing, or returns "". A schedule may be written by hand.
func (f *runFlags) untested(r *sweep.Registry, s *schedule.Schedule, out *sweep.Outcome) string {
	_, err := r.Lookup(s.Scenario)
	switch {
	case f.schedule == "":
	case err != nil && s.Scenario != schedule.Defaults(0).Scenario:
		return fmt.Sprintf("nothing is proven, because the check of the scenario %q is unknown: "+
			"correct that name in the schedule, or remove it to use only the general oracles", s.Scenario)
	case len(s.Faults) > 0 && len(out.Missed) == len(s.Faults) && !slices.Contains(r.Accepted, runs.NoFaults.Name):
		return "nothing is proven, because no fault of the schedule had an effect: correct or remove them"
	}
	return r.Unaccepted(out)
}

func addViolation(out *sweep.Outcome, oracle, message string) {
	out.Passed = false
	out.Violations = append([]sweep.Violation{{Oracle: oracle, Message: message, AtNs: out.VirtualNs}}, out.Violations...)
}

func (f *runFlags) print(w io.Writer, r *sweep.Registry, s schedule.Schedule, out *sweep.Outcome) error {
	if f.json {
		out.Rate()
		return PrintJSON(w, out)
	}
	if err := sweep.Text(w, s, out, f.verbose); err != nil {
		return err
	}
	if !out.Passed {
		fmt.Fprintln(w, f.reproduce(r, out))
	}
	return nil
}

// PrintJSON prints a value as indented JSON.
func PrintJSON(w io.Writer, v any) error {
	e := json.NewEncoder(w)
	e.SetIndent("", "  ")
	return e.Encode(v)
}

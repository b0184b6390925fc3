package commands

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"runtime"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/lockstep-log/lockstep/sim/schedule"
	"github.com/lockstep-log/lockstep/sim/timeline"
	"github.com/lockstep-log/lockstep/sim/tools/sweep"
)

type keepFlags struct {
	shrinkFlags
	name       string
	artefacts  string
	neighbours int
}

func newKeep(r *sweep.Registry) *cobra.Command {
	var f keepFlags
	c := &cobra.Command{
		Use:   "keep CAUSE... | FILE | --seed N",
		Short: "Save a failure as a test for sim verify",
		Long: "Save a failure as a test for sim verify. Run it before you fix the bug. CAUSE is a number\n" +
			"that sweep, merge or report has printed last, or all. FILE is a schedule that fails.\n\n" +
			"The command shrinks the run unless that is done, measures how many of its neighbours\n" +
			"fail, and saves it in cluster.failures for cluster.yaml, or else in sim.failures.\n" +
			"If too few of them fail for sim verify ever to pass, the exit code is 4.",
		Example: "  sim keep cluster.yaml 1 --name lost-note",
		RunE:    func(c *cobra.Command, args []string) error { return f.run(c, r, args) },
	}
	flags := c.Flags()
	flags.Uint64Var(&f.from.seed, "seed", 0, "seed of the run that fails")
	f.from.scenarioChoice.flags(c, r, fmt.Sprintf("scenario `NAME` that makes the schedule of --seed (default %q)", r.Names()[0]))
	flags.StringVar(&f.name, "name", "", "the `NAME` of the new file (default some words of the violation)")
	flags.StringVarP(&f.out, "out", "o", "", "write this `FILE` instead, even if it exists")
	flags.StringVar(&f.artefacts, "artefacts", usualArtefacts, "the `FOLDER` that the sweep has written")
	flags.DurationVar(&f.time, "time", time.Minute, "time limit for shrinking, 5m with a cluster file; 0 means none")
	flags.IntVar(&f.runs, "runs", 0, "shrink with at most `N` runs; 0 means no limit")
	flags.IntVar(&f.neighbours, "neighbours", 0, "measure the rate with `N` neighbours (default 20 to 200, until 12 have failed)")
	flags.IntVar(&f.workers, "workers", runtime.NumCPU(), "start `N` worker processes")
	memoryFlag(c, &f.memoryMiB)
	return c
}

// causeList matches an argument that names causes rather than a file.
var causeList = regexp.MustCompile(`^(?i:all|[0-9][0-9., ]*)$`)

func (f *keepFlags) run(c *cobra.Command, r *sweep.Registry, args []string) error {
	verify, err := newVerifier(r, f.workers, f.neighbours, f.memoryMiB)
	if err != nil {
		return err
	}
	f.name = strings.TrimSuffix(strings.TrimSpace(f.name), ".json")
	namesCauses := len(args) > 0 && causeList.MatchString(args[0])
	switch {
	case (len(args) > 0) == c.Flags().Changed("seed"), len(args) > 1 && !namesCauses:
		return BadInputf("keep takes either the numbers of causes, one schedule or --seed N, as in: %s 1", command(r, "keep"))
	case strings.ContainsAny(f.name, `/\`) || strings.HasPrefix(f.name, "."):
		return BadInputf("--name %s: a name has no slash and does not begin with a dot; -o takes a path", f.name)
	case f.name != "" && f.out != "":
		return BadInputf("--name and --out both name the file; leave one of the two out")
	case f.time < 0 || f.runs < 0:
		return BadInputf("--time and --runs must not be negative")
	}
	defer Interruptible(c)()
	if namesCauses {
		return f.keepCauses(c, verify, args)
	}
	s, err := f.read(c, r, args)
	if err != nil {
		return err
	}
	if len(args) > 0 && f.name == "" && f.out == "" {
		if sameFile(args[0], filepath.Join(r.FailuresFolder(), filepath.Base(args[0]))) { // it is measured again
			f.out = args[0]
		}
	}
	var choose func(sweep.Violation) bool
	if s.Failure.Recorded() {
		choose = func(v sweep.Violation) bool { return v.Is(&s.Failure) }
	}
	if s.Shrunk != "" && f.runs == 0 {
		f.runs = 1
	}
	useful, err := f.keep(c, verify, s, choose)
	if err == nil && !useful {
		return ExitWith(sweep.ExitNothingProven)
	}
	return err
}

func (f *keepFlags) keepCauses(c *cobra.Command, verify *sweep.Verify, args []string) error {
	r := verify.Registry
	causes, err := lastCauses("keep", f.artefacts, r.KnownFor, args)
	if err != nil {
		return err
	}
	if len(causes) > 1 && f.out != "" {
		return BadInputf("--out %s: a file holds only one cause", f.out)
	}
	code := sweep.ExitPassed
	for _, cause := range causes {
		s, err := r.Schedule(cause.Smallest)
		if err != nil {
			return BadInputf("keep: the last sweep was of another simulation, so add its cluster file to the command: %w", err)
		}
		if cause.Schedule != nil {
			s = *cause.Schedule
		}
		if err := adopt(c, r, fmt.Sprint("cause ", cause.Number), &s); err != nil {
			return err
		}
		useful, err := f.keep(c, verify, s, cause.Has)
		if err != nil {
			return err
		}
		if !useful {
			code = sweep.ExitNothingProven
		}
	}
	return ExitWith(code)
}

// keep shrinks, measures and saves a failure. It reports whether sim verify can ever pass it.
func (f *keepFlags) keep(c *cobra.Command, verify *sweep.Verify, s schedule.Schedule, choose func(sweep.Violation) bool) (useful bool, err error) {
	r := verify.Registry
	found, err := f.search(c, r, s, choose)
	if err != nil {
		return false, err
	}
	unmeasured := found.Schedule
	if err := measure(c, verify, found); c.Context().Err() != nil {
		return false, f.keepUnmeasured(c, r, &unmeasured)
	} else if err != nil {
		return false, err
	}
	failure := &found.Schedule.Failure
	path := f.freePath(r, failure)
	if err := sweep.WriteBytes(path, found.Schedule.JSON()); err != nil {
		return false, BadInputf("keep: %w", err)
	}
	w := c.OutOrStdout()
	fmt.Fprintln(w, timeline.Printable(strings.Join(append(found.Opening.Lines(), found.SettingLines()...), "\n")))
	fmt.Fprintf(w, "KEPT %s: with the bug, %d of %d neighbours fail\n", path, failure.Failed, failure.Neighbours)
	if sweep.NeededRuns(failure) == 0 {
		fmt.Fprintln(w, "That is too few for sim verify ever to pass. Keep another run of this bug, or measure more with --neighbours.")
		return false, nil
	}
	fmt.Fprintf(w, "After the fix: %s %s\n", command(r, "verify"), quote(path))
	return true, nil
}

// keepUnmeasured saves what an interrupted command has shrunk, unless that would replace a file.
func (f *keepFlags) keepUnmeasured(c *cobra.Command, r *sweep.Registry, s *schedule.Schedule) error {
	path := f.freePath(r, &s.Failure)
	if _, err := os.Lstat(path); err == nil {
		fmt.Fprintf(c.OutOrStdout(), "STOPPED: %s is as it was\n", path)
		return ExitWith(sweep.ExitInterrupted)
	}
	if err := sweep.WriteBytes(path, s.JSON()); err != nil {
		return BadInputf("keep: %w", err)
	}
	fmt.Fprintf(c.OutOrStdout(), "STOPPED: %s has the failure, but not its rate. To finish, before the fix: %s %s\n", path, command(r, "keep"), quote(path))
	return ExitWith(sweep.ExitInterrupted)
}

// measure adds the rate of its failure to a shrunk schedule.
func measure(c *cobra.Command, verify *sweep.Verify, found *sweep.Shrunk) (err error) {
	shown := NewProgress(c.ErrOrStderr(), nil, 0)
	defer shown.End()
	verify.Progress = shown.neighbours
	found.Schedule, err = verify.Measure(c.Context(), found.Schedule)
	switch {
	case c.Context().Err() != nil:
		return ExitWith(sweep.ExitInterrupted)
	case err != nil:
		return BadInputf("%s: %w", c.Name(), err)
	}
	return nil
}

// exitPrefix matches the words before the last line that a program has printed.
var exitPrefix = regexp.MustCompile(`^\S+ exits with code #: `)

// freePath returns --out, or else a path that replaces no saved failure.
func (f *keepFlags) freePath(r *sweep.Registry, failure *schedule.Failure) string {
	if f.out != "" {
		return f.out
	}
	name := f.name
	if name == "" {
		name = nameFor(exitPrefix.ReplaceAllString(failure.Message, ""), failure.Oracle)
	}
	path := filepath.Join(r.FailuresFolder(), name+".json")
	for n := 2; ; n++ {
		if _, err := os.Lstat(path); err != nil {
			return path
		}
		path = filepath.Join(r.FailuresFolder(), fmt.Sprintf("%s-%d.json", name, n))
	}
}

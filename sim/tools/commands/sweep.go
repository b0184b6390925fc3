package commands

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"reflect"
	"runtime"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/lockstep-log/lockstep/internal/input"
	"github.com/lockstep-log/lockstep/sim/tools/sweep"
)

type sweepFlags struct {
	seeds       string
	time        time.Duration
	shard       string
	shardCount  uint64
	audit       string
	workers     int
	report      string
	resume      bool
	shrink      string
	keep        int
	maxFailures int
	timeout     time.Duration
	memory      int64
	scenarioChoice
	sweepOutput
}

// sweepOutput holds the options for the output at the end of a sweep. The commands `merge` and
// `report` have the same options.
type sweepOutput struct {
	junit     string
	markdown  string
	html      string
	probes    string
	artefacts string
	saved     bool // the causes are in that folder
	minor     bool // rare minor failures are allowed
	json      bool
	verbose   bool
	unwritten []error // why files of the report could not be written
}

func (f *sweepOutput) flags(c *cobra.Command) {
	flags := c.Flags()
	flags.StringVar(&f.artefacts, "artefacts", usualArtefacts, "save the files of failing runs and of their causes in this `FOLDER`")
	flags.StringVar(&f.junit, "junit", "", "write JUnit XML to this `FILE` at the end")
	flags.StringVar(&f.markdown, "markdown", "", "write the report as a Markdown page to this `FILE` at the end")
	flags.StringVar(&f.html, "html", "", "write the report as a page that shows what was explored to this `FILE` at the end")
	flags.StringVar(&f.probes, "probes", probesOn, "list the probes and, after 200 or more seeds of mixed, demand the required ones and oracles that can fail: `on|off`")
	flags.BoolVar(&f.minor, "allow-minor", false,
		"pass with rare minor failures: for each oracle at most one, or 1 in 1,000 runs")
	flags.BoolVar(&f.json, "json", false, "print the report as one JSON object")
	flags.BoolVar(&f.verbose, "verbose", false, "print the whole story of each cause, the steps that were not hit, and all probes, counters and oracles")
}

func (f *sweepOutput) check() error {
	if f.probes != probesOn && f.probes != probesOff {
		return BadInputf("--probes %q: give on or off", f.probes)
	}
	return nil
}

const (
	allScenarios   = "all"
	usualArtefacts = "out/artefacts"

	probesOn  = "on"
	probesOff = "off"
)

const sweepHelp = "Run a range of seeds in worker processes.\n\n" +
	"For each failing run the sweep saves the schedule and a report in a folder of\n" +
	"--artefacts, and for a few of each kind (--keep) also the trace and the history. If a\n" +
	"run crashes, hangs or uses too much memory, its seed counts as failed and the sweep\n" +
	"continues. Ctrl-C saves the report and stops; --resume continues from that report.\n\n" +
	"Causes: the sweep groups all violations by their messages and stacks. In a share of its\n" +
	"time (--shrink) it shrinks a few runs of each group, and splits the group by what they\n" +
	"need. It ends with these causes, the rarest first; causes.html in --artefacts has their\n" +
	"whole stories. sim known names a cause, which then no longer fails a sweep.\n\n" +
	"Severity: a failure of the engine is minor if something was only late, too large or\n" +
	"reported wrongly for a while. All other failures are serious. Both fail a sweep, but\n" +
	"with --allow-minor, rare minor ones are only printed and saved.\n\n" +
	"Time limit: with --time the sweep starts new seeds until the time is up, and then\n" +
	"waits for the runs that have started. The range may have no end, as in --seeds 100..,\n" +
	"and the report says which seeds were run. A resumed sweep has the whole time again.\n\n" +
	"Several machines: with --shard I/N the sweep runs only the seeds whose remainder,\n" +
	"divided by N, is I (0 to N-1). Give each machine the same range, the same N and\n" +
	"another I, and combine the reports with sim merge.\n\n" +
	"Job arrays: without --shard, the shard is taken from the environment, if it has\n" +
	"  - BUILDKITE_PARALLEL_JOB and BUILDKITE_PARALLEL_JOB_COUNT,\n" +
	"  - SLURM_ARRAY_TASK_ID, with _COUNT, _MIN, _MAX and _STEP, or\n" +
	"  - JOB_COMPLETION_INDEX of a Kubernetes indexed job. It does not contain the number\n" +
	"    of shards, so give that with --shard-count N or in SIM_SHARD_COUNT.\n" +
	"--shard 0/1 runs all seeds in such a job, too. To be able to repeat a single task of\n" +
	"a Slurm array later, number the tasks from 0 and give --shard-count: start with\n" +
	"sbatch --array=0-9 ... --shard-count 10, and repeat task 3 with --array=3 and the\n" +
	"same --shard-count.\n\n" +
	"Determinism: a share of the runs (--audit) and the first failed runs of each kind are\n" +
	"repeated. If the second run has another hash, the seed fails as nondeterminism, and the\n" +
	"exit code is 3.\n\n" +
	"Exploration: the report says in which protocol phase of a group each kind of fault\n" +
	"was injected, such as during an election, and how likely the next run is to show\n" +
	"behaviour that no run has shown yet. --verbose prints that table,\n" +
	"and --html draws it. sim list explains the phases. For a cluster file, it says\n" +
	"instead which steps faults have hit; --verbose names all the others.\n\n" +
	"Probes: --verbose lists the rare situations that the sweep reached, those it reached in\n" +
	"less than 1% of the runs (rare), and those it never reached. If a sweep over 200 or\n" +
	"more seeds of mixed never reached a required probe, the exit code is 4; sim list\n" +
	"shows which ones are required. It is also 4 if a Sometimes of a simulated program held\n" +
	"in no run; for shards, merge decides that. And it is 4 if there are clients, but none\n" +
	"reached a server in any run.\n\n" +
	"Oracles: the report says for each oracle in how many of the runs with its subject it\n" +
	"could have failed, and which excuses cost most. If that is clearly less than half in\n" +
	"200 or more seeds of mixed, the exit code is 4, too."

func newSweep(r *sweep.Registry) *cobra.Command {
	var f sweepFlags
	c := &cobra.Command{
		Use:   "sweep --seeds A..B [--time 10m] [--shard I/N]",
		Short: "Run a range of seeds in worker processes",
		Long:  sweepHelp,
		Example: "  sim sweep --seeds 1..2000 --report out/sweep.json\n" +
			"  sim sweep --seeds 1..200 --scenario all --junit out/junit.xml\n" +
			"  sim sweep --time 10m --shard 0/4 --report out/shard-0.json",
		Args: NoArgs,
		RunE: func(c *cobra.Command, _ []string) error { return f.run(c, r) },
	}
	flags := c.Flags()
	flags.StringVar(&f.seeds, "seeds", "", "run the seeds `A..B`, both included; with --time also A.. without an end (default 1..)")
	flags.DurationVar(&f.time, "time", 0, "start no new seed after this time, such as 10m; 0 means no limit")
	flags.StringVar(&f.shard, "shard", "", "run only shard `I/N`: the seeds whose remainder, divided by N, is I")
	flags.StringVar(&f.audit, "audit", "2%", "repeat this `SHARE` of the runs and compare the hashes")
	flags.Uint64Var(&f.shardCount, "shard-count", 0, "in a job array: the number `N` of shards, instead of the size of the array")
	f.scenarioChoice.flags(c, r, fmt.Sprintf("run every seed with the scenario `NAME`, or with several that commas separate; %q means those that sim list shows without + (default %q)", allScenarios, r.Names()[0]), allScenarios)
	flags.IntVar(&f.workers, "workers", runtime.NumCPU(), "start `N` worker processes")
	flags.StringVar(&f.report, "report", "", "save the JSON report in this `FILE`, repeatedly while the sweep runs")
	flags.BoolVar(&f.resume, "resume", false, "continue from the file of --report, if it exists")
	flags.StringVar(&f.shrink, "shrink", fmt.Sprintf("%d%%", sweep.UsualShrinkShare*100/sweep.AuditAll), "spend at most this `SHARE` of the sweep's time on shrinking failed runs, to tell their causes apart")
	flags.IntVar(&f.keep, "keep", 20, "save the traces and histories of the first `N` failures; without this option, at most three of each kind count")
	flags.IntVar(&f.maxFailures, "max-failures", 0, "stop after `N` failures; 0 means never")
	flags.DurationVar(&f.timeout, "seed-timeout", 0, "real time after which a run counts as hanging (default: only when its simulation stands still)")
	memoryFlag(c, &f.memory)
	f.sweepOutput.flags(c)
	return c
}

func (f *sweepFlags) run(c *cobra.Command, r *sweep.Registry) error {
	if f.timeout <= 0 && c.Flags().Changed("seed-timeout") {
		return BadInputf("--seed-timeout %v: the time must be more than 0", f.timeout)
	}
	job, err := f.sweep(r)
	if err != nil {
		return err
	}
	job.KeepFew = !c.Flags().Changed("keep")
	job.Command = commandLine(c, r)
	defer Interruptible(c)()
	progress := NewProgress(c.ErrOrStderr(), job.Resume, f.time)
	job.Progress, job.Shrinking = progress.Sweep, progress.shrinking
	report, err := job.Run(c.Context())
	progress.End()
	if errors.Is(err, sweep.ErrNotSaved) {
		f.unwritten = append(f.unwritten, fmt.Errorf("sweep: %w", err))
	} else if err != nil {
		return BadInputf("sweep: %w", err)
	}
	f.noteSaved(c, job.Unsaved)
	return f.end(c, r, report)
}

// demands returns what the options and the registry demand of a sweep.
func (f *sweepOutput) demands(r *sweep.Registry) sweep.Demands {
	off := f.probes == probesOff
	return sweep.Demands{
		SometimesOptional: off, ProbesOptional: off || r.ProbesOptional, AllowMinor: f.minor,
	}
}

// conclude computes the result and saves the causes of a report that was read from files.
func (f *sweepOutput) conclude(c *cobra.Command, r *sweep.Registry, report *sweep.Report) {
	report.File = cmp.Or(r.File, report.File)
	if r.Accepted != nil {
		report.Accepted = r.Accepted
	}
	hasCauses := len(report.FailedRuns)+len(report.Known) > 0
	if hasCauses {
		report.Conclude()
	}
	demands := f.demands(r)
	demands.Complete = true
	report.Decide(demands)
	if hasCauses {
		f.noteSaved(c, report.SaveCauses(f.artefacts))
	}
}

// noteSaved warns if the causes could not be saved. The result of the sweep does not depend on that.
func (f *sweepOutput) noteSaved(c *cobra.Command, err error) {
	if f.saved = err == nil; !f.saved {
		fmt.Fprintf(c.ErrOrStderr(), "warning: the causes are not saved: %v\n", err)
	}
}

// write writes the file that an option names, if any. An error waits until the verdict is printed.
func (f *sweepOutput) write(option, path string, content func(io.Writer) error) {
	if path == "" {
		return
	}
	if err := sweep.WriteFile(path, content); err != nil {
		f.unwritten = append(f.unwritten, fmt.Errorf("%s: %w", option, err))
	}
}

// end writes and prints the report as the options demand, and returns the exit code as an error.
func (f *sweepOutput) end(c *cobra.Command, r *sweep.Registry, report *sweep.Report) error {
	f.write("--junit", f.junit, report.WriteJUnit)
	f.write("--markdown", f.markdown, report.WriteMarkdown)
	f.write("--html", f.html, report.WriteHTML)
	report.File = cmp.Or(r.File, report.File) // here, the file may have another path than for the sweep
	if f.json {
		if err := PrintJSON(c.OutOrStdout(), report); err != nil {
			return err
		}
	} else {
		printSweep(c.OutOrStdout(), report, f)
	}
	if len(f.unwritten) > 0 {
		return BadInputf("%w", errors.Join(f.unwritten...))
	}
	if untested := report.Result.Untested; len(untested) > 0 {
		return &exit{report.Result.ExitCode, fmt.Errorf("%s: %s", c.Name(), strings.Join(untested, "\n"))}
	}
	return ExitWith(report.Result.ExitCode)
}

// sweep checks the flags and returns the sweep that they describe.
func (f *sweepFlags) sweep(r *sweep.Registry) (*sweep.Sweep, error) {
	from, to, shard, err := f.seedRange()
	if err != nil {
		return nil, err
	}
	if err := f.check(); err != nil {
		return nil, err
	}
	audit, err := parseShare(f.audit)
	if err != nil {
		return nil, err
	}
	shrink, err := parseShare(f.shrink)
	switch {
	case err != nil || shrink > sweep.AuditAll/100*99:
		return nil, BadInputf("--shrink %q: give a share from 0%% to 99%%, such as 20%%", f.shrink)
	case f.workers < 1 || f.workers > 1024:
		return nil, BadInputf("--workers %d: it must be from 1 to 1024", f.workers)
	case f.keep < 0 || f.maxFailures < 0:
		return nil, BadInputf("--keep and --max-failures must not be negative")
	case checkMemory(f.memory) != nil:
		return nil, checkMemory(f.memory)
	case f.resume && f.report == "":
		return nil, BadInputf("--resume needs --report FILE, the report to continue from")
	}
	if err := f.choose(r); err != nil {
		return nil, err
	}
	names, err := f.scenarioNames(r)
	if err != nil {
		return nil, err
	}
	s := &sweep.Sweep{
		Registry: r, Scenarios: names, From: from, To: to, Shard: shard, Time: f.time, Audit: audit, Shrink: shrink,
		Pool:       sweep.Pool{Command: r.SelfCommand, Workers: f.workers, Budget: sweep.Budget{Wall: f.timeout, MemoryBytes: f.memory << 20}},
		ReportPath: f.report, SaveEvery: 2 * time.Second,
		Artefacts: f.artefacts, Keep: f.keep, MaxFailures: f.maxFailures, Demands: f.demands(r),
	}
	if f.resume {
		s.Resume, err = readReport(f.report)
	} else {
		err = mayReplace("--report", f.report)
	}
	return s, err
}

// scenarioNames returns the scenarios that --scenario stands for.
func (f *sweepFlags) scenarioNames(r *sweep.Registry) ([]string, error) {
	if f.scenario == allScenarios {
		return r.Usual(), nil
	}
	if s, err := r.Lookup(f.scenario); err == nil { // a name may contain a comma
		return []string{s.Name}, nil
	}
	var names []string
	for name := range strings.SplitSeq(f.scenario, ",") {
		if name = strings.TrimSpace(name); name == "" {
			return nil, BadInputf("--scenario %q: a name is missing", f.scenario)
		}
		s, err := r.Lookup(name)
		if err != nil {
			return nil, BadInputf("--scenario: %w, %s", err, allScenarios)
		}
		if !slices.Contains(names, s.Name) {
			names = append(names, s.Name)
		}
	}
	return names, nil
}

// seedRange returns the range of seeds and this machine's shard of it.
func (f *sweepFlags) seedRange() (from, to uint64, shard sweep.Shard, err error) {
	seeds := f.seeds
	switch {
	case f.time < 0:
		return 0, 0, shard, BadInputf("--time %v: it must not be negative", f.time)
	case seeds == "" && f.time == 0:
		return 0, 0, shard, BadInputf("no seeds: give --seeds A..B, such as --seeds 1..2000, or --time")
	case seeds == "":
		seeds = "1.."
	}
	if from, to, err = parseSeeds(seeds, f.time > 0); err != nil {
		return 0, 0, shard, err
	}
	if shard, err = findShard(f.shard, f.shardCount, os.Getenv); err != nil {
		return 0, 0, shard, err
	}
	if shard.Count(from, to) == 0 {
		return 0, 0, shard, BadInputf("--seeds %d..%d contains no seed of shard %v", from, to, shard)
	}
	return from, to, shard, nil
}

// mayReplace returns an error if the path is a non-empty file that is not the report of a sweep.
// This protects other files if the user gives a wrong name.
func mayReplace(option, path string) error {
	there, err := os.Stat(path)
	if err != nil || !there.Mode().IsRegular() || there.Size() == 0 {
		// The path can be used, because there is nothing to destroy. If the file cannot be written,
		// the first save reports an error.
		return nil
	}
	b, err := input.Report.ReadJSON(path, reflect.TypeFor[sweep.Report]())
	if _, failed := errors.AsType[*fs.PathError](err); failed {
		return BadInputf("%s: %w", option, err)
	}
	if err != nil || !sweep.IsReport(bytes.NewReader(b)) {
		return BadInputf("%s: %s exists and is not the report of a sweep; choose another name or remove the file", option, path)
	}
	return nil
}

// readReport reads the report to resume. It returns nil if the file does not exist.
func readReport(path string) (*sweep.Report, error) {
	b, err := input.Report.ReadJSON(path, reflect.TypeFor[sweep.Report]())
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	if err != nil {
		return nil, BadInputf("--resume: %w", err)
	}
	report, err := sweep.ParseReport(b)
	if err != nil {
		return nil, BadInputf("--resume: %s: %w; leave --resume out to start from the beginning", path, err)
	}
	return report, nil
}

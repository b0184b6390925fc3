package cli

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"runtime"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/lockstep-log/lockstep/input"
	"github.com/lockstep-log/lockstep/input/waiting"
	core "github.com/lockstep-log/lockstep/internal/sim/tools/cli"
	"github.com/lockstep-log/lockstep/sim/explore"
)

type mutateFlags struct {
	packages  []string
	scenarios []string
	draw      uint64
	count     int
	only      []string
	budget    uint64
	time      time.Duration
	timeout   time.Duration
	workers   int
	report    string
	resume    bool
	page      string
	json      bool
}

var defaultPackages = []string{"./engine/..."}

func newMutate(r *explore.Registry) *cobra.Command {
	var f mutateFlags
	c := &cobra.Command{
		Use:   "mutate",
		Short: "Change the source at random and list the changes that no oracle notices",
		Long: "Change the source at random and list the changes that no oracle notices.\n\n" +
			"Each mutation is a small change: a guard is removed, a comparison is weakened, a call\n" +
			"or an assignment is skipped, a number is off by one, or a field is forgotten. They\n" +
			"are drawn from the code that the first seeds of the scenario execute, and built into\n" +
			"one program, so the source tree does not change. With each mutation, seeds are run\n" +
			"until a run fails. Seeds that do not execute the changed code are skipped.\n\n" +
			"A mutation that survives is a blind spot of the simulator, a bug of the program, or\n" +
			"equivalent: the program does the same as before. The list is grouped by what would\n" +
			"have to notice the mutations.\n\n" +
			"Each result is appended to the file of --report at once. Ctrl-C stops, and --resume\n" +
			"continues, also with a larger --budget. The exit code is 0 if mutations survive.",
		Example: "  sim mutate --count 50 --budget 100 --report out/few.jsonl\n" +
			"  sim mutate --resume --time 1h --markdown scenarios/mutations.md\n" +
			"  sim mutate --only 3f0c22a1 --budget 2000 --report out/one.jsonl",
		Args: core.NoArgs,
		RunE: func(c *cobra.Command, _ []string) error { return f.run(c, r) },
	}
	flags := c.Flags()
	flags.StringSliceVar(&f.packages, "packages", defaultPackages, "mutate the packages that match these `PATTERNS`, as for go build")
	flags.StringSliceVar(&f.scenarios, "scenario", r.Names()[:1], "run each seed with these scenarios (`NAMES`)")
	flags.Uint64Var(&f.draw, "draw", 1, "draw the mutations with this random `SEED`")
	flags.IntVar(&f.count, "count", 300, "try `N` mutations")
	flags.StringSliceVar(&f.only, "only", nil, "try only the mutations with these `IDS`")
	flags.Uint64Var(&f.budget, "budget", 400, "run at most this number of `SEEDS` for each mutation")
	flags.DurationVar(&f.time, "time", 0, "try no other mutation after this time, such as 1h; 0 means no limit")
	flags.DurationVar(&f.timeout, "seed-timeout", 30*time.Second, "processor time after which a run counts as hanging")
	flags.IntVar(&f.workers, "workers", runtime.NumCPU(), "start `N` worker processes")
	flags.StringVar(&f.report, "report", "out/mutations.jsonl", "save each result in this `FILE`; without --resume, its old results are removed")
	flags.BoolVar(&f.resume, "resume", false, "continue from the file of --report, if it exists")
	flags.StringVar(&f.page, "markdown", "", "write the results into a section of this Markdown `FILE`, unless Ctrl-C stops the command")
	flags.BoolVar(&f.json, "json", false, "print one JSON object")
	return c
}

func (f *mutateFlags) check(r *explore.Registry) error {
	switch {
	case f.budget < 1 || f.budget > core.MaxSeeds || f.workers < 1 || f.workers > 1024:
		return core.BadInputf("--budget %d, --workers %d: they must be at least 1, and at most %d and 1024", f.budget, f.workers, uint64(core.MaxSeeds))
	case f.count < 1 || f.count > maxMutations:
		return core.BadInputf("--count %d: it must be from 1 to %d", f.count, maxMutations)
	case f.time < 0 || f.timeout <= 0:
		return core.BadInputf("--time %v, --seed-timeout %v: they must not be negative, and the timeout must be more than 0", f.time, f.timeout)
	case f.report == "":
		return core.BadInputf("--report needs the name of a file")
	}
	if len(f.scenarios) == 0 {
		return core.BadInputf("--scenario needs at least one name")
	}
	for _, name := range f.scenarios {
		if _, err := r.Lookup(name); err != nil {
			return core.BadInputf("%w", err)
		}
	}
	return nil
}

// maxMutations limits the size of the program that contains the mutations.
const maxMutations = 5000

func (f *mutateFlags) run(c *cobra.Command, r *explore.Registry) error {
	if err := f.check(r); err != nil {
		return err
	}
	defer core.Interruptible(c)()
	module, err := explore.FindModule(c.Context())
	if err != nil {
		return core.BadInputf("%w", err)
	}
	defer waiting.Show(c, module.Doing)()
	dir, err := os.MkdirTemp("", "sim-mutate-")
	if err != nil {
		return core.BadInputf("%w", err)
	}
	defer func() { _ = os.RemoveAll(dir) }()
	out := c.OutOrStdout()
	if f.json {
		out = io.Discard
	}
	budget := explore.DefaultBudget()
	// The timeout limits processor time. If it limited real time, runs on a busy machine would
	// time out more often, and each timeout counts as a mutation that was found.
	budget.Processor, budget.Wall = f.timeout, max(time.Hour, f.timeout)
	hunt := &explore.MutationHunt{
		Module: module, Packages: f.packages, Scenarios: f.scenarios, Draw: f.draw, Count: f.count, Only: f.only,
		Seeds: f.budget, Time: f.time, Workers: f.workers, Budget: budget, File: f.report, Resume: f.resume,
		Progress: func(m *explore.Fate) { printFate(out, m) },
	}
	fates, err := hunt.Run(c.Context(), dir)
	if err != nil {
		return core.BadInputf("%w", err)
	}
	printSurvivors(out, fates)
	if f.page != "" && c.Context().Err() == nil { // an incomplete result would remove verdicts from the page
		if err := f.writePage(fates); err != nil {
			return core.BadInputf("--markdown: %w", err)
		}
	}
	if f.json {
		if err := core.PrintJSON(c.OutOrStdout(), map[string]any{"mutations": fates}); err != nil {
			return err
		}
	}
	if c.Context().Err() != nil {
		return core.ExitWith(Interrupted)
	}
	return nil
}

func (f *mutateFlags) writePage(fates []*explore.Fate) error {
	// The page shows the command that created it, without options that do not change the result, such
	// as --resume.
	command := fmt.Sprintf("sim mutate --scenario %s --draw %d --count %d --budget %d", strings.Join(f.scenarios, ","), f.draw, f.count, f.budget)
	if !slices.Equal(f.packages, defaultPackages) {
		command += " --packages " + strings.Join(f.packages, ",")
	}
	page, err := input.Page.Read(f.page)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return explore.WriteFile(f.page, func(w io.Writer) error {
		_, err := w.Write(explore.MutationsPage(page, fates, command))
		return err
	})
}

func printFate(w io.Writer, m *explore.Fate) {
	by := "SURVIVED"
	if m.Found() {
		by = fmt.Sprintf("%s, %s %d", m.Oracle, m.Scenario, m.Seed)
	}
	fmt.Fprintf(w, "%s  %-34s  %s:%d %s: %s\n", m.ID, by, m.File, m.Line, m.Func, m.Change)
}

// printSurvivors lists the mutations that no run has noticed, and a summary.
func printSurvivors(w io.Writer, fates []*explore.Fate) {
	found, survived := 0, 0
	for _, m := range fates {
		if m.Found() {
			found++
		}
	}
	for _, g := range explore.Survivors(fates) {
		fmt.Fprintf(w, "\n%s:\n", strings.TrimSuffix(g.Title, ":"))
		for _, m := range g.Fates {
			survived++
			fmt.Fprintf(w, "  %s  %s:%d %s: %s (seeds 1..%d, %d of %d runs changed)\n",
				m.ID, m.File, m.Line, m.Func, m.Change, m.Tried, m.Changed, m.Runs)
		}
	}
	fmt.Fprintf(w, "\nfound=%d survived=%d not-run=%d\n", found, survived, len(fates)-found-survived)
}

package cli

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/lockstep-log/lockstep/internal/input"
	"github.com/lockstep-log/lockstep/internal/input/waiting"
	"github.com/lockstep-log/lockstep/internal/shell"
	"github.com/lockstep-log/lockstep/sim/explore"
	"github.com/lockstep-log/lockstep/sim/mutants"
	"github.com/lockstep-log/lockstep/sim/tools/commands"
	"github.com/lockstep-log/lockstep/sim/tools/sweep"
)

type mutantFlags struct {
	only    []string
	dir     string
	keep    string
	page    string
	known   string
	budget  uint64
	time    time.Duration
	workers int
	json    bool
}

func newMutants(r *explore.Registry) *cobra.Command {
	var f mutantFlags
	c := &cobra.Command{
		Use:   "mutants",
		Short: "Plant known bugs and check that the oracles find them",
		Long: "Plant known bugs and check that the oracles find them.\n\n" +
			"Each patch in the folder of --dir is a planted bug. It is applied to a copy, so the\n" +
			"source tree does not change, and seeds are run until the oracle that the patch names\n" +
			"in its header reports a violation; with the oracle \"any\", each of them will do. If a\n" +
			"bug is not found within --budget seeds and --time, the exit code is 1.\n\n" +
			"With --known, the seed that found a bug according to a page of --markdown is tried\n" +
			"first. Usually it still finds the bug, so the other seeds need not be run.",
		Example: "  sim mutants --only B01,B34 --budget 500\n" +
			"  sim mutants --only B34 --keep out && out/B34 shrink --seed N     # N is the printed seed",
		Args: commands.NoArgs,
		RunE: func(c *cobra.Command, _ []string) error { return f.run(c, r) },
	}
	flags := c.Flags()
	flags.StringSliceVar(&f.only, "only", nil, "plant only the bugs with these `IDS`")
	flags.StringVar(&f.dir, "dir", "scenarios/mutants", "`FOLDER` with the patches, relative to the root of the module")
	flags.StringVar(&f.keep, "keep", "", "save a sim that contains the bug in this `FOLDER`, under the bug's id")
	flags.StringVar(&f.page, "markdown", "", "update the table of results in this Markdown `FILE`")
	flags.StringVar(&f.known, "known", "", "first try the seeds that found the bugs according to this Markdown `FILE`")
	flags.Uint64Var(&f.budget, "budget", 1000, "run at most this number of `SEEDS` for each bug")
	flags.DurationVar(&f.time, "time", 0, "look for each bug only this long, such as 3m; without --budget, the number of seeds has no limit then")
	flags.IntVar(&f.workers, "workers", runtime.NumCPU(), "start `N` worker processes")
	flags.BoolVar(&f.json, "json", false, "print one JSON object")
	return c
}

func (f *mutantFlags) run(c *cobra.Command, r *explore.Registry) error {
	if f.budget < 1 || f.budget > commands.MaxSeeds || f.workers < 1 || f.workers > 1024 {
		return commands.BadInputf("--budget %d, --workers %d: they must be at least 1, and at most %d and 1024", f.budget, f.workers, uint64(commands.MaxSeeds))
	}
	if f.time < 0 {
		return commands.BadInputf("--time %v: it must not be negative", f.time)
	}
	if f.time > 0 && !c.Flags().Changed("budget") {
		f.budget = commands.MaxSeeds
	}
	known, err := f.knownSeeds()
	if err != nil {
		return err
	}
	defer commands.Interruptible(c)()
	module, err := mutants.FindModule(c.Context())
	if err != nil {
		return commands.BadInputf("%w", err)
	}
	defer waiting.Show(c, module.Doing)()
	all, planted, err := f.load(r, module)
	if err != nil {
		return err
	}
	dir, err := os.MkdirTemp("", "sim-mutants-")
	if err != nil {
		return commands.BadInputf("%w", err)
	}
	defer func() { _ = os.RemoveAll(dir) }()
	hunt := &mutants.Hunt{
		Module: module, Seeds: f.budget, Time: f.time, Known: known, Keep: f.keep,
		Pool: explore.Pool{Workers: f.workers, Budget: explore.DefaultBudget()},
	}
	out := c.OutOrStdout()
	if f.json {
		out = io.Discard
	}
	catches, err := huntAll(c.Context(), out, hunt, planted, dir)
	if f.page != "" && err == nil {
		err = writeMutantsPage(f.page, all, catches)
	}
	if f.json && err == nil {
		err = commands.PrintJSON(c.OutOrStdout(), map[string]any{"mutants": catches})
	}
	if err != nil {
		return err
	}
	return commands.ExitWith(mutantsCode(catches))
}

// knownSeeds reads the file of --known.
func (f *mutantFlags) knownSeeds() (map[string]uint64, error) {
	if f.known == "" {
		return nil, nil
	}
	if f.page != "" {
		return nil, commands.BadInputf("--known and --markdown cannot be combined: the page lists the lowest seeds, which --known does not look for")
	}
	page, err := input.Page.Read(f.known)
	if err != nil {
		return nil, commands.BadInputf("--known: %w", err)
	}
	known := mutants.KnownSeeds(page)
	if len(known) == 0 {
		return nil, commands.BadInputf("--known: %s has no table of planted bugs; sim mutants --markdown writes one", f.known)
	}
	return known, nil
}

// writeMutantsPage updates the table of planted bugs in a Markdown file. For bugs that were not tried
// this time, it keeps the old results.
func writeMutantsPage(file string, all []mutants.Mutant, catches []*mutants.Catch) error {
	page, err := input.Page.Read(file)
	if err == nil || errors.Is(err, fs.ErrNotExist) {
		err = sweep.WriteFile(file, func(w io.Writer) error {
			_, err := w.Write(mutants.MutantsPage(page, all, catches))
			return err
		})
	}
	if err != nil {
		return commands.BadInputf("--markdown: %w", err)
	}
	return nil
}

// load reads the patches of all planted bugs. The result `wanted` has the bugs that are given with
// --only, or all bugs if this option is not used.
func (f *mutantFlags) load(r *explore.Registry, module *mutants.Module) (all, wanted []mutants.Mutant, err error) {
	dir := f.dir
	if !filepath.IsAbs(dir) {
		dir = filepath.Join(module.Dir, dir)
	}
	planted, err := mutants.LoadMutants(dir)
	if err != nil {
		return nil, nil, commands.BadInputf("%w", err)
	}
	known := make([]string, len(planted))
	for i, m := range planted {
		known[i] = m.ID
		if _, err := r.Tools().Lookup(m.Scenario); err != nil {
			return nil, nil, commands.BadInputf("%s: %w", m.File, err)
		}
	}
	for _, id := range f.only {
		if !slices.Contains(known, id) {
			return nil, nil, commands.BadInputf("--only: there is no planted bug %q; known: %s", id, strings.Join(known, ", "))
		}
	}
	return planted, slices.DeleteFunc(slices.Clone(planted), func(m mutants.Mutant) bool {
		return len(f.only) > 0 && !slices.Contains(f.only, m.ID)
	}), nil
}

// huntAll plants the bugs and prints a row with the result of each.
func huntAll(
	ctx context.Context, w io.Writer, hunt *mutants.Hunt, planted []mutants.Mutant, dir string,
) ([]*mutants.Catch, error) {
	id, oracle := len("mutant"), len("expected")
	for _, m := range planted {
		id, oracle = max(id, len(m.ID)), max(oracle, len(m.Oracle))
	}
	format := fmt.Sprintf("%%-%ds   %%-%ds   %%-%ds   %%5s   %%6s   %%s\n", id, oracle, oracle)
	fmt.Fprintf(w, format, "mutant", "expected", "found by", "seeds", "time", "what")
	catches := make([]*mutants.Catch, 0, len(planted))
	for c, err := range hunt.Each(ctx, planted, dir) {
		switch m := &planted[len(catches)]; {
		case ctx.Err() != nil:
			return catches, commands.ExitWith(sweep.ExitInterrupted)
		case errors.Is(err, mutants.ErrMutant):
			// This patch cannot be used, so continue with the next one.
			c = &mutants.Catch{ID: m.ID, About: m.About, Oracle: m.Oracle, Unusable: err.Error()}
		case err != nil:
			return catches, commands.BadInputf("%w", err)
		}
		catches = append(catches, c)
		by, seeds := "NOT FOUND", c.Seeds
		switch {
		case c.Found:
			by, seeds = c.By, c.Seed
		case c.Unusable != "":
			by = "UNUSABLE"
		}
		fmt.Fprintf(w, format, c.ID, c.Oracle, by, fmt.Sprint(seeds),
			time.Duration(c.WallNs).Round(time.Second), c.About+others(c))
	}
	found := len(catches)
	for _, c := range catches {
		if !c.Found {
			found--
		}
	}
	if hunt.Keep != "" {
		printKept(w, hunt.Keep, catches)
	}
	fmt.Fprintf(w, "\n%s found=%d of %d\n", map[bool]string{true: "PASS", false: "FAIL"}[found == len(catches)], found, len(catches))
	return catches, nil
}

// printKept prints commands that use the saved binaries to shrink the failing runs.
func printKept(w io.Writer, dir string, catches []*mutants.Catch) {
	fmt.Fprintln(w)
	for _, c := range catches {
		if !c.Found {
			continue
		}
		// Without a separator in the name the shell would search for the program in PATH.
		program := filepath.Join(dir, c.ID)
		if !filepath.IsAbs(program) {
			program = "." + string(filepath.Separator) + program
		}
		fmt.Fprintf(w, "%s shrink --seed %d --scenario %s --oracle %s\n", shell.Quote(program), c.Seed, c.Scenario, c.Oracle)
	}
}

// others explains why a planted bug was not found. Either the patch that plants the bug is
// unusable, or only oracles other than the expected one reported violations.
func others(c *mutants.Catch) string {
	switch {
	case c.Unusable != "":
		return " (" + c.Unusable + ")"
	case c.Found || len(c.Fired) == 0:
		return ""
	}
	return " (reported instead by: " + sweep.Counts(c.Fired) + ")"
}

func mutantsCode(catches []*mutants.Catch) int {
	for _, c := range catches {
		if !c.Found {
			return Violated
		}
	}
	return Passed
}

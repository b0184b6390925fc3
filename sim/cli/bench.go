package cli

import (
	"cmp"
	"fmt"
	"io"
	"runtime"
	"strings"

	"github.com/spf13/cobra"

	"github.com/lockstep-log/lockstep/internal/input/flags"
	"github.com/lockstep-log/lockstep/sim/explore"
	"github.com/lockstep-log/lockstep/sim/tools/commands"
	"github.com/lockstep-log/lockstep/sim/tools/sweep"
)

type benchFlags struct {
	seeds   int
	profile string
	json    bool
}

func newBench(r *explore.Registry) *cobra.Command {
	var f benchFlags
	c := &cobra.Command{
		Use:   "bench [REFERENCE...]",
		Short: "Measure reference workloads on one core, in this process",
		RunE:  func(c *cobra.Command, args []string) error { return f.run(c, r, args) },
		ValidArgsFunction: func(*cobra.Command, []string, string) ([]string, cobra.ShellCompDirective) {
			return referenceNames(), cobra.ShellCompDirectiveNoFileComp
		},
	}
	set := c.Flags()
	set.IntVar(&f.seeds, "seeds", 0, "run the seeds 1 to `N` of each workload (default: 100 of R1, fewer of the larger ones)")
	set.StringVar(&f.profile, "cpuprofile", "", "write a CPU profile to this `FILE`")
	set.BoolVar(&f.json, "json", false, "print one JSON object")
	return c
}

func referenceNames() []string {
	var names []string
	for _, ref := range explore.References() {
		names = append(names, ref.Name)
	}
	return names
}

func (f *benchFlags) run(c *cobra.Command, r *explore.Registry, args []string) error {
	references, err := referencesOf(args)
	if err != nil {
		return err
	}
	if c.Flags().Changed("seeds") && f.seeds < 1 || f.seeds > 1_000_000 {
		return commands.BadInputf("--seeds %d: it must be from 1 to 1000000", f.seeds)
	}
	defer commands.Interruptible(c)()
	runtime.GOMAXPROCS(1)
	sweep.CollectRarely() // as in the workers of a sweep
	stop, err := flags.StartCPUProfile(f.profile)
	if err != nil {
		return commands.BadInputf("--cpuprofile: %w", err)
	}
	var all []*explore.Measurement
	for _, ref := range references {
		m, err := r.Measure(c.Context(), ref, cmp.Or(f.seeds, ref.Seeds))
		if err != nil {
			return commands.BadInputf("bench: %w", err)
		}
		all = append(all, m)
		if c.Context().Err() != nil {
			break
		}
	}
	if err := stop(); err != nil {
		return commands.BadInputf("--cpuprofile: %w", err)
	}
	if f.json {
		if err := commands.PrintJSON(c.OutOrStdout(), map[string]any{"measurements": all}); err != nil {
			return err
		}
	} else {
		printBench(c.OutOrStdout(), all)
	}
	return commands.ExitWith(benchCode(c, all))
}

func benchCode(c *cobra.Command, all []*explore.Measurement) int {
	for _, m := range all {
		if m.Failed > 0 {
			return Violated
		}
	}
	if c.Context().Err() != nil {
		return sweep.ExitInterrupted
	}
	return Passed
}

// referencesOf returns the reference workloads whose names are in `args`, or all if `args` is
// empty.
func referencesOf(args []string) ([]explore.Reference, error) {
	known := explore.References()
	if len(args) == 0 {
		return known, nil
	}
	var out []explore.Reference
next:
	for _, name := range args {
		for _, ref := range known {
			if ref.Name == name {
				out = append(out, ref)
				continue next
			}
		}
		return nil, commands.BadInputf("bench: unknown reference workload %q; known: %s", name, strings.Join(referenceNames(), ", "))
	}
	return out, nil
}

func printBench(w io.Writer, all []*explore.Measurement) {
	t := commands.NewTable(w, "")
	t.Row("workload", "seeds", "failed", "p50 ms", "p99 ms", "mean ms", "cpu ms", "ratio", "events/s", "virtual/real", "ops ok", "peak MiB", "hashes")
	for _, m := range all {
		t.Row(m.Reference, fmt.Sprint(m.Seeds), fmt.Sprint(m.Failed), fmt.Sprintf("%.1f", m.P50Ms), fmt.Sprintf("%.1f", m.P99Ms),
			fmt.Sprintf("%.1f", m.MeanMs), fmt.Sprintf("%.1f", m.ProcessorMs), fmt.Sprintf("%.1f", m.ProcessorMs/m.RaftMs),
			fmt.Sprintf("%.0f", m.EventsPerSec), fmt.Sprintf("%.0f", m.VirtualPerReal),
			fmt.Sprintf("%.2f%%", m.OKPct), fmt.Sprint(m.PeakBytes>>20), m.Hashes.String())
		t.Row("  only Raft", "", "", "", "", "", fmt.Sprintf("%.1f", m.RaftMs), "1")
	}
	t.End()
	fmt.Fprintln(w, "\"only Raft\" is the Raft library alone, with the same groups, ticks and operations.")
}

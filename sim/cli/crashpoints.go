package cli

import (
	"fmt"
	"io"
	"runtime"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/lockstep-log/lockstep/scenarios"
	"github.com/lockstep-log/lockstep/sim/explore"
	"github.com/lockstep-log/lockstep/sim/tools/commands"
	"github.com/lockstep-log/lockstep/sim/tools/sweep"
)

type crashFlags struct {
	only      []string
	every     uint64
	workers   int
	artefacts string
	json      bool
}

// crashResult is the result of all runs of a workload. Each run crashes node 1 after one of its
// disk operations.
type crashResult struct {
	Workload string `json:"workload"`
	About    string `json:"about"`
	// Operations is the number of disk operations after which node 1 can be crashed. They are
	// counted in a run without a crash.
	Operations uint64 `json:"operations"`
	// Points is the number of runs. Each run crashes at a different operation or in a different way.
	Points uint64 `json:"points"`
	Failed uint64 `json:"failed"`
	Lost   uint64 `json:"lost"` // number of acknowledged records that were lost
	WallNs int64  `json:"wallNs"`

	Failures []sweep.Failure `json:"failures,omitempty"`
}

func newCrashPoints(r *explore.Registry) *cobra.Command {
	var f crashFlags
	c := &cobra.Command{
		Use:   "crashpoints",
		Short: "Crash at every operation of a disk, in short workloads",
		Long: "Crash at every operation of a disk, in short workloads.\n\n" +
			"Each workload contains a procedure, for example: the journal begins a new file, a\n" +
			"snapshot is installed, a log is trimmed, or a damaged segment is fetched again. The\n" +
			"command counts the operations that change node 1's disk from then on: writes, syncs,\n" +
			"renames and others. It then makes one run for each operation and each kind of crash.\n" +
			"The disk carries the operation out, and the process crashes before it learns the result.\n\n" +
			"Either only the process crashes, or the power fails. A power failure loses unsynced\n" +
			"bytes: all of them, all from some point on, random ones, or parts of writes. In some\n" +
			"runs the recovery crashes too and starts again. Afterwards the two other nodes are\n" +
			"stopped one after the other, so that the quorum needs node 1 and the data it kept.\n" +
			"All oracles check each run.\n\n" +
			"Each crash point is a seed of the scenario crashpoints-WORKLOAD, which sim run, sweep\n" +
			"and shrink accept like any other scenario.",
		Example: "  sim crashpoints\n  sim crashpoints --only roll,recycle --every 7",
		Args:    commands.NoArgs,
		RunE:    func(c *cobra.Command, _ []string) error { return f.run(c, r) },
	}
	flags := c.Flags()
	flags.StringSliceVar(&f.only, "only", nil, "run only these `WORKLOADS`, out of "+strings.Join(crashNames(), ", "))
	flags.Uint64Var(&f.every, "every", 1, "try only every `N`th point")
	flags.IntVar(&f.workers, "workers", runtime.NumCPU(), "start `N` worker processes")
	flags.StringVar(&f.artefacts, "artefacts", "out/artefacts", "save the files of failing runs in this `FOLDER`")
	flags.BoolVar(&f.json, "json", false, "print one JSON object")
	return c
}

func (f *crashFlags) run(c *cobra.Command, r *explore.Registry) error {
	if f.every < 1 || f.workers < 1 || f.workers > 1024 {
		return commands.BadInputf("--every %d, --workers %d: they must be at least 1, and --workers at most 1024", f.every, f.workers)
	}
	workloads, err := f.workloads(r)
	if err != nil {
		return err
	}
	defer commands.Interruptible(c)()
	out := c.OutOrStdout()
	if f.json {
		out = io.Discard
	}
	fmt.Fprintf(out, "%-12s %10s %8s %8s %6s %8s   %s\n", "workload", "operations", "points", "failed", "lost", "time", "what")
	var all []crashResult
	for _, w := range workloads {
		result, err := f.enumerate(c, r, w)
		if err != nil {
			return err
		}
		all = append(all, result)
		fmt.Fprintf(out, "%-12s %10d %8d %8d %6d %8s   %s\n", result.Workload, result.Operations, result.Points, result.Failed,
			result.Lost, time.Duration(result.WallNs).Round(time.Second), result.About)
		if c.Context().Err() != nil {
			return commands.ExitWith(sweep.ExitInterrupted)
		}
	}
	return f.end(c, all)
}

// end prints the failures and the totals, and returns the exit code as an error.
func (f *crashFlags) end(c *cobra.Command, all []crashResult) error {
	var points, failed uint64
	for _, w := range all {
		points, failed = points+w.Points, failed+w.Failed
	}
	if f.json {
		if err := commands.PrintJSON(c.OutOrStdout(), map[string]any{"workloads": all, "points": points, "failed": failed}); err != nil {
			return err
		}
	} else {
		f.print(c.OutOrStdout(), all, points, failed)
	}
	switch {
	case failed > 0:
		return commands.ExitWith(Violated)
	case points == 0:
		return commands.ExitWith(sweep.ExitNothingProven)
	}
	return nil
}

func (f *crashFlags) print(w io.Writer, all []crashResult, points, failed uint64) {
	fmt.Fprintln(w)
	for _, result := range all {
		for i := range result.Failures {
			fmt.Fprintf(w, "%s    # %s\n", commands.RepeatFailure(&result.Failures[i]), result.Failures[i].Oracle)
		}
	}
	fmt.Fprintf(w, "%s points=%d failed=%d\n", map[bool]string{true: "PASS", false: "FAIL"}[failed == 0], points, failed)
}

// crashNames returns the names of the workloads in which node 1 can be crashed.
func crashNames() []string {
	var names []string
	for _, w := range scenarios.CrashWorkloads() {
		names = append(names, w.Name)
	}
	return names
}

// workloads returns the workloads that are given with --only. If this option is not used, it
// returns all workloads. Workloads whose scenario is not in the registry are omitted.
func (f *crashFlags) workloads(r *explore.Registry) ([]scenarios.CrashWorkload, error) {
	all := slices.DeleteFunc(scenarios.CrashWorkloads(), func(w scenarios.CrashWorkload) bool {
		_, err := r.Tools().Lookup(w.Scenario().Name)
		return err != nil
	})
	if len(all) == 0 {
		return nil, commands.BadInputf("crashpoints: the registry has no scenario crashpoints-...; scenarios.All contains all of them, and scenarios.Machines some")
	}
	var names []string
	for _, w := range all {
		names = append(names, w.Name)
	}
	for _, name := range f.only {
		if !slices.Contains(names, name) {
			return nil, commands.BadInputf("--only: no workload %q; there are %s", name, strings.Join(names, ", "))
		}
	}
	return slices.DeleteFunc(all, func(w scenarios.CrashWorkload) bool {
		return len(f.only) > 0 && !slices.Contains(f.only, w.Name)
	}), nil
}

// enumerate first runs a workload without a crash, to count the disk operations of node 1. Then it
// runs the workload once for each way in which the node can crash after one of these operations.
// With --every N, it tries only every Nth of these ways.
func (f *crashFlags) enumerate(c *cobra.Command, r *explore.Registry, w scenarios.CrashWorkload) (crashResult, error) {
	result := crashResult{Workload: w.Name, About: w.About}
	var err error
	if result.Operations, err = w.Operations(r.Options); err != nil {
		return result, commands.BadInputf("crashpoints: %s: %w", w.Name, err)
	}
	search := &explore.Sweep{
		Registry: r, Scenarios: []string{w.Scenario().Name}, From: 1, To: w.Points(result.Operations),
		Shard:     shardOf(f.every),
		Pool:      explore.Pool{Command: explore.SelfCommand, Workers: f.workers, Budget: explore.DefaultBudget()},
		Artefacts: f.artefacts, Keep: 20,
	}
	progress := commands.NewProgress(c.ErrOrStderr(), nil, 0)
	search.Progress = progress.Sweep
	report, err := search.Run(c.Context())
	progress.End()
	if err != nil {
		return result, commands.BadInputf("crashpoints: %w", err)
	}
	result.Points, result.Failed, result.Failures = report.Seeds, report.Failed, report.Failures
	result.Lost, result.WallNs = uint64(report.Metrics.DataLoss), report.ElapsedNs
	return result, nil
}

// shardOf returns the shard with the seeds 1, n+1, 2n+1 and so on.
func shardOf(n uint64) sweep.Shard {
	if n == 1 {
		return sweep.Shard{}
	}
	return sweep.Shard{Index: 1, Of: n}
}

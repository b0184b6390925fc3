package commands

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"time"

	"github.com/spf13/cobra"

	"github.com/lockstep-log/lockstep/sim/tools/sweep"
)

type mergeFlags struct {
	file   string
	shards uint64
	wait   time.Duration
	sweepOutput
}

func newMerge(r *sweep.Registry) *cobra.Command {
	var f mergeFlags
	c := &cobra.Command{
		Use:   "merge REPORT... [--shards N] [-o FILE]",
		Short: "Combine the reports of several shards",
		Long: "Combine the reports of several shards.\n\n" +
			"The reports must come from the same build and the same scenarios, and no seed may be\n" +
			"in two of them. All counts are added up, and so are the times. The output and the\n" +
			"exit code are the same as after one sweep over all the seeds. REPORT may be a pattern\n" +
			"in quotes, such as 'out/shard-*.json'.\n\n" +
			"The causes of the shards are merged, too. With a cluster file, its present known\n" +
			"failures and its key accept apply; without one, those that the shards had.\n\n" +
			"The reports say how many shards there are. If one is missing, or its sweep was\n" +
			"interrupted, the merged report says which, and the exit code is 130 unless a run\n" +
			"failed. With --shards N and --wait the command first waits for the reports.",
		Example: "  sim merge out/shard-*.json -o out/sweep.json\n" +
			"  sim merge 'out/shard-*.json' --shards 20 --wait 6h -o out/sweep.json",
		RunE: func(c *cobra.Command, paths []string) error { return f.run(c, r, paths) },
	}
	flags := c.Flags()
	flags.StringVarP(&f.file, "output", "o", "", "save the JSON report in this `FILE`")
	flags.Uint64Var(&f.shards, "shards", 0, "expect the reports of `N` shards (default: as many as the reports say)")
	flags.DurationVar(&f.wait, "wait", 0, "wait at most this time, such as 6h, until all shards are complete")
	f.flags(c)
	return c
}

func (f *mergeFlags) run(c *cobra.Command, r *sweep.Registry, paths []string) error {
	switch {
	case len(paths) == 0:
		return BadInputf("%s takes the reports to merge; sim sweep --report FILE writes one", c.CommandPath())
	case f.wait < 0:
		return BadInputf("--wait %v: it must not be negative", f.wait)
	case f.wait > 0 && f.shards == 0:
		return BadInputf("--wait needs --shards N, the number of shards to wait for")
	case f.shards == 0 && c.Flags().Changed("shards"):
		return BadInputf("--shards 0: it must be at least 1")
	}
	if err := f.check(); err != nil {
		return err
	}
	if err := mayReplace("-o", f.file); err != nil {
		return err
	}
	defer Interruptible(c)()
	report, err := f.waitForAll(c.Context(), r, paths)
	if err != nil {
		return err
	}
	f.conclude(c, r, report)
	f.write("-o", f.file, report.Write)
	if text := unevenShards(report); text != "" && f.shards > 0 {
		fmt.Fprintf(c.ErrOrStderr(), "sim: merge: %s\n", text)
	}
	if text := unfinished(report); text != "" {
		fmt.Fprintf(c.ErrOrStderr(), "sim: merge: %s\n", text)
	}
	return f.end(c, r, report)
}

// lookEvery is the time between two attempts to merge the reports while some are missing.
const lookEvery = 2 * time.Second

// waitForAll merges the reports. If shards are missing, it tries again until the time of --wait is
// over or ctx ends, and then returns the report of the shards that are there.
func (f *mergeFlags) waitForAll(ctx context.Context, r *sweep.Registry, paths []string) (*sweep.Report, error) {
	until := time.Now().Add(f.wait)
	for {
		files := f.find(paths)
		var report *sweep.Report
		var err error
		if len(files) > 0 {
			if report, err = f.merge(r, files); errors.Is(err, sweep.ErrMerge) || err == nil && report.Complete {
				return report, err
			}
		}
		// Try again after an error, too. Perhaps a file is unreadable only because another machine
		// is replacing it at this moment.
		left := time.Until(until)
		if left > 0 && ctx.Err() == nil {
			select {
			case <-ctx.Done():
			case <-time.After(min(left, lookEvery)):
			}
			continue
		}
		if err != nil {
			return nil, err
		}
		if report == nil {
			return nil, BadInputf("merge: %s: none of the %d shards has a report; sim sweep --report FILE writes one", paths[0], f.shards)
		}
		return report, nil
	}
}

// find replaces each pattern with the files that match it. A path that matches no file stays in the
// result, so that reading it fails with an error. With --shards, such a path is left out instead, and
// the merged report names the missing shard.
func (f *mergeFlags) find(paths []string) (files []string) {
	for _, path := range paths {
		_, missing := os.Stat(path)
		matches, err := filepath.Glob(path)
		switch {
		case missing != nil && err == nil && len(matches) > 0:
			files = append(files, matches...)
		case missing == nil || f.shards == 0:
			files = append(files, path)
		}
	}
	return files
}

func (f *mergeFlags) merge(r *sweep.Registry, paths []string) (*sweep.Report, error) {
	reports := make([]*sweep.Report, len(paths))
	for i, path := range paths {
		var err error
		if reports[i], err = loadJudged("merge", path, r); err != nil {
			return nil, err
		}
	}
	merge := sweep.Merge
	if shards := cmp.Or(f.shards, sweep.ShardsOf(reports)); shards > 0 {
		merge = func(reports ...*sweep.Report) (*sweep.Report, error) {
			return sweep.MergeShards(shards, reports...)
		}
	}
	report, err := merge(reports...)
	if err != nil {
		return nil, BadInputf("merge: %w", err)
	}
	return report, nil
}

// unfinished says how many parts of a merged report are incomplete, and names the first of them. A
// part is the range of seeds that one of the merged reports covers (sweep.Part). If all parts are
// complete, the result is "".
func unfinished(r *sweep.Report) string {
	var first sweep.Part
	n := 0
	for _, p := range r.Parts {
		if p.Missing > 0 || p.Interrupted {
			if n == 0 {
				first = p
			}
			n++
		}
	}
	if n == 0 {
		return ""
	}
	return fmt.Sprintf("%d of %d parts are not complete, first %v", n, len(r.Parts), first)
}

// unevenShards returns a warning if the shards do not end at the same seed. This is normal if their
// sweeps had a time limit. Otherwise, somebody has continued only some of the shards.
func unevenShards(r *sweep.Report) string {
	ends := map[uint64]uint64{}
	var shortest, longest sweep.Part
	for _, p := range r.Parts {
		ends[p.Shard.Index] = max(ends[p.Shard.Index], p.To)
	}
	for _, p := range r.Parts {
		if p.To != ends[p.Shard.Index] {
			continue
		}
		if shortest.To == 0 || p.To < shortest.To {
			shortest = p
		}
		if p.To > longest.To {
			longest = p
		}
	}
	if shortest.To == longest.To {
		return ""
	}
	return fmt.Sprintf("the shards end at different seeds: %v and %v; continue the shorter one with sim sweep --resume, unless both had a time limit", shortest, longest)
}

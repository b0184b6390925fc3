package commands

import (
	"bufio"
	"errors"
	"fmt"
	"io/fs"
	"math"
	"os"
	"path/filepath"
	"time"

	"github.com/spf13/cobra"

	"github.com/lockstep-log/lockstep/sim/runs"
	"github.com/lockstep-log/lockstep/sim/tools/sweep"
)

type inspectFlags struct {
	runFlags

	at     time.Duration
	out    string
	attach bool
}

func newInspect(r *sweep.Registry) *cobra.Command {
	var f inspectFlags
	c := &cobra.Command{
		Use:   "inspect --seed N --at TIME",
		Short: "Stop a run of whole programs, to see files and goroutines or to attach a debugger",
		Long: "Stop a run of whole programs, to see files and goroutines or to attach a debugger.\n\n" +
			"The run stops at its first event from the virtual time --at on. Each machine's files and\n" +
			"goroutines are saved. Then the run continues, and ends exactly as it does with sim run.",
		Example: "  sim inspect cluster.yaml --seed 7 --at 3.2s\n" +
			"  sim inspect cluster.yaml --schedule small.json --at 3.2s --attach",
		Args: NoArgs,
		RunE: func(c *cobra.Command, _ []string) error { return f.run(c, r) },
	}
	flags := c.Flags()
	flags.Uint64Var(&f.seed, "seed", 0, "seed of the run; with --schedule it replaces the seed in that file")
	flags.StringVar(&f.schedule, "schedule", "", "run the schedule in this `FILE`")
	flags.DurationVar(&f.at, "at", 0, "stop at this virtual `TIME`, such as 3.2s")
	flags.StringVar(&f.out, "out", "out/inspect", "save the machines in this `FOLDER`, and replace what this command has saved there before")
	flags.BoolVar(&f.attach, "attach", false, "print how to attach Delve to each process, and wait for Enter")
	return c
}

func (f *inspectFlags) run(c *cobra.Command, r *sweep.Registry) error {
	switch {
	case !r.Inspectable:
		return BadInputf("inspect needs a cluster file, as in: sim inspect cluster.yaml --seed 7 --at 3.2s")
	case !c.Flags().Changed("at") || f.at < 0:
		return BadInputf("give the virtual time at which the run stops, such as --at 3.2s")
	}
	s, err := f.makeSchedule(c, r)
	if err != nil {
		return err
	}
	if err := f.clearFolder(); err != nil {
		return BadInputf("--out: %w", err)
	}
	r.Standstill = math.MaxInt64 // large files take time, and so does a user, also at a breakpoint
	var stopped bool
	var unsaved error
	r.Options.Stop = &runs.Stop{AtNs: int64(f.at), Stopped: func(now int64, machines []runs.Stopped) {
		stopped = true
		for _, m := range machines {
			unsaved = errors.Join(unsaved, m.Save(filepath.Join(f.out, m.Name)))
		}
		f.show(c, time.Duration(now), machines)
	}}
	out, err := r.Run(s, sweep.Recording{})
	switch {
	case err != nil:
		return BadInputf("inspect: %w", err)
	case unsaved != nil:
		return BadInputf("--out: %w", unsaved)
	case !stopped:
		return BadInputf("--at %v: nothing happens from then on, and the run ends at %v; give an earlier time", f.at, time.Duration(out.VirtualNs))
	}
	code, err := f.judge(r, s, out)
	if err = errors.Join(err, f.print(c.OutOrStdout(), r, s, out)); err != nil {
		return err
	}
	return ExitWith(code)
}

// inspectMark is an empty file by which the command knows a folder that it may replace.
const inspectMark = ".sim-inspect"

// clearFolder makes the folder of --out, or empties it.
func (f *inspectFlags) clearFolder() error {
	entries, err := os.ReadDir(f.out)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	mark := filepath.Join(f.out, inspectMark)
	if _, err := os.Stat(mark); err != nil && len(entries) > 0 {
		return fmt.Errorf("%s has files that sim inspect has not written; choose another folder", f.out)
	}
	for _, e := range entries {
		if e.IsDir() {
			if err := os.RemoveAll(filepath.Join(f.out, e.Name())); err != nil {
				return err
			}
		}
	}
	return sweep.WriteBytes(mark, nil)
}

// show lists the machines. With --attach it waits for the user.
func (f *inspectFlags) show(c *cobra.Command, now time.Duration, machines []runs.Stopped) {
	w, width := c.OutOrStdout(), 0
	for _, m := range machines {
		width = max(width, len(m.Name))
	}
	fmt.Fprintf(w, "The run has stopped at %v, its first event from %v on. The files and goroutines are in %s.\n", now, f.at, f.out)
	for _, m := range machines {
		state := "runs"
		if m.ProcessID == 0 {
			state = "does not run"
		} else if f.attach {
			state = fmt.Sprint("dlv attach ", m.ProcessID)
		}
		fmt.Fprintf(w, "  %-*s  %s\n", width, m.Name, state)
	}
	if f.attach {
		fmt.Fprintln(w, "Attach in another terminal, set breakpoints, and type continue. Then press Enter here to let the run go on.")
		_, _ = bufio.NewReader(c.InOrStdin()).ReadString('\n') // the end of the input counts, too
	}
	fmt.Fprintln(w)
}

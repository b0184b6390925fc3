package main

import (
	"context"
	"fmt"
	"io"
	"strconv"

	"github.com/spf13/cobra"

	"github.com/lockstep-log/lockstep/adapter/bench"
	"github.com/lockstep-log/lockstep/internal/input/flags"
)

func benchCommand() *cobra.Command {
	cmd := &cobra.Command{
		Use:   "bench",
		Short: "Measure the performance of nodes on this machine",
		Long: `Measure the performance of nodes on this machine.

The data is written to a new directory, which is removed at the end. Values that
are compared with each other are measured alternately in one run.
docs/reference/performance.md says what to expect.`,
		Args: withUsage(flags.Subcommand),
		RunE: func(cmd *cobra.Command, _ []string) error { return cmd.Help() },
	}
	cmd.AddCommand(benchProduceCommand(), benchStartCommand(), benchClusterCommand(), benchFailoverCommand(), benchGroupsCommand(), benchConsumersCommand(), benchTLSCommand())
	return cmd
}

// benchOutput holds the flags that all benchmarks share.
type benchOutput struct {
	json    bool
	profile string
}

func (o *benchOutput) flags(cmd *cobra.Command, dir *string) {
	cmd.Flags().StringVar(dir, "dir", "", "write the data to a new directory below this `directory`, on the disk to measure (default: the system's directory for temporary files)")
	cmd.Flags().BoolVar(&o.json, "json", false, "print one JSON object")
	cmd.Flags().StringVar(&o.profile, "cpuprofile", "", "write a CPU profile to this `file`")
}

// measuring calls the function `work`. If a CPU profile was requested, the profiler runs during
// this call.
func (o *benchOutput) measuring(work func() error) error {
	stop, err := flags.StartCPUProfile(o.profile)
	if err != nil {
		return err
	}
	defer func() { _ = stop() }()
	return work()
}

// benchmark completes the command of a benchmark. It adds the flags that all benchmarks share. The
// command calls the function `measure`, and prints the result as JSON or with the function `table`.
// `counts` has the names of the flags whose values must be positive.
func benchmark[R any](cmd *cobra.Command, dir *string, measure func(context.Context, *progress) (R, error), table func(io.Writer, *R), counts ...string) *cobra.Command {
	var o benchOutput
	o.flags(cmd, dir)
	cmd.Args = withUsage(cobra.NoArgs)
	cmd.RunE = working(func(cmd *cobra.Command, _ []string) error {
		if err := positive(cmd, counts...); err != nil {
			return err
		}
		p := &progress{out: cmd.ErrOrStderr()}
		var r R
		err := o.measuring(func() (err error) {
			r, err = measure(cmd.Context(), p)
			return err
		})
		if p.counts {
			fmt.Fprintln(p.out)
		}
		if err != nil {
			return err
		}
		return printTo(cmd.OutOrStdout(), o.json, &r, func(w io.Writer) { table(w, &r) })
	})
	return cmd
}

// progress reports the progress of a benchmark on standard error.
type progress struct {
	out    io.Writer
	counts bool // the last output was a count, which has no line feed at its end
}

func (p *progress) count(done, total int) {
	p.counts = true
	fmt.Fprintf(p.out, "\r%d of %d", done, total)
}

func (p *progress) report(what string) { fmt.Fprintln(p.out, what) }

func benchProduceCommand() *cobra.Command {
	var c bench.Config
	cmd := benchmark(&cobra.Command{
		Use:   "produce",
		Short: "Compare one node, with and without raft, to a plain loop of write and sync",
	}, &c.Dir, func(ctx context.Context, p *progress) (bench.Report, error) {
		c.Progress = p.count
		return bench.Compare(ctx, c)
	}, printProduce, "batch", "turn", "rounds")
	cmd.Flags().IntVar(&c.BatchBytes, "batch", 64<<10, "size of a batch in `bytes`")
	cmd.Flags().Int64Var(&c.TurnBytes, "turn", 256<<20, "`bytes` that each contender acknowledges per round")
	cmd.Flags().IntSliceVar(&c.InFlight, "in-flight", []int{1, 16}, "number of `requests` in flight; each value is measured")
	cmd.Flags().IntSliceVar(&c.Partitions, "partitions", []int{1, 16}, "number of `partitions` to which franz-go produces with its defaults; each value is measured")
	cmd.Flags().IntVar(&c.Rounds, "rounds", 5, "number of `rounds`")
	cmd.Flags().BoolVar(&c.RPC, "rpc", false, "also measure a client that connects over gRPC and loopback")
	return cmd
}

// positive returns an error if one of the flags is less than 1.
func positive(cmd *cobra.Command, flags ...string) error {
	for _, name := range flags {
		given := cmd.Flag(name).Value.String()
		if n, err := strconv.ParseInt(given, 10, 64); err != nil || n < 1 {
			return usage{fmt.Errorf("--%s %s: must be at least 1", name, given)}
		}
	}
	return nil
}

func printProduce(w io.Writer, r *bench.Report) {
	fmt.Fprintf(w, "batches of %d bytes, %d rounds of %d MiB each\n\n", r.BatchBytes, r.Rounds, r.TurnBytes>>20)
	fmt.Fprintln(w, "WHAT\tIN FLIGHT\tMB/s\tQUARTILES\tMIN..MAX\tCPU/BATCH\tSYNCS/BATCH\tBYTES/BYTE")
	for _, s := range r.Speeds {
		b := s.Bytes
		fmt.Fprintf(w, "%s\t%s\t%.0f\t%.0f..%.0f\t%.0f..%.0f\t%.0f us\t%.2f\t%.2f\n", rowName(s.Name, s.Partitions), inFlightText(s.InFlight), b.Median/1e6, b.Low/1e6, b.High/1e6, b.Min/1e6, b.Max/1e6,
			s.ProcessorMicros.Median, s.Syncs, s.Written)
	}
	fmt.Fprintln(w, "\nWHAT\tAGAINST\tIN FLIGHT\tRATIO\tQUARTILES\tMIN..MAX\tUNDISTURBED\tTARGET")
	for _, s := range r.Ratios {
		x := s.Ratio
		fmt.Fprintf(w, "%s\t%s\t%s\t%.2f\t%.2f..%.2f\t%.2f..%.2f\t%.2f\t%s\n", rowName(s.Name, s.Partitions), s.Against, inFlightText(s.InFlight),
			x.Median, x.Low, x.High, x.Min, x.Max, s.Undisturbed, verdict(s.Target, s.Met))
	}
}

func rowName(contender string, partitions int) string {
	if partitions > 1 {
		return fmt.Sprintf("%s, %d partitions", contender, partitions)
	}
	return contender
}

func inFlightText(requests int) string {
	if requests == 0 {
		return "default"
	}
	return strconv.Itoa(requests)
}

// verdict formats a target and whether it was met.
func verdict(target float64, met bool) string {
	if target == 0 {
		return "-"
	}
	return fmt.Sprintf("%.2f %s", target, metOrMissed(met))
}

func metOrMissed(met bool) string {
	if met {
		return "met"
	}
	return "missed"
}

func benchStartCommand() *cobra.Command {
	var c bench.StartConfig
	cmd := benchmark(&cobra.Command{
		Use:   "start",
		Short: "Kill a node that has a lot of data and measure how long it takes to serve again",
	}, &c.Dir, func(ctx context.Context, p *progress) (bench.StartReport, error) {
		c.Progress = p.report
		return bench.Start(ctx, c)
	}, printStart, "log", "journal", "starts")
	cmd.Flags().Int64Var(&c.SegmentBytes, "log", 10<<30, "size of the log in `bytes`")
	cmd.Flags().Int64Var(&c.JournalBytes, "journal", 1<<30, "size of the full journal in `bytes`")
	cmd.Flags().IntVar(&c.Starts, "starts", 3, "number of `starts` to measure in each situation")
	return cmd
}

func printStart(w io.Writer, r *bench.StartReport) {
	fmt.Fprintf(w, "%d MiB of segments, %d MiB of journal, page cache empty; target %.0f s\n\n", r.LogBytes>>20, r.JournalBytes>>20, r.Target)
	fmt.Fprintln(w, "KILLED\tREADY\tFIRST RECORD\tCPU\tREAD\tOF LOGS\tPLAIN READ OF THE JOURNAL")
	for _, kind := range []struct {
		name string
		all  []bench.OneStart
	}{{"under load", r.Killed}, {"with a full journal", r.Full}} {
		for _, s := range kind.all {
			fmt.Fprintf(w, "%s\t%.2f s\t%.2f s\t%.2f s\t%.0f MiB\t%.1f MiB\t%.2f s\n", kind.name, s.Ready, s.Serves, s.Processor, s.ReadMiB, s.Logs, s.PlainRead)
		}
	}
}

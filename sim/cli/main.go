package cli

import (
	"context"
	"io"
	"os"
	"runtime/debug"

	"github.com/spf13/cobra"

	"github.com/lockstep-log/lockstep/internal/buildinfo"
	"github.com/lockstep-log/lockstep/sim/explore"
	"github.com/lockstep-log/lockstep/sim/programs/clusterfile"
	"github.com/lockstep-log/lockstep/sim/tools/commands"
	"github.com/lockstep-log/lockstep/sim/tools/sweep"
)

// The exit codes of a command that has passed, and of one that has found a violation. The package comment lists all.
const (
	Passed   = sweep.ExitPassed
	Violated = sweep.ExitViolated
)

// Main runs the command line of this process and returns its exit code.
func Main(r explore.Registry) int {
	// A simulation allocates much memory and keeps little of it. Less frequent garbage collection
	// saves one sixth of the time, and costs 40 MB of memory. If the environment variable GOGC is
	// set, its value applies instead.
	if os.Getenv("GOGC") == "" {
		debug.SetGCPercent(400)
	}
	return Run(context.Background(), r, os.Args[1:], os.Stdin, os.Stdout, os.Stderr)
}

// Run runs a command line and returns its exit code.
func Run(ctx context.Context, r explore.Registry, args []string, in io.Reader, out, errs io.Writer) int {
	tool := commands.Tool{
		Registry: r.Tools(), Version: buildinfo.Text(),
		Clusters: &commands.Clusters{
			Open: clusterfile.Open, OpenCovered: clusterfile.OpenCovered, Inherited: clusterfile.Inherited,
			Known: clusterfile.KnownFiles, Accepted: clusterfile.Accepted,
		},
		Commands: []*cobra.Command{
			newCrashPoints(&r), newMutants(&r), commands.ShowingWork(newCheck()), commands.ShowingWork(newBench(&r)),
		},
	}
	for _, ref := range explore.References() {
		tool.References = append(tool.References, commands.Listed{Name: ref.Name, About: ref.Scenario.About})
	}
	return tool.Run(ctx, args, in, out, errs)
}

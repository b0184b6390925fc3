package cli

import (
	"context"
	"io"
	"os"
	"runtime/debug"

	"github.com/spf13/cobra"

	"github.com/lockstep-log/lockstep/buildinfo"
	"github.com/lockstep-log/lockstep/internal/sim/programs/clusterfile"
	core "github.com/lockstep-log/lockstep/internal/sim/tools/cli"
	"github.com/lockstep-log/lockstep/sim/explore"
)

// Exit codes; see the package comment.
const (
	Passed           = core.Passed
	Violated         = core.Violated
	BadInput         = core.BadInput
	Nondeterministic = core.Nondeterministic
	NothingProven    = core.NothingProven
	Interrupted      = core.Interrupted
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
	tool := core.Tool{
		Registry: r.Tools(), Version: buildinfo.Text(),
		Clusters: &core.Clusters{
			Open: clusterfile.Open, OpenCovered: clusterfile.OpenCovered, Inherited: clusterfile.Inherited,
			Known: clusterfile.KnownFiles, Accepted: clusterfile.Accepted,
		},
		Commands: []*cobra.Command{
			newCrashPoints(&r), newMutants(&r), core.ShowingWork(newCheck()), core.ShowingWork(newBench(&r)),
		},
	}
	for _, ref := range explore.References() {
		tool.References = append(tool.References, core.Listed{Name: ref.Name, About: ref.Scenario.About})
	}
	return tool.Run(ctx, args, in, out, errs)
}

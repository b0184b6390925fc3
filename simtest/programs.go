package simtest

import (
	"context"
	"io"
	"slices"
	"testing"

	"github.com/lockstep-log/lockstep/buildinfo"
	corecli "github.com/lockstep-log/lockstep/internal/sim/tools/cli"
	core "github.com/lockstep-log/lockstep/internal/sim/tools/explore"
	"github.com/lockstep-log/lockstep/internal/sim/tools/harness"
	"github.com/lockstep-log/lockstep/sim/cli"
	"github.com/lockstep-log/lockstep/sim/explore"
	"github.com/lockstep-log/lockstep/simtest/programs"
)

// World has the machines of one simulated run of Programs.
type World = programs.World

// Machine is a machine of a World, as its program sees it.
type Machine = programs.Machine

// Programs is programs.Run. A test that needs nothing else of this package should import simtest/programs, because it
// then does not compile the engine.
func Programs(t *testing.T, prepare func(*World)) {
	t.Helper()
	programs.Run(t, prepare)
}

// UsualFaults is programs.UsualFaults.
func UsualFaults() (names []string) { return programs.UsualFaults() }

func init() { harness.ProgramsTool = withEngine }

// engineCommands are the commands that only package sim/cli has. None of them runs the programs of a test.
var engineCommands = []string{"bench", "check", "crashpoints", "mutants"}

// withEngine returns a tool for programs that also has the commands of the engine.
func withEngine(r *core.Registry) *harness.Tool {
	engine := explore.Registry{Scenarios: r.Scenarios}
	own := corecli.Tool{Registry: r, Version: buildinfo.Text()}
	return &harness.Tool{Registry: r, Command: func(ctx context.Context, args []string, in io.Reader, out, errs io.Writer) int {
		if slices.Contains(engineCommands, args[0]) {
			return cli.Run(ctx, engine, args, in, out, errs)
		}
		return own.Run(ctx, args, in, out, errs)
	}}
}

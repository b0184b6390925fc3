package cli_test

import (
	"path/filepath"
	"strings"
	"testing"

	"github.com/lockstep-log/lockstep/checker"
	"github.com/lockstep-log/lockstep/internal/shorttest"
	"github.com/lockstep-log/lockstep/sim/cli"
	"github.com/lockstep-log/lockstep/sim/explore"
	"github.com/lockstep-log/lockstep/sim/tools/sweep"
)

// programs has variants of the command sim for tests. The test binary itself contains them, because
// building a program for each would take longer than the tests.
var programs = map[string]func() explore.Registry{
	"sim":      explore.Standard,
	"deadly":   deadlyProgram,
	"flawed":   flawedProgram,
	"quiet":    quietProgram,
	"unsteady": unsteadyProgram,
}

// programVariable is an environment variable. If it is set to a name in `programs`, the test binary
// runs that program instead of the tests.
const programVariable = "SIM_CLI_TEST_PROGRAM"

func TestSweepPrintsEachKindOfFailureOnce(t *testing.T) {
	shorttest.Skip(t)
	t.Parallel()
	dir := t.TempDir()
	r := runProgram(t, "flawed", dir, "sweep", "--seeds", "1..17", "--report", "r.json", "--keep", "1")
	if r.code != cli.Violated {
		t.Fatalf("code %d: %s", r.code, r.errors)
	}
	report, err := sweep.ParseReport(read(t, filepath.Join(dir, "r.json")))
	if err != nil || len(report.Kinds) != 1 || report.Kinds[0].Count != 8 || len(report.Failures) != 8 {
		t.Fatalf("kinds %+v of %d failures, %v", report.Kinds, len(report.Failures), err)
	}
	const row = "1. 8 runs (even 2, 4, 6, 8, 10, ...), "
	if len(report.Causes) != 1 || report.Causes[0].Oracle != checker.Convergence || strings.Count(r.out, row) != 1 {
		t.Errorf("%d causes, or no row %q in\n%s", len(report.Causes), row, r.out)
	}
}

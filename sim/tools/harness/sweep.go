package harness

import (
	"bytes"
	"fmt"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"testing"

	"github.com/lockstep-log/lockstep/checker"
	"github.com/lockstep-log/lockstep/sim/tools/sweep"
)

// sweepSeeds runs the seeds that the environment has chosen, on all processors.
func sweepSeeds(t *testing.T, r *Tool, seeds string) {
	t.Helper()
	dir, report := outputs(t)
	code := r.Command(t.Context(), []string{"sweep", "--seeds", seeds, "--artefacts", dir, "--report", report}, os.Stdin, os.Stdout, os.Stderr)
	if code == sweep.ExitPassed {
		return
	}
	t.Errorf("the sweep exited with code %d", code)
	b, err := os.ReadFile(report)
	if err != nil {
		return // the sweep has said why it could not begin
	}
	if found, err := sweep.ParseReport(b); err == nil && len(found.Failures) > 0 {
		t.Error(smallest(t, r, dir, &found.Failures[0]))
	}
}

// outputs returns a new folder for the files of a sweep, and the file for its report. They stay, because messages name
// them.
func outputs(t *testing.T) (dir, report string) {
	t.Helper()
	dir, err := os.MkdirTemp("", "simtest-") //nolint:usetesting // see above
	if err != nil {
		t.Fatal(err)
	}
	return dir, filepath.Join(dir, "report.json")
}

// runApart runs a few seeds, in other processes.
func runApart(t *testing.T, r *Tool) {
	t.Helper()
	dir, _ := outputs(t)
	s := sweep.Sweep{
		Registry: r.Registry, Scenarios: r.Names()[:1], From: 1, To: usualSeeds, Artefacts: dir, MaxFailures: 1, Keep: usualSeeds, Audit: sweep.AuditAll / 5,
		Pool: sweep.Pool{Command: r.SelfCommand, Workers: runtime.NumCPU(), Budget: sweep.DefaultBudget()},
	}
	if testing.Short() {
		s.To = shortSeeds
	}
	report, err := s.Run(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	for _, m := range report.KnownMatches {
		if m.Runs > 0 {
			t.Logf("the known failure %s has occurred in %d of %d runs", m.Name, m.Runs, report.Seeds)
		}
	}
	switch {
	case len(report.Failures) > 0:
		t.Error(smallest(t, r, dir, &report.Failures[0]))
		if r.KnownFor != "" {
			t.Logf("a failure that is listed in a file beside %s does not fail this test; sweep, and add it with sim known", r.KnownFor)
		}
		return
	case report.NeverReached() != "":
		t.Error(report.NeverReached())
	case report.Ops.OK == 0:
		t.Error("no program has connected another one or synced a file, or no recorded operation has succeeded, so the test has proven nothing")
	}
	if never := report.NeverHeld(); never != "" {
		t.Errorf("%s; if it is only rare, SIM_SEEDS=1..1000 runs more than these %d seeds", never, report.Seeds)
	}
	if remarks := report.Unaccepted(); len(remarks) > 0 {
		t.Error(strings.Join(remarks, "\n"))
	}
	_ = os.RemoveAll(dir) // it has nothing of interest
	t.Logf("%d seeds passed; SIM_SEEDS=1..1000 runs more", report.Seeds)
}

// Unshrunk makes a failed test explain its seed as it is, which saves dozens of runs. It is for this module's tests of
// the messages.
var Unshrunk bool

// smallest looks for the smallest schedule that fails in the same way, and returns why it fails.
func smallest(t *testing.T, r *Tool, dir string, f *sweep.Failure) string {
	t.Helper()
	seed := sweep.SeedText(f.Job)
	options := []string{"--seed", fmt.Sprint(f.Seed)}
	if sweep.BaseScenario(f.Scenario) != f.Scenario {
		options = append(options, "--scenario", f.Scenario)
	}
	if f.Oracle == checker.Nondeterminism {
		text := fmt.Sprintf("%s differs when it is repeated (nondeterminism): %s", seed, f.Message)
		if r.Difference == nil {
			text += "\nThe usual causes are a clock (time.Now) in Apply, random numbers, the order of a map, a select with several ready cases, and variables that outlive a run."
		}
		return text
	}
	if slices.Contains([]string{checker.Crash, checker.Hang, checker.Memory}, f.Oracle) {
		// Each run of a search would end its process or take long. The report has the stack.
		b, err := os.ReadFile(filepath.Join(filepath.Dir(f.Schedule), "report.txt"))
		if err != nil {
			return fmt.Sprintf("%s fails: %s", seed, f.Message)
		}
		return fmt.Sprintf("%s fails:\n%s", seed, b)
	}
	var text, errs bytes.Buffer
	file := filepath.Join(dir, fmt.Sprintf("smallest-%d.json", f.Seed))
	args := []string{"explain", file}
	limit := "10s"
	if r.OwnProcesses { // each run takes long
		limit = "1m"
	}
	if Unshrunk {
		args = append([]string{"explain", "--pivot=false"}, options...)
	} else if r.Command(t.Context(), append([]string{"shrink", "--time", limit, "-o", file}, options...),
		strings.NewReader(""), &text, &errs) != sweep.ExitPassed {
		args = append([]string{"explain"}, options...)
	}
	text.Reset()
	errs.Reset()
	if r.Command(t.Context(), args, strings.NewReader(""), &text, &errs) != sweep.ExitViolated {
		return fmt.Sprintf("%s fails, but not always in the same way: %s\n%s%s", seed, f.Message, text.String(), errs.String())
	}
	return fmt.Sprintf("%s fails:\n%s%s", seed, text.String(), errs.String())
}

package deploy_test

import (
	"os"
	"os/exec"
	"path/filepath"
	"reflect"
	"slices"
	"testing"

	"github.com/lockstep-log/lockstep/sim/explore"
	"github.com/lockstep-log/lockstep/sim/tools/sweep"
)

// buildFlawed builds the simulator in which the seeds that end in 0 or 5 fail.
func buildFlawed(t *testing.T, file string) {
	t.Helper()
	run(t, "go", "build", "-o", file, "./test/deploy/flawedsim")
}

// newProject returns a new folder with a cluster.yaml for Redis, some of whose seeds show a loss.
func newProject(t *testing.T) string {
	t.Helper()
	dir := t.TempDir()
	if err := os.CopyFS(dir, os.DirFS("testdata/project")); err != nil {
		t.Fatal(err)
	}
	return dir
}

// loss is the check that fails in the project.
const loss = "an acknowledged item is lost"

// findLoss returns the command with which a sim finds the loss in the project's folder.
func findLoss(sim string) []string {
	return []string{sim, "sweep", "cluster.yaml", "--seeds", "1..20", "--max-failures", "1", "--workers", "1", "--shrink", "0%"}
}

// readReport reads the report of a sweep.
func readReport(t *testing.T, file string) *explore.Report {
	t.Helper()
	text, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	report, err := sweep.ParseReport(text)
	if err != nil {
		t.Fatal(err)
	}
	return report
}

// equalsOneSweep runs a single sweep over all seeds on this machine, and checks that the merged report
// has the same results. Further arguments go to that sweep.
func equalsOneSweep(t *testing.T, program, seeds, merged string, args ...string) {
	t.Helper()
	dir := t.TempDir()
	cmd := exec.CommandContext(t.Context(), program, "sweep", "--seeds", seeds, "--report", "whole.json", "--shard", "0/1")
	cmd.Args = append(cmd.Args, args...)
	cmd.Dir = dir
	out, _ := cmd.CombinedOutput() // some seeds may fail, and the reports are compared below
	if !cmd.ProcessState.Exited() {
		t.Fatalf("the sweep over all seeds: %v\n%s", cmd.ProcessState, out)
	}
	got, want := readReport(t, merged), readReport(t, filepath.Join(dir, "whole.json"))
	if got.Hashes != want.Hashes || got.Ops != want.Ops || got.Passed != want.Passed || got.From != want.From || got.To != want.To || !got.Complete || !want.Complete {
		t.Errorf("the merged report has %s, complete %v, hashes %v; one sweep has %s, complete %v, hashes %v",
			got.RunsText(), got.Complete, got.Hashes, want.RunsText(), want.Complete, want.Hashes)
	}
	if want.Passed == 0 || want.Failed == 0 {
		t.Errorf("some runs must pass and some fail, but the sweep has %s", want.RunsText())
	}
	if !reflect.DeepEqual(got.Result, want.Result) {
		t.Errorf("the merged report has the verdict %+v, one sweep has %+v", got.Result, want.Result)
	}
	t.Logf("%s, hashes %v", got.RunsText(), got.Hashes)
	if !slices.EqualFunc(got.Failures, want.Failures, func(a, b sweep.Failure) bool { return a.Job == b.Job && a.Message == b.Message }) {
		t.Errorf("the merged report has the failures %+v, one sweep has %+v", got.Failures, want.Failures)
	}
}

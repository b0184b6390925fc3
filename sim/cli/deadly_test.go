package cli_test

import (
	"path/filepath"
	"strings"
	"testing"

	"github.com/lockstep-log/lockstep/checker"
	"github.com/lockstep-log/lockstep/internal/shorttest"
	"github.com/lockstep-log/lockstep/sim/cli"
	"github.com/lockstep-log/lockstep/sim/cluster"
	"github.com/lockstep-log/lockstep/sim/tools/sweep"
)

// TestOnlyTheSeedThatKillsItsWorkerFails checks a sweep in which some runs end or block their
// worker process in the middle of a real simulation. The other seeds must pass.
func TestOnlyTheSeedThatKillsItsWorkerFails(t *testing.T) {
	shorttest.Skip(t)
	t.Parallel()
	dir := t.TempDir()
	r := runProgram(t, "deadly", dir, "sweep", "--seeds", "1..12", "--workers", "2", "--seed-timeout", "5s", "--worker-memory", "200", "--report", "r.json")
	if r.code != cli.Violated || !strings.Contains(r.out, "12 of 12: 8 passed, 4 failed") {
		t.Fatalf("code %d\n%s%s", r.code, r.out, r.errors)
	}
	report, err := sweep.ParseReport(read(t, filepath.Join(dir, "r.json")))
	if err != nil || !report.Complete || len(report.Failures) != 4 {
		t.Fatalf("%v: %+v", err, report)
	}
	for i, want := range []struct {
		seed            uint64
		oracle, message string
	}{
		{2, checker.Crash, "the worker died: panic: somewhere else"},
		{4, checker.Hang, "no result after 5s"},
		{6, checker.Memory, "the worker used more than its budget of 200 MiB"},
		{8, checker.Crash, "the worker died: exit status 0"},
	} {
		f := report.Failures[i]
		if f.Seed != want.seed || f.Oracle != want.oracle || f.Message != want.message {
			t.Errorf("failure %d is %+v, want %+v", i, f, want)
		}
		if _, err := cluster.ParseSchedule(read(t, filepath.Join(dir, f.Schedule))); err != nil {
			t.Errorf("seed %d left a schedule that nobody can read: %v", f.Seed, err)
		}
	}
}

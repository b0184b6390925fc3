package cli_test

import (
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/lockstep-log/lockstep/checker"
	"github.com/lockstep-log/lockstep/internal/shorttest"
	"github.com/lockstep-log/lockstep/sim/cli"
	"github.com/lockstep-log/lockstep/sim/tools/sweep"
)

func TestSweepDetectsNondeterminism(t *testing.T) {
	shorttest.Skip(t)
	t.Parallel()
	dir := t.TempDir()
	r := runProgram(t, "flawed", dir, "sweep", "--seeds", "1..6", "--scenario", "fickle", "--audit", "100%", "--keep", "2", "--report", "r.json")
	report, err := sweep.ParseReport(read(t, filepath.Join(dir, "r.json")))
	if err != nil || r.code != sweep.ExitNondeterministic {
		t.Fatalf("code %d, %v: %s%s", r.code, err, r.out, r.errors)
	}
	if report.Audited != 6 || report.Failed != 6 || len(report.Kinds) != 1 || report.Kinds[0].Oracle != checker.Nondeterminism {
		t.Errorf("%d audited, %d failed, kinds %+v", report.Audited, report.Failed, report.Kinds)
	}
	if !strings.Contains(r.out, "6 runs repeated, 6 of them with another hash") {
		t.Errorf("no row of the audit in\n%s", r.out)
	}
	if r = runProgram(t, "flawed", dir, "sweep", "--seeds", "1..6", "--scenario", "fickle", "--audit", "0%"); r.code != cli.Passed {
		t.Errorf("without an audit: code %d: %s", r.code, r.errors)
	}
	r = runProgram(t, "flawed", dir, "sweep", "--seeds", "1..6", "--scenario", "even", "--audit", "0%", "--workers", "1")
	if r.code != cli.Violated || !strings.Contains(r.out, "1 runs repeated, 0 of them with another hash") {
		t.Errorf("failing ones: code %d\n%s%s", r.code, r.out, r.errors)
	}
	if pages, err := filepath.Glob(filepath.Join(dir, "out/artefacts/even-*/page.html")); err != nil || len(pages) != 1 {
		t.Errorf("the pages of the failures are %q, want one: %v", pages, err)
	}
}

// TestTheFirstEventThatDiffersIsShown checks that a sweep shows in which event a repeated run
// differs. The load of the program "unsteady" reads the real clock, so each run differs in one
// event.
func TestTheFirstEventThatDiffersIsShown(t *testing.T) {
	shorttest.Skip(t)
	t.Parallel()
	dir := t.TempDir()
	r := runProgram(t, "unsteady", dir, "sweep", "--seeds", "1..2", "--audit", "100%", "--report", "r.json")
	report, err := sweep.ParseReport(read(t, filepath.Join(dir, "r.json")))
	if err != nil || r.code != sweep.ExitNondeterministic || len(report.Failures) != 2 {
		t.Fatalf("code %d, %v: %s%s", r.code, err, r.out, r.errors)
	}
	for _, f := range report.Failures {
		if _, differs, found := strings.Cut(f.Message, "; the first event that differs is "); !found ||
			strings.Count(differs, "client 99: operation 0 ended") != 2 || !strings.Contains(differs, "recorded: #") || !strings.Contains(differs, "replayed: #") {
			t.Errorf("seed %d: %s", f.Seed, f.Message)
		}
	}
	trace := filepath.Join(report.Failures[0].Artefacts, "trace.bin")
	r = runProgram(t, "unsteady", dir, "replay", trace)
	if r.code != sweep.ExitNondeterministic || !strings.Contains(r.out, "\nreplayed  #") {
		t.Errorf("its trace replayed: code %d\n%s%s", r.code, r.out, r.errors)
	}
	r = runProgram(t, "unsteady", dir, "run", "--seed", "1", "--repeat", "2")
	if r.code != sweep.ExitNondeterministic || !strings.Contains(r.out, "FAIL seed=1 oracle=nondeterminism") {
		t.Errorf("run twice: code %d\n%s", r.code, lastLines(r.out, 2))
	}
	r = runProgram(t, "unsteady", dir, "explain", "--seed", "1", "--html", "p.html")
	if r.code != sweep.ExitNondeterministic || !strings.HasPrefix(r.out, "The run is not deterministic") ||
		strings.Count(r.out, "client 99: operation 0 ended") != 2 {
		t.Errorf("explained: code %d\n%s%s", r.code, r.out, r.errors)
	}
	if page := string(read(t, filepath.Join(dir, "p.html"))); !strings.Contains(page, ">The run is not deterministic") || strings.Contains(page, ">passed<") {
		t.Error("the page of the explained run says that it has passed")
	}
}

func TestWorkerNamesTheFirstEventThatDiffers(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	write(t, dir, "s.json", healthy(5).JSON())
	run(t, dir, "run", "--schedule", "s.json", "--trace", "t.bin")
	changeEvent(t, filepath.Join(dir, "t.bin"), filepath.Join(dir, "changed.bin"), 100)
	cmd := exec.CommandContext(t.Context(), binary, "worker")
	cmd.Dir = dir
	cmd.Stdin = strings.NewReader(`{"scenario":"mixed","seed":5,"replay":"changed.bin"}`)
	out, err := cmd.Output()
	if err != nil || !strings.Contains(string(out), "the first event that differs is 100, recorded: ") {
		t.Errorf("%v: %s", err, out)
	}
}

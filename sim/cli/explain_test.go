package cli_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/lockstep-log/lockstep/internal/shorttest"
)

// staleRead is a scenario whose runs violate linearizability on purpose.
const staleRead = "suspended-leader-leases"

// TestExplainFromEverySource checks that a seed, a schedule, a trace and the folder of a failed run
// are explained in the same way.
func TestExplainFromEverySource(t *testing.T) {
	shorttest.Skip(t)
	t.Parallel()
	dir := t.TempDir()
	folder := filepath.Join(dir, "failed")
	if err := os.Mkdir(folder, 0o755); err != nil {
		t.Fatal(err)
	}
	made := run(t, dir, "run", "--seed", "1", "--scenario", staleRead, "--schedule-out", "failed/schedule.json", "--trace", "t.bin")
	if made.code != 0 {
		t.Fatal(made)
	}
	want := ""
	for _, source := range [][]string{
		{"--seed", "1", "--scenario", staleRead}, {"--schedule", "failed/schedule.json"}, {"failed/schedule.json"}, {"failed"}, {"t.bin"},
	} {
		r := run(t, dir, append([]string{"explain", "--pivot=false"}, source...)...)
		text, commands, found := strings.Cut(r.out, "Reproduce\n")
		if r.code != 0 || !found || !strings.Contains(text, "A client was given an outdated answer.") {
			t.Fatalf("%v: exit %d, %s%s", source, r.code, r.out, r.errors)
		}
		if want == "" {
			want = text
		}
		if text != want {
			t.Errorf("%v: another text\n%s\nwant\n%s", source, text, want)
		}
		// The command that is printed must make the same run.
		repeat := strings.Fields(strings.Split(commands, "\n")[0])
		if again := run(t, dir, repeat[1:]...); again.code != 0 || !strings.Contains(again.out, "with the expected violation of linearizability") {
			t.Errorf("%v: %v gives exit %d, %s%s", source, repeat, again.code, again.out, again.errors)
		}
	}
}

// TestExplainNamesThePointOfNoReturn checks the explanation of a violation that faults have caused.
// It must name the point of no return. If all faults end at that time or later, the violation still
// happens.
func TestExplainNamesThePointOfNoReturn(t *testing.T) {
	shorttest.Skip(t)
	t.Parallel()
	r := run(t, t.TempDir(), "explain", "--seed", "1", "--scenario", staleRead)
	if !strings.Contains(r.out, "Point of no return: 3.4") || !strings.Contains(r.out, "If they end then or later, it happens all the same") {
		t.Errorf("exit %d, %s%s", r.code, r.out, r.errors)
	}
}

// TestExplainPrintsTheStoryFirst checks that the point of no return follows the story, and that a search which was cut
// short says so.
func TestExplainPrintsTheStoryFirst(t *testing.T) {
	shorttest.Skip(t)
	t.Parallel()
	r := run(t, t.TempDir(), "explain", "--seed", "1", "--scenario", staleRead, "--pivot-runs", "4")
	told, search, _ := strings.Cut(r.out, "Point of no return: between ")
	if !strings.Contains(told, "Replicas of log/0") || !strings.Contains(search, "The search stopped after 4 runs") ||
		!strings.Contains(search, "--pivot-runs 40") {
		t.Errorf("exit %d, %s%s", r.code, r.out, r.errors)
	}
}

func TestExplainOfARunThatPasses(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	file := write(t, dir, "s.json", healthy(3).JSON())
	r := run(t, dir, "explain", file, "--html", "p.html")
	if r.code != 0 || !strings.Contains(r.out, "There is nothing to explain") {
		t.Errorf("exit %d, %s%s", r.code, r.out, r.errors)
	}
	if _, err := os.Stat(filepath.Join(dir, "p.html")); err != nil {
		t.Error(err)
	}
}

// TestExplainAnOracleWithoutViolation checks a run in which the oracle that --oracle names found
// nothing, but another oracle did. The explanation must name the other oracle.
func TestExplainAnOracleWithoutViolation(t *testing.T) {
	shorttest.Skip(t)
	t.Parallel()
	r := run(t, t.TempDir(), "explain", "--seed", "1", "--scenario", staleRead, "--oracle", "lost-write")
	if want := "lost-write reports no violation of this run, but linearizability does."; r.code != 0 || !strings.Contains(r.out, want) {
		t.Errorf("exit %d, %s%s; want %q", r.code, r.out, r.errors, want)
	}
}

func TestExplainRefuses(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	write(t, dir, "text", []byte("hello\n"))
	write(t, dir, "newer.bin", []byte("LKSTRC99 and what follows"))
	for want, args := range map[string][]string{
		"give --seed N":         nil,
		"unknown oracle":        {"--seed", "1", "--oracle", "delphi"},
		"leave out --seed":      {"text", "--seed", "1"},
		"text":                  {"text"},
		"schedule.json":         {"."},
		"of this version":       {"newer.bin"},
		"is also the file of":   {"text", "--html", "text"},
		"takes at most one arg": {"a", "b"},
	} {
		if r := run(t, dir, append([]string{"explain"}, args...)...); r.code != 2 || !strings.Contains(r.errors, want) {
			t.Errorf("%v: exit %d, %s%s; want %q", args, r.code, r.out, r.errors, want)
		}
	}
}

package cli_test

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/lockstep-log/lockstep/internal/shorttest"
	"github.com/lockstep-log/lockstep/sim/cli"
)

// stuckLines maps a seed to the line at which the state machine of testdata/stuck fails.
var stuckLines = map[int]string{2: `panic("the sum is too large")`, 3: "for s.n > 0 {", 4: "<-make(chan bool)"}

// stackLine matches a line of a stack trace in the output of sim.
var stackLine = regexp.MustCompile(`(?m)^ +\S*/(\S+:\d+  \S+)$`)

// showsStack checks that a text contains the stack of a seed's failure exactly once. The stack must
// have only the frames of the state machine, from the line that failed up to Apply.
func showsStack(t *testing.T, what, text string, seed int) {
	t.Helper()
	source := string(read(t, filepath.Join("testdata", "stuck", "main.go")))
	var got []string
	for _, line := range stackLine.FindAllStringSubmatch(text, -1) {
		got = append(got, line[1])
	}
	want := []string{
		fmt.Sprintf("main.go:%d  main.(*sum).fail", lineOf(source, stuckLines[seed])),
		fmt.Sprintf("main.go:%d  main.(*sum).Apply", lineOf(source, "s.fail()")),
	}
	if !slices.Equal(got, want) {
		t.Errorf("%s of seed %d shows the stack %q, want %q, in\n%s", what, seed, got, want, text)
	}
}

// lineOf returns the number of the first line that contains a text.
func lineOf(source, text string) int {
	before, _, _ := strings.Cut(source, text)
	return strings.Count(before, "\n") + 1
}

// TestBugsInApplyShowTheirStack checks that each command shows the line of the state machine that
// panicked or does not return, and that its exit code is 1.
func TestBugsInApplyShowTheirStack(t *testing.T) {
	shorttest.Skip(t)
	t.Parallel()
	dir := t.TempDir()
	// This is a program of its own, because the test checks stacks of a user's program.
	program := filepath.Join(dir, "stuck")
	if out, err := exec.CommandContext(t.Context(), "go", "build", "-ldflags=-s -w", "-o", program, "./testdata/stuck").CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	var environment []string // in addition to that of the test
	run := func(args ...string) result {
		cmd := exec.CommandContext(t.Context(), program, args...)
		cmd.Dir, cmd.Env = dir, append(os.Environ(), environment...)
		return finish(t, cmd)
	}
	for _, c := range []struct {
		command string
		seed    int
		says    string
	}{
		{"run --seed 2", 2, "panic: the sum is too large, at stuck/main.go:"},
		{"explain --seed 2", 2, "panic: the sum is too large, at stuck/main.go:"},
		{"run --seed 4 --repeat 2", 4, "hang at 1."},
		{"explain --seed 4", 4, "The last event is #"},
	} {
		r := run(strings.Fields(c.command)...)
		if !strings.Contains(r.out, c.says) || r.code != cli.Violated && c.command != "explain --seed 2" {
			t.Errorf("%s: code %d, want %q in\n%s%s", c.command, r.code, c.says, r.out, r.errors)
		}
		showsStack(t, c.command, r.out, c.seed)
	}
	r := run("sweep", "--seeds", "1..5", "--workers", "2", "--artefacts", "kept")
	if r.code != cli.Violated || !strings.Contains(r.out, "5 of 5: 2 passed, 3 failed") {
		t.Errorf("code %d\n%s%s", r.code, r.out, r.errors)
	}
	for seed := range stuckLines {
		showsStack(t, "the report", string(read(t, filepath.Join(dir, "kept", fmt.Sprintf("stuck-%d", seed), "report.txt"))), seed)
	}

	// A replay of a trace also shows the stack of the failure. The recorded run itself passed,
	// because the environment variable HARMLESS disabled the bug.
	environment = []string{"HARMLESS=yes"}
	if r := run("run", "--seed", "4", "--trace", "t.bin"); r.code != cli.Passed {
		t.Fatalf("code %d\n%s%s", r.code, r.out, r.errors)
	}
	environment = nil
	r = run("replay", "t.bin")
	if r.code != cli.Violated {
		t.Errorf("code %d: %s", r.code, r.errors)
	}
	showsStack(t, "the replay", r.out, 4)
}

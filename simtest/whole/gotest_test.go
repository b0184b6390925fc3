package whole_test

import (
	"encoding/json"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/lockstep-log/lockstep/sim/programs/binaries"
	"github.com/lockstep-log/lockstep/simtest/whole"
)

// crash is a schedule in which the server of testdata/forgets.yaml crashes while the client asks it.
const crash = `{
  "version": 1, "seed": 3, "scenario": "whole", "programs": true, "nodes": 1, "durationNs": "2s", "healNs": "60s",
  "faults": [
    {"atNs": "100ms", "forNs": "10ms", "kind": "pause", "nodes": [1]},
    {"atNs": "500ms", "forNs": "100ms", "kind": "crash", "nodes": [1]}
  ]
}`

func TestAScheduleWithoutTheBugPasses(t *testing.T) {
	t.Setenv("SIM_SEEDS", "1..1000") // some of these would fail
	whole.RunSchedule(t, "testdata/forgets.yaml", strings.Replace(crash, `"crash"`, `"pause"`, 1))
}

func TestAKnownFailureDoesNotFailATest(t *testing.T) {
	whole.Run(t, "testdata/named.yaml")
	whole.RunSchedule(t, "testdata/named.yaml", crash)
}

// TestForgets is the test of a user whose server has a bug. It only runs for TestShrinkWritesATestThatFails.
func TestForgets(t *testing.T) {
	if os.Getenv("WITH_BUG") == "" {
		t.Skip("it fails on purpose")
	}
	whole.Run(t, "testdata/forgets.yaml")
}

// TestKept only runs for TestRunVerifiesTheSavedFailures.
func TestKept(t *testing.T) {
	if os.Getenv("WITH_BUG") == "" {
		t.Skip("it fails on purpose")
	}
	whole.Run(t, "testdata/kept.yaml")
}

// TestRunVerifiesTheSavedFailures uses a cluster whose seeds have no faults, and a saved run that misses the bug.
func TestRunVerifiesTheSavedFailures(t *testing.T) {
	if err := binaries.Supported(); err != nil {
		t.Skip(err)
	}
	run := exec.CommandContext(t.Context(), os.Args[0], "-test.run=^TestKept$", "-test.short")
	run.Env = append(os.Environ(), "WITH_BUG=1", "TMPDIR="+t.TempDir())
	out, err := run.CombinedOutput()
	if text := string(out); err == nil || !strings.Contains(text, "renamed-step.json: still fails") || !strings.Contains(text, "but neighbour") {
		t.Errorf("the test exits with %v:\n%s", err, out)
	}
}

func TestShrinkWritesATestThatFails(t *testing.T) {
	if err := binaries.Supported(); err != nil {
		t.Skip(err)
	}
	if testing.Short() {
		t.Skip("compiles a test")
	}
	dir := t.TempDir()
	schedule, written := filepath.Join(dir, "crash.json"), filepath.Join(dir, "written_test.go")
	write(t, schedule, []byte(crash))
	shrink := exec.CommandContext(t.Context(), os.Args[0], "-test.run=^TestForgets$",
		"shrink", schedule, "--workers", "1", "--runs", "60", "--go-test", written, "--package", "whole_test")
	shrink.Env = append(os.Environ(), "WITH_BUG=1")
	if out, err := shrink.CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	source, err := os.ReadFile(written)
	if err != nil {
		t.Fatal(err)
	}
	if text := string(source); strings.Contains(text, "minISR") || strings.Contains(text, `"engine"`) || strings.Contains(text, "pause") {
		t.Errorf("the schedule has more than it needs:\n%s", source)
	}

	if text := string(source); !strings.Contains(text, `"on": "step"`) || !strings.Contains(text, `"neighbours"`) {
		t.Errorf("the schedule has no step, or no rate:\n%s", source)
	}

	// The overlay puts the test into this module for the compiler. It runs in the folder for which it was written.
	overlay, err := json.Marshal(map[string]any{"Replace": map[string]string{"written_test.go": written}})
	if err != nil {
		t.Fatal(err)
	}
	overlayFile, binary := filepath.Join(dir, "overlay.json"), filepath.Join(dir, "written.test")
	write(t, overlayFile, overlay)
	if out, err := exec.CommandContext(t.Context(), "go", "test", "-vet=off", "-ldflags=-s -w", "-overlay", overlayFile, "-c", "-o", binary, ".").CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s\n%s", err, out, source)
	}
	run := exec.CommandContext(t.Context(), binary, "-test.run=^TestExitSeed3$")
	run.Dir, run.Env = dir, append(os.Environ(), "TMPDIR="+dir)
	out, err := run.CombinedOutput()
	for _, want := range []string{"a number came twice", "go test -v -run '^TestExitSeed3$' . -args explain "} {
		if err == nil || !strings.Contains(string(out), want) {
			t.Errorf("the test exits with %v, and does not say %q:\n%s", err, want, out)
		}
	}
}

func write(t *testing.T, path string, text []byte) {
	t.Helper()
	if err := os.WriteFile(path, text, 0o600); err != nil {
		t.Fatal(err)
	}
}

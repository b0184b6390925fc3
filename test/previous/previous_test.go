// Package previous_test checks the promise of docs/reference/packages.md: what follows the user docs of the previous
// release works with today's code. Whether that release's data opens is tested in cmd/adapter.
//
// It does not check the commands and flags that the docs show, nor names that stand in prose without their package.
package previous_test

import (
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/lockstep-log/lockstep/internal/shorttest"
	"github.com/lockstep-log/lockstep/test/simulated"
)

const module = "github.com/lockstep-log/lockstep"

// broken lists the names, keys and files that today's code breaks on purpose, because users gain by it. A problem that
// mentions one of them is accepted if the unreleased section of CHANGELOG.md mentions it, too. A release empties it.
var broken = []string{"StopOnDifference"}

func TestMain(m *testing.M) { simulated.Main(m) }

// TestPreviousRelease builds the examples of the previous release and the programs in its user docs against today's
// code, and runs its schedules and cluster files with today's simulator.
func TestPreviousRelease(t *testing.T) {
	shorttest.OnlyByName(t, "it builds the previous release, which needs the whole git history")
	dir := strings.TrimSpace(output(t, exec.Command("../../scripts/released.sh")))
	release := filepath.Join(dir, "src")
	releasedSim := filepath.Join(dir, "bin", "sim")

	t.Run("programs", func(t *testing.T) {
		p := copyPrograms(t, release)
		report(t, p.newErrors(t)...)
		t.Run("removed names are noticed", p.removedNamesAreNoticed)
	})
	t.Run("simulations", func(t *testing.T) {
		sim := buildSimulator(t)
		t.Run("schedules", func(t *testing.T) { sim.runSchedules(t, release, releasedSim) })
		t.Run("cluster files", func(t *testing.T) { sim.runClusterFiles(t, release) })
	})
}

// report fails the test for each problem that the changelog does not announce.
func report(t *testing.T, problems ...string) {
	t.Helper()
	_, unreleased, _ := strings.Cut(read(t, today(t), "CHANGELOG.md"), "\n## Unreleased\n")
	unreleased, _, _ = strings.Cut(unreleased, "\n## ")
	for _, problem := range problems {
		announced := func(s string) bool { return strings.Contains(problem, s) && strings.Contains(unreleased, s) }
		if !slices.ContainsFunc(broken, announced) {
			t.Error(problem)
		}
	}
}

// today returns the root of the repository.
func today(t *testing.T) string {
	t.Helper()
	root, err := filepath.Abs("../..")
	must(t, err)
	return root
}

func output(t *testing.T, cmd *exec.Cmd) string {
	t.Helper()
	out, err := cmd.Output()
	if exit, ok := errors.AsType[*exec.ExitError](err); ok {
		t.Fatalf("%s: %v: %s%s", cmd, err, out, exit.Stderr)
	}
	must(t, err)
	return string(out)
}

func read(t *testing.T, dir, name string) string {
	t.Helper()
	text, err := os.ReadFile(filepath.Join(dir, name))
	must(t, err)
	return string(text)
}

// write creates a file and its folders, and returns its path.
func write(t *testing.T, dir, name, text string) string {
	t.Helper()
	file := filepath.Join(dir, name)
	must(t, os.MkdirAll(filepath.Dir(file), 0o700))
	must(t, os.WriteFile(file, []byte(text), 0o600))
	return file
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

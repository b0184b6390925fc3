package repo_test

import (
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

// ofTheEngine reports whether a package belongs to the engine, or to the libraries for Raft and for Kafka's protocol.
// The interfaces in engine/env are for all guests.
func ofTheEngine(pkg string) bool {
	return covers(module+"/engine/...", pkg) && pkg != module+"/engine/env" ||
		covers("go.etcd.io/raft/...", pkg) || covers("github.com/twmb/franz-go/...", pkg) ||
		covers(module+"/sim/cluster/...", pkg)
}

// engineImports returns the imports that lead from these packages, directly or through others, into the engine.
func engineImports(t *testing.T, packages ...string) (found []string) {
	t.Helper()
	list := exec.CommandContext(t.Context(), "go", append([]string{"list", "-deps", "-f", `{{.ImportPath}} {{join .Imports " "}}`}, packages...)...)
	var errs strings.Builder
	list.Dir, list.Stderr = repository, &errs
	out, err := list.Output()
	if err != nil {
		t.Fatalf("go list: %v\n%s", err, &errs)
	}
	for line := range strings.Lines(string(out)) {
		names := strings.Fields(line)
		for _, imported := range names[1:] {
			if !ofTheEngine(names[0]) && ofTheEngine(imported) {
				found = append(found, strings.ReplaceAll(names[0]+" imports "+imported, module+"/", ""))
			}
		}
	}
	return found
}

// forTheEngine lists the folders in sim that simulate the engine. All others work for any guest.
var forTheEngine = []string{"cli", "cluster", "explore", "mutants", "requests"}

// TestTheSimulatorWorksWithoutTheEngine checks that a program which simulates its own servers need not compile the
// engine.
func TestTheSimulatorWorksWithoutTheEngine(t *testing.T) {
	folders, err := os.ReadDir(filepath.Join(repository, "sim"))
	if err != nil {
		t.Fatal(err)
	}
	packages := []string{"./sim"}
	for _, folder := range folders {
		if folder.IsDir() && !slices.Contains(forTheEngine, folder.Name()) {
			packages = append(packages, "./sim/"+folder.Name()+"/...")
		}
	}
	for _, found := range engineImports(t, packages...) {
		t.Errorf("a package for any guest depends on the engine: %s", found)
	}
}

func TestATestOfProgramsDoesNotCompileTheEngine(t *testing.T) {
	for _, found := range engineImports(t, "-test", "./simtest/programs", "./files", "./examples/journal", "./examples/register") {
		t.Errorf("a test of programs depends on the engine: %s", found)
	}
}

// TestIndirectImportsOfTheEngineAreFound uses sim/cli, which imports no package of the engine itself.
func TestIndirectImportsOfTheEngineAreFound(t *testing.T) {
	found := engineImports(t, "./sim/cli")
	for _, want := range []string{"internal/buildinfo imports engine/wal", "sim/explore imports sim/cluster"} {
		if !slices.Contains(found, want) {
			t.Errorf("%q is not among %q", want, found)
		}
	}
}

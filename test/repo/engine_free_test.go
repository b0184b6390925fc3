package repo_test

import (
	"os/exec"
	"slices"
	"strings"
	"testing"
)

// engineFree has the packages that work for any guest of the simulator. A program that uses only these must not
// have to compile the engine. They are all in internal/sim, like the world, which is checked with all packages below it.
var engineFree = []string{"bubble", "cli", "explore", "harness", "linux", "native", "page", "perfetto", "runs", "schedule", "story", "timeline", "whole"}

// ofTheEngine reports whether a package belongs to the engine, or to the libraries for Raft and for Kafka's protocol.
// The interfaces in engine/env are for all guests.
func ofTheEngine(pkg string) bool {
	return covers(module+"/engine/...", pkg) && pkg != module+"/engine/env" ||
		covers("go.etcd.io/raft/...", pkg) || covers("github.com/twmb/franz-go/...", pkg) ||
		slices.ContainsFunc([]string{"clients", "judge", "probes"}, func(name string) bool {
			return covers(module+"/internal/sim/"+name+"/...", pkg)
		})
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

func TestWorldAndToolsAreFreeOfTheEngine(t *testing.T) {
	packages := []string{module + "/internal/sim/world/..."}
	for _, name := range engineFree {
		packages = append(packages, "./internal/sim/"+name)
	}
	for _, found := range engineImports(t, packages...) {
		t.Errorf("the world or a tool depends on the engine: %s", found)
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
	for _, want := range []string{"buildinfo imports engine/wal", "internal/sim/enginestory imports go.etcd.io/raft/v3/raftpb"} {
		if !slices.Contains(found, want) {
			t.Errorf("%q is not among %q", want, found)
		}
	}
}

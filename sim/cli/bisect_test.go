package cli_test

import (
	"bytes"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/lockstep-log/lockstep/checker"
	"github.com/lockstep-log/lockstep/internal/shorttest"
	"github.com/lockstep-log/lockstep/sim/cli"
	"github.com/lockstep-log/lockstep/sim/tools/sweep"
)

const bisectSkip = 125

// TestExitCodesForGitBisect checks the exit codes of sim run --bisect: 0 means a good commit, 1 a
// bad commit, and 125 a commit that git bisect must skip.
func TestExitCodesForGitBisect(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	write(t, dir, "good.json", healthy(5).JSON())
	bad := healthy(5)
	bad.HealNs = 1 // no cluster recovers within 1 ns
	write(t, dir, "bad.json", bad.JSON())
	idle := healthy(5)
	idle.Workload.ProducesPerMinute, idle.Workload.FetchesPerMinute, idle.Workload.ListsPerMinute = 0, 0, 0
	write(t, dir, "idle.json", idle.JSON())
	// Three schedules of a later version of sim: one has another format version, one has an unknown
	// field, and one has an unknown fault.
	write(t, dir, "version.json", bytes.Replace(healthy(5).JSON(), []byte(`"version": 1`), []byte(`"version": 2`), 1))
	write(t, dir, "field.json", bytes.Replace(healthy(5).JSON(), []byte(`"nodes"`), []byte(`"flux": 1, "nodes"`), 1))
	write(t, dir, "kind.json", bytes.Replace(healthy(5).JSON(), []byte(`"faults": []`), []byte(`"faults": [{"atNs": 1, "kind": "flux"}]`), 1))
	for args, want := range map[string]int{
		"--schedule good.json":                                cli.Passed,
		"--schedule bad.json":                                 cli.Violated,
		"--schedule bad.json --oracle " + checker.Convergence: cli.Violated,
		"--schedule bad.json --oracle " + checker.LostWrite:   bisectSkip, // another oracle reports the failure
		"--schedule good.json --oracle flux":                  bisectSkip, // an unknown oracle
		"--schedule idle.json":                                bisectSkip,
		"--schedule version.json":                             bisectSkip,
		"--schedule field.json":                               bisectSkip,
		"--schedule kind.json":                                bisectSkip,
		"--schedule none.json":                                bisectSkip,
		"--schedule good.json --flux":                         bisectSkip, // an unknown option
		"--schedule good.json more":                           bisectSkip,
	} {
		if r := run(t, dir, append([]string{"run", "--bisect"}, strings.Fields(args)...)...); r.code != want {
			t.Errorf("sim run --bisect %s: code %d, want %d: %s", args, r.code, want, r.errors)
		}
	}
	if r := run(t, dir, "run", "--schedule", "good.json", "--oracle",
		checker.LostWrite); r.code != sweep.ExitBadInput || !strings.Contains(r.errors, "--oracle") {
		t.Errorf("--oracle without --bisect: code %d: %s", r.code, r.errors)
	}
}

// TestGitBisectFindsTheCommit checks the command line for git bisect in docs/internals/simulation.md. In a git
// history with a commit that adds a bug, git bisect must find this commit. The test runs only with
// LOCKSTEP_LONG=1, because it builds several programs.
func TestGitBisectFindsTheCommit(t *testing.T) {
	shorttest.OnlyLong(t, "it builds several programs")
	t.Parallel()
	root, err := filepath.Abs("../..")
	if err != nil {
		t.Fatal(err)
	}
	repo, outside := t.TempDir(), t.TempDir()
	shell := func(line string) string {
		t.Helper()
		cmd := exec.CommandContext(t.Context(), "sh", "-ec", line)
		cmd.Dir = repo
		cmd.Env = append(os.Environ(), "GIT_CONFIG_GLOBAL=/dev/null", "GIT_CONFIG_SYSTEM=/dev/null", "GOFLAGS="+os.Getenv("GOFLAGS")+" -mod=mod -buildvcs=false", "SIM="+filepath.Join(outside, "sim"),
			"SCHEDULE="+write(t, outside, "small.json", healthy(5).JSON()))
		out, err := cmd.CombinedOutput()
		if err != nil {
			t.Fatalf("%s: %v\n%s", line, err, out)
		}
		return string(out)
	}
	write(t, repo, "go.mod", bisectModule(t, root))
	write(t, repo, "go.sum", read(t, filepath.Join(root, "go.sum")))
	shell(`git init -q && git config user.email nobody@example.com && git config user.name nobody && git add .`)
	for i, change := range []string{"", "", "", "does not compile", "", bug, bug} {
		write(t, repo, "main.go", fmt.Appendf(nil, bisectMain, change, i))
		shell(fmt.Sprintf("git add . && git commit -q -m 'change %d'", i))
	}
	shell(`git bisect start HEAD HEAD~6`)
	said := shell(`git bisect run sh -c 'go build -o "$SIM" . || exit 125; "$SIM" run --bisect --schedule "$SCHEDULE"'`)
	if commit := shell(`git log -1 --format=%s refs/bisect/bad`); commit != "change 5\n" || !strings.Contains(said, "is the first bad commit") || !strings.Contains(said, "syntax error") {
		t.Errorf("git bisect says that it was %q\n%s", commit, said)
	}
}

const (
	bug        = `options.NewWorkload = func(cluster.World) cluster.Workload { panic("the bug") }`
	bisectMain = `package main

import (
	"os"

	"github.com/lockstep-log/lockstep/scenarios"
	"github.com/lockstep-log/lockstep/sim/cli"
	"github.com/lockstep-log/lockstep/sim/cluster"
	"github.com/lockstep-log/lockstep/sim/explore"
)

var options cluster.Options

func init() {
	%s
}

const version = %d

func main() { os.Exit(cli.Main(explore.Registry{Scenarios: scenarios.All(), Options: options})) }
`
)

// bisectModule returns the go.mod of a module that depends on this source tree.
func bisectModule(t *testing.T, root string) []byte {
	t.Helper()
	ours := string(read(t, filepath.Join(root, "go.mod")))
	const name = "github.com/lockstep-log/lockstep"
	theirs := strings.Replace(ours, "module "+name, "module example.com/theirs", 1)
	return fmt.Appendf(nil, "%s\nrequire %s v0.0.0\n\nreplace %s => %s\n", theirs, name, name, root)
}

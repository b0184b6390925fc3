//go:build linux && (amd64 || arm64)

package clusterfile

import (
	"context"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/lockstep-log/lockstep/internal/shorttest"
	"github.com/lockstep-log/lockstep/sim/programs/buildcache"
	"github.com/lockstep-log/lockstep/sim/runs"
	"github.com/lockstep-log/lockstep/sim/schedule"
	"github.com/lockstep-log/lockstep/sim/tools/commands"
	"github.com/lockstep-log/lockstep/sim/tools/sweep"
	"github.com/lockstep-log/lockstep/test/simulated"
)

func tool() *commands.Tool {
	return &commands.Tool{
		Registry: &sweep.Registry{Scenarios: []runs.Scenario{{Name: "none", Schedule: schedule.Defaults}}},
		Clusters: &commands.Clusters{
			Open: Open, OpenCovered: OpenCovered, Inherited: Inherited, Known: KnownFiles, Accepted: Accepted,
		},
	}
}

func TestMain(m *testing.M) {
	if os.Args[len(os.Args)-1] == sweep.WorkerCommand {
		_ = os.Unsetenv("PATH") // a worker must do without the go command
		tool().Run(context.Background(), os.Args[1:], os.Stdin, os.Stdout, os.Stderr)
		return
	}
	commands.Program = "sim"
	simulated.Main(m)
}

// inCopy is inTestData for the expensive tests, which are all but one.
func inCopy(t *testing.T) {
	t.Helper()
	shorttest.Skip(t)
	inTestData(t)
}

// inTestData changes to a folder with the test data, which is a module with a cache of its own.
func inTestData(t *testing.T) {
	t.Helper()
	dir := t.TempDir()
	if err := os.CopyFS(dir, os.DirFS("testdata")); err != nil {
		t.Fatal(err)
	}
	t.Chdir(dir)
	write(t, "go.mod", "module example.com/test\ngo 1.26\n")
	t.Setenv(buildcache.Variable, "cache")
}

// sim runs a command line that must end with the code and print the texts, and returns its output.
func sim(t *testing.T, code int, line string, want ...string) string {
	t.Helper()
	var out strings.Builder
	line, _, _ = strings.Cut(line, "#")
	if got := tool().Run(t.Context(), strings.Fields(line)[1:], strings.NewReader(""), &out, &out); got != code {
		t.Fatalf("%s: exit code %d, want %d\n%s", line, got, code, &out)
	}
	for _, w := range want {
		if !strings.Contains(out.String(), w) {
			t.Errorf("%s does not say %q:\n%s", line, w, &out)
		}
	}
	return out.String()
}

// printed returns the last command with this name in an output.
func printed(t *testing.T, out, name string) string {
	t.Helper()
	all := regexp.MustCompile(`sim `+name+` .*`).FindAllString(out, -1)
	if len(all) == 0 {
		t.Fatalf("no command %s in\n%s", name, out)
	}
	return all[len(all)-1]
}

func saved(t *testing.T, path string) schedule.Schedule {
	t.Helper()
	b, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	s, err := schedule.Parse(b)
	if err != nil {
		t.Fatal(err)
	}
	return s
}

// TestFromASweepToAnExplanation goes on with the commands that each step prints.
func TestFromASweepToAnExplanation(t *testing.T) {
	inCopy(t)
	const sweepAll = "sim sweep forgets.yaml --seeds 1..4 --workers 1 --audit 100% "
	sim(t, sweep.ExitViolated, sweepAll+"--shard 0/2 --report 0.json", "building ./counter",
		"0 of 1 programs came from the cache")
	if out := sim(t, sweep.ExitViolated, sweepAll+"--shard 1/2 --report 1.json",
		"1 of 1 programs came from the cache"); strings.Contains(out, "building") {
		t.Errorf("nothing was built:\n%s", out)
	}
	again := printed(t, sim(t, sweep.ExitViolated, "sim merge 0.json 1.json",
		"4 runs repeated, 0 of them with another hash"), "run")
	again = printed(t, sim(t, sweep.ExitViolated, again+" --trace t.bin"), "run")
	sim(t, sweep.ExitViolated, "sim replay forgets.yaml t.bin", "all equal")
	sim(t, sweep.ExitBadInput, "sim replay t.bin", "add their cluster file")
	sim(t, sweep.ExitBadInput, strings.Replace(again, "forgets.yaml", "", 1), "add their cluster file")
	shrink := printed(t, sim(t, sweep.ExitViolated, "sim explain t.bin forgets.yaml --pivot=false",
		"a number came twice"), "shrink")
	sim(t, sweep.ExitViolated, printed(t, sim(t, sweep.ExitPassed, shrink+" --workers 1 --runs 12"), "run"))
	if small := saved(t, "small.json"); len(small.Faults) > 2 {
		t.Errorf("one crash is enough:\n%s", small.JSON())
	}

	write(t, "forgets.yaml", least+"    args: serve\n    count: 2\nfaults: none\nduration: 1s\nclients:\n  c: {build: ./counter, args: 'ask db-2:80'}")
	sim(t, sweep.ExitBadInput, "sim run forgets.yaml --schedule small.json",
		"strikes counter, which the cluster file no longer has")
	sim(t, sweep.ExitBadInput, again, "it is for 1 servers, but the cluster file has 2")
	sim(t, sweep.ExitBadInput, sweepAll+"--shard 0/2 --report 0.json --resume", "it was made by build")
}

func TestShrinkingKeepsOnlyTheSettingsThatMatter(t *testing.T) {
	inCopy(t)
	write(t, "c.yaml", least+`    args: serve
    count: ${members}
    env: {COLOUR: "${colour}"}
clients:
  c: {build: "./fails", args: "${flags}"}
  d: {build: ./counter, args: "ask db-1:80"}
duration: 1s
settings: {members: [1, 3], colour: [red, blue], flags: ["", "--fail now"]}`)
	write(t, "fails/main.go", "package main\n\nimport \"os\"\n\nfunc main() { os.Exit(len(os.Args) - 1) }\n")
	s := schedule.Draw(1, 1, 1, time.Second, nil)
	write(t, "s.json", string(s.JSON()))
	sim(t, sweep.ExitPassed, "sim run c.yaml --schedule s.json", `members=1, colour=red, flags=""`)
	s.Nodes, s.Settings = 3, map[string]string{"members": "3", "colour": "blue", "flags": "--fail now"}
	write(t, "s.json", string(s.JSON()))
	sim(t, sweep.ExitViolated, "sim run c.yaml --schedule s.json", "db-1, db-2, db-3")
	sim(t, sweep.ExitPassed, "sim shrink c.yaml s.json --workers 1 -o small.json")
	sim(t, sweep.ExitViolated, "sim explain c.yaml small.json --pivot=false",
		`settings: members=1, colour=red, flags="--fail now"`)
	s.Settings["size"] = "1"
	write(t, "s.json", string(s.JSON()))
	sim(t, sweep.ExitBadInput, "sim run c.yaml --schedule s.json", `the cluster file has no setting "size"`)
}

// TestAScheduleLosesTheFieldsOfTheEngine begins with a schedule in the form that older versions wrote.
func TestAScheduleLosesTheFieldsOfTheEngine(t *testing.T) {
	inCopy(t)
	s := schedule.Defaults(1)
	s.Scenario, s.Nodes, s.Replication, s.MinISR, s.DurationNs = schedule.WholeScenario, 1, 1, 1, int64(2*time.Second)
	s.Engine.TurnNs = int64(time.Millisecond)
	s.Faults = []schedule.Fault{{Kind: schedule.Crash, Nodes: []uint64{1}, AtNs: int64(time.Second / 2), ForNs: int64(time.Second / 10)}}
	write(t, "old.json", string(s.JSON()))
	r, release, err := Open(t.Context(), "forgets.yaml", io.Discard)
	if err != nil {
		t.Fatal(err)
	}
	defer release()
	old, err := r.Run(s, sweep.Recording{})
	if err != nil {
		t.Fatal(err)
	}

	sim(t, sweep.ExitViolated, "sim run forgets.yaml --schedule old.json --json --schedule-out new.json",
		old.Hash.String())
	sim(t, sweep.ExitViolated, "sim run forgets.yaml --schedule new.json --json", old.Hash.String())
	sim(t, sweep.ExitPassed, "sim shrink forgets.yaml old.json --workers 1 --runs 20 -o small.json")
	for _, name := range []string{"new.json", "small.json"} {
		got := saved(t, name)
		if got.MinISR != 0 || got.Engine.SegmentBytes != 0 || got.Workload.ValueBytes != 0 {
			t.Errorf("%s:\n%s", name, got.JSON())
		}
	}
}

func TestARaceShrinksToItsPlace(t *testing.T) {
	inCopy(t)
	s := schedule.Draw(1, 1, 1, 2*time.Second, nil)
	s.Scenario, s.HealNs = schedule.WholeScenario, int64(time.Minute)
	write(t, "calm.json", string(s.JSON()))
	sim(t, sweep.ExitPassed, "sim run forgets.yaml --schedule calm.json")
	s.Faults = []schedule.Fault{{Kind: schedule.SlowPlaces, Role: schedule.RoleAll, ForNs: s.DurationNs, SlowPPM: 1_000_000, LatencyNs: int64(30 * time.Millisecond)}}
	r, release, err := Open(t.Context(), "forgets.yaml", io.Discard)
	if err != nil {
		t.Fatal(err)
	}
	defer release()
	for ; ; s.Seed++ { // the delays depend on the seed, and on the release of Go
		out, err := r.Run(s, sweep.Recording{})
		if err != nil || s.Seed > 30 {
			t.Fatalf("no seed shows the race: %v", err)
		}
		if !out.Passed {
			break
		}
	}
	write(t, "slow.json", string(s.JSON()))
	sim(t, sweep.ExitPassed, "sim shrink forgets.yaml slow.json --workers 1 --runs 60 -o small.json")
	source, err := os.ReadFile("counter/main.go")
	if err != nil {
		t.Fatal(err)
	}
	line := 1 + slices.IndexFunc(strings.Split(string(source), "\n"), func(l string) bool { return strings.Contains(l, "whoever is slow") })
	if places := saved(t, "small.json").Faults[0].Places; len(places) != 1 || !strings.Contains(places[0], fmt.Sprint("main.go:", line)) {
		t.Errorf("got %q, want line %d", places, line)
	}
}

func TestAnUpgradeBringsAnotherBuild(t *testing.T) {
	inCopy(t)
	write(t, "c.yaml", least+`    args: serve
    env: {PLACE: "${ip}"}
    files: {/etc/greeting: "hello ${name}", /var/lib/db/: }
    versions: {old: {}, new: {ldflags: -X main.version=2}}
clients:
  c: {build: ./counter, args: "ask db:80"}`)
	s := schedule.Draw(1, 1, 1, 10*time.Second, nil)
	s.Faults = []schedule.Fault{{Kind: schedule.Upgrade, Nodes: []uint64{1}, AtNs: int64(5 * time.Second), Version: "new"}}
	write(t, "s.json", string(s.JSON()))
	sim(t, sweep.ExitPassed, "sim run c.yaml --schedule s.json --verbose", "version none says hello db in 10.0.0.1",
		"version 2 says")
	s.Faults[0].Version = "newer"
	write(t, "s.json", string(s.JSON()))
	sim(t, sweep.ExitBadInput, "sim run c.yaml --schedule s.json", `no version "newer"`)
}

func TestBuildsShareTheCacheAndLeaveRunningClustersAlone(t *testing.T) {
	inCopy(t)
	open := func() string {
		r, release, err := Open(t.Context(), "forgets.yaml", io.Discard)
		if err != nil {
			t.Error(err)
			return ""
		}
		t.Cleanup(release)
		return r.Digest
	}
	other := make(chan string)
	go func() { other <- open() }()
	first := open()
	if second := <-other; second != first {
		t.Errorf("two builds at once have the digests %s and %s", first, second)
	}
	built, _ := filepath.Glob("cache/build-*/" + binaryName)
	binary, err := os.ReadFile(built[0])
	if err != nil || os.Remove(built[0]) != nil {
		t.Fatal(err)
	}
	write(t, built[0], string(binary[:len(binary)/2]))
	if open() != first {
		t.Error("half of a binary was taken from the cache")
	}
	write(t, "counter/more.go", "package main\n\nfunc init() { println() }\n")
	if open() == first {
		t.Error("a new source file has changed nothing")
	}
	if kept, err := os.ReadFile(filepath.Join("cache", "cluster-"+first, buildcache.Digest(binary))); err != nil || buildcache.Digest(kept) != buildcache.Digest(binary) {
		t.Errorf("the binary of the first cluster has changed: %v", err)
	}
}

func TestWhatCannotBeBuilt(t *testing.T) {
	inCopy(t)
	write(t, "library/a.go", "package library\n")
	write(t, "broken/main.go", "package main\n\nfunc main() { missing() }\n")
	for build, want := range map[string]string{
		"./library": "is not a main package", "./broken": "undefined: missing", "example.com/other": "add a version",
	} {
		write(t, "c.yaml", strings.Replace(least, "./counter", build, 1))
		sim(t, sweep.ExitBadInput, "sim run c.yaml --seed 1", "c.yaml:3: ", want)
	}
	sim(t, sweep.ExitBadInput, "sim run missing.yml --seed 1", "no such file")
	sim(t, sweep.ExitBadInput, "sim run a.yaml b.yaml --seed 1", "takes one cluster file")
}

func TestTheOraclesOfWholeProgramsAreKnown(t *testing.T) {
	inCopy(t)
	sim(t, sweep.ExitPassed, "sim list forgets.yaml", "\n  exit ", "\n  always ", "\n  convergence ",
		"\n  linearizability ", "\n  transactions ", "\n  delivery ")
	sim(t, sweep.ExitBadInput, "sim explain forgets.yaml --seed 1 --oracle exits", "unknown oracle")
}

func TestLongStacksAreCutUnlessAllIsWanted(t *testing.T) {
	inCopy(t)
	write(t, "waits/main.go", "package main\n\nimport \"time\"\n\nfunc main() { time.Sleep(time.Hour) }\n")
	write(t, "c.yaml", least+"    args: serve\nclients:\n  c: {build: ./waits, count: 40}\nfaults: none\nduration: 1s\nsettle: 1s")
	for line, flag := range map[string]string{"sim run c.yaml --seed 1": "--verbose", "sim explain c.yaml --seed 1 --pivot=false": "--all"} {
		if out := sim(t, sweep.ExitViolated, line, "goroutines of c-1:", "more lines; "+flag); strings.Contains(out,
			"goroutines of c-40:") {
			t.Errorf("%s prints all stacks", line)
		}
		sim(t, sweep.ExitViolated, line+" "+flag, "goroutines of c-40:")
	}
}

func TestSourcesHaveTheFolderAndTheModule(t *testing.T) {
	inCopy(t)
	got, err := Sources(t.Context(), "forgets.yaml")
	for i := range got {
		got[i] = filepath.Base(got[i])
	}
	if err != nil || strings.Join(got, " ") != "counter forgets.yaml go.mod" {
		t.Errorf("got %q, %v", got, err)
	}
}

func TestASweepListsTheExitsOfServers(t *testing.T) {
	inCopy(t)
	if err := os.Mkdir("once", 0o755); err != nil {
		t.Fatal(err)
	}
	write(t, "once/main.go", `package main

import ("os"; "time")

func main() {
	if f, err := os.OpenFile("/began", os.O_CREATE|os.O_EXCL, 0o600); err == nil {
		f.Sync()
		println("not ready at", time.Now().UnixNano())
		os.Exit(1)
	}
	time.Sleep(time.Hour)
}`)
	write(t, "once.yaml", "servers:\n  db: {build: ./once, count: 2}\nfaults: none\nduration: 2s\n")
	out := sim(t, sweep.ExitNothingProven, "sim sweep once.yaml --seeds 3..4 --workers 1",
		"in 2 of 2 runs, first with seed 3   db# exits with code #: not ready at #\n")
	if strings.Contains(out, "Probes") {
		t.Errorf("the exits are listed as probes, too:\n%s", out)
	}
}

func TestCommandsPrintWarnings(t *testing.T) {
	inCopy(t)
	write(t, "c.yaml", least+"    files: {/etc/db.conf: ./db.conf}")
	var out, errs strings.Builder
	code := tool().Run(t.Context(), []string{"list", "c.yaml"}, strings.NewReader(""), &out, &errs)
	if code != sweep.ExitPassed || !strings.Contains(errs.String(), "c.yaml:4: warning: ") ||
		strings.Contains(out.String(), "warning") {
		t.Errorf("exit code %d\n%s\n%s", code, &out, &errs)
	}
}

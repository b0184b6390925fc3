//go:build linux && (amd64 || arm64)

package clusterfile

import (
	"encoding/xml"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/lockstep-log/lockstep/internal/shorttest"
	"github.com/lockstep-log/lockstep/sim/tools/sweep"
)

// inPlanted changes to a module with the server of testdata/planted, and returns the text of its cluster file.
func inPlanted(t *testing.T) string {
	t.Helper()
	expect, err := filepath.Abs("../../../simtest/expect")
	if err != nil {
		t.Fatal(err)
	}
	inCopy(t)
	t.Chdir("planted")
	const module = "github.com/lockstep-log/lockstep/simtest/expect"
	write(t, "go.mod", fmt.Sprintf("module example.com/planted\ngo 1.26\nrequire %s v0.0.0\nreplace %[1]s => %q\n", module, expect))
	text := strings.Replace(content(t, "cluster.yaml"), "LENGTHS", strings.Repeat("8, ", 199)+"100", 1)
	write(t, "cluster.yaml", text)
	return text
}

// aroundTheRarest returns a range of n seeds, of which at least one has the bug that fails one run in 200.
func aroundTheRarest(t *testing.T, n uint64) string {
	t.Helper()
	r, release, err := Open(t.Context(), "cluster.yaml", io.Discard)
	if err != nil {
		t.Fatal(err)
	}
	defer release()
	seed := n
	for r.Scenarios[0].Schedule(seed).Settings["length"] != "100" {
		seed++
	}
	return fmt.Sprintf("%d..%d", seed-n+1, seed)
}

// plantedBug returns the bug of testdata/planted that a cause stands for.
func plantedBug(c *sweep.Cause) string {
	for _, bug := range []string{"echo", "color", "countStop", "countError", "countCut"} {
		if strings.Contains(c.Message, bug) {
			return bug
		}
	}
	switch {
	case !strings.Contains(c.Message, "a saved note stays") || c.Effort < sweep.Isolated:
		return "unknown: " + c.Message
	case c.Needs.Settings["batch"] == "on":
		return "batch"
	case slices.Contains(c.Needs.Faults, "power-loss") && slices.Contains(c.Needs.Files, "data/archive"):
		return "archive"
	}
	return "unknown: " + c.Needs.String()
}

// isRestOf reports whether a cause is not isolated, and has only runs that an earlier report has isolated as the given bug.
// Such a cause remains if the pattern of another bug also matches the runs that were shrunk.
func isRestOf(earlier *sweep.Report, bug string, c *sweep.Cause) bool {
	var runs []sweep.Job
	for i := range earlier.Causes {
		if e := &earlier.Causes[i]; plantedBug(e) == bug && e.Signature == c.Signature {
			runs = append(runs, e.Runs...)
		}
	}
	return c.Effort < sweep.Isolated && !slices.ContainsFunc(c.Runs, func(j sweep.Job) bool { return !slices.Contains(runs, j) })
}

// lastCauses returns the numbers of the last sweep's causes, by their bugs.
func lastCauses(t *testing.T) (report *sweep.Report, numbers map[string][]string) {
	t.Helper()
	report, err := sweep.ParseReport([]byte(content(t, "out/artefacts/"+sweep.LastSweep)))
	if err != nil {
		t.Fatal(err)
	}
	numbers = map[string][]string{}
	for i := range report.Causes {
		bug := plantedBug(&report.Causes[i])
		numbers[bug] = append(numbers[bug], fmt.Sprint(i+1))
	}
	return report, numbers
}

func TestSixBugsAreSixCauses(t *testing.T) {
	cluster := inPlanted(t)
	bugs := []string{"echo", "color", "countStop", "countError", "batch", "archive"}
	seeds := shorttest.ChooseLong(aroundTheRarest(t, 80), "1..1500")
	const share = " --shrink 99%" // so much that shrinking ends because it is done, however fast the machine is
	sweepAll := "sim sweep cluster.yaml --workers 1 --keep 0 --seeds " + seeds
	out := sim(t, sweep.ExitViolated, sweepAll+share+" --report first.json --markdown causes.md --junit causes.xml",
		"the rarest first")
	first, numbers := lastCauses(t)
	if n := len(first.Causes); n > 8 || len(numbers) != len(bugs) || slices.ContainsFunc(bugs, func(bug string) bool { return numbers[bug] == nil }) {
		t.Fatalf("%d causes, for the bugs %v:\n%s", n, numbers, out)
	}
	if numbers["echo"][0] != "1" || strings.Count(out, "\n") > 120 {
		t.Errorf("the rarest cause is not the first, or the output is long:\n%s", out)
	}
	hasCausesEverywhere(t, first, out)

	// The report is judged again without any run, so each bug can be the sixth.
	name := func(sixth string) {
		t.Helper()
		_ = os.Remove("cluster.known.yaml")
		sim(t, sweep.ExitViolated, "sim report cluster.yaml first.json")
		for _, bug := range bugs {
			if bug != sixth {
				sim(t, sweep.ExitPassed,
					"sim known cluster.yaml --reason planted --name "+bug+" "+strings.Join(numbers[bug], " "))
			}
		}
	}
	failsOnlyFor := func(bug, command string) {
		t.Helper()
		out := sim(t, sweep.ExitViolated, command)
		last, left := lastCauses(t)
		other := func(c sweep.Cause) bool { return plantedBug(&c) != bug && !isRestOf(first, bug, &c) }
		if len(left) == 0 || slices.ContainsFunc(last.Causes, other) {
			t.Errorf("%s has the causes %v, and should only have %s:\n%s", command, left, bug, out)
		}
	}
	for _, sixth := range bugs {
		name(sixth)
		failsOnlyFor(sixth, "sim report cluster.yaml first.json")
	}
	name("echo")
	again := shorttest.ChooseLong(strings.Replace(sweepAll, seeds, aroundTheRarest(t, 15), 1), sweepAll)
	failsOnlyFor("echo", again+" --shrink 0%")

	sim(t, sweep.ExitPassed, "sim known cluster.yaml 1 --link https://example.com/1", "not true: an echo is complete")
	sim(t, sweep.ExitPassed, again, "0 failed", "with known failures", "PASS")
	run := fmt.Sprint("sim run cluster.yaml --seed ", first.Causes[0].Runs[0].Seed)
	sim(t, sweep.ExitPassed, run, "with known failures: ", "an-echo-is-complete, at ")
	sim(t, sweep.ExitViolated, run+" --known off")

	write(t, "cluster.yaml", strings.Replace(cluster, "cache=", "seventh cache=", 1))
	out = sim(t, sweep.ExitViolated, sweepAll+" --max-failures 3")
	if _, left := lastCauses(t); left["countCut"] == nil {
		t.Errorf("the seventh bug is no cause:\n%s", out)
	}
}

// hasCausesEverywhere checks the files of a sweep, and that the schedule of each cause fails for it.
func hasCausesEverywhere(t *testing.T, r *sweep.Report, out string) {
	t.Helper()
	var junit struct {
		Failures []string `xml:"testsuite>testcase>failure"`
	}
	if err := xml.Unmarshal([]byte(content(t, "causes.xml")), &junit); err != nil {
		t.Fatal(err)
	}
	page, markdown := content(t, "out/artefacts/"+sweep.CausesPage), content(t, "causes.md")
	for _, c := range r.Causes {
		story := strings.TrimSpace(c.Story)
		promise, _, _ := strings.Cut(story, "\n")
		if !strings.Contains(story, "What led there") || !strings.Contains(markdown, story) || !strings.Contains(strings.Join(junit.Failures, ""), story) ||
			!strings.Contains(page, fmt.Sprintf(`id="cause-%d"`, c.Number)) || !strings.Contains(out, promise) || !strings.Contains(out, c.Path) {
			t.Errorf("the story of cause %d is missing somewhere:\n%s", c.Number, story)
		}
		sim(t, sweep.ExitViolated, "sim run cluster.yaml --schedule "+c.Path, promise)
	}
	rows := strings.Count(markdown, "| batch=")
	if rows != len(r.FailedRuns) || strings.Count(page, "<td>batch=") != rows {
		t.Errorf("the table has %d of %d failed runs", rows, len(r.FailedRuns))
	}
}

// TestShardsMergeTheirCauses goes through the nightly job of the manual.
func TestShardsMergeTheirCauses(t *testing.T) {
	cluster := inPlanted(t)
	write(t, "cluster.yaml", strings.Replace(cluster, "[crash, power-loss, stop, pause, fail-sync, reset]", "[fail-sync]", 1))
	const sweepAll = "sim sweep cluster.yaml --workers 1 --keep 0 --seeds 1..16 --resume "
	sim(t, sweep.ExitViolated, sweepAll+"--shard 0/2 --report 0.json --artefacts zero")
	sim(t, sweep.ExitViolated, sweepAll+"--shard 1/2 --report 1.json --artefacts one")
	sim(t, sweep.ExitViolated, "sim merge cluster.yaml 0.json 1.json --shards 2")
	merged, numbers := lastCauses(t)
	if len(numbers["color"]) != 1 || len(numbers["countError"]) != 1 {
		t.Fatalf("the causes are %v", numbers)
	}
	for _, c := range merged.Causes {
		if plantedBug(&c) == "color" && !(slices.ContainsFunc(c.Runs, func(j sweep.Job) bool { return j.Seed%2 == 0 }) &&
			slices.ContainsFunc(c.Runs, func(j sweep.Job) bool { return j.Seed%2 == 1 })) {
			t.Errorf("a cause has the runs of one shard only: %v", c.Runs)
		}
	}
	sim(t, sweep.ExitBadInput, "sim known cluster.yaml 99 --reason x", "there is no cause")
	sim(t, sweep.ExitBadInput, "sim known cluster.yaml 1", "needs --link or --reason")
	sim(t, sweep.ExitPassed, "sim known cluster.yaml all --reason x")
	sim(t, sweep.ExitPassed, "sim known cluster.yaml 1 --reason x", "already known")
	sim(t, sweep.ExitPassed, "sim merge cluster.yaml 0.json 1.json --shards 2 -o merged.json", "16 of 16: 16 passed")
	sim(t, sweep.ExitViolated, "sim merge 0.json 1.json")
	sim(t, sweep.ExitViolated, "sim report merged.json --known off", fmt.Sprintf("failed=%d of 16", merged.Failed))
	sim(t, sweep.ExitPassed, sweepAll+"--shard 0/2 --report 0.json", "8 of 8: 8 passed")
	if err := os.Remove("cluster.known.yaml"); err != nil {
		t.Fatal(err)
	}
	sim(t, sweep.ExitViolated, "sim merge cluster.yaml merged.json", fmt.Sprintf("failed=%d of 16", merged.Failed))

	write(t, "cluster.known.yaml", "- {name: wide, reason: x, message: {regexp: .}}\n- {name: gone, reason: x, promise: never}")
	sim(t, sweep.ExitNothingProven, "sim merge cluster.yaml 0.json 1.json", "accept: [wide-known-failures]",
		"causes, as in whole ", "matching no run of this sweep: gone")
}

// TestAKnownFailureHidesNothing has a client that breaks one promise in two ways, after a dozen other promises.
func TestAKnownFailureHidesNothing(t *testing.T) {
	inPlanted(t)
	write(t, "many/main.go", `package main

import ("fmt"; "os"; "time"; "github.com/lockstep-log/lockstep/simtest/expect")

var _ = expect.Sometimes("it never holds")

func main() {
	for i := range 30 {
		expect.Always(false, fmt.Sprint("promise ", i), "in the usual way")
	}
	time.Sleep(5 * time.Second)
	expect.Always(len(os.Args) == 1, "promise 0", "in another way")
}`)
	const file = "servers: {db: {build: ./server}}\nfaults: none\nduration: 1s\nclients: {c: {build: ./many, args: %q}}"
	write(t, "c.known.yaml", "- {name: usual, reason: x, promise: 'not true: promise *', message: in the usual way}")
	write(t, "c.yaml", fmt.Sprintf(file, "again"))
	sim(t, sweep.ExitViolated, "sim run c.yaml --seed 1", "in another way", "usual, at ")
	sim(t, sweep.ExitViolated, "sim sweep c.yaml --seeds 1..1 --workers 1 --shrink 0% --known off --report before.json")
	sim(t, sweep.ExitViolated, "sim report c.yaml before.json", "in another way")
	write(t, "c.yaml", fmt.Sprintf(file, ""))
	sim(t, sweep.ExitNothingProven, "sim sweep c.yaml --seeds 1..2 --workers 1", "2 of them with known failures",
		"it never holds")
}

//go:build linux && (amd64 || arm64)

package binaries

import (
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/lockstep-log/lockstep/internal/shorttest"
	"github.com/lockstep-log/lockstep/sim/runs"
	"github.com/lockstep-log/lockstep/sim/schedule"
)

const processCases = "./testdata/process"

func wantFailure(t *testing.T, r *runs.Result, oracle string, parts ...string) {
	t.Helper()
	if r.Passed {
		t.Fatal("the run has passed")
	}
	v := r.Violations[0]
	for _, part := range parts {
		if v.Oracle != oracle || !strings.Contains(v.Message+v.Details, part) {
			t.Errorf("want %s with %q, got %+v", oracle, part, v)
		}
	}
}

func TestEndsThatFailARun(t *testing.T) {
	is := func(what string) Program { return program(t, processCases, what) }
	run := func(c *Cluster) *runs.Result { return simulate(t, c, 1, time.Second) }
	wantFailure(t, run(cluster(is("wait"), is("exit"))), "exit", "client-1 exits with code 3: no more luck")
	wantFailure(t, run(cluster(is("exit"))), "exit", "server exits again and again", "no more luck")
	wantFailure(t, run(cluster(is("panic"))), "crash", "server has crashed: panic: runtime error: invalid memory", "process/main.go:")
	wantFailure(t, run(cluster(is("abort"))), "crash", "SIGABRT")
	wantFailure(t, run(cluster(is("wait"), is("wait"))), "convergence", "client-1 has not ended", "process/main.go:")
	wantFailure(t, run(cluster(is("wait"), is("memory"))), "exit", "fatal error: ", "main.memory")
}

func TestAHangIsNamedWithItsStack(t *testing.T) {
	shorttest.OnlyLong(t, "it takes ten seconds of processor time")
	c := cluster(program(t, processCases, "wait"), program(t, processCases, "hang"))
	wantFailure(t, simulate(t, c, 1, time.Second), "hang", "client-1 hangs", "main.hang")
}

func TestLoopsThatSpinComeToAnEnd(t *testing.T) {
	if got := runProgram(t, processCases, "spin"); got != strings.Repeat("over\n", 4) {
		t.Error(got)
	}
}

func TestRunsRepeat(t *testing.T) {
	c := cluster(program(t, processCases, "wait"), program(t, processCases, "chance"))
	before := ""
	for seed := range uint64(3) {
		a, b := simulate(t, c, seed, time.Second), simulate(t, c, seed, time.Second)
		text := printed(a, "client-1")
		if !a.Passed || a.Hash != b.Hash || text != printed(b, "client-1") || text == before || strings.Count(text, " 1 1 1\n") != 20 {
			t.Fatalf("seed %d: %+v\n%s\n%s", seed, a.Violations, text, printed(b, "client-1"))
		}
		before = text
	}
}

func TestWhatIsNotOfferedIsRefusedOnce(t *testing.T) {
	got := runProgram(t, processCases, "refused")
	for want, times := range map[string]int{
		"function not implemented\n": 3, "the caller is main.refused at ": 2, "refuses starting the program /bin/true": 1,
		"in assembly; the caller is golang.org/x/sys/unix.RawSyscallNoError": 1, "\n-38\n": 1, "(setgid); the caller": 1,
	} {
		if strings.Count(got, want) != times {
			t.Errorf("want %q %d times in:\n%s", want, times, got)
		}
	}
}

func TestStopsAndUpgrades(t *testing.T) {
	old, upgraded := program(t, processCases, "stop"), program(t, processCases, "wait", "new")
	old.Version, upgraded.Version = "old", "new"
	c := &Cluster{Servers: []Machine{{Name: "server", Versions: []Program{old, upgraded}}}}
	at := func(seconds int64, version string) schedule.Fault {
		return schedule.Fault{Kind: schedule.Upgrade, AtNs: seconds * 1e9, ForNs: 1e9, Nodes: []uint64{1}, Version: version}
	}
	r := simulate(t, c, 1, 20*time.Second, at(1, "new"), at(6, "old"), at(10, "new"))
	if got := printed(r, "server"); !r.Passed || got != strings.Repeat("stopped cleanly\nbegan [new]\n", 2) {
		t.Errorf("%+v\n%s", r.Violations, got)
	}
	if len(r.Probes) > 0 {
		t.Errorf("a server that was told to stop has not ended by itself: %v", r.Probes)
	}
}

func TestSlowPlaces(t *testing.T) {
	c := cluster(program(t, processCases, "update"))
	run := func(ppm uint64, places ...string) *runs.Result {
		return simulate(t, c, 1, 5*time.Second, schedule.Fault{
			Kind: schedule.SlowPlaces, ForNs: 5e9, Nodes: []uint64{1}, LatencyNs: 30e6, SlowPPM: ppm, Places: places,
		})
	}
	all := run(1_000_000)
	wantFailure(t, all, "crash", "an update is lost")
	if listed := run(0, all.SlowPlaces...); listed.Hash != all.Hash {
		t.Errorf("the run differs with the list %q", all.SlowPlaces)
	}
	source, err := os.ReadFile(processCases + "/main.go")
	if err != nil {
		t.Fatal(err)
	}
	before, _, _ := strings.Cut(string(source), "the place that matters")
	line := fmt.Sprint("process/main.go:", 1+strings.Count(before, "\n"))
	matter := slices.DeleteFunc(slices.Clone(all.SlowPlaces), func(place string) bool { return run(0, place).Passed })
	if len(all.SlowPlaces) < 3 || len(matter) != 1 || !strings.HasSuffix(matter[0], line) {
		t.Errorf("of %q, %q matter; want only %s", all.SlowPlaces, matter, line)
	}
}

func TestOperationsThatDoNotWaitTakeTime(t *testing.T) {
	if got := runProgram(t, processCases, "poll"); got != "1 3 1\n" {
		t.Error(got)
	}
}

func TestOperationsThatDoNotWaitAreSlowPlaces(t *testing.T) {
	r := simulate(t, cluster(program(t, processCases, "atomics")), 1, 2*time.Second, schedule.Fault{
		Kind: schedule.SlowPlaces, ForNs: 2e9, Nodes: []uint64{1}, LatencyNs: 1e6, SlowPPM: 1_000_000,
	})
	source, err := os.ReadFile(processCases + "/atomics.go")
	if err != nil {
		t.Fatal(err)
	}
	places, operations := strings.Join(r.SlowPlaces, " ")+" ", 0
	for i, line := range strings.Split(string(source), "\n") {
		if strings.HasPrefix(line, "\t\tfunc() {") {
			operations++
			if !strings.Contains(places, fmt.Sprintf("/atomics.go:%d ", i+1)) {
				t.Errorf("this line is no slow place: %s", line)
			}
		}
	}
	if got := printed(r, "server"); got != fmt.Sprintln(operations) {
		t.Errorf("the test has found %d operations, but the program has %s", operations, got)
	}
}

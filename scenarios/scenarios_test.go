package scenarios

import (
	"bytes"
	"cmp"
	"errors"
	"flag"
	"fmt"
	"os"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/lockstep-log/lockstep/internal/shorttest"
	"github.com/lockstep-log/lockstep/sim/cluster"
	"github.com/lockstep-log/lockstep/sim/schedule"
)

var update = flag.Bool("update", false, "write the hashes to golden.txt")

// firstRuns caches the results of firstResults by the name of the scenario.
var firstRuns = map[string][]*cluster.Result{}

// firstResults returns the results of the first seeds of a scenario. Each seed runs only once, even
// if several tests need its result.
func firstResults(t *testing.T, sc Scenario, seeds int) []*cluster.Result {
	t.Helper()
	for seed := len(firstRuns[sc.Name]) + 1; seed <= seeds; seed++ {
		r, err := Run(sc, sc.Schedule(uint64(seed)), cluster.Options{})
		if err != nil {
			t.Fatal(err)
		}
		firstRuns[sc.Name] = append(firstRuns[sc.Name], r)
	}
	return firstRuns[sc.Name][:seeds]
}

func TestEveryScenarioPasses(t *testing.T) {
	for _, sc := range All() {
		t.Run(sc.Name, func(t *testing.T) {
			leastPercent := 60
			if sc.Name == journalDrill.name { // its clients send more than the journals can take, and give up soon
				leastPercent = 5
			}
			for i, r := range firstResults(t, sc, 1) {
				for _, v := range r.Violations {
					t.Errorf("seed %d, at %v: %v", i+1, time.Duration(v.AtNs), v)
				}
				if total := r.Ops.OK + r.Ops.Failed + r.Ops.Unknown; r.Unrecoverable == "" && r.Ops.OK*100 < total*leastPercent {
					t.Errorf("seed %d: only %d of %d operations succeeded", i+1, r.Ops.OK, total)
				}
			}
		})
	}
}

// TestGoldenHashes compares the trace hash of each scenario's first seed with the one in
// golden.txt. If it fails, a change has altered what the simulated cluster does. If that is
// intended, run the test with -update to write the new hashes.
func TestGoldenHashes(t *testing.T) {
	const file = "testdata/golden.txt"
	var got bytes.Buffer
	for _, sc := range All() {
		fmt.Fprintf(&got, "%s 1 %016x\n", sc.Name, firstResults(t, sc, 1)[0].Hash)
	}
	if *update {
		if err := os.MkdirAll("testdata", 0o755); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(file, got.Bytes(), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	want, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	if got.String() != string(want) {
		t.Errorf("%s differs; run with -update if that is meant:\n%s", file, changedHashes(string(want), got.String()))
	}
}

// changedHashes describes how two different versions of golden.txt differ, with one line for each scenario.
func changedHashes(before, now string) string {
	old := hashesByScenario(before)
	var lines []string
	for name, hash := range hashesByScenario(now) {
		if was, ok := old[name]; !ok {
			lines = append(lines, fmt.Sprintf("%s: is new, with %s", name, hash))
		} else if was != hash {
			lines = append(lines, fmt.Sprintf("%s: was %s, is %s", name, was, hash))
		}
		delete(old, name)
	}
	for name := range old {
		lines = append(lines, name+": is no scenario any more")
	}
	slices.Sort(lines)
	return cmp.Or(strings.Join(lines, "\n"), "the hashes are the same, but the order or the form of the lines is not")
}

func hashesByScenario(golden string) map[string]string {
	hashes := map[string]string{}
	for line := range strings.Lines(golden) {
		if words := strings.Fields(line); len(words) > 0 {
			hashes[words[0]] = words[len(words)-1]
		}
	}
	return hashes
}

func TestOnlyChangedHashesAreNamed(t *testing.T) {
	const before = "a 1 0a\nb 1 0b\n"
	for now, want := range map[string]string{
		"a 1 0a\nb 1 ff\n":         "b: was 0b, is ff",
		"a 1 0a\nc 1 0c\nb 1 0b\n": "c: is new, with 0c",
		"b 1 ff\n":                 "a: is no scenario any more\nb: was 0b, is ff",
		"b 1 0b\na 1 0a\n":         "the hashes are the same, but the order or the form of the lines is not",
	} {
		if got := changedHashes(before, now); got != want {
			t.Errorf("%q: got %q, want %q", now, got, want)
		}
	}
}

func TestSchedulesDependOnTheSeedAlone(t *testing.T) {
	seeds := shorttest.ChooseLong(3, 30)
	for _, sc := range All() {
		seen := map[string]bool{}
		for seed := range uint64(seeds) {
			s := sc.Schedule(seed)
			if !reflect.DeepEqual(s, sc.Schedule(seed)) {
				t.Fatalf("%s: seed %d gives two schedules", sc.Name, seed)
			}
			if s.Scenario != sc.Name || s.Seed != seed && !isPoint(sc) {
				t.Errorf("%s: the schedule of seed %d says %s, seed %d", sc.Name, seed, s.Scenario, s.Seed)
			}
			read, err := cluster.ParseSchedule(s.JSON())
			if err != nil {
				t.Fatalf("%s: seed %d: %v", sc.Name, seed, err)
			}
			if !reflect.DeepEqual(read, s) {
				t.Fatalf("%s: seed %d: the schedule changes when it is written and read", sc.Name, seed)
			}
			seen[string(s.JSON())] = true
		}
		if len(seen) != seeds && !isPoint(sc) {
			t.Errorf("%s: %d seeds give %d schedules", sc.Name, seeds, len(seen))
		}
	}
}

// TestEveryKindOfFaultIsDrawn checks that each kind of fault that can strike the engine's nodes occurs in a
// scenario.
func TestEveryKindOfFaultIsDrawn(t *testing.T) {
	drawn := map[string]bool{}
	for _, scenario := range All() {
		for seed := range uint64(100) {
			for _, f := range scenario.Schedule(seed).Faults {
				drawn[f.Kind] = true
			}
		}
	}
	drawn[cluster.Suspend] = drawn[cluster.Pause] && drawn[cluster.Freeze] // suspended-leader has these two at the same time
	for _, k := range schedule.Kinds() {
		if k.ForNodes() && !drawn[k.Name] {
			t.Errorf("no scenario has the fault %s: add a family to rareFamilies in families_rare.go", k.Name)
		}
	}
}

// TestEveryFieldIsDrawn checks that no number in a schedule is the same in all runs of mixed. What never changes
// hides the bugs that show only with other values.
func TestEveryFieldIsDrawn(t *testing.T) {
	constants := map[string]string{
		"Version": "of the format", "HealNs": "how long a cluster may take to recover",
		"Workload.QuietTopic": "its oracle needs disks and links that are fast enough, as in busy-partitions",
		"Network.SplitPPM":    "only for programs", "Network.JoinPPM": "only for programs",
		"Locks.SlowPPM": "only for programs", "Locks.DelayNs": "only for programs", "MachineClocks": "only for simtest.Replicated",
		"Programs": "only for programs", "Date": "only for programs", "SyncedNs": "only for programs", "Shrunk": "only shrinking sets it",
		"ClientSeed": "only for programs", "Operator": "it needs oracles of its own, as in drill-operator",
	}
	keys := map[string][]string{}
	for _, l := range schedule.Limits() {
		keys["Limits"] = append(keys["Limits"], l.Name)
	}
	for _, s := range schedule.TopicSettings() {
		keys["TopicSettings"] = append(keys["TopicSettings"], s.Name)
	}
	values := map[string]map[string]bool{}
	var note func(path string, v reflect.Value)
	note = func(path string, v reflect.Value) {
		for i := range v.NumField() {
			name, f := path+v.Type().Field(i).Name, v.Field(i)
			switch f.Kind() {
			case reflect.Struct:
				if name != "Failure" { // it describes a saved run, and has no effect on it
					note(name+".", f)
				}
			case reflect.Slice: // the faults, see TestEveryKindOfFaultIsDrawn
			case reflect.Map:
				for _, key := range keys[name] {
					add(values, name+"."+key, fmt.Sprint(f.MapIndex(reflect.ValueOf(key))))
				}
			default:
				add(values, name, fmt.Sprint(f.Interface()))
			}
		}
	}
	for seed := range uint64(2000) {
		note("", reflect.ValueOf(mixed().Schedule(seed)))
	}
	for name, seen := range values {
		if (len(seen) < 2) != (constants[name] != "" || name == "Scenario") {
			t.Errorf("Schedule.%s has %d values in 2,000 seeds; why there should be one: %q", name, len(seen), constants[name])
		}
	}
}

func add(values map[string]map[string]bool, name, value string) {
	if values[name] == nil {
		values[name] = map[string]bool{}
	}
	values[name][value] = true
}

// TestMixedDrawsEverything checks that the schedules of the scenario "mixed" vary enough: each of
// the listed faults, triggers, roles and sizes must occur in several of the seeds.
func TestMixedDrawsEverything(t *testing.T) {
	seen := map[string]int{}
	const seeds = 600
	for seed := range uint64(seeds) {
		s := mixed().Schedule(seed)
		seen[fmt.Sprintf("%d nodes", s.Nodes)]++
		seen[fmt.Sprintf("min ISR %d of %d", s.MinISR, s.Replication)]++
		crash, partition := false, false
		for _, f := range s.Faults {
			seen[f.Kind]++
			seen["on "+f.On]++
			seen["role "+f.Role]++
			crash = crash || f.Kind == cluster.Crash
			partition = partition || f.Kind == cluster.Partition
		}
		if !crash || !partition {
			seen["without a crash or a partition"]++
		}
	}
	for _, want := range []string{
		cluster.Crash, cluster.PowerLoss, cluster.Stop, cluster.Pause, cluster.Partition, cluster.OneWay, cluster.ClientCut,
		cluster.Degrade, cluster.SlowDisk, cluster.FailSync, cluster.WallJump,
		"on write", "on start", "role leader", "role follower", "role all", "3 nodes", "5 nodes",
		"min ISR 1 of 3", "min ISR 2 of 3", "min ISR 3 of 3", "min ISR 4 of 5",
	} {
		if seen[want] < 5 {
			t.Errorf("%q comes up %d times in %d seeds", want, seen[want], seeds)
		}
	}
	if n := seen["without a crash or a partition"]; n > seeds/2 {
		t.Errorf("%d of %d seeds lack a crash or a partition", n, seeds)
	}
}

func TestLookup(t *testing.T) {
	if sc, err := Lookup(""); err != nil || sc.Name != "mixed" {
		t.Errorf("the default is %q, %v", sc.Name, err)
	}
	for _, sc := range All() {
		if got, err := Lookup(sc.Name); err != nil || got.Name != sc.Name {
			t.Errorf("%s: %q, %v", sc.Name, got.Name, err)
		}
	}
	if _, err := Lookup("nonsense"); !errors.Is(err, ErrUnknown) || !strings.Contains(err.Error(), "leader-election") {
		t.Errorf("an unknown scenario gives %v", err)
	}
}

// TestChecksFailWithoutFaults runs each scenario's check on a run without the scenario's faults.
// The check must fail. Otherwise it would not show whether the faults had any effect.
func TestChecksFailWithoutFaults(t *testing.T) {
	shorttest.Skip(t)
	for _, sc := range All() {
		if sc.Check == nil {
			continue
		}
		t.Run(sc.Name, func(t *testing.T) {
			s := sc.Schedule(1)
			s.Faults, s.DurationNs = nil, int64(2*time.Second)
			s.Workload.Clients, s.Workload.ProducesPerMinute = 1, 60
			s.Engine.IdleNs = 0 // otherwise idle groups quiesce, and some checks pass without any fault
			r, err := Run(sc, s, cluster.Options{})
			if err != nil {
				t.Fatal(err)
			}
			if r.Passed || r.History == nil {
				t.Fatalf("passed %v with nothing done to the cluster", r.Passed)
			}
			if len(sc.Check(r)) == 0 {
				t.Errorf("the check finds nothing, and the run fails for another reason: %v", r.Violations)
			}
		})
	}
}

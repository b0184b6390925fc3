package commands_test

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/lockstep-log/lockstep/checker"
	"github.com/lockstep-log/lockstep/sim"
	"github.com/lockstep-log/lockstep/sim/runs"
	"github.com/lockstep-log/lockstep/sim/schedule"
	"github.com/lockstep-log/lockstep/sim/timeline"
	"github.com/lockstep-log/lockstep/sim/tools/commands"
	"github.com/lockstep-log/lockstep/sim/tools/sweep"
)

const second = int64(time.Second)

// counter is a guest of which the tools know nothing. Once a second, a client asks machine 1 for the next number. The
// machine forgets its number when it crashes.
func counter(s schedule.Schedule, o runs.Options) (*runs.Result, error) {
	if len(s.Settings) > 0 {
		return nil, fmt.Errorf("unknown settings: %v", s.Settings)
	}
	r := &runs.Result{Seed: s.Seed, Scenario: s.Scenario, Passed: true, VirtualNs: s.DurationNs, Faults: map[string]int{}, Probes: map[string]uint64{}}
	var number, highest int64
	for now := second; now <= s.DurationNs; now += second {
		for _, f := range s.Faults {
			if f.AtNs < now-second || f.AtNs >= now || o.LiftNs != 0 && f.AtNs >= o.LiftNs {
				continue
			}
			r.Faults[f.Kind]++
			r.Strikes = append(r.Strikes, &runs.Strike{Kind: f.Kind, Text: fmt.Sprint(f.Kind, " of ", f.Nodes), Nodes: f.Nodes, AtNs: f.AtNs})
			if f.Kind == schedule.Crash {
				number, r.Probes["counter/restart"] = 0, 1
				r.Timeline = append(r.Timeline, timeline.Mark{AtNs: f.AtNs, Kind: timeline.MarkServes, Node: 1, Term: 1})
			}
		}
		number++
		r.Ops.OK++
		r.Events++
		r.Hash = sim.Mix(r.Hash, uint64(number))
		o.Sink(sim.Event{Seq: r.Events, At: now, Kind: sim.KindClient, B: uint64(number)})
		if o.Observer.Attempt != nil {
			o.Observer.Attempt(&runs.Attempt{Node: 1, SentNs: now - 1000, AnsweredNs: now, Request: "next", Answered: fmt.Sprint(number)})
		}
		if number <= highest {
			r.Fail(checker.Violation{Oracle: "counts-up", Message: fmt.Sprintf("got %d after %d", number, highest), AtNs: now})
			break
		}
		highest = number
	}
	return r, nil
}

// crashInEvenSeeds returns a schedule with two pauses. If the seed is even, it also has a crash.
func crashInEvenSeeds(seed uint64) schedule.Schedule {
	s := schedule.Defaults(seed)
	s.Scenario = "crashes"
	for i, kind := range []string{schedule.Pause, schedule.Pause, schedule.Crash}[:3-seed%2] {
		s.Faults = append(s.Faults, schedule.Fault{AtNs: int64(i+1)*3*second + second/2, ForNs: second, Kind: kind, Nodes: []uint64{1}})
	}
	return s
}

var registry = sweep.Registry{
	Scenarios: []runs.Scenario{{Name: "none", Schedule: schedule.Defaults}, {Name: "crashes", Schedule: crashInEvenSeeds}},
	Guest:     counter,
	Probes:    sweep.DeclareProbes(runs.Probe{Name: "counter/restart"}, runs.Probe{Name: "counter/overflow", About: "the number wraps"}),
	Edits:     sweep.Edits{Settings: []sweep.Edit{func(s *schedule.Schedule) { s.Nodes, s.Replication, s.MinISR = 1, 1, 1 }}},
}

func TestMain(m *testing.M) {
	if os.Args[len(os.Args)-1] == sweep.WorkerCommand {
		commands.Run(context.Background(), registry, os.Args[1:], os.Stdin, os.Stdout, os.Stderr)
		return
	}
	m.Run()
}

var wordsOfTheEngine = regexp.MustCompile(`(?i)raft|\belections?\b|failover|leader|replica|\bISR\b|partitions|protocol phase|records`)

// TestToolsWorkForAnyGuest makes each step from a sweep to the pictures of a small failing run.
func TestToolsWorkForAnyGuest(t *testing.T) {
	dir := t.TempDir()
	in := func(name string) string { return filepath.Join(dir, name) }
	says := func(what, text string, want ...string) {
		t.Helper()
		t.Logf("%s:\n%s", what, sweep.Clip(text, 2500))
		for _, w := range want {
			if !strings.Contains(text, w) {
				t.Errorf("%s does not say %q", what, w)
			}
		}
		if word := wordsOfTheEngine.FindString(text); word != "" {
			t.Errorf("%s says %q", what, word)
		}
	}
	run := func(code int, args []string, want ...string) {
		t.Helper()
		var out strings.Builder
		if got := commands.Run(t.Context(), registry, args, strings.NewReader(""), &out, &out); got != code {
			t.Fatalf("%q: exit code %d, want %d\n%s", args, got, code, &out)
		}
		says(args[0], out.String(), want...)
	}
	fourSeeds := []string{"sweep", "--scenario", "crashes", "--seeds", "1..4", "--workers", "1", "--artefacts", dir}
	run(sweep.ExitPassed, append(fourSeeds, "--shard", "1/2", "--report", in("odd.json")), "PASS")
	run(sweep.ExitViolated, append(fourSeeds, "--shard", "0/2", "--report", in("even.json")),
		"1 cause of 2 failed runs", "got 1 after")
	run(sweep.ExitViolated, []string{
		"merge", in("odd.json"), in("even.json"), "--markdown", in("sweep.md"),
		"--artefacts", dir,
	},
		"failed=2 of 4", "Probes: 1 reached, 0 rare, 1 never", "the number wraps")
	run(sweep.ExitViolated, []string{"run", "--scenario", "crashes", "--seed", "2"}, "node 1, node 2, node 3",
		"--seed 2 --scenario crashes")
	run(sweep.ExitViolated, []string{"replay", in("crashes-2/trace.bin")}, "all equal")
	run(sweep.ExitViolated, []string{"replay", in("crashes-2")}, "all equal")
	run(sweep.ExitPassed, []string{"shrink", in("crashes-2/schedule.json"), "--workers", "1", "-o", in("small.json")},
		"faults=3->1")
	run(sweep.ExitViolated, []string{
		"explain", in("small.json"), "--oracle", "counts-up", "--html", in("page.html"),
		"--perfetto", in("trace.json"),
	},
		"got 1 after 1", "Point of no return: 1.00", "crash of [1]", "node 1 restarts", "client 0 gets an answer from node 1: 1")
	run(sweep.ExitPassed, []string{"list"}, "counter/overflow")
	for name, want := range map[string]string{"sweep.md": "2 of 4 runs failed", "trace.json": "client 0"} {
		b, err := os.ReadFile(in(name))
		if err != nil {
			t.Fatal(err)
		}
		says(name, regexp.MustCompile("(?s)```json.*?```").ReplaceAllString(string(b), ""), want) // this guest's schedules have the engine's keys
	}
	small, err := os.ReadFile(in("small.json"))
	if err != nil {
		t.Fatal(err)
	}
	if s, err := schedule.Parse(small); err != nil || s.Nodes != 1 {
		t.Errorf("the guest's own edit was not used: %v\n%s", err, small)
	}
}

//go:build linux && (amd64 || arm64)

package binaries

import (
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/lockstep-log/lockstep/sim/runs"
	"github.com/lockstep-log/lockstep/sim/schedule"
	"github.com/lockstep-log/lockstep/sim/timeline"
	"github.com/lockstep-log/lockstep/sim/tools/sweep"
)

func bankAndBuyer(t *testing.T) *Cluster {
	t.Helper()
	return cluster(program(t, "./testdata/steps", "bank"), program(t, "./testdata/steps", "buyer"))
}

func TestFaultsStrikeAtNamedSteps(t *testing.T) {
	type fault = schedule.Fault
	const request, answer = "client-1->server:  post /charge/*", "answer to POST /charge/*"
	for _, c := range []struct {
		fault   fault
		outcome string
		want    string // after the first order
	}{
		{fault{Kind: schedule.Reset, Where: request}, "lost", "reset by peer\norder 2: 2 "},
		{fault{Kind: schedule.Reset, Where: answer}, "lost", "reset by peer\norder 2: 3 "},
		{fault{Kind: schedule.Reset, Where: answer, Closes: true}, "lost", "EOF\norder 2: 3 "},
		{fault{Kind: schedule.Reset, Where: answer, Bytes: 999}, "cut short", "2 charge, .*reset by peer"},
		{fault{Kind: schedule.Reset, Where: answer, Bytes: 999, Closes: true}, "cut short", "2 charge, unexpected EOF"},
		{fault{Kind: schedule.Reset, Where: answer, DelayNs: 1e6}, "reset after", "2 charged, <nil>\norder 2: 3 charged"},
		{fault{Kind: schedule.Clog, Where: request, ForNs: 6e8}, "held", "Timeout.*\norder 2: 2 .*\norder 3: 4 "},
		{fault{Kind: schedule.Clog, Where: answer, ForNs: 1e8, Bytes: 5}, "held", "2 charged, <nil>"},
		{fault{Kind: schedule.Silence, Where: request}, "silence", "Timeout.*\norder 2: 3 "},
		{fault{Kind: schedule.Crash, Where: request}, "crash of receiver", "\norder 2: 2 "},
		{fault{Kind: schedule.PowerLoss, Where: answer, Mode: "all"}, "power-loss of sender", "2 charged, <nil>\n(?s:.*): 1 charged"},
		{fault{Kind: schedule.Crash, Where: "write count-*.new"}, "crash", "EOF\norder 2: 2 "},
		{fault{Kind: schedule.Crash, Where: "server: rename count-*.new to count at steps/main.go"}, "crash", "EOF\norder 2: 3 "},
		{fault{Kind: schedule.FullDisk, Where: "write count-*.new", ForNs: 1e7}, "full-disk", "write /count-2.new: no space"},
	} {
		c.fault.On = schedule.OnStep
		c.fault.Nth = 2
		r := simulate(t, bankAndBuyer(t), 1, 3*time.Second, c.fault)
		got := printed(r, "client-1")
		if len(r.Missed) > 0 || len(r.Strikes) != 1 || r.Strikes[0].Outcome != c.outcome {
			t.Errorf("%s at %s: %d faults, missed %q", c.fault.Kind, c.fault.Where, len(r.Strikes), r.Missed)
		} else if !regexp.MustCompile("^order 0: 1 charged, <nil>\norder 1: .*" + c.want).MatchString(got) {
			t.Errorf("%s:\n%s", r.Strikes[0].Text, got)
		}
	}
}

func TestAStepThatNeverComesIsExplained(t *testing.T) {
	for where, want := range map[string]string{
		"answer to POST /charge/7": `the nearest are "server → client-1: answer to POST /charge/*", `,
		"POST /charge/*":           "ended after occurrence 8",
		"write count-*.new":        "a reset needs a message",
	} {
		r := simulate(t, bankAndBuyer(t), 1, 3*time.Second, schedule.Fault{Kind: schedule.Reset, On: schedule.OnStep, Where: where, Nth: 9})
		if len(r.Missed) != 1 || !strings.Contains(r.Missed[0], want) {
			t.Errorf("%s: %q", where, r.Missed)
		}
	}
}

func TestSeedsHitAllStepsAndPinThem(t *testing.T) {
	kinds := []string{schedule.Crash, schedule.PowerLoss, schedule.Stop, schedule.Reset, schedule.Clog, schedule.Silence}
	trial := Trial{Cluster: *bankAndBuyer(t), Faults: kinds, Warmup: 300 * time.Millisecond, Duration: 2 * time.Second, Settle: time.Minute}
	run := func(s schedule.Schedule) *runs.Result {
		r, err := trial.run(s, runs.Options{})
		if err != nil {
			t.Fatal(err)
		}
		return r
	}
	hits := map[string]int{}
	emptied := 0
	for seed := range uint64(50) {
		s := trial.Schedule(seed)
		r := run(s)
		if r.Pinned != nil && run(s.Pin(r.Pinned)).Hash != r.Hash {
			t.Errorf("seed %d: the run differs with its steps by name", seed)
		}
		for _, f := range r.Strikes {
			if f.AtNs < int64(trial.Warmup) || !slices.Contains(kinds, f.Kind) {
				t.Errorf("seed %d: at %v, %s", seed, time.Duration(f.AtNs), f.Text)
			}
		}
		for _, step := range r.Steps {
			if step.Reachable {
				hits[step.String()] += len(step.Hits)
			}
		}
		emptied += min(strings.Count(printed(r, "server"), "the count is empty"), 1)
	}
	for name, n := range hits {
		if n == 0 {
			t.Errorf("no fault has hit %s", name)
		}
	}
	if len(hits) < 6 || emptied < 3 {
		t.Errorf("%d runs have found the missing sync; the hits are %v", emptied, hits)
	}
}

// TestAnAimedRunHitsItsStep aims each kind of fault at each step that some seeds with other faults have reached.
func TestAnAimedRunHitsItsStep(t *testing.T) {
	kinds := []string{schedule.Crash, schedule.PowerLoss, schedule.Stop, schedule.Reset, schedule.Clog}
	trial := Trial{Cluster: *bankAndBuyer(t), Faults: kinds, Warmup: 300 * time.Millisecond, Duration: 2 * time.Second, Settle: time.Minute}
	registry := trial.Registry()
	run := func(job sweep.Job) (schedule.Schedule, *runs.Result) {
		s, err := registry.Schedule(job)
		if err != nil {
			t.Fatal(err)
		}
		r, err := trial.run(s, runs.Options{})
		if err != nil {
			t.Fatal(err)
		}
		return s, r
	}
	aimed := 0
	for _, seed := range []uint64{1, 4, 5} {
		_, base := run(sweep.Job{Scenario: schedule.WholeScenario, Seed: seed})
		for i, step := range base.Steps {
			if len(step.Kinds) == 0 || len(step.Hits) > 0 {
				continue
			}
			kind := step.Kinds[i%len(step.Kinds)]
			s, r := run(sweep.Job{Scenario: "whole+" + kind + "-" + runs.DigestOf(step.Step), Seed: seed})
			if got := r.Pinned[len(s.Faults)-1]; got.Where != step.String() || got.Kind != kind {
				t.Errorf("seed %d: the %s for %q has become %+v", seed, kind, step.Step, got)
			}
			if again, err := trial.run(s.Pin(r.Pinned), runs.Options{}); err != nil || again.Hash != r.Hash {
				t.Errorf("seed %d: the run that is aimed at %q differs with its steps by name: %v", seed, step.Step, err)
			}
			aimed++
		}
	}
	if aimed < 6 {
		t.Errorf("only %d runs were aimed", aimed)
	}
}

func TestAnOrderlyCloseCutsTheBodyAnywhere(t *testing.T) {
	cuts := map[int64]bool{}
	for bytes := range int64(12) {
		f := schedule.Fault{Kind: schedule.Reset, On: schedule.OnStep, Where: "#" + answerDigest, Closes: true, Bytes: 1 + bytes}
		r := simulate(t, bankAndBuyer(t), 1, time.Second, f)
		if got := printed(r, "client-1"); !regexp.MustCompile("^order 0: [^\n]*, unexpected EOF").MatchString(got) {
			t.Errorf("after byte %d:\n%s", r.Pinned[0].Bytes, got)
		}
		cuts[r.Pinned[0].Bytes] = true
	}
	if len(cuts) != len("1 charged") {
		t.Errorf("the answer was cut after the bytes %v", cuts)
	}
}

var answerDigest = runs.DigestOf(timeline.Step{From: "server", To: "client-1", What: "POST /charge/*", Answer: true})

func TestASyncedDiskKeepsWhatWasWrittenBefore(t *testing.T) {
	s := schedule.Defaults(1).ForPrograms()
	s.Nodes = 1
	s.SyncedNs = 5e8
	s.Faults = []schedule.Fault{{Kind: schedule.PowerLoss, Mode: "all", Nodes: []uint64{1}, AtNs: 9e8}}
	r, err := bankAndBuyer(t).Run(s, runs.Options{})
	if err != nil {
		t.Fatal(err)
	}
	if got := printed(r, "client-1"); strings.Count(got, "2 charged") != 1 || strings.Count(got, "3 charged") != 2 {
		t.Errorf("the bank should have kept two charges:\n%s", got)
	}
}

func TestWritesAreTheOperationsOfAProgramWithoutClients(t *testing.T) {
	for role, writes := range map[string]bool{"diary": true, "bank": false} {
		if r := simulate(t, cluster(program(t, "./testdata/steps", role)), 1, time.Second); (r.Ops.OK > 0) != writes {
			t.Errorf("the %s has %d operations", role, r.Ops.OK)
		}
	}
}

func TestMessagesBehindALostOneDoNotCountAsHit(t *testing.T) {
	c := cluster(program(t, "./testdata/steps", "bank"), program(t, "./testdata/steps", "pipeline"))
	inTurn := schedule.Fault{Kind: schedule.Reset, On: schedule.OnStep, Role: schedule.RoleAll, Nth: 1}
	if r := simulate(t, c, 2, time.Second, inTurn, inTurn); len(r.Strikes) != 1 {
		t.Errorf("one connection is reset %d times", len(r.Strikes))
	}
}

func TestARunSuggestsTheStepsAroundAFault(t *testing.T) {
	s := schedule.Defaults(1).ForPrograms()
	s.Nodes = 1
	s.DurationNs = 3e9
	crashNs := func(f schedule.Fault, o runs.Options) (int64, *runs.Result) {
		s.Faults = []schedule.Fault{f}
		r, err := bankAndBuyer(t).Run(s, o)
		if err != nil || len(r.Strikes) != 1 {
			t.Fatalf("%+v is not injected once: %v", f, err)
		}
		return r.Strikes[0].AtNs, r
	}
	timed := schedule.Fault{Kind: schedule.Crash, Nodes: []uint64{1}, AtNs: 7e8}
	wantNs, plain := crashNs(timed, runs.Options{})
	_, r := crashNs(timed, runs.Options{Nearby: true})
	if r.Hash != plain.Hash {
		t.Error("looking for steps changes the run")
	}
	exact := false
	for _, f := range r.Nearby[0] {
		atNs, _ := crashNs(f, runs.Options{})
		exact = exact || atNs == wantNs
		if !f.AtStep() || strings.Contains(f.Where, ".go:") {
			t.Errorf("%+v would not survive a rebuild", f)
		}
	}
	if !exact || len(r.Nearby[0]) < 6 {
		t.Errorf("want each step of a request, and one fault at the same time: %+v", r.Nearby[0])
	}
}

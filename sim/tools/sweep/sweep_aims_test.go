package sweep

import (
	"context"
	"fmt"
	"reflect"
	"testing"

	"github.com/lockstep-log/lockstep/internal/shorttest"
	"github.com/lockstep-log/lockstep/sim/known"
	"github.com/lockstep-log/lockstep/sim/runs"
	"github.com/lockstep-log/lockstep/sim/schedule"
	"github.com/lockstep-log/lockstep/sim/timeline"
)

// runWithSteps is the run of a scripted worker. Step n occurs in each nth seed, and seeds hit only step 1. A crash at
// step 7 or 14 reveals a bug.
func runWithSteps(job Job) *Outcome {
	o := passed(job.Seed)
	_, kind, digest, _ := parseAimed(job.Scenario)
	for n := uint64(1); n <= 16; n++ {
		if job.Seed%n != 0 {
			continue
		}
		step := runs.StepCount{
			Step: timeline.Step{From: "db", What: fmt.Sprint("sync ", n)}, Reachable: true, Kinds: []string{schedule.PowerLoss, schedule.Crash},
		}
		switch {
		case n == 1:
			step.Hits = map[string]int{schedule.Crash: 1}
		case runs.DigestOf(step.Step) == digest:
			step.Hits = map[string]int{kind: 1}
			if n%7 == 0 && kind == schedule.Crash {
				o.Passed = false
				o.Violations = []Violation{{Oracle: "always", Message: "lost at " + step.What}}
				o.shown = &known.Run{Violations: []known.Violation{o.Violations[0].shown()}}
			}
		}
		o.Steps = append(o.Steps, step)
	}
	return o
}

func sweepWithSteps(t *testing.T, workers int, shard Shard, aims bool) *Report {
	t.Helper()
	s := scriptedSweep(t, 60, "steps")
	s.Pool.Workers = workers
	s.Shard = shard
	if aims {
		s.Registry.AddAimed = func(*schedule.Schedule, string, string) {}
	}
	r, err := s.Run(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	saved, err := ParseReport(encode(t, r))
	if err != nil {
		t.Fatal(err)
	}
	return saved
}

func TestASweepAimsAtTheStepsThatSeedsMiss(t *testing.T) {
	shorttest.Skip(t)
	plain := sweepWithSteps(t, 2, Shard{}, false)
	r := sweepWithSteps(t, 1, Shard{}, true)
	if plain.Tried.Hit != 1 || plain.Failed != 0 || r.Tried.Hit != 16 || r.Tried.Aimed != 20 {
		t.Errorf("%s; without aims: %s", r.Tried.Title(), plain.Tried.Title())
	}
	if r.Hashes != plain.Hashes || r.Seeds != 60 || r.Ops != plain.Ops || !r.Complete {
		t.Errorf("the aimed runs have changed the figures of the seeds: %+v", r)
	}
	if len(r.FailedRuns) != 2 || r.Failed == 0 || r.Passed+r.Failed != 60 || r.Result.Verdict == plain.Result.Verdict {
		t.Fatalf("%d seeds have failed, with the runs %+v", r.Failed, r.FailedRuns)
	}
	parallel := sweepWithSteps(t, 4, Shard{}, true)
	if !reflect.DeepEqual(parallel.Tried, r.Tried) || !reflect.DeepEqual(parallel.FailedRuns, r.FailedRuns) {
		t.Errorf("four workers have made other runs than one: %+v", parallel.FailedRuns)
	}
	failed := r.Failed
	if r.Judge(nil); r.Failed != failed {
		t.Errorf("%d seeds fail when they are judged again, and %d did before", r.Failed, failed)
	}
}

func TestAnInterruptedSweepMakesItsAimedRunsWhenItIsResumed(t *testing.T) {
	s := scriptedSweep(t, seedsBeforeAims, "steps")
	s.Registry.AddAimed = func(*schedule.Schedule, string, string) {}
	ctx, interrupt := context.WithCancel(t.Context())
	defer interrupt()
	s.Progress = func(r *Report) {
		if r.Seeds == seedsBeforeAims {
			interrupt()
		}
	}
	r, err := s.Run(ctx)
	if err != nil || r.Complete || r.Result.ExitCode == ExitPassed {
		t.Fatalf("%v: %+v", err, r.Result)
	}
	if s.Resume, err = ParseReport(encode(t, r)); err != nil {
		t.Fatal(err)
	}
	if r, err = s.Run(t.Context()); err != nil || !r.Complete || r.Tried.Aimed != seedsBeforeAims/seedsPerAim || r.Failed == 0 || len(r.Tried.Pending) > 0 {
		t.Errorf("%v: %d seeds have failed; %s", err, r.Failed, r.Tried.Title())
	}
}

func TestAimsDoNotDependOnTheOrderInWhichSeedsEnd(t *testing.T) {
	plan := func(number func(i uint64) uint64) []Job {
		s := scriptedSweep(t, 60, "steps")
		s.Registry.AddAimed = func(*schedule.Schedule, string, string) {}
		r := newReport("b", 1, 60, Shard{}, s.Scenarios)
		s.aims.begin(r)
		for i := range r.total() {
			job := r.job(number(i))
			s.count(r, finished{job: job, out: runWithSteps(job)})
		}
		return r.Tried.Pending
	}
	inOrder := plan(func(i uint64) uint64 { return i })
	if mixed := plan(func(i uint64) uint64 { return (7*i + 3) % 60 }); len(inOrder) != 20 || !reflect.DeepEqual(mixed, inOrder) {
		t.Errorf("%v, and in order %v", mixed, inOrder)
	}
}

func TestShardsWithAimedRunsMerge(t *testing.T) {
	even := sweepWithSteps(t, 2, Shard{Index: 0, Of: 2}, true)
	odd := sweepWithSteps(t, 2, Shard{Index: 1, Of: 2}, true)
	merged, err := Merge(even, odd)
	if err != nil {
		t.Fatal(err)
	}
	if merged, err = ParseReport(encode(t, merged)); err != nil {
		t.Fatal(err)
	}
	if merged.Tried.Aimed != 20 || merged.Failed == 0 || merged.Failed != even.Failed+odd.Failed || merged.Seeds != 60 {
		t.Errorf("%d of %d seeds have failed; %s", merged.Failed, merged.Seeds, merged.Tried.Title())
	}
}

func TestASeedFailsOnceHoweverManyRunsRepeatIt(t *testing.T) {
	r := newReport("b", 1, 1, Shard{}, []string{"x"})
	r.add(r.job(0), passed(1), Failure{})
	for _, name := range []string{"x+crash-0000000b", "x+crash-0000000a"} {
		f := finished{job: Job{name, 1}, out: failing(1)}
		r.addAimed(f.job, f.out, failureOf(f, "dir"))
	}
	if got := (&Cause{Runs: []Job{{"x+crash-0000000a", 1}, {"x+crash-0000000b", 1}}}).RunsText(); got != "1 run" {
		t.Errorf("their cause has %s", got)
	}
	if _, err := ParseReport(encode(t, r)); err != nil || r.Failed != 1 || r.Failures[0].Scenario != "x+crash-0000000a" {
		t.Errorf("%v: %+v", err, r.Failures)
	}
}

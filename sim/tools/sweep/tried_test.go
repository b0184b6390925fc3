package sweep

import (
	"fmt"
	"io"
	"reflect"
	"strings"
	"testing"

	"github.com/lockstep-log/lockstep/sim/runs"
	"github.com/lockstep-log/lockstep/sim/schedule"
	"github.com/lockstep-log/lockstep/sim/timeline"
)

// stepsReport returns a saved shard of four runs. Each loses an answer, and the last two fail.
func stepsReport(t *testing.T, shard Shard) *Report {
	t.Helper()
	r := newReport("b", 1, 4, shard, []string{"x"})
	for n := range r.total() {
		job := r.job(n)
		out := passed(job.Seed)
		if job.Seed > 2 {
			out = failing(job.Seed)
		}
		out.Programs = true
		out.Probes = map[string]uint64{runs.Sometimes + "it holds": 1}
		out.Steps = []runs.StepCount{
			{Step: timeline.Step{From: "db", What: "sync <b>*.log"}, Reachable: job.Seed == 1},
			{Step: timeline.Step{From: "db", What: "create lock"}},
			{Step: timeline.Step{From: "db", To: "api", What: "COMMIT", Answer: true}, Reachable: true, Hits: map[string]int{"lost": 2}},
		}
		out.Servers = []runs.ServerCount{{Name: "db", Stoppable: true}, {Name: "api", Stoppable: true, Stopped: oneIf(job.Seed == 2)}}
		r.add(job, out, failureOf(finished{job: job, out: out}, "dir"))
	}
	saved, err := ParseReport(encode(t, r))
	if err != nil {
		t.Fatal(err)
	}
	return saved
}

func TestTheFaultOfFewPassedRunsIsTheFirstSuspect(t *testing.T) {
	hits := func(failed, passed uint64) StepHits {
		return StepHits{Failed: ProbeCount{Runs: failed}, Passed: ProbeCount{Runs: passed}}
	}
	e := evidence{"BEGIN": {"lost": hits(5, 20)}, "COMMIT": {"lost": hits(1, 3), "crash of sender": hits(3, 0)}}
	faults := map[int]schedule.Fault{
		0: {Kind: schedule.Reset, On: schedule.OnStep, Where: "BEGIN"},
		1: {Kind: schedule.Reset, On: schedule.OnStep, Where: "COMMIT"},
		2: {Kind: schedule.Crash, On: schedule.OnStep, Where: "COMMIT", Side: schedule.SideSender},
	}
	if got := e.suspects(&FailedRun{Pinned: faults}); !reflect.DeepEqual(got, []schedule.Fault{faults[2], faults[1], faults[0]}) {
		t.Errorf("the suspects are %+v", got)
	}
}

func TestShardsMergeWhatTheyHaveTried(t *testing.T) {
	r, err := Merge(stepsReport(t, Shard{Index: 0, Of: 2}), stepsReport(t, Shard{Index: 1, Of: 2}))
	if err != nil {
		t.Fatal(err)
	}
	if whole := stepsReport(t, Shard{}); !reflect.DeepEqual(r.Tried, whole.Tried) {
		t.Errorf("merged %+v, in one sweep %+v", r.Tried, whole.Tried)
	}
	const gaps = "[[not hit db: sync <b>*.log (in 4 runs)] [out of reach db: create lock (in 4 runs)] [never stopped db]]"
	if got := fmt.Sprint(r.Tried.Gaps(2)); got != gaps {
		t.Errorf("the gaps are %s", got)
	}
	has := func(write func(io.Writer) error, wanted ...string) {
		t.Helper()
		var b strings.Builder
		if err := write(&b); err != nil || strings.Contains(b.String(), "not seen yet") {
			t.Errorf("the page estimates behaviours, or is not written: %v", err)
		}
		for _, want := range append(wanted, "faults hit 1 of 2 steps (network 1 of 1, disks 0 of 1)") {
			if !strings.Contains(b.String(), want) {
				t.Errorf("the page lacks %s", want)
			}
		}
	}
	has(r.WriteMarkdown, "| db → api: answer to COMMIT | 2 of 4 failed (seed 3) |", `sync \<b>\*.log`)
	has(r.WriteHTML, `href="#run-x-3">✗ 2`, `href="#run-x-1">✓ 2`, `id="run-x-3"`, "--seed 3 ", "sync &lt;b&gt;*.log <b>not hit")
}

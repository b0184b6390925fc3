package sweep

import (
	"bufio"
	"io"
	"runtime"
	"runtime/debug"
	"strings"
	"testing"
	"time"

	"github.com/lockstep-log/lockstep/internal/shorttest"
	"github.com/lockstep-log/lockstep/sim"
	"github.com/lockstep-log/lockstep/sim/runs"
	"github.com/lockstep-log/lockstep/sim/schedule"
)

func TestTheStatusLineHasTheSimulatedTime(t *testing.T) {
	var during string
	r := Registry{Scenarios: []runs.Scenario{{Name: "none"}}, Guest: func(_ schedule.Schedule, o runs.Options) (*runs.Result, error) {
		o.Sink(sim.Event{Seq: 1, At: 12_500_000_000})
		during = Simulated()
		return &runs.Result{Passed: true}, nil
	}}
	if _, err := r.Run(schedule.Defaults(1), Recording{}); err != nil {
		t.Fatal(err)
	}
	if after := Simulated(); during != "the run is at 12.500s of simulated time" || after != "" {
		t.Errorf("%q during the run, and %q after it", during, after)
	}
}

func TestOnlyARunWithoutProgressHangs(t *testing.T) {
	shorttest.Skip(t)
	t.Parallel()
	for name, c := range map[string]struct {
		job  Job
		wall time.Duration
		want string
	}{
		"slow":              {job: Job{"slow", 1}},
		"slow with a limit": {job: Job{"slow", 1}, wall: time.Second, want: "no result after 1s"},
		"computing":         {job: Job{"endless", 1}, want: "no simulated time has passed"},
		"blocked":           {job: Job{"bad", 5}, want: "no simulated time has passed"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			pool := Pool{Command: scriptedCommand("yes"), Budget: DefaultBudget()}
			pool.Budget.Wall += c.wall
			p, err := pool.start()
			if err != nil {
				t.Fatal(err)
			}
			defer p.kill()
			p.patience = time.Second
			out, _, err := p.ask(t.Context(), request{Job: c.job})
			if err != nil || out.Passed != (c.want == "") || (!out.Passed && !strings.Contains(out.Violations[0].Message, c.want)) {
				t.Errorf("%v, %+v", err, out)
			}
		})
	}
}

// TestAWorkerTellsOfItsProgress has a run that ends only when its heartbeat has arrived.
func TestAWorkerTellsOfItsProgress(t *testing.T) {
	defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(0))
	defer debug.SetGCPercent(debug.SetGCPercent(100))
	defer debug.SetMemoryLimit(debug.SetMemoryLimit(-1))
	heard := make(chan struct{})
	r := Registry{Scenarios: []runs.Scenario{{Name: "any", Schedule: schedule.Defaults}}, Guest: func(_ schedule.Schedule, o runs.Options) (*runs.Result, error) {
		o.Sink(sim.Event{Seq: 1, At: 1})
		<-heard
		return &runs.Result{Passed: true}, nil
	}}
	replies, out := io.Pipe()
	go func() {
		out.CloseWithError(r.Worker(strings.NewReader(`{"scenario": "any", "heartbeats": true}`), out))
	}()
	lines := bufio.NewScanner(replies)
	last := ""
	for lines.Scan() {
		last = lines.Text()
		if last+"\n" == string(heartbeatLine) {
			close(heard)
		}
	}
	if lines.Err() != nil || !strings.Contains(last, `"passed":true`) {
		t.Errorf("%v: %s", lines.Err(), last)
	}
}

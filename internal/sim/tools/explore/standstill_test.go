package explore

import (
	"testing"

	"github.com/lockstep-log/lockstep/internal/sim/runs"
	"github.com/lockstep-log/lockstep/internal/sim/schedule"
	"github.com/lockstep-log/lockstep/sim"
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

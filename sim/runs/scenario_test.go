package runs

import (
	"slices"
	"testing"

	"github.com/lockstep-log/lockstep/checker"
	"github.com/lockstep-log/lockstep/sim/schedule"
)

// TestAScenarioDoesNotStandInForAnOracle checks the verdicts of a run. If a scenario has the name of an oracle, its own
// check must not make it look as if that oracle had checked something.
func TestAScenarioDoesNotStandInForAnOracle(t *testing.T) {
	const oracle = checker.Compaction
	for name, c := range map[string]struct {
		scenario   string
		violations int // of the scenario's check
		before     checker.Verdict
		want       []checker.Verdict
	}{
		"another name": {
			scenario: "own", before: checker.Verdict{Oracle: oracle},
			want: []checker.Verdict{{Oracle: oracle}, {Oracle: "own", Checked: 1}},
		},
		"the oracle has checked nothing": {
			scenario: oracle, before: checker.Verdict{Oracle: oracle},
			want: []checker.Verdict{{Oracle: oracle}},
		},
		"the oracle has no verdict": {
			scenario: oracle, before: checker.Verdict{Oracle: checker.Rest},
			want: []checker.Verdict{{Oracle: checker.Rest}, {Oracle: oracle}},
		},
		"the scenario's check fails": {
			scenario: oracle, violations: 2, before: checker.Verdict{Oracle: oracle},
			want: []checker.Verdict{{Oracle: oracle, Checked: 2, Violations: 2}},
		},
		"both fail": {
			scenario: oracle, violations: 1, before: checker.Verdict{Oracle: oracle, Checked: 5, Violations: 3},
			want: []checker.Verdict{{Oracle: oracle, Checked: 6, Violations: 4}},
		},
	} {
		t.Run(name, func(t *testing.T) {
			check := func(*Result) []checker.Violation {
				return slices.Repeat([]checker.Violation{{Oracle: c.scenario}}, c.violations)
			}
			run := func(schedule.Schedule, Options) (*Result, error) {
				return &Result{Passed: c.before.Violations == 0, Oracles: []checker.Verdict{c.before}}, nil
			}
			r, err := RunScenario(Scenario{Name: c.scenario, Check: check}, run, schedule.Schedule{}, Options{})
			if err != nil {
				t.Fatal(err)
			}
			if !slices.Equal(r.Oracles, c.want) || r.Passed != (c.violations == 0) {
				t.Errorf("passed %v with the verdicts %+v, want %+v", r.Passed, r.Oracles, c.want)
			}
		})
	}
}

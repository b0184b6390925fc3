package sweep

import (
	"errors"
	"strings"
	"testing"

	"github.com/lockstep-log/lockstep/checker"
	"github.com/lockstep-log/lockstep/sim/known"
)

// sweepWith returns the report of so many runs. The first ones have violated the given oracles.
func sweepWith(runs uint64, failed ...[]string) *Report {
	r := newReport("build", 1, runs, Shard{}, []string{"mixed"})
	for i := range runs {
		job := Job{Scenario: "mixed", Seed: i + 1}
		out := &Outcome{Passed: i >= uint64(len(failed)), Ops: Ops{OK: 1}}
		if !out.Passed {
			out.shown = &known.Run{}
			for _, oracle := range failed[i] {
				out.Violations = append(out.Violations, Violation{Oracle: oracle, Message: "it is wrong"})
				out.shown.Violations = append(out.shown.Violations,
					known.Violation{Oracle: oracle, Message: "it is wrong"})
			}
		}
		r.add(job, out, Failure{Job: job, Oracle: out.Oracle()})
	}
	r.Complete = true
	r.Conclude()
	return r
}

func TestOnlyRareMinorFailuresAreAllowed(t *testing.T) {
	isr := []string{checker.ISRAccuracy}
	journal := []string{checker.JournalBounded}
	for name, c := range map[string]struct {
		report *Report
		passes bool
		says   string
	}{
		"one in a short sweep": {sweepWith(10, isr), true, "0 serious, 1 minor"},
		"one of each oracle":   {sweepWith(10, isr, journal), true, "0 serious, 2 minor"},
		"two in 1,999":         {sweepWith(1999, isr, isr), false, "allows 1 for each"},
		"two in 2,000":         {sweepWith(2000, isr, isr), true, "allows 2 for each"},
		"twice, not as the first": {
			sweepWith(10, isr, []string{checker.JournalBounded, checker.ISRAccuracy}), false,
			"2 minor",
		},
		"serious after minor": {
			sweepWith(2000, []string{checker.ISRAccuracy, checker.LostWrite}), false,
			"1 serious, 0 minor",
		},
		"stuck":                    {sweepWith(2000, []string{checker.Convergence}), false, "1 serious"},
		"an oracle with no record": {sweepWith(2000, []string{"my-own"}), false, "1 serious"},
	} {
		r := c.report
		if r.Decide(Demands{ProbesOptional: true}); r.Result.ExitCode != ExitViolated {
			t.Errorf("%s: without the option, the result is %+v", name, r.Result)
		}
		r.Decide(Demands{ProbesOptional: true, AllowMinor: true})
		var json, junit, markdown strings.Builder
		if err := errors.Join(r.Write(&json), r.WriteJUnit(&junit), r.WriteMarkdown(&markdown)); err != nil {
			t.Fatal(err)
		}
		if (r.Result.ExitCode == ExitPassed) != c.passes || strings.Contains(junit.String(), "<failure") == c.passes {
			t.Errorf("%s: the result is %+v, and JUnit has\n%.2000s", name, r.Result, &junit)
		}
		if !strings.Contains(markdown.String(), c.says) {
			t.Errorf("%s: the page lacks %q:\n%s", name, c.says, &markdown)
		}
		if read, err := ParseReport([]byte(json.String())); err != nil || read.Failures[0].Severity == "" ||
			read.Causes[0].Severity == "" {
			t.Errorf("%s: the report has no severities, or is unreadable: %v", name, err)
		}
	}
}

func TestAShardLeavesTheRateToTheMerge(t *testing.T) {
	r := &Report{Seeds: 1250, Shard: Shard{Index: 1, Of: 8}}
	if got := r.minorLimit(); got != 10 {
		t.Errorf("one of eight shards allows %d minor failures", got)
	}
}

func TestAllowedFailuresDoNotHideThatNothingIsProven(t *testing.T) {
	r := sweepWith(10, []string{checker.ISRAccuracy})
	r.Ops.OK = 0
	r.Decide(Demands{ProbesOptional: true, AllowMinor: true})
	var junit strings.Builder
	if err := r.WriteJUnit(&junit); err != nil || r.Result.ExitCode != ExitNothingProven ||
		!strings.Contains(junit.String(), "<failure") {
		t.Errorf("the result is %+v (%v), and JUnit has\n%s", r.Result, err, &junit)
	}
}

package sweep

import (
	"slices"
	"testing"
	"time"

	"github.com/lockstep-log/lockstep/sim/known"
)

// TestTargetsWithoutSamples checks that a metric without samples shows neither a value nor a
// verdict.
func TestTargetsWithoutSamples(t *testing.T) {
	for _, target := range newReport("b", 1, 10, Shard{}, []string{"x"}).judgeTargets() {
		if target.Times != nil || target.Value != nil || target.Samples != 0 || target.Met != nil || target.PlanMet != nil {
			t.Errorf("%s: %+v", target.Metric, target)
		}
		if target.Metric == overheadMetric {
			continue
		}
		if cells := target.Cells(); cells[3] != "no sample" || len(cells) != len(TargetColumns()) || slices.Max(cells[4:]) != "" {
			t.Errorf("%s: %q", target.Metric, cells)
		}
	}
}

func TestTargetsAreJudged(t *testing.T) {
	ms := func(values ...int64) (ns []int64) {
		for _, v := range values {
			ns = append(ns, v*int64(time.Millisecond))
		}
		return ns
	}
	r := newReport("b", 1, 10, Shard{}, []string{"x"})
	r.add(Job{"x", 1}, &Outcome{
		Seed: 1, Scenario: "x", Passed: true,
		samples: samples{ElectionNs: ms(100, 1400), DisconnectedNs: ms(100, 1200), SilencedNs: ms(5000)},
		Oracles: []Verdict{{Name: "isr-accuracy", Checked: 1_000_000, Violations: 1}, {Name: "lost-write", Checked: 50}},
	}, Failure{})
	want := [][]string{
		{"leader election", "< 5 s", "p99 < 1.5 s", "100ms", "1.4s", "1.4s", "2", "met"},
		{"failover, connection closed", "< 5 s", "p50 < 0.2 s, p99 < 1 s", "100ms", "1.2s", "1.2s", "2", "required value met, target missed"},
		{"failover, silence", "< 5 s", "p99 < 2 s", "5s", "5s", "5s", "1", "missed (x, seed 1)"},
		{"data loss", "0", "0", "0 records", "", "", "50", "met"},
		{"performance overhead", "< 20%", "< 10%", "", "", "", "", overheadPage},
		{"ISR accuracy", "100%", "100%", "< 100%", "", "", "1,000,000", "missed"},
		{"test pass rate", "100%", "100%", "100%", "", "", "1", "met"},
		{"failover, any cause", "< 5 s", "p99 < 2 s", "no sample", "", "", "", ""},
	}
	for i, target := range r.judgeTargets() {
		if got := target.Cells(); !slices.Equal(got, want[i]) {
			t.Errorf("got  %q\nwant %q", got, want[i])
		}
	}
}

// One slow sample misses a requirement, however good the quantiles are.
func TestAMissedRequirementNamesItsSeed(t *testing.T) {
	r := newReport("b", 1, 10, Shard{}, []string{"x"})
	all := func(ns []int64) samples {
		return samples{ElectionNs: ns, FailoverNs: ns, DisconnectedNs: ns, SilencedNs: ns}
	}
	r.add(Job{"x", 1}, &Outcome{Passed: true, samples: all(slices.Repeat([]int64{1}, 1000))}, Failure{})
	bad := Job{"x", 7}
	r.add(bad, &Outcome{
		samples: all([]int64{int64(13 * time.Second)}),
		Metrics: Metrics{DataLoss: 1},
		shown:   &known.Run{Violations: []known.Violation{{Oracle: "crash"}, {Oracle: "lost-write"}, {Oracle: "isr-accuracy"}}},
		Oracles: []Verdict{{Name: "isr-accuracy", Checked: 9, Violations: 1}, {Name: "lost-write", Checked: 9, Violations: 1}},
	}, Failure{Job: bad, Oracle: "crash"})
	for _, target := range r.judgeTargets() {
		cells := target.Cells()
		if target.Metric != overheadMetric && (*target.Met || cells[len(cells)-1] != "missed (x, seed 7)") {
			t.Errorf("met: %v, %q", *target.Met, cells)
		}
	}
}

func TestSamplesThatAreLeftOutAreShown(t *testing.T) {
	const second = int64(time.Second)
	r := newReport("b", 1, 10, Shard{}, []string{"x"})
	r.add(Job{"x", 3}, &Outcome{Passed: true, samples: samples{ElectionNs: []int64{second}, LeftOutNs: []int64{6 * second, 8 * second}}}, Failure{})
	var merged Report
	merged.Metrics.merge(&r.Metrics)
	if got := merged.LeftOutText(); got != "2 of the elections and failovers, for injected delays; unfiltered maximum 8s (x, seed 3)" {
		t.Error(got)
	}
}

func TestAllSlowRunsAreNamed(t *testing.T) {
	const second = int64(time.Second)
	var merged Report
	for seed, ns := range [][]int64{{5 * second}, {4 * second}, {6 * second, 9 * second}} {
		r := newReport("b", 0, 2, Shard{}, []string{"x"})
		r.add(Job{"x", uint64(seed)}, &Outcome{Passed: true, samples: samples{FailoverNs: ns}}, Failure{})
		merged.Metrics.merge(&r.Metrics)
	}
	want := [][]string{{"x 2", "failover", "9s"}, {"x 0", "failover", "5s"}}
	if got := merged.SlowRows(); !slices.EqualFunc(got, want, slices.Equal) {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestOnlyTheSlowestRunsAreKept(t *testing.T) {
	var d *Distribution
	for seed := range uint64(2 * maxSlow) {
		d = d.add(Job{"x", seed}, []int64{int64(5+seed) * int64(time.Second)})
	}
	if len(d.Slow) != maxSlow || d.Slow[maxSlow-1].Seed != maxSlow {
		t.Errorf("kept %v", d.Slow)
	}
}

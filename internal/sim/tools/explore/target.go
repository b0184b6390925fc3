package explore

import (
	"fmt"
	"time"

	"github.com/lockstep-log/lockstep/checker"
	"github.com/lockstep-log/lockstep/internal/sim/schedule"
)

// Target is a metric with its goals and the value that a sweep measured. docs/internals/simulation.md explains
// the metrics.
type Target struct {
	Metric string `json:"metric"`
	Plan   string `json:"plan"`   // value that is required
	Target string `json:"target"` // value that the project aims for, better than the required one

	// Times is set for metrics that are times, Value for all others. Both are nil if there
	// are no samples.
	Times   *Quantiles `json:"timesMs"`
	Value   *float64   `json:"value"`
	Unit    string     `json:"unit,omitempty"`
	Samples uint64     `json:"samples"`

	PlanMet *bool `json:"planMet"` // whether the measured value meets Plan; nil without samples
	Met     *bool `json:"met"`     // whether the measured value meets Target; nil without samples
}

// planLimitMs is the longest time that any election or failover may take.
const planLimitMs = 5000

// judgeTargets compares the report's metrics with their targets.
func (r *Report) judgeTargets() []Target {
	if r.OwnGuest {
		return nil // the targets are those of the engine
	}
	m := &r.Metrics
	lost, isr := r.verdict(checker.LostWrite), r.verdict(checker.ISRAccuracy)
	return []Target{
		times("leader election", "p99 < 1.5 s", m.ElectionMs, func(q *Quantiles) bool { return q.P99 < 1500 }),
		times("failover, connection closed", "p50 < 0.2 s, p99 < 1 s", m.DisconnectedMs, func(q *Quantiles) bool { return q.P50 < 200 && q.P99 < 1000 }),
		times("failover, silence", "p99 < 2 s", m.SilencedMs, func(q *Quantiles) bool { return q.P99 < 2000 }),
		value(Target{Metric: "data loss", Plan: "0", Target: "0", Unit: "records"}, float64(m.DataLoss), lost.Checked, m.DataLoss == 0),
		// This row has no measured value, because the overhead cannot be measured in virtual time.
		{Metric: "performance overhead", Plan: "< 20%", Target: "< 10%"},
		share("ISR accuracy", isr.Checked-min(uint64(isr.Violations), isr.Checked), isr.Checked),
		share("test pass rate", r.Passed, r.Seeds),
	}
}

// shownTargets returns the targets for a page. Programs have no elections and failovers, so their pages show none.
func (r *Report) shownTargets() []Target {
	if r.Programs {
		return nil
	}
	return r.Targets
}

// checkTargets returns an error if a target that was read from a file has a measured value, but no
// verdict on that value.
func (r *Report) checkTargets() error {
	for i := range r.Targets {
		if t := &r.Targets[i]; (t.Times != nil || t.Value != nil) && (t.Met == nil || t.PlanMet == nil) {
			return fmt.Errorf("the target for %q has a value but no verdict", t.Metric)
		}
	}
	return nil
}

func (r *Report) verdict(oracle string) Verdict {
	for _, v := range r.Oracles {
		if v.Name == oracle {
			return v
		}
	}
	return Verdict{}
}

func times(metric, target string, d *Distribution, met func(*Quantiles) bool) Target {
	t := Target{Metric: metric, Plan: "< 5 s", Target: target}
	if d != nil {
		q := d.Quantiles
		t.Times, t.Samples, t.PlanMet, t.Met = &q, q.Samples, new(q.Max < planLimitMs), new(met(&q))
	}
	return t
}

func value(t Target, v float64, samples uint64, met bool) Target {
	if samples > 0 {
		t.Value, t.Samples, t.PlanMet, t.Met = &v, samples, new(met), new(met)
	}
	return t
}

// share returns a target for a metric that counts correct results. The goal is 100%.
func share(metric string, right, all uint64) Target {
	t := Target{Metric: metric, Plan: "100%", Target: "100%", Unit: "%"}
	return value(t, 100*float64(right)/float64(max(all, 1)), all, right == all)
}

// TargetColumns returns the titles of the columns of Target.Cells.
func TargetColumns() []string {
	return []string{"metric", "required", "target", "p50", "p99", "max", "samples", "verdict"}
}

// Cells returns a row of the table of targets. If the metric has no measured value, the row says
// "no sample". Columns that do not apply to the metric are empty.
func (t *Target) Cells() []string {
	cells := []string{t.Metric, t.Plan, t.Target}
	switch {
	case t.Times != nil:
		for _, ms := range []float64{t.Times.P50, t.Times.P99, t.Times.Max} {
			cells = append(cells, schedule.Rounded(int64(ms*float64(time.Millisecond))).String())
		}
	case t.Value == nil:
		return append(cells, "no sample", "", "", "", "")
	case t.Unit == "%":
		cells = append(cells, percentText(*t.Value, *t.Met), "", "")
	default:
		cells = append(cells, fmt.Sprintf("%.0f %s", *t.Value, t.Unit), "", "")
	}
	return append(cells, thousands(t.Samples), t.word())
}

// percentText formats a percentage. The parameter `all` is true if the percentage is exactly 100%.
// If it is false, the text is never "100%", even if rounding would give that.
func percentText(pct float64, all bool) string {
	if text := fmt.Sprintf("%.3f%%", pct); !all && text != "100.000%" {
		return text
	}
	if !all {
		return "< 100%"
	}
	return "100%"
}

func (t *Target) word() string {
	switch {
	case *t.Met:
		return "met"
	case *t.PlanMet:
		return "required value met, target missed"
	default:
		return "missed"
	}
}

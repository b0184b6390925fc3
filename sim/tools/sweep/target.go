package sweep

import (
	"fmt"
	"slices"
	"time"

	"github.com/lockstep-log/lockstep/checker"
	"github.com/lockstep-log/lockstep/sim/known"
	"github.com/lockstep-log/lockstep/sim/runs"
	"github.com/lockstep-log/lockstep/sim/schedule"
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
	Met     *bool `json:"met"`     // whether the measured value meets Plan and Target; nil without samples

	// Excused counts the records that were lost with an excuse. They are not part of Value.
	Excused int `json:"excused,omitempty"`
	// MissedBy is a run that has missed Plan: the slowest one, or else the first.
	MissedBy Job `json:"missedBy,omitzero"`
}

// The overhead cannot be measured in virtual time, so its row points to the page with the result of live nodes.
const (
	overheadMetric = "performance overhead"
	overheadPage   = "see docs/reference/performance.md#the-six-requirements"
)

// LeftOutText says how many elections and failovers are not judged, and what the longest time is with them.
func (r *Report) LeftOutText() string {
	m := &r.Metrics
	if m.LeftOutMs == nil {
		return "no election or failover"
	}
	var all *Distribution
	all = all.merge(m.ElectionMs).merge(m.FailoverMs).merge(m.LeftOutMs)
	return fmt.Sprintf("%d of the elections and failovers, for injected delays; unfiltered maximum %v (%s, seed %d)",
		m.LeftOutMs.Samples, time.Duration(all.Max)*time.Millisecond, all.Longest.Scenario, all.Longest.Seed)
}

// SlowTitle is the title of Report.SlowRows.
const SlowTitle = "Runs with an election or a failover of 5 s or more"

// SlowRows lists the runs that have missed a required time: the run, the metric, and its longest sample.
func (r *Report) SlowRows() (rows [][]string) {
	add := func(what string, d *Distribution) {
		if d == nil {
			return
		}
		for _, s := range d.Slow {
			rows = append(rows, []string{fmt.Sprintf("%s %d", s.Scenario, s.Seed), what, (time.Duration(s.Ms) * time.Millisecond).String()})
		}
	}
	add("election", r.Metrics.ElectionMs)
	add("failover", r.Metrics.FailoverMs)
	add("left out for injected delays", r.Metrics.LeftOutMs)
	return rows
}

// judgeTargets compares the report's metrics with their targets.
func (r *Report) judgeTargets() []Target {
	if r.OwnGuest {
		return nil // the targets are those of the engine
	}
	m := &r.Metrics
	lost, isr := r.verdict(checker.LostWrite), r.verdict(checker.ISRAccuracy)
	loss := Target{Metric: "data loss", Plan: "0", Target: "0", Unit: "records", Excused: m.ExcusedLoss, MissedBy: r.firstViolator(checker.LostWrite)}
	var firstFailed Job
	if len(r.Failures) > 0 {
		firstFailed = r.Failures[0].Job
	}
	return []Target{
		times("leader election", "p99 < 1.5 s", m.ElectionMs, func(q *Quantiles) bool { return q.P99 < 1500 }),
		times("failover, connection closed", "p50 < 0.2 s, p99 < 1 s", m.DisconnectedMs, func(q *Quantiles) bool { return q.P50 < 200 && q.P99 < 1000 }),
		times("failover, silence", "p99 < 2 s", m.SilencedMs, func(q *Quantiles) bool { return q.P99 < 2000 }),
		value(loss, float64(m.DataLoss), lost.Checked, m.DataLoss == 0),
		{Metric: overheadMetric, Plan: "< 20%", Target: "< 10%"},
		share("ISR accuracy", isr.Checked-min(uint64(isr.Violations), isr.Checked), isr.Checked, r.firstViolator(checker.ISRAccuracy)),
		share("test pass rate", r.Passed, r.Seeds, firstFailed),
		// This row also has the failovers after a handover, and those of clients with long timeouts.
		times("failover, any cause", "p99 < 2 s", m.FailoverMs, func(q *Quantiles) bool { return q.P99 < 2000 }),
	}
}

// firstViolator returns the first run in which an oracle has reported a violation, or the zero value.
func (r *Report) firstViolator(oracle string) Job {
	for i := range r.FailedRuns {
		if f := &r.FailedRuns[i]; slices.ContainsFunc(f.Violations, func(v known.Violation) bool { return v.Oracle == oracle }) {
			return f.Job
		}
	}
	return Job{}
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
	if d == nil {
		return t
	}
	t.Times = new(d.Quantiles)
	t.Samples = d.Samples
	t.PlanMet = new(d.Max < float64(runs.RequiredRecovery.Milliseconds()))
	t.Met = new(*t.PlanMet && met(t.Times))
	if !*t.PlanMet {
		t.MissedBy = d.Longest
	}
	return t
}

func value(t Target, v float64, samples uint64, met bool) Target {
	if samples > 0 || !met {
		t.Value, t.Samples, t.PlanMet, t.Met = &v, samples, new(met), new(met)
	}
	return t
}

// share returns a target for a metric that counts correct results. The goal is 100%.
func share(metric string, right, all uint64, missedBy Job) Target {
	t := Target{Metric: metric, Plan: "100%", Target: "100%", Unit: "%", MissedBy: missedBy}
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
	case t.Metric == overheadMetric:
		return append(cells, "", "", "", "", overheadPage)
	case t.Value == nil:
		return append(cells, "no sample", "", "", "", "")
	case t.Unit == "%":
		cells = append(cells, percentText(*t.Value, *t.Met), "", "")
	case t.Excused > 0:
		cells = append(cells, fmt.Sprintf("%.0f %s (%s excused)", *t.Value, t.Unit, thousands(uint64(t.Excused))), "", "")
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

// word returns the verdict.
func (t *Target) word() string {
	switch {
	case *t.Met:
		return "met"
	case *t.PlanMet:
		return "required value met, target missed"
	case t.MissedBy == Job{}:
		return "missed"
	default:
		return fmt.Sprintf("missed (%s, seed %d)", t.MissedBy.Scenario, t.MissedBy.Seed)
	}
}

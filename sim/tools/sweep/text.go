package sweep

import (
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"
	"text/tabwriter"
	"time"
	"unicode"

	"github.com/lockstep-log/lockstep/checker"
	"github.com/lockstep-log/lockstep/sim/schedule"
	"github.com/lockstep-log/lockstep/sim/timeline"
	"github.com/lockstep-log/lockstep/sim/tools/story"
)

// WriteText writes the full text of a run to a file.
func WriteText(path string, s schedule.Schedule, o *Outcome) error {
	return WriteFile(path, func(w io.Writer) error { return Text(w, s, o, true) })
}

// Text describes a run for people: the opening of its story, the cluster, the violations, the timeline, the counts and
// the verdicts of the oracles. The last line is the result of the run. If `all` is false, a run of the engine
// that has passed gets only a summary, and one that has failed lacks long violations, parts of the timeline and the counters.
func Text(w io.Writer, s schedule.Schedule, o *Outcome, all bool) error {
	t := &page{}
	t.opening(o)
	switch {
	case o.Programs:
		t.programs(&s, o, all)
	case o.Passed && !all && len(o.Violations) == 0:
		t.summary(&s, o)
	default:
		t.engine(&s, o, all)
	}
	t.line("%s", VerdictLine(o))
	_, err := io.WriteString(w, timeline.Printable(t.text.String()))
	return err
}

// engine describes a run of the engine.
func (p *page) engine(s *schedule.Schedule, o *Outcome, all bool) {
	p.violations(o, all)
	p.cluster(s)
	p.unrecoverable(o)
	p.unproven(o)
	p.timeline(o, all)
	if o.Events > 0 { // the count is 0 if the run did not end
		p.happened(o)
	}
	if all {
		p.counters(o)
		p.oracles(o)
	}
	p.severity(o)
}

// VerdictLine returns the result of a run in one line.
func VerdictLine(o *Outcome) string {
	switch {
	case o.Passed && len(o.Known) > 0:
		return fmt.Sprintf("PASS seed=%d hash=%v with known failures: %s",
			o.Seed, o.Hash, strings.Join(o.KnownNames(), ", "))
	case o.Passed && o.Unrecoverable != "":
		return fmt.Sprintf("PASS seed=%d hash=%v unrecoverable: no correct system could have recovered", o.Seed, o.Hash)
	case o.Passed && len(o.Expected) > 0:
		return fmt.Sprintf("PASS seed=%d hash=%v with the expected violation of %s: %s", o.Seed, o.Hash, o.Expected[0].Oracle, Brief(o.Expected[0].Message))
	case o.Passed:
		return fmt.Sprintf("PASS seed=%d hash=%v", o.Seed, o.Hash)
	case o.Oracle() == checker.NothingProven && strings.HasPrefix(o.Violations[0].Message, notProven):
		return fmt.Sprintf("NOTHING PROVEN seed=%d hash=%v", o.Seed, o.Hash)
	case o.Oracle() == checker.NothingProven && strings.HasPrefix(o.Violations[0].Message, "faults["): // see MissedStep
		return fmt.Sprintf("NOTHING PROVEN seed=%d: the step of the saved failure did not come", o.Seed)
	}
	return fmt.Sprintf("FAIL seed=%d oracle=%s", o.Seed, o.Oracle())
}

// page is a text with sections of aligned columns.
type page struct{ text strings.Builder }

func (p *page) line(format string, args ...any) { fmt.Fprintf(&p.text, format+"\n", args...) }

// section prints a title and rows of tab-separated cells, aligned.
func (p *page) section(title string, rows func(row func(cells ...string))) {
	p.line("%s", title)
	t := tabwriter.NewWriter(&p.text, 0, 0, 3, ' ', 0)
	rows(func(cells ...string) {
		fmt.Fprintln(t, "  "+strings.Join(cells, "\t"))
	})
	_ = t.Flush() // writing to memory cannot fail
	p.line("")
}

func (p *page) happened(o *Outcome) {
	p.section("What happened", func(row func(...string)) {
		row("operations", OpsText(o.Ops))
		row("elections", fmt.Sprintf("%d; %s", o.Elections, QuantilesText(o.Metrics.ElectionMs)))
		row("failovers", QuantilesText(o.Metrics.FailoverMs))
		if o.Metrics.LeftOutMs != nil {
			row("left out", "for injected delays, "+QuantilesText(o.Metrics.LeftOutMs))
		}
		row("data loss", LossText(o.Metrics.DataLoss, o.Metrics.ExcusedLoss))
		if limits := limitsIn(sharesOf(Job{}, o)); limits != "" {
			row(LimitsTitle, limits)
		}
		row("ISR accuracy", accuracy(o.Metrics.ISRAccuracyPct))
		row("faults", Counts(o.Faults))
		row("time", fmt.Sprintf("%v virtual, %v real, %d events recorded", schedule.Rounded(o.VirtualNs), schedule.Rounded(o.WallNs), o.Events))
	})
}

// countersInARow is how many counters are printed on a line.
const countersInARow = 4

func (p *page) counters(o *Outcome) {
	var cells []string
	for _, name := range slices.Sorted(maps.Keys(o.Counters)) {
		if n := o.Counters[name]; n != 0 {
			cells = append(cells, fmt.Sprintf("%d %s", n, spaced(name)))
		}
	}
	if len(cells) == 0 {
		return
	}
	p.section("Counters, those that are not 0", func(row func(...string)) {
		for line := range slices.Chunk(cells, countersInARow) {
			row(line...)
		}
	})
}

// spaced converts the name of a counter to words, such as "lost unsynced writes".
func spaced(name string) string {
	var b strings.Builder
	for _, r := range name {
		if unicode.IsUpper(r) {
			b.WriteByte(' ')
		}
		b.WriteRune(unicode.ToLower(r))
	}
	return strings.Replace(b.String(), "isr ", "ISR ", 1)
}

func (p *page) oracles(o *Outcome) {
	p.section("Oracles", func(row func(...string)) {
		for _, v := range o.Oracles {
			row(v.Name, v.Text(), v.CheckedText())
		}
		if len(o.Oracles) == 0 {
			row("none ran")
		}
	})
}

// Text returns the verdict in words.
func (v Verdict) Text() string {
	switch {
	case v.Violations > 0:
		return fmt.Sprintf("FAILED, %d of %d", v.Violations, v.Checked)
	case v.Checked == 0:
		return "not exercised"
	default:
		return "ok"
	}
}

// CheckedText returns how many checks the oracle made. It also says how many of them were made
// after the run, on the recorded history.
func (v Verdict) CheckedText() string {
	switch v.InHistory {
	case 0:
		return fmt.Sprintf("%d checked", v.Checked)
	case v.Checked:
		return fmt.Sprintf("%d checked in the history", v.Checked)
	default:
		return fmt.Sprintf("%d checked, %d of them in the history", v.Checked, v.InHistory)
	}
}

// shownViolations is how many violations are printed. --verbose and --json show all.
const shownViolations = 10

func (p *page) violations(o *Outcome, all bool) {
	if len(o.Violations) == 0 {
		return
	}
	title := "Violations"
	if at, ok := firstViolation(o); ok {
		title += ", the first at " + instant(at)
	}
	p.section(title, func(row func(...string)) {
		shown := ""
		for i, v := range o.Violations {
			if i == shownViolations && !all {
				row(fmt.Sprintf("and %d more", len(o.Violations)-i))
				return
			}
			at := ""
			if v.AtNs != 0 {
				at = " at " + instant(v.AtNs)
			}
			text := Brief(v.Message)
			if v.Details != shown && v.Details != "" { // print a stack once: a bug in a state machine stops all replicas at the same line
				shown = v.Details
				text += "\n" + v.Details
			}
			row(v.Oracle + at + ": " + indented(text))
		}
	})
}

// unrecoverable prints the proof that recovery was impossible.
func (p *page) unrecoverable(o *Outcome) {
	if o.Unrecoverable == "" {
		return
	}
	p.section("Unrecoverable: the disks prove that no correct system could have recovered", func(row func(...string)) {
		row(indented(o.Unrecoverable))
	})
}

// unproven prints which part of a passed run proved nothing.
func (p *page) unproven(o *Outcome) {
	if !o.Passed || o.Unproven == "" {
		return
	}
	p.section("Nothing proven about the faults", func(row func(...string)) {
		row(o.Unproven)
		row("Use shorter or milder faults, or more operations, to test what clients get during them.")
	})
}

// firstViolation returns the earliest time of a violation. The result `ok` is false if no violation
// has a time.
func firstViolation(o *Outcome) (atNs int64, ok bool) {
	for _, v := range o.Violations {
		if v.AtNs != 0 && (!ok || v.AtNs < atNs) {
			atNs, ok = v.AtNs, true
		}
	}
	return atNs, ok
}

// Brief shortens the long quoted values in a message.
func Brief(message string) string { return story.Brief(message) }

// instant formats a time within a run, with milliseconds.
func instant(ns int64) string { return fmt.Sprintf("%.3fs", float64(ns)/1e9) }

func span(ns int64) time.Duration { return time.Duration(ns) }

// OpsText returns the number of operations by outcome, in words.
func OpsText(o Ops) string {
	return fmt.Sprintf("%d sent, %d answered: %d ok, %d failed, %d unknown",
		o.Total(), o.Total()-o.Unanswered, o.OK, o.Failed, o.Unknown-o.Unanswered)
}

// QuantilesText returns a metric in words. q is nil if it has no samples.
func QuantilesText(q *Quantiles) string {
	if q == nil {
		return "none measured"
	}
	ms := func(v float64) time.Duration { return schedule.Rounded(int64(v * 1e6)) }
	return fmt.Sprintf("%d measured: p50 %v, p99 %v, longest %v", q.Samples, ms(q.P50), ms(q.P99), ms(q.Max))
}

// DistributionText is like QuantilesText and also names the run with the longest time.
func DistributionText(d *Distribution) string {
	if d == nil {
		return QuantilesText(nil)
	}
	return fmt.Sprintf("%s (%s, seed %d)", QuantilesText(&d.Quantiles), d.Longest.Scenario, d.Longest.Seed)
}

func accuracy(pct *float64) string {
	if pct == nil {
		return "no samples"
	}
	return fmt.Sprintf("%.3f%%", *pct)
}

// Counts returns a text such as "crash 3, partition 2".
func Counts[N int | uint64](m map[string]N) string {
	if len(m) == 0 {
		return "none"
	}
	var parts []string
	for _, name := range slices.Sorted(maps.Keys(m)) {
		parts = append(parts, fmt.Sprintf("%s %d", name, m[name]))
	}
	return strings.Join(parts, ", ")
}

// Clip shortens a text to the given number of characters. It adds dots if it has removed something.
func Clip(text string, characters int) string {
	if r := []rune(text); len(r) > characters {
		return string(r[:characters]) + "..."
	}
	return text
}

package sweep

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/lockstep-log/lockstep/checker"
	"github.com/lockstep-log/lockstep/sim/schedule"
	"github.com/lockstep-log/lockstep/sim/tools/story"
)

// summary describes a run of the engine that has passed, on one screen.
func (p *page) summary(s *schedule.Schedule, o *Outcome) {
	p.section("What ran", func(row func(...string)) {
		row("scenario", fmt.Sprintf("%s, seed %d", s.Scenario, s.Seed))
		row("cluster", clusterText(s))
		row("time", fmt.Sprintf("%v simulated, in %v", schedule.Rounded(o.VirtualNs), schedule.Rounded(o.WallNs)))
	})
	p.section("Faults that struck", func(row func(...string)) {
		for _, line := range FaultLines(o.Faults) {
			row(line)
		}
	})
	p.section("What the clients saw", func(row func(...string)) {
		row("operations", OpsText(o.Ops))
		row("elections", QuantilesText(o.Metrics.ElectionMs))
		row("failovers", QuantilesText(o.Metrics.FailoverMs))
		if o.Metrics.LeftOutMs != nil {
			row("left out", "for injected delays, "+QuantilesText(o.Metrics.LeftOutMs))
		}
		row("data loss", LossText(o.Metrics.DataLoss, o.Metrics.ExcusedLoss))
	})
	p.unrecoverable(o)
	p.unproven(o)
	p.section(CheckedTitle, func(row func(...string)) {
		for _, cells := range CheckedRows(o.Oracles) {
			row(cells...)
		}
	})
	p.line("--verbose adds the settings, the timeline, the counters and a row for each oracle.")
}

func clusterText(s *schedule.Schedule) string {
	return fmt.Sprintf("%s; the clients' first topic has %s with %s, min.insync.replicas %d",
		story.Count(s.Nodes, "node"), story.Count(s.Partitions, "partition"), story.Count(s.Replication, "replica"), s.MinISR)
}

// longestFaultLine is the width at which FaultLines begins another line.
const longestFaultLine = 110

// FaultLines returns lines such as "9 crash, 2 partition", with the most frequent kind first.
func FaultLines[N int | uint64](counts map[string]N) []string {
	kinds := slices.Sorted(maps.Keys(counts))
	slices.SortStableFunc(kinds, func(a, b string) int { return cmp.Compare(counts[b], counts[a]) })
	var lines []string
	for _, kind := range kinds {
		item := fmt.Sprint(counts[kind], " ", kind)
		switch last := len(lines) - 1; {
		case counts[kind] == 0:
		case last < 0:
			lines = append(lines, item)
		case len(lines[last])+len(item) < longestFaultLine:
			lines[last] += ", " + item
		default:
			lines[last] += ","
			lines = append(lines, item)
		}
	}
	if len(lines) == 0 {
		return []string{"none"}
	}
	return lines
}

// CheckedTitle is the title of CheckedRows.
const CheckedTitle = "What was checked"

// mainPromises has the oracles that a summary names, by what they promise together.
var mainPromises = []struct {
	text    string
	oracles []string
}{
	{"the clients' history is linearizable, by an exact check and by porcupine", []string{checker.Linearizability}},
	{"acknowledged records were on enough disks, and none was lost without an excuse", []string{checker.Durability, checker.LostWrite}},
	{
		"Raft was safe: one leader in a term, matching logs, equal replicas",
		[]string{checker.ElectionSafety, checker.LeaderAppendOnly, checker.LogMatching, checker.LeaderCompleteness, checker.StateMachineSafety, checker.ReplicasEqual},
	},
	{"leaders reported the right in-sync replicas", []string{checker.ISRAccuracy}},
	{"the cluster recovered after the faults, wherever its disks allowed that", []string{checker.Convergence}},
}

// CheckedRows sums up the verdicts of the engine's oracles. Each row has a number of checks and what they have shown. An
// oracle with violations gets a row of its own, and a promise that nothing has tested gets none.
func CheckedRows(verdicts []Verdict) (rows [][]string) {
	checks := func(n uint64) string { return thousands(n) + " checks" }
	others := slices.DeleteFunc(slices.Clone(verdicts), func(v Verdict) bool { return v.Checked == 0 && v.Violations == 0 })
	for _, v := range others {
		if v.Violations > 0 {
			rows = append(rows, []string{checks(v.Checked), fmt.Sprintf("%s FAILED in %d of them", v.Name, v.Violations)})
		}
	}
	for _, promise := range mainPromises {
		isPart := func(v Verdict) bool { return slices.Contains(promise.oracles, v.Name) }
		n, broken := sumOf(others, isPart)
		if n > 0 && !broken {
			rows = append(rows, []string{checks(n), promise.text})
			others = slices.DeleteFunc(others, isPart)
		}
	}
	others = slices.DeleteFunc(others, func(v Verdict) bool { return v.Violations > 0 })
	if n, _ := sumOf(others, func(Verdict) bool { return true }); n > 0 {
		rows = append(rows, []string{checks(n), story.Count(len(others), "further oracle") + " found nothing wrong"})
	}
	if len(rows) == 0 {
		return [][]string{{"nothing"}}
	}
	width := 0
	for _, row := range rows {
		width = max(width, len(row[0]))
	}
	for _, row := range rows {
		row[0] = strings.Repeat(" ", width-len(row[0])) + row[0]
	}
	return rows
}

func sumOf(verdicts []Verdict, counts func(Verdict) bool) (checked uint64, broken bool) {
	for _, v := range verdicts {
		if counts(v) {
			checked += v.Checked
			broken = broken || v.Violations > 0
		}
	}
	return checked, broken
}

package commands

import (
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/lockstep-log/lockstep/sim/runs"
	"github.com/lockstep-log/lockstep/sim/tools/sweep"
)

// shownMessage is how many characters of a message are printed. The report contains all of them.
const shownMessage = 120

// printSweep prints a report that has its result.
func printSweep(w io.Writer, r *sweep.Report, f *sweepOutput) {
	var figures strings.Builder
	printFigures(&figures, r, f)
	printKnown(&figures, r, f.verbose)
	fmt.Fprint(w, figures.String())
	if r.Failed > 0 {
		const around = 7 // the lines before and after the causes
		printCauses(w, r, f, max(twoScreens-around-strings.Count(figures.String(), "\n"), leastLines))
	}
	if r.Failed == 0 || r.Tolerates() {
		minor := ""
		if r.Failed > 0 {
			minor = fmt.Sprintf(" minor=%d", r.Failed)
		}
		fmt.Fprintf(w, "%s seeds=%s runs=%d hashes=%v%s\n", r.Result.Verdict, seedsText(r), r.Seeds, r.Hashes, minor)
		return
	}
	first := r.Failures[0]
	aimed := ""
	if sweep.BaseScenario(first.Scenario) != first.Scenario {
		aimed = " scenario=" + first.Scenario
	}
	fmt.Fprintf(w, "FAIL seeds=%s failed=%d of %d, first seed=%d oracle=%s%s\n", seedsText(r), r.Failed, r.Seeds, first.Seed, first.Oracle, aimed)
	fmt.Fprintln(w, repeatFailure(&first, r.File))
}

// manyCauses is the number of causes from which a sweep of programs omits its statistics, to make room.
const manyCauses = 4

// printFigures prints what a report says apart from its failures.
func printFigures(w io.Writer, r *sweep.Report, f *sweepOutput) {
	t := NewTable(w, "Sweep")
	t.Row("runs", r.RunsText())
	if text := r.SeverityText(); text != "" {
		t.Row("failures", text)
	}
	if r.Shard.Of > 0 {
		t.Row("shard", fmt.Sprintf("%v: the seeds whose remainder, divided by %d, is %d", r.Shard, r.Shard.Of, r.Shard.Index))
	}
	for _, p := range r.Parts {
		t.Row("part", p.String())
	}
	elapsed := time.Duration(r.ElapsedNs).Round(10 * time.Millisecond)
	t.Row("time", fmt.Sprintf("%v, %.1f seeds/s, %.0f virtual seconds per second", elapsed, r.SeedsPerSecond, r.VirtualPerReal))
	if shrinking := time.Duration(r.ShrinkNs).Round(10 * time.Millisecond); shrinking > 0 {
		t.Row("shrinking", fmt.Sprintf("%v of that time; --shrink sets its share", shrinking))
	}
	if r.Failed > 0 && r.RepeatNs > 0 && r.ElapsedNs > 0 {
		t.Row("new seeds", fmt.Sprintf("%.0f%% of the time", 100-100*float64(r.ShrinkNs+r.RepeatNs)/float64(r.ElapsedNs)))
	}
	t.Row("operations", r.OpsText())
	if text := r.UnprovenText(); text != "" {
		t.Row("availability", text)
	}
	if !r.Programs && f.verbose { // the targets have the main figures
		t.Row("elections", fmt.Sprintf("%d; %s", r.Elections, sweep.DistributionText(r.Metrics.ElectionMs)))
		t.Row("failover", sweep.DistributionText(r.Metrics.FailoverMs))
		if limits := r.EngineLimits(); limits != "" {
			t.Row(sweep.LimitsTitle, limits)
		}
	}
	if !r.Programs {
		t.Row("left out", r.LeftOutText())
		t.Row("data loss", sweep.LossText(r.Metrics.DataLoss, r.Metrics.ExcusedLoss))
	}
	if r.Audited > 0 {
		t.Row("audit", fmt.Sprintf("%d runs repeated, %d of them with another hash", r.Audited, r.Nondeterministic()))
	}
	if r.PeakWorkerBytes > 0 {
		t.Row("memory", fmt.Sprintf("at most %d MiB in a worker process", r.PeakWorkerBytes>>20))
	}
	t.End()
	brief := r.Programs && len(r.Causes) >= manyCauses && !f.verbose
	switch {
	case brief:
	case r.Programs:
		printPrograms(w, r, f)
	case f.verbose:
		printEngine(w, r, f)
	default:
		printSummary(w, r, f)
	}
	printTried(w, r, f.verbose)
	printSometimes(w, r, brief)
	printHarmless(w, r, "Servers that exited on their own (# stands for a number)", runs.Exit, r.Exits(), f.verbose)
	printHarmless(w, r, sweep.ToleratedTitle, runs.Tolerated, r.Tolerated(), f.verbose)
	printSkipped(w, r)
}

// printPrograms prints what a sweep says about programs.
func printPrograms(w io.Writer, r *sweep.Report, f *sweepOutput) {
	printCounts(w, "Faults", r.Faults, f.verbose)
	printCounts(w, "Counters", r.Counters, f.verbose)
	others := slices.Concat(r.Sometimes(), r.Exits(), r.Skipped(), r.Tolerated(), r.Remarked())
	if f.probes == probesOn && len(r.Probes) > len(others) {
		printProbes(w, r)
	}
	if len(r.Oracles) > 0 {
		printOracles(w, r, f.verbose)
	}
}

// printSummary prints what a sweep says about the engine, on one screen.
func printSummary(w io.Writer, r *sweep.Report, f *sweepOutput) {
	printTargets(w, r)
	t := NewTable(w, "Faults that struck")
	for _, line := range sweep.FaultLines(r.Faults) {
		t.Row(line)
	}
	t.End()
	t = NewTable(w, sweep.CheckedTitle)
	for _, row := range sweep.CheckedRows(r.Oracles) {
		t.Row(row...)
	}
	t.End()
	if f.probes == probesOn {
		fmt.Fprintf(w, "The runs reached %d of %d rare situations that are counted (probes).\n", reachedProbes(r), len(r.Probes))
	}
	fmt.Fprintln(w, "--verbose adds the counters, the probes, what was explored, and a row for each oracle.")
}

// printEngine prints all that a sweep says about the engine.
func printEngine(w io.Writer, r *sweep.Report, f *sweepOutput) {
	printTargets(w, r)
	if rows := r.SlowRows(); len(rows) > 0 {
		t := NewTable(w, sweep.SlowTitle)
		for _, row := range rows {
			t.Row(row...)
		}
		t.End()
	}
	printCounts(w, "Faults", r.Faults, true)
	printCounts(w, "Counters", r.Counters, true)
	printExplored(w, r)
	if f.probes == probesOn {
		printProbes(w, r)
	}
	printOracles(w, r, true)
	printExcuses(w, "Unrecoverable: the disks prove that no correct system could have recovered", &r.Unrecoverable)
	printExcuses(w, sweep.NothingDuringFaults, &r.Unproven)
}

// printTargets prints the metrics of a sweep, such as the time of a failover, beside the values
// that they should reach.
func printTargets(w io.Writer, r *sweep.Report) {
	if len(r.Targets) == 0 {
		return
	}
	t := NewTable(w, "Targets")
	t.Row(sweep.TargetColumns()...)
	for i := range r.Targets {
		t.Row(r.Targets[i].Cells()...)
	}
	t.End()
}

func seedsText(r *sweep.Report) string {
	text := fmt.Sprintf("%d..%d", r.From, r.To)
	if r.Shard.Of > 0 {
		text += " shard=" + r.Shard.String()
	}
	return text
}

func reachedProbes(r *sweep.Report) (n int) {
	for _, p := range r.Probes {
		if p.Runs > 0 {
			n++
		}
	}
	return n
}

// countsInARow is how many counts are printed on a line.
const countsInARow = 4

// printCounts prints counts by name. Unless `all` is true, it leaves out counts of 0.
func printCounts[N int | uint64](w io.Writer, title string, counts map[string]N, all bool) {
	var cells []string
	for _, name := range slices.Sorted(maps.Keys(counts)) {
		if n := counts[name]; n != 0 || all {
			cells = append(cells, fmt.Sprintf("%d %s", n, name))
		}
	}
	if len(cells) == 0 {
		return
	}
	t := NewTable(w, title)
	for line := range slices.Chunk(cells, countsInARow) {
		t.Row(line...)
	}
	t.End()
}

// printOracles prints the verdicts of the oracles. Unless `all` is true, oracles that had nothing to
// check and no run with their subject are only listed by name, on a separate line.
func printOracles(w io.Writer, r *sweep.Report, all bool) {
	t := NewTable(w, "Oracles")
	var idle []string
	for _, v := range r.Oracles {
		if v.Checked == 0 && v.Violations == 0 && r.ChancesOf(v.Name).Runs == 0 && !all {
			idle = append(idle, v.Name)
			continue
		}
		verdict := v.Text()
		if v.Violations > 0 && len(r.KnownRuns) > 0 && !slices.ContainsFunc(r.Causes, func(c sweep.Cause) bool { return c.Oracle == v.Name }) {
			verdict = "only known failures"
		}
		if share := r.ShareText(v.Name); share != "" {
			t.Row(v.Name, verdict, "could have failed in "+share, v.CheckedText())
		} else {
			t.Row(v.Name, verdict, v.CheckedText())
		}
	}
	t.End()
	if len(idle) > 0 {
		fmt.Fprintf(w, "Not exercised: %s\n\n", strings.Join(idle, ", "))
	}
	if head, rows := r.Costliest(); len(rows) > 0 {
		t = NewTable(w, sweep.CostliestTitle)
		t.Row(head...)
		for _, row := range rows {
			t.Row(row...)
		}
		t.End()
	}
}

// printExcuses prints the first runs that passed with an excuse.
func printExcuses(w io.Writer, title string, u *sweep.Excuses) {
	if u.Count == 0 {
		return
	}
	t := NewTable(w, title)
	for _, e := range u.First {
		proof, _, _ := strings.Cut(e.Proof, "\n")
		t.Row(fmt.Sprintf("%s %d", e.Scenario, e.Seed), sweep.Clip(proof, shownMessage))
	}
	if more := u.Count - uint64(len(u.First)); more > 0 {
		t.Row(fmt.Sprintf("and %d more", more))
	}
	t.End()
}

// printProbes lists the situations that a sweep counts (runs.Probe): first those that never
// occurred, then the rare ones, then the frequent ones.
func printProbes(w io.Writer, r *sweep.Report) {
	var reached, rare, never []runs.Probe
	for _, p := range sweep.DeclaredProbes() {
		if _, declared := r.Probes[p.Name]; !declared {
			continue // the build that made the report did not count this situation
		}
		switch {
		case r.Probes[p.Name].Runs == 0:
			never = append(never, p)
		case r.Rare(p.Name):
			rare = append(rare, p)
		default:
			reached = append(reached, p)
		}
	}
	t := NewTable(w, fmt.Sprintf("Probes: %d reached, %d rare, %d never", len(reached), len(rare), len(never)))
	for _, p := range never {
		t.Row("never", p.Name, p.About)
	}
	for _, p := range rare {
		t.Row("rare", p.Name, fmt.Sprintf("in %d runs: %s", r.Probes[p.Name].Runs, p.About))
	}
	for _, p := range reached {
		n := r.Probes[p.Name]
		t.Row("reached", p.Name, fmt.Sprintf("in %d runs, %d times", n.Runs, n.Times))
	}
	t.End()
}

// printSometimes lists the conditions that the programs want to hold in some run.
func printSometimes(w io.Writer, r *sweep.Report, onlyNever bool) {
	names := slices.DeleteFunc(r.Sometimes(), func(name string) bool { return onlyNever && r.Probes[runs.Sometimes+name].Runs > 0 })
	if len(names) == 0 {
		return
	}
	t := NewTable(w, "Sometimes")
	for _, name := range names {
		if n := r.Probes[runs.Sometimes+name]; n.Runs == 0 {
			t.Row(name, "NEVER")
		} else {
			t.Row(name, fmt.Sprintf("in %d of %d runs, first with seed %d", n.Runs, r.Seeds, n.First.Seed))
		}
	}
	t.End()
}

// printSkipped lists what clients have left out because a server refuses it.
func printSkipped(w io.Writer, r *sweep.Report) {
	names := r.Skipped()
	if len(names) == 0 {
		return
	}
	t := NewTable(w, "Operations that were skipped, and so not tested")
	for _, name := range names {
		t.Row(fmt.Sprintf("in %d of %d runs", r.Probes[runs.Skipped+name].Runs, r.Seeds), name)
	}
	t.End()
}

// shownHarmless is how many rows printHarmless prints without --verbose.
const shownHarmless = 5

// printHarmless lists the probes with a prefix. They count failures with which a run passes, so nothing else would show them.
func printHarmless(w io.Writer, r *sweep.Report, title, prefix string, names []string, all bool) {
	if len(names) == 0 {
		return
	}
	t := NewTable(w, title)
	for i, name := range names {
		if i == shownHarmless && !all {
			t.Row(fmt.Sprintf("and %d more", len(names)-i), "--verbose lists them")
			break
		}
		n := r.Probes[prefix+name]
		t.Row(fmt.Sprintf("in %d of %d runs, first with seed %d", n.Runs, r.Seeds, n.First.Seed), name)
	}
	t.End()
}

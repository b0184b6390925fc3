package explore

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"github.com/lockstep-log/lockstep/internal/sim/runs"
	"github.com/lockstep-log/lockstep/internal/sim/tools/story"
)

// ToleratedTitle is the title of the failures that runs.Tolerated counts.
const ToleratedTitle = "Failures during the faults, which count only for the tests under the key always"

// Tolerated returns these failures, beginning with the one that the most runs have.
func (r *Report) Tolerated() []string { return byRuns(r, runs.Tolerated) }

// byRuns is like probesAfter, with the most frequent probe first.
func byRuns(r *Report, prefix string) []string {
	names := probesAfter(r, prefix)
	slices.SortStableFunc(names, func(a, b string) int { return cmp.Compare(r.Probes[prefix+b].Runs, r.Probes[prefix+a].Runs) })
	return names
}

// Unchecked returns what must follow the verdict on runs with these counters if they pass, or "".
func Unchecked(counters map[string]uint64) (text string) {
	if counters[runs.OnlyRecovery] > 0 {
		text += " (only recovery was checked by the tests)"
	}
	if counters[runs.Uncounted] > 0 {
		text += " (the tests could not be counted)"
	}
	if counters[runs.OnlyLoad] > 0 {
		text += " (recovery was not checked)"
	}
	return text
}

// UncheckedAdvice returns paragraphs that say how to check what Unchecked names, or "".
func UncheckedAdvice(counters map[string]uint64) (text string) {
	if counters[runs.Uncounted] > 0 {
		text += `Only the exit code of the tests was checked, so tests that skip or do not run would pass. To have them counted,
let the runner write a JUnit file, whose name ends in .xml:
  RSpec     --format RspecJunitFormatter --out /tmp/junit.xml
  PHPUnit   --log-junit /tmp/junit.xml
  .NET      dotnet test --logger junit
  CTest     --output-junit /tmp/junit.xml
  Bats      --report-formatter junit
Maven and Gradle write such files themselves. A script can print lines such as "# pass 3" and "# skipped 0" instead.

`
	}
	if counters[runs.OnlyLoad] > 0 {
		text += "A load ends with the faults, so a server that never answers again would pass. Add a client with the key tests.\n\n"
	}
	return text
}

func (p *page) tolerated(o *Outcome) {
	names := slices.DeleteFunc(slices.Sorted(maps.Keys(o.Probes)), func(name string) bool { return !strings.HasPrefix(name, runs.Tolerated) })
	if len(names) == 0 {
		return
	}
	p.section(ToleratedTitle, func(row func(...string)) {
		for _, name := range names {
			row(story.Count(int(o.Probes[name]), "time"), strings.TrimPrefix(name, runs.Tolerated))
		}
	})
}

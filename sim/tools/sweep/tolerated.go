package sweep

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"github.com/lockstep-log/lockstep/sim/runs"
	"github.com/lockstep-log/lockstep/sim/tools/story"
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

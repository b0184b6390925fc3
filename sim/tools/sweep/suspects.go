package sweep

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/lockstep-log/lockstep/sim/schedule"
)

// evidence has what faults have led to in all runs of a sweep, by the name of their step and by their outcome. A run has
// a dozen faults at steps and mostly needs one, so a good guess saves most runs of shrinking.
type evidence map[string]map[string]StepHits

func evidenceOf(t *Tried) evidence {
	all := evidence{}
	if t != nil {
		for _, s := range t.Steps {
			all[s.String()] = s.Hits
		}
	}
	return all
}

// against estimates the share of the runs with a fault that fail, and less if there are few. Other faults at its step
// count half.
func (e evidence) against(f *schedule.Fault) float64 {
	var failed, passed float64
	for outcome, hits := range e[f.Where] {
		weight := 0.5
		kind, side, _ := strings.Cut(outcome, " of ")
		if side == f.Side && (kind == f.Kind || f.OnConnection()) {
			weight = 1
		}
		failed += weight * float64(hits.Failed.Runs)
		passed += weight * float64(hits.Passed.Runs)
	}
	return failed / (failed + 2*passed + 1) // a failed run accuses all its faults, but a passed one clears each
}

// suspects returns the faults at steps of a run, the most suspicious first.
func (e evidence) suspects(run *FailedRun) (all []schedule.Fault) {
	for _, i := range slices.Sorted(maps.Keys(run.Pinned)) {
		all = append(all, run.Pinned[i])
	}
	slices.SortStableFunc(all, func(a, b schedule.Fault) int { return cmp.Compare(e.against(&b), e.against(&a)) })
	return all
}

// promise says how likely shrinking is to find quickly that a run needs a step that no shrunk run of its part needs.
func (e evidence) promise(p *part, m *member) (best float64) {
	for _, f := range m.Pinned {
		if slices.ContainsFunc(p.isolated, func(other *member) bool { return other.sample.onlyStep() == f.Where }) {
			return -1
		}
		best = max(best, e.against(&f))
	}
	return best
}

// onlyStep returns the step of a sample that has a single fault, or "".
func (s *Sample) onlyStep() string {
	if faults := s.Schedule.Faults; len(faults) == 1 && faults[0].AtStep() {
		return faults[0].Where
	}
	return ""
}

// otherSteps returns the end of a part's story. It names the other steps at which one fault has been enough.
func (p *part) otherSteps(told *Sample) string {
	var b strings.Builder
	named := []string{"", told.onlyStep()}
	for _, m := range p.isolated {
		if step := m.sample.onlyStep(); !slices.Contains(named, step) {
			named = append(named, step)
			fmt.Fprintf(&b, "One %s at %q is enough, too, in seed %d.\n", m.sample.Schedule.Faults[0].Kind, step, m.Seed)
		}
	}
	return b.String()
}

// trySuspects tries the most suspicious fault alone, and then the first three, each also alone if they are enough.
func (w *sampling) trySuspects(r *reducer) {
	only := func(from, to int) bool {
		return to <= len(w.suspects) && r.edits([]Edit{func(s *schedule.Schedule) { s.Faults = slices.Clone(w.suspects[from:to]) }})
	}
	if !only(0, 1) && only(0, 3) && !only(1, 2) {
		only(2, 3)
	}
}

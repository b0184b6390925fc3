package sweep

import (
	"fmt"
	"slices"
)

// KnownMatch says what one known failure has matched in a sweep.
type KnownMatch struct {
	Name string `json:"name"`
	Link string `json:"link,omitempty"`
	Runs int    `json:"runs"`
	// Causes has a run for each cause among these, as far as the sweep can tell them apart.
	Causes []Job `json:"causes,omitempty"`
}

// knownMatches returns an element for each known failure.
func (r *Report) knownMatches(groups []*group) (all []KnownMatch) {
	for _, f := range r.Known {
		match := KnownMatch{Name: f.Name, Link: f.Link, Runs: r.KnownRuns[f.Name]}
		runs := r.jobsOf(func(run *FailedRun) bool { return slices.Contains(run.knownNames(), f.Name) })
		match.Runs -= len(runs) - countSeeds(runs)
		for _, g := range groups {
			if g.known == f.Name {
				match.Causes = append(match.Causes, g.examples(r.FaultKinds())...)
			}
		}
		all = append(all, match)
	}
	return all
}

// examples returns a run for each cause in the group of a known failure. If the pattern no longer matches a run once that
// is shrunk, the run only happened to have its conditions, which counts as a further cause.
func (g *group) examples(kinds []string) (all []Job) {
	for _, p := range g.split(kinds) {
		if len(p.isolated) > 0 {
			all = append(all, p.isolated[0].Job)
		}
	}
	escaped := func(m *member) bool {
		return m.effort() >= Isolated && m.sample.Run.Violations[m.sample.Index].Known == ""
	}
	if i := slices.IndexFunc(g.members, escaped); i >= 0 && len(all) == 1 {
		if own := slices.IndexFunc(g.members, func(m *member) bool { return !escaped(m) }); own >= 0 {
			return []Job{g.members[own].Job, g.members[i].Job}
		}
	}
	if len(all) == 0 {
		return []Job{g.members[0].Job}
	}
	return all
}

// Warning says that the pattern matches several causes or none, or returns "".
func (m *KnownMatch) Warning() string {
	switch {
	case m.Runs == 0:
		return "matches no run of this sweep; remove it once its bug is fixed"
	case len(m.Causes) > 1:
		return fmt.Sprintf("matches %d causes, as in %s; narrow it", len(m.Causes), SeedsText(m.Causes))
	default:
		return ""
	}
}

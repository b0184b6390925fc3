package sweep

import (
	"fmt"
	"iter"
	"maps"
	"slices"
	"strings"

	"github.com/lockstep-log/lockstep/sim/runs"
	"github.com/lockstep-log/lockstep/sim/timeline"
)

// Unaccepted says why a single run that has passed proves nothing, and what to do about that. It returns "" if the
// cluster file accepts all remarks on the run.
func (r *Registry) Unaccepted(o *Outcome) string {
	counts := func(remark *runs.Remark, _ string) bool { return remark.Scope == runs.OneRun }
	return strings.Join(unaccepted(maps.Keys(o.Probes), r.Accepted, counts), "\n")
}

// Unaccepted is like Registry.Unaccepted for a sweep. A shard leaves to the merged report what needs all runs.
func (r *Report) Unaccepted() []string {
	if !r.OwnGuest { // there is no cluster file
		return nil
	}
	probes := map[string]uint64{}
	for name, n := range r.Probes {
		probes[name] = n.Runs
	}
	for _, m := range r.KnownMatches {
		if len(m.Causes) > 1 {
			runs.WideKnownFailures.Note(probes, m.Name)
		}
	}
	return unaccepted(maps.Keys(probes), r.Accepted, func(remark *runs.Remark, probe string) bool {
		inAll := probes[probe] == r.Seeds && r.Shard.Of <= 1
		switch remark.Scope {
		case runs.AllRuns:
			return inAll
		case runs.ManyRuns:
			return inAll && r.Seeds >= runs.EnoughRuns
		default:
			return probes[probe] > 0
		}
	})
}

// unaccepted is like Registry.Unaccepted for a saved failure and its neighbours.
func (w *verification) unaccepted() string {
	switch {
	case w.Registry.KnownFor == "": // there is no cluster file
	case w.Saved.Neighbours == 0:
		runs.UnmeasuredFailures.Note(w.probes, "its rate was not measured")
	case reliesOnClients(&w.Saved):
		runs.UnmeasuredFailures.Note(w.probes, "it needed rare random choices of the clients")
	}
	counts := func(r *runs.Remark, _ string) bool { return r.Scope == runs.OneRun || r == runs.UnmeasuredFailures }
	return strings.Join(unaccepted(maps.Keys(w.probes), w.Registry.Accepted, counts), "\n  ")
}

// unaccepted returns a text for each remark that counts and is not accepted, and then the line that would accept them.
func unaccepted(probes iter.Seq[string], accepted []string, counts func(*runs.Remark, string) bool) (texts []string) {
	names := slices.Clone(accepted)
	sorted := slices.Sorted(probes)
	for _, remark := range runs.Remarks {
		var details []string
		for _, probe := range sorted {
			if detail, notes := remark.Detail(probe); notes && counts(remark, probe) {
				details = append(details, detail)
			}
		}
		if len(details) > 0 && !slices.Contains(accepted, remark.Name) {
			names = append(names, remark.Name)
			texts = append(texts, notProven+remark.What+": "+detailsText(details)+remark.Remedy)
		}
	}
	if len(texts) == 0 {
		return nil
	}
	const advice = "to pass all the same, write this line into the cluster file: accept: [%s]"
	return append(texts, fmt.Sprintf(advice, strings.Join(names, ", ")))
}

// detailsText returns the first details, each followed by a semicolon.
func detailsText(details []string) (text string) {
	const mostShown = 3
	for _, detail := range details[:min(len(details), mostShown)] {
		if detail != "" {
			text += timeline.Printable(Clip(detail, keptMessage)) + "; "
		}
	}
	if more := len(details) - mostShown; more > 0 {
		text += fmt.Sprintf("and %d more; ", more)
	}
	return text
}

// Remarked returns the names of the probes that only note a remark, without runs.Remarked.
func (r *Report) Remarked() []string { return probesAfter(r, runs.Remarked) }

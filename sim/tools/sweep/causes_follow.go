package sweep

import (
	"cmp"
	"slices"

	"github.com/lockstep-log/lockstep/sim/known"
)

// earliestNew returns the earliest violation of a run that is no known failure, or nil.
func earliestNew(r *known.Run) (first *known.Violation) {
	for i := range r.Violations {
		v := &r.Violations[i]
		if v.Known == "" && (first == nil || (v.AtNs != 0 && (first.AtNs == 0 || v.AtNs < first.AtNs))) {
			first = v
		}
	}
	return first
}

// leadingGroups returns the signatures of a run's new violations that are no consequences of others. These are the earliest
// one, which comes first, and each panic, which is a bug whatever has happened before.
func leadingGroups(r *known.Run) []Signature {
	first := earliestNew(r)
	if first == nil {
		return nil
	}
	all := []Signature{groupOf(first)}
	for i := range r.Violations {
		v := &r.Violations[i]
		if v.Known == "" && blamed(v) != nil && !slices.Contains(all, groupOf(v)) {
			all = append(all, groupOf(v))
		}
	}
	return all
}

// onlyFollows reports whether another violation comes first in each run of a part, before and after shrinking.
func (p *part) onlyFollows() bool {
	return !slices.ContainsFunc(p.runs, func(m *member) bool {
		return !m.follows || (m.sample != nil && slices.Contains(leadingGroups(&m.sample.Run), p.Signature))
	})
}

// origins maps each part that is probably a consequence to the part that comes first in most of its runs. That one is never
// a consequence itself.
func origins(all []*part) map[*part]*part {
	first := map[Job]*part{}
	for _, p := range all {
		for _, m := range p.runs {
			if !m.follows && groupOf(earliestNew(&m.Run)) == p.Signature {
				first[m.Job] = p
			}
		}
	}
	origin := map[*part]*part{}
	for _, p := range all {
		if !p.onlyFollows() {
			continue
		}
		runs := map[*part]int{}
		for _, m := range p.runs {
			earlier := first[m.Job]
			if p.needsMoreThan(earlier) {
				continue
			}
			runs[earlier]++
			if runs[earlier] > runs[origin[p]] {
				origin[p] = earlier
			}
		}
	}
	return origin
}

// needsMoreThan reports whether shrinking has shown that a part needs a severe fault or a setting that another does without.
// A frequent failure precedes unrelated ones by chance.
func (p *part) needsMoreThan(other *part) bool {
	if len(p.isolated) == 0 || len(other.isolated) == 0 {
		return false
	}
	lacks := func(kind string) bool { return !slices.Contains(other.needs.severeFaults(), kind) }
	return slices.ContainsFunc(p.needs.severeFaults(), lacks) || len(p.needs.and(&other.needs).Settings) < len(p.needs.Settings)
}

// causesOf returns the causes of all parts, the rarest first, and after them the consequences in the same order.
func (r *Report) causesOf(all []*part) (causes []Cause) {
	origin := origins(all)
	of := map[*part]Cause{}
	for _, p := range all {
		of[p] = r.causeOf(p)
	}
	slices.SortStableFunc(all, func(a, b *part) int {
		return cmp.Or(oneIf(origin[a] != nil)-oneIf(origin[b] != nil), len(a.runs)-len(b.runs), r.compareJobs(of[a].Runs[0], of[b].Runs[0]))
	})
	for i, p := range all {
		c := of[p]
		c.Number = i + 1
		c.Follows = slices.Index(all, origin[p]) + 1
		causes = append(causes, c)
	}
	return causes
}

func oneIf(condition bool) int {
	if condition {
		return 1
	}
	return 0
}

// Following returns the consequences of the cause with a number. For 0, it returns the causes that follow no other.
func (r *Report) Following(number int) (all []*Cause) {
	for i := range r.Causes {
		if r.Causes[i].Follows == number {
			all = append(all, &r.Causes[i])
		}
	}
	return all
}

package sweep

import (
	"cmp"
	"slices"

	"github.com/lockstep-log/lockstep/sim/known"
	"github.com/lockstep-log/lockstep/sim/schedule"
)

// Cause stands for the violations that have the same signature and need the same things. It is a guess at one bug.
type Cause struct {
	Number int `json:"number"` // from 1, the rarest first, and consequences last
	// Follows is the number of the cause of which this one is probably a consequence, or 0.
	Follows int `json:"follows,omitempty"`
	Signature
	Runs []Job `json:"runs"`
	// Severity is that of its worst run.
	Severity string `json:"severity,omitempty"`
	// Needs is what its shrunk runs need. If Effort is below Isolated, it is only what all its runs have.
	Needs  Needs  `json:"needs"`
	Effort Effort `json:"effort"`
	// Pattern matches its runs, and is what sim known adds to the known failures.
	Pattern known.Pattern `json:"pattern"`

	// Smallest is the run that Story tells. Schedule is nil if no story was saved.
	Smallest Job                `json:"smallest"`
	Schedule *schedule.Schedule `json:"schedule,omitempty"`
	Story    string             `json:"story"`
	// Path is where SaveCauses has written the schedule.
	Path string `json:"path,omitempty"`
}

// Effort says how far a schedule was shrunk.
type Effort int

// The efforts.
const (
	NotShrunk    Effort = iota
	PartlyShrunk        // the time ended, or it was shrunk for another violation
	Isolated            // the violation was gone without each kind of its faults, and with the first value of each setting
	FullyShrunk         // see EndedSmallest
)

// Sample is the smallest schedule so far for one violation of a failed run.
type Sample struct {
	Job
	Signature Signature         `json:"signature"`
	Effort    Effort            `json:"effort"`
	Schedule  schedule.Schedule `json:"schedule"`
	Run       known.Run         `json:"run"`   // what the run of Schedule has shown
	Index     int               `json:"index"` // of the violation in Run
	Needs     Needs             `json:"needs"`
	Story     string            `json:"story"`
}

// member is one violation of a failed run.
type member struct {
	*FailedRun
	index   int
	has     Needs
	sample  *Sample // or nil
	tried   bool    // shrinking has had its turn
	follows bool    // it is new, and not among the leadingGroups of its run
}

func (m *member) violation() *known.Violation { return &m.Violations[m.index] }

// sampleIsOfAnother reports whether the violation is new, and the sample is of a similar one in its run that has since
// become known.
func (m *member) sampleIsOfAnother() bool {
	if m.sample == nil || m.violation().Known != "" {
		return false
	}
	name := m.sample.Run.Violations[m.sample.Index].Known
	return name != "" && slices.ContainsFunc(m.Violations, func(v known.Violation) bool { return v.Known == name && groupOf(&v) == groupOf(m.violation()) })
}

func (m *member) effort() Effort {
	if m.sample == nil {
		return NotShrunk
	}
	return m.sample.Effort
}

// group has the violations with one signature that are new, or are the same known failure: see groupOf.
type group struct {
	Signature
	known   string
	members []*member
	usual   *frequencies // of the whole report
}

// groups returns the groups of all violations, in the order of their first runs.
func (r *Report) groups() (all []*group) {
	type id struct {
		Signature
		known string
	}
	byID, samples := map[id]*group{}, map[sampleID]*Sample{}
	for i := range r.Samples {
		s := r.Samples[i]                                          // a copy, because the list changes while the groups are in use
		at := sampleID{s.Job, groupOf(&s.Run.Violations[s.Index])} // another build may have grouped it in another way
		if old := samples[at]; old == nil || old.Effort < s.Effort {
			samples[at] = &s
		}
	}
	usual := &frequencies{with: map[string]int{}}
	for run := range r.FailedRuns {
		f := &r.FailedRuns[run]
		usual.add(f)
		leading := leadingGroups(&f.Run)
		for i := range f.Violations {
			at := id{groupOf(&f.Violations[i]), f.Violations[i].Known}
			g := byID[at]
			if g == nil {
				g = &group{Signature: at.Signature, known: at.known, usual: usual}
				byID[at], all = g, append(all, g)
			}
			if n := len(g.members); n == 0 || g.members[n-1].Job != f.Job {
				m := &member{FailedRun: f, index: i, has: needsOf(&f.Run, i), sample: samples[sampleID{f.Job, g.Signature}]}
				m.follows = g.known == "" && !slices.Contains(leading, g.Signature)
				if m.sampleIsOfAnother() {
					m.sample = nil
				}
				m.tried, g.members = m.effort() >= Isolated, append(g.members, m)
			}
		}
	}
	return all
}

type sampleID struct {
	Job
	Signature
}

// part has the members of a group that have one cause.
type part struct {
	*group
	isolated []*member // those whose samples have shown what the cause needs; none in the part that has the rest
	runs     []*member
	needs    Needs
	pattern  known.Pattern // only the circumstances, until all parts are complete
}

// split divides a group by what its shrunk runs need. Each other run joins the first part whose needs it has. Those that
// have the needs of none form a last part, and are the next ones to shrink.
func (g *group) split(kinds []string) (parts []*part) {
	isolated := slices.DeleteFunc(slices.Clone(g.members), func(m *member) bool { return m.effort() < Isolated })
	slices.SortStableFunc(isolated, func(a, b *member) int { return cmp.Compare(a.sample.Needs.weight(), b.sample.Needs.weight()) })
	for _, m := range isolated {
		i := slices.IndexFunc(parts, func(p *part) bool { return !p.needs.differ(&m.sample.Needs) })
		if i < 0 {
			i, parts = len(parts), append(parts, &part{group: g, needs: m.sample.Needs})
		}
		p := parts[i]
		p.needs, p.isolated, p.runs = p.needs.and(&m.sample.Needs), append(p.isolated, m), append(p.runs, m)
	}
	for _, p := range parts {
		p.require(kinds)
	}
	parts = inOrderOfChoice(parts)
	rest := &part{group: g}
	for _, m := range g.members {
		if m.effort() >= Isolated {
			continue
		}
		to := rest
		if i := slices.IndexFunc(parts, func(p *part) bool { return p.fits(m) }); i >= 0 {
			to = parts[i]
		}
		to.runs = append(to.runs, m)
	}
	if len(rest.runs) > 0 {
		rest.generalize(kinds)
		parts = append(parts, rest)
	}
	return parts
}

// weight is larger for needs that fewer runs have.
func (n *Needs) weight() int {
	return 100*len(n.severeFaults()) + 10*len(n.Settings) + len(n.Faults)
}

// fits reports whether a run has the circumstances of a part, also as far as it was shrunk.
func (p *part) fits(m *member) bool {
	return p.pattern.Matches(&m.Run, m.index) && (m.sample == nil || p.pattern.Matches(&m.sample.Run, m.sample.Index))
}

// covers reports whether the pattern of p matches the smallest run of another part.
func (p *part) covers(other *part) bool {
	m := other.smallest()
	if m.sample == nil {
		return p.pattern.Matches(&m.Run, m.index)
	}
	return p.pattern.Matches(&m.sample.Run, m.sample.Index)
}

// inOrderOfChoice sorts parts for the runs that fit several: a special case comes before the general one, and otherwise the
// part that more runs fit.
func inOrderOfChoice(parts []*part) []*part {
	special, fitting := map[*part]int{}, map[*part]int{}
	for _, p := range parts {
		for _, other := range parts {
			if other != p && other.covers(p) {
				special[p]++
			}
		}
		for _, m := range p.members {
			if p.fits(m) {
				fitting[p]++
			}
		}
	}
	slices.SortStableFunc(parts, func(a, b *part) int { return cmp.Or(special[b]-special[a], fitting[b]-fitting[a]) })
	return parts
}

// smallest returns the run that explains a part best.
func (p *part) smallest() *member {
	size := func(m *member) []int {
		if m.sample == nil {
			return []int{2, oneIf(m.follows), len(m.has.Faults), int(m.Events)}
		}
		return []int{int(min(max(Isolated-m.effort(), 0), 1)), oneIf(m.sample.Needs.After != ""), len(m.sample.Schedule.Faults), -int(m.effort()), int(m.Events)}
	}
	return slices.MinFunc(p.runs, func(a, b *member) int { return slices.Compare(size(a), size(b)) })
}

// Conclude computes Causes and KnownMatches from the failed runs and their samples.
func (r *Report) Conclude() {
	groups := r.groups()
	r.Causes, r.KnownMatches = nil, r.knownMatches(groups)
	var all []*part
	for _, g := range groups {
		if g.known == "" {
			all = append(all, complete(g.split(r.FaultKinds()), r.FaultKinds())...)
		}
	}
	tellPanicsApart(all)
	r.Causes = r.causesOf(all)
	r.rateCauses()
}

// causeOf returns the cause of a part, without its number.
func (r *Report) causeOf(p *part) Cause {
	m := p.smallest()
	c := Cause{Signature: signatureOf(m.violation()), Needs: p.needs, Effort: m.effort(), Pattern: p.pattern, Smallest: m.Job, Story: m.violation().Message + "\n"}
	if m.sample != nil {
		c.Schedule = &m.sample.Schedule
		c.Story = m.sample.Story + p.otherSteps(m.sample)
	}
	for _, m := range p.runs {
		c.Runs = append(c.Runs, m.Job)
	}
	if c.Effort < Isolated { // a weaker kind may do, but the runs do not have that
		c.Needs.Faults = p.injectedInAll(&c.Needs)
	}
	slices.SortFunc(c.Runs, r.compareJobs)
	return c
}

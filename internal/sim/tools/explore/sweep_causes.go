package explore

import (
	"slices"
	"sync"
	"sync/atomic"
	"time"
)

// untold has the stories that a sweep gets when it repeats its failed runs. They cost no further run, so each cause has a
// story even if there is no time to shrink. The report only gets those that it needs.
type untold struct {
	sync.Mutex
	asked   map[Signature]int
	samples map[sampleID]*Sample
}

// storiesOfGroup is for how many runs of one signature a sweep of whole programs asks for stories. The runs of other guests
// take much longer with a story, so only the first one gets it.
const storiesOfGroup = 100

// wants reports whether the repetition of a failed run should bring its stories.
func (u *untold) wants(r *Registry, out *Outcome) (wanted bool) {
	u.Lock()
	defer u.Unlock()
	if u.asked == nil {
		u.asked, u.samples = map[Signature]int{}, map[sampleID]*Sample{}
	}
	for i := range out.shown.Violations {
		if v := &out.shown.Violations[i]; v.Known == "" {
			signature := groupOf(v)
			u.asked[signature]++
			wanted = wanted || u.asked[signature] == 1 || r.OwnProcesses && u.asked[signature] <= storiesOfGroup
		}
	}
	return wanted
}

func (u *untold) add(all []Sample) {
	u.Lock()
	defer u.Unlock()
	for i := range all {
		u.samples[sampleID{all[i].Job, all[i].Signature}] = &all[i]
	}
}

// fill gives a story to each cause that has none. No run may be going on.
func (u *untold) fill(r *Report) {
	for _, g := range r.groups() {
		if g.known != "" {
			continue
		}
		for _, p := range g.split(r.FaultKinds()) {
			if p.smallest().sample != nil {
				continue
			}
			for _, m := range p.runs {
				m.sample = u.samples[sampleID{m.Job, g.Signature}]
			}
			if s := p.smallest().sample; s != nil {
				r.setSample(s)
			}
		}
	}
}

// repeatsOfKnown is how many runs of each known failure are repeated like failed ones. The others are only audited.
const repeatsOfKnown = 3

// repeatsKnown reports whether a run is among the first ones of a known failure.
func (s *Sweep) repeatsKnown(out *Outcome) (first bool) {
	for _, name := range out.KnownNames() {
		n, _ := s.knownRepeats.LoadOrStore(name, new(atomic.Int64))
		first = n.(*atomic.Int64).Add(1) <= repeatsOfKnown || first
	}
	return first
}

// mayShrink returns how much of its share of the time a sweep has not used yet.
func (s *Sweep) mayShrink(r *Report) time.Duration {
	share := float64(s.Shrink) / AuditAll
	return time.Duration(share/(1-share)*float64(r.ElapsedNs-r.ShrinkNs)) - time.Duration(r.ShrinkNs)
}

// reserveFor returns how long before its end a sweep with a time limit should stop starting seeds, because of a failed run.
// The parameter `left` is the time that remained when the sweep last began to start seeds.
func (s *Sweep) reserveFor(r *Report, f *FailedRun, left time.Duration) time.Duration {
	reserve := time.Duration(float64(left) * float64(s.Shrink) / AuditAll)
	if f.firstNew() == nil {
		if !slices.ContainsFunc(f.knownNames(), func(name string) bool { return !r.sampled(name) }) {
			return 0
		}
		reserve /= 4
	}
	return min(reserve, time.Duration(float64(s.Time)*float64(s.Shrink)/AuditAll)-s.shrunkFor)
}

// sampled reports whether a run of a known failure has been shrunk.
func (r *Report) sampled(name string) bool {
	return slices.ContainsFunc(r.Samples, func(s Sample) bool { return s.Effort >= Isolated && s.Run.Violations[s.Index].Known == name })
}

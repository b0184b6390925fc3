package sweep

import (
	"context"
	"slices"
	"sync"
	"time"

	"github.com/lockstep-log/lockstep/sim/schedule"
)

// untold has the stories that a sweep gets when it repeats its failed runs. They cost no further run, so each cause has a
// story even if there is no time to shrink. The report only gets those that it needs.
type untold struct {
	sync.Mutex
	asked   map[Signature]int
	samples map[sampleID]*Sample
}

// wants reports whether the repetition of a failed run should bring its stories, which take time.
func (u *untold) wants(out *Outcome) (wanted bool) {
	u.Lock()
	defer u.Unlock()
	if u.asked == nil {
		u.asked = map[Signature]int{}
	}
	for _, signature := range leadingGroups(out.shown) {
		u.asked[signature]++
		wanted = wanted || u.asked[signature] <= repeatsOfGroup
	}
	return wanted
}

func (u *untold) add(all []Sample) {
	u.Lock()
	defer u.Unlock()
	if u.samples == nil {
		u.samples = map[sampleID]*Sample{}
	}
	for i := range all {
		u.samples[sampleID{all[i].Job, all[i].Signature}] = &all[i]
	}
}

// fill gives a story to each cause that has none. It returns a run of each cause for which it has none either, apart from
// consequences. No run may be going on.
func (u *untold) fill(r *Report) (lacking []Job) {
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
			if m := p.smallest(); m.sample != nil {
				r.setSample(m.sample)
			} else if !m.follows && m.WallNs > 0 && !p.slow() && !slices.Contains(lacking, m.Job) {
				lacking = append(lacking, m.Job)
			}
		}
	}
	return lacking
}

// tellCauses gives the causes their stories. If shrinking has split a cause off whose runs were not repeated, it repeats one.
func (s *Sweep) tellCauses(ctx context.Context, r *Report) error {
	lacking := s.untold.fill(r)
	if len(lacking) == 0 || s.shrunkFor == 0 || ctx.Err() != nil {
		return nil
	}
	began := time.Now()
	var schedules []schedule.Schedule
	for _, job := range lacking[:min(len(lacking), promptGroups)] {
		planned, err := s.Registry.Schedule(job)
		if err != nil {
			return err
		}
		schedules = append(schedules, planned)
	}
	workers := newCrew(s.Pool)
	workers.tell = true
	defer workers.retire()
	for batch := range slices.Chunk(schedules, s.Pool.Workers) {
		outs, err := workers.run(ctx, batch)
		if err != nil { // these causes keep only their messages
			break
		}
		for i, out := range outs {
			s.untold.add(s.Registry.samplesOf(lacking[i], batch[i], out))
		}
		lacking = lacking[len(batch):]
	}
	r.RepeatNs += int64(time.Since(began))
	s.untold.fill(r)
	return nil
}

// leastShrinking is granted to a sweep without a time limit, so that a short one also isolates its first cause.
const leastShrinking = 2 * time.Second

// mayShrink returns how much of its share of the time a sweep has not used yet.
func (s *Sweep) mayShrink(r *Report) time.Duration {
	share := float64(s.Shrink) / AuditAll
	used := time.Duration(r.ShrinkNs) + s.repeats.excess(time.Duration(r.ElapsedNs))
	left := time.Duration(share/(1-share)*float64(time.Duration(r.ElapsedNs)-used)) - used
	if s.Shrink > 0 && s.Time == 0 {
		left = max(left, leastShrinking-time.Duration(r.ShrinkNs))
	}
	return left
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

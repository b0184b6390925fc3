package sweep

import (
	"cmp"
	"context"
	"slices"
	"strings"
	"time"

	"github.com/lockstep-log/lockstep/checker"
)

// UsualShrinkShare is the share of a sweep's time that sim sweep lets shrinking take, in millionths.
const UsualShrinkShare = 200_000

// Limits of what a sweep shrinks.
const (
	samplesOfGroup = 8
	samplesOfCause = 3
	samplesOfKnown = 2
	// leastRuns is how many runs must fit into the time of a whole search, of which a few only check its result.
	leastRuns = 12
)

// step is a reason to shrink a run. The steps are in the order of their importance.
type step int

const (
	explain    step = iota // no shrunk run explains it
	explainFar             // likewise, but it follows another violation, whose samples may explain it too
	trim                   // it is the best sample of a cause, and has several faults
	reduce                 // likewise, but anything may change; it gets its share of half of the time
	confirm                // it may have another cause than the one to which it was assigned
	checkKnown             // its known failure may match several causes
	finish                 // like reduce, with all the time that is left
	confirmMore
)

// task is the work on one violation of one run.
type task struct {
	step
	*part
	of      *member
	limit   time.Duration // of real time
	workers int
}

// examination shrinks runs of a report's groups until its time is over.
type examination struct {
	*Sweep
	report   *Report
	groups   []*group
	evidence evidence
	parts    map[*group][]*part
	deadline time.Time
	busy     map[*member]bool
	reduced  map[*member]step // the last one of trim, reduce and finish
}

// examine shrinks for at most the given time. Each worker has a task of its own.
func (s *Sweep) examine(ctx context.Context, r *Report, limit time.Duration) error {
	e := &examination{
		Sweep: s, report: r, groups: r.groups(), parts: map[*group][]*part{}, deadline: time.Now().Add(limit),
		busy: map[*member]bool{}, reduced: map[*member]step{}, evidence: evidenceOf(r.Tried),
	}
	type end struct {
		task    *task
		samples []Sample
		err     error
	}
	ends, free := make(chan end), s.Pool.Workers
	var failed error
	for {
		for free > 0 && failed == nil && ctx.Err() == nil {
			t := e.next(free)
			if t == nil {
				break
			}
			e.busy[t.of], t.of.tried, free = true, true, free-t.workers
			if s.Shrinking != nil {
				s.Shrinking(t.Signature, time.Until(e.deadline))
			}
			work := e.prepare(t)
			go func() {
				samples, err := work.run(ctx)
				ends <- end{t, samples, err}
			}()
		}
		if len(e.busy) == 0 {
			return failed
		}
		done := <-ends
		delete(e.busy, done.task.of)
		free, failed = free+done.task.workers, cmp.Or(failed, done.err)
		for i := range done.samples {
			e.add(&done.samples[i])
		}
	}
}

// add keeps a sample, unless its violation has a better one or is not among those of the original run.
func (e *examination) add(s *Sample) {
	for _, g := range e.groups {
		i := slices.IndexFunc(g.members, func(m *member) bool { return g.Signature == s.Signature && m.Job == s.Job })
		if i < 0 {
			continue
		}
		if old := g.members[i].sample; old != nil && cmp.Or(int(old.Effort-s.Effort), len(s.Schedule.Faults)-len(old.Schedule.Faults)) > 0 {
			continue
		}
		g.members[i].sample = s
		delete(e.parts, g)
		e.report.setSample(s)
	}
}

func (r *Report) setSample(s *Sample) {
	r.Samples = slices.DeleteFunc(r.Samples, func(old Sample) bool { return old.Job == s.Job && old.Signature == s.Signature })
	r.Samples = append(r.Samples, *s)
}

// next returns the most important task that fits into the time, or nil. Once each cause is isolated, rare ones come first.
func (e *examination) next(free int) *task {
	var all []*task
	waiting := map[step]int{}
	for _, g := range e.groups {
		if e.parts[g] == nil {
			e.parts[g] = g.split(e.report.FaultKinds())
		}
		for _, p := range e.parts[g] {
			for _, t := range e.tasksOf(p) {
				all = append(all, t)
				waiting[t.step]++
			}
		}
	}
	slices.SortStableFunc(all, func(a, b *task) int {
		if a.step == b.step && a.step <= explainFar { // so that as many causes as possible get their turn
			return cmp.Or(oneIf(b.of.begun())-oneIf(a.of.begun()), cmp.Compare(a.of.cost(), b.of.cost()))
		}
		return cmp.Or(cmp.Compare(a.step, b.step), len(a.runs)-len(b.runs))
	})
	left := time.Until(e.deadline)
	for _, t := range all {
		needed := 2 * time.Duration(t.of.WallNs)
		t.limit, t.workers = left, 1
		if t.step == trim {
			t.limit = min(left, max(left*time.Duration(e.Pool.Workers)/time.Duration(2*waiting[trim]), 2*needed))
		}
		if t.step == reduce || t.step == finish {
			t.workers = max(free/len(all), 1)
			t.limit = min(left, left*time.Duration(e.Pool.Workers)/time.Duration(waiting[t.step]))
			if t.step == reduce {
				t.limit /= 2
			}
			needed = leastRuns * time.Duration(t.of.WallNs)
		}
		if t.step == finish && left >= needed { // if the time is not enough for all, the rarest causes get it
			t.limit = max(t.limit, needed)
		}
		if t.limit > needed || t.step == finish && t.limit == needed {
			return t
		}
	}
	return nil
}

// slow reports whether the runs of a part do not end or do not repeat, so that a sweep leaves them alone.
func (p *part) slow() bool {
	v := p.runs[0].violation()
	return slices.Contains([]string{checker.Hang, checker.Memory, checker.Nondeterminism}, v.Oracle) || strings.HasPrefix(v.Message, workerDied)
}

// tasksOf returns what could be done next for a part. Only one of its runs is shrunk at a time.
func (e *examination) tasksOf(p *part) (all []*task) {
	if p.slow() || slices.ContainsFunc(p.runs, func(m *member) bool { return e.busy[m] }) {
		return nil
	}
	tried := func(among []*member) (n int) {
		for _, m := range among {
			if m.tried {
				n++
			}
		}
		return n
	}
	want := func(s step, m *member) {
		if m != nil && m.WallNs > 0 { // the cost of a run that never ended is not known
			all = append(all, &task{step: s, part: p, of: m})
		}
	}
	if p.known != "" {
		if tried(p.members) < samplesOfKnown {
			want(checkKnown, p.untried(e.evidence))
		}
		return all
	}
	follows := p.onlyFollows()
	switch n := tried(p.runs); {
	case tried(p.members) >= samplesOfGroup || n >= samplesOfCause:
	case len(p.isolated) == 0 && follows:
		want(explainFar, p.untried(e.evidence))
	case len(p.isolated) == 0:
		want(explain, p.untried(e.evidence))
	case n == 1:
		want(confirm, p.untried(e.evidence))
	default:
		want(confirmMore, p.untried(e.evidence))
	}
	if m := p.smallest(); m.effort() == Isolated {
		for _, s := range []step{trim, reduce, finish} {
			worth := !follows
			if s == trim {
				worth = len(m.sample.Schedule.Faults) > 1
			}
			if e.reduced[m] < s && worth {
				want(s, m)
			}
		}
	}
	return all
}

// untried returns the run of a part to shrink next, or nil. The first one has the best suspect, or is the cheapest.
// The others are those whose messages are the least usual, because they are the most likely to have another cause.
func (p *part) untried(e evidence) *member {
	shapes, alike := map[*member]string{}, map[string]int{}
	var open []*member
	for _, m := range p.runs[:min(len(p.runs), keptKnown)] {
		if !m.tried {
			open = append(open, m)
		}
		if len(p.isolated) > 0 {
			shapes[m] = withoutNumbers(m.violation().Message)
			alike[shapes[m]]++
		}
	}
	if len(open) == 0 {
		return nil
	}
	return slices.MinFunc(open, func(a, b *member) int {
		return cmp.Or(oneIf(a.follows)-oneIf(b.follows), oneIf(b.begun())-oneIf(a.begun()), alike[shapes[a]]-alike[shapes[b]], cmp.Compare(e.promise(p, b), e.promise(p, a)), cmp.Compare(a.cost(), b.cost()))
	})
}

// begun reports whether the time ran out while the run was being isolated. It is finished before another is begun.
func (m *member) begun() bool { return m.effort() == PartlyShrunk }

// cost estimates the work of isolating a run.
func (m *member) cost() uint64 { return uint64(len(m.has.Faults)+2) * (m.Events + 1) }

// prepare returns the work of a task, which shares nothing with the examination.
func (e *examination) prepare(t *task) *sampling {
	w := &sampling{
		registry: e.Registry, pool: e.Pool, job: t.of.Job, signature: t.Signature, known: t.known != "", has: t.of.has,
		names: t.of.knownNames(), cost: time.Duration(t.of.WallNs), deadline: time.Now().Add(t.limit), step: t.step,
	}
	w.said = t.of.violation().Said
	w.pinned = t.of.Pinned
	w.suspects = e.evidence.suspects(t.of.FailedRun)
	w.pool.Workers = t.workers
	if from := cmp.Or(t.of.sample, e.untold.samples[sampleID{t.of.Job, t.Signature}]); from != nil {
		w.best = new(*from)
	}
	if t.step == trim || t.step == reduce || t.step == finish {
		e.reduced[t.of] = t.step
	}
	if len(t.runs) >= severalRuns {
		w.likely = new(t.shared())
	}
	return w
}

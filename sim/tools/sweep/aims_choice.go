package sweep

import (
	"cmp"
	"slices"

	"github.com/lockstep-log/lockstep/sim"
	"github.com/lockstep-log/lockstep/sim/runs"
	"github.com/lockstep-log/lockstep/sim/schedule"
	"github.com/lockstep-log/lockstep/sim/timeline"
)

// aimChoice chooses the faults of aimed runs. It prefers the steps that no run has hit, and takes turns between these
// and the special ways to hit a step. After that, it tries all ways again, each time with a new seed and another
// occurrence.
type aimChoice struct {
	steps  map[timeline.Step]*aimedStep
	seen   map[Signature]bool // the causes so far
	yields map[manner]*yield
	chosen map[Job]bool
}

// aimedStep is what is known about a step.
type aimedStep struct {
	digest  string
	reached int // by so many seeds
	hit     bool
	aimed   bool // it was chosen because no run had hit it
	ways    []*way
}

// manner is a fault without its step.
type manner struct {
	kind, mode string
	inRecovery bool
}

// way is one manner of hitting one step.
type way struct {
	manner
	yield
	step    *aimedStep
	order   int  // among the ways of its step
	special bool // seeds seldom or never inject it
	first   bool // it is among those for a step that no run has hit

	seed Job // the last clean one that offers it
	nth  int // the occurrence in that seed
}

// yield counts aimed runs, and those among them that have only failed with causes that were seen before.
type yield struct{ tries, repeats int }

func newAimChoice(before *Tried) aimChoice {
	c := aimChoice{
		steps: map[timeline.Step]*aimedStep{}, seen: map[Signature]bool{}, yields: map[manner]*yield{},
		chosen: map[Job]bool{},
	}
	if before != nil {
		for _, s := range before.Steps {
			c.steps[s.Step] = &aimedStep{digest: runs.DigestOf(s.Step), reached: int(s.Runs), hit: len(s.Hits) > 0}
		}
	}
	return c
}

// takeSeed takes the result of the next seed.
func (c *aimChoice) takeSeed(job Job, result seedResult) {
	c.isNews(result.causes)
	for i := range result.steps {
		count := &result.steps[i]
		s := c.steps[count.Step]
		if s == nil {
			if len(c.steps) >= mostSteps {
				continue
			}
			s = &aimedStep{digest: runs.DigestOf(count.Step)}
			c.steps[count.Step] = s
		}
		s.reached += oneIf(count.Reachable)
		s.hit = s.hit || len(count.Hits) > 0
		if result.clean && count.Reachable {
			c.offerWays(s, job, count)
		}
	}
}

// takeAimed takes the result of the next aimed run.
func (c *aimChoice) takeAimed(w *way, causes []Signature) {
	if len(causes) > 0 && !c.isNews(causes) {
		w.repeats++
		c.yields[w.manner].repeats++
	}
}

// isNews notes causes, and reports whether one is new.
func (c *aimChoice) isNews(causes []Signature) (news bool) {
	for _, cause := range causes {
		news = news || !c.seen[cause]
		c.seen[cause] = true
	}
	return news
}

// offerWays notes how a step can be hit in the run of a seed.
func (c *aimChoice) offerWays(s *aimedStep, seed Job, count *runs.StepCount) {
	offer := func(m manner, nth int) *way {
		i := slices.IndexFunc(s.ways, func(w *way) bool { return w.manner == m })
		if i < 0 {
			i = len(s.ways)
			s.ways = append(s.ways, &way{manner: m, step: s, order: len(s.ways)})
			c.yields[m] = cmp.Or(c.yields[m], &yield{})
		}
		s.ways[i].seed = seed
		s.ways[i].nth = nth
		return s.ways[i]
	}
	anyOccurrence := 1 + int(sim.Mix(seed.Seed, sim.Sum([]byte(s.digest)))%uint64(max(count.Openings, 1)))
	for _, kind := range kindsToAim(count) {
		offer(manner{kind: kind}, anyOccurrence).first = true
	}
	for _, kind := range []string{schedule.FullDisk, schedule.FailSync, schedule.Crash, schedule.PowerLoss} {
		if !count.OnDisk() || !slices.Contains(count.Kinds, kind) {
			continue
		}
		fails := kind == schedule.FullDisk || kind == schedule.FailSync
		if count.InRecovery > 0 {
			offer(manner{kind: kind, inRecovery: true}, count.InRecovery).special = fails
		}
		offer(manner{kind: kind}, anyOccurrence)
	}
	if count.LengthAtRisk > 0 && slices.Contains(count.Kinds, schedule.PowerLoss) {
		offer(manner{kind: schedule.PowerLoss, mode: lostLength}, count.LengthAtRisk).special = true
	}
}

// kindsToAim returns the first faults for a step: the loss of a message, or a crash and then a power loss at an
// operation of a disk. If the cluster file permits none of these, it returns another.
func kindsToAim(s *runs.StepCount) []string {
	forbidden := func(kind string) bool { return !slices.Contains(s.Kinds, kind) }
	best := []string{schedule.Reset}
	if s.OnDisk() {
		best = []string{schedule.Crash, schedule.PowerLoss}
	}
	if best = slices.DeleteFunc(best, forbidden); len(best) > 0 {
		return best
	}
	others := slices.DeleteFunc(slices.Clone(schedule.KindsAtSteps), forbidden)
	return others[:min(len(others), 1)]
}

// choose returns the next aimed run and its way, or nil if there is none. It is told whether special ways have their
// turn.
func (c *aimChoice) choose(specialTurn bool) (Job, *way) {
	var best *way
	var bestRank []int
	for _, s := range c.steps {
		for _, w := range s.ways {
			rank := c.rank(w, specialTurn)
			better := best == nil ||
				cmp.Or(slices.Compare(rank, bestRank), cmp.Compare(s.digest, best.step.digest), w.order-best.order) < 0
			if better && !c.chosen[w.job()] {
				best = w
				bestRank = rank
			}
		}
	}
	if best == nil {
		return Job{}, nil
	}
	job := best.job()
	best.step.aimed = best.step.aimed || best.isMissed()
	c.chosen[job] = true
	best.tries++
	c.yields[best.manner].tries++
	return job, best
}

// isMissed reports whether the way is still to be tried because no seed has hit its step.
func (w *way) isMissed() bool { return w.first && w.tries == 0 && (!w.step.hit || w.step.aimed) }

func (w *way) job() Job {
	nth := w.nth
	if w.isMissed() {
		nth = 1
	}
	return aimedJob(w.seed, w.kind, w.step.digest, nth, w.mode)
}

// How many tries of a way count as much as one of these.
const (
	triesPerRepeat  = 8 // a run that has only repeated a cause
	triesOfSpecials = 4 // a try of a way that is not special
)

// rank returns numbers by which ways are sorted, the most promising first.
func (c *aimChoice) rank(w *way, specialTurn bool) []int {
	all := c.yields[w.manner]
	repeats := triesPerRepeat * all.repeats / max(all.tries, 1) // what this manner has shown at all steps
	switch {
	case specialTurn && w.special && w.tries+repeats == 0:
		return []int{0, 0, w.step.reached}
	case w.isMissed(): // a step gets its second fault only after all others have had one
		return []int{1, oneIf(w.step.aimed), w.step.reached}
	}
	cost := 1 + w.tries + triesPerRepeat*w.repeats + repeats
	if !w.special {
		cost *= triesOfSpecials
	}
	return []int{2, cost, w.step.reached}
}

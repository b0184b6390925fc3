package sweep

import (
	"cmp"
	"context"
	"slices"
	"time"

	"github.com/lockstep-log/lockstep/sim/schedule"
)

const (
	mostTies     = 6  // steps that are tried for a fault
	mostLateTies = 10 // runs after which a search that has reached its limit ties no further fault
)

// tying makes a shrunk schedule independent of the programs' timing and of their line numbers.
type tying struct {
	*search
	best schedule.Schedule
	last *Outcome // of best
	runs int
}

// tie drops the faults that have done nothing, lets the others wait for steps, and leaves these steps time to come. Each
// change is made only if the failure stays.
func (s *search) tie(ctx context.Context, best schedule.Schedule) schedule.Schedule {
	t := &tying{search: s, best: best}
	s.crew.nearby = true
	defer func() { s.crew.nearby = false }()
	if len(best.Faults) == 0 || !t.take(ctx, best) {
		return best
	}
	if len(t.last.Missed) > 0 {
		t.take(ctx, Edited(best, func(c *schedule.Schedule) {
			for i := range slices.Backward(best.Faults) {
				if t.last.whyMissed(i) != "" {
					c.Faults = slices.Delete(c.Faults, i, i+1)
				}
			}
		}))
	}
	named := func(f schedule.Fault) bool { return f.Where != "" }
	if len(t.last.Nearby) == 0 && !slices.ContainsFunc(t.best.Faults, named) {
		return t.best
	}
	roomy := t.leaveTime(ctx) // a step may come a little later than the fault did
	for i := range t.best.Faults {
		if s.found.Ended == EndedSmallest || t.runs < mostLateTies {
			t.tieFault(ctx, i)
		}
	}
	if !roomy {
		t.leaveTime(ctx)
	}
	return t.best
}

// fails returns the outcome of a schedule if it has the failure, and otherwise nil.
func (t *tying) fails(ctx context.Context, c schedule.Schedule) *Outcome {
	if c.Validate() != nil || ctx.Err() != nil {
		return nil
	}
	t.runs++
	out, err := t.crew.one(ctx, 0, &c)
	if err != nil || !t.accepts(out) {
		return nil
	}
	return out
}

func (t *tying) take(ctx context.Context, c schedule.Schedule) bool {
	out := t.fails(ctx, c)
	if out != nil {
		t.best = c
		t.last = out
	}
	return out != nil
}

func (t *tying) leaveTime(ctx context.Context) bool {
	return t.take(ctx, Edited(t.best, func(c *schedule.Schedule) { c.DurationNs += max(c.DurationNs/4, int64(time.Second)) }))
}

// tieFault prefers a step that also fails with another seed, because any other may only happen to come at the right time.
func (t *tying) tieFault(ctx context.Context, i int) {
	from := t.best
	f := from.Faults[i]
	if f.Where != "" && f.Where == f.StableWhere() {
		return
	}
	ties := slices.DeleteFunc(slices.Clone(t.last.Nearby[i]), func(tie schedule.Fault) bool { return tie.Kind != f.Kind })
	ties = ties[:min(len(ties), mostTies)]
	if f.Where != "" { // the failure is known to need this place, so one step is as good as it gets
		f.Where = f.StableWhere()
		ties = slices.Insert(ties, min(len(ties), 1), f)
	}
	missed := len(t.last.Missed)
	tied := false
	for _, tie := range ties {
		c := Edited(from, func(c *schedule.Schedule) { c.Faults[i] = tie })
		out := t.fails(ctx, c)
		if out == nil || len(out.Missed) > missed {
			continue
		}
		other := c
		other.ClientSeed = cmp.Or(c.ClientSeed, c.Seed)
		other.Seed++
		final := f.Where != "" || len(c.Faults) > 2 || t.fails(ctx, other) != nil
		if final || !tied {
			t.best = c
			t.last = out
			tied = true
		}
		if final {
			return
		}
	}
}

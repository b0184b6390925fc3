package explore

import (
	"context"
	"fmt"
	"slices"

	"github.com/lockstep-log/lockstep/internal/sim/schedule"
)

// Measure runs from leastMeasured to mostMeasured neighbours, until enoughFailed have failed.
const (
	leastMeasured = 20
	mostMeasured  = 200
	enoughFailed  = 12
)

// These are numbers of neighbours that reach their steps.
const (
	leastNeeded      = 16
	neededIfNoRate   = 28
	mostNeeded       = 2000
	chanceOfBadLuck  = 0.01 // that so many pass although the bug is there
	patienceForSteps = 4    // a change may make a step so many times rarer
)

// NeededRuns returns how many neighbours must reach their steps and pass, or 0 if the bug was too rare for any number.
//
// This is Fisher's exact test, so a rate from few runs demands more. It counts only half of the measured failures, because
// a change of the programs may make the bug rarer.
func NeededRuns(f *schedule.Failure) int {
	if f.Neighbours == 0 {
		return neededIfNoRate
	}
	chance := 1.0
	for n := 1; n <= mostNeeded; n++ {
		chance *= float64(2*(f.Reached+n)-f.Failed) / float64(2*(f.Reached+n))
		if chance <= chanceOfBadLuck {
			return max(n, leastNeeded)
		}
	}
	return 0
}

// Measure returns a schedule with the rate at which its neighbours fail. The programs must have the bug, and the schedule
// must record it. The error wraps ErrPasses if the schedule itself does not show it.
func (v *Verify) Measure(ctx context.Context, saved schedule.Schedule) (schedule.Schedule, error) {
	c := v.newCrew()
	defer c.retire()
	f := schedule.Failure{Oracle: saved.Failure.Oracle, Message: saved.Failure.Message, Known: saved.Failure.Known}
	saved.Failure = f
	first, err := c.one(ctx, 0, &saved)
	if err != nil {
		return saved, err
	}
	if first.recorded(&f) == nil {
		return saved, fmt.Errorf("%w, or fails in another way than it records", ErrPasses)
	}
	f.Needs = first.activities(f.Oracle)
	var passed [][]string // the activities of the neighbours that have reached their steps without the violation
	around := v.Registry.Around(saved)
	err = c.inOrder(ctx, around.Neighbour, func(s *schedule.Schedule, o *Outcome) bool {
		f.Neighbours++
		if has := o.activities(f.Oracle); o.recorded(&f) != nil {
			f.Failed++
			f.Needs = inBoth(f.Needs, has)
		} else if o.whyUnreached(s) == "" {
			passed = append(passed, has)
		}
		v.progress(f.Neighbours, f.Failed)
		if v.Runs > 0 {
			return f.Neighbours < v.Runs
		}
		return f.Neighbours < leastMeasured || (f.Failed < enoughFailed && f.Neighbours < mostMeasured)
	})
	if err != nil {
		return saved, err
	}
	// What happens only after the violation will be gone with the bug, so a run without it must have each need.
	calm := saved
	calm.Faults = nil
	out, err := c.one(ctx, 0, &calm)
	if err != nil {
		return saved, err
	}
	harmless := slices.Concat(passed...)
	if out.recorded(&f) == nil {
		harmless = append(harmless, out.activities(f.Oracle)...)
	}
	f.Needs = inBoth(f.Needs, harmless)
	f.Reached = f.Failed
	for _, has := range passed {
		f.Reached += oneIf(len(inBoth(f.Needs, has)) == len(f.Needs))
	}
	saved.Failure = f
	return saved, nil
}

// inBoth returns the elements of a that are also in b.
func inBoth(a, b []string) []string {
	return slices.DeleteFunc(slices.Clone(a), func(one string) bool { return !slices.Contains(b, one) })
}

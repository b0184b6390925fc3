package sweep

import (
	"context"
	"slices"
	"time"

	"github.com/lockstep-log/lockstep/checker"
	"github.com/lockstep-log/lockstep/sim"
	"github.com/lockstep-log/lockstep/sim/schedule"
	"github.com/lockstep-log/lockstep/sim/tools/story"
)

const (
	pivotPrecision = int64(time.Microsecond)
	alonePrecision = int64(10 * time.Millisecond) // if each run needs processes of its own, which takes longer
	// pivotEvents is how many events the runs of a search may have together by default. The limit is not a time,
	// because the result must not depend on the speed of the machine.
	pivotEvents = 4_000_000
	// nodesPivotEvents is the lower limit for the engine's nodes, which takes some seconds. Large records are slow to
	// copy and check, so each bytesOfEvent bytes that the nodes send or store count as a further event.
	nodesPivotEvents = 1_500_000
	bytesOfEvent     = 1024
)

// Pivot searches for the point of no return of a failed run. If all faults end at that moment or
// later, the run still fails in the same way.
//
// To test a moment, Pivot repeats the run and ends all faults at that moment. It first tests the
// moments at which faults begin. This gives an interval that contains the point of no return, and
// Pivot then narrows this interval. It assumes that a run which fails also fails if its faults last
// longer. This is not always true, so there may be an earlier point of no return. If one of the
// repeated runs hangs, the search cannot continue, and the result is nil.
//
// The search stops narrowing after `runs` runs. If that is 0, it does so after story.PivotRuns, or earlier if
// runs are long.
func (r *Registry) Pivot(
	ctx context.Context, s schedule.Schedule, st *story.Story, v checker.Violation, runs int,
) (found *story.Pivot) {
	defer func() {
		if blocked.Load() {
			found = nil
		}
	}()
	p, events, precision := &story.Pivot{}, uint64(0), pivotPrecision
	if r.StartsProcesses() {
		precision = alonePrecision
	}
	fails := func(liftNs int64) bool {
		p.Runs++
		options := r.Options
		options.LiftNs, options.WithoutPorcupine = liftNs, true
		if !st.OfUser(&v) {
			options.Sink = func(e sim.Event) {
				events += uint64(e.Bytes / bytesOfEvent)
				if r.Options.Sink != nil {
					r.Options.Sink(e)
				}
			}
		}
		_, out, err := r.guarded(s, options)
		if err == nil {
			events += out.Events
		}
		if err == nil && len(st.Violations) == 0 { // the violation is an expected or a known one
			return slices.ContainsFunc(slices.Concat(out.Violations, out.Expected, out.Known), func(e Violation) bool { return e.Oracle == v.Oracle })
		}
		return err == nil && (out.Found(v.Oracle) || slices.ContainsFunc(out.Expected, func(e Violation) bool { return e.Oracle == v.Oracle }))
	}
	more := func() bool { return mayRunAgain(st.OfUser(&v), p.Runs, runs, events) && ctx.Err() == nil }
	safe := max(st.LoadedNs, 1)
	if fails(safe) {
		p.Always = true
		return p
	}
	moments := faultMoments(st, safe)
	lost := int64(0)
	// Search for the first fault after which the failure cannot be prevented any more: the run
	// fails even if all faults end directly after this fault has begun.
	for low, high := 0, len(moments); low < high && more(); {
		middle := (low + high) / 2
		if fails(moments[middle] + 1) {
			lost, high = moments[middle]+1, middle
		} else {
			safe, low = moments[middle]+1, middle+1
		}
	}
	if lost == 0 {
		// No repeated run has failed so far, so the faults must last longer. Next, try the time at
		// which the faults ended in the original run. If they never ended there, try the time at
		// which that run ended.
		if lost = st.EndNs; st.HealedNs != 0 {
			lost = st.HealedNs
		}
		if !fails(lost) {
			return p
		}
	}
	for lost-safe > precision && more() {
		if middle := safe + (lost-safe)/2; fails(middle) {
			lost = middle
		} else {
			safe = middle
		}
	}
	p.SafeNs, p.LostNs, p.Wide = safe, lost, lost-safe > precision
	return p
}

// mayRunAgain reports whether a search that has made some runs with so many events is within its limit: see Pivot.
func mayRunAgain(ofUser bool, made, limit int, events uint64) bool {
	switch {
	case limit > 0:
		return made < limit
	case ofUser:
		return made < story.PivotRuns && events < pivotEvents
	}
	return made < story.PivotRuns && events < nodesPivotEvents
}

// faultMoments returns the times at which faults began, in order. It omits times up to `from`.
func faultMoments(st *story.Story, from int64) []int64 {
	var all []int64
	for i := range st.Events {
		if e := &st.Events[i]; e.Kind == story.FaultBegan && e.AtNs > from {
			all = append(all, e.AtNs)
		}
	}
	slices.Sort(all)
	return slices.Compact(all)
}

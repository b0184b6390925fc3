package sweep

import (
	"context"
	"fmt"
	"slices"

	"github.com/lockstep-log/lockstep/sim/schedule"
)

// Measure runs from leastMeasured to mostMeasured neighbours, until enoughFailed have failed.
const (
	leastMeasured = 20
	mostMeasured  = 200
	enoughFailed  = 12
)

// These are numbers of neighbours that reach their steps.
const (
	leastNeeded    = 16
	neededIfNoRate = 28
	mostNeeded     = 2000
	mostForClients = 300
)

const (
	chanceOfBadLuck  = 0.01 // that all needed neighbours pass although the bug is there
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
	needed := runsToRuleOut(float64(f.Failed)/2, f.Reached)
	if needed == 0 || f.SameClients == 0 {
		return needed
	}
	if reliesOnClients(f) {
		return max(needed, mostForClients)
	}
	return max(needed, neededWithOtherClients(f))
}

func runsToRuleOut(failed float64, of int) int {
	chance := 1.0
	for n := 1; n <= mostNeeded; n++ {
		chance *= 1 - failed/float64(of+n)
		if chance <= chanceOfBadLuck {
			return max(n, leastNeeded)
		}
	}
	return 0
}

// neededWithOtherClients assumes that the clients have changed, so that their saved seed no longer makes the choices that
// the bug needs.
func neededWithOtherClients(f *schedule.Failure) int {
	return runsToRuleOut(float64(f.Failed-f.SameClients), f.Reached)
}

// reliesOnClients reports whether that assumption would take too many runs.
func reliesOnClients(f *schedule.Failure) bool {
	needed := neededWithOtherClients(f)
	return f.SameClients > 0 && (needed == 0 || needed > mostForClients)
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
	f.Servers = serverNames(first)
	saved.Failure = f
	m := measurement{Failure: f, always: first.activities(&f)}
	calm := saved
	calm.Faults = nil
	out, err := c.one(ctx, 0, &calm)
	if err != nil {
		return saved, err
	}
	if out.recorded(&f) == nil {
		m.harmless = out.activities(&f)
	}
	err = c.inOrder(ctx, v.Registry.Around(saved).Neighbour, func(s *schedule.Schedule, o *Outcome) bool {
		m.add(s, o)
		v.progress(m.Neighbours, m.Failed)
		if v.Runs > 0 {
			return m.Neighbours < v.Runs
		}
		enough := m.Failed >= enoughFailed && m.Failed-m.SameClients >= enoughFailed/2
		return m.Neighbours < leastMeasured || (!enough && m.Neighbours < mostMeasured)
	})
	if err == nil {
		saved.Failure = m.Failure
	}
	return saved, err
}

// measurement is the state of Measure.
type measurement struct {
	schedule.Failure
	always []string // the activities that all failed runs have had
	// harmless has those of the other runs. What happens only after the violation will be gone with the bug, so it is no need.
	harmless []string
	runs     []measuredRun // that have reached their steps
}

type measuredRun struct {
	failed, sameClients bool
	activities          []string
}

func (m *measurement) add(s *schedule.Schedule, o *Outcome) {
	m.Neighbours++
	run := measuredRun{failed: o.recorded(&m.Failure) != nil, sameClients: s.ClientSeed != 0, activities: o.activities(&m.Failure)}
	switch {
	case run.failed:
		m.Failed++
		m.always = inBoth(m.always, run.activities)
	case o.whyUnreached(s) == "":
		m.harmless = inBoth(m.always, append(m.harmless, run.activities...))
	default:
		return
	}
	m.runs = append(m.runs, run)
	m.Needs = inBoth(m.always, m.harmless)
	m.Reached = 0
	var others, othersFailed int // with other seeds of the clients
	for _, r := range m.runs {
		if len(inBoth(m.Needs, r.activities)) == len(m.Needs) {
			m.Reached++
			others += oneIf(!r.sameClients)
			othersFailed += oneIf(!r.sameClients && r.failed)
		}
	}
	m.SameClients = 0
	if 2*othersFailed*m.Reached < m.Failed*others {
		m.SameClients = m.Failed - othersFailed
	}
}

// inBoth returns the elements of a that are also in b.
func inBoth(a, b []string) []string {
	return slices.DeleteFunc(slices.Clone(a), func(one string) bool { return !slices.Contains(b, one) })
}

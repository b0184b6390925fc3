package runs

import (
	"slices"
	"strings"

	"github.com/lockstep-log/lockstep/checker"
	"github.com/lockstep-log/lockstep/sim/schedule"
)

// Scenario makes schedules that test a behaviour.
type Scenario struct {
	Name  string
	About string // description in one line
	// Extra is set for scenarios that take long or go beyond what the engine promises. A sweep over
	// all scenarios leaves them out.
	Extra bool
	// MustViolate is set for a scenario that breaks an assumption of the engine. It names the
	// oracle that must report a violation in every run. The run fails if this oracle reports none,
	// or if another oracle reports any.
	MustViolate string
	// Schedule returns the schedule for a seed.
	Schedule func(seed uint64) schedule.Schedule
	// Check looks for violations that the oracles cannot find. It is nil if the oracles are enough.
	// The result that is passed to Check contains the history.
	Check func(*Result) []checker.Violation
}

// RunScenario runs a schedule, and then the scenario's own check. The schedule may differ from those that
// the scenario makes, for example because it was shrunk.
func RunScenario(sc Scenario, run Func, s schedule.Schedule, o Options) (*Result, error) {
	keep := o.KeepHistory
	o.KeepHistory = keep || sc.Check != nil
	r, err := run(s, o)
	if err != nil {
		return nil, err
	}
	if sc.MustViolate != "" && !r.Expect(sc.MustViolate) {
		r.Fail(checker.Violation{Oracle: sc.Name, Message: "the schedule breaks what the engine relies on, and " + sc.MustViolate + " sees nothing wrong"})
	}
	if sc.Check != nil {
		found := sc.Check(r)
		r.Fail(found...)
		r.countCheck(sc.Name, len(found))
	}
	if r.Passed && !keep {
		r.History = nil
	}
	return r, nil
}

// countCheck adds the result of a scenario's check to the verdicts. If an oracle has the same name, they share a
// verdict, and a check that has passed is not counted. Otherwise an oracle that has checked nothing would look as if it
// could have failed.
func (r *Result) countCheck(scenario string, violations int) {
	checked := uint64(1)
	if slices.ContainsFunc(checker.AllOracles(), func(o checker.Oracle) bool { return o.Name == scenario }) {
		checked = uint64(violations)
	}
	i := slices.IndexFunc(r.Oracles, func(v checker.Verdict) bool { return v.Oracle == scenario })
	if i < 0 {
		i = len(r.Oracles)
		r.Oracles = append(r.Oracles, checker.Verdict{Oracle: scenario})
	}
	r.Oracles[i].Checked += checked
	r.Oracles[i].Violations += violations
}

// Only is a filter for the faults of a scenario. It returns a copy of the scenario that has only
// faults of the given kinds, such as cluster.Crash and cluster.Partition. The copy has another name
// and no Check.
func (s Scenario) Only(name string, kinds ...string) Scenario {
	whole := s.Schedule
	s.Name, s.About, s.Check = name, "like "+s.Name+", but only with the faults "+strings.Join(kinds, ", "), nil
	s.Schedule = func(seed uint64) schedule.Schedule {
		out := whole(seed)
		out.Scenario = name
		out.Faults = slices.DeleteFunc(out.Faults, func(f schedule.Fault) bool { return !slices.Contains(kinds, f.Kind) })
		return out
	}
	return s
}

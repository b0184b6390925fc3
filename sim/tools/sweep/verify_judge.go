package sweep

import (
	"fmt"
	"slices"
	"strings"

	"github.com/lockstep-log/lockstep/checker"
	"github.com/lockstep-log/lockstep/sim/runs"
	"github.com/lockstep-log/lockstep/sim/schedule"
)

// FailureOf returns what a schedule records of a violation. It leaves out the stack, whose functions may be renamed.
func FailureOf(v Violation) schedule.Failure {
	first, _, _ := strings.Cut(v.Message, "\n")
	return schedule.Failure{Oracle: v.Oracle, Message: withoutNumbers(first), Known: v.Known}
}

// Is reports whether the violation is the one that a schedule records. A crash is the same whichever oracle reports it.
func (v Violation) Is(saved *schedule.Failure) bool {
	message := FailureOf(v).Message
	switch {
	case v.Known != "" && v.Known == saved.Known:
		return true
	case crashed.MatchString(message):
		return anyReport(message) == anyReport(saved.Message)
	}
	return v.Oracle == saved.Oracle && message == withoutNumbers(saved.Message)
}

// Has reports whether a violation is that of the cause. Shrinking may have changed which oracle reports a crash.
func (c *Cause) Has(v Violation) bool {
	s := SignatureOf(v)
	return s == c.Signature || (crashed.MatchString(s.Message) && anyReport(s.Message) == anyReport(c.Message))
}

// recorded returns the violation that a schedule records, also if it is a known failure, or nil.
func (o *Outcome) recorded(saved *schedule.Failure) *Violation {
	for _, v := range slices.Concat(o.Violations, o.Known) {
		if v.Is(saved) {
			return &v
		}
	}
	return nil
}

// whyMissed returns the entry of Missed for a fault of the schedule, or "".
func (o *Outcome) whyMissed(fault int) string {
	for _, why := range o.Missed {
		if strings.HasPrefix(why, fmt.Sprintf("faults[%d],", fault)) {
			return why
		}
	}
	return ""
}

// MissedStep says which fault of a saved failure has waited for its step or its place in vain. It returns "" if none has,
// or if the schedule records no violation.
func (o *Outcome) MissedStep(s *schedule.Schedule) string {
	if !s.Failure.Recorded() || o.recorded(&s.Failure) != nil {
		return ""
	}
	return o.missedName(s)
}

func (o *Outcome) missedName(s *schedule.Schedule) string {
	for i, f := range s.Faults {
		switch why := o.whyMissed(i); {
		case why == "":
		case f.Where != "" && !strings.Contains(why, fmt.Sprintf("%q", f.Where)):
			return fmt.Sprintf("%s (%q)", why, f.Where)
		case f.Where != "" || len(f.Places) > 0:
			return why
		}
	}
	return ""
}

// endsClients has the oracles after whose violations the clients may not have made their checks.
var endsClients = []string{"exit", checker.Convergence}

// whyUnreached says why a run that has passed could not have shown the failure of its schedule, or returns "".
func (o *Outcome) whyUnreached(s *schedule.Schedule) string {
	for _, v := range o.Known {
		if o.Events == 0 || slices.Contains(endsClients, v.Oracle) {
			return "the known failure " + v.Known + " ends the run early"
		}
	}
	switch named := o.missedName(s); {
	case named != "":
		return named
	case len(o.Missed) > 0 && (len(o.Missed) == len(s.Faults) || (o.Programs && s.Failure.Recorded())):
		return o.Missed[0]
	case o.Unrecoverable != "":
		return "no correct system could have recovered"
	case o.Counters[runs.WithClients] > 0 && o.Counters[runs.WithContact] == 0:
		return "no client reached a server"
	case o.Ops.OK == 0:
		return "no operation succeeded"
	}
	has := o.activities(&s.Failure)
	for _, need := range s.Failure.Needs {
		if !slices.Contains(has, need) {
			return fmt.Sprintf("every run with the bug had %q, which does not occur (see failure.needs in the file)", need)
		}
	}
	return ""
}

// withOwnCheck returns an outcome in which the check of the schedule's scenario counts, even if an oracle has its name.
// A saved failure does not say which of the two has found it.
func (w *verification) withOwnCheck(s *schedule.Schedule, o *Outcome) *Outcome {
	scenario, err := w.Registry.Lookup(s.Scenario)
	if err != nil || s.Scenario == "" || scenario.Check == nil {
		return o
	}
	counted := *o
	counted.Oracles = append(slices.Clone(o.Oracles), Verdict{Name: scenario.Name, Checked: 1})
	return &counted
}

// activities returns what the run has of the things that Failure.Needs can list.
func (o *Outcome) activities(saved *schedule.Failure) (all []string) {
	oracle := saved.Oracle
	if slices.ContainsFunc(o.Asserted, func(title string) bool { return Violation{Oracle: oracle, Message: title}.Is(saved) }) {
		all = append(all, "the assertion of failure.message")
	}
	if slices.ContainsFunc(o.Oracles, func(v Verdict) bool { return v.Name == oracle && v.Checked > 0 }) {
		all = append(all, "a check by the oracle "+oracle)
	}
	for _, step := range o.Steps {
		if step.Request {
			all = append(all, step.String())
		}
	}
	return all
}

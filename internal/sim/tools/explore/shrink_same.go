package explore

import (
	"slices"
	"strings"

	"github.com/lockstep-log/lockstep/internal/stack"
)

// accepts reports whether the schedule of a run may take the place of the best one. The run must have no known failure that the
// original lacks, because the preserved violation might then only follow from that.
func (s *search) accepts(o *Outcome) bool {
	_, there := s.among(o)
	slid := slices.ContainsFunc(o.Known, func(v Violation) bool { return !slices.Contains(s.known, v.Known) })
	return there && !slid
}

// among returns the violation of a run that is the one to preserve.
func (s *search) among(o *Outcome) (Violation, bool) {
	for _, v := range slices.Concat(o.findings(), o.Known) {
		if v.Oracle == s.kept.Oracle && v.Known == s.kept.Known && SignatureOf(v) == s.found.Signature && slices.Equal(panicStack(v), panicStack(s.kept)) {
			return v, true
		}
	}
	return Violation{}, false
}

// panicStack returns the calls of the goroutine or thread that has crashed, or nil if the violation is no crash. A
// signature has only the innermost two.
func panicStack(v Violation) []string {
	if first, _, _ := strings.Cut(v.Message, "\n"); !panics.MatchString(first) {
		return nil
	}
	for part := range strings.SplitSeq(v.Details, "\n\n") { // other goroutines may follow
		if calls := stack.Calls(part); len(calls) > 0 {
			return calls
		}
	}
	return nil
}

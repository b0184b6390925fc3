package runs

import (
	"slices"
	"strconv"
	"testing"

	"github.com/lockstep-log/lockstep/checker"
)

func TestEachViolationIsListedOrUnlisted(t *testing.T) {
	f := NewFindings(func() int64 { return 2 })
	for i := range checker.KeptViolations + 1 {
		f.Rule("own", strconv.Itoa(i))
	}
	f.AsOf(1, func() { f.Rule("own", "the earliest") })
	both := slices.Concat(f.AddTo(checker.Report{}).Violations, f.Unlisted())
	for _, v := range f.Violations() {
		if !slices.ContainsFunc(both, func(o checker.Violation) bool { return o.Message == v.Message }) {
			t.Errorf("violation %q is missing", v.Message)
		}
	}
	if len(both) != len(f.Violations()) {
		t.Errorf("%d violations became %d", len(f.Violations()), len(both))
	}
}

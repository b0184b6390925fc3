package checker_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/lockstep-log/lockstep/checker"
)

// TestSkippedChecksAreNotCounted checks that a record which the final log cannot show counts for its excuse, and not
// as a check. The clean history has four acknowledged batches.
func TestSkippedChecksAreNotCounted(t *testing.T) {
	for name, c := range map[string]struct {
		change  func(*checker.Log)
		checked uint64
		excused string
	}{
		"nothing is gone": {func(*checker.Log) {}, 4, ""},
		"deleted":         {func(l *checker.Log) { l.StartOffset, l.Records = 3, l.Records[3:] }, 2, "records-deleted 2"},
		"compacted":       {func(l *checker.Log) { l.CompactedTo, l.Records = 3, l.Records[1:] }, 3, "records-compacted 1"},
	} {
		b := clean()
		c.change(&b.h.Logs[0])
		report := check(t, b.h, checker.Options{})
		wantClean(t, report)
		excused := ""
		for _, cost := range report.Excused {
			if cost.Oracle == checker.LostWrite {
				excused += fmt.Sprint(cost.Excuse, " ", cost.Checks)
			}
		}
		if v, _ := report.Verdict(checker.LostWrite); v.Checked != c.checked || excused != c.excused {
			t.Errorf("%s: %d checks and the excuses %q, want %d and %q", name, v.Checked, excused, c.checked, c.excused)
		}
	}
}

func TestPromisesNameTheirExcuses(t *testing.T) {
	for _, o := range checker.Oracles() {
		if o.Name == checker.LostWrite && !strings.Contains(o.Promise(), "; or a partition with a single copy reports the records as lost") {
			t.Errorf("the promise is %q", o.Promise())
		}
	}
}

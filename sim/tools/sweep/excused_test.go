package sweep

import (
	"strings"
	"testing"

	"github.com/lockstep-log/lockstep/checker/excuse"
)

func TestReportsShowWhatExcusesHide(t *testing.T) {
	if got := LossText(0, 1200); !strings.HasPrefix(got, "0 acknowledged records; 1,200 more with an excuse") {
		t.Errorf("the loss is %q", got)
	}
	r := &Report{Shares: sharesOf(Job{}, &Outcome{Excused: []excuse.Cost{
		{Oracle: "compaction", Excuse: "compaction-paused", Checks: 2},
		{Oracle: "lost-write", Excuse: "records-deleted", Checks: 1},
	}})}
	if got := r.EngineLimits(); got != "checks were excused by compaction-paused" {
		t.Errorf("the limits are %q", got)
	}
	if _, rows := r.Costliest(); rows[0][0] != "compaction-paused (limit of the engine)" ||
		rows[1][0] != "records-deleted" {
		t.Errorf("the excuses are %q", rows)
	}
}

package judge

import (
	"testing"
	"time"

	"github.com/lockstep-log/lockstep/checker/excuse"
	"github.com/lockstep-log/lockstep/sim/runs"
)

// TestATaskThatIsDoneCountsOnlyIfItCouldHaveBeenLate finishes a task after a second. Its check must count only if the
// oracle goes on looking for the limit that the task had, or if the run would have waited for so long.
func TestATaskThatIsDoneCountsOnlyIfItCouldHaveBeenLate(t *testing.T) {
	limit := stepTime.For + 10*time.Second
	for name, test := range map[string]struct {
		looks, waits time.Duration
		disturbed    bool
		want         uint64
	}{
		"the run ends":            {looks: limit - time.Second},
		"the limit passes":        {looks: limit + time.Second, want: 1},
		"the run would wait":      {looks: time.Second, waits: limit + time.Second, want: 1},
		"it would give up sooner": {looks: time.Second, waits: limit - time.Second},
		"a fault comes between":   {looks: limit + time.Second, waits: time.Hour, disturbed: true},
	} {
		c, task := &Judge{found: runs.NewFindings(nil)}, new(timer)
		c.late(task, OracleDeadlines, stepTime, excuse.Task{Due: true, PlusNs: int64(10 * time.Second)})
		if test.disturbed {
			task.Reset()
		}
		if c.late(task, OracleDeadlines, stepTime, excuse.Task{NowNs: int64(test.looks)}) {
			t.Errorf("%s: a task that is done is late", name)
		}
		if c.awaited(task, test.waits); c.found.Checked(OracleDeadlines) != test.want {
			t.Errorf("%s: %d checks, want %d", name, c.found.Checked(OracleDeadlines), test.want)
		}
	}
}

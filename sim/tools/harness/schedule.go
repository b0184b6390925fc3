package harness

import (
	"path/filepath"
	"strings"
	"testing"

	"github.com/lockstep-log/lockstep/internal/shell"
	"github.com/lockstep-log/lockstep/sim/schedule"
	"github.com/lockstep-log/lockstep/sim/tools/commands"
	"github.com/lockstep-log/lockstep/sim/tools/sweep"
)

// runSchedule makes one run in this process. If it fails, the schedule is saved for the commands of the simulator.
func runSchedule(t *testing.T, r *Tool, s schedule.Schedule) {
	t.Helper()
	if other := r.OtherPrograms(&s); other != "" {
		t.Log("warning:", other)
	}
	s, err := r.Renumbered(s)
	if err != nil {
		t.Fatal(err)
	}
	s.Digests = r.Digests
	out, err := r.RunForText(s, sweep.Recording{})
	if err != nil {
		t.Fatal(err)
	}
	for _, missed := range out.Missed {
		t.Log("warning:", missed)
	}
	for _, name := range out.KnownNames() {
		t.Logf("the known failure %s has occurred", name)
	}
	if out.Passed {
		if why := out.MissedStep(&s); why != "" {
			t.Error("nothing is proven:", why)
		}
		if why := r.Unaccepted(out); why != "" {
			t.Error(why)
		}
		if out.Ops.OK == 0 {
			t.Log("warning: no operation has succeeded") // shrinking may have made the run too short for one
		}
		return
	}
	var text strings.Builder
	_ = sweep.Text(&text, s, out, false) // writing to memory cannot fail
	t.Errorf("the schedule fails:\n%s", &text)

	dir, _ := outputs(t)
	file := filepath.Join(dir, sweep.ScheduleName)
	if err := sweep.WriteBytes(file, s.JSON()); err != nil {
		t.Fatal(err)
	}
	t.Logf("%s explain %s", commands.Program, shell.Quote(file))
}

package cluster

import (
	"slices"
	"testing"

	"github.com/lockstep-log/lockstep/sim"
	"github.com/lockstep-log/lockstep/sim/schedule"
)

// TestSuspendIsPauseAndFreeze compares all messages and operations of disks, and the probes.
func TestSuspendIsPauseAndFreeze(t *testing.T) {
	with := func(kinds ...string) (*Result, []sim.Event) {
		var faults []Fault
		for _, kind := range kinds {
			f := at(2000, 2500)
			f.Kind, f.Role = kind, schedule.RoleLeader
			faults = append(faults, f)
		}
		return traced(t, faults...)
	}
	r, got := with(Suspend)
	if _, want := with(Freeze, Pause); !slices.Equal(got, want) {
		t.Error("the nodes do something else under a suspension than under a pause with a frozen clock")
	}
	if _, paused := with(Pause); slices.Equal(got, paused) {
		t.Error("the nodes do the same under a suspension as under a pause")
	}
	for _, probe := range []string{"process/leader-suspended", "process/leader-paused"} {
		if r.Probes[probe] != 1 {
			t.Errorf("%s was reached %d times", probe, r.Probes[probe])
		}
	}
}

package sweep

import (
	"fmt"
	"slices"
	"testing"

	"github.com/lockstep-log/lockstep/sim/schedule"
)

// TestPlacesAndCountsShrinkToWhatMatters has a failure that needs one of 300 slow places, and 38 operations of a disk.
func TestPlacesAndCountsShrinkToWhatMatters(t *testing.T) {
	const culprit = "store.go:123"
	s := schedule.Defaults(1)
	s.Faults = []schedule.Fault{
		{Kind: schedule.SlowPlaces, Role: schedule.RoleAll, ForNs: 1, LatencyNs: 1},
		{Kind: schedule.Crash, Nodes: []uint64{1}, On: schedule.OnIO, Nth: 400},
		{Kind: schedule.Rot, Nodes: []uint64{1}},
	}
	for line := range 300 {
		s.Faults[0].Places = append(s.Faults[0].Places, fmt.Sprint("store.go:", line))
	}
	tried := map[string]int{}
	var pass string
	best := Reduce(s, Edits{noAreas: true}, 1, func(name string) { pass = name }, func(c []schedule.Schedule) ([]bool, bool) {
		tried[pass]++
		f := c[0].Faults
		return []bool{len(f) == 3 && slices.Contains(f[0].Places, culprit) && f[1].Nth >= 38}, true
	})
	if f := best.Faults; !slices.Equal(f[0].Places, []string{culprit}) || f[1].Nth != 38 || f[2].Area != "" {
		t.Errorf("got %s", best.JSON())
	}
	if n := tried["remove slow places"]; n > 30 {
		t.Errorf("%d runs have removed slow places", n)
	}
	if len(s.Faults[0].Places) != 300 || s.Faults[0].Places[299] == "" {
		t.Error("the original has changed")
	}
}

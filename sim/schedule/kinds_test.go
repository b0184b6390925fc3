package schedule

import (
	"slices"
	"testing"

	"github.com/lockstep-log/lockstep/sim"
)

// TestKindsAreComplete checks that the records of all kinds fit together, and that what Draw draws is valid.
func TestKindsAreComplete(t *testing.T) {
	var names, families []string
	for _, k := range kinds {
		if slices.Contains(names, k.Name) {
			t.Errorf("%s has two records", k.Name)
		}
		names = append(names, k.Name)
		if len(families) == 0 || families[len(families)-1] != k.Family {
			if k.Family == "" || slices.Contains(families, k.Family) {
				t.Errorf("%s: its family %q is not that of its neighbours", k.Name, k.Family)
			}
			families = append(families, k.Family)
		}
		if k.Weaker != "" && KindOf(k.Weaker).Name == "" {
			t.Errorf("%s: its weaker kind %q does not exist", k.Name, k.Weaker)
		}
		s := Defaults(1)
		s.Managed = true
		f := Fault{Kind: k.Name, Role: RoleLeader, ForNs: 1, Version: "new"} // only a cluster file knows the versions
		if k.Draw != nil {
			k.Draw(&f, sim.NewRand(1, "test", 0))
		}
		s.Faults = []Fault{f}
		if err := s.Validate(); err != nil {
			t.Errorf("%s: Draw must set what Check wants: %v", k.Name, err)
		}
	}
}

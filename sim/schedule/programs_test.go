package schedule

import (
	"strings"
	"testing"
)

func TestWhatCannotHappenInARunIsRefused(t *testing.T) {
	on := func(trigger string) func(*Schedule) { return func(s *Schedule) { s.Faults[0].On = trigger } }
	for name, c := range map[string]struct {
		edit            func(*Schedule)
		programs, nodes string // a part of the error; empty if there is none
	}{
		"write":       {edit: on(OnWrite)},
		"start":       {edit: on(OnStart)},
		"rare":        {edit: on(OnRare)}, // it never fires for programs, but released schedules may have it
		"held syncs":  {edit: func(s *Schedule) { s.Faults[0].HoldsSyncs = true }, nodes: "faults[0].holdsSyncs: this is only for programs"},
		"64 machines": {edit: func(s *Schedule) { s.Nodes, s.Faults[0].Nodes[0] = 64, 64 }, nodes: "nodes: 64 is not within 1 to 9"},
		"machine 41 of 40": {
			edit:     func(s *Schedule) { s.Nodes, s.Faults[0].Nodes[0] = 40, 41 },
			programs: "nodes[0]: 41 is not within 1 to 40", nodes: "nodes[0]: 41 is not within 1 to 40",
		},
		"joiner": {edit: func(s *Schedule) { s.Managed, s.Joiners, s.Faults[0].Nodes[0] = true, 1, 4 }, programs: "there is no machine 4"},
	} {
		for programs, want := range map[bool]string{true: c.programs, false: c.nodes} {
			s := Defaults(1)
			s.Faults = []Fault{{Kind: Crash, Nodes: []uint64{1}}}
			c.edit(&s)
			if err := Prepare(&s, programs); (err == nil) != (want == "") || err != nil && !strings.Contains(err.Error(), want) {
				t.Errorf("%s, programs %v: got %v, want %q", name, programs, err, want)
			}
		}
	}
}

package schedule

import (
	"strings"
	"testing"
)

func TestFaultsOfWholePrograms(t *testing.T) {
	const onlyWhole, onlyNodes = "only for whole programs", "only for the nodes"
	for _, c := range []struct {
		fault                  Fault
		whole, programs, nodes string // a part of the error; empty if there is none
	}{
		{Fault{Kind: SlowPlaces, SlowPPM: 1, LatencyNs: 1}, "", onlyWhole, onlyWhole},
		{Fault{Kind: SlowPlaces, Places: []string{"a.go:1", "a.go:2 from b/c.go:3"}, LatencyNs: 1}, "", onlyWhole, onlyWhole},
		{Fault{Kind: SlowPlaces, Places: []string{"a.go from b.go:1"}, LatencyNs: 1}, "places[0]", "places[0]", "places[0]"},
		{Fault{Kind: SlowPlaces, LatencyNs: 1}, "either", "either", "either"},
		{Fault{Kind: Upgrade, Version: "new"}, "", onlyWhole, onlyWhole},
		{Fault{Kind: Upgrade}, ".version", ".version", ".version"},
		{Fault{Kind: WallJump}, "", onlyNodes, ""},
		{Fault{Kind: SwapDisks}, "", onlyNodes, ""},
		{Fault{Kind: OldCopy}, onlyNodes, onlyNodes, ""},
	} {
		check := func(runs, want string, prepare func(*Schedule) error) {
			s := Defaults(1)
			s.Faults = []Fault{c.fault}
			s.Faults[0].Nodes = []uint64{1, 2}
			if err := prepare(&s); (err == nil) != (want == "") || err != nil && !strings.Contains(err.Error(), want) {
				t.Errorf("%s for %s: got %v, want %q", Text(&c.fault, "two machines"), runs, err, want)
			}
		}
		check("whole programs", c.whole, PrepareWhole)
		check("programs", c.programs, func(s *Schedule) error { return Prepare(s, true) })
		check("nodes", c.nodes, func(s *Schedule) error { return Prepare(s, false) })
	}
}

package runs

import (
	"slices"
	"testing"
)

// steadyCondition is the condition of a group of three replicas without any problem.
func steadyCondition() Condition {
	return Condition{Replicas: 3, Serving: 3, Led: true, Confirmed: true}
}

func TestPhasesOfACondition(t *testing.T) {
	for _, c := range []struct {
		change func(*Condition)
		want   []string
	}{
		{func(*Condition) {}, []string{"steady"}},
		{func(s *Condition) { s.Quiet = true }, []string{"quiescent"}},
		{func(s *Condition) { s.Lagging, s.Sending = true, true }, []string{"lagging", "snapshot"}},
		{func(s *Condition) { s.Changing, s.HandsOver = true, true }, []string{"member-change", "hand-over"}},
		{func(s *Condition) { s.Led, s.Confirmed = false, false }, []string{"electing"}},
		{func(s *Condition) { s.Contested = true }, []string{"electing"}},
		{func(s *Condition) { s.Confirmed = false }, []string{"new-leader"}},
		{func(s *Condition) { s.Serving, s.Down = 2, true }, []string{"node-down"}},
		{func(s *Condition) { s.Serving, s.Recovering = 2, true }, []string{"recovery"}},
		{func(s *Condition) { s.Serving, s.Down, s.Led = 1, true, false }, []string{"node-down", "no-quorum"}},
		{func(s *Condition) { s.Full = true }, []string{"disk-full"}},
	} {
		s := steadyCondition()
		c.change(&s)
		if got := s.Phases().Names(); !slices.Equal(got, c.want) {
			t.Errorf("%+v: %q, want %q", s, got, c.want)
		}
	}
}

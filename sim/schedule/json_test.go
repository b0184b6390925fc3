package schedule

import (
	"errors"
	"fmt"
	"strings"
	"testing"
)

func withCrashes(n int) []byte {
	s := Defaults(1)
	for i := range n {
		s.Faults = append(s.Faults, Fault{Kind: Crash, AtNs: int64(i), ForNs: 1, Role: RoleLeader})
	}
	return s.JSON()
}

func TestParseRefusesDeepNesting(t *testing.T) {
	for _, level := range []string{"[", `{"faults":[`} {
		if _, err := Parse([]byte(strings.Repeat(level, 4<<20/len(level)))); !errors.Is(err, ErrSchedule) {
			t.Errorf("%s: got %v", level, err)
		}
	}
}

func TestParseStopsAtTheFirstFaultTooMany(t *testing.T) {
	if s, err := Parse(withCrashes(maxFaults)); err != nil || len(s.Faults) != maxFaults {
		t.Errorf("got %d faults, %v", len(s.Faults), err)
	}
	text := withCrashes(maxFaults + 1)
	_, err := Parse(text[:len(text)-20]) // a parser that reads on finds the end missing
	if err == nil || !strings.Contains(err.Error(), "faults: a list may have at most 10000 entries") {
		t.Errorf("got %v", err)
	}
}

func BenchmarkParse(b *testing.B) {
	for _, faults := range []int{maxFaults / 10, maxFaults} {
		text := withCrashes(faults)
		b.Run(fmt.Sprint(faults), func(b *testing.B) {
			for b.Loop() {
				if _, err := Parse(text); err != nil {
					b.Fatal(err)
				}
			}
		})
	}
}

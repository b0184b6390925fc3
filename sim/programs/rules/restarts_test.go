package rules

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/lockstep-log/lockstep/sim/schedule"
)

func TestAServerMayExitUntilItCanWork(t *testing.T) {
	for _, life := range []time.Duration{time.Millisecond, 5 * time.Second} {
		s := script{server: append(slices.Repeat([]plan{{life, Failed}}, 9), plan{}), settle: 2 * time.Minute}
		if r := s.simulate(t); !r.Passed || len(s.killed) != 10 {
			t.Errorf("processes that live for %v end at %v: %+v", life, s.killed, r.Violations)
		}
	}
}

func TestRestartsBackOffAfterTheFaults(t *testing.T) {
	for _, settle := range []time.Duration{128 * time.Second, time.Hour} {
		s := script{server: []plan{{time.Millisecond, Failed}}, client: plan{time.Minute, Failed}, settle: settle}
		r := s.simulate(t)
		var gaps []int
		for i := range 9 {
			gaps = append(gaps, int((s.killed[i+1]-s.killed[i])/time.Second))
		}
		if !slices.Equal(gaps, []int{1, 1, 1, 1, 1, 1, 2, 4, 8}) {
			t.Errorf("the server exits at %v", s.killed)
		}
		if v := r.Violations[0]; !strings.HasPrefix(v.Message, "server exits again and again") || v.AtNs != int64(s.killed[7]) {
			t.Errorf("the loop does not come before the client's failure: %+v", r.Violations)
		}
		s = script{server: s.server, settle: settle}
		if r := s.simulate(t); len(r.Violations) != 1 || len(s.killed) > 18 {
			t.Errorf("%d starts in %v: %+v", len(s.killed), settle, r.Violations)
		}
	}
}

// A server that waits for a time gets few starts, but one of them comes soon enough after that time.
func TestAHopelessServerIsTriedUntilTheDeadline(t *testing.T) {
	s := script{server: []plan{{time.Millisecond, Failed}}, settle: 10 * time.Minute}
	s.simulate(t)
	deadline := s.killed[len(s.killed)-1]
	for i := 1; i < len(s.killed); i++ {
		if left := deadline - s.killed[i-1]; s.killed[i]-s.killed[i-1] > max(left/2+time.Second, s.settle/leastTries+time.Second) || deadline < s.settle-time.Minute {
			t.Fatalf("the server exits at %v", s.killed)
		}
	}
}

func TestAFailedRunGivesUpAHopelessServer(t *testing.T) {
	s := script{server: []plan{{time.Millisecond, Failed}}, client: plan{6 * time.Second, Failed}, settle: time.Hour}
	if r := s.simulate(t); len(s.killed) != hopefulTries || len(r.Violations) != 2 || r.VirtualNs > int64(time.Minute) {
		t.Errorf("the server exits at %v, and the run ends at %v: %+v", s.killed, time.Duration(r.VirtualNs), r.Violations)
	}
}

func TestNoClientWaitsForTheDelayOfAHopelessServer(t *testing.T) {
	s := script{server: []plan{{time.Millisecond, Failed}}, client: plan{time.Minute, Succeeded}, settle: 128 * time.Second}
	s.simulate(t)
	for i := 1; s.killed[i-1] < time.Minute; i++ {
		if s.killed[i]-s.killed[i-1] > s.settle/leastTries+time.Second {
			t.Fatalf("the server exits at %v", s.killed)
		}
	}
}

func TestTheTimeToSettleDoesNotDecideWhoIsHealthy(t *testing.T) {
	untilTheEnd := func(kind string) []schedule.Fault {
		return []schedule.Fault{{Kind: kind, Nodes: []uint64{1}, AtNs: 4e9, ForNs: 9e9}}
	}
	for settle := 100 * time.Millisecond; settle < 30*time.Second; settle += 700 * time.Millisecond {
		for name, c := range map[string]struct {
			script
			passes bool
		}{
			"crashed":      {script{faults: untilTheEnd(schedule.Crash)}, true},
			"stopped":      {script{faults: untilTheEnd(schedule.Stop)}, true},
			"exited once":  {script{server: []plan{{4900 * time.Millisecond, Failed}, {}}}, true},
			"never starts": {script{server: []plan{{time.Millisecond, Failed}}}, false},
			"never lasts":  {script{server: []plan{{2 * time.Second, Failed}}}, false},
		} {
			c.settle = settle
			if r := c.simulate(t); r.Passed != c.passes {
				t.Errorf("%s, with %v to settle: %+v", name, settle, r.Violations)
			}
		}
	}
}

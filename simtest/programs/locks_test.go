package programs_test

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/lockstep-log/lockstep/sim/schedule"
	"github.com/lockstep-log/lockstep/simtest/programs"
)

// TestSchedulesWithLocksAreObeyed has slow places in the form in which seeds of the release drew them.
func TestSchedulesWithLocksAreObeyed(t *testing.T) {
	if !programs.Simulated(t) {
		return
	}
	for _, locks := range []schedule.Locks{{}, {SlowPPM: 1_000_000, DelayNs: 8e6}} {
		file := saved(t, 1, func(s *schedule.Schedule) { s.Locks = locks })
		out, _ := runPlanted(t, "atomic-method+bug", "run", "--schedule", file)
		if lost := strings.Contains(out, "an update is lost"); lost != (locks.SlowPPM > 0) {
			t.Errorf("with %+v, an update is lost: %v", locks, lost)
		}
	}
}

func TestShrinkingNamesTheSlowPlace(t *testing.T) {
	if !programs.Simulated(t) {
		return
	}
	file := saved(t, 1, func(s *schedule.Schedule) {
		s.Faults = []schedule.Fault{{Kind: schedule.SlowPlaces, Role: schedule.RoleAll, Clients: true, ForNs: 3e9, SlowPPM: 1_000_000, LatencyNs: 8e6}}
	})
	small := filepath.Join(t.TempDir(), "small.json")
	runPlanted(t, "atomic-method+bug", "shrink", file, "-o", small)
	b, err := os.ReadFile(small)
	if places := regexp.MustCompile(`"atomics_test.go:\d+"`).FindAll(b, -1); len(places) != 1 {
		t.Errorf("the schedule does not name one place: %v\n%s", err, b)
	}
}

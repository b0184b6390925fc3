package sweep

import (
	"testing"
	"time"

	"github.com/lockstep-log/lockstep/sim/schedule"
)

// TestASettingDoesNotMoveAFaultIntoTheWarmup has a failure that any crash causes, and a setting for the warmup whose
// first value is shorter or longer than the drawn one.
func TestASettingDoesNotMoveAFaultIntoTheWarmup(t *testing.T) {
	warmup := func(s *schedule.Schedule) time.Duration {
		d, _ := time.ParseDuration(s.Settings["warmup"])
		return d
	}
	for first, least := range map[string]time.Duration{"0s": 2400 * time.Millisecond, "4400ms": 4400 * time.Millisecond} {
		s := schedule.Defaults(1)
		s.Settings = map[string]string{"warmup": "2400ms"}
		s.Faults = []schedule.Fault{{Kind: schedule.Crash, Nodes: []uint64{1}, AtNs: int64(3333 * time.Millisecond)}}
		reset := func(s *schedule.Schedule) {
			before := warmup(s)
			s.Settings = map[string]string{"warmup": first}
			for i := range s.Faults { // as with a cluster file, a shorter warmup makes the faults earlier
				s.Faults[i].AtNs -= int64(max(before-warmup(s), 0))
			}
		}
		best := Reduce(s, Edits{Warmup: warmup, Settings: []Edit{reset}}, 1, func(string) {}, func(c []schedule.Schedule) ([]bool, bool) {
			return []bool{len(c[0].Faults) == 1}, true
		})
		if at := time.Duration(best.Faults[0].AtNs); best.Settings["warmup"] != first || at < least || at > least+time.Second {
			t.Errorf("with a first value of %s: %s", first, best.JSON())
		}
	}
}

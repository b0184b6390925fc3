package rules

import (
	"slices"
	"testing"
	"time"

	"github.com/lockstep-log/lockstep/sim/schedule"
)

// isOutInTurn reports whether several servers have a long fault each, and the others none at that time.
func isOutInTurn(s *schedule.Schedule) bool {
	struck := map[uint64]bool{}
	var endNs int64
	for _, f := range s.Faults {
		if f.Kind == schedule.Reset {
			continue
		}
		if f.On != "" || len(f.Nodes) != 1 || f.AtNs < endNs || f.ForNs < s.DurationNs/5 {
			return false
		}
		struck[f.Nodes[0]] = true
		endNs = f.AtNs + f.ForNs
	}
	return len(struck) > 1 && endNs <= s.DurationNs
}

func TestReplicasAreOutInTurn(t *testing.T) {
	for _, kinds := range [][]string{schedule.UsualKinds(), {schedule.Crash, schedule.Pause}} {
		search := Search{Servers: 3, Clients: 1, Duration: 15 * time.Second, Settle: time.Minute, Kinds: kinds, Steps: true, Replicas: true}
		seeds := 0
		for seed := range uint64(330) {
			s := search.Schedule(seed)
			if err := schedule.PrepareWhole(&s); err != nil {
				t.Fatalf("seed %d: %v", seed, err)
			}
			if slices.ContainsFunc(s.Faults, func(f schedule.Fault) bool { return !slices.Contains(kinds, f.Kind) }) {
				t.Fatalf("seed %d has other faults than %v: %+v", seed, kinds, s.Faults)
			}
			if isOutInTurn(&s) {
				seeds++
			}
		}
		if seeds < 30 {
			t.Errorf("with %v, only %d of 330 seeds take the servers out in turn", kinds, seeds)
		}
	}
}

package rules

import (
	"slices"
	"testing"
	"time"

	"github.com/lockstep-log/lockstep/sim/schedule"
)

// TestTheOptionsForTests checks what the manual says about the seeds of simtest/programs. Package binaries has the
// tests of the search without these options.
func TestTheOptionsForTests(t *testing.T) {
	const seeds = 600
	search := Search{Servers: 3, Clients: 1, Kinds: schedule.UsualKinds(), Settle: time.Minute, ManyPieces: true, NoCallSites: true, DenseSlowPlaces: true, NoExtras: true}
	var pieces, held, slow int
	for seed := range uint64(seeds) {
		s := search.Schedule(seed)
		if err := schedule.PrepareFor(&s, (*schedule.Kind).ForTests); err != nil {
			t.Fatalf("seed %d: %v", seed, err)
		}
		if s.Network.SplitPPM > 0 {
			pieces++
		}
		if slices.ContainsFunc(s.Faults, func(f schedule.Fault) bool { return f.HoldsSyncs }) {
			held++
		}
		for _, f := range s.Faults {
			if f.On == schedule.OnCall || f.AtNs >= s.DurationNs {
				t.Errorf("seed %d: %+v cannot strike", seed, f)
			}
			if f.Kind != schedule.SlowPlaces {
				continue
			}
			slow++
			if !f.Clients || f.SlowPPM < 250_000 || f.LatencyNs > int64(32*time.Millisecond) {
				t.Errorf("seed %d has the slow places %+v", seed, f)
			}
		}
	}
	if min(pieces, held, slow) <= seeds/2 {
		t.Errorf("of %d seeds, %d split writes, %d hold syncs back and %d have slow places", seeds, pieces, held, slow)
	}
}

package sweep

import (
	"crypto/sha256"
	"slices"
	"testing"

	"github.com/lockstep-log/lockstep/sim/known"
	"github.com/lockstep-log/lockstep/sim/schedule"
)

// The run needs a fault that counts as another kind, as damage does that finds no file.
func TestIsolationTriesEachKindAlone(t *testing.T) {
	s := schedule.Defaults(1)
	for i, kind := range []string{schedule.Pause, schedule.Reset} {
		s.Faults = append(s.Faults, schedule.Fault{AtNs: int64(i+1) * 1e8, ForNs: 1e8, Kind: kind, Nodes: []uint64{1}})
	}
	r := &reducer{best: s, width: 1, seen: map[[sha256.Size]byte]bool{}}
	r.try = func(all []schedule.Schedule) ([]bool, bool) {
		return []bool{slices.ContainsFunc(all[0].Faults, func(f schedule.Fault) bool { return f.Kind == schedule.Reset })}, true
	}
	w := &sampling{has: Needs{Faults: []string{schedule.Pause}}, best: &Sample{}}
	if w.isolate(r); w.best.Effort != Isolated || len(r.best.Faults) != 1 {
		t.Errorf("the effort is %d, and the run is said to need %+v", w.best.Effort, r.best.Faults)
	}
}

func TestASweepDoesNotShrinkIntoAKnownFailure(t *testing.T) {
	s := Sample{Run: known.Run{Violations: []known.Violation{{Known: "old"}, {}}}, Index: 1}
	if (&sampling{}).accepts(s) || !(&sampling{names: []string{"old"}}).accepts(s) {
		t.Error("a smaller run may have the known failures of the original, and no others")
	}
}

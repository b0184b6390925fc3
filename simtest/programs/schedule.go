package programs

import (
	"time"

	"github.com/lockstep-log/lockstep/internal/sim/schedule"
	"github.com/lockstep-log/lockstep/internal/sim/tools/harness"
)

// UsualFaults returns the kinds of faults that happen unless World.Faults chooses others. A correct program survives
// them.
func UsualFaults() (names []string) { return schedule.UsualKinds() }

// possibleFaults returns the kinds of faults that can strike programs.
func possibleFaults() (names []string) {
	for _, k := range schedule.Kinds() {
		if k.ForPrograms() {
			names = append(names, k.Name)
		}
	}
	return names
}

// schedule draws the faults of a run.
func (w *World) schedule(seed uint64) schedule.Schedule {
	kinds := w.faults
	if len(kinds) == 0 {
		kinds = UsualFaults()
	}
	s := schedule.Draw(seed, len(w.machines), len(w.clients), w.lasts, kinds)
	s.Scenario = "faults"
	s.HealNs = int64(harness.EndTime + time.Duration(len(w.finally)+1)*finalTime) // a final check that fails ends before, and says why
	return s
}

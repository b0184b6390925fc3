package programs

import (
	"time"

	"github.com/lockstep-log/lockstep/sim/programs/rules"
	"github.com/lockstep-log/lockstep/sim/schedule"
	"github.com/lockstep-log/lockstep/sim/tools/harness"
)

// UsualFaults returns the kinds of faults that happen unless World.Faults chooses others. A correct program survives
// them.
func UsualFaults() (names []string) { return schedule.UsualKinds() }

// possibleFaults returns the kinds of faults that can strike programs.
func possibleFaults() (names []string) {
	for _, k := range schedule.Kinds() {
		if k.ForTests() {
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
	search := rules.Search{
		Servers: len(w.machines), Clients: len(w.clients), Kinds: kinds, Duration: w.lasts,
		Settle:     harness.EndTime + time.Duration(len(w.finally)+1)*finalTime, // a final check that fails ends before, and says why
		ManyPieces: true, NoCallSites: true, DenseSlowPlaces: true, NoExtras: true,
	}
	s := search.Schedule(seed)
	s.Scenario = "faults"
	return s
}

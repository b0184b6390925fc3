package clusterfile

import (
	"testing"

	"github.com/lockstep-log/lockstep/sim/tools/sweep"
)

// TestASweepFindsBugsThatNeedRareFaults sweeps a store with the default faults.
func TestASweepFindsBugsThatNeedRareFaults(t *testing.T) {
	inCopy(t)
	const sweepAll = "sim sweep c.yaml --max-failures 1 --shrink 0% --seeds "
	store := func(bug string) {
		write(t, "c.yaml", "servers:\n  db: {build: ./store, args: ["+bug+"]}\nduration: 4s\n")
	}
	store("none")
	sim(t, sweep.ExitPassed, sweepAll+"1..60", "aimed")
	wanted := map[string]string{"recovery": "+full-disk-", "length": "-length", "later": "catalog is whole"}
	for bug, want := range wanted {
		store(bug)
		sim(t, sweep.ExitViolated, sweepAll+"1..1000", want)
	}
}

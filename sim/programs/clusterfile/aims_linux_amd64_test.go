package clusterfile

import (
	"testing"

	"github.com/lockstep-log/lockstep/sim/tools/commands"
)

// TestASweepFindsBugsThatNeedRareFaults sweeps a store with the default faults.
func TestASweepFindsBugsThatNeedRareFaults(t *testing.T) {
	inCopy(t)
	const sweep = "sim sweep c.yaml --max-failures 1 --shrink 0% --seeds "
	store := func(bug string) {
		write(t, "c.yaml", "servers:\n  db: {build: ./store, args: ["+bug+"]}\nduration: 4s\n")
	}
	store("none")
	sim(t, commands.Passed, sweep+"1..60", "aimed")
	wanted := map[string]string{"recovery": "+full-disk-", "length": "-length", "later": "catalog is whole"}
	for bug, want := range wanted {
		store(bug)
		sim(t, commands.Violated, sweep+"1..1000", want)
	}
}

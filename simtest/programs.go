package simtest

import (
	"testing"

	"github.com/lockstep-log/lockstep/simtest/programs"
)

// World has the machines of one simulated run of Programs.
type World = programs.World

// Machine is a machine of a World, as its program sees it.
type Machine = programs.Machine

// Programs is programs.Run. A test that needs nothing else of this package should import simtest/programs, because it
// then does not compile the engine.
func Programs(t *testing.T, prepare func(*World)) {
	t.Helper()
	programs.Run(t, prepare)
}

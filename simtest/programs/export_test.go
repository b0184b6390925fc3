package programs

import (
	"testing"

	"github.com/lockstep-log/lockstep/sim/programs/bubble"
	"github.com/lockstep-log/lockstep/sim/tools/harness"
)

// Simulated reports whether the test runs in a binary that can simulate programs. Otherwise it builds one and runs the
// test there, so that the caller only has to return.
func Simulated(t *testing.T) bool {
	t.Helper()
	if !bubble.Built {
		harness.Call{T: t}.RunBuilt()
	}
	return bubble.Built
}

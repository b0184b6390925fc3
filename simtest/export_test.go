package simtest

import (
	"testing"

	"github.com/lockstep-log/lockstep/internal/bubble"
)

// Simulated reports whether the test runs in a binary that can simulate programs. Otherwise it builds one and runs the
// test there, so that the caller only has to return.
func Simulated(t *testing.T) bool {
	t.Helper()
	if !bubble.Built {
		call{t: t}.runBuilt()
	}
	return bubble.Built
}

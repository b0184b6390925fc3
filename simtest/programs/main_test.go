package programs_test

import (
	"os"
	"slices"
	"testing"

	"github.com/lockstep-log/lockstep/sim/tools/harness"
)

func TestMain(m *testing.M) {
	// Dozens of tests fail on purpose in other processes. Usually, only those shrink whose messages depend on it.
	shrunk := []string{"server", "goroutine", "Errorf in a client", "an update between two locks"}
	harness.Unshrunk = os.Getenv("LOCKSTEP_LONG") == "" && !slices.Contains(shrunk, os.Getenv(flaw))
	m.Run()
}

package programs_test

import (
	"os"
	"testing"

	"github.com/lockstep-log/lockstep/internal/sim/tools/harness"
)

func TestMain(m *testing.M) {
	// Dozens of tests fail on purpose in other processes. Usually, only one of them shrinks its schedule.
	harness.Unshrunk = os.Getenv("LOCKSTEP_LONG") == "" && os.Getenv(flaw) != "server"
	m.Run()
}

package whole_test

import (
	"os"
	"os/exec"
	"strings"
	"testing"

	"github.com/lockstep-log/lockstep/sim/programs/binaries"
	"github.com/lockstep-log/lockstep/simtest/whole"
)

func TestCounter(t *testing.T) { whole.Run(t, "testdata/cluster.yaml") }

// TestWrongAddress is the test of a user whose client cannot reach its server. It only runs for TestAFailureIsExplained.
func TestWrongAddress(t *testing.T) {
	if os.Getenv("WITH_BUG") == "" {
		t.Skip("it fails on purpose")
	}
	whole.Run(t, "testdata/wrong.yaml")
}

func TestAFailureIsExplained(t *testing.T) {
	if err := binaries.Supported(); err != nil {
		t.Skip(err)
	}
	c := exec.CommandContext(t.Context(), os.Args[0], "-test.run=^TestWrongAddress$")
	c.Env = append(os.Environ(), "WITH_BUG=1", "SIM_SEEDS=", "TMPDIR="+t.TempDir())
	out, err := c.CombinedOutput()
	for _, want := range []string{"client", "missing port in address", "go test -v -run '^TestWrongAddress$' . -args run --schedule "} {
		if err == nil || !strings.Contains(string(out), want) {
			t.Errorf("the test ends with %v, and does not say %q:\n%s", err, want, out)
		}
	}
}

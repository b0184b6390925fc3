package whole_test

import (
	"os"
	"os/exec"
	"strings"
	"testing"

	core "github.com/lockstep-log/lockstep/internal/sim/whole"
	"github.com/lockstep-log/lockstep/simtest/whole"
)

func TestCounter(t *testing.T) { whole.Run(t, "testdata/cluster.yaml") }

// TestForgets is the test of a user whose server has a bug. It only runs for TestAFailureIsExplained.
func TestForgets(t *testing.T) {
	if os.Getenv("WITH_BUG") == "" {
		t.Skip("it fails on purpose")
	}
	whole.Run(t, "../../internal/sim/clusterfile/testdata/forgets.yaml")
}

func TestAFailureIsExplained(t *testing.T) {
	if err := core.Supported(); err != nil {
		t.Skip(err)
	}
	c := exec.CommandContext(t.Context(), os.Args[0], "-test.run=^TestForgets$")
	c.Env = append(os.Environ(), "WITH_BUG=1", "SIM_SEEDS=", "TMPDIR="+t.TempDir())
	out, err := c.CombinedOutput()
	for _, want := range []string{"a number came twice", "of counter", "go test -v -run '^TestForgets$' . -args run --schedule "} {
		if err == nil || !strings.Contains(string(out), want) {
			t.Errorf("the test ends with %v, and does not say %q:\n%s", err, want, out)
		}
	}
}

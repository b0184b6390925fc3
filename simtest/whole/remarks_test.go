package whole_test

import (
	"os"
	"os/exec"
	"strings"
	"testing"

	"github.com/lockstep-log/lockstep/sim/programs/binaries"
	"github.com/lockstep-log/lockstep/simtest/whole"
)

// TestWarned only runs for TestARemarkFailsATest.
func TestWarned(t *testing.T) {
	if os.Getenv("WITH_BUG") == "" {
		t.Skip("it fails on purpose")
	}
	t.Run("seeds", func(t *testing.T) { whole.Run(t, "testdata/warned.yaml") })
	pauses := strings.Replace(crash, `"crash"`, `"pause"`, 1)
	t.Run("schedule", func(t *testing.T) { whole.RunSchedule(t, "testdata/warned.yaml", pauses) })
	t.Run("verify", func(t *testing.T) { whole.Verify(t, "testdata/warned.yaml", pauses) })
}

func TestARemarkFailsATest(t *testing.T) {
	if err := binaries.Supported(); err != nil {
		t.Skip(err)
	}
	c := exec.CommandContext(t.Context(), os.Args[0], "-test.run=^TestWarned$", "-test.short")
	c.Env = append(os.Environ(), "WITH_BUG=1", "SIM_SEEDS=", "TMPDIR="+t.TempDir())
	out, err := c.CombinedOutput()
	for want, times := range map[string]int{
		"--- FAIL: TestWarned/": 3, "accept: [file-warnings]": 2, "accept: [file-warnings, unmeasured-failures]": 1,
	} {
		if err == nil || strings.Count(string(out), want) != times {
			t.Errorf("the test ends with %v, and does not say %q %d times:\n%s", err, want, times, out)
		}
	}
}

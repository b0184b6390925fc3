package simtest_test

import (
	"os"
	"os/exec"
	"strings"
	"testing"
)

// TestAFinalReadOutlivesItsProcess has a node that is replaced after the faults, while the final read waits in it.
func TestAFinalReadOutlivesItsProcess(t *testing.T) {
	out, err := exec.CommandContext(t.Context(), os.Args[0], "-test.run=^TestBank$", "run", "--schedule", "testdata/old-copy.json", "--verbose").CombinedOutput()
	if err != nil || !strings.Contains(string(out), "old copy given up") {
		t.Errorf("%v\n%s", err, out)
	}
}

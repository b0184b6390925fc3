package processes

import (
	"fmt"
	"os"
	"os/exec"
	"strings"
	"testing"
)

func TestPauseReturnsWhenTheProcessHasStopped(t *testing.T) {
	child := exec.CommandContext(t.Context(), "sleep", "600")
	if err := child.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = child.Wait() }) // the end of the context has killed it
	for range 200 {
		if err := Pause(child.Process); err != nil {
			t.Fatal(err)
		}
		status, err := os.ReadFile(fmt.Sprintf("/proc/%d/status", child.Process.Pid))
		if err != nil || !strings.Contains(string(status), "State:\tT") {
			t.Fatalf("the process has not stopped (%v):\n%s", err, status)
		}
		if err := Continue(child.Process); err != nil {
			t.Fatal(err)
		}
	}
}

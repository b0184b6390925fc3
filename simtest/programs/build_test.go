package programs_test

import (
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"testing"
	"time"

	"github.com/lockstep-log/lockstep/internal/shorttest"
)

// TestTheSecondBuildEndsInTime lets the time of a test end while it is compiled with an empty cache.
func TestTheSecondBuildEndsInTime(t *testing.T) {
	shorttest.Skip(t)
	if runtime.GOOS != "linux" {
		t.Skip("needs /proc")
	}
	cache := t.TempDir()
	out, err := rerun(t, []string{"SIM_CACHE=" + cache, "GOCACHE=" + cache}, "-test.run=^TestExitEndsOneProcess$", "-test.timeout=6s")
	if err == nil || !strings.Contains(out, "the time of go test -timeout is over while the test is compiled") {
		t.Errorf("%v\n%s", err, out)
	}
	compilers := func() (left []string) {
		all, _ := filepath.Glob("/proc/*/cmdline")
		for _, file := range all {
			if b, _ := os.ReadFile(file); strings.Contains(string(b), cache) {
				left = append(left, string(b))
			}
		}
		return left
	}
	// A process that was killed takes a moment to end. The build would take much longer.
	for tries := 0; len(compilers()) > 0 && tries < 20; tries++ {
		time.Sleep(100 * time.Millisecond)
	}
	if left := compilers(); len(left) > 0 {
		t.Errorf("these have outlived the test: %q", left)
	}
}

// Package simulated runs tests that simulate nodes, disks or networks, or that build programs.
package simulated

import (
	"flag"
	"os"
	"runtime"
	"runtime/debug"
	"strings"
	"testing"

	"github.com/lockstep-log/lockstep/internal/shorttest"
)

// ballastBytes counts as used memory, so that a small heap is not collected hundreds of times a second. It is never
// touched.
const ballastBytes = 24 << 20

// Main runs the tests of a package. A package calls it in its TestMain. Main makes the garbage
// collector run less often, because a simulation allocates much memory and keeps little of it. This
// saves up to half of the processor time. The environment variable GOGC has precedence.
//
// Unless the expensive tests are wanted, Main also sets -short, with which rapid tries fewer cases.
func Main(m *testing.M) {
	if os.Getenv("GOGC") == "" {
		debug.SetGCPercent(400)
	}
	BuildQuickly()
	flag.Parse()
	if !shorttest.Sweeps() {
		_ = flag.Set("test.short", "true") // the value is valid
	}
	ballast := make([]byte, ballastBytes)
	m.Run()
	runtime.KeepAlive(ballast)
}

// BuildQuickly lets the go commands that tests start collect less garbage, and link without the tables for debuggers.
// Neither changes which compiled packages they find in the build cache.
func BuildQuickly() {
	if os.Getenv("GOGC") == "" {
		_ = os.Setenv("GOGC", "400") // the names are valid
	}
	if flags := os.Getenv("GOFLAGS"); !strings.Contains(flags, "-ldflags") {
		_ = os.Setenv("GOFLAGS", "-ldflags=-w "+flags)
	}
}

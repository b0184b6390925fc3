//go:build linux && (amd64 || arm64)

package binaries

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"
)

// TestNoProcessOutlivesTheSimulator kills a simulator while one of its programs waits and another one computes.
func TestNoProcessOutlivesTheSimulator(t *testing.T) {
	const variable = "WHOLE_TEST_PROGRAM"
	if binary := os.Getenv(variable); binary != "" {
		_ = os.Remove(binaries) // TestMain will not get to that
		is := func(what string) Program { return Program{Binary: binary, Args: []string{"process", what}} }
		simulate(t, cluster(is("wait"), is("hang")), 1, time.Second)
		return
	}
	simulator := exec.CommandContext(t.Context(), os.Args[0], "-test.run=^"+t.Name()+"$")
	simulator.Env = append(os.Environ(), variable+"="+program(t, processCases).Binary)
	if err := simulator.Start(); err != nil {
		t.Fatal(err)
	}
	var children []string
	eventually(t, "both programs have started", func() bool {
		children = nil
		all, _ := filepath.Glob("/proc/[0-9]*/stat")
		for _, stat := range all {
			if state, parent := status(stat); parent == simulator.Process.Pid && state != "Z" {
				children = append(children, stat)
			}
		}
		return len(children) == 2
	})
	if err := simulator.Process.Kill(); err != nil {
		t.Fatal(err)
	}
	_ = simulator.Wait() // it reports the signal
	for _, stat := range children {
		eventually(t, stat+" is gone", func() bool {
			state, _ := status(stat)
			return state == "" || state == "Z"
		})
	}
}

// status returns the state and the parent from a file /proc/PID/stat. The state is empty if the process is gone.
func status(stat string) (state string, parent int) {
	b, _ := os.ReadFile(stat)
	if _, rest, found := strings.Cut(string(b), ") "); found {
		_, _ = fmt.Sscan(rest, &state, &parent)
	}
	return state, parent
}

// eventually waits for less than native.HangLimit, after which a program would end by itself.
func eventually(t *testing.T, what string, holds func() bool) {
	t.Helper()
	for look, limit := time.Tick(10*time.Millisecond), time.After(8*time.Second); !holds(); {
		select {
		case <-look:
		case <-limit:
			t.Fatal("waited in vain until", what)
		}
	}
}

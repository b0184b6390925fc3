package main

import (
	"bytes"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/lockstep-log/lockstep/engine"
	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/env/envtest"
	"github.com/lockstep-log/lockstep/engine/memstate"
	"github.com/lockstep-log/lockstep/examples/kv/store"
	"github.com/lockstep-log/lockstep/sim/cli"
	"github.com/lockstep-log/lockstep/sim/explore"
)

// flawed is an environment variable. If it is set, the test binary runs as the simulator of a store
// with a bug. The workers of a sweep inherit it.
const flawed = "KV_SIM_FLAWED"

func TestMain(m *testing.M) {
	if os.Getenv(flawed) != "" {
		os.Exit(cli.Main(registry(hasty)))
	}
	m.Run()
}

// hasty answers reads without a read barrier, which is a bug: a leader that was replaced and has
// not noticed returns old values.
func hasty(n *engine.Node, g env.GroupID, r store.Request, done func(engine.ProposeResponse)) {
	if m, here := n.Machine(g).(*memstate.Machine[*store.Store]); here && m.State() != nil && r.Op == store.Get {
		done(engine.ProposeResponse{Result: m.State().Get(r.Key)})
		return
	}
	store.Serve(n, g, r, done)
}

// simulate runs the flawed simulator and returns its exit code and output.
func simulate(t *testing.T, args ...string) (code int, text string) {
	t.Helper()
	c := exec.CommandContext(t.Context(), os.Args[0], args...)
	c.Env = append(os.Environ(), flawed+"=yes")
	var out bytes.Buffer
	c.Stdout, c.Stderr = &out, &out
	if err := c.Run(); err != nil && c.ProcessState == nil {
		t.Fatal(err)
	}
	return c.ProcessState.ExitCode(), out.String()
}

// TestAPlantedBugIsFoundAndShrunk checks that a sweep finds the bug, shrink makes the schedule
// small, and the small schedule reproduces it.
func TestAPlantedBugIsFoundAndShrunk(t *testing.T) {
	if testing.Short() {
		t.Skip("sweeps and shrinks")
	}
	dir := t.TempDir()
	code, text := simulate(t, "sweep", "--seeds", "1..8", "--workers", "2", "--artefacts", dir)
	found := regexp.MustCompile(`first seed=(\d+) oracle=linearizability`).FindStringSubmatch(text)
	if code != cli.Violated || found == nil {
		t.Fatalf("exit code %d:\n%s", code, text)
	}
	small := filepath.Join(dir, "small.json")
	if code, text = simulate(t, "shrink", "--seed", found[1], "--time", "2s", "-o", small); code != cli.Passed {
		t.Fatalf("shrink of seed %s: exit code %d:\n%s", found[1], code, text)
	}
	t.Log(text)
	code, text = simulate(t, "run", "--schedule", small)
	if code != cli.Violated || !strings.Contains(text, "no order of the requests explains the last of these answers") {
		t.Errorf("run of the small schedule: exit code %d:\n%s", code, text)
	}
	t.Log(text)
}

// TestTheStorePasses checks that the store without a bug passes each scenario.
func TestTheStorePasses(t *testing.T) {
	r := registry(store.Serve)
	scenarios := r.Scenarios
	if testing.Short() {
		scenarios = scenarios[:1]
	}
	for _, s := range scenarios {
		for seed := range uint64(envtest.Cases(1, 3)) {
			out, err := r.Run(s.Schedule(seed+1), explore.Recording{})
			if err != nil {
				t.Fatal(err)
			}
			if !out.Passed || out.Ops.OK == 0 {
				t.Errorf("%s, seed %d: %+v, %+v", s.Name, seed+1, out.Ops, out.Violations)
			}
		}
	}
}

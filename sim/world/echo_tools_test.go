package world_test

import (
	"context"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/lockstep-log/lockstep/checker"
	"github.com/lockstep-log/lockstep/sim"
	"github.com/lockstep-log/lockstep/sim/runs"
	"github.com/lockstep-log/lockstep/sim/schedule"
	"github.com/lockstep-log/lockstep/sim/tools/commands"
	"github.com/lockstep-log/lockstep/sim/tools/sweep"
	"github.com/lockstep-log/lockstep/sim/world"
)

// under returns a scenario in which eight faults of the given kinds strike one machine.
func under(name string, kinds ...string) runs.Scenario {
	return runs.Scenario{Name: name, Schedule: func(seed uint64) schedule.Schedule {
		s, draw := schedule.Defaults(seed), sim.NewRand(seed, name, 0)
		s.Scenario, s.Nodes, s.Replication, s.MinISR, s.DurationNs = name, 1, 1, 1, int64(10*time.Second)
		for i := range int64(8) {
			f := schedule.Fault{AtNs: (i + 1) * int64(time.Second), ForNs: int64(300 * time.Millisecond), Kind: kinds[draw.Pick(len(kinds))], Nodes: []uint64{1}}
			s.Faults = append(s.Faults, f)
		}
		return s
	}}
}

var harmless = []string{schedule.Crash, schedule.Stop, schedule.Pause, schedule.ClientCut}

var registry = sweep.Registry{
	Scenarios: []runs.Scenario{under("with-power", harmless...), under("without-power", append(harmless, schedule.PowerLoss)...)},
	Guest:     world.Func(newEcho),
}

func TestMain(m *testing.M) {
	if os.Args[len(os.Args)-1] == sweep.WorkerCommand {
		commands.Run(context.Background(), registry, os.Args[1:], os.Stdin, os.Stdout, os.Stderr)
		return
	}
	m.Run()
}

// TestANewGuestIsSweptShrunkAndExplained finds the bug of the guest in echo_test.go, which neither the world nor the
// tools know. Only a power loss shows it.
func TestANewGuestIsSweptShrunkAndExplained(t *testing.T) {
	dir := t.TempDir()
	run := func(code int, command string, want ...string) {
		t.Helper()
		var out strings.Builder
		args := strings.Fields(command)
		for i := range args {
			args[i] = strings.Replace(args[i], "DIR", dir, 1)
		}
		got := commands.Run(t.Context(), registry, args, strings.NewReader(""), &out, &out)
		t.Logf("%s:\n%s", command, &out)
		if got != code {
			t.Fatalf("%s: exit code %d, want %d", args[0], got, code)
		}
		if strings.Contains(out.String(), checker.ElectionSafety) {
			t.Errorf("%s names the oracles of the engine", args[0])
		}
		for _, w := range want {
			if !strings.Contains(out.String(), w) {
				t.Errorf("%s does not say %q", args[0], w)
			}
		}
	}
	run(sweep.ExitPassed, "sweep --scenario with-power --seeds 1..20 --workers 1 --artefacts DIR", "20 passed",
		"echo-kept")
	run(sweep.ExitViolated, "sweep --scenario without-power --seeds 1..20 --workers 1 --artefacts DIR", "1 cause of",
		"needs power-loss", "echoed bytes")
	failed, _ := filepath.Glob(filepath.Join(dir, "without-power-*")) // the pattern is valid
	if len(failed) == 0 {
		t.Fatal("the sweep has saved no failed run")
	}
	run(sweep.ExitPassed, "shrink DIR/"+filepath.Base(failed[0])+"/schedule.json --workers 1 -o DIR/small.json",
		"faults=8->1")
	run(sweep.ExitViolated, "explain DIR/small.json --html DIR/page.html", "echo-kept", "power loss of machine-1",
		"machine-1 restarts")
	if page, err := os.ReadFile(filepath.Join(dir, "page.html")); err != nil || !strings.Contains(string(page), "echoed bytes") {
		t.Errorf("the page does not show the violation: %v", err)
	}
}

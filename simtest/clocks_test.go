package simtest_test

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/lockstep-log/lockstep/sim/cluster"
	"github.com/lockstep-log/lockstep/sim/schedule"
	"github.com/lockstep-log/lockstep/simtest"
)

// TestObserver prints what programs notice of their clocks. It only runs for TestFaultsAndTheClocksOfPrograms.
func TestObserver(t *testing.T) {
	if os.Getenv("OBSERVE") == "" {
		t.Skip("this test needs a schedule")
	}
	simtest.Replicated(t, newBank, func(run *simtest.Run[*bank, transfer, int]) {
		var mu sync.Mutex
		var worst, last, longest time.Duration
		run.Program(func(ctx context.Context, n *node) {
			_, _ = n.Propose(ctx, "", transfer{"ada", "bob", 1})
			for ctx.Err() == nil {
				before := run.Now()
				time.Sleep(10 * time.Millisecond)
				mu.Lock()
				last = time.Until(run.Now())
				worst, longest = max(worst, last.Abs()), max(longest, run.Now().Sub(before))
				mu.Unlock()
			}
		})
		run.Finally(func(*bank) error {
			const about = 100 * time.Millisecond
			fmt.Printf("slept %v, wrong by %v, at last %v behind\n", longest.Round(about), worst.Round(about), last.Round(about))
			return nil
		})
	})
}

func TestFaultsAndTheClocksOfPrograms(t *testing.T) {
	for _, c := range []struct {
		kinds []string // each strikes all machines for two seconds, one after the other
		old   bool     // the schedule has no machineClocks
		want  string
	}{
		{[]string{cluster.Pause}, false, "slept 2s, wrong by 0s, at last 0s behind"},
		{[]string{cluster.Suspend}, false, "slept 2s, wrong by 2s, at last 2s behind"},
		{[]string{cluster.Suspend, cluster.Crash}, false, "slept 2s, wrong by 2s, at last 2s behind"},
		{[]string{cluster.Freeze}, false, "slept 2s, wrong by 2s, at last 2s behind"},
		{[]string{cluster.Drift}, false, "slept 0s, wrong by 400ms, at last -400ms behind"},
		{[]string{cluster.Pause}, true, "slept 2s, wrong by 2s, at last 2s behind"},
		{[]string{cluster.Freeze, cluster.Drift}, true, "slept 0s, wrong by 0s, at last 0s behind"},
	} {
		s := cluster.Defaults(1)
		s.DurationNs, s.MachineClocks = int64(9*time.Second), !c.old
		for i, kind := range c.kinds {
			s.Faults = append(s.Faults, cluster.Fault{AtNs: int64(2+3*i) * 1e9, ForNs: 2e9, Kind: kind, Role: schedule.RoleAll, DriftPPM: 200_000})
		}
		file := filepath.Join(t.TempDir(), "schedule.json")
		if err := os.WriteFile(file, s.JSON(), 0o600); err != nil {
			t.Fatal(err)
		}
		observer := exec.CommandContext(t.Context(), os.Args[0], "-test.run=^TestObserver$", "run", "--schedule", file)
		observer.Env = append(os.Environ(), "OBSERVE=yes")
		out, err := observer.CombinedOutput()
		if warned := strings.Contains(string(out), `the schedule has no "machineClocks"`); err != nil || !strings.Contains(string(out), c.want) || warned != c.old {
			t.Errorf("%v, old %t: %v, want %q\n%s", c.kinds, c.old, err, c.want, out)
		}
	}
}

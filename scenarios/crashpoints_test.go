package scenarios

import (
	"slices"
	"strings"
	"testing"

	"github.com/lockstep-log/lockstep/checker"
	"github.com/lockstep-log/lockstep/engine/env/envtest"
	"github.com/lockstep-log/lockstep/internal/shorttest"
	"github.com/lockstep-log/lockstep/sim/cluster"
	"github.com/lockstep-log/lockstep/sim/schedule"
	"github.com/lockstep-log/lockstep/sim/timeline"
)

// TestEachSeedIsACrashPoint checks that the seeds of a workload select every combination of a disk
// operation and a kind of crash. Schedule.Seed must be the same in all runs, so that they only
// differ in the crash.
func TestEachSeedIsACrashPoint(t *testing.T) {
	for _, w := range CrashWorkloads() {
		const operations = 20
		seen := map[[3]any]int{}
		for seed := uint64(1); seed <= w.Points(operations); seed++ {
			s := w.point(seed)
			if err := s.Validate(); err != nil {
				t.Fatal(err)
			}
			led := len(w.Base().Faults) // index of the crash, which comes after the faults of Base
			f := s.Faults[led]
			if f.On != schedule.OnIO || f.AtNs != int64(w.from) || s.Seed != w.Base().Seed {
				t.Fatalf("seed %d: %+v", seed, f)
			}
			seen[[3]any{f.Nth, f.Kind, f.Mode}]++
		}
		if len(seen) != operations*len(crashModes) {
			t.Errorf("%s: %d different points", w.Name, len(seen))
		}
		for at, n := range seen {
			if n != recoveriesPerPoint {
				t.Errorf("%s: %v has %d recoveries", w.Name, at, n)
			}
		}
	}
}

// TestEveryNthPointCoversAllCrashes checks that a run over every n-th seed covers all kinds of
// crashes, each with and without a second crash during the recovery.
func TestEveryNthPointCoversAllCrashes(t *testing.T) {
	w := CrashWorkloads()[0]
	for _, stride := range []uint64{2, 3, 5, 6, 10, 15, 30} {
		seen := map[[2]any]bool{}
		for seed := uint64(1); seed <= w.Points(100); seed += stride {
			s := w.point(seed)
			twice := len(s.Faults) == 4
			seen[[2]any{s.Faults[0].Mode, twice}] = true
		}
		if len(seen) != 2*len(crashModes) {
			t.Errorf("each %d-th point: %d of %d ways", stride, len(seen), 2*len(crashModes))
		}
	}
}

// TestCrashPointsStrike runs some crash points of the workloads. Each run must pass, and node 1
// must crash during the tested part of the workload. The test also plans a crash at the disk
// operation after the last one that Operations has counted. This crash must not happen.
func TestCrashPointsStrike(t *testing.T) {
	shorttest.Skip(t)
	workloads := CrashWorkloads() // they share the code that counts, and the step crashpoints of CI runs them all
	for _, w := range shorttest.ChooseLong(workloads[:3], workloads) {
		t.Run(w.Name, func(t *testing.T) {
			operations, err := w.Operations(cluster.Options{})
			if err != nil {
				t.Fatal(err)
			}
			if operations < 100 || operations > 1200 {
				t.Errorf("%d operations", operations)
			}
			all := w.Points(operations)
			points := uint64(envtest.Cases(1, 2))
			for i := range points { // begin with the last crash point of the workload
				seed := all - i*(all/points)
				r, err := cluster.Run(w.point(seed), cluster.Options{})
				if err != nil || !r.Passed {
					t.Fatal(seed, err, r.Violations)
				}
				if !struck(r, w) {
					t.Errorf("seed %d: the operation did not come: %v", seed, r.Faults)
				}
			}
			r, err := cluster.Run(w.point(all+recoveriesPerPoint*uint64(len(crashModes))), cluster.Options{})
			if err != nil || struck(r, w) {
				t.Errorf("there are more than %d operations", operations)
			}
		})
	}
}

// struck reports whether node 1 crashed after a disk operation between w.from and w.until.
func struck(r *cluster.Result, w CrashWorkload) bool {
	return slices.ContainsFunc(r.Timeline, func(m timeline.Mark) bool {
		at := m.AtNs - r.LoadedNs
		return m.Kind == timeline.MarkFault && slices.Equal(m.Nodes, []uint64{1}) && strings.Contains(m.Text, "right after an operation of the disk") &&
			at >= int64(w.from) && at < int64(w.until)
	})
}

// TestWorkloadWithoutItsProcedureIsAnError checks that Operations returns an error if a workload
// does not cause the procedure that it is meant for, such as a state transfer. Crashes during this
// workload would test nothing.
func TestWorkloadWithoutItsProcedureIsAnError(t *testing.T) {
	w := CrashWorkloads()[0]
	w.shows = []checker.EventKind{checker.EventPersisted, checker.EventSnapshot}
	_, err := w.Operations(cluster.Options{})
	if err == nil || !strings.Contains(err.Error(), `does not contain its procedure: no event "snapshot" of node 1 from 0s to 1.5s`) {
		t.Errorf("%v", err)
	}
}

// isPoint reports whether a scenario tests crash points. In such a scenario, the seed of a run
// selects only when and how node 1 crashes. Up to this crash, all runs are equal.
func isPoint(sc Scenario) bool { return strings.HasPrefix(sc.Name, "crashpoints-") }

//go:build linux && (amd64 || arm64)

package binaries

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/lockstep-log/lockstep/sim/runs"
	"github.com/lockstep-log/lockstep/sim/schedule"
)

func TestFaultsStrikeAtPlaces(t *testing.T) {
	c := cluster(program(t, endCases, "seldom"))
	// The places are the write of the journal, the creation of the state, and its write.
	full := schedule.Fault{Kind: schedule.FullDisk, Nodes: []uint64{1}, AtNs: 15e8, ForNs: 1e6, On: schedule.OnCall, Nth: 3}
	counted := simulate(t, c, 1, 4*time.Second, full)
	if got := printed(counted, "server"); !strings.Contains(got, "saving state 2000\nnot saved") || strings.Count(got, "not saved") != 1 {
		t.Fatalf("the disk was not full for just the second state:\n%s", got)
	}
	full.Nth, full.Where = 0, counted.Wheres[0]
	if named := simulate(t, c, 1, 4*time.Second, full); !strings.HasPrefix(full.Where, "ends/main.go:") || named.Hash != counted.Hash || len(named.Missed) > 0 {
		t.Errorf("the run differs with the place %q by name; %q", full.Where, named.Missed)
	}

	crash := schedule.Fault{Kind: schedule.Crash, Nodes: []uint64{1}, ForNs: 1e6, On: schedule.OnLog, Where: "saving state", Nth: 2}
	r := simulate(t, c, 1, 4*time.Second, crash)
	if got := printed(r, "server"); !strings.HasPrefix(got, "saving state 1000\nsaving state 2000\n") || strings.Contains(got, "3000") {
		t.Errorf("the crash was not after the second line:\n%s", got)
	}
	if text := r.Strikes[0].Text; !strings.Contains(text, `right after the line "saving state #"`) {
		t.Error(text)
	}
}

// TestSeedsFindBugsOfShortPhases sweeps servers whose bugs faults at random times hardly ever find.
func TestSeedsFindBugsOfShortPhases(t *testing.T) {
	for _, c := range []struct {
		name, bug string
		kinds     []string
		warmup    time.Duration
		seeds     uint64
		want      string
	}{
		{"a stop during a recovery", "stop", []string{schedule.Stop}, time.Second, 60, "nil pointer"},
		{"a pause during the first start", "pause", []string{schedule.Pause}, 0, 60, "the registration has expired"},
		// One seed in eight has long delays, at 3% of the places on average, and half of these are long enough. So one
		// seed in 550 finds this bug. Which ones depends on the name of the place, and so on the path of its file.
		{
			"a goroutine that is held for seconds", "lease",
			[]string{schedule.SlowPlaces},
			0, 5000,
			"it writes without a lease",
		},
		{"rot in the one manifest", "manifest", append(schedule.UsualKinds(), schedule.Rot), time.Second, 30, "a wrong manifest"},
	} {
		t.Run(c.name, func(t *testing.T) {
			trial := Trial{Cluster: *cluster(program(t, "./testdata/phases", c.bug)), Faults: c.kinds, Warmup: c.warmup, Duration: 15 * time.Second, Settle: time.Minute}
			for seed := range c.seeds {
				r, err := trial.run(trial.Schedule(seed), runs.Options{})
				if err != nil {
					t.Fatal(err)
				}
				if strings.Contains(fmt.Sprint(r.Violations, printed(r, "server")), c.want) {
					t.Log("found by seed", seed)
					return
				}
			}
			t.Errorf("%d seeds have not found it", c.seeds)
		})
	}
}

// TestAnyFaultMayHitAStart injects each kind before, at and after the first instruction of a correct server.
func TestAnyFaultMayHitAStart(t *testing.T) {
	c := cluster(program(t, "./testdata/phases", "none"))
	for _, kind := range append(schedule.UsualKinds(), schedule.Suspend, schedule.Freeze, schedule.LostDisk) {
		for _, at := range []time.Duration{0, time.Millisecond, 4 * time.Millisecond, 6 * time.Millisecond} {
			f := schedule.Fault{Kind: kind, Nodes: []uint64{1}, AtNs: int64(at), ForNs: 1e8, DriftPPM: 1}
			if r := simulate(t, c, 1, time.Second, f); len(r.Violations) > 0 || len(r.Strikes) != 1 {
				t.Errorf("%s at %v: %d faults, %+v", kind, at, len(r.Strikes), r.Violations)
			}
		}
	}
}

func TestAStrayWriteAlsoHitsFilesThatAreSeldomWritten(t *testing.T) {
	c, hit := cluster(program(t, endCases, "seldom")), map[string]int{}
	for seed := range uint64(16) {
		lost := schedule.Fault{Kind: schedule.LostWrite, Nodes: []uint64{1}, AtNs: 5e8, ForNs: 1e9, Area: schedule.AreaAnyKind}
		for _, m := range simulate(t, c, seed, 2*time.Second, lost).Timeline {
			if _, file, found := strings.Cut(m.Text, "lost-write in "); found {
				hit[file]++
			}
		}
	}
	if hit["journal"] == 0 || hit["state"] == 0 {
		t.Errorf("the lost writes were to %v", hit)
	}
}

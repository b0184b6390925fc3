package binaries

import (
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/lockstep-log/lockstep/sim/schedule"
)

func TestWhatSeedsDraw(t *testing.T) {
	versions := []Program{{Version: "1"}, {Version: "2"}, {Version: "3"}}
	traced := []Program{{Version: "1", Traced: true}}
	trial := Trial{Cluster: Cluster{Servers: []Machine{{Versions: versions}, {Versions: versions}, {Versions: traced}}}, Duration: 15 * time.Second, Settle: time.Minute}
	for _, k := range schedule.Kinds() {
		if k.ForWhole() {
			trial.Faults = append(trial.Faults, k.Name)
		}
	}
	seeds := map[string]int{} // how many have a fault of a kind, or with a property
	for seed := range uint64(1200) {
		s := trial.Schedule(seed)
		if err := schedule.PrepareWhole(&s); err != nil {
			t.Fatalf("seed %d: %v", seed, err)
		}
		has, running := map[string]bool{}, []byte("111")
		for i, f := range s.Faults {
			has[f.Kind], has[f.On] = true, true
			switch {
			case f.Kind == schedule.Upgrade:
				step := int(f.Version[0]) - int(running[f.Nodes[0]-1])
				if running[f.Nodes[0]-1] = f.Version[0]; step*step != 1 || f.Nodes[0] == 3 {
					t.Errorf("seed %d: server %d goes %d versions ahead", seed, f.Nodes[0], step)
				}
				has["rollback"] = has["rollback"] || step < 0
			case f.Kind == schedule.KillChild && !slices.Equal(f.Nodes, []uint64{3}):
				t.Errorf("seed %d kills a child of the servers %v", seed, f.Nodes)
			case f.On == schedule.OnIO && f.Nth > 100:
				has["late operation"] = true
			case f.On == schedule.OnIO && f.Nth > 3:
				has["restart"] = has["restart"] || slices.ContainsFunc(s.Faults[:i], func(down schedule.Fault) bool {
					return down.Kind == schedule.Crash && down.On == "" && slices.Equal(down.Nodes, f.Nodes) && down.AtNs+down.ForNs > f.AtNs
				})
			}
		}
		for what, yes := range has {
			if yes {
				seeds[what]++
			}
		}
	}
	for _, what := range append(trial.Faults, "rollback", schedule.OnStep, schedule.OnRecoveryStep, schedule.OnLog) {
		if seeds[what] < 30 {
			t.Errorf("%d of 1200 seeds have %s", seeds[what], what)
		}
	}
	for _, what := range []string{"late operation", "restart"} { // only one seed in ten has crash points
		if seeds[what] < 15 {
			t.Errorf("%d of 1200 seeds have %s", seeds[what], what)
		}
	}
	if n := seeds[schedule.SlowPlaces]; n < 810 || n > 990 {
		t.Errorf("%d of 1200 seeds have slow places", n)
	}
}

func TestUpgradesWithoutRollback(t *testing.T) {
	server := Machine{Versions: []Program{{Version: "old"}, {Version: "new"}}}
	trial := Trial{Cluster: Cluster{Servers: []Machine{server, server}}, Faults: []string{schedule.Upgrade}, Duration: time.Second, NoRollback: true}
	steps := map[string]int{}
	for seed := range uint64(50) {
		for _, f := range trial.Schedule(seed).Faults {
			steps[f.Version]++
		}
	}
	if steps["old"] > 0 || steps["new"] == 0 {
		t.Errorf("the steps to each version: %v", steps)
	}
}

func TestWarmupDelaysAllFaults(t *testing.T) {
	trial := Trial{Cluster: Cluster{Servers: make([]Machine, 3)}, Duration: 15 * time.Second, Settle: time.Minute}
	trial.Faults = trial.Cluster.UsualFaults()
	trial.Warmup = time.Second // without any, some faults are aimed at the first start
	warm := trial
	warm.Warmup += time.Hour
	for seed := range uint64(20) {
		early, late := trial.Schedule(seed), warm.Schedule(seed)
		delayed := func(a, b schedule.Fault) bool { return a.Kind == b.Kind && b.AtNs-a.AtNs == int64(time.Hour) }
		if late.DurationNs-early.DurationNs != int64(time.Hour) || !slices.EqualFunc(early.Faults, late.Faults, delayed) {
			t.Errorf("seed %d: the faults or their end are not an hour later", seed)
		}
	}
}

func TestAtomicSectorsLeaveTheOtherLosses(t *testing.T) {
	for _, kind := range []string{schedule.PowerLoss, schedule.LostEntry, schedule.LostEnd, schedule.SwapDisks} {
		trial := Trial{Cluster: Cluster{Servers: make([]Machine, 3), AtomicSectors: true}, Faults: []string{kind}, Duration: 15 * time.Second}
		var modes []string
		for seed := range uint64(20) {
			for _, f := range trial.Schedule(seed).Faults {
				if f.Mode != "" || !f.Unpinned() { // otherwise the run chooses among the losses that the disk allows
					modes = append(modes, f.Mode)
				}
			}
		}
		slices.Sort(modes)
		if modes = slices.Compact(modes); !slices.Equal(modes, []string{"all", "prefix", "subset"}) {
			t.Errorf("the faults of the kind %s have the modes %q", kind, modes)
		}
	}
}

func TestSeedsDrawOnlyTheChosenKinds(t *testing.T) {
	for _, kinds := range [][]string{nil, {schedule.Partition}, {schedule.SlowPlaces}, {schedule.PowerLoss}} {
		trial := Trial{Cluster: Cluster{Servers: make([]Machine, 1)}, Faults: kinds, Duration: time.Millisecond, Settle: time.Minute}
		for seed := range uint64(100) {
			for _, f := range trial.Schedule(seed).Faults {
				if !slices.Contains(kinds, f.Kind) {
					t.Fatalf("seed %d has %s, but only %q were chosen", seed, f.Kind, kinds)
				}
			}
		}
	}
}

// TestSeedsKeepTheirSchedules guards the seeds that users have noted. It leaves out the fields that no search draws.
func TestSeedsKeepTheirSchedules(t *testing.T) {
	versions := []Program{{Version: "1"}, {Version: "2"}, {Version: "3"}}
	trial := Trial{Cluster: Cluster{Servers: []Machine{{Versions: versions}, {Versions: versions}, {Versions: versions[:1]}}}, Duration: 15 * time.Second, Settle: time.Minute}
	trial.Faults = trial.Cluster.UsualFaults()
	other := trial
	other.Faults = append(trial.Cluster.UsualFaults(), schedule.SwapDisks, schedule.FullDisk, schedule.WallJump, schedule.Rot)
	other.Warmup, other.NoRollback, other.Cluster.AtomicSectors = time.Second, true, true
	sum := sha256.New()
	for seed := range uint64(500) {
		for _, s := range []schedule.Schedule{trial.Schedule(seed), other.Schedule(seed)} {
			if err := json.NewEncoder(sum).Encode([]any{s.DurationNs, s.HealNs, s.Network, s.Disk, s.Faults}); err != nil {
				t.Fatal(err)
			}
		}
	}
	const want = "604f52f7d085071a"
	if got := fmt.Sprintf("%.8x", sum.Sum(nil)); got != want {
		t.Errorf("the digest of the schedules is %s instead of %s", got, want)
	}
}

func TestWithTestsHalfOfTheSeedsSpareTheApplication(t *testing.T) {
	crashing := func(suite *Suite) (seeds int) {
		trial := Trial{Faults: []string{schedule.Crash}, Duration: 3 * time.Second, Settle: time.Minute}
		trial.Cluster.Servers = []Machine{{Name: "db", Faults: []string{}}, {Name: "api"}}
		trial.Cluster.Clients = []Machine{{Name: "e2e", Suite: suite}}
		for seed := range uint64(100) {
			seeds += min(len(trial.Schedule(seed).Faults), 1)
		}
		return seeds
	}
	with := crashing(&Suite{})
	without := crashing(nil)
	if with < without/3 || with > without*2/3 {
		t.Errorf("%d seeds crash it with tests, and %d without", with, without)
	}
}

package explore

import (
	"reflect"
	"testing"
	"time"

	"github.com/lockstep-log/lockstep/internal/shorttest"
	"github.com/lockstep-log/lockstep/scenarios"
	"github.com/lockstep-log/lockstep/sim/cluster"
	"github.com/lockstep-log/lockstep/sim/schedule"
	"github.com/lockstep-log/lockstep/sim/tools/sweep"
)

// reduced returns the smallest schedule that the reducer finds. No schedule is run: the function
// `fails` decides whether a schedule counts as failing.
func reduced(t *testing.T, s cluster.Schedule, width int, fails func(*cluster.Schedule) bool) (cluster.Schedule, int) {
	t.Helper()
	runs := 0
	best := sweep.Reduce(s, edits(), width, func(string) {}, func(candidates []cluster.Schedule) ([]bool, bool) {
		out := make([]bool, len(candidates))
		for i := range candidates {
			if err := candidates[i].Validate(); err != nil {
				t.Fatalf("an invalid candidate: %v", err)
			}
			runs++
			out[i] = fails(&candidates[i])
		}
		return out, true
	})
	if !fails(&best) {
		t.Fatal("the result does not fail")
	}
	return best, runs
}

// mixed returns the schedule of a seed in the scenario "mixed".
func mixed(seed uint64) cluster.Schedule { return scenarios.All()[0].Schedule(seed) }

// mixedSchedule returns the first schedule, from the given seed on, that has many faults and the usual load.
func mixedSchedule(t *testing.T, seed uint64) cluster.Schedule {
	t.Helper()
	for try := range uint64(20) {
		if s := mixed(seed + try); len(s.Faults) >= 5 && s.Nodes >= 3 && s.Workload.ProducesPerMinute >= 100 {
			return s
		}
	}
	t.Fatalf("20 seeds from %d on have few faults or little load", seed)
	return cluster.Schedule{}
}

// crashThenPartition reports a failure if a partition begins two seconds or more after a
// crash.
func crashThenPartition(s *cluster.Schedule) bool {
	crashed := int64(-1)
	for _, f := range s.Faults {
		switch {
		case f.AtNs >= s.DurationNs:
		case f.Kind == cluster.Crash && crashed < 0:
			crashed = f.AtNs
		case f.Kind == cluster.Partition && crashed >= 0 && f.AtNs-crashed >= int64(2*time.Second):
			return true
		}
	}
	return false
}

func TestReduceFindsTheTwoFaultsThatMatter(t *testing.T) {
	for seed := uint64(1); seed <= 10; seed++ {
		s := mixedSchedule(t, seed)
		if !crashThenPartition(&s) {
			continue
		}
		before := s.JSON()
		alone, _ := reduced(t, s, 1, crashThenPartition)
		small, runs := reduced(t, s, 2, crashThenPartition)
		if len(small.Faults) != 2 || small.Nodes != 1 || small.Partitions != 1 || small.Workload.ProducesPerMinute != 0 {
			t.Errorf("seed %d: %s", seed, small.JSON())
		}
		if !reflect.DeepEqual(small, alone) {
			t.Errorf("seed %d: two workers come to\n%s\none comes to\n%s", seed, small.JSON(), alone.JSON())
		}
		if small.DurationNs > int64(4*time.Second) || small.Network != (schedule.Network{BaseNs: 200_000}) {
			t.Errorf("seed %d: it lasts %v with %+v", seed, time.Duration(small.DurationNs), small.Network)
		}
		for _, f := range small.Faults {
			if f.AtNs%int64(100*time.Millisecond) != 0 {
				t.Errorf("seed %d: a fault at %v", seed, time.Duration(f.AtNs))
			}
		}
		if runs > 400 {
			t.Errorf("seed %d: %d runs", seed, runs)
		}
		if !reflect.DeepEqual(before, s.JSON()) {
			t.Errorf("seed %d: the schedule that was given has changed", seed)
		}
	}
}

// TestReduceRemovesEverythingThatMixedDraws checks that the reducer can remove each load, setting and
// fault of the scenario "mixed". In this test every schedule counts as failing. So the reducer must end
// with the same schedule, whatever it begins with.
func TestReduceRemovesEverythingThatMixedDraws(t *testing.T) {
	shorttest.Skip(t)
	t.Parallel()
	everything := func(*cluster.Schedule) bool { return true }
	want, _ := reduced(t, cluster.Defaults(0), 2, everything)
	for seed := range uint64(60) {
		got, _ := reduced(t, mixed(seed), 2, everything)
		got.Seed, got.Scenario, got.DurationNs = want.Seed, want.Scenario, want.DurationNs
		if string(got.JSON()) != string(want.JSON()) {
			t.Errorf("seed %d: got %s, want %s", seed, got.JSON(), want.JSON())
		}
	}
}

func TestReduceKeepsWhatIsNeeded(t *testing.T) {
	small, _ := reduced(t, mixedSchedule(t, 4), 1, func(s *cluster.Schedule) bool {
		return s.Nodes >= 3 && s.Workload.ProducesPerMinute >= 100 && s.Network.JitterNs > 0
	})
	if small.Nodes != 3 || small.Replication != 3 || small.Workload.ProducesPerMinute < 100 || small.Workload.ProducesPerMinute >= 200 ||
		small.Workload.FetchesPerMinute != 0 || len(small.Faults) != 0 || small.Disk.JitterNs != 0 {
		t.Errorf("%s", small.JSON())
	}
}

func TestReduceKeepsTheMachinesOfATest(t *testing.T) {
	s := mixedSchedule(t, 4)
	best := sweep.Reduce(s, sweep.Edits{}, 1, func(string) {}, func([]cluster.Schedule) ([]bool, bool) { return []bool{true}, true })
	if best.Nodes != s.Nodes || best.Workload != s.Workload || len(best.Faults) != 0 {
		t.Errorf("%s", best.JSON())
	}
}

func TestReduceEndsWhenNothingCanBeRemoved(t *testing.T) {
	shorttest.Skip(t)
	s := mixedSchedule(t, 2)
	want := string(s.JSON())
	small, runs := reduced(t, s, 3, func(c *cluster.Schedule) bool { return string(c.JSON()) == want })
	if string(small.JSON()) != want || runs == 0 {
		t.Errorf("%d runs, %s", runs, small.JSON())
	}
	again, _ := reduced(t, s, 3, func(*cluster.Schedule) bool { return true })
	if len(again.Faults) != 0 || again.Nodes != 1 || again.DurationNs > int64(time.Second) {
		t.Errorf("where everything fails: %s", again.JSON())
	}
}

func TestFaultsStrikeRemainingNodes(t *testing.T) {
	s := cluster.Defaults(1)
	s.Nodes, s.Replication, s.Partitions = 5, 5, 4
	s.Faults = []cluster.Fault{
		{Kind: cluster.Crash, Nodes: []uint64{2, 5}},
		{Kind: cluster.Crash, Nodes: []uint64{4}},
		{Kind: cluster.Partition, Role: schedule.RoleLeader, Group: 4, Count: 5},
	}
	small := sweep.Edited(s, func(s *cluster.Schedule) { nodes(s, 3, 3); partitions(s, 2) })
	if err := small.Validate(); err != nil {
		t.Fatal(err)
	}
	if !reflect.DeepEqual(small.Faults[0].Nodes, []uint64{2}) || !reflect.DeepEqual(small.Faults[1].Nodes, []uint64{1}) ||
		small.Faults[2].Group != 0 || small.Faults[2].Count != 3 {
		t.Errorf("%+v", small.Faults)
	}
	if len(s.Faults[0].Nodes) != 2 || s.Faults[1].Nodes[0] != 4 {
		t.Errorf("the original has changed: %+v", s.Faults)
	}
}

// TestFaultsStrikeRemainingGroups checks that a fault selects the same group as before if the groups
// before it are removed. The last group is the metadata group or an unreplicated partition.
func TestFaultsStrikeRemainingGroups(t *testing.T) {
	for name, test := range map[string]struct {
		managed      bool
		unreplicated int
		edit         sweep.Edit
		want         []uint64 // groups of the faults, which selected the groups 0 to 5 before
	}{
		"metadata group":            {true, 0, func(s *cluster.Schedule) { partitions(s, 2) }, []uint64{0, 1, 2, 0, 0, 3}},
		"nothing removed":           {true, 0, func(s *cluster.Schedule) { partitions(s, 4); unreplicated(s, 0) }, []uint64{0, 1, 2, 3, 4, 5}},
		"no metadata group":         {true, 0, unmanaged, []uint64{0, 1, 2, 3, 4, 0}},
		"unreplicated partition":    {false, 1, func(s *cluster.Schedule) { partitions(s, 2) }, []uint64{0, 1, 2, 0, 0, 3}},
		"no unreplicated partition": {false, 1, func(s *cluster.Schedule) { unreplicated(s, 0) }, []uint64{0, 1, 2, 3, 4, 0}},
		"an unmanaged cluster":      {false, 1, unmanaged, []uint64{0, 1, 2, 3, 4, 5}},
	} {
		s := cluster.Defaults(1)
		s.Managed, s.Partitions, s.Unreplicated = test.managed, 4, test.unreplicated
		for group := range uint64(6) {
			s.Faults = append(s.Faults, cluster.Fault{Kind: cluster.Pause, Role: schedule.RoleLeader, Group: group})
		}
		small := sweep.Edited(s, test.edit)
		if err := small.Validate(); err != nil {
			t.Errorf("%s: %v", name, err)
		}
		for i, want := range test.want {
			if got := small.Faults[i].Group; got != want {
				t.Errorf("%s: the fault on group %d now strikes group %d, want %d", name, i, got, want)
			}
		}
	}
}

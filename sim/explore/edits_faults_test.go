package explore

import (
	"testing"
	"time"

	"github.com/lockstep-log/lockstep/sim/cluster"
	"github.com/lockstep-log/lockstep/sim/schedule"
)

// faulty returns a schedule with a single fault.
func faulty(f cluster.Fault) cluster.Schedule {
	s := cluster.Defaults(1)
	f.AtNs = int64(time.Second)
	s.Faults = []cluster.Fault{f}
	return s
}

// TestFaultsAreWeakened checks that shrinking removes each property of a fault that the failure
// does not need.
func TestFaultsAreWeakened(t *testing.T) {
	one := []uint64{1}
	for name, test := range map[string]struct {
		fault cluster.Fault
		needs func(f *cluster.Fault) bool
		want  cluster.Fault
	}{
		"a trigger becomes a plain time": {
			cluster.Fault{Kind: cluster.Crash, On: schedule.OnRecoveryIO, Nth: 17, DelayNs: 5, Nodes: one},
			func(f *cluster.Fault) bool { return f.Kind == cluster.Crash },
			cluster.Fault{Kind: cluster.Crash, Nodes: one},
		},
		"or an earlier event": {
			cluster.Fault{Kind: cluster.Crash, On: schedule.OnIO, Nth: 17, Nodes: one},
			func(f *cluster.Fault) bool { return f.On == schedule.OnIO && f.Nth >= 3 },
			cluster.Fault{Kind: cluster.Pause, On: schedule.OnIO, Nth: 3, Nodes: one},
		},
		"a role becomes a node, the lowest that will do": {
			cluster.Fault{Kind: cluster.Pause, Role: schedule.RoleISRFollower, Group: 1, Count: 2},
			func(f *cluster.Fault) bool { return f.Role != "" || f.Nodes[0] >= 2 },
			cluster.Fault{Kind: cluster.Pause, Nodes: []uint64{2}},
		},
		"a flapping cut is a cut": {
			cluster.Fault{Kind: cluster.Flap, PeriodNs: int64(time.Second), Clients: true, Nodes: one},
			func(f *cluster.Fault) bool {
				return f.Clients && (f.Kind == cluster.Flap || f.Kind == cluster.Partition)
			},
			cluster.Fault{Kind: cluster.Partition, Clients: true, Nodes: one},
		},
		"a flapping cut has a round period": {
			cluster.Fault{Kind: cluster.Flap, PeriodNs: 333_333_333, Nodes: one},
			func(f *cluster.Fault) bool { return f.Kind == cluster.Flap && f.PeriodNs >= 250_000_000 },
			cluster.Fault{Kind: cluster.Flap, PeriodNs: 300_000_000, Nodes: one},
		},
		"a lost disk is a pause, although the kinds between them do not fail": {
			cluster.Fault{Kind: cluster.LostDisk, Nodes: one},
			func(f *cluster.Fault) bool { return f.Kind == cluster.LostDisk || f.Kind == cluster.Pause },
			cluster.Fault{Kind: cluster.Pause, Nodes: one},
		},
		"a power loss tears no write": {
			cluster.Fault{Kind: cluster.PowerLoss, Mode: "torn", Nodes: one},
			func(f *cluster.Fault) bool { return f.Kind == cluster.PowerLoss && f.Mode != "all" },
			cluster.Fault{Kind: cluster.PowerLoss, Mode: "prefix", Nodes: one},
		},
		"a partition only delays the messages of one direction": {
			cluster.Fault{Kind: cluster.Partition, Nodes: one},
			func(f *cluster.Fault) bool {
				return f.Kind == cluster.Partition || f.Kind == cluster.Clog || f.Direction == "in"
			},
			cluster.Fault{Kind: cluster.Clog, Direction: "out", Nodes: one},
		},
		"a partition cuts only the direction that matters": {
			cluster.Fault{Kind: cluster.Partition, Nodes: one},
			func(f *cluster.Fault) bool {
				return f.Kind == cluster.Partition || f.Kind == cluster.OneWay && f.Direction == "in"
			},
			cluster.Fault{Kind: cluster.OneWay, Direction: "in", Nodes: one},
		},
		"a stalled disk is a slow one": {
			cluster.Fault{Kind: cluster.StallDisk, Nodes: one},
			func(f *cluster.Fault) bool { return f.Kind == cluster.StallDisk || f.LatencyNs >= 100_000_000 },
			cluster.Fault{Kind: cluster.SlowDisk, LatencyNs: 100_000_000, Nodes: one},
		},
		"a misdirected write is a lost one, in the file that matters": {
			cluster.Fault{Kind: cluster.MisdirectedWrite, Area: schedule.AreaAny, Shift: -7, Nodes: one},
			func(f *cluster.Fault) bool { return f.Area == schedule.AreaAny || f.Area == schedule.AreaIndex },
			cluster.Fault{Kind: cluster.LostWrite, Area: schedule.AreaIndex, Nodes: one},
		},
		"rot strikes as few sectors as it takes": {
			cluster.Fault{Kind: cluster.Rot, Area: schedule.AreaJournal, Sectors: 64, Nodes: one},
			func(f *cluster.Fault) bool { return f.Kind == cluster.Rot && f.Sectors >= 5 },
			cluster.Fault{Kind: cluster.Rot, Area: schedule.AreaJournal, Sectors: 8, Nodes: one},
		},
		"a link has the bandwidth that will do": {
			cluster.Fault{Kind: cluster.Degrade, BytesPerSecond: 10_000, QueueBytes: 1 << 16, LossPPM: 9, Nodes: one},
			func(f *cluster.Fault) bool { return f.BytesPerSecond > 0 && f.BytesPerSecond <= 100_000 },
			cluster.Fault{Kind: cluster.Degrade, BytesPerSecond: 100_000, Nodes: one},
		},
		"a clock drifts no further than it takes": {
			cluster.Fault{Kind: cluster.Drift, DriftPPM: -800, Nodes: one},
			func(f *cluster.Fault) bool { return f.DriftPPM <= -150 },
			cluster.Fault{Kind: cluster.Drift, DriftPPM: -200, Nodes: one},
		},
	} {
		small, _ := reduced(t, faulty(test.fault), 2, func(s *cluster.Schedule) bool {
			return len(s.Faults) == 1 && s.Nodes == 3 && test.needs(&s.Faults[0])
		})
		got, want := small.Faults[0], test.want
		got.AtNs, got.ForNs = 0, 0
		if a, b := faulty(got), faulty(want); string(a.JSON()) != string(b.JSON()) {
			t.Errorf("%s: got %+v, want %+v", name, got, want)
		}
	}
}

func TestShrinkingRestoresDefaultSettings(t *testing.T) {
	s := cluster.Defaults(1)
	s.Heal, s.Beyond, s.Network.BytesPerSecond, s.Network.QueueBytes = schedule.HealQuorum, true, 1_000_000, 1<<20
	small, _ := reduced(t, s, 2, func(*cluster.Schedule) bool { return true })
	if small.Heal != "" || small.Beyond || small.Network.BytesPerSecond != 0 || small.Network.QueueBytes != 0 {
		t.Errorf("%s", small.JSON())
	}
	small, _ = reduced(t, s, 2, func(s *cluster.Schedule) bool {
		return s.Beyond && s.Network.BytesPerSecond > 0 && s.Network.JitterNs > 0
	})
	if small.Heal != "" || !small.Beyond || small.Network.BytesPerSecond != 1_000_000 || small.Network.QueueBytes != 0 || small.Network.TailPPM != 0 {
		t.Errorf("%s", small.JSON())
	}
}

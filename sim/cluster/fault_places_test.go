package cluster_test

import (
	"strings"
	"testing"
	"time"

	"github.com/lockstep-log/lockstep/checker"
	"github.com/lockstep-log/lockstep/sim/cluster"
	"github.com/lockstep-log/lockstep/sim/schedule"
)

// TestFaultAtAPlace checks that an error of the disk hits the very operation at which it is aimed.
func TestFaultAtAPlace(t *testing.T) {
	s := cluster.Defaults(1)
	s.DurationNs, s.Engine.CheckpointBytes = int64(3*time.Second), 1<<10
	s.Faults = []cluster.Fault{{Kind: cluster.FailSync, Nodes: []uint64{2}, ForNs: int64(time.Second), On: schedule.OnCall, Where: "sync segment"}}
	var stops []string
	r, err := cluster.Run(s, cluster.Options{OnEvent: func(e checker.Event) {
		if e.Kind == checker.EventStopped {
			stops = append(stops, e.Text)
		}
	}})
	if err != nil || len(r.Violations) > 0 {
		t.Fatal(err, r)
	}
	if len(stops) != 1 || !strings.Contains(stops[0], ".log") {
		t.Errorf("nodes have stopped for these reasons: %q", stops)
	}
}

// TestSlowPlaces checks that a slow disk spares the operations outside of its share.
func TestSlowPlaces(t *testing.T) {
	writes := func(sharePPM uint64) (n int) {
		s := cluster.Defaults(1)
		s.DurationNs = int64(2 * time.Second)
		s.Faults = []cluster.Fault{{Kind: cluster.SlowDisk, Role: schedule.RoleAll, ForNs: s.DurationNs, LatencyNs: int64(100 * time.Millisecond), SlowPPM: sharePPM}}
		_, err := cluster.Run(s, cluster.Options{OnEvent: func(e checker.Event) {
			if e.Kind == checker.EventPersisted {
				n++
			}
		}})
		if err != nil {
			t.Fatal(err)
		}
		return n
	}
	if whole, all, none := writes(0), writes(1_000_000), writes(1); whole != all || none <= all {
		t.Errorf("%d writes with a slow disk, %d if all places are slow, and %d if hardly any is", whole, all, none)
	}
}

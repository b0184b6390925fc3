package adapter

import (
	"maps"
	"strings"
	"testing"

	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/metadata"
)

// TestProgressOfAMove checks which progress is shown for nodes 2 and 3 while they receive a replica
// from node 1. The progress of node 3 must stay at 0, because it does not answer.
func TestProgressOfAMove(t *testing.T) {
	moving := &metadata.Partition{Before: []env.NodeID{1}, Targets: []env.NodeID{1, 2, 3}}
	source := ReplicaStatus{Node: 1, State: "serving", HighWatermark: 100}
	for name, c := range map[string]struct {
		start, end int64
		target     ReplicaStatus
		want       int
	}{
		"a learner with a quarter":        {0, 100, ReplicaStatus{Node: 2, State: "serving", Learner: true, HighWatermark: 25}, 25},
		"records before the start":        {50, 100, ReplicaStatus{Node: 2, State: "serving", Learner: true, HighWatermark: 25}, 0},
		"a voter in sync":                 {0, 100, ReplicaStatus{Node: 2, State: "serving", HighWatermark: 99}, 100},
		"a replica that knows no members": {0, 100, ReplicaStatus{Node: 2, State: "serving"}, 0},
		"a third of a snapshot":           {0, 100, ReplicaStatus{Node: 2, State: "serving", Snapshot: SnapshotStatus{HereBytes: 10, TotalBytes: 30}}, 33},
		"a snapshot to install":           {0, 100, ReplicaStatus{Node: 2, State: "serving", Snapshot: SnapshotStatus{HereBytes: 30, TotalBytes: 30}}, 99},
		"the partition has nothing":       {0, 0, ReplicaStatus{Node: 2, State: "opening", Learner: true}, 100},
	} {
		live := &PartitionStatus{LogStart: c.start, HighWatermark: c.end, Held: []ReplicaStatus{source, c.target}}
		if name == "a voter in sync" {
			live.ISR = []uint64{1, 2}
		}
		if got, want := caught(moving, live), map[uint64]int{2: c.want, 3: 0}; !maps.Equal(got, want) {
			t.Errorf("%s: %v, want %v", name, got, want)
		}
	}
}

func TestStatusSaysHowMuchRoomACopyNeeds(t *testing.T) {
	waits := ReplicaStatus{Node: 2, State: "serving", Learner: true, Snapshot: SnapshotStatus{LacksBytes: 3<<20 - 1}}
	s := Status{
		Nodes:      []NodeStatus{{ID: 1}, {ID: 2}},
		Partitions: []PartitionStatus{{Topic: "orders", Held: []ReplicaStatus{{Node: 1, State: "serving"}, waits}}},
	}
	all := s.roomProblems()
	if len(all) != 1 || all[0].What != "node 2 needs 3 MiB more room on its disk for a copy of orders/0" {
		t.Errorf("problems: %+v", all)
	}
	if note := waits.note(); !strings.Contains(note, "waits for 3 MiB more room") {
		t.Errorf("the replica's note is %q", note)
	}
}

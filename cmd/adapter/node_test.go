package main

import (
	"strings"
	"testing"

	"github.com/lockstep-log/lockstep/adapter"
	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/metadata"
)

// TestStuckPartitionsOfOtherNodes drains node 2, and removes the lost nodes 1 and 4. The unreplicated
// partition of node 1 cannot move, and no node is left for the replica on node 2. The text for a node must
// name only a partition on this node.
func TestStuckPartitionsOfOtherNodes(t *testing.T) {
	s, err := metadata.New(metadata.Genesis{Cluster: 7, Nodes: []metadata.Node{{ID: 1, Address: "a:1"}, {ID: 2, Address: "b:1"}, {ID: 3, Address: "c:1"}, {ID: 4, Address: "d:1"}}})
	if err != nil {
		t.Fatal(err)
	}
	for i, c := range []metadata.Command{
		metadata.RegisterNode{Node: 1, Address: "a:1", Disk: 1, Incarnation: 1},
		metadata.RegisterNode{Node: 2, Address: "b:1", Disk: 2, Incarnation: 1},
		metadata.RegisterNode{Node: 3, Address: "c:1", Disk: 3, Incarnation: 1},
		metadata.RegisterNode{Node: 4, Address: "d:1", Disk: 4, Incarnation: 1},
		metadata.CreateTopic{Name: "one", Placement: [][]env.NodeID{{1}}, Unreplicated: true},
		metadata.CreateTopic{Name: "two", Placement: [][]env.NodeID{{2, 3}}},
		metadata.DrainNode{Node: 2},
		metadata.RemoveNode{Node: 1, Force: true},
		metadata.RemoveNode{Node: 4, Force: true},
	} {
		if s, _, err = s.Do(uint64(i+1), c); err != nil {
			t.Fatalf("%+v: %v", c, err)
		}
	}
	for id, want := range map[env.NodeID]string{1: "; one/0 cannot leave: ", 2: "; two/0 cannot leave: ", 4: ""} {
		if got := stuckOn(s, id); !strings.HasPrefix(got, want) || want == "" && got != "" {
			t.Errorf("node %d: %q, want %q", id, got, want)
		}
	}
	live := []adapter.PartitionStatus{{Topic: "two", Group: uint64(s.Topic("two").Group(0)), MoveWaits: "why"}}
	for id, want := range map[env.NodeID]string{1: "", 2: "; two/0 waits: why"} {
		if got := waitingOn(s, id, live); got != want {
			t.Errorf("node %d: %q, want %q", id, got, want)
		}
	}
}

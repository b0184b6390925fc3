package engine_test

import (
	"slices"
	"testing"
	"time"

	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/metadata"
)

// TestAMoveListsOldAndNewReplicas moves a partition to a node that is down, so that the move does not end (KIP-455).
func TestAMoveListsOldAndNewReplicas(t *testing.T) {
	w := newManaged(t, 4, nil)
	w.formatAndStart()
	w.active(4)
	created := w.administer(metadata.CreateTopic{Name: "a", Placement: [][]env.NodeID{{2, 1}}})
	g := created.(metadata.TopicCreated).First
	w.produce("a", 0, "one")
	w.nodes[3].crash()
	w.administer(metadata.Reassign{Moves: []metadata.Move{{Group: g, Nodes: []env.NodeID{4, 3}}}})
	expect := func(replicas, leaving []env.NodeID) {
		t.Helper()
		w.sleep(3 * time.Second)
		for _, h := range w.nodes[:3] {
			p := h.node.Metadata([]string{"a"}).Partitions[0]
			outside := func(id env.NodeID) bool { return id != 0 && !slices.Contains(p.Replicas, id) }
			if !slices.Equal(p.Replicas, replicas) || !slices.Equal(p.Leaving, leaving) || outside(p.Leader) ||
				slices.ContainsFunc(p.ISR, outside) {
				t.Errorf("node %d lists %+v, want the replicas %v, of which %v leave", h.id, p, replicas, leaving)
			}
		}
	}
	expect([]env.NodeID{4, 3, 1, 2}, []env.NodeID{1, 2})
	// Node 3 is neither an old nor a new replica now, but it has got a copy.
	w.administer(metadata.Reassign{Moves: []metadata.Move{{Group: g, Nodes: []env.NodeID{4, 2}}}})
	expect([]env.NodeID{4, 2, 1, 3}, []env.NodeID{1, 3})
	w.nodes[3].start()
	w.settled("a", 2, 4)
	expect([]env.NodeID{4, 2}, nil)
}

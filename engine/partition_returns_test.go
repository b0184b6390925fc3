package engine_test

import (
	"testing"

	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/metadata"
	"github.com/lockstep-log/lockstep/engine/wire"
)

// TestAReturningReplicaNamesItsLastID moves a partition away from a node and back, twice, while the node
// runs. When the node asks for a new replica id, it must name the last one that it had. A leader that was
// cut off may not know that this id was removed. It would otherwise grant the id again, to a replica that
// has forgotten its votes.
func TestAReturningReplicaNamesItsLastID(t *testing.T) {
	w := newManaged(t, 3, nil)
	w.formatAndStart()
	w.active(3)
	w.administer(metadata.CreateTopic{Name: "a", Placement: [][]env.NodeID{{1, 2}}})
	group, three := w.leader().node.Cluster().Topic("a").Group(0), w.nodes[2]
	var asked []env.ReplicaID // the ids that node 3 names when it asks for a new one
	w.watch = func(from, _ env.NodeID, _ env.Lane, b []byte) {
		frame, err := wire.Decode(b)
		if err != nil {
			t.Fatal(err)
		}
		for _, m := range frame.Messages {
			if o, ok := m.Control.(*wire.Lost); ok && from == 3 && m.Group == group {
				asked = append(asked, o.Replica)
			}
		}
	}
	taken := func() (ids []env.ReplicaID) {
		for _, e := range three.events {
			if e.Group == group && e.Kind == env.EventReplica {
				ids = append(ids, e.Replica)
			}
		}
		return ids
	}
	move := func(nodes ...env.NodeID) {
		w.administer(metadata.Reassign{Moves: []metadata.Move{{Group: group, Nodes: nodes}}})
	}
	comes := func(times int) {
		move(1, 2, 3)
		w.until(func() bool { return len(taken()) == times }, "a replica on node 3")
	}
	comes(1)
	w.settled("a", 1, 2, 3)
	leaves := func() {
		move(1, 2)
		w.until(func() bool { return !three.hasDirectory(group) }, "no replica on node 3")
	}
	leaves()
	// The partition returns, but leaves again before the node has got a new id.
	lose[*wire.Lost](w, 3)
	move(1, 2, 3)
	w.until(func() bool { return three.hasDirectory(group) }, "files of the partition on node 3")
	leaves()
	w.rewrite = nil
	comes(2)
	if ids := taken(); ids[1] <= ids[0] || asked[0] != 0 || asked[len(asked)-1] != ids[0] {
		t.Errorf("node 3 had the replicas %v, and named %v when it asked for them", ids, asked)
	}
}

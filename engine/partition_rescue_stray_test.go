package engine_test

import (
	"slices"
	"testing"
	"time"

	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/metadata"
)

// TestARecoveryFromACopyThatAMoveHasLeftBehind uses the copy of a node that was down while the partition moved away.
// The metadata knows of no replica there.
func TestARecoveryFromACopyThatAMoveHasLeftBehind(t *testing.T) {
	w, g := placedOn(t, 7, nil, 4, 5)
	moveTo := func(nodes ...env.NodeID) {
		w.administer(metadata.Reassign{Moves: []metadata.Move{{Group: g, Nodes: nodes}}})
		w.sleep(time.Second)
		w.settled("t", nodes...)
	}
	moveTo(4, 5, 6)
	left := w.nodes[5]
	left.crash()
	moveTo(4)
	w.sleep(5 * time.Second)
	w.nodes[3].getsNewDisk()
	left.start()
	r := w.onlyRecovery()
	if r.Copy.Node != left.id {
		t.Fatalf("the plan is %+v", r)
	}
	if err := w.recoverPartition(r); err != nil {
		t.Fatal(err)
	}
	if holders := left.node.Cluster().Partition(g).Holders(); !slices.Contains(holders, left.id) {
		t.Errorf("the holders are %v, so the node with the only copy can be removed", holders)
	}
	w.until(func() bool { return !left.hasDirectory(g) }, "move to the target")
	w.settled("t", 4)
	if isr := w.nodes[3].node.Status(g).ISR; !slices.Equal(isr, []env.NodeID{4}) {
		t.Errorf("the nodes %v are in sync", isr)
	}
	w.hasRecords("a", "b")
}

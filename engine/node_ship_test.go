package engine_test

import (
	"testing"

	"github.com/lockstep-log/lockstep/engine"
	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/metadata"
)

// TestASnapshotWithoutRoomIsRemoved checks a replica that has received a snapshot, but has no room
// to install it, and then catches up from the log of another leader. The received files must be
// removed.
func TestASnapshotWithoutRoomIsRemoved(t *testing.T) {
	w := newWorld(t, 3, func(c *engine.Config) {
		smallFiles(c)
		c.Journal.FileBytes, c.Journal.MaxBatchBytes = 64<<10, 32<<10
		c.MaxBatchBytes, c.Log.MaxBatchBytes = 8<<10, 8<<10
		if c.Node != 2 {
			c.Journal.RetainBytes = 0
		}
	})
	w.formatAndStart()
	n := w.fill(t, 0, 10)
	behind, other := w.nodes[2], w.nodes[1]
	behind.crash()
	n = w.fill(t, n, 300)
	for w.leader() != w.nodes[0] {
		other.crash()
		other.start()
		w.sleep(1e9)
	}
	behind.start()
	w.until(func() bool { return behind.traced(env.EventSnapshotStaged) > 0 }, "staged snapshot")
	behind.disk.SetFull(true)
	w.until(func() bool { return behind.traced(env.EventSnapshotFailed) > 0 }, "refused snapshot")
	w.nodes[0].crash()
	behind.disk.SetFull(false)
	n = w.fill(t, n, 1)
	w.needs(t, behind, n)
	if behind.traced(env.EventSnapshot) > 0 {
		t.Error("it installed a snapshot")
	}
	w.until(func() bool { return len(behind.staged()) == 0 }, "end of what was staged")
}

// The files that the node has received for its first replica are removed with the directory of that replica.
func TestAPartitionReturnsToANodeThatHadAPartOfItsSnapshot(t *testing.T) {
	w, g := newTopicOnTwoNodes(t, 32<<10)
	h := w.nodes[2]
	w.move(g, 1, 2, 3)
	w.until(func() bool { return len(h.staged()) > 3 }, "part of a snapshot")
	w.administer(metadata.CancelReassign{Groups: []env.GroupID{g}})
	w.until(func() bool { return !h.hasDirectory(g) }, "removal of the replica")
	h.events = nil
	w.move(g, 1, 2, 3)
	w.until(func() bool { return h.failed != nil || h.traced(env.EventSnapshot) > 0 }, "snapshot")
	if failures := h.traced(env.EventSnapshotFailed); failures > 0 || h.failed != nil {
		t.Errorf("%d snapshots have failed, and the node has the error %v", failures, h.failed)
	}
}

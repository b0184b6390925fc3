package engine_test

import (
	"slices"
	"strings"
	"testing"
	"time"

	"go.etcd.io/raft/v3/raftpb"

	"github.com/lockstep-log/lockstep/engine"
	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/journal"
	"github.com/lockstep-log/lockstep/engine/metadata"
	"github.com/lockstep-log/lockstep/engine/wire"
	"github.com/lockstep-log/lockstep/internal/shorttest"
)

// TestADeletionOnAFullDiskOutlivesTheProcess ends the process soon after records were deleted. The
// files of their segments can be removed only after a checkpoint, which does not exist yet. The
// next process must make that checkpoint and remove the files.
func TestADeletionOnAFullDiskOutlivesTheProcess(t *testing.T) {
	w := newWorld(t, 1, func(c *engine.Config) {
		partitions(c, 2)
		c.Log.SegmentBytes, c.CheckpointBytes = 64<<10, 100<<10
		c.Journal.FileBytes, c.Journal.MaxBatchBytes = 256<<10, 128<<10
	})
	w.formatAndStart()
	w.leaderOf(2)
	w.fill(t, 0, 1000)
	h := w.leader()
	h.produceTo(t, 1, batch("y"))
	w.sleep(5 * time.Second)
	h.bound(300 << 10)
	for !h.node.Full() {
		h.produce(t, batch(strings.Repeat("x", 1000)))
		w.sleep(10 * time.Millisecond)
	}
	r := h.deleteRecords(t, 0, engine.AllRecords)
	// The second deletion is necessary because the journal writes the commit index of the first one
	// to the disk only together with a later entry.
	if other := h.deleteRecords(t, 1, engine.AllRecords); r.Err != engine.None || other.Err != engine.None {
		t.Fatal(r, other)
	}
	w.restartAll()
	w.sleep(time.Minute)
	h = w.leader()
	if left := h.filesOf(1, ".log"); left > 1 || h.node.Full() {
		t.Errorf("%d segments are left of an empty log; full %v", left, h.node.Full())
	}
	if r := h.produce(t, batch("z")); r.Err != engine.None {
		t.Error(r.Err)
	}
}

// TestADeletionDuringACheckpointFreesSpace deletes records twice. The second deletion comes during
// the checkpoint that the first one has started. That checkpoint does not include the second
// deletion, so another checkpoint must follow.
func TestADeletionDuringACheckpointFreesSpace(t *testing.T) {
	w := newWorld(t, 3, func(c *engine.Config) { c.Log.SegmentBytes = 64 << 10 })
	w.formatAndStart()
	w.fill(t, 0, 400)
	h := w.leader()
	for _, offset := range []int64{100, engine.AllRecords} {
		if r := h.deleteRecords(t, 0, offset); r.Err != engine.None {
			t.Fatal(r)
		}
	}
	w.sleep(time.Minute)
	for _, h := range w.nodes {
		if left := h.filesOf(1, ".log"); left > 1 {
			t.Errorf("node %d: %d segments are left of an empty log", h.id, left)
		}
	}
}

// newCrammedOne returns a cluster of four nodes. The disk of node 3 is full, mostly with records of
// topic "t".
func newCrammedOne(t *testing.T) (w *world, g env.GroupID) {
	t.Helper()
	w = newManaged(t, 4, func(c *engine.Config) {
		smallFiles(c)
		c.Journal.FileBytes, c.Journal.MaxBatchBytes = 256<<10, 128<<10
	})
	w.formatAndStart()
	w.active(4)
	small := []metadata.Setting{{Key: metadata.SegmentBytes, Value: 4 << 10}}
	create := func(name string) env.GroupID {
		return w.administer(metadata.CreateTopic{Name: name, Placement: [][]env.NodeID{{1, 2, 3}}, Configs: small}).(metadata.TopicCreated).First
	}
	g, other := create("t"), create("u")
	for range 170 {
		w.produce("t", 0, strings.Repeat("x", 10_000))
	}
	w.sleep(5 * time.Second)
	w.nodes[2].bound(0)
	for range 300 {
		w.leaderOf(other).produceAt("u", 0, strings.Repeat("x", 1000))
		w.sleep(10 * time.Millisecond)
	}
	if !w.nodes[2].node.Full() {
		t.Fatal("not full")
	}
	return w, g
}

func (w *world) move(g env.GroupID, to ...env.NodeID) {
	w.administer(metadata.Reassign{Moves: []metadata.Move{{Group: g, Nodes: to}}})
}

func TestAMoveFreesAFullDisk(t *testing.T) {
	shorttest.Skip(t)
	w, g := newCrammedOne(t)
	w.move(g, 1, 2, 4)
	w.sleep(time.Minute)
	if full := w.nodes[2]; full.hasDirectory(g) || full.node.Full() {
		t.Errorf("%d segments are left where the partition was; full %v", full.filesOf(g, ".log"), full.node.Full())
	}
}

// TestAPartitionComesBackToAFullDisk moves a partition away from a node with a full disk, and back
// again. The old replica must be removed completely before the new one is created, even if the node
// has restarted in between. The files that it has removed itself are no damage.
func TestAPartitionComesBackToAFullDisk(t *testing.T) {
	shorttest.Skip(t)
	for _, dies := range []string{"never", "before the return", "after the return"} {
		w, g := newCrammedOne(t)
		full := w.nodes[2]
		full.disk.SetFull(true)
		w.move(g, 1, 2, 4)
		w.until(func() bool { return !full.hasDirectory(g) }, "room")
		w.settled("t", 1, 2, 4)
		if dies == "before the return" {
			full.crash()
			full.start()
		}
		w.move(g, 1, 2, 3)
		w.sleep(10 * time.Second)
		if dies == "after the return" {
			full.crash()
			full.start()
			w.sleep(10 * time.Second)
		}
		full.disk.SetFull(false)
		full.disk.SetCapacity(0)
		w.settled("t", 1, 2, 3)
		if full.traced(env.EventDamaged) > 0 {
			t.Errorf("a node that dies %s has reported damage", dies)
		}
	}
}

// A new replica of the metadata begins with older metadata than its node has acted on.
func TestRemovedFilesAreNoDamageWhileTheMetadataIsReplaced(t *testing.T) {
	shorttest.Skip(t)
	const metadataGroup = 1
	w, g := newCrammedOne(t)
	full := w.nodes[2]
	beforeDeletion := uint64(0)
	for _, e := range full.events {
		if e.Kind == env.EventEntry && e.Group == metadataGroup {
			beforeDeletion = e.Index
		}
	}
	full.disk.SetFull(true)
	w.move(g+1, 1, 2, 4) // this takes the journal's last room, so that it cannot forget a group
	w.until(func() bool { return !full.hasDirectory(g + 1) }, "end of the move")
	w.administer(metadata.DeleteTopic{Name: "t"})
	w.until(func() bool { return !full.hasDirectory(g) }, "end of the deletion")
	w.withholdAfter(full, metadataGroup, beforeDeletion)
	full.events = nil
	full.do(func() { engine.ReportDamage(full.node, metadataGroup, journal.ErrDamaged) })
	w.until(func() bool { return full.traced(env.EventReplica) > 0 }, "new replica of the metadata")
	w.sleep(time.Second)
	full.crash()
	full.events = nil
	full.start()
	w.sleep(time.Second)
	for _, e := range full.events {
		if e.Kind == env.EventDamaged {
			t.Errorf("group %d: %s", e.Group, e.Text)
		}
	}
}

// withholdAfter removes the entries after an index from the messages that a host gets for a group.
func (w *world) withholdAfter(h *host, g env.GroupID, index uint64) {
	later := func(e *raftpb.Entry) bool { return e.GetIndex() > index }
	w.rewrite = func(_ env.NodeID, b []byte) []byte {
		frame, err := wire.Decode(b)
		if err != nil {
			w.t.Fatal(err)
		}
		for _, m := range frame.Messages {
			if frame.To == h.id && m.Group == g && m.Raft != nil {
				m.Raft.Entries = slices.DeleteFunc(m.Raft.Entries, later)
			}
		}
		return wire.AppendFrame(nil, &frame)
	}
}

// The journal stores that the deletion is committed only with a later entry, so the next process does not know it.
func TestRemovedFilesAreNoDamageAfterTheCommitOfTheDeletionIsForgotten(t *testing.T) {
	shorttest.Skip(t)
	w, g := newCrammedOne(t)
	full := w.nodes[2]
	full.disk.SetFull(true)
	w.move(g+1, 1, 2, 4) // this takes the journal's last room, so that it cannot forget a group
	w.until(func() bool { return !full.hasDirectory(g + 1) }, "end of the move")
	w.sleep(3 * time.Second)
	const metadataGroup = 1
	deletion := full.node.Replica(metadataGroup).AppliedIndex() + 1
	w.withholdAfter(full, metadataGroup, deletion)
	w.administer(metadata.DeleteTopic{Name: "t"})
	w.until(func() bool { return !full.hasDirectory(g) }, "end of the deletion")
	full.crash()
	full.events = nil
	full.start()
	w.sleep(time.Second)
	for _, e := range full.events {
		if e.Kind == env.EventDamaged {
			t.Errorf("group %d: %s", e.Group, e.Text)
		}
	}
}

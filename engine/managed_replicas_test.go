package engine_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/lockstep-log/lockstep/diskmodel"
	"github.com/lockstep-log/lockstep/engine"
	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/metadata"
	"github.com/lockstep-log/lockstep/engine/wire"
)

// TestAFencedReplicaOfAMovedPartitionIsRemoved moves a partition away from a node whose replica does
// not hear of it, and is then fenced because its checkpoint is damaged. Such a replica is not replaced,
// and cannot ask whether its group has removed it. The node must remove its files all the same.
func TestAFencedReplicaOfAMovedPartitionIsRemoved(t *testing.T) {
	w := newManaged(t, 4, nil)
	w.formatAndStart()
	w.active(4)
	g := w.administer(metadata.CreateTopic{Name: "a", Placement: [][]env.NodeID{{2, 3, 1}}}).(metadata.TopicCreated).First
	w.produce("a", 0, "one")
	h := w.nodes[0]
	w.loseIf(func(from, to env.NodeID, m wire.Message) bool { return m.Group == g && (from == h.id || to == h.id) })
	w.administer(metadata.Reassign{Moves: []metadata.Move{{Group: g, Nodes: []env.NodeID{2, 3, 4}}}})
	w.settled("a", 2, 3, 4)
	w.sleep(time.Second)
	if err := h.stop().end(t, w); err != nil {
		t.Fatal(err)
	}
	h.crash()
	damaged := 0
	for _, name := range h.disk.Files() {
		if strings.HasPrefix(name, fmt.Sprintf("groups/%d/checkpoint-", g)) && h.disk.Rot(name, 20, 1) {
			damaged++
		}
	}
	if damaged == 0 {
		t.Fatalf("the node has no checkpoint of the partition: %v", h.disk.Files())
	}
	w.rewrite = nil
	h.start()
	w.until(func() bool { return h.traced(env.EventFenced) > 0 }, "fenced replica")
	w.until(func() bool { return !h.hasDirectory(g) }, "removal of the replica's files")
}

// A lost replica makes no checkpoint. While its partition moves away, it is neither replaced nor removed.
func TestALostReplicaKeepsNoJournalFiles(t *testing.T) {
	w := newManaged(t, 4, smallJournal)
	w.formatAndStart()
	w.active(4)
	g := w.administer(metadata.CreateTopic{Name: "a", Placement: [][]env.NodeID{{2, 3, 1}}}).(metadata.TopicCreated).First
	w.administer(metadata.CreateTopic{Name: "busy", Placement: [][]env.NodeID{{2, 3, 1}}})
	w.produce("a", 0, strings.Repeat("x", 4000))
	w.sleep(time.Second)
	w.loseIf(func(_, _ env.NodeID, m wire.Message) bool { return m.Group == g })
	w.administer(metadata.Reassign{Moves: []metadata.Move{{Group: g, Nodes: []env.NodeID{2, 3, 4}}}})
	w.sleep(time.Second)
	h := w.nodes[0]
	h.crash()
	for _, name := range h.disk.Files() {
		if strings.HasPrefix(name, fmt.Sprintf("groups/%d/checkpoint-", g)) {
			h.disk.Rot(name, 20, 1)
		}
	}
	h.start()
	w.until(func() bool { return h.traced(env.EventFenced) > 0 }, "fenced replica")
	for range 300 { // enough records for 18 journal files
		w.produce("busy", 0, strings.Repeat("x", 4000))
	}
	if !h.hasDirectory(g) {
		t.Fatal("the replica was removed, so this test shows nothing")
	}
	limit := w.config(1).CheckpointFiles + 2
	if n := h.journalFiles(); n > limit {
		t.Errorf("the node keeps %d journal files, want %d at most", n, limit)
	}
}

func TestTheFilesOfADeletedTopicGoSlowlyAndHoldUpNothing(t *testing.T) {
	disks := diskmodel.DefaultConfig()
	disks.SlowRemoval = time.Second
	w := newManagedOn(t, 3, disks, nil)
	w.formatAndStart()
	w.active(3)
	const partitions = 30 // with two files each, which take half a minute
	nodes := [][]env.NodeID{{1, 2, 3}}
	old := w.administer(metadata.CreateTopic{Name: "a", Placement: slices.Repeat(nodes, partitions)})
	last := fmt.Sprintf("groups/%d.removed/", old.(metadata.TopicCreated).First+partitions-1)
	w.produce("a", partitions-1, "one")
	began := w.k.Now()
	w.administer(metadata.DeleteTopic{Name: "a"})
	for w.try(metadata.CreateTopic{Name: "a", Placement: nodes}).Err != engine.None {
		w.sleep(100 * time.Millisecond)
	}
	w.produce("a", 0, "one")
	if took := time.Duration(w.k.Now() - began); took > 3*time.Second {
		t.Errorf("a new topic of the same name has waited %v", took)
	}
	w.nodes[0].crash()
	w.nodes[0].start()
	for _, h := range w.nodes {
		if h.countFiles(last) == 0 {
			t.Errorf("node %d has not removed the files slowly", h.id)
		}
	}
	w.until(func() bool {
		return !slices.ContainsFunc(w.nodes, func(h *host) bool {
			return strings.Contains(strings.Join(h.disk.Files(), " "), ".removed")
		})
	}, "removal of all files")
}

// The replica takes no part in its group, which therefore cannot tell it that it was removed.
func TestAnUnreadableReplicaOfAMovedPartitionIsRemoved(t *testing.T) {
	w := newManaged(t, 4, nil)
	w.formatAndStart()
	w.active(4)
	h := w.nodes[0]
	w.place("a", w.nodes[1], w.nodes[2], h)
	g := w.nodes[1].partition("a").Group
	for range 20 {
		w.produce("a", 0, "before")
	}
	w.loseIf(func(from, to env.NodeID, m wire.Message) bool { return m.Group == g && (from == h.id || to == h.id) })
	w.move(g, 2, 3, 4)
	w.settled("a", 2, 3, 4)
	w.sleep(time.Second)
	h.stopsWithin(t, 10*time.Second)
	for _, name := range h.disk.Files() {
		if strings.HasPrefix(name, "journal/j-") {
			h.disk.FailReads(name, 2048, 1024)
		}
	}
	w.rewrite = nil
	h.start()
	w.until(func() bool { return h.traced(env.EventFenced) > 0 }, "fenced replica")
	w.until(func() bool { return !h.hasDirectory(g) }, "removal of the replica's files")
}

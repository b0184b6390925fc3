package engine_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/lockstep-log/lockstep/engine"
	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/metadata"
	"github.com/lockstep-log/lockstep/engine/wire"
)

// staged returns the names of the files on a node's disk that were received but are not in use yet.
func (h *host) staged() (names []string) {
	for _, name := range h.disk.Files() {
		if strings.Contains(name, "/stage.") {
			names = append(names, name)
		}
	}
	return names
}

// TestAnUnneededRepairLeavesNoFiles deletes a damaged segment while it is being fetched from
// another replica. The part that was received must be removed from the disk.
func TestAnUnneededRepairLeavesNoFiles(t *testing.T) {
	w := newWorld(t, 3, func(c *engine.Config) {
		smallFiles(c)
		c.Ship.ReceiveBytes, c.Ship.ChunkBytes, c.ScrubBytes, c.ScrubEvery = 500, 100, 1<<20, time.Second
	})
	w.formatAndStart()
	w.fill(t, 0, 30)
	w.sleep(3 * time.Second) // the node removes unfinished files soon after its start
	h := w.nodes[0]
	if !h.disk.Rot(h.file(t, "groups/1/", ".log"), 700, 5) {
		t.Fatal(h.disk.Files())
	}
	w.until(func() bool { return len(h.staged()) > 0 }, "repair")
	w.sleep(time.Second)
	if r := w.leader().deleteRecords(t, 0, 25); r.Err != engine.None {
		t.Fatal(r.Err)
	}
	w.fill(t, 30, 30) // checkpoints remove the files of deleted segments
	w.until(func() bool { return len(h.staged()) == 0 }, "end of what was staged")
}

// TestDamageOnAllReplicasDelaysNoOtherRepair damages one segment on all replicas, so that the node
// requests it again only after long pauses. When another segment is damaged during a pause, it must
// be repaired as soon as the damage is found.
func TestDamageOnAllReplicasDelaysNoOtherRepair(t *testing.T) {
	w := newWorld(t, 3, func(c *engine.Config) {
		smallFiles(c)
		c.ScrubBytes, c.ScrubEvery, c.LogTailBytes, c.RepairEvery = 1<<20, time.Second, 1<<10, 50*time.Second
	})
	w.formatAndStart()
	w.fill(t, 0, 40)
	for _, h := range w.nodes {
		h.disk.Rot(h.file(t, "groups/1/", ".log"), 700, 5)
	}
	h := w.nodes[0]
	damaged := func() []engine.DamagedRange { return h.node.Metadata(nil).Partitions[0].Damaged }
	w.until(func() bool { d := damaged(); return len(d) == 1 && d[0].Everywhere }, "word of the damage")
	if !h.disk.Rot(h.file(t, "groups/1/", "8.log"), 700, 5) {
		t.Fatal(h.disk.Files())
	}
	w.until(func() bool { return len(damaged()) == 2 }, "word of more damage")
	found := w.k.Now()
	w.until(func() bool { return len(damaged()) == 1 }, "repair")
	if took := time.Duration(w.k.Now() - found); took > 5*time.Second {
		t.Errorf("the repair began after %v", took)
	}
}

// The follower needs a snapshot, which the others cannot send before they have repaired their copies from its own.
func TestABatchIsRepairedFromAFollowerThatHasOnlyAPartOfItsSegment(t *testing.T) {
	w := newWorld(t, 3, func(c *engine.Config) {
		smallFiles(c)
		c.ScrubBytes = 1 << 20
		c.ScrubEvery = time.Second
		c.Journal.FileBytes = 256 << 10
		c.Journal.MaxBatchBytes = 128 << 10
		c.Journal.RetainBytes = 0
	})
	w.formatAndStart()
	n := w.fill(t, 0, 1)
	w.whole(t)
	w.sleep(time.Second)
	behind := follower(w)
	behind.crash()
	n = w.fill(t, n, 600)
	w.sleep(time.Second)
	later := int64(1500) // each copy also lacks another batch, so that none can complete the follower's
	w.eachOther(behind, func(h *host) {
		h.disk.Rot(h.file(t, "groups/1/", ".log"), 700, 5)
		h.disk.Rot(h.file(t, "groups/1/", ".log"), later, 5)
		later += 1000
	})
	behind.start()
	w.until(func() bool { return behind.traced(env.EventSnapshot) > 0 }, "snapshot")
	w.whole(t)
	w.holds(t, n)
}

// Node 4 misses the end of one move and the beginning of the next. So it still has the log of its first replica.
func TestAnOldLogIsVerifiedBeforeItBecomesTheOnlyCopy(t *testing.T) {
	w := newManaged(t, 5, func(c *engine.Config) {
		smallFiles(c)
		c.ScrubBytes = 0
	})
	w.formatAndStart()
	w.active(5)
	small := []metadata.Setting{{Key: metadata.SegmentBytes, Value: 4 << 10}, {Key: metadata.MinISR, Value: 1}}
	created := w.administer(metadata.CreateTopic{Name: "t", Placement: [][]env.NodeID{{1}}, Configs: small})
	g := created.(metadata.TopicCreated).First
	const records = 40
	for range records {
		w.produce("t", 0, strings.Repeat("x", 1000))
	}
	h := w.nodes[3]
	w.nodes[4].crash() // so that the first move cannot end
	w.move(g, 1, 4, 5)
	w.sleep(10 * time.Second)
	h.stopsWithin(t, 5*time.Second)
	if !h.disk.Rot(h.file(t, fmt.Sprintf("groups/%d/", g), ".log"), 700, 5) {
		t.Fatal(h.disk.Files())
	}
	w.nodes[4].start()
	w.administer(metadata.CancelReassign{Groups: []env.GroupID{g}})
	w.sleep(10 * time.Second)
	w.settled("t", 1)
	w.move(g, 1, 4)
	h.start()
	w.sleep(10 * time.Second)
	w.move(g, 4)
	w.sleep(10 * time.Second)
	w.settled("t", 4)
	if got := len(w.records("t", 0)); got < records {
		t.Errorf("%d of %d records are left", got, records)
	}
}

// The other nodes send no more pieces, so the transfer would end only after many timeouts.
func TestARepairEndsWhenItsSegmentIsDeleted(t *testing.T) {
	w := newWorld(t, 3, func(c *engine.Config) {
		smallFiles(c)
		c.Ship.ReceiveBytes = 500
		c.Ship.ChunkBytes = 100
		c.ScrubBytes = 1 << 20
		c.ScrubEvery = time.Second
	})
	w.formatAndStart()
	w.fill(t, 0, 30)
	w.sleep(3 * time.Second)
	h := follower(w)
	h.disk.Rot(h.file(t, "groups/1/", ".log"), 700, 5)
	w.until(func() bool { return len(h.staged()) > 0 }, "repair")
	w.loseIf(func(_, to env.NodeID, m wire.Message) bool { return to == h.id && m.Group == 1 && m.Raft == nil })
	if r := w.leader().deleteRecords(t, 0, 25); r.Err != engine.None {
		t.Fatal(r.Err)
	}
	if w.sleep(3 * time.Second); len(h.staged()) > 0 {
		t.Errorf("the node still receives %v", h.staged())
	}
}

// The node with the lower id is down. Each request to it would cost a timeout.
func TestARepairAsksASilentNodeLast(t *testing.T) {
	w := newWorld(t, 3, func(c *engine.Config) {
		smallFiles(c)
		c.ScrubBytes = 1 << 20
		c.ScrubEvery = time.Second
	})
	w.formatAndStart()
	w.fill(t, 0, 30)
	h := w.nodes[2]
	w.nodes[0].loop.Pause()
	w.sleep(5 * time.Second)
	h.disk.Rot(h.file(t, "groups/1/", ".log"), 700, 5)
	w.until(func() bool { return h.traced(env.EventDamaged) > 0 }, "word of the damage")
	if took := w.took(func() bool { return h.traced(env.EventRepaired) > 0 }, "repair"); took > 500*time.Millisecond {
		t.Errorf("the repair has taken %v", took)
	}
}

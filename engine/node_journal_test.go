package engine_test

import (
	"strings"
	"testing"
	"time"

	"github.com/lockstep-log/lockstep/engine"
	"github.com/lockstep-log/lockstep/engine/env"
)

// smallJournal makes journal files so small that a few records fill many of them.
func smallJournal(c *engine.Config) {
	c.MaxBatchBytes, c.Log.MaxBatchBytes = 16<<10, 16<<10
	c.Journal.FileBytes, c.Journal.MaxBatchBytes = 64<<10, 32<<10
	c.CheckpointBytes = 32 << 10
}

func TestAnIdlePartitionKeepsNoJournalFiles(t *testing.T) {
	for _, nodes := range []int{1, 3} {
		w := newWorld(t, nodes, func(c *engine.Config) { smallJournal(c); partitions(c, 2) })
		w.formatAndStart()
		if r := w.leaderOf(2).produceTo(t, 1, batch("one record, and then none")); r.Err != engine.None {
			t.Fatal(r.Err)
		}
		l := w.leader()
		for range 300 { // enough records for 18 journal files
			if r := l.produce(t, batch(strings.Repeat("x", 4000))); r.Err != engine.None {
				t.Fatal(r.Err)
			}
		}
		w.sleep(time.Second)
		limit := w.config(1).CheckpointFiles + 2
		for _, h := range w.nodes {
			if n := h.journalFiles(); n > limit {
				t.Errorf("%d nodes: node %d keeps %d journal files, want %d at most", nodes, h.id, n, limit)
			}
		}
		w.restartAll()
		if r := w.leaderOf(2).produceTo(t, 1, batch("x")); r.Err != engine.None || r.BaseOffset != 1 {
			t.Errorf("%d nodes: the idle partition after a restart: %+v", nodes, r)
		}
	}
}

// TestAFullDiskGetsTheAdditionalSparesBack fills the disk when the journal has just recycled several files. It
// needs no new file then, so only the log notices that the disk is full.
func TestAFullDiskGetsTheAdditionalSparesBack(t *testing.T) {
	w := newWorld(t, 1, func(c *engine.Config) { smallJournal(c); c.CheckpointBytes = 1 << 30 })
	w.formatAndStart()
	l, usual := w.leader(), w.config(1).Journal.Spares
	for i := 0; l.countFiles("journal/spare-") < usual+3; i++ {
		if i == 300 {
			t.Fatal("the journal keeps no additional spares")
		}
		l.produce(t, batch(strings.Repeat("x", 4000)))
		w.sleep(50 * time.Millisecond)
	}
	l.fillUp(t)
	w.sleep(time.Second)
	if n := l.countFiles("journal/spare-"); n != usual {
		t.Errorf("the journal keeps %d spares on a full disk, want %d", n, usual)
	}
}

// TestAPartitionWithACheckpointKeepsNoJournalFiles checks that after a checkpoint, the last entry
// of a group keeps no journal file in use. Raft needs only the term of that entry, and the
// checkpoint has it.
func TestAPartitionWithACheckpointKeepsNoJournalFiles(t *testing.T) {
	w := newWorld(t, 1, func(c *engine.Config) {
		smallJournal(c)
		partitions(c, 2)
		c.CheckpointBytes = 1
		// With this value, the node makes no checkpoint to free journal files.
		c.CheckpointFiles = 1000
	})
	w.formatAndStart()
	w.leaderOf(2).produceTo(t, 1, batch("x"))
	w.sleep(time.Second)
	l := w.leader()
	for range 200 {
		l.produce(t, batch(strings.Repeat("x", 4000)))
	}
	w.sleep(time.Second)
	if n := l.journalFiles(); n > 3 {
		t.Fatalf("%d journal files", n)
	}
}

// TestRestartsDoNotGrowTheJournal checks that restarts do not make the journal grow. Each start of
// a node begins a journal file. Groups that have applied little since their last checkpoint must
// not keep the older files in use.
func TestRestartsDoNotGrowTheJournal(t *testing.T) {
	w := newWorld(t, 1, func(c *engine.Config) { smallJournal(c); c.CheckpointBytes = 1 << 20 })
	w.formatAndStart()
	h := w.nodes[0]
	for range 15 {
		w.leader().produce(t, batch("x"))
		w.sleep(200 * time.Millisecond)
		h.crash()
		h.start()
	}
	w.leader()
	w.sleep(time.Second)
	if n, limit := h.journalFiles(), w.config(1).CheckpointFiles+2; n > limit {
		t.Fatalf("%d journal files after 15 boots with a record each, want %d at most", n, limit)
	}
}

func TestAFollowerWithASmallJournalTakesALargeAppendInParts(t *testing.T) {
	w := newWorld(t, 3, func(c *engine.Config) {
		c.MaxBatchBytes = 16 << 10
		c.Log.MaxBatchBytes = 16 << 10
		if c.Node == 3 {
			smallJournal(c)
			c.Journal.MaxBytes = 8 * c.Journal.FileBytes
			c.Journal.RetainBytes = 0
		}
	})
	w.formatAndStart()
	w.leader()
	behind := w.nodes[2]
	behind.crash()
	const records = 100
	for range records {
		w.produce("t", 0, strings.Repeat("x", 10_000))
	}
	behind.start()
	w.until(func() bool { return behind.node.Ready() && behind.partition("t").HighWatermark == records }, "records")
	if behind.traced(env.EventSnapshot) > 0 {
		t.Error("the follower has got a snapshot instead of the entries")
	}
}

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
	"github.com/lockstep-log/lockstep/internal/shorttest"
)

// shipsAt returns settings with which a replica that is 200 KiB behind needs a snapshot, and gets it at the given speed.
func shipsAt(bytesPerSecond int64) func(*engine.Config) {
	return func(c *engine.Config) {
		smallFiles(c)
		c.Journal.FileBytes = 64 << 10
		c.Journal.MaxBatchBytes = 32 << 10
		c.Journal.MaxBytes = 8 * c.Journal.FileBytes
		c.Journal.RetainBytes = c.Journal.FileBytes
		c.MaxBatchBytes = 16 << 10
		c.Log.MaxBatchBytes = 16 << 10
		c.Ship.SendBytes = bytesPerSecond
		c.Ship.ReceiveBytes = bytesPerSecond
		c.Ship.ChunkBytes = int(min(bytesPerSecond/4, 1<<10))
	}
}

// took returns how long it takes until a condition holds.
func (w *world) took(done func() bool, what string) time.Duration {
	w.t.Helper()
	began := w.k.Now()
	w.until(done, what)
	return time.Duration(w.k.Now() - began)
}

// TestASnapshotIsThrottledUnlessCommitsWaitForIt sends 400 KB at 4 KiB a second. The other follower fails for a moment, and then
// for good.
func TestASnapshotIsThrottledUnlessCommitsWaitForIt(t *testing.T) {
	w := newWorld(t, 3, shipsAt(4<<10))
	w.formatAndStart()
	behind := follower(w)
	behind.crash()
	n := w.fill(t, 0, 400)
	leader := w.leader()
	behind.start()
	w.sleep(3 * time.Second)
	w.fill(t, n, 10)
	w.sleep(2 * time.Second)
	if s := behind.partition("t").Snapshot; s.HereBytes == 0 || s.HereBytes > 6*4<<10 || s.TotalBytes < 350_000 {
		t.Fatalf("after 5 s: %+v", s)
	}
	w.eachOther(leader, func(h *host) {
		if h != behind {
			h.crash()
		}
	})
	acknowledged := false
	leader.do(func() {
		leader.node.Produce(engine.ProduceRequest{Topic: "t", Batch: batch("waits"), LeaderEpoch: -1, Timeout: time.Minute}, func(r engine.ProduceResponse) {
			acknowledged = r.Err == engine.None
		})
	})
	if took := w.took(func() bool { return acknowledged }, "acknowledgement"); took > 2*time.Second {
		t.Errorf("the commit has waited for %v", took)
	}
}

// newTopicOnTwoNodes returns a cluster of three nodes, with a topic of 300 KB on the first two.
func newTopicOnTwoNodes(t *testing.T, bytesPerSecond int64, settings ...metadata.Setting) (*world, env.GroupID) {
	t.Helper()
	w := newManaged(t, 3, shipsAt(bytesPerSecond))
	w.formatAndStart()
	w.active(3)
	settings = append(settings, metadata.Setting{Key: metadata.SegmentBytes, Value: 16 << 10})
	g := w.administer(metadata.CreateTopic{Name: "a", Placement: [][]env.NodeID{{1, 2}}, Configs: settings}).(metadata.TopicCreated).First
	for i := range 300 {
		w.produceBatch("a", 0, keyed(fmt.Sprint(i), strings.Repeat("x", 1000)))
	}
	w.sleep(3 * time.Second)
	return w, g
}

// compactedAlways are settings with which every new record causes a compaction, which rewrites all segments.
var compactedAlways = []metadata.Setting{
	{Key: metadata.CleanupPolicy, Value: metadata.PolicyCompact}, {Key: metadata.SegmentMs, Value: 1000}, {Key: metadata.MinDirtyRatio, Value: 0},
}

func TestANewReplicaCatchesUpWithALogThatIsCompactedOften(t *testing.T) {
	w, g := newTopicOnTwoNodes(t, 32<<10, compactedAlways...)
	w.move(g, 1, 2, 3)
	for i := 0; !slices.Contains(w.nodes[0].partition("a").ISR, 3); i++ {
		if i == 60 {
			t.Fatalf("not in sync after 30 s, and %d snapshots have failed", w.nodes[2].traced(env.EventSnapshotFailed))
		}
		w.produceBatch("a", 0, keyed(fmt.Sprint(i), "new"))
		w.sleep(500 * time.Millisecond)
	}
	before := w.nodes[2].traced(env.EventCompacted)
	w.until(func() bool { return w.nodes[2].traced(env.EventCompacted) > before }, "compaction after the snapshot")
}

func TestASnapshotDelaysErasingByAtMostAnHour(t *testing.T) {
	shorttest.Skip(t)
	w, g := newTopicOnTwoNodes(t, 64, compactedAlways...)
	w.move(g, 1, 2, 3)
	w.sleep(time.Minute)
	w.until(func() bool { return w.nodes[2].partition("a").Snapshot.TotalBytes > 0 }, "transfer")
	w.produceBatch("a", 0, keyed("7", "new"))
	before := w.nodes[0].traced(env.EventCompacted)
	if w.sleep(55 * time.Minute); w.nodes[0].traced(env.EventCompacted) != before {
		t.Error("the log was compacted during the transfer")
	}
	if w.sleep(5 * time.Minute); w.nodes[0].traced(env.EventCompacted) == before {
		t.Error("the log was not compacted after an hour")
	}
}

// TestAMoveThatCannotFitWaitsForRoom gives the new node room for half of the partition. If the node cannot know that, it must
// try less and less often.
func TestAMoveThatCannotFitWaitsForRoom(t *testing.T) {
	for unknown, mostRefusals := range map[bool]uint64{false: 0, true: 60} {
		w, g := newTopicOnTwoNodes(t, 256<<10)
		small := w.nodes[2]
		small.roomUnknown = unknown
		small.bound(150_000)
		w.move(g, 1, 3)
		w.sleep(time.Minute)
		s := small.partition("a").Snapshot
		refusals := small.disk.Stats().NoSpace
		if s.LacksBytes == 0 || (!unknown && s.LacksBytes < 150_000) || refusals > mostRefusals || small.traced(env.EventFull) > 0 {
			t.Errorf("free space unknown: %v: %+v after %d refused writes", unknown, s, refusals)
		}
		small.disk.SetCapacity(0)
		took := w.took(func() bool { return small.traced(env.EventSnapshot) > 0 }, "snapshot")
		if s := small.partition("a").Snapshot; (!unknown && took > 2*time.Second) || s.LacksBytes != 0 {
			t.Errorf("free space unknown: %v: %+v, %v after there was room", unknown, s, took)
		}
	}
}

// TestAReplacementDoesNotWaitForTimers lets the node repeat its request only every 30 s.
func TestAReplacementDoesNotWaitForTimers(t *testing.T) {
	for _, othersAreDown := range []bool{false, true} {
		w := newWorld(t, 3, func(c *engine.Config) { c.LostEvery = 30 * time.Second })
		w.formatAndStart()
		w.fill(t, 0, 5)
		lost := follower(w)
		lost.crash()
		lost.removeJournal()
		if othersAreDown {
			w.eachOther(lost, (*host).crash)
		}
		lost.start()
		if othersAreDown {
			w.sleep(3 * time.Second)
			w.eachOther(lost, (*host).start)
		}
		if took := w.took(func() bool { return lost.traced(env.EventReplica) > 0 }, "fresh id"); took > 3*time.Second {
			t.Errorf("the others were down: %v: the fresh id came after %v", othersAreDown, took)
		}
	}
}

// TestARepairWhoseSyncFailsIsRepeated damages the newest segment, which is repaired in place. After the failed sync, the page
// cache hides the damage.
func TestARepairWhoseSyncFailsIsRepeated(t *testing.T) {
	w := newWorld(t, 3, func(c *engine.Config) {
		c.ScrubBytes = 1 << 20
		c.ScrubEvery = time.Second
	})
	w.formatAndStart()
	w.fill(t, 0, 5)
	w.restartAll()
	w.whole(t)
	h := follower(w)
	name := h.file(t, "groups/1/", ".log")
	h.disk.Rot(name, 100, 1)
	h.disk.Observe(func(s diskmodel.Step) {
		if s.Kind == diskmodel.StepWrite && s.Name == name {
			h.disk.FailNextSync(1)
		}
	})
	w.until(func() bool { return h.failed != nil }, "failed sync")
	h.disk.Observe(nil)
	h.crash()
	h.start()
	w.until(func() bool { return len(h.disk.Damaged()) == 0 && h.filesOf(1, "repairing-") == 0 }, "second repair")
}

// A follower that stops cleanly leaves the in-sync set. The leader then refuses records, so no commit waits, but clients do.
func TestASnapshotIsNotThrottledBelowMinISR(t *testing.T) {
	w := newWorld(t, 3, shipsAt(4<<10))
	w.formatAndStart()
	behind := follower(w)
	behind.crash()
	w.fill(t, 0, 400)
	leader := w.leader()
	behind.start()
	w.sleep(3 * time.Second)
	w.eachOther(leader, func(h *host) {
		if h != behind {
			h.stop()
		}
	})
	inSync := func(n int) func() bool { return func() bool { return len(leader.partition("t").ISR) == n } }
	w.until(inSync(1), "leader that is alone in sync")
	if took := w.took(inSync(2), "second replica in sync"); took > 2*time.Second {
		t.Errorf("the partition has refused records for %v", took)
	}
}

package engine_test

import (
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/lockstep-log/lockstep/engine"
	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/metadata"
	"github.com/lockstep-log/lockstep/engine/record"
	"github.com/lockstep-log/lockstep/internal/shorttest"
	"github.com/lockstep-log/lockstep/netmodel"
)

// smallFiles makes segments small and checkpoints frequent.
func smallFiles(c *engine.Config) {
	c.Log.SegmentBytes, c.CheckpointBytes = 4<<10, 8<<10
	c.RepairEvery, c.ScrubBytes, c.RetentionEvery = time.Second, 0, time.Second
}

// fill produces `count` records of about 1 KiB, which are numbered from n on, and returns the next
// number.
func (w *world) fill(t *testing.T, n, count int) int {
	t.Helper()
	for i := range count {
		value := fmt.Sprintf("%06d %s", n+i, strings.Repeat("x", 1000))
		var got engine.ProduceResponse
		for range 50 {
			b := batch(value)
			// The sequence number makes sure that the record is written once, even if it is sent
			// again.
			record.SetProducer(b, 7, 0, int32(n+i))
			if got = w.leader().produce(t, b); got.Err == engine.None {
				break
			}
			w.sleep(100 * time.Millisecond)
		}
		if got.Err != engine.None {
			t.Fatalf("record %d: %v", n+i, got.Err)
		}
	}
	return n + count
}

// whole waits until every node serves an undamaged replica that votes and is in sync.
func (w *world) whole(t *testing.T) {
	t.Helper()
	w.until(w.isWhole, "whole cluster: "+w.states())
}

func (w *world) isWhole() bool {
	for _, h := range w.nodes {
		if !h.loop.Alive() || !h.node.Ready() {
			return false
		}
		s := h.node.Metadata(nil).Partitions[0]
		if s.State != engine.StateServing || s.Learner || s.Fenced != "" || len(s.Damaged) > 0 || len(s.ISR) != len(w.nodes) {
			return false
		}
	}
	return true
}

func (w *world) states() string {
	var b strings.Builder
	for _, h := range w.nodes {
		s := h.node.Metadata(nil).Partitions[0]
		fmt.Fprintf(&b, "node %d: %s learner %v, in sync %v, damaged %v, %s; ", h.id, s.State, s.Learner, s.ISR, s.Damaged, s.Fenced)
	}
	return b.String()
}

// holds checks that the log has the records with the numbers 0 to count-1.
func (w *world) holds(t *testing.T, count int) {
	t.Helper()
	l := w.leader()
	next := int64(0)
	for next < int64(count) {
		r := l.fetch(t, engine.FetchRequest{Offset: next, Linearizable: true, MaxWait: time.Second})
		if r.Err != engine.None || len(r.Batches) == 0 {
			t.Fatalf("fetch from %d: %v, %d bytes", next, r.Err, len(r.Batches))
		}
		for _, v := range values(t, r.Batches) {
			if want := fmt.Sprintf("%06d ", next); !strings.HasPrefix(v, want) {
				t.Fatalf("at %d: %.10q", next, v)
			}
			next++
		}
	}
}

func (h *host) file(t *testing.T, prefix, suffix string) string {
	t.Helper()
	for _, name := range h.disk.Files() {
		if strings.HasPrefix(name, prefix) && strings.HasSuffix(name, suffix) {
			return name
		}
	}
	t.Fatalf("no file %s*%s in %v", prefix, suffix, h.disk.Files())
	return ""
}

func follower(w *world) *host {
	l := w.leader()
	for _, h := range w.nodes {
		if h != l {
			return h
		}
	}
	return nil
}

// needs checks that the log still has the records while one of the other nodes is stopped. In a
// group of three, that proves that the replica of h works, because there is no quorum without it.
func (w *world) needs(t *testing.T, h *host, count int) {
	t.Helper()
	for _, o := range w.nodes {
		if o != h {
			o.crash()
			w.holdsWithout(t, o, count)
			o.start()
			w.whole(t)
			return
		}
	}
}

func (w *world) holdsWithout(t *testing.T, gone *host, count int) {
	t.Helper()
	w.until(func() bool {
		s := 0
		for _, h := range w.nodes {
			if h != gone && h.node.Metadata(nil).Partitions[0].Leader != gone.id && h.node.Metadata(nil).Partitions[0].Leader != 0 {
				s++
			}
		}
		return s == len(w.nodes)-1
	}, "other leader")
	w.holds(t, count)
}

func TestRotInTheJournalReplacesTheReplica(t *testing.T) {
	w := newWorld(t, 3, smallFiles)
	w.formatAndStart()
	n := w.fill(t, 0, 40)
	h := follower(w)
	h.crash()
	name := h.file(t, "journal/j-", "")
	for off := int64(64 << 10); off < 128<<10; off += 512 {
		h.disk.Rot(name, off, 3)
	}
	// Undamaged batches follow the ones that are damaged here. They prove that the damaged batches
	// were durable, and not cut short by a crash.
	for off := int64(8 << 10); off < 24<<10; off += 512 {
		h.disk.Rot(name, off, 3)
	}
	h.start()
	w.until(func() bool { return h.node.Ready() }, "recovery")
	w.whole(t)
	n = w.fill(t, n, 10)
	w.needs(t, h, n)
	if id := h.node.Metadata(nil).Partitions[0].Replica; id <= 103 || h.traced(env.EventReplica) == 0 {
		t.Fatalf("the replica is %d, %d times replaced", id, h.traced(env.EventReplica))
	}
	h.healed(t, "journal/", w)
}

func TestANewReplicaIsALearnerBeforeItHasTheEntryThatAddedIt(t *testing.T) {
	w := newWorld(t, 3, smallFiles)
	w.formatAndStart()
	w.fill(t, 0, 40)
	h := follower(w)
	old := h.node.Status(1).Replica
	h.crash()
	for _, name := range h.disk.Files() {
		if strings.HasPrefix(name, "journal/j-") {
			h.disk.LoseEntry(name)
		}
	}
	h.start()
	w.until(func() bool {
		s := h.node.Status(1)
		return s.State == engine.StateServing && s.Replica != old
	}, "new replica")
	if s := h.node.Status(1); !s.Learner {
		t.Errorf("the new replica seems to have a vote: %+v", s)
	}
	for _, o := range w.nodes {
		o.crash()
	}
	r, _ := h.takeOver(errors.New("only look"))
	if len(r.Copies) != 1 || r.Copies[0].Whole || !strings.Contains(r.Copies[0].Problem, "still being created") {
		t.Errorf("a takeover finds the copies %+v", r.Copies)
	}
}

// healed waits until the node has found damage in a file whose name begins with `where`, and has
// repaired all its damaged files.
func (h *host) healed(t *testing.T, where string, w *world) {
	t.Helper()
	bad := map[string]bool{}
	found, seen := 0, 0
	w.until(func() bool {
		for ; seen < len(h.events); seen++ {
			switch e := &h.events[seen]; e.Kind {
			case env.EventDamaged:
				if strings.HasPrefix(e.File, where) {
					found++
				}
				bad[e.File] = true
			case env.EventRepaired:
				delete(bad, e.File)
			default:
			}
		}
		return found > 0 && len(bad) == 0
	}, "report of the damage and of its repair")
}

func TestALostSegmentIsFetchedFromAPeer(t *testing.T) {
	w := newWorld(t, 3, smallFiles)
	w.formatAndStart()
	n := w.fill(t, 0, 40)
	h := follower(w)
	h.crash()
	h.disk.LoseEntry(h.file(t, "groups/1/", ".log"))
	h.start()
	w.until(func() bool { return h.node.Ready() }, "recovery")
	w.whole(t)
	w.needs(t, h, n)
	if h.traced(env.EventRepaired) == 0 || h.traced(env.EventReplica) != 0 {
		t.Fatalf("repaired %d, replaced %d times", h.traced(env.EventRepaired), h.traced(env.EventReplica))
	}
}

func TestScrubFindsRotAndAPeerRepairsIt(t *testing.T) {
	w := newWorld(t, 3, func(c *engine.Config) {
		smallFiles(c)
		c.ScrubBytes, c.ScrubEvery = 1<<20, 2*time.Second
	})
	w.formatAndStart()
	n := w.fill(t, 0, 40)
	h := follower(w)
	h.disk.Rot(h.file(t, "groups/1/", ".log"), 700, 5)
	w.until(func() bool { return h.traced(env.EventRepaired) > 0 }, "repair")
	w.whole(t)
	w.needs(t, h, n)
}

func TestRotOnEveryReplicaIsReported(t *testing.T) {
	w := newWorld(t, 3, func(c *engine.Config) {
		smallFiles(c)
		c.ScrubBytes, c.ScrubEvery, c.LogTailBytes = 1<<20, 2*time.Second, 1<<10
	})
	w.formatAndStart()
	w.fill(t, 0, 40)
	for _, h := range w.nodes {
		h.disk.Rot(h.file(t, "groups/1/", ".log"), 700, 5)
	}
	w.until(func() bool {
		for _, h := range w.nodes {
			d := h.node.Metadata(nil).Partitions[0].Damaged
			if len(d) != 1 || d[0].Base != 0 || !d[0].Everywhere {
				return false
			}
		}
		return true
	}, "word of the damage")
	l := w.leader()
	if r := l.fetch(t, engine.FetchRequest{Offset: 0}); r.Err != engine.KafkaStorageError || len(r.Batches) > 0 {
		t.Fatalf("a read of it answers %v with %d bytes", r.Err, len(r.Batches))
	}
	if r := l.fetch(t, engine.FetchRequest{Offset: 20}); r.Err != engine.None || len(r.Batches) == 0 {
		t.Fatalf("a read beside it answers %v", r.Err)
	}
	if r := l.produce(t, batch("more")); r.Err != engine.None {
		t.Fatalf("a produce answers %v", r.Err)
	}
}

func TestALostCheckpointCostsTheReplicaID(t *testing.T) {
	w := newWorld(t, 3, smallFiles)
	w.formatAndStart()
	n := w.fill(t, 0, 40)
	h := follower(w)
	h.crash()
	for _, name := range h.disk.Files() {
		if strings.HasPrefix(name, "groups/1/checkpoint-") {
			h.disk.Rot(name, 70, 1)
		}
	}
	h.start()
	w.until(func() bool { return h.node.Ready() }, "recovery")
	w.whole(t)
	w.needs(t, h, n)
	if h.traced(env.EventReplica) != 1 {
		t.Fatalf("replaced %d times", h.traced(env.EventReplica))
	}
	h.healed(t, "groups/1/checkpoint", w)
}

func TestALostDiskComesBackUnderFreshIDs(t *testing.T) {
	w := newWorld(t, 3, smallFiles)
	w.formatAndStart()
	n := w.fill(t, 0, 40)
	h := follower(w)
	h.crash()
	h.disk.Lose()
	h.disk.Replace()
	if err := h.formatAs(engine.FormatReplace); err != nil {
		t.Fatal(err)
	}
	h.start()
	w.until(func() bool { return h.node.Ready() }, "recovery")
	w.whole(t)
	n = w.fill(t, n, 10)
	w.needs(t, h, n)
	if id := h.node.Metadata(nil).Partitions[0].Replica; id <= 103 {
		t.Fatalf("the replica is %d", id)
	}
}

func TestAStartWithAReplacedReplicaIsNotTheFirstOne(t *testing.T) {
	w := newWorld(t, 3, smallFiles)
	w.formatAndStart()
	n := w.fill(t, 0, 10)
	h := follower(w)
	h.crash()
	h.disk.Lose()
	h.disk.Replace()
	if err := h.formatAs(engine.FormatReplace); err != nil {
		t.Fatal(err)
	}
	h.start()
	w.until(func() bool { return h.traced(env.EventReplica) > 0 }, "fresh id")
	h.crash() // the new replica has neither a term nor entries
	h.admit = func(done func(error)) {
		t.Errorf("the node asks to be admitted; it founds the cluster: %v", h.node.Founds())
		done(nil)
	}
	h.start()
	w.until(func() bool { return h.node.Ready() }, "recovery")
	w.whole(t)
	w.needs(t, h, n)
}

// TestANodeWithoutAReplicaIsNoLeader checks the answers of a node whose new disk has no replica yet.
// The disk is in order, so KAFKA_STORAGE_ERROR would be wrong.
func TestANodeWithoutAReplicaIsNoLeader(t *testing.T) {
	w := newWorld(t, 3, smallFiles)
	w.formatAndStart()
	w.fill(t, 0, 10)
	h := follower(w)
	h.crash()
	h.disk.Lose()
	h.disk.Replace()
	if err := h.formatAs(engine.FormatReplace); err != nil {
		t.Fatal(err)
	}
	var others []netmodel.Addr
	w.eachOther(h, func(o *host) { others = append(others, netmodel.Addr(o.id)) })
	w.net.Partition([]netmodel.Addr{netmodel.Addr(h.id)}, others) // so that h gets no replica id
	h.start()
	w.until(func() bool { return h.node.Ready() }, "recovery")
	if s := h.node.Metadata(nil).Partitions[0]; s.Fenced == "" {
		t.Fatalf("the test needs a node without a replica, not %+v", s)
	}
	if r := h.produce(t, batch("x")); r.Err != engine.NotLeaderOrFollower || r.Unknown {
		t.Errorf("a produce gets %v", r.Err)
	}
	if r := h.fetch(t, engine.FetchRequest{}); r.Err != engine.NotLeaderOrFollower {
		t.Errorf("a fetch gets %v", r.Err)
	}
}

func TestAFullDiskRefusesAndRecoversWithoutARestart(t *testing.T) {
	w := newWorld(t, 3, func(c *engine.Config) { smallFiles(c); c.Journal.FileBytes, c.Journal.MaxBatchBytes = 256<<10, 128<<10 })
	w.formatAndStart()
	n := w.fill(t, 0, 10)
	full := w.leader()
	full.disk.SetFull(true)
	for i := 0; full.traced(env.EventFull) == 0 && i < 2000; i++ {
		n = w.fill(t, n, 1)
	}
	if full.traced(env.EventFull) == 0 {
		t.Fatal("the node never reports a full disk")
	}
	w.until(func() bool { return len(full.led()) == 0 }, "leader elsewhere")
	n = w.fill(t, n, 10)
	full.disk.SetFull(false)
	w.until(func() bool { return full.traced(env.EventSpace) > 0 }, "space")
	w.whole(t)
	w.needs(t, full, n)
	if full.failed != nil || full.ready != 1 {
		t.Fatalf("failed %v, began %d times", full.failed, full.ready)
	}
}

func TestRetentionAndDeletedRecords(t *testing.T) {
	w := newWorld(t, 3, func(c *engine.Config) { smallFiles(c); c.Topology.Partitions[0].RetentionBytes = 16 << 10 })
	w.formatAndStart()
	w.fill(t, 0, 60)
	l := w.leader()
	w.until(func() bool { return l.node.Metadata(nil).Partitions[0].LogStart > 20 }, "trim")
	start := l.node.Metadata(nil).Partitions[0].LogStart
	if r := l.fetch(t, engine.FetchRequest{Offset: 0}); r.Err != engine.OffsetOutOfRange || r.LogStart != start {
		t.Fatalf("below the start: %v, start %d, want %d", r.Err, r.LogStart, start)
	}
	if r := l.deleteRecords(t, 0, 61); r.Err != engine.OffsetOutOfRange {
		t.Fatalf("beyond the end: %+v", r)
	}
	if r := l.deleteRecords(t, 0, 55); r.Err != engine.None || r.LogStart != 55 {
		t.Fatalf("%+v", r)
	}
	if r := l.deleteRecords(t, 0, engine.AllRecords); r.Err != engine.None || r.LogStart != 60 {
		t.Fatalf("%+v", r)
	}
	w.until(func() bool {
		for _, h := range w.nodes {
			if h.node.Metadata(nil).Partitions[0].LogStart != 60 {
				return false
			}
		}
		return true
	}, "equal starts")
	w.fill(t, 60, 5)
}

func TestAFollowerBelowTheJournalIsCaughtUpBySnapshot(t *testing.T) {
	w := newWorld(t, 3, func(c *engine.Config) {
		smallFiles(c)
		c.Journal.FileBytes, c.Journal.MaxBatchBytes, c.Journal.RetainBytes = 256<<10, 128<<10, 256<<10
	})
	w.formatAndStart()
	n := w.fill(t, 0, 10)
	h := follower(w)
	h.crash()
	for range 12 {
		n = w.fill(t, n, 100)
	}
	h.start()
	w.until(func() bool { return h.node.Ready() }, "recovery")
	w.whole(t)
	w.needs(t, h, n)
	if h.traced(env.EventSnapshot) == 0 {
		t.Fatal("no snapshot was installed")
	}
}

// TestReplacementSurvivesCrashesOfEitherSide crashes any of the nodes while a replica is replaced.
// No two processes may use the same replica id for different replicas, and in the end every node
// must serve an undamaged replica.
func TestReplacementSurvivesCrashesOfEitherSide(t *testing.T) {
	shorttest.Skip(t)
	for _, side := range []string{"grantee", "leader"} {
		for at := 10 * time.Millisecond; at < 3*time.Second; at += 150 * time.Millisecond {
			w := newWorld(t, 3, smallFiles)
			w.formatAndStart()
			n := w.fill(t, 0, 20)
			h := follower(w)
			h.crash()
			h.disk.Lose()
			h.disk.Replace()
			if err := h.formatAs(engine.FormatReplace); err != nil {
				t.Fatal(err)
			}
			h.start()
			w.sleep(at)
			dies := h
			if side == "leader" {
				dies = w.leader()
			}
			dies.crash()
			w.sleep(200 * time.Millisecond)
			dies.start()
			w.until(func() bool { return dies.node.Ready() }, "recovery")
			w.whole(t)
			w.needs(t, h, n)
			seen := map[env.ReplicaID]uint64{}
			incarnation := uint64(0)
			for _, e := range h.events {
				switch e.Kind {
				case env.EventBooted:
					incarnation = e.Index
				case env.EventReplica:
					if before, twice := seen[e.Replica]; twice && before != incarnation {
						t.Fatalf("%s at %v: id %d in incarnations %d and %d", side, at, e.Replica, before, incarnation)
					}
					seen[e.Replica] = incarnation
				default:
				}
			}
		}
	}
}

// TestAnUnreadableCheckpointCostsTheReplicaID checks a replica whose checkpoint cannot be read from
// the disk. The replica must get a fresh id, as if the checkpoint were lost. The node must not
// stop.
func TestAnUnreadableCheckpointCostsTheReplicaID(t *testing.T) {
	w := newWorld(t, 3, smallFiles)
	w.formatAndStart()
	n := w.fill(t, 0, 40)
	h := follower(w)
	h.crash()
	for _, name := range h.disk.Files() {
		if strings.HasPrefix(name, "groups/1/checkpoint-") {
			h.disk.FailReads(name, 0, 512)
		}
	}
	h.start()
	w.until(func() bool { return h.node.Ready() }, "recovery")
	w.whole(t)
	w.needs(t, h, n)
	if h.traced(env.EventReplica) != 1 || h.failed != nil {
		t.Fatalf("replaced %d times, failed %v", h.traced(env.EventReplica), h.failed)
	}
}

// TestAnUnreadableJournalIsAwaitedOnce checks a node that can replace the replicas of its partitions only after that of the
// metadata. The time in which the disk may recover must not begin again for them.
func TestAnUnreadableJournalIsAwaitedOnce(t *testing.T) {
	w := newManaged(t, 3, nil)
	w.formatAndStart()
	w.active(3)
	w.administer(metadata.CreateTopic{Name: "t", Partitions: 1, Factor: 3})
	for range 20 {
		w.produce("t", 0, "before")
	}
	w.sleep(time.Second)
	_, h, _ := w.roles()
	h.crash()
	for _, name := range h.disk.Files() {
		if strings.HasPrefix(name, "journal/j-") {
			h.disk.FailReads(name, 2048, 1024)
		}
	}
	h.events = nil
	h.start()
	w.until(func() bool { return h.node.Ready() }, "recovery")
	began := w.k.Now()
	w.until(func() bool { return h.traced(env.EventReplica) == 2 }, "new ids for both replicas")
	if took := time.Duration(w.k.Now() - began); took < 5*time.Second || took > 9*time.Second {
		t.Errorf("they took %v", took)
	}
}

// TestALostSegmentThatTheOthersHaveDeleted checks that a node does not wait for a lost segment that
// all other replicas have deleted.
func TestALostSegmentThatTheOthersHaveDeleted(t *testing.T) {
	w := newWorld(t, 3, smallFiles)
	w.formatAndStart()
	n := w.fill(t, 0, 40)
	h := follower(w)
	h.crash()
	h.disk.LoseEntry(h.file(t, "groups/1/", ".log"))
	l := w.leader()
	r := l.deleteRecords(t, 0, 30)
	if r.Err != engine.None {
		t.Fatal(r.Err)
	}
	n = w.fill(t, n, 40)
	w.eachOther(h, func(o *host) {
		w.until(func() bool { return o.node.Metadata(nil).Partitions[0].LogStart == 30 }, "trim")
	})
	w.sleep(2 * time.Second)
	h.start()
	w.until(func() bool { return h.node.Ready() }, "recovery")
	w.whole(t)
	_ = w.fill(t, n, 5)
	if s := h.node.Metadata(nil).Partitions[0]; s.LogStart != 30 {
		t.Fatalf("it begins at %d", s.LogStart)
	}
}

// TestARefusedReadIsRepaired checks that a file is repaired if the disk fails to read a part of it.
func TestARefusedReadIsRepaired(t *testing.T) {
	w := newWorld(t, 3, func(c *engine.Config) {
		smallFiles(c)
		c.ScrubBytes, c.ScrubEvery = 1<<20, 2*time.Second
	})
	w.formatAndStart()
	n := w.fill(t, 0, 40)
	h := follower(w)
	h.disk.FailReads(h.file(t, "groups/1/", ".log"), 1024, 512)
	w.until(func() bool { return h.traced(env.EventRepaired) > 0 }, "repair")
	w.whole(t)
	w.needs(t, h, n)
	if h.failed != nil || h.traced(env.EventFenced) > 0 {
		t.Fatalf("failed %v, fenced %d times", h.failed, h.traced(env.EventFenced))
	}
}

// TestOneDamagedPartitionNeverStopsTheOthers damages one group on every node. The other group must
// work as if nothing had happened.
func TestOneDamagedPartitionNeverStopsTheOthers(t *testing.T) {
	w := newWorld(t, 3, func(c *engine.Config) { smallFiles(c); partitions(c, 2) })
	w.formatAndStart()
	w.fill(t, 0, 20)
	w.leaderOf(2)
	for _, h := range w.nodes {
		h.crash()
		for _, name := range h.disk.Files() {
			if strings.HasPrefix(name, "groups/1/checkpoint-") {
				h.disk.Rot(name, 70, 1)
			}
		}
	}
	for _, h := range w.nodes {
		h.start()
	}
	l := w.leaderOf(2)
	if r := l.produceTo(t, 1, batch("fine")); r.Err != engine.None {
		t.Fatalf("the whole partition answers %v", r.Err)
	}
	if r := l.produceTo(t, 0, batch("lost")); r.Err != engine.KafkaStorageError || r.Unknown {
		t.Fatalf("the lost one answers %v, unknown %v", r.Err, r.Unknown)
	}
	for _, h := range w.nodes {
		if s := h.node.Metadata(nil).Partitions[0]; s.State != engine.StateAsking || s.Fenced == "" {
			t.Fatalf("node %d: %s, %q", h.id, s.State, s.Fenced)
		}
	}
}

// TestOpenFilesAreBounded checks that many logs work with few open files, and that unused logs have
// no open file.
func TestOpenFilesAreBounded(t *testing.T) {
	const count, limit = 12, 3
	w := newWorld(t, 1, func(c *engine.Config) {
		smallFiles(c)
		partitions(c, count)
		c.MaxOpenFiles, c.IdleClose, c.LogTailBytes = limit, 3*time.Second, 1<<10
	})
	w.formatAndStart()
	h := w.nodes[0]
	most := 0
	for round := range 3 {
		for i := range int32(count) {
			w.leaderOf(env.GroupID(i + 1))
			if r := h.produceTo(t, i, batch(strings.Repeat("x", 3000))); r.Err != engine.None || r.BaseOffset != int64(round) {
				t.Fatalf("partition %d: %v at %d", i, r.Err, r.BaseOffset)
			}
			most = max(most, h.node.Storage().OpenFiles)
		}
	}
	for i := range int32(count) {
		r := ask(t, h, func(done func(engine.FetchResponse)) {
			h.node.Fetch(engine.FetchRequest{Topic: "t", Partition: i, LeaderEpoch: -1}, done)
		})
		if r.Err != engine.None || len(values(t, r.Batches)) == 0 {
			t.Fatalf("fetch of partition %d: %v", i, r.Err)
		}
		most = max(most, h.node.Storage().OpenFiles)
	}
	if most == 0 || most > limit {
		t.Errorf("%d files were open at once, allowed are %d", most, limit)
	}
	w.until(func() bool { return h.node.Storage().OpenFiles == 0 }, "closed files")
}

// TestTwoOfFiveLoseTheirDisks checks that replicas are replaced when two of five nodes lose their
// disks at once. The other three replicas are a quorum.
func TestTwoOfFiveLoseTheirDisks(t *testing.T) {
	w := newWorld(t, 5, smallFiles)
	w.formatAndStart()
	n := w.fill(t, 0, 40)
	l := w.leader()
	lost := 0
	w.eachOther(l, func(h *host) {
		if lost++; lost > 2 {
			return
		}
		h.crash()
		h.disk.Lose()
		h.disk.Replace()
		if err := h.formatAs(engine.FormatReplace); err != nil {
			t.Fatal(err)
		}
		h.start()
	})
	w.until(func() bool { return w.nodes[0].node.Ready() && w.nodes[1].node.Ready() && w.nodes[2].node.Ready() }, "recovery")
	w.whole(t)
	n = w.fill(t, n, 5)
	w.needs(t, w.nodes[0], n)
}

// TestScrubFindsRotInTheJournal damages entries in the journal of a running node. The node still
// has these entries in memory, so only the scrub can find the damage.
func TestScrubFindsRotInTheJournal(t *testing.T) {
	w := newWorld(t, 3, func(c *engine.Config) {
		smallFiles(c)
		c.ScrubBytes, c.ScrubEvery = 1<<20, 2*time.Second
	})
	w.formatAndStart()
	n := w.fill(t, 0, 40)
	h := follower(w)
	h.disk.Rot(h.file(t, "journal/j-", ""), 20<<10, 1)
	w.until(func() bool {
		for _, e := range h.events {
			if e.Kind == env.EventRepaired && e.Text == "journal" {
				return true
			}
		}
		return false
	}, "repair of the journal")
	w.whole(t)
	w.needs(t, h, n)
	if h.traced(env.EventFenced) > 0 || h.traced(env.EventDamaged) != 1 {
		t.Fatalf("fenced %d times, damaged %d times", h.traced(env.EventFenced), h.traced(env.EventDamaged))
	}
}

// TestALostJournalReplacesEveryReplica loses the whole journal of a node, but none of its logs.
// Every group must come back under a fresh id, from its own checkpoint.
func TestALostJournalReplacesEveryReplica(t *testing.T) {
	w := newWorld(t, 3, func(c *engine.Config) { smallFiles(c); partitions(c, 3) })
	w.formatAndStart()
	n := w.fill(t, 0, 40)
	h := follower(w)
	h.crash()
	for _, name := range h.disk.Files() {
		if strings.HasPrefix(name, "journal/") {
			h.disk.LoseEntry(name)
		}
	}
	h.start()
	w.until(func() bool { return h.node.Ready() || h.failed != nil }, "recovery")
	if h.failed != nil {
		t.Fatal(h.failed)
	}
	w.whole(t)
	w.needs(t, h, n)
	w.until(func() bool { return h.traced(env.EventReplica) >= 3 }, "replacement of all three")
	from := uint64(0)
	for _, e := range h.events {
		if e.Kind == env.EventReplica && e.Group == 1 {
			from = e.Index
		}
	}
	if got := h.traced(env.EventReplica); got != 3 || from == 0 {
		t.Fatalf("%d replicas of 3 came back, group 1 from index %d", got, from)
	}
}

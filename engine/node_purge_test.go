package engine_test

import (
	"bytes"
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

const secret = "a-value-that-must-go"

// purgeWorld is a cluster with the topics "gone", whose records contain the secret, and "kept".
type purgeWorld struct {
	*world
	gone env.GroupID
	kept []string // what host.records must return for "kept"
}

// newPurgeWorld writes the given number of secret records, of which about 15 fill a journal file. Its ticks are
// long, so that an hour passes quickly.
func newPurgeWorld(t *testing.T, nodes, secrets int, settings ...metadata.Setting) *purgeWorld {
	t.Helper()
	w := &purgeWorld{world: newManaged(t, nodes, func(c *engine.Config) {
		smallJournal(c)
		c.CheckpointBytes, c.Log.SegmentBytes = 1<<30, 16<<10
		c.Tick, c.ISRLag = 500*time.Millisecond, 10*time.Second
	})}
	w.formatAndStart()
	w.active(nodes)
	w.gone = w.administer(metadata.CreateTopic{Name: "gone", Partitions: 1, Factor: int32(nodes), Configs: settings}).(metadata.TopicCreated).First
	w.administer(metadata.CreateTopic{Name: "kept", Partitions: 1, Factor: int32(nodes)})
	w.sleep(25 * time.Minute) // the purge that follows the start is over
	w.keep(10)
	for range secrets {
		w.produceBatch("gone", 0, keyed("key", strings.Repeat(secret, min(secrets*10, 200))))
	}
	w.keep(10)
	if len(w.secretIn("journal/")) == 0 {
		t.Fatal("the secret is in no journal")
	}
	return w
}

// keep writes a record with a value of the given length to the topic "kept".
func (w *purgeWorld) keep(length int) {
	key, value := fmt.Sprint(len(w.kept)), strings.Repeat("k", length)
	w.produceBatch("kept", 0, keyed(key, value))
	w.kept = append(w.kept, key+"="+value)
}

// secretIn returns the files with the given prefix that contain the secret.
func (w *purgeWorld) secretIn(prefix string) (files []string) {
	for _, h := range w.nodes {
		files = append(files, w.secretOn(h, prefix)...)
	}
	return files
}

func (w *purgeWorld) secretOn(h *host, prefix string) (files []string) {
	for _, name := range h.disk.Files() {
		if b, _ := h.disk.ReadRaw(name); strings.HasPrefix(name, prefix) && bytes.Contains(b, []byte(secret)) {
			files = append(files, fmt.Sprintf("%s on node %d", name, h.id))
		}
	}
	return files
}

// onChange calls f after each operation that changes the disk.
func (h *host) onChange(f func(diskmodel.Step)) {
	h.disk.Observe(func(s diskmodel.Step) {
		if !slices.Contains([]diskmodel.StepKind{diskmodel.StepRead, diskmodel.StepSize, diskmodel.StepList, diskmodel.StepOpen}, s.Kind) {
			f(s)
		}
	})
}

func (h *host) losePower() { h.losePowerWith(diskmodel.LoseAll) }

func (h *host) losePowerWith(loss diskmodel.LossMode) {
	h.node.Kill()
	h.loop.End()
	h.disk.PowerLoss(loss)
	h.w.net.Close(h.id)
}

// checkPurged cuts the power of all nodes. No file with the prefix may contain the secret then, and all nodes
// must start with all records of the topic "kept".
func (w *purgeWorld) checkPurged(prefix string) {
	w.t.Helper()
	for _, h := range w.nodes {
		if h.failed != nil {
			w.t.Fatalf("node %d: %v", h.id, h.failed)
		}
	}
	if files := w.secretIn(prefix); len(files) > 0 {
		w.t.Errorf("the secret is still in %v", files)
	}
	for _, h := range w.nodes {
		h.losePower()
		h.start()
	}
	w.keep(10)
	w.sleep(30 * time.Second)
	for _, h := range w.nodes {
		if got := h.records("kept"); !slices.Equal(got, w.kept) || h.traced(env.EventFenced) > 0 {
			w.t.Errorf("node %d has %d of %d other records, and was fenced %d times", h.id, len(got), len(w.kept), h.traced(env.EventFenced))
		}
	}
}

func TestADeletedTopicLeavesTheDisksWithinAnHour(t *testing.T) {
	shorttest.Skip(t)
	idle := func(w *purgeWorld) { w.sleep(time.Hour) }
	busy := func(length int) func(*purgeWorld) {
		return func(w *purgeWorld) {
			for range 118 {
				w.keep(length)
				w.sleep(30 * time.Second)
			}
		}
	}
	for _, c := range []struct {
		name           string
		nodes, secrets int
		hour           func(*purgeWorld)
	}{
		{"in the current file", 1, 1, idle},
		{"in spares and in the ends of reused files", 1, 150, idle},
		{"on three nodes", 3, 150, idle},
		{"beside a trickle", 3, 150, busy(10)},
		{"beside a load", 3, 150, busy(8000)},
		{"with a restart every ten minutes", 3, 150, func(w *purgeWorld) {
			for range 6 {
				w.restartAll()
				w.sleep(10 * time.Minute)
			}
		}},
	} {
		t.Run(c.name, func(t *testing.T) {
			w := newPurgeWorld(t, c.nodes, c.secrets)
			w.administer(metadata.DeleteTopic{Name: "gone"})
			c.hour(w)
			w.checkPurged("")
		})
	}
}

// TestAPurgeDoesNotWaitForANodeThatIsDown checks the nodes that keep files for a follower, and then the follower.
func TestAPurgeDoesNotWaitForANodeThatIsDown(t *testing.T) {
	shorttest.Skip(t)
	w := newPurgeWorld(t, 3, 40)
	down := w.nodes[2]
	down.crash()
	w.sleep(10 * time.Second)
	w.keep(10)
	w.administer(metadata.DeleteTopic{Name: "gone"})
	w.sleep(time.Hour)
	if files := append(w.secretOn(w.nodes[0], ""), w.secretOn(w.nodes[1], "")...); len(files) > 0 {
		t.Errorf("the secret is still in %v", files)
	}
	down.start()
	w.sleep(time.Hour)
	w.checkPurged("")
}

// TestAPurgeKeepsEntriesThroughAShortOutage lets a node be down while the others begin a purge.
func TestAPurgeKeepsEntriesThroughAShortOutage(t *testing.T) {
	shorttest.Skip(t)
	w := newPurgeWorld(t, 3, 1)
	w.administer(metadata.DeleteTopic{Name: "gone"})
	w.sleep(time.Minute)
	down := w.nodes[2]
	down.crash()
	w.sleep(10 * time.Second)
	w.keep(10)
	w.sleep(14 * time.Minute)
	down.start()
	w.sleep(44 * time.Minute)
	if n := down.traced(env.EventSnapshot); n > 0 {
		t.Errorf("the node needed %d snapshots", n)
	}
	w.checkPurged("")
}

// TestAPurgeSavesEntriesThatAreNotCommitted gives a leader an entry that no checkpoint can cover.
func TestAPurgeSavesEntriesThatAreNotCommitted(t *testing.T) {
	w := newPurgeWorld(t, 3, 40)
	g := w.administer(metadata.CreateTopic{Name: "pair", Partitions: 1, Factor: 2}).(metadata.TopicCreated).First
	w.produceBatch("pair", 0, keyed("a", "committed"))
	leader := w.leaderOf(g)
	down := w.nodes[slices.IndexFunc(w.nodes, func(h *host) bool { return h != leader && h.hasDirectory(g) })]
	down.crash()
	leader.do(func() {
		leader.node.Produce(engine.ProduceRequest{Topic: "pair", Batch: keyed("b", "waits"), LeaderEpoch: -1}, func(engine.ProduceResponse) {})
	})
	w.sleep(10 * time.Second)
	w.administer(metadata.DeleteTopic{Name: "gone"})
	w.sleep(time.Hour)
	if files := w.secretOn(leader, ""); len(files) > 0 {
		t.Errorf("the secret is still in %v", files)
	}
	leader.losePower()
	leader.start()
	down.start()
	w.produceBatch("pair", 0, keyed("c", "later"))
	if got, want := w.leaderOf(g).records("pair"), []string{"a=committed", "b=waits", "c=later"}; !slices.Equal(got, want) {
		t.Errorf("the records are %v, want %v", got, want)
	}
}

// TestAPurgeNeedsNoRoomForAJournalFile leaves room for the checkpoints only.
func TestAPurgeNeedsNoRoomForAJournalFile(t *testing.T) {
	w := newPurgeWorld(t, 1, 1)
	h := w.nodes[0]
	w.administer(metadata.DeleteTopic{Name: "gone"})
	w.sleep(time.Minute)
	h.bound(16 << 10)
	w.sleep(59 * time.Minute)
	h.checkUsualSpares()
	w.checkPurged("")
}

func TestAMovedReplicaLeavesItsDisk(t *testing.T) {
	shorttest.Skip(t)
	w := newPurgeWorld(t, 3, 40)
	w.move(w.gone, 1, 2)
	w.sleep(time.Hour)
	if files := w.secretOn(w.nodes[2], ""); len(files) > 0 {
		t.Errorf("the secret is still in %v", files)
	}
}

func TestDeletedRecordsLeaveTheJournal(t *testing.T) {
	shorttest.Skip(t)
	t.Run("DeleteRecords", func(t *testing.T) {
		w := newPurgeWorld(t, 3, 1)
		h := w.leaderOf(w.gone)
		r := ask(t, h, func(done func(engine.DeleteRecordsResponse)) {
			h.node.DeleteRecords(engine.DeleteRecordsRequest{Topic: "gone", Offset: engine.AllRecords, LeaderEpoch: -1}, done)
		})
		if r.Err != engine.None {
			t.Fatal(r.Err)
		}
		w.sleep(time.Hour)
		w.checkPurged("journal/")
	})
	t.Run("retention", func(t *testing.T) {
		w := newPurgeWorld(t, 1, 40)
		w.administer(metadata.AlterTopic{Name: "gone", Set: []metadata.Setting{{Key: metadata.RetentionMs, Value: 1}}})
		w.sleep(time.Hour)
		w.checkPurged("journal/")
	})
	t.Run("compaction", func(t *testing.T) {
		w := newPurgeWorld(t, 1, 1,
			metadata.Setting{Key: metadata.CleanupPolicy, Value: metadata.PolicyCompact}, metadata.Setting{Key: metadata.SegmentMs, Value: 1000})
		w.produceBatch("gone", 0, keyed("key", "newer"))
		w.sleep(2 * time.Minute)
		w.produceBatch("gone", 0, keyed("other", "begins a segment"))
		w.sleep(time.Hour)
		w.checkPurged("")
	})
}

func TestAnIdleNodeStopsWritingAfterAPurge(t *testing.T) {
	w := newPurgeWorld(t, 1, 40)
	w.administer(metadata.DeleteTopic{Name: "gone"})
	w.sleep(time.Hour)
	w.nodes[0].onChange(func(s diskmodel.Step) { t.Errorf("%v of %s", s.Kind, s.Name) })
	w.sleep(2 * time.Hour)
}

// TestThePowerFailsDuringAPurge cuts the power after each change that a purge makes to the disk.
func TestThePowerFailsDuringAPurge(t *testing.T) {
	shorttest.Skip(t)
	for at, reached := 1, true; reached; at++ {
		w := newPurgeWorld(t, 1, 20)
		w.administer(metadata.DeleteTopic{Name: "gone"})
		w.sleep(time.Minute)
		h, steps := w.nodes[0], 0
		h.onChange(func(diskmodel.Step) { steps++ })
		for end := w.k.Now() + int64(30*time.Minute); steps < at && w.k.Now() < end; {
			w.k.Step()
		}
		if reached = steps >= at; !reached && at < 10 {
			t.Fatalf("a purge made only %d changes", steps)
		}
		h.losePower()
		h.disk.SetFull(true) // the start must find a spare
		h.start()
		w.until(func() bool { return h.ready > 0 }, fmt.Sprintf("start after change %d", at))
		h.disk.SetFull(false)
		w.sleep(25 * time.Minute)
		w.checkPurged("")
	}
}

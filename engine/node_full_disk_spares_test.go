package engine_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/lockstep-log/lockstep/engine"
	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/metadata"
)

// newSparesWorld returns a managed cluster whose journals have small files, and keep none for followers.
func newSparesWorld(t *testing.T, nodes int) *world {
	t.Helper()
	w := newManaged(t, nodes, func(c *engine.Config) {
		smallJournal(c)
		c.CheckpointBytes, c.Journal.RetainBytes, c.RetentionEvery = 1<<30, 0, time.Second
	})
	w.formatAndStart()
	w.active(nodes)
	w.administer(metadata.CreateTopic{Name: "load", Partitions: 1, Factor: int32(nodes)})
	return w
}

// gatherSpares writes records until the journal of h has at least two additional spares.
func (w *world) gatherSpares(h *host) {
	w.t.Helper()
	for i := 0; h.countFiles("journal/spare-") < w.config(h.id).Journal.Spares+2; i++ {
		if i == 500 {
			w.t.Fatal("the journal keeps no additional spares")
		}
		w.produce("load", 0, strings.Repeat("x", 4000))
		w.sleep(50 * time.Millisecond)
	}
	w.sleep(time.Second)
}

// checkUsualSpares checks that the spares for consumer groups and for the next start are left.
func (h *host) checkUsualSpares() {
	h.w.t.Helper()
	if got, want := h.countFiles("journal/spare-"), h.w.config(h.id).Journal.Spares; got < want {
		h.w.t.Errorf("%d spares are left, want %d", got, want)
	}
}

func TestAdditionalSparesGiveWayToACompaction(t *testing.T) {
	w := newSparesWorld(t, 1)
	h := w.nodes[0]
	w.administer(metadata.CreateTopic{Name: "a", Partitions: 1, Factor: 1, Configs: []metadata.Setting{{Key: metadata.SegmentMs, Value: 1000}}})
	for i := range 25 {
		w.produceBatch("a", 0, keyed(fmt.Sprint(i%20), strings.Repeat("x", 4000)))
	}
	w.sleep(5 * time.Second)
	w.produceBatch("a", 0, keyed("other", "begins a segment"))
	w.gatherSpares(h)
	h.bound(20 << 10)
	w.administer(metadata.AlterTopic{Name: "a", Set: []metadata.Setting{{Key: metadata.CleanupPolicy, Value: metadata.PolicyCompact}}})
	w.until(func() bool { return h.traced(env.EventCompacted) > 0 }, "compaction")
	if n := len(h.records("a")); n != 21 {
		t.Errorf("%d records after the compaction, want 21", n)
	}
	h.checkUsualSpares()
}

func TestAdditionalSparesGiveWayToANewReplica(t *testing.T) {
	w := newSparesWorld(t, 1)
	h := w.nodes[0]
	w.gatherSpares(h)
	h.bound(0)
	w.administer(metadata.CreateTopic{Name: "a", Partitions: 1, Factor: 1})
	w.produce("a", 0, "x")
	h.checkUsualSpares()
}

func TestAdditionalSparesGiveWayToASnapshot(t *testing.T) {
	w := newSparesWorld(t, 2)
	g := w.administer(metadata.CreateTopic{Name: "a", Partitions: 1, Factor: 1}).(metadata.TopicCreated).First
	for range 15 {
		w.produce("a", 0, strings.Repeat("x", 4000))
	}
	from, to := w.nodes[0], w.nodes[1]
	if to.hasDirectory(g) {
		from, to = to, from
	}
	w.gatherSpares(to)
	to.bound(20 << 10)
	w.move(g, from.id, to.id)
	w.until(func() bool { return to.traced(env.EventSnapshot) > 0 }, "snapshot")
	to.checkUsualSpares()
}

// TestTheUsualSparesNeverGiveWay lets a new replica lack room for a minute.
func TestTheUsualSparesNeverGiveWay(t *testing.T) {
	w := newSparesWorld(t, 1)
	h := w.nodes[0]
	w.gatherSpares(h)
	h.disk.SetFull(true)
	w.administer(metadata.CreateTopic{Name: "a", Partitions: 1, Factor: 1})
	w.sleep(time.Minute)
	if got, want := h.countFiles("journal/spare-"), w.config(1).Journal.Spares; got != want {
		t.Errorf("%d spares on a full disk, want %d", got, want)
	}
	w.restartAll()
	w.leader()
}

package engine_test

import (
	"slices"
	"testing"
	"time"

	"github.com/lockstep-log/lockstep/engine"
	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/metadata"
	"github.com/lockstep-log/lockstep/engine/record"
)

var erasing = []metadata.Setting{
	{Key: metadata.CleanupPolicy, Value: metadata.PolicyCompact},
	{Key: metadata.SegmentMs, Value: 8000},
	{Key: metadata.MinDirtyRatio, Value: 0},
	{Key: metadata.DeleteRetentionMs, Value: 5000},
}

// writeAndDelete creates the topic "a", and writes three records, of which only kept=1 has to stay.
func (w *world) writeAndDelete(settings []metadata.Setting) {
	w.administer(metadata.CreateTopic{Name: "a", Partitions: 1, Factor: 3, Configs: settings})
	nowMs := w.nodes[0].loop.Wall() / int64(time.Millisecond)
	b := record.NewBuilder(nowMs)
	b.Add(nowMs, []byte("user"), []byte("secret"))
	b.Add(nowMs, []byte("kept"), []byte("1"))
	w.produceBatch("a", 0, b.Build())
	b = record.NewBuilder(nowMs)
	b.Add(nowMs, []byte("user"), nil)
	w.produceBatch("a", 0, b.Build())
}

func (w *world) wantRecords(want ...string) {
	w.t.Helper()
	for _, h := range w.nodes {
		if !h.loop.Alive() {
			continue
		}
		if got := h.records("a"); !slices.Equal(got, want) {
			w.t.Errorf("node %d has %v, want %v", h.id, got, want)
		}
	}
}

func quiescentCluster(t *testing.T) *world {
	w := newManaged(t, 3, func(c *engine.Config) {
		c.RetentionEvery = time.Second
		c.Idle = engine.DefaultConfig().Idle
	})
	w.formatAndStart()
	w.active(3)
	return w
}

func TestCompactionNeedsNoFurtherRecord(t *testing.T) {
	for name, begin := range map[string]func(*world){
		"undisturbed": func(w *world) { w.writeAndDelete(erasing) },
		"restart": func(w *world) {
			w.writeAndDelete(erasing)
			w.restartAll()
		},
		"new leader": func(w *world) {
			w.writeAndDelete(erasing)
			w.leaderOfTopic("a").crash()
		},
		"new settings": func(w *world) {
			w.writeAndDelete(nil)
			w.sleep(15 * time.Second)
			w.administer(metadata.AlterTopic{Name: "a", Set: erasing})
		},
		"lag": func(w *world) {
			w.writeAndDelete(append([]metadata.Setting{{Key: metadata.MinCompactionLagMs, Value: 20_000}}, erasing...))
			w.sleep(15 * time.Second)
			w.wantRecords("user=secret", "kept=1", "user=")
		},
	} {
		t.Run(name, func(t *testing.T) {
			w := quiescentCluster(t)
			begin(w)
			w.sleep(30 * time.Second)
			w.wantRecords("kept=1")

			h := w.leaderOfTopic("a")
			before := h.traced(env.EventCompacted)
			w.sleep(20 * time.Second)
			resting := h.node.Replica(h.statusOf("a", 0).Group).Quiescent()
			if more := h.traced(env.EventCompacted) - before; more > 0 || (name == "undisturbed" && !resting) {
				t.Errorf("%d compactions of a clean log; quiescent: %v", more, resting)
			}

			h.crash()
			h.start()
			w.sleep(5 * time.Second)
			w.produceBatch("a", 0, keyed("next", "2"))
			w.sleep(time.Second)
			w.wantRecords("kept=1", "next=2")
		})
	}
}

func TestRetentionNeedsNoFurtherRecord(t *testing.T) {
	w := quiescentCluster(t)
	retention := metadata.Setting{Key: metadata.RetentionMs, Value: 25_000}
	w.writeAndDelete(append([]metadata.Setting{retention, {Key: metadata.CleanupPolicy, Value: metadata.PolicyCompact | metadata.PolicyDelete}}, erasing[1:]...))
	w.administer(metadata.CreateTopic{Name: "u", Partitions: 1, Factor: 1, Unreplicated: true, Configs: []metadata.Setting{retention}})
	nowMs := w.nodes[0].loop.Wall() / int64(time.Millisecond)
	b := record.NewBuilder(nowMs)
	b.Add(nowMs, nil, []byte("v"))
	w.produceBatch("u", 0, b.Build())
	w.sleep(20 * time.Second)
	w.wantRecords("kept=1")
	w.restartAll()
	w.sleep(20 * time.Second)
	w.wantRecords()
	group := w.nodes[0].node.Cluster().Topic("u").Group(0)
	if !slices.ContainsFunc(w.nodes, func(h *host) bool { return h.node.Status(group).LogStart == 1 }) {
		t.Error("the unreplicated partition still has its record")
	}
}

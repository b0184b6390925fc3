package engine_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/lockstep-log/lockstep/engine"
	"github.com/lockstep-log/lockstep/engine/metadata"
	"github.com/lockstep-log/lockstep/engine/record"
)

// TestASegmentEndsAfterAWeekByDefault gives logs without segment.ms a record of six or of eight days ago. After a
// restart, that is the age of their segment.
func TestASegmentEndsAfterAWeekByDefault(t *testing.T) {
	tune := func(c *engine.Config) { c.RetentionEvery = time.Second }
	const month = 30 * 24 * time.Hour // the clocks begin in 1970, and timestamps must be positive
	started := func(w *world) *world {
		for _, h := range w.nodes {
			h.wallAhead = month
		}
		w.formatAndStart()
		return w
	}
	managed := func(nodes int, unreplicated bool) *world {
		w := started(newManaged(t, nodes, tune))
		w.active(nodes)
		w.administer(metadata.CreateTopic{Name: "t", Partitions: 1, Unreplicated: unreplicated})
		return w
	}
	for kind, start := range map[string]func() *world{
		"replicated":   func() *world { return managed(3, false) },
		"unreplicated": func() *world { return managed(1, true) },
		"static":       func() *world { return started(newWorld(t, 3, tune)) },
	} {
		for days, want := range map[int64]int{6: 1, 8: 2} {
			w := start()
			put := func(daysAgo int64) {
				now := time.Duration(w.nodes[0].loop.Wall()) + month
				ms := (now - time.Duration(daysAgo)*24*time.Hour).Milliseconds()
				b := record.NewBuilder(ms)
				b.Add(ms, nil, []byte("v"))
				w.produceBatch("t", 0, b.Build())
				w.sleep(5 * time.Second)
			}
			put(days)
			w.restartAll()
			w.sleep(10 * time.Second)
			put(0)
			put(0)
			w.restartAll()
			w.sleep(10 * time.Second)
			put(0)
			for _, h := range w.nodes {
				if got := h.segmentFiles("t"); got != want {
					t.Errorf("%s, %d days: node %d has %d segments, want %d", kind, days, h.id, got, want)
				}
			}
		}
	}
}

// segmentFiles counts the segments of a topic's first partition.
func (h *host) segmentFiles(topic string) (count int) {
	dir := fmt.Sprintf("groups/%d/", h.node.Metadata([]string{topic}).Partitions[0].Group)
	for _, name := range h.disk.Files() {
		if strings.HasPrefix(name, dir) && strings.Contains(name, ".log") {
			count++
		}
	}
	return count
}

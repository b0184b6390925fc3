package engine_test

import (
	"bytes"
	"compress/gzip"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/lockstep-log/lockstep/engine"
	"github.com/lockstep-log/lockstep/engine/metadata"
	"github.com/lockstep-log/lockstep/engine/record"
	"github.com/lockstep-log/lockstep/engine/wal"
	"github.com/lockstep-log/lockstep/internal/shorttest"
)

// keyed returns a batch with one record. If `value` is empty, the record is a tombstone.
func keyed(key, value string) []byte {
	b := record.NewBuilder(1000)
	v := []byte(value)
	if value == "" {
		v = nil
	}
	b.Add(1000, []byte(key), v)
	return b.Build()
}

// records returns the records that a node's log has, each as key=value.
func (h *host) records(topic string) (all []string) {
	w := h.w
	log := h.node.Machine(h.node.Cluster().Topic(topic).Group(0)).(*wal.Log)
	for at := log.StartOffset(); at < log.EndOffset(); {
		var got []byte
		done := false
		h.do(func() {
			log.Read(at, log.EndOffset(), 1<<20, func(b []byte, err error) {
				if got, done = b, true; err != nil {
					w.t.Error(err)
				}
			})
		})
		w.until(func() bool { return done }, "read")
		for r, err := range record.RecordsFrom(at, got) {
			if err != nil {
				w.t.Fatal(err)
			}
			all = append(all, fmt.Sprintf("%s=%s", r.Key, r.Value))
		}
		for b, err := range record.Batches(got) {
			if err != nil {
				w.t.Fatal(err)
			}
			header, _ := record.ParseHeader(b)
			at = header.NextOffset()
		}
	}
	return all
}

// TestACompactedTopic overwrites and deletes keys. In the end, only the newest value of each key
// must be left on all nodes. This includes a node that was down during the compaction.
func TestACompactedTopic(t *testing.T) {
	w := newManaged(t, 3, func(c *engine.Config) { c.RetentionEvery = time.Second })
	w.formatAndStart()
	w.active(3)
	w.administer(metadata.CreateTopic{Name: "a", Partitions: 1, Factor: 3, Configs: []metadata.Setting{
		{Key: metadata.CleanupPolicy, Value: metadata.PolicyCompact},
		{Key: metadata.SegmentMs, Value: 1000},
		{Key: metadata.DeleteRetentionMs, Value: 5000},
	}})
	put := func(key, value string) { w.produceBatch("a", 0, keyed(key, value)) }
	for i := range 10 {
		put("x", fmt.Sprint(i))
		put("y", fmt.Sprint(i))
	}
	w.nodes[2].node.Kill()
	put("y", "")
	w.sleep(5 * time.Second)
	put("z", "1")
	w.sleep(5 * time.Second)
	put("w", "1")
	w.sleep(20 * time.Second)
	w.nodes[2].start()
	w.sleep(20 * time.Second)
	for _, h := range w.nodes {
		if got, want := h.records("a"), []string{"x=9", "z=1", "w=1"}; !slices.Equal(got, want) {
			t.Errorf("node %d has %v, want %v", h.id, got, want)
		}
	}
}

// TestAPolicyChangesDuringACompaction removes "compact" from the topic's cleanup.policy while the log
// is being compacted. The compaction must end without a result, and no record may be lost.
func TestAPolicyChangesDuringACompaction(t *testing.T) {
	w := newManaged(t, 1, func(c *engine.Config) { c.RetentionEvery = time.Second })
	w.formatAndStart()
	w.active(1)
	w.administer(metadata.CreateTopic{Name: "a", Partitions: 1, Configs: []metadata.Setting{
		{Key: metadata.CleanupPolicy, Value: metadata.PolicyCompact}, {Key: metadata.SegmentMs, Value: 1000},
	}})
	for i := range 150 {
		w.produceBatch("a", 0, keyed("x", strings.Repeat(fmt.Sprint(i%10), 20_000)))
	}
	w.produceBatch("a", 0, keyed("x", "end"))
	log := w.nodes[0].node.Machine(w.nodes[0].node.Cluster().Topic("a").Group(0)).(*wal.Log)
	w.until(log.Planned, "a plan")
	w.administer(metadata.AlterTopic{Name: "a", Unset: []metadata.Key{metadata.CleanupPolicy}})
	if !log.Planned() {
		t.Fatal("the compaction has ended too early for this test")
	}
	w.until(func() bool { return !log.Planned() }, "end of the plan")
	if got := len(w.nodes[0].records("a")); got != 151 {
		t.Errorf("the log has %d records, want 151", got)
	}
}

// TestTheAgeOfASegmentIncludesTheTimeBeforeARestart restarts a node when its active segment has
// half the age at which it ends. After the other half, the segment must end.
func TestTheAgeOfASegmentIncludesTheTimeBeforeARestart(t *testing.T) {
	w := newManaged(t, 1, func(c *engine.Config) { c.RetentionEvery = time.Second })
	w.formatAndStart()
	w.active(1)
	w.administer(metadata.CreateTopic{Name: "a", Partitions: 1, Configs: []metadata.Setting{{Key: metadata.SegmentMs, Value: 60_000}}})
	h := w.nodes[0]
	put := func() {
		nowMs := h.loop.Wall() / int64(time.Millisecond)
		b := record.NewBuilder(nowMs)
		b.Add(nowMs, nil, []byte("v"))
		w.produceBatch("a", 0, b.Build())
	}
	segments := func() int {
		return len(h.node.Machine(h.node.Cluster().Topic("a").Group(0)).(*wal.Log).Segments())
	}
	put()
	w.sleep(30 * time.Second)
	h.crash()
	h.start()
	w.sleep(20 * time.Second)
	put()
	if n := segments(); n != 1 {
		t.Errorf("%d segments after 50 seconds, want 1", n)
	}
	w.sleep(20 * time.Second)
	put()
	if n := segments(); n != 2 {
		t.Errorf("%d segments after 70 seconds, want 2", n)
	}
}

// TestShortSegmentsAreCompacted writes to a topic whose segments end at each opportunity. Such a log
// must be compacted, too.
func TestShortSegmentsAreCompacted(t *testing.T) {
	for _, policy := range []int64{metadata.PolicyCompact, metadata.PolicyCompact | metadata.PolicyDelete} {
		w := newManaged(t, 1, func(c *engine.Config) { c.RetentionEvery = time.Second })
		w.formatAndStart()
		w.active(1)
		w.administer(metadata.CreateTopic{Name: "a", Partitions: 1, Configs: []metadata.Setting{
			{Key: metadata.CleanupPolicy, Value: policy},
			{Key: metadata.SegmentMs, Value: 100},
			{Key: metadata.DeleteRetentionMs, Value: 100},
			{Key: metadata.MinDirtyRatio, Value: 10_000},
			{Key: metadata.RetentionMs, Value: 10_000},
		}})
		h := w.nodes[0]
		for i := range 400 {
			nowMs := h.loop.Wall() / int64(time.Millisecond)
			b := record.NewBuilder(nowMs)
			b.Add(nowMs, fmt.Append(nil, i%10), fmt.Append(nil, i))
			w.produceBatch("a", 0, b.Build())
			w.sleep(50 * time.Millisecond)
		}
		if kept := len(h.records("a")); kept > 60 {
			t.Errorf("policy %d: %d of 400 records of 10 keys are left", policy, kept)
		}
	}
}

// TestDeletedRecordsOfCompressedBatchesGo deletes a key whose old records are in a compressed batch that
// becomes larger without them. They must go on every node.
func TestDeletedRecordsOfCompressedBatchesGo(t *testing.T) {
	shorttest.Skip(t)
	w := newManaged(t, 3, nil)
	w.formatAndStart()
	w.active(3)
	w.administer(metadata.CreateTopic{Name: "a", Partitions: 1, Factor: 3, Configs: []metadata.Setting{
		{Key: metadata.CleanupPolicy, Value: metadata.PolicyCompact}, {Key: metadata.SegmentMs, Value: 1000},
	}})
	b := record.NewBuilder(1000)
	for i := range 100 {
		b.Add(1000, []byte("alice"), fmt.Append(nil, "street ", i, ", a town in a country"))
		b.Add(1000, fmt.Append(nil, "customer ", i), fmt.Append(nil, "street ", i, ", a town in a country"))
	}
	batch, packed := b.Build(), new(bytes.Buffer)
	z := gzip.NewWriter(packed)
	if _, err := z.Write(batch[record.HeaderBytes:]); err != nil || z.Close() != nil {
		t.Fatal("the batch cannot be compressed")
	}
	w.produceBatch("a", 0, record.WithCompressed(batch, 1, packed.Bytes()))
	w.produceBatch("a", 0, keyed("alice", ""))
	w.sleep(time.Minute)
	w.produceBatch("a", 0, keyed("bob", "1"))
	count := func(h *host) (all, alice int) {
		for _, r := range h.records("a") {
			all++
			if strings.HasPrefix(r, "alice=") {
				alice++
			}
		}
		return all, alice
	}
	w.sleep(5 * time.Minute)
	for _, h := range w.nodes {
		if all, alice := count(h); all != 102 || alice != 1 {
			t.Errorf("node %d: %d records, %d of them with the deleted key; want 102 and the tombstone", h.id, all, alice)
		}
	}
}

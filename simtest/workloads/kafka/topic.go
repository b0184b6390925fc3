package main

import (
	"context"
	"fmt"
	"math/rand/v2"
	"os"
	"sync"

	"github.com/lockstep-log/lockstep/simtest/expect"
	"github.com/twmb/franz-go/pkg/kgo"
)

// topic has what this machine knows about the records of a topic.
type topic struct {
	name       string
	idempotent bool
	queues     []expect.Queue // one for each partition
	client     *kgo.Client    // for all but the load

	mu      sync.Mutex
	entries []map[int64]entry // for each partition and offset, what was first acknowledged or read there
	reads   []partitionRead
}

// entry is a record at an offset.
type entry struct {
	offset       int64
	item         string
	acknowledged bool // otherwise it was read
}

func (e entry) String() string { return fmt.Sprintf("%s at offset %d", e.item, e.offset) }

// partitionRead has the offsets that one reader got from a partition.
type partitionRead struct {
	partition int
	from      int64 // where it began
	offsets   []int64
}

// newTopic returns when the topic exists.
func newTopic(name string, idempotent bool) *topic {
	t := &topic{name: name, idempotent: idempotent, client: newClient(kgo.DisableIdempotentWrite())}
	// A group may get a record again, so a queue does not promise AtMostOnce. judge looks for duplicates instead.
	promised := []expect.Delivery{expect.AtLeastOnce}
	if config.window > 0 {
		promised[0] = expect.DurableAfter(config.window)
	}
	if idempotent {
		promised = append(promised, expect.InOrder)
	}
	for p := range config.partitions {
		t.queues = append(t.queues, expect.NewQueue(t.partitionName(p), promised...))
		t.entries = append(t.entries, map[int64]entry{})
	}
	if !expect.Eventually("a topic can be created", func(ctx context.Context) error { return createTopic(ctx, t.client, name, config.partitions) }) {
		os.Exit(1)
	}
	return t
}

func (t *topic) partitionName(p int) string { return fmt.Sprint(t.name, "-", p) }

// newRecords draws a few records, and begins to add them to their queues.
func (t *topic) newRecords(producer string) ([]*kgo.Record, map[*kgo.Record]expect.Op) {
	records, adds := make([]*kgo.Record, 1+rand.N(4)), map[*kgo.Record]expect.Op{}
	for i := range records {
		key, item := rand.N(load.Keys(12, 10_000)), newName()
		r := newRecord(item, key, load.Size(100, maxPadding))
		r.Topic = t.name
		r.Partition = int32(key % config.partitions)
		records[i], adds[r] = r, t.queues[r.Partition].Add(item, producer)
	}
	return records, adds
}

// seal appends a seal to each partition, and returns their offsets.
func (t *topic) seal(ctx context.Context) ([]int64, error) {
	seals := make([]*kgo.Record, len(t.entries))
	for p := range seals {
		seals[p] = &kgo.Record{Topic: t.name, Partition: int32(p), Value: []byte(sealValue)}
	}
	if err := produce(ctx, t.client, seals, func(*kgo.Record, error) {}); err != nil {
		return nil, fmt.Errorf("produce to %s: %w", t.name, err)
	}
	var offsets []int64
	for _, r := range seals {
		offsets = append(offsets, r.Offset)
	}
	return offsets, nil
}

// noteRead remembers what a reader has got, so that compare can find what it has skipped.
func (t *topic) noteRead(r partitionRead) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.reads = append(t.reads, r)
}

// note remembers the offset of a record that was acknowledged or read, and verifies one that was read.
func (t *topic) note(r *kgo.Record, acknowledged bool) {
	if !acknowledged {
		verify(r)
	}
	// A broker need not know the offset of a repeated record, and one that may lose records uses their offsets again.
	if r.Offset < 0 || config.window > 0 {
		return
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	e := entry{offset: r.Offset, item: itemOf(r), acknowledged: acknowledged}
	first, known := t.entries[r.Partition][r.Offset]
	if known {
		expect.Always(first.item == e.item, "no two records have the same offset", t.partitionName(int(r.Partition)), "had", first, "and then", e)
	}
	if !known || acknowledged && first.item == e.item {
		t.entries[r.Partition][r.Offset] = e
	}
}

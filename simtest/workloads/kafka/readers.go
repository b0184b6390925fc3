package main

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/lockstep-log/lockstep/simtest/expect"
	"github.com/twmb/franz-go/pkg/kgo"
)

// watch reads the topic until the faults are over. After an error, a new reader begins at the start.
func (t *topic) watch() {
	gotRecord := expect.Sometimes("a record of the topic " + t.name + " is read during the faults")
	for ; duringFaults(); time.Sleep(time.Second) {
		client, offsets := newClient(kgo.ConsumeTopics(t.name)), make([][]int64, config.partitions)
		err := consume(expect.DuringFaults(), client, func(records []*kgo.Record) bool {
			for _, r := range records {
				t.note(r, false)
				before := offsets[r.Partition]
				if len(before) > 0 && config.window == 0 {
					last := before[len(before)-1]
					expect.Always(last < r.Offset, "a reader's offsets only grow", t.partitionName(int(r.Partition)), "goes from", last, "to", r.Offset)
				}
				offsets[r.Partition] = append(before, r.Offset)
				gotRecord(true)
			}
			load.Stall()
			return true
		})
		client.Close()
		for p := range offsets {
			t.noteRead(partitionRead{partition: p, offsets: offsets[p]})
		}
		if !duringFaults() {
			return
		}
		failed("read "+t.name, err)
	}
}

// readAll returns the committed records of each partition up to a new seal. A reader of committed records only gets to
// that seal when all earlier transactions have ended.
func (t *topic) readAll(ctx context.Context) ([][]*kgo.Record, error) {
	ends, err := t.seal(ctx)
	if err != nil {
		return nil, err
	}
	client := newClient(kgo.ConsumeTopics(t.name))
	defer client.Close()
	logs := make([][]*kgo.Record, len(ends))
	reached := make([]bool, len(ends))
	err = consume(ctx, client, func(records []*kgo.Record) bool {
		for _, r := range records {
			verify(r)
			if int(r.Partition) >= len(ends) { // It was added by a request of unknown outcome.
				continue
			}
			logs[r.Partition] = append(logs[r.Partition], r)
			reached[r.Partition] = r.Offset >= ends[r.Partition]
		}
		return slices.Contains(reached, false)
	})
	if err != nil {
		p := max(slices.Index(reached, false), 0) // an error may come together with the last seal
		return nil, fmt.Errorf("read %s up to offset %d: %w", t.partitionName(p), ends[p], err)
	}
	return logs, nil
}

// judge reads the whole topic, and compares it with all that this machine has seen. It returns the items that are
// stored, or nil if the topic cannot be read.
func (t *topic) judge() map[string]bool {
	var reads []expect.Op
	for _, q := range t.queues {
		reads = append(reads, q.Members())
	}
	var logs [][]*kgo.Record
	if !expect.Eventually("each partition can be written, and read to its end", func(ctx context.Context) (err error) {
		logs, err = t.readAll(ctx)
		return err
	}) {
		return nil
	}
	stored := map[string]bool{}
	for p, records := range logs {
		var items []string
		for _, r := range slices.DeleteFunc(slices.Clone(records), isSeal) {
			item := itemOf(r)
			if t.idempotent {
				expect.Always(!stored[item], "no record is stored twice", t.partitionName(p), "has", item, "again at offset", r.Offset)
			}
			items, stored[item] = append(items, item), true
		}
		reads[p].OK(items...)
		t.compare(p, records)
	}
	return stored
}

// compare checks what was acknowledged and read against the records that a partition has in the end.
func (t *topic) compare(p int, records []*kgo.Record) {
	if config.window > 0 { // The queues judge what may be lost.
		return
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	final := map[int64]string{}
	for _, r := range records {
		final[r.Offset] = itemOf(r)
	}
	var acknowledged, read []entry // those that are gone
	for _, offset := range slices.Sorted(maps.Keys(t.entries[p])) {
		switch e := t.entries[p][offset]; {
		case final[offset] == e.item:
		case e.acknowledged:
			acknowledged = append(acknowledged, e)
		default:
			read = append(read, e)
		}
	}
	name := t.partitionName(p)
	expect.Always(len(acknowledged) == 0, "an acknowledged offset holds its record", name, "lacks", summary(acknowledged))
	expect.Always(len(read) == 0, "a record that was read stays at its offset", name, "lacks", summary(read))
	for _, r := range t.reads {
		if r.partition == p && len(r.offsets) > 0 {
			skipped := r.skipped(records)
			expect.Always(len(skipped) == 0, "readers of committed records skip none", "a reader of", name, "has skipped", summary(skipped))
		}
	}
}

// skipped returns the records that the reader has passed without getting them.
func (read partitionRead) skipped(records []*kgo.Record) (skipped []entry) {
	for _, r := range records {
		if i, found := slices.BinarySearch(read.offsets, r.Offset); !found && i < len(read.offsets) && r.Offset >= read.from {
			skipped = append(skipped, entry{offset: r.Offset, item: itemOf(r)})
		}
	}
	return skipped
}

func summary(entries []entry) string {
	if len(entries) < 2 {
		return fmt.Sprint(entries)
	}
	return fmt.Sprintf("%d records, from %v to %v", len(entries), entries[0], entries[len(entries)-1])
}

package main

import (
	"context"
	"sync"
	"sync/atomic"

	"github.com/lockstep-log/lockstep/simtest/expect"
	"github.com/twmb/franz-go/pkg/kgo"
)

var acknowledged = expect.Sometimes("a record is acknowledged during the faults")

// testRecords tests the topic whose producers use no transactions.
func testRecords() {
	t := newTopic("records", config.idempotence)
	var readers sync.WaitGroup
	readers.Go(t.watch)
	var g *group
	if config.groups {
		g = startGroup(t)
	}

	producers := make([]*producer, config.workers)
	for i := range producers {
		producers[i] = newProducer(t)
	}
	load.Workers(len(producers), func(i int) { producers[i].step() })
	for _, p := range producers {
		expect.Eventually("each record gets an answer", p.client.Flush)
		p.client.Close()
	}

	readers.Wait()
	if config.groups {
		g.drain()
	}
	t.judge()
}

// producer sends records without transactions.
type producer struct {
	topic  *topic
	client *kgo.Client
	name   atomic.Pointer[string] // for the order of its records, which counts only between two errors
}

func newProducer(t *topic) *producer {
	options := []kgo.Opt{kgo.ProducerBatchCompression(expect.OneOf(kgo.NoCompression(), kgo.NoCompression(), kgo.GzipCompression()))}
	if !t.idempotent {
		options = append(options, kgo.DisableIdempotentWrite())
	}
	p := &producer{topic: t, client: newClient(options...)}
	p.name.Store(new(newName()))
	return p
}

// step sends a few records. If they take too long, it leaves them in flight, and the client goes on repeating them.
func (p *producer) step() {
	records, adds := p.topic.newRecords(*p.name.Load())
	err := load.Try(func(ctx context.Context) error {
		return produce(ctx, p.client, records, func(r *kgo.Record, err error) {
			// After any error the outcome is unknown, because an earlier attempt may have stored the record.
			adds[r].Done(err)
			if failed("produce "+itemOf(r), err) {
				p.name.Store(new(newName()))
				return
			}
			p.topic.note(r, true)
			acknowledged(duringFaults())
		})
	})
	if err == nil {
		load.FollowUp(func() { p.readBack(records[len(records)-1]) })
	}
}

// readBack reads from the offset of an acknowledged record, which may lie in the middle of a batch.
func (p *producer) readBack(r *kgo.Record) {
	if r.Offset < 0 { // the broker has not told it
		return
	}
	client := newClient(kgo.ConsumePartitions(map[string]map[int32]kgo.Offset{r.Topic: {r.Partition: kgo.NewOffset().At(r.Offset)}}))
	defer client.Close()
	failed("read "+itemOf(r), load.Try(func(ctx context.Context) error {
		return consume(ctx, client, func(records []*kgo.Record) bool {
			read := partitionRead{partition: int(r.Partition), from: r.Offset}
			for _, got := range records {
				p.topic.note(got, false)
				read.offsets = append(read.offsets, got.Offset)
			}
			p.topic.noteRead(read)
			return false
		})
	}))
}

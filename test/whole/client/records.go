package main

import (
	"context"
	"errors"
	"math/rand/v2"
	"time"

	"github.com/IBM/sarama"
	"github.com/lockstep-log/lockstep/adapter"
	"github.com/lockstep-log/lockstep/checker"
	"github.com/lockstep-log/lockstep/engine"
	"github.com/lockstep-log/lockstep/engine/client"
	"github.com/lockstep-log/lockstep/engine/record"
	"github.com/lockstep-log/lockstep/simtest/expect"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
)

var (
	deleted = expect.Sometimes("records are deleted")
	endRead = expect.Sometimes("the end of a log is read during the faults")

	longestKey = oneOf(10, 10, 1000, 30_000)
)

// randomKey gives a record its size.
func randomKey() []byte { return make([]byte, rand.N(longestKey)) }

func randomPartition() int32 { return rand.Int32N(partitions) }

// produceWithFranz is an idempotent producer that does not wait for its acknowledgements.
func produceWithFranz(t *topic) {
	codec := oneOf(kgo.NoCompression(), kgo.NoCompression(), kgo.SnappyCompression(), kgo.Lz4Compression(), kgo.GzipCompression(), kgo.ZstdCompression())
	producer, id := newFranz(kgo.ProducerBatchCompression(codec), kgo.ProducerLinger(oneOf(0, 10*time.Millisecond)),
		kgo.ProducerOnDataLossDetected(func(topic string, partition int32) {
			expect.Always(false, "a partition remembers its producers", topic, partition)
		})), int(next())
	defer producer.Close()
	for more := true; more; more = pause() {
		for range 1 + rand.N(4) {
			op, value := t.beginProduce(id, randomPartition(), true)
			producer.Produce(context.Background(), &kgo.Record{Topic: t.name, Partition: op.Partition, Key: randomKey(), Value: value},
				func(r *kgo.Record, err error) { end(op, r.Offset, err) })
		}
	}
	failed("flush", producer.Flush(context.Background()))
}

// produceWithSarama sends each record once, so that an error says what has happened to it.
func produceWithSarama(t *topic) {
	connection, id := newSarama(func(c *sarama.Config) {
		c.Producer.Retry.Max, c.Producer.RequiredAcks = 0, oneOf(sarama.WaitForLocal, sarama.WaitForAll)
		c.Producer.Compression = oneOf(sarama.CompressionNone, sarama.CompressionSnappy, sarama.CompressionGZIP)
	}), int(next())
	defer release(connection)
	producer := must(sarama.NewSyncProducerFromClient(connection))
	defer release(producer)
	for more := true; more; more = pause() {
		op, value := t.beginProduce(id, randomPartition(), false)
		_, offset, err := producer.SendMessage(&sarama.ProducerMessage{
			Topic: t.name, Partition: op.Partition, Key: sarama.ByteEncoder(randomKey()), Value: sarama.ByteEncoder(value),
		})
		if end(op, offset, err); is(err, kerr.NotLeaderForPartition, kerr.NotEnoughReplicas) {
			op.Outcome = checker.Failed
		}
		if err != nil {
			failed("refresh", connection.RefreshMetadata(t.name))
		}
	}
}

// produceWithAdapter uses the Producer of package adapter.
func produceWithAdapter(t *topic) {
	connection, id := newAdapter(), int(next())
	defer connection.Close()
	var producer *adapter.Producer
	config := adapter.ProducerConfig{BatchBytes: batchBytes, Linger: oneOf(0, 10*time.Millisecond), Timeout: oneOf(time.Second, time.Minute)}
	insist("start a producer", func(ctx context.Context) (err error) {
		producer, err = connection.NewProducer(ctx, t.name, config)
		return err
	})
	for more := true; more; more = pause() {
		for range 1 + rand.N(4) {
			op, value := t.beginProduce(id, randomPartition(), true)
			failed("send", producer.SendTo(context.Background(), op.Partition, adapter.Record{Key: randomKey(), Value: value}, func(d adapter.Delivery) {
				if end(op, d.Offset, errorOf(d.Outcome, nil)); d.Err != engine.None && !d.Unknown {
					op.Outcome = checker.Failed
				}
			}))
		}
	}
	failed("flush", producer.Flush(context.Background()))
}

// errorOf combines the two ways in which a call of package adapter fails.
func errorOf(o client.Outcome, err error) error {
	if err == nil && o.Err != engine.None {
		return errors.New(o.Err.String())
	}
	return err
}

// readEnds asks for the ends of the partitions in each way that is linearizable.
func readEnds(t *topic) {
	connection, id := newAdapter(), int(next())
	defer connection.Close()
	admin := kadm.NewClient(newFranz())
	defer admin.Close()
	var from [partitions]int64
	for ctx := context.Background(); pause(); {
		p := randomPartition()
		op := t.begin(id, oneOf(checker.Fetch, checker.ListOffsets), p)
		switch {
		case op.Kind == checker.Fetch:
			r, err := connection.Fetch(ctx, engine.FetchRequest{
				Topic: t.name, Partition: p, Offset: from[p], MaxBytes: 1 << 20, LeaderEpoch: -1, Linearizable: true,
			}, requestTimeout)
			if end(op, from[p], errorOf(r.Outcome, err)); op.Outcome == checker.OK {
				op.Linearizable, op.HighWatermark = true, r.HighWatermark
				op.Fetched = decode(r.Batches)
				from[p] = max(from[p], record.End(r.Batches))
			}
		case chance(2):
			r, err := connection.ListOffsets(ctx, t.name, p, engine.Latest, requestTimeout)
			end(op, r.Offset, errorOf(r.Outcome, err))
		default:
			all, err := admin.ListEndOffsets(ctx, t.name)
			r, ok := all.Lookup(t.name, p)
			if !ok {
				r.Err = kerr.UnknownTopicOrPartition
			}
			end(op, r.Offset, errors.Join(err, r.Err))
		}
		endRead(op.Outcome == checker.OK)
	}
}

// decode returns the records of batches, which may be compressed.
func decode(batches []byte) (all []checker.FetchedRecord) {
	for r, err := range record.RecordsFrom(0, batches) {
		expect.Always(err == nil, "fetched batches are intact", err)
		all = append(all, checker.FetchedRecord{Offset: r.Offset, Value: string(r.Value)})
	}
	return all
}

// deleteRecords fills a topic of its own, and deletes its oldest records again and again.
func deleteRecords() {
	t, id := newTopic("trimmed"), int(next())
	admin := kadm.NewClient(newFranz())
	defer admin.Close()
	done := make(chan struct{})
	go func() { produceWithFranz(t); close(done) }()
	for ; pause(); time.Sleep(time.Second) {
		attempt("delete records", func(ctx context.Context) error {
			ends, err := admin.ListEndOffsets(ctx, t.name)
			at, ok := ends.Lookup(t.name, randomPartition())
			if err != nil || !ok || at.Err != nil {
				return errors.Join(err, at.Err)
			}
			op := t.begin(id, checker.DeleteRecords, at.Partition)
			op.Offset = rand.N(at.Offset + 1)
			all, err := admin.DeleteRecords(ctx, kadm.OffsetsList{{Topic: t.name, Partition: at.Partition, At: op.Offset}}.Offsets())
			r, _ := all.Lookup(t.name, at.Partition)
			if end(op, op.Offset, errors.Join(err, r.Err)); op.Outcome == checker.OK {
				op.LogStart = r.LowWatermark
			}
			deleted(op.LogStart > 0)
			return nil
		})
	}
	<-done
	t.judge()
}

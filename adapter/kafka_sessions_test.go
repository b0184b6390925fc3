package adapter_test

import (
	"context"
	"net"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lockstep-log/lockstep/adapter/livetest"
	"github.com/lockstep-log/lockstep/internal/shorttest"
)

// sessionWatch counts a client's fetches that are too small to name all partitions, and can close its connections.
type sessionWatch struct {
	small atomic.Int32
	conns sync.Map
}

func (w *sessionWatch) OnBrokerWrite(_ kgo.BrokerMetadata, key int16, bytes int, _, _ time.Duration, err error) {
	if key == kmsg.Fetch.Int16() && err == nil && bytes < 200 {
		w.small.Add(1)
	}
}

func (w *sessionWatch) OnBrokerConnect(_ kgo.BrokerMetadata, _ time.Duration, conn net.Conn, err error) {
	if err == nil {
		w.conns.Store(conn, nil)
	}
}

// TestAConsumerOfManyPartitionsUsesASession also closes the consumer's connections, which ends the session.
func TestAConsumerOfManyPartitionsUsesASession(t *testing.T) {
	shorttest.Skip(t)
	t.Parallel()
	const partitions = 100
	seeds, _ := kafkaCluster(t, 1)
	ctx, cancel := context.WithTimeout(t.Context(), 2*time.Minute)
	defer cancel()
	producer := kafkaClient(t, seeds, kgo.RecordPartitioner(kgo.ManualPartitioner()), kgo.UnknownTopicRetries(-1))
	if err := retried(func() error {
		_, err := kadm.NewClient(producer).CreateTopic(ctx, partitions, 1, nil, "wide")
		return err
	}); err != nil {
		t.Fatal(err)
	}
	write := func() {
		var records []*kgo.Record
		for p := range int32(partitions) {
			records = append(records, &kgo.Record{Topic: "wide", Partition: p})
		}
		if err := producer.ProduceSync(ctx, records...).FirstErr(); err != nil {
			t.Fatal(err)
		}
	}
	write()
	w := new(sessionWatch)
	// The consumer's first fetch has one partition. franz-go never asks again if it gets no session then.
	first := kgo.ConsumePartitions(map[string]map[int32]kgo.Offset{"wide": {0: kgo.NewOffset().At(0)}})
	consumer := kafkaClient(t, seeds, first, kgo.FetchMaxWait(20*time.Millisecond), kgo.WithHooks(w))
	if !livetest.Eventually(func() bool { return consumer.BufferedFetchRecords() > 0 }) {
		t.Fatal("the consumer has fetched nothing")
	}
	others := map[int32]kgo.Offset{}
	for p := int32(1); p < partitions; p++ {
		others[p] = kgo.NewOffset().At(0)
	}
	consumer.AddConsumePartitions(map[string]map[int32]kgo.Offset{"wide": others})
	next := make([]int64, partitions)
	for round := range 3 {
		for read := 0; read < partitions && ctx.Err() == nil; {
			consumer.PollFetches(ctx).EachRecord(func(r *kgo.Record) {
				if read++; r.Offset != next[r.Partition] {
					t.Errorf("partition %d: offset %d instead of %d", r.Partition, r.Offset, next[r.Partition])
				}
				next[r.Partition]++
			})
		}
		if w.small.Store(0); ctx.Err() != nil || !livetest.Eventually(func() bool { return w.small.Load() >= 3 }) {
			t.Fatalf("round %d: the consumer is at %v, and has sent %d small fetches", round, next, w.small.Load())
		}
		if round == 1 {
			for conn := range w.conns.Range {
				_ = conn.(net.Conn).Close() // it may be closed already
			}
		}
		write()
	}
}

package adapter_test

import (
	"context"
	"errors"
	"fmt"
	"strconv"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lockstep-log/lockstep/adapter"
	"github.com/lockstep-log/lockstep/adapter/livetest"
	"github.com/lockstep-log/lockstep/engine/metadata"
	"github.com/lockstep-log/lockstep/internal/shorttest"
)

// TestKafkaClientsWhileLeadersAreKilled checks that no record is lost or repeated when leaders are
// killed or stopped. An idempotent producer for each codec and a consumer run all the time. Meanwhile,
// the test goes through the partitions, and each time ends the partition's leader and starts it again.
// The consumer must read each record exactly once, and the records of each producer in the order in
// which they were sent.
func TestKafkaClientsWhileLeadersAreKilled(t *testing.T) {
	shorttest.Skip(t)
	t.Parallel()
	const partitions = 6
	all := managed(t, 3)
	seeds := kafkaAddresses(t, all)
	formatAll(t, all)
	nodes, _ := start(t, all)
	a := admin(t, all[0])
	activeNodes(t, a, 3)
	if err := a.CreateTopic(t.Context(), metadata.CreateTopic{Name: "demo", Partitions: partitions, Factor: 3}); err != nil {
		t.Fatal(err)
	}
	ctx, stop := context.WithCancel(t.Context())
	defer stop()
	read := newReading()
	var producers, consumer sync.WaitGroup
	soon := kgo.MetadataMinAge(50 * time.Millisecond) // otherwise clients look for a new leader only after 5 s
	sent := make([]int, 5)
	for i, codec := range []kgo.CompressionCodec{kgo.NoCompression(), kgo.GzipCompression(), kgo.SnappyCompression(), kgo.Lz4Compression(), kgo.ZstdCompression()} {
		c := kafkaClient(t, seeds, kgo.ProducerBatchCompression(codec), kgo.DefaultProduceTopic("demo"), kgo.RecordPartitioner(kgo.ManualPartitioner()), soon, kgo.AlwaysRetryEOF())
		producers.Go(func() { sent[i] = produceUntil(ctx, t, c, read, i, partitions) })
	}
	c := kafkaClient(t, seeds, kgo.ConsumeTopics("demo"), kgo.ConsumeResetOffset(kgo.NewOffset().AtStart()), soon, kgo.AlwaysRetryEOF())
	reads, stopReading := context.WithCancel(t.Context())
	defer stopReading()
	consumer.Go(func() { read.run(reads, t, c) })

	for round := range 6 {
		i := leaderOf(t, a, int32(round%partitions))
		if round%3 == 2 {
			if err := nodes[i].Stop(t.Context()); err != nil {
				t.Error(err)
			}
		}
		nodes[i].Kill()
		before := read.count()
		if !read.until(before + 200) {
			t.Errorf("round %d: the clients make no progress without node %d: %+v", round, i+1, a.Status(t.Context()).Partitions)
			break
		}
		n, _ := start(t, all[i:i+1])
		nodes[i] = n[0]
	}
	stop()
	producers.Wait()
	total := 0
	for _, n := range sent {
		total += n
	}
	if !t.Failed() && !read.until(total) {
		t.Errorf("%d records were acknowledged, and only %d were read", total, read.count())
	}
	stopReading()
	consumer.Wait()
	if n := read.count(); n != total {
		t.Errorf("%d records were acknowledged, and %d were read", total, n)
	}
	t.Logf("%d records", total)
}

// produceUntil sends numbered records to all partitions until ctx ends, and returns the number of
// records. Each record must be acknowledged. The producer waits while the consumer is far behind, so that the load
// suits the speed of the machine.
func produceUntil(ctx context.Context, t *testing.T, c *kgo.Client, read *reading, producer, partitions int) int {
	const mostUnread = 1000
	n := 0
	for ; ctx.Err() == nil; n++ {
		r := kgo.StringRecord(fmt.Sprint(n / partitions))
		r.Partition, r.Key = int32(n%partitions), []byte(fmt.Sprint(producer))
		c.Produce(context.WithoutCancel(ctx), r, func(_ *kgo.Record, err error) {
			if err != nil {
				t.Errorf("producer %d: %v", producer, err)
			}
		})
		if n%100 == 99 {
			<-time.After(10 * time.Millisecond)
		}
		for n-read.countOf(producer) > mostUnread && ctx.Err() == nil {
			<-time.After(10 * time.Millisecond)
		}
	}
	limited, cancel := context.WithTimeout(t.Context(), 2*time.Minute)
	defer cancel()
	if err := c.Flush(limited); err != nil {
		t.Errorf("producer %d: %v", producer, err)
	}
	return n
}

// reading is the progress of a consumer that checks the order of the records.
type reading struct {
	mu   sync.Mutex
	next map[string]int  // next expected number, for each producer and partition
	last map[int32]int64 // offset of the last record that was read, for each partition
	n    int

	byProducer map[string]int // number of records that were read, for each producer
}

func newReading() *reading {
	return &reading{next: map[string]int{}, last: map[int32]int64{}, byProducer: map[string]int{}}
}

// restart forgets what was read, for another consumer that begins at the start.
func (r *reading) restart() {
	r.mu.Lock()
	defer r.mu.Unlock()
	clear(r.next)
	clear(r.last)
	clear(r.byProducer)
	r.n = 0
}

func (r *reading) run(ctx context.Context, t *testing.T, c *kgo.Client) {
	for ctx.Err() == nil {
		fetches := c.PollFetches(ctx)
		for _, err := range fetches.Errors() {
			if !errors.Is(err.Err, context.Canceled) {
				t.Errorf("partition %d: %v", err.Partition, err.Err)
			}
		}
		r.mu.Lock()
		fetches.EachRecord(func(record *kgo.Record) {
			from := fmt.Sprintf("producer %s, partition %d", record.Key, record.Partition)
			number, err := strconv.Atoi(string(record.Value))
			if want := r.next[from]; err != nil || number != want {
				t.Errorf("%s: record %s at offset %d, want %d; the previous offset is %d", from, record.Value, record.Offset, want, r.last[record.Partition])
			}
			r.next[from], r.last[record.Partition] = number+1, record.Offset
			r.byProducer[string(record.Key)]++
			r.n++
		})
		r.mu.Unlock()
	}
}

func (r *reading) count() int {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.n
}

func (r *reading) countOf(producer int) int {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.byProducer[strconv.Itoa(producer)]
}

// until waits until n records were read. It returns false if that takes too long.
func (r *reading) until(n int) bool {
	return livetest.Eventually(func() bool { return r.count() >= n })
}

// leaderOf returns the index of the node that leads a partition of the topic "demo".
func leaderOf(t *testing.T, a *adapter.Admin, partition int32) (index int) {
	t.Helper()
	index = -1
	if !livetest.Eventually(func() bool {
		for _, p := range a.Status(t.Context()).Partitions {
			if p.Topic == "demo" && p.Partition == partition {
				index = int(p.Leader) - 1
			}
		}
		return index >= 0
	}) {
		t.Fatalf("partition %d has no leader", partition)
	}
	return index
}

// TestKafkaWithoutAMajority checks a node that cannot reach any other node. It does not know the
// cluster, so Kafka clients must not be able to connect until the others have started.
func TestKafkaWithoutAMajority(t *testing.T) {
	shorttest.Skip(t)
	t.Parallel()
	all := managed(t, 3)
	seeds := kafkaAddresses(t, all)
	formatAll(t, all)
	n, err := adapter.Start(all[0], nil)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(n.Kill)
	<-n.Ready()
	if _, err := askNode[*kmsg.MetadataResponse](t, seeds[0], kmsg.NewPtrMetadataRequest()); !errors.Is(err, syscall.ECONNREFUSED) {
		t.Errorf("a node without a majority answers a Kafka client: %v", err)
	}
	start(t, all[1:])
	if !livetest.Eventually(func() bool {
		m, err := askNode[*kmsg.MetadataResponse](t, seeds[0], kmsg.NewPtrMetadataRequest())
		return err == nil && len(m.Brokers) == len(all)
	}) {
		t.Error("Kafka clients cannot connect, although all nodes serve")
	}
}

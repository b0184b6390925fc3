package main

import (
	"context"
	"encoding/binary"
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lockstep-log/lockstep/internal/live"
	"github.com/lockstep-log/lockstep/internal/processes"
)

const (
	busyPartitions = 3000
	busyBytes      = 1 << 10
	mostNodeBytes  = 2 << 30
)

// TestOverload produces as fast as possible to each of thousands of partitions in turn. One node is paused after a
// third of the time, killed after two thirds, and started again. No record may be lost, and no node may need 2 GiB.
// The speed, the elections and the answers for a quiet topic depend on the machine, and are only reported.
func TestOverload(t *testing.T) {
	length, err := time.ParseDuration(os.Getenv("LOCKSTEP_OVERLOAD"))
	if err != nil {
		t.Skip("set LOCKSTEP_OVERLOAD to a time such as 10m; each minute needs about 5 GB of the disk")
	}
	o := startOverload(t)
	ctx, stop := context.WithCancel(t.Context())
	var running sync.WaitGroup
	defer running.Wait()
	defer stop()
	var records int
	running.Go(func() { records = o.flood(ctx) })
	running.Go(func() { o.watchMemory(ctx) })

	o.observe("without a fault", length/3)
	victim := o.nodes[2]
	o.must(processes.Pause(victim.Process().Process))
	<-time.After(3 * time.Second)
	o.must(processes.Continue(victim.Process().Process))
	o.observe("after the pause", length/3)
	victim.Kill()
	<-time.After(3 * time.Second)
	o.must(victim.Start(t.Context()))
	o.observe("after the kill", length/3)
	stop()
	running.Wait()

	t.Logf("%d records, %.1f MB/s", records, float64(records)*busyBytes/1e6/(length+6*time.Second).Seconds())
	began := time.Now()
	o.must(o.nodes.AwaitWhole(t.Context()))
	t.Logf("all replicas are in sync %v after the load", time.Since(began).Round(time.Second))
	o.readBack(records)
}

type overload struct {
	t     *testing.T
	nodes live.Cluster
	quiet *kgo.Client
}

func (o *overload) must(err error) {
	o.t.Helper()
	if err != nil {
		o.t.Fatal(err)
	}
}

func (o *overload) client(options ...kgo.Opt) *kgo.Client {
	c, err := kgo.NewClient(append(options, kgo.SeedBrokers(o.nodes.Kafka()...), kgo.AlwaysRetryEOF(), kgo.UnknownTopicRetries(-1),
		kgo.RecordPartitioner(kgo.ManualPartitioner()), kgo.ProducerBatchCompression(kgo.NoCompression()))...)
	if err != nil {
		panic(err) // the options are wrong
	}
	o.t.Cleanup(c.Close)
	return c
}

func startOverload(t *testing.T) *overload {
	o, dir := &overload{t: t}, t.TempDir()
	program := filepath.Join(dir, "adapter")
	o.must(exec.CommandContext(t.Context(), "go", "build", "-o", program, "../../cmd/adapter").Run())
	var err error
	o.nodes, err = live.New(dir, program, 3)
	o.must(err)
	t.Cleanup(o.nodes.Kill)
	o.must(o.nodes.Start(t.Context()))
	_, err = o.nodes.Admin(t.Context()) // waits until topics can use all nodes
	o.must(err)
	o.quiet = o.client(kgo.ProducerLinger(0))
	admin := kadm.NewClient(o.quiet)
	admin.SetTimeoutMillis(120_000)
	_, errQuiet := admin.CreateTopic(t.Context(), 3, 3, nil, "quiet")
	_, errBusy := admin.CreateTopic(t.Context(), busyPartitions, 3, nil, "busy")
	o.must(errors.Join(errQuiet, errBusy))
	o.must(o.nodes.AwaitWhole(t.Context()))
	return o
}

// flood produces numbered records until ctx ends, and returns their count when all are acknowledged.
func (o *overload) flood(ctx context.Context) (records int) {
	c := o.client()
	var failure sync.Once
	done := func(r *kgo.Record, err error) {
		if err != nil || !isInPlace(r) {
			failure.Do(func() { o.t.Errorf("partition %d, offset %d: %v", r.Partition, r.Offset, err) })
		}
	}
	for ; ctx.Err() == nil; records++ {
		value := make([]byte, busyBytes)
		binary.BigEndian.PutUint64(value, uint64(records))
		c.Produce(o.t.Context(), &kgo.Record{Topic: "busy", Partition: int32(records % busyPartitions), Value: value}, done)
	}
	if err := c.Flush(o.t.Context()); err != nil {
		o.t.Error(err)
	}
	return records
}

func isInPlace(r *kgo.Record) bool {
	return int64(binary.BigEndian.Uint64(r.Value)) == r.Offset*busyPartitions+int64(r.Partition)
}

func (o *overload) watchMemory(ctx context.Context) {
	most := make([]int64, len(o.nodes))
	for ; ctx.Err() == nil; <-time.After(100 * time.Millisecond) {
		for i, n := range o.nodes {
			_, memory := processes.Of(n.Process().Pid)
			most[i] = max(most[i], memory)
		}
	}
	for i, bytes := range most {
		o.t.Logf("node %d had up to %d MiB", i+1, bytes>>20)
		if bytes == 0 || bytes >= mostNodeBytes {
			o.t.Errorf("node %d must stay below %d MiB", i+1, mostNodeBytes>>20)
		}
	}
}

// observe sends single records to the quiet topic for some time.
func (o *overload) observe(when string, length time.Duration) {
	var times []time.Duration
	before := o.epochs()
	for began := time.Now(); time.Since(began) < length; <-time.After(100 * time.Millisecond) {
		sent := time.Now()
		o.must(o.quiet.ProduceSync(o.t.Context(), &kgo.Record{Topic: "quiet", Partition: int32(len(times) % 3)}).FirstErr())
		times = append(times, time.Since(sent).Round(time.Millisecond))
	}
	slices.Sort(times)
	o.t.Logf("%s: %d new leader epochs; the quiet topic took %v (median), %v (p99), %v (slowest of %d)",
		when, o.epochs()-before, times[len(times)/2], times[len(times)*99/100], times[len(times)-1], len(times))
}

// epochs returns the sum of the leader epochs that node 1 knows.
func (o *overload) epochs() (sum int) {
	answer, err := kmsg.NewPtrMetadataRequest().RequestWith(o.t.Context(), o.quiet.Broker(1))
	o.must(err)
	for _, topic := range answer.Topics {
		for _, p := range topic.Partitions {
			sum += int(p.LeaderEpoch)
		}
	}
	return sum
}

func (o *overload) readBack(records int) {
	c := o.client(kgo.ConsumeTopics("busy"))
	for read := 0; read < records; {
		ctx, cancel := context.WithTimeout(o.t.Context(), time.Minute)
		fetches := c.PollFetches(ctx)
		cancel()
		if err := fetches.Err(); err != nil {
			o.t.Fatalf("after %d of %d records: %v", read, records, err)
		}
		for r := range fetches.RecordsAll() {
			if !isInPlace(r) {
				o.t.Fatalf("partition %d has another record at offset %d", r.Partition, r.Offset)
			}
			read++
		}
	}
}

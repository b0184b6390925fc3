package adapter_test

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/lockstep-log/lockstep/adapter"
	"github.com/lockstep-log/lockstep/engine"
	"github.com/lockstep-log/lockstep/engine/record"
	"github.com/lockstep-log/lockstep/internal/shorttest"
)

// logged returns the values of all records in a partition, and the number of batches.
func logged(t *testing.T, c *adapter.Client, partition int32) (values []string, batches int) {
	t.Helper()
	end, err := c.ListOffsets(t.Context(), "demo", partition, engine.Latest, time.Minute)
	if err != nil || end.Err != engine.None {
		t.Fatal(end.Err, err)
	}
	for int64(len(values)) < end.Offset {
		r, err := c.Fetch(t.Context(), engine.FetchRequest{Topic: "demo", Partition: partition, Offset: int64(len(values)), MaxBytes: 1 << 20}, time.Minute)
		if err != nil || r.Err != engine.None {
			t.Fatal(r.Err, err)
		}
		for batch, err := range record.Batches(r.Batches) {
			if err != nil {
				t.Fatal(err)
			}
			batches++
			for r, err := range record.Records(batch) {
				if err != nil {
					t.Fatal(err)
				}
				values = append(values, string(r.Value))
			}
		}
	}
	return values, batches
}

// singleNode starts a node with a topic "demo" of this many partitions, and returns a
// client.
func singleNode(t *testing.T, partitions int) *adapter.Client {
	t.Helper()
	all := configs(t, 1)
	all[0].Topics[0].Partitions = partitions
	formatAll(t, all)
	start(t, all)
	return connect(t, all[0])
}

// TestProducerKeepsTheOrder checks that records from one goroutine stay in order and share
// batches, and that each callback receives the offset of its record.
func TestProducerKeepsTheOrder(t *testing.T) {
	t.Parallel()
	c := singleNode(t, 1)
	p, err := c.NewProducer(t.Context(), "demo", adapter.ProducerConfig{BatchBytes: 4 << 10, BufferBytes: 16 << 10})
	if err != nil {
		t.Fatal(err)
	}
	const records = 2000
	var mu sync.Mutex
	offsets := map[int]int64{}
	for i := range records {
		err := p.Send(t.Context(), adapter.Record{Value: fmt.Appendf(nil, "%04d", i)}, func(d adapter.Delivery) {
			mu.Lock()
			defer mu.Unlock()
			if offsets[i] = d.Offset; d.Err != engine.None {
				t.Errorf("record %d: %v", i, d.Err)
			}
		})
		if err != nil {
			t.Fatal(err)
		}
	}
	if err := p.Flush(t.Context()); err != nil {
		t.Fatal(err)
	}
	values, batches := logged(t, c, 0)
	if len(values) != records || batches > records/10 {
		t.Fatalf("%d records in %d batches", len(values), batches)
	}
	for i, v := range values {
		if v != fmt.Sprintf("%04d", i) || offsets[i] != int64(i) {
			t.Fatalf("offset %d contains %s; the reported offset of record %d is %d", i, v, i, offsets[i])
		}
	}
}

// TestProducerChoosesPartitions checks that records with the same key go to one partition, and that
// SendTo uses the given partition. All other records must be distributed over all partitions.
func TestProducerChoosesPartitions(t *testing.T) {
	t.Parallel()
	c := singleNode(t, 3)
	p, err := c.NewProducer(t.Context(), "demo", adapter.ProducerConfig{BatchBytes: 1 << 10})
	if err != nil {
		t.Fatal(err)
	}
	var mu sync.Mutex
	got := map[string]map[int32]bool{}
	send := func(what string, partition int32, r adapter.Record) {
		t.Helper()
		to := func(r adapter.Record, done func(adapter.Delivery)) error { return p.Send(t.Context(), r, done) }
		if partition >= 0 {
			to = func(r adapter.Record, done func(adapter.Delivery)) error {
				return p.SendTo(t.Context(), partition, r, done)
			}
		}
		if err := to(r, func(d adapter.Delivery) {
			mu.Lock()
			defer mu.Unlock()
			if got[what] == nil {
				got[what] = map[int32]bool{}
			}
			got[what][d.Partition] = true
		}); err != nil {
			t.Fatal(err)
		}
	}
	for range 100 {
		send("key", -1, adapter.Record{Key: []byte("foobar")})
		send("number", 2, adapter.Record{Key: []byte("foobar")})
		send("any", -1, adapter.Record{Value: make([]byte, 100)})
	}
	if err := p.Flush(t.Context()); err != nil {
		t.Fatal(err)
	}
	if len(got["key"]) != 1 || len(got["number"]) != 1 || !got["number"][2] || len(got["any"]) != 3 {
		t.Errorf("%v", got)
	}
	if err := p.SendTo(t.Context(), 3, adapter.Record{}, nil); !errors.Is(err, adapter.ErrInput) {
		t.Errorf("a partition that does not exist: %v", err)
	}
	if _, err := c.NewProducer(t.Context(), "nothing", adapter.ProducerConfig{}); !errors.Is(err, adapter.ErrInput) {
		t.Errorf("a topic that does not exist: %v", err)
	}
}

// watched is a context that reports through a channel that a call has begun to wait for it.
type watched struct {
	context.Context
	waits chan struct{}
}

func (w watched) Done() <-chan struct{} {
	select {
	case w.waits <- struct{}{}:
	default:
	}
	return w.Context.Done()
}

// TestFlushIgnoresLaterRecords sends a second record while Flush waits for the first one. The second
// record completes the batch of the first, but waits for an hour itself. Flush must not wait for it.
func TestFlushIgnoresLaterRecords(t *testing.T) {
	t.Parallel()
	c := singleNode(t, 1)
	p, err := c.NewProducer(t.Context(), "demo", adapter.ProducerConfig{BatchBytes: 1 << 10, Linger: time.Hour})
	if err != nil {
		t.Fatal(err)
	}
	limited, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	record := adapter.Record{Value: make([]byte, 900)}
	if err := p.Send(limited, record, nil); err != nil {
		t.Fatal(err)
	}
	ctx, flushed := watched{limited, make(chan struct{}, 1)}, make(chan error, 1)
	go func() { flushed <- p.Flush(ctx) }()
	<-ctx.waits
	if err := p.Send(limited, record, nil); err != nil {
		t.Fatal(err)
	}
	if err := <-flushed; err != nil {
		t.Error(err)
	}
	if values, _ := logged(t, c, 0); len(values) != 1 {
		t.Errorf("%d records were written before the second batch was full", len(values))
	}
}

// TestProducerLingers checks that a batch waits for Linger, but is sent at once when it is
// full.
func TestProducerLingers(t *testing.T) {
	c := singleNode(t, 1)
	p, err := c.NewProducer(t.Context(), "demo", adapter.ProducerConfig{BatchBytes: 1 << 10, Linger: 300 * time.Millisecond})
	if err != nil {
		t.Fatal(err)
	}
	started := time.Now()
	if err := p.Send(t.Context(), adapter.Record{Value: []byte("x")}, nil); err != nil {
		t.Fatal(err)
	}
	if err := p.Flush(t.Context()); err != nil {
		t.Fatal(err)
	}
	if _, batches := logged(t, c, 0); batches != 1 || time.Since(started) < 300*time.Millisecond {
		t.Errorf("%d batches after %v", batches, time.Since(started))
	}
	long, err := c.NewProducer(t.Context(), "demo", adapter.ProducerConfig{BatchBytes: 1 << 10, Linger: time.Hour})
	if err != nil {
		t.Fatal(err)
	}
	answered := make(chan adapter.Delivery, 100)
	for range 12 {
		<-time.After(10 * time.Millisecond) // a producer that does not linger sends each record alone
		if err := long.Send(t.Context(), adapter.Record{Value: make([]byte, 100)}, func(d adapter.Delivery) { answered <- d }); err != nil {
			t.Fatal(err)
		}
	}
	select {
	case <-answered:
	case <-time.After(time.Minute):
		t.Fatal("a full batch was not sent before its linger time ended")
	}
	if values, batches := logged(t, c, 0); batches != 2 || len(values) < 4 {
		t.Errorf("%d records in %d batches, want the first record and a full batch", len(values), batches)
	}
}

// TestProducerBuffersALimit checks that Send blocks while the buffer is full, and returns when its
// context ends.
func TestProducerBuffersALimit(t *testing.T) {
	shorttest.Skip(t)
	t.Parallel()
	all := configs(t, 3)
	formatAll(t, all)
	nodes, _ := start(t, all)
	c := connect(t, all[0])
	produce(t, c, "wait for a leader")
	p, err := c.NewProducer(t.Context(), "demo", adapter.ProducerConfig{BufferBytes: 10 << 10, Timeout: 5 * time.Second})
	if err != nil {
		t.Fatal(err)
	}
	nodes[1].Kill()
	nodes[2].Kill() // without a majority, nothing is acknowledged
	// Send only looks at its context if it has to wait.
	ctx, cancel := context.WithTimeout(t.Context(), 0)
	defer cancel()
	sent := 0
	for err == nil {
		if err = p.Send(ctx, adapter.Record{Value: make([]byte, 1000)}, nil); err == nil {
			sent++
		}
	}
	if !errors.Is(err, context.DeadlineExceeded) || sent != 9 {
		t.Errorf("%d records were accepted, then %v", sent, err)
	}
	if err := p.Flush(t.Context()); err == nil || !strings.Contains(err.Error(), "not acknowledged: 9;") {
		t.Errorf("Flush after the records have timed out: %v", err)
	}
}

// TestFlushReportsFailures checks that a refused record is reported once: to its callback, or else by Flush.
func TestFlushReportsFailures(t *testing.T) {
	t.Parallel()
	p, err := singleNode(t, 1).NewProducer(t.Context(), "demo", adapter.ProducerConfig{})
	if err != nil {
		t.Fatal(err)
	}
	flush := func(size int, done func(adapter.Delivery)) error {
		if err := p.Send(t.Context(), adapter.Record{Value: make([]byte, size)}, done); err != nil {
			t.Fatal(err)
		}
		return p.Flush(t.Context())
	}
	const tooLarge = 1<<20 + 1000
	if err := flush(tooLarge, nil); err == nil || !strings.Contains(err.Error(), "was not written") {
		t.Errorf("a refused record without a callback: %v", err)
	}
	if err := flush(1, nil); err != nil {
		t.Errorf("the next record: %v", err)
	}
	var told engine.Code
	if err := flush(tooLarge, func(d adapter.Delivery) { told = d.Err }); err != nil || told != engine.MessageTooLarge {
		t.Errorf("a refused record with a callback: %v, %v", told, err)
	}
}

// TestProducerOfAClosedClient checks that Close sends the records that were accepted, and that later ones are refused.
func TestProducerOfAClosedClient(t *testing.T) {
	t.Parallel()
	c := singleNode(t, 1)
	p, err := c.NewProducer(t.Context(), "demo", adapter.ProducerConfig{Linger: time.Hour})
	if err != nil {
		t.Fatal(err)
	}
	offset := int64(-1)
	if err := p.Send(t.Context(), adapter.Record{}, func(d adapter.Delivery) { offset = d.Offset }); err != nil {
		t.Fatal(err)
	}
	c.Close()
	if offset != 0 {
		t.Errorf("the record that was accepted before Close has the offset %d", offset)
	}
	for i := range 3 {
		if err := p.Send(t.Context(), adapter.Record{}, nil); !errors.Is(err, adapter.ErrStopped) {
			t.Errorf("record %d after Close: %v", i, err)
		}
	}
	if err := p.Flush(t.Context()); err != nil {
		t.Errorf("Flush after Close: %v", err)
	}
}

package main

import (
	"context"
	"fmt"
	"log"
	"sync"
	"sync/atomic"
	"time"

	"github.com/lockstep-log/lockstep/checker"
	"github.com/lockstep-log/lockstep/simtest/expect"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
)

var (
	acknowledged = expect.Sometimes("a record is acknowledged during the faults")
	unanswered   = expect.Sometimes("the outcome of a produce is unknown")

	started = time.Now()
	counter atomic.Uint64
)

// next returns a number that is higher than all earlier ones. It is the logical clock, and makes names unique.
func next() uint64 { return counter.Add(1) }

// topic is a topic and the history of its operations.
type topic struct {
	name          string
	transactional bool

	mu  sync.Mutex
	ops []*checker.Op
}

// newTopic waits until the topic is created.
func newTopic(name string) *topic {
	client := newFranz()
	defer client.Close()
	settings := map[string]*string{"segment.bytes": new(oneOf("65536", "1048576")), "min.insync.replicas": new(oneOf("1", "2"))}
	insist("create "+name, func(ctx context.Context) error {
		if _, err := kadm.NewClient(client).CreateTopic(ctx, partitions, 3, settings, name); !is(err, kerr.TopicAlreadyExists) {
			return err
		}
		return nil
	})
	if !loginKnown.Load() {
		tryLogins(client)
	}
	return &topic{name: name}
}

// begin adds an operation to the history. Its outcome is unknown until end is called.
func (t *topic) begin(client int, kind checker.OpKind, partition int32) *checker.Op {
	t.mu.Lock()
	defer t.mu.Unlock()
	op := &checker.Op{
		Seq: uint64(len(t.ops) + 1), Client: client, Kind: kind, Topic: t.name, Partition: partition,
		Outcome: checker.Unknown, Call: next(), CallNs: int64(time.Since(started)),
	}
	t.ops = append(t.ops, op)
	return op
}

// beginProduce begins the produce of a record with a unique value.
func (t *topic) beginProduce(client int, partition int32, idempotent bool) (op *checker.Op, value []byte) {
	op = t.begin(client, checker.Produce, partition)
	op.Values = []string{fmt.Sprint("record-", op.Seq)}
	if idempotent {
		op.Idempotent, op.ProducerID = true, int64(client)
	}
	return op, []byte(op.Values[0])
}

// end ends an operation with success, or with an unknown outcome if there is an error.
func end(op *checker.Op, offset int64, err error) {
	op.Return, op.ReturnNs = next(), int64(time.Since(started))
	if !failed(fmt.Sprintf("%v %d on %s/%d", op.Kind, op.Seq, op.Topic, op.Partition), err) {
		op.Outcome, op.Offset = checker.OK, offset
	}
	if op.Kind == checker.Produce {
		acknowledged(err == nil && faults.Err() == nil)
		unanswered(err != nil)
	}
}

// fetched adds a record that a consumer has received. The libraries do not show their requests, so each record counts as a
// fetch of its own.
func (t *topic) fetched(client int, partition int32, offset int64, value []byte) {
	op := t.begin(client, checker.Fetch, partition)
	op.Fetched, op.HighWatermark = []checker.FetchedRecord{{Offset: offset, Value: string(value)}}, offset+1
	end(op, offset, nil)
}

// The keys of the records at which readers stop.
const (
	sealKey = "seal" // follows the records of the loads
	lastKey = "last" // follows all that any client has seen
)

// seal tells the readers that the producers have ended.
func (t *topic) seal() { t.mark(sealKey) }

// mark appends a record with the given key to each partition.
func (t *topic) mark(key string) {
	client, id := newFranz(), int(next())
	defer client.Close()
	for partition := range int32(partitions) {
		insist("mark "+t.name, func(context.Context) error {
			op, value := t.beginProduce(id, partition, true)
			r := &kgo.Record{Topic: t.name, Partition: partition, Key: []byte(key), Value: value}
			err := client.ProduceSync(context.Background(), r).FirstErr()
			end(op, r.Offset, err)
			return err
		})
	}
}

// read returns the records of each partition up to the first one with the given key.
func (t *topic) read(key string, options ...kgo.Opt) (records [partitions][]*kgo.Record) {
	client := newFranz(append(options, kgo.ConsumeTopics(t.name))...)
	defer client.Close()
	for ended := map[int32]bool{}; len(ended) < partitions; {
		for _, r := range poll(context.Background(), client) {
			if !ended[r.Partition] {
				records[r.Partition] = append(records[r.Partition], r)
			}
			if string(r.Key) == key {
				ended[r.Partition] = true
			}
		}
	}
	return records
}

func poll(ctx context.Context, client *kgo.Client) []*kgo.Record {
	fetches := client.PollFetches(ctx)
	fetches.EachError(func(topic string, partition int32, err error) {
		failed(fmt.Sprintf("poll %s/%d", topic, partition), err)
	})
	return fetches.Records()
}

// judge reads the whole topic, and has the history checked against it. All operations must have ended.
func (t *topic) judge() {
	t.mark(lastKey)
	// No operation has written the markers of transactions.
	h := &checker.History{Meta: checker.Meta{Complete: !t.transactional}}
	for partition, records := range t.read(lastKey, kgo.KeepControlRecords()) {
		l := checker.Log{Topic: t.name, Partition: int32(partition), StartOffset: records[0].Offset, Retention: &checker.LogRetention{}}
		for _, r := range records {
			l.Records = append(l.Records, checker.LogRecord{Offset: r.Offset, Value: string(r.Value)})
		}
		h.Logs = append(h.Logs, l)
	}
	for _, op := range t.ops {
		h.Ops = append(h.Ops, *op)
	}
	log.Printf("%s has %d operations", t.name, len(h.Ops))
	report(checker.Check(h, checker.Options{}))
}

// report fails the run if the checker has found a violation.
func report(r checker.Report) {
	for _, v := range r.Violations {
		expect.Always(false, "checker: "+v.Oracle, v.Message)
	}
}

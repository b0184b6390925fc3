package bench

import (
	"context"
	"fmt"

	"github.com/twmb/franz-go/pkg/kgo"
)

const (
	franzRecordBytes = 1 << 10
	// franzValuesBytes is more than a batch holds, so that compression finds no value twice.
	franzValuesBytes = 4 << 20
	// franzInFlightBytes is about what franz-go has in flight with its defaults: half of 10,000 records.
	franzInFlightBytes = 5000 * franzRecordBytes
)

// franz is the contender that produces as a user's program does: with franz-go and all its defaults, over
// Kafka's protocol and loopback. Its records have random values and no keys.
type franz struct {
	ctx        context.Context
	client     *kgo.Client
	topic      string
	values     []byte
	batchBytes int
}

// produce implements contender. It sends as many bytes as n batches have. The client decides how large its own
// batches are, and how many are in flight.
func (f *franz) produce(n, _ int) error {
	ctx, fail := context.WithCancelCause(f.ctx)
	defer fail(nil)
	answered := func(_ *kgo.Record, err error) {
		if err != nil {
			fail(err)
		}
	}
	total := int64(n) * int64(f.batchBytes)
	for sent := int64(0); sent < total && ctx.Err() == nil; sent += franzRecordBytes {
		value := f.values[sent%franzValuesBytes:][:min(franzRecordBytes, total-sent)]
		f.client.Produce(ctx, &kgo.Record{Topic: f.topic, Value: value}, answered)
	}
	_ = f.client.Flush(ctx) // it fails only if ctx has ended
	return context.Cause(ctx)
}

// openFranz creates the two contenders that use franz-go, for topics with b.partitions partitions, and one without
// an engine and a client.
func (b *comparison) openFranz(ctx context.Context, dir string) (err error) {
	if b.bare, err = openBare(dir, b.batch, max(franzInFlightBytes/b.BatchBytes, 1), b.partitions); err != nil {
		return err
	}
	n, err := b.startNode(ctx, dir)
	if err != nil {
		return err
	}
	if b.kafka, err = kgo.NewClient(kgo.SeedBrokers(n.Config.Kafka)); err != nil {
		return fmt.Errorf("franz-go: %w", err)
	}
	// The client would wait for a failed node forever.
	ctx, fail := context.WithCancelCause(ctx)
	go func() {
		select {
		case err := <-b.node.Failed():
			fail(err)
		case <-ctx.Done():
		}
	}()
	values := randomBytes(franzValuesBytes)
	to := func(topic string) contender {
		return &franz{ctx: ctx, client: b.kafka, topic: topic, values: values, batchBytes: b.BatchBytes}
	}
	b.warming = to(raftTopic)
	b.groups = [][]*turn{{
		{name: FranzAlone, contender: to(aloneTopic), stats: b.nodeStats},
		{name: Franz, contender: to(raftTopic), stats: b.nodeStats},
		{name: Bare, contender: b.bare, stats: b.bare.stats},
	}}
	return nil
}

package main

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// newClient returns a client with short timeouts, so that it repeats requests while a fault lasts. It reads only
// committed records, and reports an offset that is out of range instead of moving to another one.
func newClient(options ...kgo.Opt) *kgo.Client {
	patience := config.timeout / 3
	client, err := kgo.NewClient(append([]kgo.Opt{
		kgo.SeedBrokers(config.servers...), kgo.DisableClientMetrics(),
		kgo.DialTimeout(patience), kgo.RequestTimeoutOverhead(patience), kgo.ProduceRequestTimeout(patience),
		kgo.RetryBackoffFn(backoff), kgo.MetadataMinAge(250 * time.Millisecond), kgo.MetadataMaxAge(5 * time.Second),
		kgo.RecordPartitioner(kgo.ManualPartitioner()), kgo.ProducerLinger(0), kgo.ProducerBatchCompression(kgo.NoCompression()),
		kgo.FetchIsolationLevel(kgo.ReadCommitted()), kgo.FetchMaxWait(time.Second),
		kgo.ConsumeStartOffset(kgo.NewOffset().AtStart()), kgo.ConsumeResetOffset(kgo.NoResetOffset()),
	}, options...)...)
	check(err)
	return client
}

// createTopic creates a topic, unless another machine or an earlier attempt has done so.
func createTopic(ctx context.Context, client *kgo.Client, name string, partitions int) error {
	request := kmsg.NewPtrCreateTopicsRequest()
	request.Topics = []kmsg.CreateTopicsRequestTopic{{
		Topic: name, NumPartitions: int32(partitions), ReplicationFactor: int16(config.replicas),
		Configs: []kmsg.CreateTopicsRequestTopicConfig{{Name: "min.insync.replicas", Value: new(fmt.Sprint(config.minInSync))}},
	}}
	// Ping returns why no broker can be reached, which the request would hide behind its timeout.
	if err := client.Ping(ctx); err != nil {
		return err
	}
	response, err := request.RequestWith(ctx, client)
	if err != nil {
		return err
	}
	for _, t := range response.Topics {
		err := kerr.ErrorForCode(t.ErrorCode)
		if err == nil || errors.Is(err, kerr.TopicAlreadyExists) {
			continue
		}
		if t.ErrorMessage != nil {
			return fmt.Errorf("%w (%s)", err, *t.ErrorMessage)
		}
		return err
	}
	return nil
}

// produce sends records, and waits for their outcomes or the end of ctx. ProduceSync would wait longer, because an
// idempotent producer cannot take back a record that is in flight. The client calls done for each record, even after
// produce has returned.
func produce(ctx context.Context, client *kgo.Client, records []*kgo.Record, done func(*kgo.Record, error)) error {
	outcomes := make(chan error, len(records))
	for _, r := range records {
		client.Produce(ctx, r, func(r *kgo.Record, err error) {
			done(r, err)
			outcomes <- err
		})
	}
	for range records {
		select {
		case err := <-outcomes:
			if err != nil {
				return err
			}
		case <-ctx.Done():
			return ctx.Err()
		}
	}
	return nil
}

// consume passes the records of each poll to handle, until that returns false or there is an error. After an error, the
// client may go on at an earlier offset.
func consume(ctx context.Context, client *kgo.Client, handle func([]*kgo.Record) bool) error {
	for {
		fetches := client.PollFetches(ctx)
		more := handle(fetches.Records())
		if err := fetches.Err(); err != nil || !more {
			return err
		}
	}
}

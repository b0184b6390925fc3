package main

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/lockstep-log/lockstep/internal/processes"
)

const (
	transactionRecords   = 1000
	transactionProducers = 4
	// retryAfter replaces the pauses of franz-go after a passing error, which last up to 5 s. Apache Kafka returns
	// such errors while it writes the markers of the previous transaction, so the pauses would be measured.
	retryAfter = 10 * time.Millisecond
)

// measureTransactions measures how many bytes are committed in a second. Both clusters get the same number of
// transactions. Before the first round, they get them once more without being measured, because Java compiles
// Apache Kafka meanwhile.
func (c *contest) measureTransactions(ctx context.Context, round int) error {
	var turns []turn
	for _, s := range c.speakingKafka() {
		if round == 0 {
			if _, _, err := c.transact(ctx, s.addresses); err != nil {
				return fmt.Errorf("%s: %w", s.name, err)
			}
		}
		turns = append(turns, func() error {
			nodes, client := s.cpu(), processes.ProcessorTime()
			speed, times, err := c.transact(ctx, s.addresses)
			if err != nil {
				return fmt.Errorf("%s: %w", s.name, err)
			}
			name, perGiB := "transactions, "+s.name, float64(1<<30)/float64(len(times)*transactionRecords*recordBytes)
			c.results.add(name+", MB/s", speed)
			c.results.addTimes(name+", one transaction", times)
			c.results.add(name+", processor time of the nodes, s/GiB", (s.cpu()-nodes).Seconds()*perGiB)
			c.results.add(name+", processor time of the client, s/GiB", (processes.ProcessorTime()-client).Seconds()*perGiB)
			return nil
		})
	}
	return inTurn(round, turns)
}

// transact lets several producers commit one transaction after the other. It returns their speed in MB/s, and
// how long each transaction took. The time to get a producer id is not measured.
func (c *contest) transact(ctx context.Context, seeds []string) (float64, []time.Duration, error) {
	var clients []*kgo.Client
	for i := range transactionProducers {
		client, err := kgo.NewClient(kgo.SeedBrokers(seeds...), kgo.DefaultProduceTopic(topic), kgo.TransactionalID(fmt.Sprint("rival-", i)),
			kgo.RecordPartitioner(kgo.RoundRobinPartitioner()), // so that each transaction has all partitions
			kgo.MetadataMinAge(retryAfter), kgo.RetryBackoffFn(func(int) time.Duration { return retryAfter }),
			kgo.RequestRetries(int(patience/retryAfter)), kgo.RetryTimeout(patience),
			kgo.ProducerBatchCompression(kgo.NoCompression()), kgo.UnknownTopicRetries(-1))
		if err != nil {
			return 0, nil, err
		}
		defer client.Close()
		if _, _, err := client.ProducerID(ctx); err != nil {
			return 0, nil, err
		}
		clients = append(clients, client)
	}
	each := max(1, c.records/transactionRecords/transactionProducers)
	times, errs := make([][]time.Duration, len(clients)), make([]error, len(clients))
	var running sync.WaitGroup
	started := time.Now()
	for i, client := range clients {
		running.Go(func() {
			for len(times[i]) < each && errs[i] == nil {
				began := time.Now()
				errs[i] = c.commitOne(ctx, client)
				times[i] = append(times[i], time.Since(began))
			}
		})
	}
	running.Wait()
	return speed(each*len(clients)*transactionRecords, started), slices.Concat(times...), errors.Join(errs...)
}

// commitOne writes and commits one transaction.
func (c *contest) commitOne(ctx context.Context, client *kgo.Client) error {
	if err := client.BeginTransaction(); err != nil {
		return err
	}
	records := make([]*kgo.Record, transactionRecords)
	for i := range records {
		records[i] = &kgo.Record{Value: c.value}
	}
	if err := client.ProduceSync(ctx, records...).FirstErr(); err != nil {
		return err
	}
	return client.EndTransaction(ctx, kgo.TryCommit)
}

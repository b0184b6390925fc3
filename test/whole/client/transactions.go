package main

import (
	"context"
	"math/rand/v2"
	"slices"
	"sync"
	"time"

	"github.com/IBM/sarama"
	"github.com/lockstep-log/lockstep/checker"
	"github.com/lockstep-log/lockstep/simtest/expect"
	"github.com/twmb/franz-go/pkg/kgo"
)

const transactionTimeout = 5 * time.Second

var (
	franzTransacts  = expect.Sometimes("franz-go commits a transaction")
	saramaTransacts = expect.Sometimes("sarama commits a transaction")
	aborted         = expect.Sometimes("a transaction with acknowledged records is aborted")
	copied          = expect.Sometimes("records are copied in a transaction during the faults")

	readCommitted = kgo.FetchIsolationLevel(kgo.ReadCommitted())
)

// transaction has the values of a transaction, and the outcome of its commit: Failed if it was not attempted.
type transaction struct {
	values  []string
	outcome checker.Outcome
}

// transactor is the transactional producer of a library.
type transactor struct {
	begin     func() error
	send      func(partition int32, value []byte) (offset int64, err error)
	end       func(commit bool) error
	close     func()
	committed func(bool)
}

// transact commits and aborts transactions in a topic of its own, while a consumer reads the committed ones. After an error, a new
// producer takes over the transactional id.
func transact() {
	t := newTopic("ledger")
	t.transactional = true
	var early [partitions][]string
	var reader sync.WaitGroup
	reader.Go(func() { early = oneOf(readCommittedWithFranz, readCommittedWithSarama)(t) })
	var all []transaction
	for faults.Err() == nil {
		p := oneOf(franzTransactor, saramaTransactor)(t)
		for ok := true; ok && pause(); {
			var x transaction
			x, ok = p.run(t)
			all = append(all, x)
		}
		p.close()
	}
	t.seal()
	reader.Wait()
	final := readCommittedWithFranz(t)
	for p := range final {
		expect.Always(slices.Equal(early[p], final[p]), "all readers of committed records get the same ones", early[p], final[p])
	}
	visible := slices.Concat(final[:]...)
	for _, x := range all {
		missing := slices.DeleteFunc(slices.Clone(x.values), func(v string) bool { return slices.Contains(visible, v) })
		expect.Always(x.outcome != checker.OK || len(missing) == 0, "a committed transaction is visible", x.values, "lacks", missing)
		expect.Always(x.outcome != checker.Failed || len(missing) == len(x.values), "an aborted transaction is invisible", x.values, "lacks only", missing)
		expect.Always(len(missing) == 0 || len(missing) == len(x.values), "a transaction is atomic", x.values, "lacks", missing)
	}
	t.judge()
}

// run makes one transaction, and reports whether the producer can go on.
func (p transactor) run(t *topic) (x transaction, ok bool) {
	x.outcome = checker.Failed
	if failed("begin a transaction", p.begin()) {
		return x, false
	}
	id := int(next())
	for range 1 + rand.N(3) {
		op, value := t.beginProduce(id, randomPartition(), true)
		x.values = append(x.values, string(value))
		offset, err := p.send(op.Partition, value)
		if end(op, offset, err); err != nil {
			return x, false
		}
	}
	pause()
	commit := !chance(4)
	ok = !failed("end a transaction", p.end(commit))
	p.committed(commit && ok)
	aborted(!commit && ok)
	if commit {
		x.outcome = map[bool]checker.Outcome{true: checker.OK, false: checker.Unknown}[ok]
	}
	return x, ok
}

func franzTransactor(t *topic) transactor {
	ctx, client := context.Background(), newFranz(kgo.TransactionalID(t.name), kgo.TransactionTimeout(transactionTimeout))
	return transactor{
		begin: client.BeginTransaction, close: client.Close, committed: franzTransacts,
		send: func(partition int32, value []byte) (int64, error) {
			r := &kgo.Record{Topic: t.name, Partition: partition, Value: value}
			err := client.ProduceSync(ctx, r).FirstErr()
			return r.Offset, err
		},
		end: func(commit bool) error { return client.EndTransaction(ctx, kgo.TransactionEndTry(commit)) },
	}
}

func saramaTransactor(t *topic) transactor {
	client := newSarama(func(c *sarama.Config) {
		c.Producer.Idempotent, c.Producer.RequiredAcks, c.Net.MaxOpenRequests = true, sarama.WaitForAll, 1
		c.Producer.Transaction.ID, c.Producer.Transaction.Timeout = t.name, transactionTimeout
	})
	var producer sarama.SyncProducer
	insist("start a transactional producer", func(context.Context) (err error) {
		producer, err = sarama.NewSyncProducerFromClient(client)
		return err
	})
	return transactor{
		begin: producer.BeginTxn, committed: saramaTransacts,
		close: func() { release(producer); release(client) },
		send: func(partition int32, value []byte) (int64, error) {
			_, offset, err := producer.SendMessage(&sarama.ProducerMessage{Topic: t.name, Partition: partition, Value: sarama.ByteEncoder(value)})
			return offset, err
		},
		end: func(commit bool) error {
			if commit {
				return producer.CommitTxn()
			}
			return producer.AbortTxn()
		},
	}
}

// readCommittedWithFranz returns the committed values of each partition, up to its seal.
func readCommittedWithFranz(t *topic) [partitions][]string {
	return valuesOf(t.read(sealKey, readCommitted))
}

func valuesOf(records [partitions][]*kgo.Record) (values [partitions][]string) {
	for _, r := range slices.Concat(records[:]...) {
		values[r.Partition] = append(values[r.Partition], string(r.Value))
	}
	return values
}

// readCommittedWithSarama is like readCommittedWithFranz.
func readCommittedWithSarama(t *topic) (values [partitions][]string) {
	client := newSarama(func(c *sarama.Config) { c.Consumer.IsolationLevel = sarama.ReadCommitted })
	defer release(client)
	consumer := must(sarama.NewConsumerFromClient(client))
	var readers sync.WaitGroup
	for p := range int32(partitions) {
		readers.Go(func() {
			var reader sarama.PartitionConsumer
			insist("read with sarama", func(context.Context) (err error) {
				if reader, err = consumer.ConsumePartition(t.name, p, sarama.OffsetOldest); err != nil {
					_ = client.RefreshMetadata(t.name) // if this fails, so does the next attempt
				}
				return err
			})
			defer release(reader)
			for m := range reader.Messages() {
				if values[p] = append(values[p], string(m.Value)); string(m.Key) == sealKey {
					return
				}
			}
		})
	}
	readers.Wait()
	return values
}

// copyExactlyOnce copies a topic with transactions that include the offsets of a consumer group.
func copyExactlyOnce(from *topic) {
	to := newTopic("copies")
	ctx, cancel := context.WithCancel(context.Background())
	var copier sync.WaitGroup
	copier.Go(func() {
		for ; ctx.Err() == nil; pause() {
			failed("copy", copySession(ctx, from, to))
		}
	})
	copies := readCommittedWithFranz(to)
	cancel()
	copier.Wait()
	for p, originals := range valuesOf(from.read(sealKey)) {
		expect.Always(slices.Equal(originals, copies[p]), "each record is copied exactly once", originals, copies[p])
	}
}

// copySession copies until there is an error, or ctx ends.
func copySession(ctx context.Context, from, to *topic) error {
	session := must(kgo.NewGroupTransactSession(franzOptions(
		kgo.ConsumeTopics(from.name), kgo.ConsumerGroup(to.name), kgo.InstanceID(to.name), kgo.SessionTimeout(sessionTimeout),
		kgo.TransactionalID(to.name), kgo.TransactionTimeout(transactionTimeout),
	)...))
	defer session.Close()
	for ctx.Err() == nil {
		var copies []*kgo.Record
		for _, r := range poll(ctx, session.Client()) {
			copies = append(copies, &kgo.Record{Topic: to.name, Partition: r.Partition, Key: r.Key, Value: r.Value})
		}
		if len(copies) == 0 {
			continue
		}
		if err := session.Begin(); err != nil {
			return err
		}
		if err := session.ProduceSync(ctx, copies...).FirstErr(); err != nil {
			return err
		}
		committed, err := session.End(ctx, kgo.TransactionEndTry(!chance(5)))
		if err != nil {
			return err
		}
		copied(committed && faults.Err() == nil)
		pause()
	}
	return nil
}

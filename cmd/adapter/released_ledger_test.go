package main

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lockstep-log/lockstep/adapter/livetest"
)

const (
	ledgerTopic = "ledger"
	// ledgerID is the transactional id that writes to ledgerTopic, and the group whose offsets it commits.
	ledgerID = "bookkeeper"
)

// ledger writes transactions to a topic, and knows which of them were committed. Between two calls of
// work, one transaction is open.
type ledger struct {
	*kafkaUse
	written   int
	committed []string
	open      string // the record of the open transaction
	producer  int64  // with epoch, the producer of the open transaction
	epoch     int16
}

// startLedger creates the topic, and writes the first transactions.
func (k *kafkaUse) startLedger() *ledger {
	k.t.Helper()
	configs := map[string]*string{"segment.bytes": new(fmt.Sprint(smallSegment))}
	if _, err := k.admin().CreateTopic(k.t.Context(), 1, 3, configs, ledgerTopic); err != nil {
		k.t.Fatal(err)
	}
	l := &ledger{kafkaUse: k}
	l.write()
	return l
}

// work commits the open transaction, checks all that is stored, and writes more transactions.
func (l *ledger) work() {
	l.t.Helper()
	l.awaitKafka()
	l.check()
	c := l.client()
	end := kmsg.NewPtrEndTxnRequest()
	end.TransactionalID, end.ProducerID, end.ProducerEpoch, end.Commit = ledgerID, l.producer, l.epoch, true
	l.repeat("the commit of the open transaction", func() error {
		answer, err := end.RequestWith(l.t.Context(), c)
		if err != nil {
			return err
		}
		return kerr.ErrorForCode(answer.ErrorCode)
	})
	l.committed = append(l.committed, l.open)
	l.check()
	l.write()
	l.check()
}

func (l *ledger) repeat(what string, try func() error) {
	l.t.Helper()
	var err error
	if !livetest.Eventually(func() bool { err = try(); return err == nil }) {
		l.t.Fatalf("%s: %v", what, err)
	}
}

// write commits and aborts transactions in turn, and leaves the last one open. They fill several segments
// and cause checkpoints, so that indexes and checkpoints have their formats for transactions.
func (l *ledger) write() {
	l.t.Helper()
	ctx, cancel := context.WithTimeout(l.t.Context(), 2*time.Minute)
	defer cancel()
	p := l.client(kgo.TransactionalID(ledgerID), kgo.TransactionTimeout(10*time.Minute), kgo.UnknownTopicRetries(-1), kgo.ProducerBatchCompression(kgo.NoCompression()))
	const transactions = 21
	for i := range transactions {
		l.written++
		l.open = fmt.Sprint("entry ", l.written)
		err := p.BeginTransaction()
		if err == nil {
			err = p.ProduceSync(ctx, &kgo.Record{Topic: ledgerTopic, Key: []byte(l.open), Value: []byte(strings.Repeat("x", 8<<10))}).FirstErr()
		}
		if err == nil {
			l.producer, l.epoch, err = p.ProducerID(ctx)
		}
		if err == nil {
			l.addOffset(p)
		}
		if commit := i%2 == 1; err == nil && i < transactions-1 {
			err = p.EndTransaction(ctx, kgo.TransactionEndTry(commit))
			if commit {
				l.committed = append(l.committed, l.open)
			}
		}
		if err != nil {
			l.t.Fatalf("the transaction of %s: %v", l.open, err)
		}
	}
}

// addOffset adds an offset to the open transaction. Its metadata names the record.
func (l *ledger) addOffset(p *kgo.Client) {
	l.t.Helper()
	add := kmsg.NewPtrAddOffsetsToTxnRequest()
	add.TransactionalID, add.ProducerID, add.ProducerEpoch, add.Group = ledgerID, l.producer, l.epoch, ledgerID
	partition := kmsg.NewTxnOffsetCommitRequestTopicPartition()
	partition.Offset, partition.Metadata = int64(l.written), new(l.open)
	topic := kmsg.NewTxnOffsetCommitRequestTopic()
	topic.Topic, topic.Partitions = ledgerTopic, append(topic.Partitions, partition)
	commit := kmsg.NewPtrTxnOffsetCommitRequest()
	commit.TransactionalID, commit.ProducerID, commit.ProducerEpoch, commit.Group = ledgerID, l.producer, l.epoch, ledgerID
	commit.Topics = append(commit.Topics, topic)
	l.repeat("the offset of "+l.open, func() error {
		added, err := add.RequestWith(l.t.Context(), p)
		if err != nil {
			return err
		}
		if err := kerr.ErrorForCode(added.ErrorCode); err != nil {
			return err
		}
		answer, err := commit.RequestWith(l.t.Context(), p)
		if err != nil {
			return err
		}
		return kerr.ErrorForCode(answer.Topics[0].Partitions[0].ErrorCode)
	})
}

// check compares the committed records and the offset of the group with what was committed.
func (l *ledger) check() {
	l.t.Helper()
	ctx, cancel := context.WithTimeout(l.t.Context(), time.Minute)
	defer cancel()
	c := l.client(kgo.ConsumeTopics(ledgerTopic), kgo.ConsumeResetOffset(kgo.NewOffset().AtStart()), kgo.FetchIsolationLevel(kgo.ReadCommitted()))
	defer c.Close()
	var read []string
	last := l.committed[len(l.committed)-1]
	for !slices.Contains(read, last) && ctx.Err() == nil {
		c.PollFetches(ctx).EachRecord(func(r *kgo.Record) { read = append(read, string(r.Key)) })
	}
	if !slices.Equal(read, l.committed) {
		l.t.Errorf("a reader of committed records gets %q, want %q", read, l.committed)
	}
	a := l.admin()
	l.repeat("the offset of the group", func() error {
		offsets, err := a.FetchOffsets(l.t.Context(), ledgerID)
		if o, _ := offsets.Lookup(ledgerTopic, 0); err == nil && o.Metadata != last {
			return fmt.Errorf("it is %+v, want that of %s", o, last)
		}
		return err
	})
}

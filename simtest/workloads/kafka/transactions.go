package main

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"sync"
	"time"

	"github.com/lockstep-log/lockstep/simtest/expect"
	"github.com/twmb/franz-go/pkg/kgo"
)

const transactionTimeout = 5 * time.Second

// outcome is what a producer knows about the end of its transaction.
type outcome int

const (
	aborted   outcome = iota // no commit was requested, or only after the producer was fenced
	unknown                  // a commit was requested, and has returned an error
	committed                // the commit was acknowledged
)

type transaction struct {
	items   []string
	outcome outcome
}

// transactor is a series of producers with the same transactional id. Each one fences those before it.
type transactor struct {
	topic           *topic
	id              string
	client          *kgo.Client
	commits, aborts func(bool)
	history         []transaction
}

// testTransactions tests the topic whose producers use transactions.
func testTransactions() {
	commits := expect.Sometimes("a transaction is committed during the faults")
	aborts := expect.Sometimes("a transaction with acknowledged records is aborted")
	t := newTopic("transactions", true)
	var reader sync.WaitGroup
	reader.Go(t.watch)

	transactors := make([]*transactor, config.workers)
	for i := range transactors {
		transactors[i] = &transactor{topic: t, id: fmt.Sprint(host, "-producer-", i), commits: commits, aborts: aborts}
		transactors[i].client = transactors[i].newClient()
	}
	load.Workers(len(transactors), func(i int) { transactors[i].step() })
	for _, p := range transactors {
		p.client.Close() // the brokers must abort what is still open
	}

	reader.Wait()
	if stored := t.judge(); stored != nil {
		for _, p := range transactors {
			p.judge(stored)
		}
	}
}

func (p *transactor) newClient() *kgo.Client {
	return newClient(kgo.TransactionalID(p.id), kgo.TransactionTimeout(transactionTimeout))
}

// step makes one transaction. If that leaves the producer in doubt, a new one takes over.
func (p *transactor) step() {
	err := load.Repeat(p.start)
	if err == nil {
		err = p.client.BeginTransaction()
	}
	if err == nil {
		err = p.transact()
	}
	if failed(p.id, err) {
		p.replace(p.newClient())
		return
	}
	// The start of a successor must not change how the last transaction has ended.
	load.FollowUp(func() {
		p.replace(p.newClient())
		failed(p.id, load.Try(p.start))
	})
}

// start gets a producer id, unless the client has one. BeginTransaction would do that without a timeout.
func (p *transactor) start(ctx context.Context) error {
	_, _, err := p.client.ProducerID(ctx)
	return err
}

func (p *transactor) replace(successor *kgo.Client) {
	p.client.Close()
	p.client = successor
}

// transact sends the records of a transaction that has begun, and ends it.
func (p *transactor) transact() error {
	records, adds := p.topic.newRecords(newName())
	var x transaction
	for _, r := range records {
		x.items = append(x.items, itemOf(r))
	}
	var sent error
	fenced := false
	if expect.OneIn(8) {
		successor := p.newClient()
		defer p.replace(successor)
		fenced, sent = p.sendAndFence(records, successor)
	} else {
		sent = p.send(records)
	}
	commit := !failed(fmt.Sprint(p.id, " sends ", x.items), sent) && !expect.OneIn(4)
	err := p.end(commit)
	switch {
	case commit && fenced:
		expect.Always(err != nil, "a fenced producer cannot commit", p.id, "has committed", x.items, "after its successor had started")
	case commit && err == nil:
		x.outcome = committed
	case commit:
		x.outcome = unknown
	}
	for _, r := range records {
		switch x.outcome {
		case committed:
			adds[r].OK()
			p.topic.note(r, true)
		case unknown:
			adds[r].Unknown()
		case aborted:
			adds[r].Failed()
		}
	}
	p.history = append(p.history, x)
	p.commits(x.outcome == committed && duringFaults())
	p.aborts(x.outcome == aborted && sent == nil && err == nil)
	if fenced {
		return nil // errors are expected, and the successor goes on
	}
	return err
}

// sendAndFence starts a successor after some or all of the records, and lets the old producer send the rest. It reports
// whether that one is certainly fenced.
func (p *transactor) sendAndFence(records []*kgo.Record, successor *kgo.Client) (fenced bool, err error) {
	early := 1 + rand.N(len(records))
	if err := p.send(records[:early]); err != nil {
		return false, err
	}
	fenced = !failed("fence "+p.id, load.Try(func(ctx context.Context) error {
		_, _, err := successor.ProducerID(ctx)
		return err
	}))
	if early < len(records) {
		err = p.send(records[early:])
	}
	return fenced, err
}

// send produces records in one or two rounds. It pauses after each, so that most faults meet an open transaction.
func (p *transactor) send(records []*kgo.Record) error {
	for round := range slices.Chunk(records, expect.OneOf(len(records), (len(records)+1)/2)) {
		err := load.Try(func(ctx context.Context) error { return produce(ctx, p.client, round, func(*kgo.Record, error) {}) })
		if err != nil {
			return err
		}
		load.Stall()
		load.Pause()
	}
	return nil
}

// end commits or aborts the transaction.
func (p *transactor) end(commit bool) error {
	if !commit {
		if err := load.Try(p.client.AbortBufferedRecords); err != nil {
			return fmt.Errorf("wait for records in flight: %w", err)
		}
	}
	var answer error
	_ = load.Repeat(func(ctx context.Context) error { // answer has its error
		// A request may be repeated only if its context has ended. After other errors, the client has forgotten the
		// transaction, and would report success.
		answer = p.client.EndTransaction(ctx, kgo.TransactionEndTry(commit))
		if errors.Is(answer, context.Canceled) || errors.Is(answer, context.DeadlineExceeded) {
			return answer
		}
		return nil
	})
	if answer != nil {
		return fmt.Errorf("end the transaction with commit=%t: %w", commit, answer)
	}
	return nil
}

// judge compares what the producers were told with the items that readers of committed records get.
func (p *transactor) judge(stored map[string]bool) {
	for _, x := range p.history {
		var present []string
		for _, item := range x.items {
			if stored[item] {
				present = append(present, item)
			}
		}
		whole, absent := len(present) == len(x.items), len(present) == 0
		details := fmt.Sprint(p.id, " has sent ", x.items, ", and readers get ", present)
		expect.Always(whole || absent, "a transaction is whole or absent", details)
		expect.Always(x.outcome != committed || !absent, "a committed transaction is visible", details)
		expect.Always(x.outcome != aborted || absent, "an aborted transaction is invisible", details)
	}
}

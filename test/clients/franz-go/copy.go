package main

import (
	"bufio"
	"context"
	"errors"
	"log"
	"os"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
)

// copyTopic copies the records of a topic exactly once. Each transaction has the copies of one poll, and
// the group's offsets behind the originals.
func copyTopic(servers []string, from, to, member string) {
	var stall atomic.Bool
	go func() { stall.Store(bufio.NewScanner(os.Stdin).Scan()) }()
	for {
		// The library gives up if its search for a coordinator meets a closed port, and the next attempt fails too. That
		// one may go to a node that still starts, or use a connection that an earlier kill has ended.
		// Any other error ends the program, and fails the test.
		err := copyInSession(servers, from, to, member, &stall)
		if !errors.Is(err, syscall.ECONNREFUSED) {
			log.Fatal(err)
		}
		log.Print("starting a new session: ", err)
		time.Sleep(100 * time.Millisecond) //nolint:forbidigo // a pause between attempts, not a wait for a condition
	}
}

// copyInSession copies records until the session cannot be used any more, and returns the reason.
func copyInSession(servers []string, from, to, member string, stall *atomic.Bool) error {
	session, err := kgo.NewGroupTransactSession(
		kgo.SeedBrokers(servers...),
		kgo.ConsumeTopics(from),
		kgo.ConsumerGroup(to),
		kgo.InstanceID(member), // the next process with this name gets the partitions at once
		kgo.FetchIsolationLevel(kgo.ReadCommitted()),
		kgo.TransactionalID(member),
		kgo.DefaultProduceTopic(to),
		kgo.AlwaysRetryEOF(),
	)
	if err != nil {
		return err
	}
	defer session.Close()
	ctx := context.Background()
	// This ends what an earlier process with this name has left open. Otherwise its offsets would hold up
	// the first poll until the transaction times out.
	if _, _, err := session.Client().ProducerID(ctx); err != nil {
		return err
	}
	for {
		fetches := session.PollFetches(ctx)
		fetches.EachError(func(_ string, _ int32, err error) { log.Print(err) })
		var copies []*kgo.Record
		fetches.EachRecord(func(r *kgo.Record) { copies = append(copies, kgo.KeySliceRecord(r.Key, r.Value)) })
		if len(copies) == 0 {
			continue
		}
		if err := session.Begin(); err != nil {
			return err
		}
		failed := session.ProduceSync(ctx, copies...).FirstErr()
		if failed != nil {
			log.Print(failed)
		} else if stall.Load() {
			printLine(map[string]any{"event": "stalled", "value": string(copies[0].Key) + " " + string(copies[0].Value)})
			select {}
		}
		// After an abort, the session goes back to the committed offsets.
		if _, err := session.End(ctx, failed == nil); err != nil {
			return err
		}
	}
}

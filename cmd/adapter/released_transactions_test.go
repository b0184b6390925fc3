package main

import (
	"context"
	"os/exec"
	"slices"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
)

// transferTopic has the records of transactions.
const transferTopic = "transfers"

// transactionsWork commits a transaction, aborts one and commits another, and reads what was committed.
func (k *kafkaUse) transactionsWork() {
	k.t.Helper()
	ctx, cancel := context.WithTimeout(k.t.Context(), time.Minute)
	defer cancel()
	if _, err := k.admin().CreateTopic(ctx, 1, 3, nil, transferTopic); err != nil {
		k.t.Fatal(err)
	}
	p := k.client(kgo.TransactionalID("early"), kgo.UnknownTopicRetries(-1))
	for _, value := range []string{"first", "aborted", "last"} {
		err := p.BeginTransaction()
		if err == nil {
			err = p.ProduceSync(ctx, &kgo.Record{Topic: transferTopic, Value: []byte(value)}).FirstErr()
		}
		if err == nil {
			err = p.EndTransaction(ctx, value != "aborted")
		}
		if err != nil {
			k.t.Fatalf("the transaction %q after the upgrade: %v", value, err)
		}
	}
	c := k.client(kgo.ConsumeTopics(transferTopic), kgo.ConsumeResetOffset(kgo.NewOffset().AtStart()), kgo.FetchIsolationLevel(kgo.ReadCommitted()))
	defer c.Close()
	var read []string
	for !slices.Contains(read, "last") && ctx.Err() == nil {
		c.PollFetches(ctx).EachRecord(func(r *kgo.Record) { read = append(read, string(r.Value)) })
	}
	if !slices.Equal(read, []string{"first", "last"}) {
		k.t.Errorf("a reader of committed records gets %q", read)
	}
}

// releasedToolsWork runs commands of the release against a cluster that has had transactions.
func (k *kafkaUse) releasedToolsWork(binary string) {
	k.t.Helper()
	for _, one := range []struct{ line, want string }{
		{"status", transferTopic},
		{"topic list", transferTopic},
		{"topic describe " + transferTopic, transferTopic},
		{"topic create afterwards --replicas 3", ""},
		{"user list", "bob"},
		{"consume " + transferTopic + " --from-beginning --to-end", "first\naborted\nlast\n"},
	} {
		out, err := exec.Command(binary, append(strings.Fields(one.line), "--server", k.nodes[0].Config.Listen)...).CombinedOutput()
		if err != nil || !strings.Contains(string(out), one.want) {
			k.t.Errorf("the released command %s: %v: %q, want %q", one.line, err, out, one.want)
		}
	}
}

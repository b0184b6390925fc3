package main

import (
	"context"
	"fmt"
	"os/exec"
	"slices"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lockstep-log/lockstep/adapter/livetest"
	"github.com/lockstep-log/lockstep/engine/wal"
)

// transferTopic has the records of transactions.
const transferTopic = "transfers"

// transactionsAreRefused checks that no node names a coordinator of transactions. A client may ask for a producer
// id nevertheless, and no node may give it one.
func (k *kafkaUse) transactionsAreRefused() {
	k.t.Helper()
	k.awaitKafka()
	c := k.client()
	for _, n := range k.nodes {
		node := c.Broker(int(n.Config.Node))
		find := kmsg.NewPtrFindCoordinatorRequest()
		find.CoordinatorType, find.CoordinatorKeys = 1, []string{"early"}
		if answer, err := find.RequestWith(k.t.Context(), node); err != nil || answer.Coordinators[0].ErrorCode == 0 {
			k.t.Errorf("node %d is asked for a coordinator of transactions before the upgrade: %+v, %v", n.Config.Node, answer, err)
		}
		for i := range 12 { // enough for each node to coordinate one of them
			r := kmsg.NewPtrInitProducerIDRequest()
			r.TransactionalID, r.TransactionTimeoutMillis = new(fmt.Sprint("early-", i)), 60_000
			if answer, err := r.RequestWith(k.t.Context(), node); err != nil || answer.ErrorCode == 0 {
				k.t.Errorf("node %d is asked for a transactional producer before the upgrade: %+v, %v", n.Config.Node, answer, err)
			}
		}
	}
}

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

// markerValue is the line that a release without transactions prints for a marker.
const markerValue = "\x00\x00\x00\x00\x00\x00\n"

// releasedToolsWork runs commands of the release against a cluster that has had transactions. The release
// prints `marker` for each marker.
func (k *kafkaUse) releasedToolsWork(binary, marker string) {
	k.t.Helper()
	for _, one := range []struct{ line, want string }{
		{"status", transferTopic},
		{"topic list", transferTopic},
		{"topic describe " + transferTopic, transferTopic},
		{"topic create afterwards --replicas 3", ""},
		{"user list", "bob"},
		{"consume " + transferTopic + " --from-beginning --to-end", strings.ReplaceAll("first|aborted|last|", "|", "\n"+marker)},
	} {
		out, err := exec.Command(binary, append(strings.Fields(one.line), "--server", k.nodes[0].Config.Listen)...).CombinedOutput()
		if err != nil || !strings.Contains(string(out), one.want) {
			k.t.Errorf("the released command %s: %v: %q, want %q", one.line, err, out, one.want)
		}
	}
}

// releaseCannotReturn starts the second release on the data of a node that has had transactions. It has to refuse the
// metadata and the log of the topic, and must not damage them.
func (k *kafkaUse) releaseCannotReturn(binary string) {
	k.t.Helper()
	n := k.nodes[0]
	stop(k.t, n)
	n.Kill()
	n.Program = binary
	startAgain(k.t, n)
	for _, want := range []string{"metadata: written by a version this program does not know", fmt.Sprintf("checkpoint record: format %d", wal.TransactionalFileVersion)} {
		if !livetest.Eventually(func() bool { return strings.Contains(k.nodes.Output(), want) }) {
			k.t.Fatalf("the release does not say %q:\n%s", want, k.nodes.Output())
		}
	}
	k.restart(n, "")
	k.work()
}

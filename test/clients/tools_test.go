package clients_test

import (
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/lockstep-log/lockstep/adapter/livetest"
)

// TestToolForTransactions runs each command of kafka-transactions.sh. Two transactions are open, and hold up
// a reader until the tool has ended both.
func TestToolForTransactions(t *testing.T) {
	const topic = "demo"
	java := chosen(t, "java")[0]
	c := startCluster(t)
	c.adapter("topic", "create", topic, "--partitions", "1", "--timeout", "2m")
	// tool runs a command. Its output, with single spaces between the words, must match `want`.
	tool := func(line, want string) {
		t.Helper()
		main := []string{"org.apache.kafka.tools.TransactionsCommand", "--bootstrap-server", c.servers()}
		out := execute(t, slices.Concat(java.run[:len(java.run)-1], main, strings.Fields(line))...)
		if !regexp.MustCompile(want).MatchString(strings.Join(strings.Fields(out), " ")) {
			t.Errorf("the output of %s does not match %s:\n%s", line, want, out)
		}
	}
	_, first := c.openTransaction("first", topic)
	producer, second := c.openTransaction("second", topic)
	if err := c.client().ProduceSync(t.Context(), &kgo.Record{Topic: topic, Key: []byte("plain")}).FirstErr(); err != nil {
		t.Fatal(err)
	}
	reader := c.output(topic, kgo.ReadCommitted())

	tool("list", fmt.Sprintf(`first [123] %d Ongoing`, first.ProducerID))
	tool("describe --transactional-id second", fmt.Sprintf(`[123] second %d %d Ongoing 900000 \d+ \d+ demo-0$`, second.ProducerID, second.ProducerEpoch))
	tool("describe-producers --topic demo --partition 0", fmt.Sprintf(` %d %d -1 0 \d+ 1( |$)`, second.ProducerID, second.ProducerEpoch))
	// Both are old enough to be suspected, but their coordinators know them. So the table has only its heading.
	tool("find-hanging --topic demo --max-transaction-timeout 0", `Duration\(min\)$`)
	if got := reader.read(); len(got) > 0 {
		t.Errorf("records were read behind an open transaction: %v", got)
	}

	tool("abort --topic demo --partition 0 --start-offset 0", "")
	tool("forceTerminateTransaction --transactionalId second", "")
	if !livetest.Eventually(func() bool { return reader.reached(0, 5) }) { // three records and two markers
		t.Error("the transactions still hold up the reader")
	}
	if whole, err := compare(reader.read(), keyed{"plain": {""}}); !whole {
		t.Errorf("the reader has %v: %v", reader.read(), err)
	}
	if err := producer.EndTransaction(t.Context(), kgo.TryCommit); !errors.Is(err, kerr.ProducerFenced) {
		t.Errorf("the commit of a terminated transaction: %v", err)
	}
}

// openTransaction begins a transaction with one record, whose key is the transactional id.
func (c *cluster) openTransaction(id, topic string) (*kgo.Client, *kgo.Record) {
	c.t.Helper()
	producer, r := c.client(kgo.TransactionalID(id), kgo.TransactionTimeout(15*time.Minute)), &kgo.Record{Topic: topic, Key: []byte(id)}
	if err := producer.BeginTransaction(); err != nil {
		c.t.Fatal(err)
	}
	if err := producer.ProduceSync(c.t.Context(), r).FirstErr(); err != nil {
		c.t.Fatal(err)
	}
	return producer, r
}

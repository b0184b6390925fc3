package adapter_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/lockstep-log/lockstep/adapter"
	"github.com/lockstep-log/lockstep/adapter/livetest"
	"github.com/lockstep-log/lockstep/internal/shorttest"
)

// TestOperatorsSeeAHangingTransaction deletes the coordinator of an open transaction, and then aborts it as the manual says.
func TestOperatorsSeeAHangingTransaction(t *testing.T) {
	shorttest.Skip(t)
	t.Parallel()
	const timeout = 3 * time.Second
	all := managed(t, 1)
	all[0].Admin, all[0].Tuning.MaxTransactionTimeout = livetest.Address(t), adapter.Duration(timeout)
	seeds := kafkaAddresses(t, all)
	formatAll(t, all)
	start(t, all)
	activeNodes(t, admin(t, all[0]), 1)
	ctx, a := t.Context(), kadm.NewClient(kafkaClient(t, seeds))
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	_, err := a.CreateTopic(ctx, 1, 1, nil, "orders")
	must(err)
	must(kafkaClient(t, seeds, kgo.DefaultProduceTopic("orders")).ProduceSync(ctx, kgo.StringRecord("plain")).FirstErr())
	c := kafkaClient(t, seeds, kgo.DefaultProduceTopic("orders"), kgo.TransactionalID("x"), kgo.TransactionTimeout(timeout))
	must(c.BeginTransaction())
	must(c.ProduceSync(ctx, kgo.StringRecord("open")).FirstErr())
	id, epoch, err := c.ProducerID(ctx)
	must(err)
	shows := func(page string, want ...string) {
		t.Helper()
		for _, text := range want {
			var body string
			if !livetest.Eventually(func() bool { _, body = get(t, "http://"+all[0].Admin+page); return strings.Contains(body, text) }) {
				t.Fatalf("%s lacks %q:\n%s", page, text, body)
			}
		}
	}
	const orders = `{partition="0",topic="orders"} `
	shows("/metrics", "\nlockstep_transactional_ids_needed 1\n")
	_, err = a.DeleteTopic(ctx, "__consumer_offsets")
	must(err)
	shows("/overview", fmt.Sprintf("a transaction hangs in orders/0 (producer %d, from offset 1, open for ", id))
	shows("/status", `"hanging"`)
	shows("/metrics", "\nlockstep_partition_last_stable_offset"+orders+"1\n", "\nlockstep_transaction_max_timeout_seconds 3\n",
		"\nlockstep_partition_producers"+orders+"2\n", "\nlockstep_partition_producers_limit"+orders+"262144\n",
		"\nlockstep_partition_producers_forgotten_early_total"+orders+"0\n", "\nlockstep_transactional_ids_limit 65536\n")
	_, body := get(t, "http://"+all[0].Admin+"/metrics")
	_, rest, _ := strings.Cut(body, "\nlockstep_partition_oldest_transaction_seconds"+orders)
	var seconds float64
	if _, err := fmt.Sscan(rest, &seconds); err != nil || seconds <= timeout.Seconds() {
		t.Errorf("the transaction is %v s old: %v", seconds, err)
	}

	var open kadm.TopicsSet
	open.Add("orders", 0)
	_, err = a.WriteTxnMarkers(ctx, kadm.TxnMarkers{ProducerID: id, ProducerEpoch: epoch, Topics: open})
	must(err)
	shows("/metrics", "\nlockstep_partition_last_stable_offset"+orders+"3\n", "\nlockstep_partition_oldest_transaction_seconds"+orders+"0\n")
	if !livetest.Eventually(func() bool {
		_, body = get(t, "http://"+all[0].Admin+"/overview")
		return !strings.Contains(body, "hangs")
	}) {
		t.Errorf("after the abort, the console says %s", body)
	}
}

package main

import (
	"fmt"
	"path/filepath"
	"strconv"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/lockstep-log/lockstep/adapter/livetest"
)

// TestAConsumerPassesTheMarkersOfTransactions checks that a consumer neither prints a marker nor waits at
// one, also if it is all that an answer has, and that "sim check" accepts the consumer's history.
func TestAConsumerPassesTheMarkersOfTransactions(t *testing.T) {
	t.Parallel()
	port := livetest.Port(t, 3)
	server := fmt.Sprint("127.0.0.1:", port)
	startDev(t, server, "dev", "--dir", filepath.Join(t.TempDir(), "cluster"), "--nodes", "1", "--port", strconv.Itoa(port), "--kafka-port", strconv.Itoa(port+2))
	consume := func(flags ...string) *runningCommand {
		return begin(t, nil, append([]string{"consume", "demo", "--partition", "0", "--from-beginning", "--offsets", "--server", server}, flags...)...)
	}
	producer, err := kgo.NewClient(kgo.SeedBrokers(fmt.Sprint("127.0.0.1:", port+2)), kgo.TransactionalID("id"), kgo.RecordPartitioner(kgo.ManualPartitioner()))
	if err != nil {
		t.Fatal(err)
	}
	defer producer.Close()

	histories := []string{filepath.Join(t.TempDir(), "following.jsonl"), filepath.Join(t.TempDir(), "to-end.jsonl")}
	following := consume("--uncommitted", "--history", histories[0])
	for _, value := range []string{"committed", "aborted", "last"} {
		if err := producer.BeginTransaction(); err != nil {
			t.Fatal(err)
		}
		if err := producer.ProduceSync(t.Context(), &kgo.Record{Topic: "demo", Value: []byte(value)}).FirstErr(); err != nil {
			t.Fatal(err)
		}
		following.out.await(t, value) // so the next answer begins with the marker
		if err := producer.EndTransaction(t.Context(), value != "aborted"); err != nil {
			t.Fatal(err)
		}
	}
	following.interrupt()
	const want = "0:0\tcommitted\n0:2\taborted\n0:4\tlast\n"
	recording := consume("--uncommitted", "--to-end", "--history", histories[1])
	for i, c := range []*runningCommand{following, consume("--uncommitted", "--to-end"), recording} {
		if code := c.ends(t); code != 0 || c.out.String() != want {
			t.Errorf("consumer %d: exit code %d, %q, %s", i, code, c.out.String(), c.errs.String())
		}
	}
	for _, name := range histories {
		if code, out := runSim(t, "check", name); code != 0 || !proven(out, "poll-skip") {
			t.Errorf("sim check %s: exit code %d\n%s", filepath.Base(name), code, strings.TrimSpace(out))
		}
	}
}

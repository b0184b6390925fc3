package main

import (
	"fmt"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/lockstep-log/lockstep/adapter"
	"github.com/lockstep-log/lockstep/adapter/livetest"
	"github.com/lockstep-log/lockstep/engine"
	"github.com/lockstep-log/lockstep/engine/record"
	"github.com/lockstep-log/lockstep/internal/shorttest"
)

// withOpenTransaction starts a node whose topic demo has a plain record at offset 0, a committed one at 1, a
// large aborted one at 3, one of an open transaction at 5, and a plain one at 6. The function `end` ends the
// open transaction.
func withOpenTransaction(t *testing.T) (server string, end func(commit kgo.TransactionEndTry)) {
	t.Helper()
	port := livetest.Port(t, 3)
	server = fmt.Sprint("127.0.0.1:", port)
	startDev(t, server, "dev", "--dir", filepath.Join(t.TempDir(), "cluster"), "--nodes", "1",
		"--port", strconv.Itoa(port), "--kafka-port", strconv.Itoa(port+2))
	p, err := kgo.NewClient(kgo.SeedBrokers(fmt.Sprint("127.0.0.1:", port+2)), kgo.TransactionalID("id"),
		kgo.ProducerBatchCompression(kgo.NoCompression()))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(p.Close)
	write := func(value string) {
		if err := p.BeginTransaction(); err != nil {
			t.Fatal(err)
		}
		if err := p.ProduceSync(t.Context(), &kgo.Record{Topic: "demo", Value: []byte(value)}).FirstErr(); err != nil {
			t.Fatal(err)
		}
	}
	end = func(commit kgo.TransactionEndTry) {
		if err := p.EndTransaction(t.Context(), commit); err != nil {
			t.Fatal(err)
		}
	}
	commandWorks(t, "plain\n", "produce", "demo", "--server", server)
	write("committed")
	end(kgo.TryCommit)
	write(strings.Repeat("x", 2*firstFetchBytes)) // an answer has nothing else
	end(kgo.TryAbort)
	write("open")
	commandWorks(t, "behind\n", "produce", "demo", "--server", server)
	return server, end
}

// TestAConsumerPrintsOnlyCommittedRecords reads before and after the end of an open transaction.
func TestAConsumerPrintsOnlyCommittedRecords(t *testing.T) {
	shorttest.Skip(t)
	t.Parallel()
	const before = "0:0\tplain\n0:1\tcommitted\n"
	for commit, after := range map[kgo.TransactionEndTry]string{
		kgo.TryCommit: "0:5\topen\n0:6\tbehind\n", kgo.TryAbort: "0:6\tbehind\n",
	} {
		server, end := withOpenTransaction(t)
		consume := func(flags ...string) *runningCommand {
			return begin(t, nil, append([]string{"consume", "demo", "--offsets", "--server", server}, flags...)...)
		}
		check := func(c *runningCommand, want, message string) {
			t.Helper()
			if code := c.ends(t); code != 0 || c.out.String() != want || !strings.Contains(c.errs.String(), message) {
				t.Errorf("exit code %d, %.200q instead of %q, %s", code, c.out.String(), want, c.errs.String())
			}
		}
		histories := []string{filepath.Join(t.TempDir(), "following"), filepath.Join(t.TempDir(), "to-end")}
		following := consume("--from-beginning", "--history", histories[0])
		const open = "reading ends at offset 5, where an open transaction begins"
		check(consume("--from-beginning", "--to-end", "--history", histories[1]), before, open)
		check(consume("--from-time", "1h", "--to-end"), before, open)
		check(consume("--to-end"), "", open)
		following.out.await(t, before)
		end(commit)
		following.out.await(t, "behind")
		following.interrupt()
		check(following, before+after, "")
		check(consume("--from-beginning", "--to-end"), before+after, "")
		for _, name := range histories {
			if code, out := runSim(t, "check", name); code != 0 || !proven(out, "aborted-read") {
				t.Errorf("sim check %s: exit code %d\n%s", filepath.Base(name), code, out)
			}
		}
	}
}

// TestTheClientReadsOnlyCommittedRecords checks the records and the ends that both isolation levels show.
func TestTheClientReadsOnlyCommittedRecords(t *testing.T) {
	t.Parallel()
	server, _ := withOpenTransaction(t)
	c, err := adapter.Connect(t.Context(), []string{server}, adapter.ClientConfig())
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	request := engine.FetchRequest{Topic: "demo", MaxBytes: 1 << 20}
	offsets := func(batches []byte) (all []int64) {
		for r, err := range record.RecordsFrom(0, batches) {
			if err != nil {
				t.Fatal(err)
			}
			all = append(all, r.Offset)
		}
		return all
	}
	r, err := c.Fetch(t.Context(), request, time.Minute)
	if got := fmt.Sprint(offsets(r.Batches), record.End(r.Batches), r.HighWatermark); err != nil || got != "[0 1] 5 5" {
		t.Errorf("committed offsets, next offset and end: %s, %v", got, err)
	}
	if end, err := c.ListOffsets(t.Context(), "demo", 0, engine.Latest, time.Minute); err != nil || end.Offset != 5 {
		t.Errorf("the committed end is %d, %v", end.Offset, err)
	}
	r, err = c.Uncommitted().Fetch(t.Context(), request, time.Minute)
	if got := fmt.Sprint(offsets(r.Batches), r.HighWatermark); err != nil || got != "[0 1 3 5 6] 7" {
		t.Errorf("all offsets and end: %s, %v", got, err)
	}
}

package engine_test

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/lockstep-log/lockstep/engine"
	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/groups"
	"github.com/lockstep-log/lockstep/engine/internal/transactions"
	"github.com/lockstep-log/lockstep/engine/metadata"
	"github.com/lockstep-log/lockstep/engine/producer"
	"github.com/lockstep-log/lockstep/engine/record"
	"github.com/lockstep-log/lockstep/engine/wal"
)

// transactor is a producer with the transactional id "x", which follows KIP-890.
type transactor struct {
	w         *world
	id        transactions.Producer
	sequences map[string]int32 // the next one, by topic
}

// withTransactor starts a cluster with the topics "t" and "u". The transactions of the producer have a timeout
// of 30 s.
func withTransactor(t *testing.T, tune func(*engine.Config)) (*world, *transactor) {
	w := newManaged(t, 3, tune)
	w.formatAndStart()
	w.active(3)
	for _, name := range []string{"t", "u"} {
		w.administer(metadata.CreateTopic{Name: name, Partitions: 1, Factor: 3})
	}
	return w, w.transactor()
}

var initX = transactions.Command{Kind: transactions.Init, ID: "x", Producer: transactions.Nobody, TimeoutMs: 30_000}

func (w *world) transactor() *transactor {
	x := &transactor{w: w}
	x.do(initX)
	return x
}

// retry calls `try` for each running node in turn, until it returns true.
func (w *world) retry(what string, try func(*host) bool) {
	w.t.Helper()
	w.until(func() bool {
		w.sleep(50 * time.Millisecond)
		return slices.ContainsFunc(w.nodes, func(h *host) bool { return h.loop.Alive() && h.node.Ready() && try(h) })
	}, what)
}

func (h *host) findX() env.NodeID {
	return ask(h.w.t, h, func(done func(env.NodeID)) { h.node.FindTransactionCoordinator("x", time.Second, done) })
}

func (h *host) transact(c transactions.Command) transactions.Answer {
	return ask(h.w.t, h, func(done func(transactions.Answer)) { h.node.Transact(c, done) })
}

// coordinatorOfX returns the coordinator of "x", and the phase of its transaction.
func (w *world) coordinatorOfX() (on *host, phase transactions.Phase) {
	w.t.Helper()
	w.retry("coordinator", func(h *host) bool {
		on = h
		return ask(w.t, h, func(done func(bool)) {
			h.node.DescribeTransaction("x", func(x *transactions.Transaction, _ transactions.Code) {
				if x != nil {
					phase = x.Phase
				}
				done(x != nil)
			})
		})
	})
	return on, phase
}

func (w *world) awaitPhase(want transactions.Phase) {
	w.t.Helper()
	w.until(func() bool { _, phase := w.coordinatorOfX(); return phase == want }, want.String())
}

// do repeats a command until it succeeds.
func (x *transactor) do(c transactions.Command) {
	x.w.t.Helper()
	x.w.retry("success of a command", func(h *host) bool {
		if h.findX() != h.id {
			return false
		}
		a := h.transact(c)
		if a.Code == transactions.OK {
			x.id, x.sequences = a.Producer, map[string]int32{}
		}
		return a.Code == transactions.OK
	})
}

func (x *transactor) end(commit bool) {
	x.w.t.Helper()
	x.do(transactions.Command{Kind: transactions.End, ID: "x", Producer: x.id, Commit: commit, NewEpoch: true})
}

// request returns the request for the next record in partition 0 of a topic.
func (x *transactor) request(topic, value string) engine.ProduceRequest {
	b := batch(value)
	record.SetProducer(b, x.id.ID, x.id.Epoch, x.sequences[topic])
	record.SetTransactional(b)
	x.sequences[topic]++
	return engine.ProduceRequest{Topic: topic, Batch: b, LeaderEpoch: -1, TransactionalID: "x", AddsPartition: true}
}

// send repeats a request after passing failures, and checks its code.
func (w *world) send(r engine.ProduceRequest, want engine.Code) {
	w.t.Helper()
	var got engine.Code
	w.retry("answer to a produce", func(h *host) bool {
		got = ask(w.t, h, func(done func(engine.ProduceResponse)) { h.node.Produce(r, done) }).Err
		return !got.Transient()
	})
	if got != want {
		w.t.Fatalf("%v, want %v", got, want)
	}
}

func (x *transactor) write(topic, value string) {
	x.w.t.Helper()
	x.w.send(x.request(topic, value), engine.None)
}

// leaderOfTopic returns the leader of partition 0.
func (w *world) leaderOfTopic(topic string) (on *host) {
	w.t.Helper()
	w.retry("leader of "+topic, func(h *host) bool {
		on = h
		return h.stableEnd(topic).Err == engine.None
	})
	return on
}

func (h *host) stableEnd(topic string) engine.ListOffsetsResponse {
	return ask(h.w.t, h, func(done func(engine.ListOffsetsResponse)) {
		h.node.ListOffsets(engine.ListOffsetsRequest{Topic: topic, Timestamp: engine.Latest, LeaderEpoch: -1, ReadCommitted: true}, done)
	})
}

// stable checks what a reader of committed records learns about partition 0 of a topic.
func (w *world) stable(topic string, stable, end int64, aborted ...wal.Aborted) {
	w.t.Helper()
	h := w.leaderOfTopic(topic)
	a := ask(w.t, h, func(done func(engine.FetchResponse)) {
		h.node.Fetch(engine.FetchRequest{Topic: topic, LeaderEpoch: -1, ReadCommitted: true}, done)
	})
	listed := h.stableEnd(topic).Offset
	if a.Err != engine.None || a.LastStable != stable || record.End(a.Batches) != stable || listed != stable || a.HighWatermark != end || !slices.Equal(a.Aborted, aborted) {
		w.t.Fatalf("%s: %v; stable up to %d (read %d, listed %d) of %d, aborted %v; want %d of %d, aborted %v",
			topic, a.Err, a.LastStable, record.End(a.Batches), listed, a.HighWatermark, a.Aborted, stable, end, aborted)
	}
}

func TestTransactionsSurviveTheLossOfPower(t *testing.T) {
	w, x := withTransactor(t, nil)
	x.write("t", "aborted")
	x.end(false)
	aborted := wal.Aborted{ProducerID: x.id.ID, First: 0, Marker: 1}
	x.write("t", "committed")
	x.write("u", "committed")
	w.restartAll()
	w.stable("t", 2, 3, aborted)
	w.stable("u", 0, 1)
	x.write("u", "committed")
	x.end(true)
	w.awaitPhase(transactions.CompleteCommit)
	w.stable("t", 4, 4, aborted)
	w.stable("u", 3, 3)
}

func TestAMarkerEndsTheWaitOfAFetch(t *testing.T) {
	w, x := withTransactor(t, nil)
	x.write("t", "one")
	h, got := w.leaderOfTopic("t"), []engine.FetchResponse(nil)
	h.do(func() {
		r := engine.FetchRequest{Topic: "t", LeaderEpoch: -1, ReadCommitted: true, MinBytes: 1, MaxWait: 20 * time.Second}
		h.node.Fetch(r, func(a engine.FetchResponse) { got = append(got, a) })
	})
	x.write("t", "two")
	if a := h.fetch(t, engine.FetchRequest{}); len(got) > 0 || record.End(a.Batches) != 2 || a.LastStable != 0 {
		t.Fatalf("before the commit, the readers get %+v and %+v", got, a)
	}
	for _, timestamp := range []int64{0, engine.MaxTimestamp} {
		r := engine.ListOffsetsRequest{Topic: "t", Timestamp: timestamp, LeaderEpoch: -1, ReadCommitted: true}
		if a := ask(t, h, func(done func(engine.ListOffsetsResponse)) { h.node.ListOffsets(r, done) }); a.Err != engine.None || a.Offset != -1 {
			t.Errorf("a search for %d finds %+v", timestamp, a)
		}
	}
	if x.end(true); len(got) != 1 || record.End(got[0].Batches) != 3 {
		t.Fatalf("after the commit: %+v", got)
	}
}

func TestBatchesWaitForTheirPermitInOrder(t *testing.T) {
	w, x := withTransactor(t, nil)
	h, offsets := w.leaderOfTopic("t"), []int64(nil)
	h.do(func() {
		for range 5 {
			h.node.Produce(x.request("t", "v"), func(a engine.ProduceResponse) { offsets = append(offsets, a.BaseOffset) })
		}
	})
	if w.sleep(time.Second); !slices.Equal(offsets, []int64{0, 1, 2, 3, 4}) {
		t.Errorf("offsets %v", offsets)
	}
}

// TestTheLargestBatchFitsIntoATransaction matters because the permit makes its entry longer.
func TestTheLargestBatchFitsIntoATransaction(t *testing.T) {
	w, x := withTransactor(t, nil)
	largest := w.config(1).MaxBatchBytes
	value := strings.Repeat("v", largest-100)
	value += strings.Repeat("v", largest-len(batch(value)))
	x.write("t", value)
	w.send(x.request("t", value+"v"), engine.MessageTooLarge)
	w.restartAll()
	w.stable("t", 0, 1)
}

func TestBatchesOutsideOfTheirTransactionAreRefused(t *testing.T) {
	w, x := withTransactor(t, nil)
	first := x.request("t", "one")
	for _, one := range []struct {
		id   string
		adds bool
		want engine.Code
	}{
		{"", true, engine.InvalidRecord},
		{"unknown", true, engine.InvalidProducerIDMapping},
		{"x", false, engine.InvalidTxnState},
		{"x", true, engine.None},
	} {
		first.TransactionalID, first.AddsPartition = one.id, one.adds
		w.send(first, one.want)
	}
	plain := batch("plain")
	record.SetProducer(plain, x.id.ID, x.id.Epoch, 1)
	w.send(engine.ProduceRequest{Topic: "t", Batch: plain, LeaderEpoch: -1}, engine.InvalidTxnState)
	w.transactor() // a new instance
	w.send(x.request("t", "late"), engine.InvalidProducerEpoch)
	w.send(x.request("u", "late"), engine.InvalidProducerEpoch)
	w.stable("t", 2, 2, wal.Aborted{ProducerID: x.id.ID, First: 0, Marker: 1})
	w.stable("u", 0, 0)
}

func TestAnotherCoordinatorAbortsAnAbandonedTransaction(t *testing.T) {
	w, x := withTransactor(t, func(c *engine.Config) { c.TransactionalIDExpiry, c.RetentionEvery = 20*time.Second, time.Second })
	x.write("t", "one")
	h, _ := w.coordinatorOfX()
	h.crash()
	w.sleep(25 * time.Second)
	w.stable("t", 0, 1)
	w.sleep(6 * time.Second)
	w.stable("t", 2, 2, wal.Aborted{ProducerID: x.id.ID, First: 0, Marker: 1})
	h, _ = w.coordinatorOfX()
	w.sleep(25 * time.Second)
	if a := h.transact(transactions.Command{Kind: transactions.End, ID: "x", Producer: x.id}); a.Code != transactions.InvalidProducerIDMapping {
		t.Errorf("the id has not expired: %+v", a)
	}
}

func TestTransactionsBeginWhileANodeIsDown(t *testing.T) {
	w, _ := withUnheardNode(t)
	w.transactor()
}

func TestUnreplicatedTopicsRefuseTransactions(t *testing.T) {
	w, x := withTransactor(t, nil)
	w.administer(metadata.CreateTopic{Name: "alone", Partitions: 1, Factor: 1, Unreplicated: true})
	w.produce("alone", 0, "plain")
	w.send(x.request("alone", "one"), engine.InvalidRecord)
	w.stable("alone", 1, 1)
	if h := w.leaderOfTopic("alone"); len(h.producers("alone", 0)) != 0 || h.abort("alone", 0, x.id) != engine.None {
		t.Error("tools find a transaction")
	}
	w.awaitPhase(transactions.Empty)
}

func TestStaticClustersRefuseTransactions(t *testing.T) {
	w := newWorld(t, 3, nil)
	w.formatAndStart()
	x := &transactor{w: w, sequences: map[string]int32{}}
	w.send(x.request("t", "one"), engine.InvalidRecord)
	w.stable("t", 0, 0)
	h := w.leader()
	if found, a := h.findX(), h.transact(initX); found != 0 || a.Code != transactions.NotCoordinator || len(h.producers("t", 0)) != 0 {
		t.Errorf("coordinator %d, answer %+v", found, a)
	}
}

func (h *host) producers(topic string, number int32) []engine.ActiveProducer {
	return ask(h.w.t, h, func(done func([]engine.ActiveProducer)) {
		h.node.Producers(topic, number, func(all []engine.ActiveProducer, code engine.Code) {
			if done(all); code != engine.None {
				h.w.t.Errorf("producers of %s: %v", topic, code)
			}
		})
	})
}

func (h *host) abort(topic string, number int32, p transactions.Producer) engine.Code {
	return ask(h.w.t, h, func(done func(engine.Code)) { h.node.AbortTransaction(topic, number, p.ID, p.Epoch, done) })
}

func TestAnOperatorAbortsATransaction(t *testing.T) {
	w, x := withTransactor(t, nil)
	w.produce("t", 0, "plain")
	x.write("t", "one")
	h := w.leaderOfTopic("t")
	if got, want := h.producers("t", 0), []engine.ActiveProducer{{ID: x.id.ID, LastTimeMs: 1000, TransactionStart: 1}}; !slices.Equal(got, want) {
		t.Errorf("%+v, want %+v", got, want)
	}
	got := []engine.Code{
		w.nodes[h.id%3].abort("t", 0, x.id),
		h.abort("t", 1, x.id),
		h.abort("t", 0, transactions.Producer{ID: x.id.ID, Epoch: 1}),
		h.abort("t", 0, transactions.Producer{ID: x.id.ID + 1}),
	}
	if !slices.Equal(got, []engine.Code{engine.NotLeaderOrFollower, engine.UnknownTopicOrPartition, engine.InvalidProducerEpoch, engine.None}) {
		t.Errorf("wrong requests get %v", got)
	}
	w.stable("t", 1, 2)
	for range 2 {
		if code := h.abort("t", 0, x.id); code != engine.None {
			t.Fatal(code)
		}
		w.stable("t", 3, 3, wal.Aborted{ProducerID: x.id.ID, First: 1, Marker: 2})
	}
}

// commitOffset commits an offset of the group "g" in the transaction, and returns the group's coordinator.
func (x *transactor) commitOffset(offset int64) (on *host) {
	w := x.w
	w.retry("commit of an offset", func(h *host) bool {
		if on = h; h.node.Coordinator("g") == nil {
			return false
		}
		p, _ := h.node.OffsetsPartition("g")
		permit := ask(w.t, h, func(done func(producer.Permit)) {
			r := engine.PermitRequest{TransactionalID: "x", Producer: x.id, Partition: p, Add: true}
			h.node.Permit(r, func(given producer.Permit, _ transactions.Code) { done(given) })
		})
		r := groups.CommitRequest{
			Group: "g", Generation: -1, Offsets: []groups.Offset{{Topic: "t", Offset: offset}},
			Transaction: &groups.Transactional{ProducerID: x.id.ID, Epoch: x.id.Epoch, Permit: permit},
		}
		return ask(w.t, h, func(done func([]groups.Code)) { h.node.Coordinator("g").Commit(r, done) })[0] == groups.OK
	})
	return on
}

func TestOffsetsInTransactions(t *testing.T) {
	w, x := withTransactor(t, nil)
	w.sleep(5 * time.Second) // the preferred leaders take over
	h := x.commitOffset(7)
	x.end(true)
	x.commitOffset(8)
	number := engine.GroupPartition("g")
	if all := h.producers(engine.GroupTopic, number); len(all) != 1 || all[0].Epoch != x.id.Epoch || !h.node.Coordinator("g").Unstable("g", "t", 0) {
		t.Fatalf("the producers are %+v", all)
	}
	if code := h.abort(engine.GroupTopic, number, x.id); code != engine.None {
		t.Fatal(code)
	}
	if c := h.node.Coordinator("g"); c.Unstable("g", "t", 0) || c.Committed("g").Find("t", 0).Offset != 7 {
		t.Errorf("the group has %+v", c.Committed("g"))
	}
}

func TestADeletedTopicDoesNotHoldUpATransaction(t *testing.T) {
	w, x := withTransactor(t, nil)
	x.write("t", "one")
	x.write("u", "one")
	w.administer(metadata.DeleteTopic{Name: "u"})
	x.end(true)
	w.awaitPhase(transactions.CompleteCommit)
	w.stable("t", 2, 2)
}

// TestBatchesThatWaitForAPermitAreAnswered ends a partition while a batch waits for the coordinator, which has
// become silent.
func TestBatchesThatWaitForAPermitAreAnswered(t *testing.T) {
	for name, end := range map[string]func(*world, *host){
		"the topic is deleted": func(w *world, _ *host) { w.administer(metadata.DeleteTopic{Name: "v"}) },
		"the node stops":       func(w *world, h *host) { _ = h.stop().end(w.t, w) },
	} {
		t.Run(name, func(t *testing.T) {
			w, x := withTransactor(t, nil)
			w.sleep(5 * time.Second)
			coordinator, _ := w.coordinatorOfX()
			h, answers := w.nodes[coordinator.id%3], []engine.ProduceResponse(nil)
			w.administer(metadata.CreateTopic{Name: "v", Placement: [][]env.NodeID{{h.id}}})
			w.leaderOfTopic("v")
			coordinator.crash()
			h.do(func() {
				h.node.Produce(x.request("v", "one"), func(a engine.ProduceResponse) { answers = append(answers, a) })
			})
			if end(w, h); len(answers) == 0 {
				w.sleep(6 * time.Second)
			}
			if len(answers) != 1 || answers[0].Err == engine.None || answers[0].Unknown {
				t.Errorf("%+v", answers)
			}
		})
	}
}

func TestNothingWaitsForAPermitAtALeaderThatWasCutOff(t *testing.T) {
	w, x := withTransactor(t, nil)
	w.sleep(5 * time.Second)
	coordinator, _ := w.coordinatorOfX()
	h := w.nodes[coordinator.id%3]
	w.place("v", h, coordinator, w.nodes[h.id%3])
	w.sleep(time.Second)
	w.eachOther(h, func(other *host) { w.link(h, other, w.net.Cut) })
	began := w.k.Now()
	r := x.request("v", "one")
	r.Timeout = 30 * time.Second
	a := ask(t, h, func(done func(engine.ProduceResponse)) { h.node.Produce(r, done) })
	took := time.Duration(w.k.Now() - began)
	if a.Err != engine.NotLeaderOrFollower || a.Unknown || took > 2*time.Second {
		t.Errorf("after %v, the answer is %+v", took, a)
	}
}

// TestARecoveredSingleNodeRepeatsNoProducer recovers a directory that needs no other node. It may be a backup, so the
// next epoch of the producer may belong to an instance that still runs.
func TestARecoveredSingleNodeRepeatsNoProducer(t *testing.T) {
	w := newManaged(t, 1, nil)
	w.formatAndStart()
	w.active(1)
	before := w.transactor().id
	w.nodes[0].crash()
	if _, err := w.nodes[0].takeOver(nil); err != nil {
		t.Fatal(err)
	}
	w.nodes[0].start()
	if after := w.transactor().id; after.ID == before.ID {
		t.Errorf("producer %v is followed by %v", before, after)
	}
}

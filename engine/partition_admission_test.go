package engine_test

import (
	"maps"
	"strings"
	"testing"
	"time"

	"github.com/lockstep-log/lockstep/engine"
	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/record"
	"github.com/lockstep-log/lockstep/engine/wire"
)

const busyPartitions = 20

// narrowWindow returns a node that leads the partitions of the topic "t" and that of the topic "quiet". It
// replicates one partition at a time.
func narrowWindow(t *testing.T) *host {
	w := newWorld(t, 3, func(c *engine.Config) {
		partitions(c, busyPartitions+1)
		last := &c.Topology.Partitions[busyPartitions]
		last.Topic, last.Partition = "quiet", 0
		c.ProduceWindowBytes, c.ISRLag = 1, time.Minute
	})
	return w.startWithOneLeader()
}

// startWithOneLeader starts a static cluster, and returns node 1 once it leads all partitions.
func (w *world) startWithOneLeader() *host {
	w.formatAndStart()
	w.sleep(3 * time.Second)
	for _, p := range w.config(1).Topology.Partitions {
		l := w.leaderOf(p.Group)
		l.do(func() { l.node.TransferLeader(p.Topic, p.Partition, 1, func(engine.Code) {}) })
	}
	w.sleep(time.Second)
	return w.nodes[0]
}

func (h *host) send(topic string, partition int, timeout time.Duration, done func(engine.ProduceResponse)) {
	r := engine.ProduceRequest{Topic: topic, Partition: int32(partition), Batch: batch(strings.Repeat("x", 1000)), LeaderEpoch: -1, Timeout: timeout}
	h.do(func() { h.node.Produce(r, done) })
}

// withoutEntries makes the network lose the entries of a group, but not its heartbeats.
func (w *world) withoutEntries(g env.GroupID) {
	w.loseIf(func(_, _ env.NodeID, m wire.Message) bool { return m.Group == g && len(m.Raft.GetEntries()) > 0 })
}

func TestTopicsTakeTurnsAndPartitionsKeepTheirOrder(t *testing.T) {
	h := narrowWindow(t)
	const rounds = 5
	answered, before := 0, -1
	for i := range rounds * busyPartitions {
		h.send("t", i%busyPartitions, time.Minute, func(r engine.ProduceResponse) {
			answered++
			if r.Err != engine.None || r.BaseOffset != int64(i/busyPartitions) {
				t.Errorf("batch %d: %v at offset %d", i, r.Err, r.BaseOffset)
			}
		})
	}
	h.send("quiet", 0, time.Minute, func(engine.ProduceResponse) { before = answered })
	h.w.until(func() bool { return answered == rounds*busyPartitions }, "answers")
	if before < 0 || before > 2*rounds {
		t.Errorf("%d batches of the busy topic were answered before the quiet one", before)
	}
}

func TestAStuckPartitionLeavesTheWindowToOthers(t *testing.T) {
	h := narrowWindow(t)
	h.w.withoutEntries(1)
	var stuck, other []engine.ProduceResponse
	for _, timeout := range []time.Duration{time.Minute, 3 * time.Second, time.Minute} {
		h.send("t", 0, timeout, func(r engine.ProduceResponse) { stuck = append(stuck, r) })
	}
	h.send("t", 1, time.Minute, func(r engine.ProduceResponse) { other = append(other, r) })
	h.w.sleep(1500 * time.Millisecond)
	if len(other) != 1 || other[0].Err != engine.None || len(stuck) != 0 {
		t.Fatalf("answers of the other partition: %+v; of the stuck one: %+v", other, stuck)
	}
	h.w.sleep(2 * time.Second)
	if len(stuck) != 1 || stuck[0].Err != engine.ThrottlingQuotaExceeded || stuck[0].Unknown {
		t.Fatalf("answers at the deadline of a waiting batch: %+v", stuck)
	}
	h.w.rewrite = nil
	h.w.until(func() bool { return len(stuck) == 3 }, "answers")
	if last := stuck[2]; last.Err != engine.None || last.BaseOffset != 1 {
		t.Errorf("the last batch: %+v", last)
	}
}

func TestWaitingBatchesAreRefusedWhenTheLeadershipEnds(t *testing.T) {
	for name, end := range map[string]func(*host){
		"stop":        func(h *host) { h.stop() },
		"no majority": func(h *host) { h.w.eachOther(h, (*host).crash) },
	} {
		h := narrowWindow(t)
		h.w.withoutEntries(1)
		var answers []engine.ProduceResponse
		h.send("t", 0, time.Minute, func(engine.ProduceResponse) {})
		h.send("t", 0, time.Minute, func(r engine.ProduceResponse) { answers = append(answers, r) })
		end(h)
		h.w.sleep(2 * time.Second)
		if len(answers) != 1 || answers[0].Err != engine.NotLeaderOrFollower || answers[0].Unknown {
			t.Errorf("%s: %+v", name, answers)
		}
	}
}

func TestTimeoutsOfAStuckPartitionAreNoProgress(t *testing.T) {
	h := narrowWindow(t)
	h.w.withoutEntries(1)
	h.send("t", 0, 3*time.Second, func(engine.ProduceResponse) {})
	h.w.sleep(1500 * time.Millisecond)
	for i := range 60 {
		h.send("t", 0, 3*time.Second, func(engine.ProduceResponse) {})
		answered := false
		h.send("quiet", 0, time.Minute, func(engine.ProduceResponse) { answered = true })
		h.w.sleep(100 * time.Millisecond)
		if !answered {
			t.Fatalf("record %d of the quiet topic waits", i)
		}
	}
}

func TestABatchThatWaitsForItsCoordinatorTakesNoRoom(t *testing.T) {
	w, x := withTransactor(t, func(c *engine.Config) { c.ProduceWindowBytes = 1 })
	h := w.leaderOfTopic("t")
	own := h.statusOf("t", 0).Group
	w.loseIf(func(_, _ env.NodeID, m wire.Message) bool { return len(m.Raft.GetEntries()) > 0 && m.Group != own })
	h.do(func() { h.node.Produce(x.request("t", "a"), func(engine.ProduceResponse) {}) })
	if got := h.produce(t, batch("plain")); got.Err != engine.None || got.BaseOffset != 0 {
		t.Errorf("another producer got %+v", got)
	}
}

func TestBatchesWaitForAPlaceAmongTheProposals(t *testing.T) {
	h := newWorld(t, 3, func(c *engine.Config) { c.MaxWaiters = 2 }).startWithOneLeader()
	h.produce(t, batch("first")) // the first batch also proposes the log's settings
	offsets := map[int]int64{}
	for i := range 5 {
		h.send("t", 0, time.Minute, func(r engine.ProduceResponse) { offsets[i] = r.BaseOffset })
	}
	h.w.until(func() bool { return len(offsets) == 5 }, "answers")
	// Two batches are proposed at once, two wait for them, and the last one is refused.
	if want := map[int]int64{0: 1, 1: 2, 2: 3, 3: 4, 4: -1}; !maps.Equal(offsets, want) {
		t.Errorf("the offsets are %v, want %v", offsets, want)
	}
}

func TestWaitingBatchesLeavePlacesForOtherCommands(t *testing.T) {
	h := newWorld(t, 3, func(c *engine.Config) { c.MaxWaiters = 2 }).startWithOneLeader()
	h.produce(t, batch("first"))
	h.send("t", 0, time.Minute, func(engine.ProduceResponse) {})
	var codes []engine.Code
	for sequence := range int32(2) { // the first one needs a command with the leader's time
		r := engine.ProduceRequest{Topic: "t", Batch: batch("x"), LeaderEpoch: -1}
		record.SetProducer(r.Batch, 7, 0, sequence)
		h.do(func() { h.node.Produce(r, func(a engine.ProduceResponse) { codes = append(codes, a.Err) }) })
	}
	if r := h.deleteRecords(t, 0, 1); r.Err != engine.None {
		t.Errorf("the deletion has failed with %v", r.Err)
	}
	h.w.until(func() bool { return len(codes) == 2 }, "answers")
	if codes[0] != engine.None || codes[1] != engine.None {
		t.Errorf("the producer has got %v", codes)
	}
}

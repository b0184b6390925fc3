package engine_test

import (
	"bytes"
	"strings"
	"testing"
	"time"

	"github.com/lockstep-log/lockstep/diskmodel"
	"github.com/lockstep-log/lockstep/engine"
	"github.com/lockstep-log/lockstep/engine/direct"
	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/record"
	"github.com/lockstep-log/lockstep/engine/wal"
)

// alone returns a cluster of one node, which has two partitions. Partition 0 has a raft group.
// Partition 1 is unreplicated, and has group id 2.
func alone(t *testing.T) (*world, *host) {
	t.Helper()
	w := newWorld(t, 1, func(c *engine.Config) {
		p := c.Topology.Partitions[0]
		p.Group, p.Partition, p.Unreplicated = 2, 1, true
		c.Topology.Partitions = append(c.Topology.Partitions, p)
		c.Log.SegmentBytes = 64 << 10
		c.RetentionEvery = time.Second
	})
	w.formatAndStart()
	h := w.nodes[0]
	w.until(func() bool { return h.node.Ready() }, "ready")
	return w, h
}

func (h *host) produceAlone(t *testing.T, b []byte) engine.ProduceResponse {
	t.Helper()
	return ask(t, h, func(done func(engine.ProduceResponse)) {
		h.node.Produce(engine.ProduceRequest{Topic: "t", Partition: 1, Batch: b, LeaderEpoch: -1, Timeout: time.Second}, done)
	})
}

func (h *host) fetchAlone(t *testing.T, r engine.FetchRequest) engine.FetchResponse {
	t.Helper()
	r.Topic, r.Partition, r.LeaderEpoch = "t", 1, -1
	return ask(t, h, func(done func(engine.FetchResponse)) { h.node.Fetch(r, done) })
}

func (h *host) statusAlone() engine.PartitionStatus { return h.node.Metadata(nil).Partitions[1] }

// TestUnreplicatedProducers checks that an idempotent producer gets the same answers from an
// unreplicated partition as from a replicated one.
func TestUnreplicatedProducers(t *testing.T) {
	_, h := alone(t)
	for i, c := range []struct {
		epoch    int16
		sequence int32
		want     engine.Code
		base     int64
	}{
		{1, 0, engine.None, 0},
		{1, 2, engine.None, 2},
		{1, 0, engine.None, 0},
		{1, 5, engine.OutOfOrderSequenceNumber, -1},
		{0, 4, engine.InvalidProducerEpoch, -1},
		{1, -1, engine.InvalidRecord, -1},
	} {
		b := batch("a", "b")
		record.SetProducer(b, 7, c.epoch, c.sequence)
		if r := h.produceAlone(t, b); r.Err != c.want || r.Unknown || r.BaseOffset != c.base {
			t.Errorf("%d: %+v, want %v at %d", i, r, c.want, c.base)
		}
	}
	all := ask(t, h, func(done func([]engine.ActiveProducer)) {
		h.node.Producers("t", 1, func(all []engine.ActiveProducer, _ engine.Code) { done(all) })
	})
	if len(all) != 1 || all[0].ID != 7 || all[0].Epoch != 1 || all[0].LastSequence != 3 {
		t.Errorf("the partition describes its producers as %+v, want producer 7 in epoch 1 with sequence 3", all)
	}
}

func TestUnreplicated(t *testing.T) {
	w, h := alone(t)
	for i := range 5 {
		r := h.produceAlone(t, batch("a", "b"))
		if r.Err != engine.None || r.BaseOffset != int64(2*i) || r.Leader != 1 || r.LeaderEpoch != 0 {
			t.Fatalf("produce %d: %+v", i, r)
		}
	}
	if f := h.fetchAlone(t, engine.FetchRequest{Offset: 4, Linearizable: true}); f.Err != engine.None || f.HighWatermark != 10 || endOf(f.Batches) != 10 {
		t.Errorf("fetch: %+v", f)
	}
	latest := func(at int64) engine.ListOffsetsResponse {
		return ask(t, h, func(done func(engine.ListOffsetsResponse)) {
			h.node.ListOffsets(engine.ListOffsetsRequest{Topic: "t", Partition: 1, Timestamp: at, LeaderEpoch: 0}, done)
		})
	}
	if r := latest(engine.Latest); r.Err != engine.None || r.Offset != 10 {
		t.Errorf("latest: %+v", r)
	}
	trimmed := h.deleteRecords(t, 1, 3)
	if trimmed.Err != engine.None || trimmed.LogStart != 3 {
		t.Errorf("delete records: %+v", trimmed)
	}
	if f := h.fetchAlone(t, engine.FetchRequest{Offset: 2}); f.Err != engine.OffsetOutOfRange || f.LogStart != 3 {
		t.Errorf("fetch below the start: %+v", f)
	}
	s := h.statusAlone()
	if s.Err != engine.None || s.Leader != 1 || len(s.ISR) != 1 || s.HighWatermark != 10 || s.LogStart != 3 || s.State != engine.StateServing {
		t.Errorf("status: %+v", s)
	}
	h.crash()
	h.disk.PowerLoss(diskmodel.LoseAll)
	h.start()
	w.until(func() bool { return h.node.Ready() }, "ready again")
	if r := latest(engine.Earliest); r.Offset != 3 {
		t.Errorf("earliest after power loss: %+v", r)
	}
	if r := latest(engine.Latest); r.Offset != 10 {
		t.Errorf("latest after power loss: %+v", r)
	}
}

func TestUnreplicatedLongPoll(t *testing.T) {
	_, h := alone(t)
	var got *engine.FetchResponse
	h.do(func() {
		r := engine.FetchRequest{Topic: "t", Partition: 1, LeaderEpoch: -1, MinBytes: 1, MaxWait: 10 * time.Second}
		h.node.Fetch(r, func(f engine.FetchResponse) { got = &f })
	})
	h.produceAlone(t, batch("x"))
	h.w.until(func() bool { return got != nil }, "the poll's answer")
	if endOf(got.Batches) != 1 {
		t.Errorf("got %+v", got)
	}
}

func TestUnreplicatedDamageFencesOnePartition(t *testing.T) {
	w, h := alone(t)
	for range 5 {
		h.produceAlone(t, batch("a"))
	}
	w.sleep(100 * time.Millisecond) // wait until the log has recorded which records are durable
	h.crash()
	h.disk.PowerLoss(diskmodel.LoseAll)
	if !h.disk.Rot("groups/2/00000000000000000000.log", 65, 1) {
		t.Fatal("there is no file to damage")
	}
	h.start()
	w.until(func() bool { return h.node.Ready() }, "ready again")
	s := h.statusAlone()
	want := engine.DamagedRange{Base: 0, End: 5, Everywhere: true}
	if s.Err != engine.KafkaStorageError || s.State != engine.StateFenced || len(s.Damaged) != 1 || s.Damaged[0] != want ||
		!strings.Contains(s.Fenced, "offsets 0 to 4 are lost") {
		t.Errorf("status: %+v", s)
	}
	if r := h.produceAlone(t, batch("a")); r.Err != engine.KafkaStorageError || r.Unknown {
		t.Errorf("produce: %+v", r)
	}
	if f := h.fetchAlone(t, engine.FetchRequest{}); f.Err != engine.KafkaStorageError {
		t.Errorf("fetch: %+v", f)
	}
	if h.traced(env.EventFenced) != 1 {
		t.Errorf("%d fences traced", h.traced(env.EventFenced))
	}
	w.until(func() bool { return h.produce(t, batch("a")).Err == engine.None }, "the other partition")
}

// TestARepeatedBatchNeedsNoSpace repeats a durable batch when the node has stopped to accept records
// because its disk is full. The producer must get the offset of the first copy.
func TestARepeatedBatchNeedsNoSpace(t *testing.T) {
	_, h := alone(t)
	produce := func(sequence int32) engine.ProduceResponse {
		b := batch("a", "b")
		record.SetProducer(b, 7, 0, sequence)
		return h.produceAlone(t, b)
	}
	produce(0)
	h.fillUp(t)
	if !h.node.Full() {
		t.Fatal("the node accepts records")
	}
	if r := produce(2); r.Err != engine.KafkaStorageError || r.Unknown {
		t.Errorf("a new batch: %+v", r)
	}
	if r := produce(0); r.Err != engine.None || r.BaseOffset != 0 {
		t.Errorf("a repeated batch: %+v", r)
	}
}

func TestUnreplicatedOnAFullDisk(t *testing.T) {
	w, h := alone(t)
	big := batch(string(bytes.Repeat([]byte{'x'}, 30<<10)))
	h.disk.SetFull(true)
	refused := 0
	for i := 0; i < 50 && refused == 0; i++ {
		if r := h.produceAlone(t, big); r.Err == engine.KafkaStorageError {
			refused++
		}
	}
	if refused == 0 {
		t.Fatal("never refused")
	}
	h.disk.SetFull(false)
	w.until(func() bool { return h.produceAlone(t, big).Err == engine.None }, "room")
	if h.failed != nil {
		t.Error(h.failed)
	}
}

func TestUnreplicatedStopsCleanly(t *testing.T) {
	w, h := alone(t)
	h.produceAlone(t, batch("a"))
	stopped := false
	h.do(func() { h.node.Stop(func(err error) { stopped = err == nil }) })
	w.until(func() bool { return stopped }, "the stop")
	h.crash()
	h.start()
	w.until(func() bool { return h.node.Ready() }, "ready again")
	if s := h.statusAlone(); s.HighWatermark != 1 {
		t.Errorf("status: %+v", s)
	}
}

func TestUnreplicatedNeedsOneReplica(t *testing.T) {
	w := newWorld(t, 3, func(c *engine.Config) { c.Topology.Partitions[0].Unreplicated = true })
	if err := w.nodes[0].format(); err == nil || !strings.Contains(err.Error(), "unreplicated with 3 replicas; need 1") {
		t.Errorf("got %v", err)
	}
}

// endOf returns the offset after the last record of complete batches.
func endOf(batches []byte) (end int64) {
	for b, err := range record.Batches(batches) {
		if err != nil {
			return -1
		}
		h, err := record.ParseHeader(b)
		if err != nil {
			return -1
		}
		end = h.NextOffset()
	}
	return end
}

// TestAnUnreplicatedPartitionReportsSequenceErrors sends two wrong batches. The sequence number of
// the first one is too high, because the batch before it is missing. The second one has an outdated
// producer epoch. The errors must differ, because clients try again only after the first error.
func TestAnUnreplicatedPartitionReportsSequenceErrors(t *testing.T) {
	w := newWorld(t, 1, func(c *engine.Config) { c.Topology.Partitions[0].Unreplicated = true })
	w.formatAndStart()
	h := w.nodes[0]
	w.until(h.node.Ready, "recovery")
	for _, c := range []struct {
		epoch    int16
		sequence int32
		want     engine.Code
	}{{1, 0, engine.None}, {1, 2, engine.OutOfOrderSequenceNumber}, {0, 1, engine.InvalidProducerEpoch}} {
		b := batch("x")
		record.SetProducer(b, 7, c.epoch, c.sequence)
		if r := h.produce(t, b); r.Err != c.want {
			t.Errorf("epoch %d, sequence %d: %v, want %v", c.epoch, c.sequence, r.Err, c.want)
		}
	}
}

// TestAnUnreplicatedLogFollowsTheLimit checks an unreplicated log of a static cluster that was
// formatted by the first release of Lockstep. That release has stored the node's batch limit in the
// log. When the limit in the configuration is raised later, the log must accept larger batches, and
// recover them after a crash.
func TestAnUnreplicatedLogFollowsTheLimit(t *testing.T) {
	w, h := alone(t)
	h.produceAlone(t, batch("one"))
	h.crash()
	e, done := h.env(), false
	tasks := new(env.Tasks)
	h.do(func() {
		tasks.Go("as released", func(task *env.Task) {
			log := direct.New(e, tasks, direct.Config{Log: wal.Config{Dir: "groups/2", TailBytes: 1 << 20}, Trace: func(env.Event) {}}, func(err error) { t.Error(err) })
			if err := log.Open(task); err != nil {
				t.Error(err)
			}
			s := log.Settings()
			s.MaxBatchBytes = 8 << 10
			log.Configure(s)
			if err := log.Close(task); err != nil {
				t.Error(err)
			}
			done = true
		})
	})
	w.until(func() bool { return done }, "log with a limit")
	h.loop.End()
	h.start()
	w.until(func() bool { return h.node.Ready() }, "ready")
	if r := h.produceAlone(t, batch(strings.Repeat("x", 16<<10))); r.Err != engine.None {
		t.Fatalf("a batch that the node accepts: %v", r.Err)
	}
	h.crash()
	h.start()
	w.until(func() bool { return h.node.Ready() }, "ready again")
	if p := h.node.Metadata(nil).Partitions[1]; p.HighWatermark != 2 {
		t.Errorf("after a crash the log ends at %d", p.HighWatermark)
	}
}

// TestUnreplicatedCheckpoints checks that an unreplicated log makes checkpoints as often as
// Config.CheckpointBytes demands. They limit how much a start after a crash has to read.
func TestUnreplicatedCheckpoints(t *testing.T) {
	w := newWorld(t, 1, func(c *engine.Config) {
		c.Topology.Partitions[0].Unreplicated, c.CheckpointBytes = true, 100<<10
	})
	w.formatAndStart()
	h := w.nodes[0]
	w.until(func() bool { return h.node.Ready() }, "ready")
	for range 20 {
		if r := h.produce(t, batch(strings.Repeat("x", 50<<10))); r.Err != engine.None {
			t.Fatalf("%+v", r)
		}
	}
	if n := h.traced(env.EventCheckpoint); n < 2 {
		t.Errorf("%d checkpoints for 1,000 KiB, although one is due after 100 KiB", n)
	}
}

// TestAKilledNodeAnswersNothing kills a node while it writes a record to each of its partitions. Kill
// promises that no callback is called after that, although the process continues.
func TestAKilledNodeAnswersNothing(t *testing.T) {
	w, h := alone(t)
	w.leader()
	h.do(func() {
		for partition := range int32(2) {
			r := engine.ProduceRequest{Topic: "t", Partition: partition, Batch: batch("a"), LeaderEpoch: -1}
			h.node.Produce(r, func(r engine.ProduceResponse) { t.Errorf("partition %d: %+v", partition, r) })
		}
	})
	h.node.Kill()
	w.sleep(5 * time.Second)
}

// The log cannot be read at the start, so the node opens it again a second later. The stop has yet to close the
// other log when the opening ends.
func TestAStopSucceedsWhileAnUnreplicatedLogIsOpenedAgain(t *testing.T) {
	for wait := time.Duration(0); wait < 3*time.Second; wait += 50 * time.Millisecond {
		w := newWorld(t, 1, func(c *engine.Config) {
			c.Topology.Partitions[0].Unreplicated = true
			partitions(c, 2)
		})
		w.formatAndStart()
		w.produce("t", 0, "a")
		h := w.nodes[0]
		h.stopsWithin(t, time.Second)
		for _, name := range h.disk.Files() {
			if strings.HasPrefix(name, "groups/1/checkpoint-") {
				h.disk.FailReads(name, 0, h.disk.Size(name))
			}
		}
		h.start()
		w.until(func() bool { return h.node.Ready() }, "start")
		if s := h.partition("t"); s.State != engine.StateOpening {
			t.Fatalf("the log does not wait to be opened again: %+v", s)
		}
		h.disk.LiftFaults()
		h.disk.SetSlow(100 * time.Millisecond)
		w.sleep(wait)
		if err := h.stop().end(t, w); err != nil {
			t.Errorf("after %v: %v", wait, err)
		}
	}
}

package engine_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/lockstep-log/lockstep/engine"
	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/metadata"
)

// produceTo sends a batch to the leader of a partition, and returns the answer.
func (w *world) produceTo(g env.GroupID, topic, value string) engine.Code {
	w.t.Helper()
	h := w.leaderOf(g)
	var got *engine.ProduceResponse
	h.do(func() {
		h.node.Produce(engine.ProduceRequest{Topic: topic, Batch: batch(value), LeaderEpoch: -1}, func(r engine.ProduceResponse) { got = &r })
	})
	w.until(func() bool { return got != nil }, "answer to a produce")
	return got.Err
}

// TestCreationIsRepeatedAfterLimitIsLowered repeats a creation that the cluster would refuse by now. The topic
// exists, so the answer must be that of the first attempt.
func TestCreationIsRepeatedAfterLimitIsLowered(t *testing.T) {
	limits := map[env.NodeID]int{1: 32 << 10, 2: 32 << 10, 3: 32 << 10}
	w := newManaged(t, 3, func(c *engine.Config) { c.MaxBatchBytes = limits[c.Node] })
	w.formatAndStart()
	w.active(3)
	w.sleep(3 * time.Second) // wait until every node has announced its MaxBatchBytes
	larger := []metadata.Setting{{Key: metadata.MaxMessageBytes, Value: 32 << 10}}
	create := metadata.CreateTopic{Name: "a", Partitions: 1, Factor: 3, Configs: larger, Token: 7}
	first := w.administer(create)

	limits[3] = 8 << 10
	w.nodes[2].crash()
	w.nodes[2].start()
	w.sleep(3 * time.Second)
	if r := w.try(create); r.Err != engine.None || r.Answer != first {
		t.Errorf("the repetition got %+v, and the first attempt %+v", r, first)
	}
	create.Token = 9
	if r := w.try(create); r.Err != engine.Code(metadata.InvalidConfig) {
		t.Errorf("another creation got %+v", r)
	}
}

// TestCreationIsRepeatedBeforeItIsCommitted lowers the limit while the first attempt waits for a majority. That
// attempt succeeds, so no repetition may be called invalid.
func TestCreationIsRepeatedBeforeItIsCommitted(t *testing.T) {
	limit := 32 << 10
	w := newManaged(t, 3, func(c *engine.Config) { c.MaxBatchBytes = limit })
	w.formatAndStart()
	w.active(3)
	w.sleep(3 * time.Second) // wait until every node has announced its MaxBatchBytes
	larger := []metadata.Setting{{Key: metadata.MaxMessageBytes, Value: 32 << 10}}
	create := metadata.CreateTopic{Name: "a", Partitions: 1, Factor: 3, Configs: larger, Token: 7}
	controller := w.leader()
	var answers []engine.Code
	attempt := func() {
		controller.node.Administer(create, 0, func(r engine.AdminResponse) { answers = append(answers, r.Err) })
	}

	limit = 8 << 10
	followers := slices.DeleteFunc(slices.Clone(w.nodes), func(h *host) bool { return h == controller })
	for _, h := range followers {
		h.crash()
	}
	controller.do(attempt)
	for _, h := range followers {
		h.start()
	}
	for range 3000 {
		w.sleep(100 * time.Microsecond)
		controller.do(attempt)
	}
	w.sleep(5 * time.Second)
	if r := w.try(create); r.Err != engine.None {
		t.Fatalf("the last repetition got %+v", r)
	}
	if slices.Contains(answers, engine.Code(metadata.InvalidConfig)) {
		t.Error("a repetition was called invalid, but the topic was created")
	}
}

// TestBusyControllerRefusesAtOnce asks for an invalid topic while another command is not committed yet.
func TestBusyControllerRefusesAtOnce(t *testing.T) {
	w := newManaged(t, 3, func(*engine.Config) {})
	w.formatAndStart()
	w.active(3)
	invalid := metadata.CreateTopic{Name: "b", Configs: []metadata.Setting{{Key: metadata.LagMs, Value: 1}}, Token: 7}
	var got engine.AdminResponse
	h := w.leader()
	h.do(func() {
		h.node.Administer(metadata.CreateTopic{Name: "a", Partitions: 1, Factor: 3}, 0, func(engine.AdminResponse) {})
		h.node.Administer(invalid, 0, func(r engine.AdminResponse) { got = r })
	})
	w.sleep(time.Second)
	if got.Err != engine.Code(metadata.InvalidConfig) {
		t.Errorf("the answer is %+v", got)
	}
}

// TestLimitIsRaisedNodeByNode raises the batch limit of one node after the other. While any node
// still has the old limit, no topic may get a larger one, and partitions with a replica on that
// node must refuse larger batches. Other partitions may accept them.
func TestLimitIsRaisedNodeByNode(t *testing.T) {
	limits := map[env.NodeID]int{1: 32 << 10, 2: 32 << 10, 3: 8 << 10, 4: 32 << 10}
	w := newManaged(t, 4, func(c *engine.Config) { c.MaxBatchBytes = limits[c.Node] })
	w.formatAndStart()
	w.active(4)
	w.sleep(3 * time.Second) // wait until every node has announced its MaxBatchBytes
	larger := []metadata.Setting{{Key: metadata.MaxMessageBytes, Value: 32 << 10}}
	r := w.try(metadata.CreateTopic{Name: "a", Partitions: 1, Factor: 3, Configs: larger})
	if r.Err != engine.Code(metadata.InvalidConfig) || !strings.Contains(r.Text, "node 3 accepts batches of at most 8192 bytes") {
		t.Errorf("a topic with a larger limit: %+v", r)
	}
	with := w.administer(metadata.CreateTopic{Name: "with", Placement: [][]env.NodeID{{1, 2, 3}}}).(metadata.TopicCreated).First
	without := w.administer(metadata.CreateTopic{Name: "without", Placement: [][]env.NodeID{{1, 2, 4}}}).(metadata.TopicCreated).First
	large := strings.Repeat("x", 16<<10)
	if got := w.produceTo(with, "with", large); got != engine.MessageTooLarge {
		t.Errorf("a large batch for node 3: %v", got)
	}
	if got := w.produceTo(with, "with", "small"); got != engine.None {
		t.Errorf("a small batch: %v", got)
	}
	if got := w.produceTo(without, "without", large); got != engine.None {
		t.Errorf("a large batch for nodes that accept it: %v", got)
	}

	limits[3] = 32 << 10
	w.nodes[2].crash()
	w.nodes[2].start()
	w.sleep(3 * time.Second)
	if got := w.produceTo(with, "with", large); got != engine.None {
		t.Errorf("a large batch once node 3 accepts it: %v", got)
	}
	w.administer(metadata.AlterTopic{Name: "with", Set: larger})
}

// TestDifferencesAreReported gives node 2 a different Config.Tick. Events.Differs must be called once
// with this difference, and once more when the difference is gone.
func TestDifferencesAreReported(t *testing.T) {
	tick := 100 * time.Millisecond
	w := newManaged(t, 3, func(c *engine.Config) {
		if c.Node == 2 {
			c.Tick = tick
		}
	})
	w.formatAndStart()
	w.sleep(10 * time.Second)
	want := []string{"[tuning.tick is 50ms, and 100ms on node 2]"}
	if got := w.nodes[0].differs; fmt.Sprint(got) != fmt.Sprint(want) {
		t.Errorf("node 1 reports %q, want %q", got, want)
	}
	tick = 50 * time.Millisecond
	w.nodes[1].crash()
	w.nodes[1].start()
	w.sleep(10 * time.Second)
	if got := w.nodes[0].differs; fmt.Sprint(got) != fmt.Sprint(append(want, "[]")) {
		t.Errorf("then node 1 reports %q", got)
	}
}

// TestASharedAddressIsReported gives all nodes the same address for Kafka clients, and then corrects it
// on node 2.
func TestASharedAddressIsReported(t *testing.T) {
	second := "KAFKA:9092"
	w := newManaged(t, 3, func(c *engine.Config) {
		if c.KafkaAddress = "kafka:9092"; c.Node == 2 {
			c.KafkaAddress = second
		}
	})
	w.formatAndStart()
	w.sleep(10 * time.Second)
	if got := w.nodes[0].shares; len(got) == 0 || got[len(got)-1] != "[2 3]" {
		t.Errorf("node 1 has reported %q", got)
	}
	second = "kafka-2:9092"
	w.nodes[1].crash()
	w.nodes[1].shares = nil
	w.nodes[1].start()
	w.sleep(10 * time.Second)
	if got := w.nodes[0].shares; got[len(got)-1] != "[3]" || len(w.nodes[1].shares) > 0 {
		t.Errorf("then node 1 has reported %q, and node 2 %q", got, w.nodes[1].shares)
	}
}

// TestARemovedNodeLimitsNoBatches removes a node whose MaxBatchBytes is smaller than that of the other
// nodes. The removed node still runs and announces its limit, but the others must ignore it.
func TestARemovedNodeLimitsNoBatches(t *testing.T) {
	w := newManaged(t, 4, func(c *engine.Config) {
		if c.MaxBatchBytes = 32 << 10; c.Node == 4 {
			c.MaxBatchBytes = 8 << 10
		}
	})
	w.formatAndStart()
	w.active(4)
	w.sleep(3 * time.Second) // wait until every node has announced its MaxBatchBytes
	w.administer(metadata.RemoveNode{Node: 4, Force: true})
	w.sleep(10 * time.Second)
	if got := w.nodes[0].differs; len(got) != 2 || got[1] != "[]" {
		t.Errorf("node 1 has reported %q, and must not report the limit of node 4 any more", got)
	}
	larger := []metadata.Setting{{Key: metadata.MaxMessageBytes, Value: 32 << 10}}
	w.administer(metadata.CreateTopic{Name: "a", Partitions: 1, Factor: 3, Configs: larger})
}

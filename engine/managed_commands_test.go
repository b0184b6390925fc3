package engine_test

import (
	"slices"
	"testing"
	"time"

	"github.com/lockstep-log/lockstep/engine"
	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/metadata"
)

// askVia has a node pass a command on to the controller, and returns the answer.
func (w *world) askVia(h *host, c metadata.Command) (got engine.AdminResponse) {
	w.t.Helper()
	answered := false
	h.do(func() { h.node.AskController(c, 0, func(r engine.AdminResponse) { got, answered = r, true }) })
	w.until(func() bool { return answered }, "answer to a command that was passed on")
	return got
}

// TestEveryNodePassesCommandsOn checks that a command has the same answer at every node, and that
// the name of a deleted topic can be used again at once.
func TestEveryNodePassesCommandsOn(t *testing.T) {
	w := newManaged(t, 3, nil)
	w.formatAndStart()
	w.active(3)
	for _, h := range w.nodes {
		created, ok := w.askVia(h, metadata.CreateTopic{Name: "a", Partitions: 2}).Answer.(metadata.TopicCreated)
		if !ok || created.Partitions != 2 {
			t.Fatalf("node %d created %+v", h.id, created)
		}
		w.until(func() bool { return w.nodes[2].node.Cluster().Topic("a") != nil }, "the topic on the last node")
		w.settled("a", 1, 2, 3)
		if r := w.askVia(h, metadata.CreateTopic{Name: "a", Partitions: 2}); r.Err != engine.Code(metadata.TopicAlreadyExists) || r.Text == "" {
			t.Errorf("node %d creates a topic twice: %+v", h.id, r)
		}
		if r := w.askVia(h, metadata.DeleteTopic{Name: "a", ID: created.ID}); r.Err != engine.None {
			t.Errorf("node %d deletes a topic: %+v", h.id, r)
		}
	}
}

// TestDryRunChangesNothing checks that DryRun returns the answer to a command and the resulting
// metadata, but does not apply the command.
func TestDryRunChangesNothing(t *testing.T) {
	w := newManaged(t, 3, nil)
	w.formatAndStart()
	w.active(3)
	for _, h := range w.nodes {
		next, r := h.node.DryRun(metadata.CreateTopic{Name: "a", Partitions: 2})
		if r.Err != engine.None || next.Topic("a") == nil || next.Topic("a").Factor != 3 || h.node.Cluster().Topic("a") != nil {
			t.Errorf("node %d: %+v", h.id, r)
		}
		invalid := metadata.CreateTopic{Name: "a", Partitions: -3}
		if next, r := h.node.DryRun(invalid); r.Err != engine.Code(metadata.InvalidPartitions) || next != nil {
			t.Errorf("node %d: %+v", h.id, r)
		}
	}
}

// TestElectPreferred changes the preferred leader of a partition, and asks each node in turn for an
// election. The preferred leader must lead at once. Without the request, leadership would move only
// after some seconds.
func TestElectPreferred(t *testing.T) {
	w := newManaged(t, 4, nil)
	w.formatAndStart()
	w.active(4)
	group := w.administer(metadata.CreateTopic{Name: "a", Placement: [][]env.NodeID{{1, 2, 3}}}).(metadata.TopicCreated).First
	w.produce("a", 0, "one")
	leader := func() env.NodeID { return w.nodes[0].node.Metadata([]string{"a"}).Partitions[0].Leader }
	w.until(func() bool { return leader() == 1 }, "the first preferred leader")
	for i, order := range [][]env.NodeID{{2, 1, 3}, {3, 1, 2}, {1, 2, 3}, {2, 3, 1}} {
		h := w.nodes[i]
		w.administer(metadata.Reassign{Moves: []metadata.Move{{Group: group, Nodes: order}}})
		w.until(func() bool { return h.node.Cluster().Partition(group).Targets[0] == order[0] }, "the new order")
		began := w.k.Now()
		code, answered := engine.UnknownServerError, false
		h.do(func() { h.node.ElectPreferred("a", 0, 0, func(c engine.Code) { code, answered = c, true }) })
		w.until(func() bool { return answered }, "answer to an election")
		if took := time.Duration(w.k.Now() - began); code != engine.None || leader() != order[0] || took > 2*time.Second {
			t.Errorf("node %d: %v after %v, and node %d leads instead of %d", h.id, code, took, leader(), order[0])
		}
	}
	code := engine.None
	w.nodes[0].do(func() { w.nodes[0].node.ElectPreferred("b", 0, 0, func(c engine.Code) { code = c }) })
	w.until(func() bool { return code != engine.None }, "answer to an election")
	if code != engine.UnknownTopicOrPartition {
		t.Errorf("a partition that does not exist: %v", code)
	}
}

func TestALateCopyOfACommandIsNotExecuted(t *testing.T) {
	w := newManaged(t, 3, nil)
	w.formatAndStart()
	w.active(3)
	w.administer(metadata.CreateTopic{Name: "a", Partitions: 1})
	controller, h, _ := w.roles()
	var frames [][]byte
	w.watch = func(from, to env.NodeID, _ env.Lane, frame []byte) {
		if from == h.id && to == controller.id {
			frames = append(frames, slices.Clone(frame))
		}
	}
	for _, minISR := range []int64{1, 3} {
		set := []metadata.Setting{{Key: metadata.MinISR, Value: minISR}}
		if r := w.askVia(h, metadata.AlterTopic{Name: "a", Set: set}); r.Err != engine.None {
			t.Fatal(r)
		}
		w.watch = nil
	}
	for _, frame := range frames {
		controller.receive(h.id, frame)
	}
	w.sleep(time.Second)
	if minISR, _ := controller.node.Cluster().Topic("a").Configs.Get(metadata.MinISR); minISR != 3 {
		t.Errorf("min ISR has gone back to %d", minISR)
	}
}

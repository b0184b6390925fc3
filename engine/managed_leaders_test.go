package engine_test

import (
	"slices"
	"testing"
	"time"

	"github.com/lockstep-log/lockstep/engine"
	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/metadata"
	"github.com/lockstep-log/lockstep/engine/wire"
)

// TestALostReportOfALeaderIsRepeated drops the reports of a new leader for a moment. A node without a
// replica must name that leader within 10 s. The second transfer comes just after a repetition, when
// the wait for the next one is longest.
func TestALostReportOfALeaderIsRepeated(t *testing.T) {
	w := newManaged(t, 4, func(c *engine.Config) { c.LeadersAtOnce = 0 })
	w.formatAndStart()
	w.active(4)
	g := w.administer(metadata.CreateTopic{Name: "a", Placement: [][]env.NodeID{{1, 2, 3}}}).(metadata.TopicCreated).First
	w.sleep(2 * time.Second)
	named := func() env.NodeID { return w.nodes[3].statusOf("a", 0).Leader }
	for range 2 {
		from := w.leaderOf(g)
		to := from.id%3 + 1
		lose[*wire.Leads](w, to)
		if code := ask(t, from, func(done func(engine.Code)) { from.node.TransferLeader("a", 0, to, done) }); code != engine.None {
			t.Fatal(code)
		}
		w.sleep(2 * time.Second)
		if named() != from.id {
			t.Fatalf("node 4 names node %d although the reports were lost", named())
		}
		w.rewrite = nil
		began := w.k.Now()
		w.until(func() bool { return named() == to }, "new leader at the node without a replica")
		if took := time.Duration(w.k.Now() - began); took > 10*time.Second {
			t.Errorf("node 4 named the old leader for another %v", took)
		}
	}
}

// The partition is placed on more nodes than the cluster has left, but not on the new one.
func TestANewNodeLearnsTheLeaderOfAPartitionOnRemovedNodes(t *testing.T) {
	w := kafkaCluster(t, 5, nil)
	w.place("t", w.nodes...)
	for _, h := range w.nodes[3:] {
		h.crash()
		w.administer(metadata.RemoveNode{Node: h.id, Force: true})
	}
	added := w.join()
	w.sleep(15 * time.Second)
	if p := added.partition("t"); p.Leader != 1 || slices.Contains(p.Replicas, added.id) {
		t.Errorf("want node 1 as the leader, and no replica on the new node: %+v", p)
	}
}

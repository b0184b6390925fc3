package engine_test

import (
	"errors"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/lockstep-log/lockstep/engine"
	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/metadata"
)

// TestMetadataThatContradictsItsLeaderIsADifference sets a node of a managed cluster back to a snapshot, so that
// the metadata parts as well as the log. With one node ended and one replica out of service, no controller is
// left. The operator must hear why, and must be able to go on with the acknowledged records.
func TestMetadataThatContradictsItsLeaderIsADifference(t *testing.T) {
	w, _ := topicT(t, true, quiescing)
	w.produce("t", 0, "first")
	w.sleep(time.Second)
	one, two, three := w.nodes[0], w.nodes[1], w.nodes[2]
	three.crash()
	backup := two.disk.Backup()
	w.sleep(5 * time.Second)
	w.administer(metadata.CreateTopic{Name: "later", Placement: [][]env.NodeID{{1}}})
	w.produce("t", 0, "acknowledged")
	w.sleep(2 * time.Second)
	one.crash()
	two.crash()
	two.disk.Restore(backup)
	for range 2 { // the second start takes these two beyond the terms of node 1
		two.start()
		three.start()
		w.produce("t", 0, "other")
		w.sleep(5 * time.Second)
		two.crash()
		three.crash()
	}
	two.start()
	three.start()
	w.sleep(5 * time.Second)
	one.start()
	w.awaitDiffers(one, three)
	w.sleep(10 * time.Second)
	if !errors.Is(two.failed, engine.ErrOutdated) {
		t.Fatalf("node 2: %v", two.failed)
	}
	found := one.node.Differences()
	if !slices.ContainsFunc(found, func(d engine.Difference) bool {
		return d.Topic == "" && !d.Stopped && strings.Contains(d.Text, "the state on node 1 is out of service") && strings.Contains(d.Text, "in the leader's log")
	}) {
		t.Errorf("node 1 reports %+v", found)
	}

	for _, h := range w.nodes {
		h.crash()
	}
	if remains, err := one.takeOver(nil); err != nil || len(remains.Broken()) > 0 {
		t.Fatalf("there is %+v, %v", remains, err)
	}
	one.start()
	if got := w.records("t", 0); !slices.Equal(got, []string{"first", "acknowledged", "end"}) || one.node.Differences() != nil {
		t.Errorf("node 1 has %q, and reports %+v", got, one.node.Differences())
	}
	w.produce("later", 0, "the topic is still there")
}

func TestATopicWithAStoppedLogCanBeDeletedAndCreatedAgain(t *testing.T) {
	w, g := topicT(t, true, quiescing)
	odd := w.forge(g)
	w.awaitDiffers(w.nodes...)
	w.sleep(2 * time.Second)
	w.rewrite = nil
	odd.crash() // it returns with its stopped replica of the old topic
	w.administer(metadata.DeleteTopic{Name: "t"})
	w.sleep(5 * time.Second)
	odd.start()
	w.sleep(5 * time.Second)
	w.administer(metadata.CreateTopic{Name: "t", Partitions: 1, Factor: 3})
	w.sleep(time.Second)
	w.produce("t", 0, "new")
	w.allHave(odd.statusOf("t", 0).Group, "new")
}

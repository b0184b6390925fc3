package engine_test

import (
	"testing"
	"time"

	"github.com/lockstep-log/lockstep/engine/announce"
)

// TestAFeatureIsUsedOnceEveryNodeHasAnnouncedIt checks that a new feature is used once every node
// has announced it, and not while a node may still run an older program.
func TestAFeatureIsUsedOnceEveryNodeHasAnnouncedIt(t *testing.T) {
	w := newWorld(t, 3, nil)
	w.formatAndStart()
	knows := func(h *host, f announce.Feature) (all bool) {
		h.do(func() { all = h.node.EveryNodeKnows(f) })
		return all
	}
	for _, h := range w.nodes {
		w.until(func() bool { return knows(h, announce.TimedIDs) }, "announcement of all nodes")
		if knows(h, 63) {
			t.Errorf("node %d: all nodes know a feature that no program has", h.id)
		}
	}
	w.nodes[2].crash()
	w.sleep(5 * time.Second)
	if !knows(w.nodes[0], announce.TimedIDs) {
		t.Error("what a node has announced is forgotten while it is down")
	}
	w.nodes[0].crash()
	w.nodes[0].start()
	w.sleep(5 * time.Second)
	if knows(w.nodes[0], announce.TimedIDs) {
		t.Error("a node that has been silent since this one started counts as one that knows the feature")
	}
	w.nodes[2].start()
	w.until(func() bool { return knows(w.nodes[0], announce.TimedIDs) }, "announcement of the node that came back")
}

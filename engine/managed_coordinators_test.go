package engine_test

import (
	"strings"
	"testing"
	"time"

	"github.com/lockstep-log/lockstep/engine"
	"github.com/lockstep-log/lockstep/engine/announce"
	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/metadata"
)

func (h *host) findGroup() env.NodeID {
	return ask(h.w.t, h, func(done func(env.NodeID)) { h.node.FindCoordinator("x", time.Second, done) })
}

// awaitCoordinators waits until a group has a coordinator, and a producer has a transactional id.
func (w *world) awaitCoordinators() {
	w.t.Helper()
	w.retry("coordinator of a group", func(h *host) bool { return h.findGroup() != 0 })
	w.transactor()
}

// awaitGroupReplicas waits until each partition of the groups' topic is on all three nodes.
func (w *world) awaitGroupReplicas() {
	w.t.Helper()
	w.until(func() bool {
		replicas, _ := w.groupReplicas()
		moving := w.leader().node.Cluster().MovingCount()
		return replicas[1] == 16 && replicas[2] == 16 && replicas[3] == 16 && moving == 0
	}, "three replicas of each partition")
}

// TestAMajorityOfTheFirstNodesHasCoordinators starts two of three nodes, and the third one much later.
func TestAMajorityOfTheFirstNodesHasCoordinators(t *testing.T) {
	w := newManaged(t, 3, nil)
	late := w.nodes[2]
	w.nodes = w.nodes[:2]
	w.formatAndStart()
	w.awaitCoordinators()
	if replicas, _ := w.groupReplicas(); replicas[1] != 16 || replicas[2] != 16 {
		t.Errorf("the groups have the replicas %v, want all on both nodes", replicas)
	}
	if !w.leader().node.EveryNodeKnows(announce.RevisedCommands) {
		t.Error("a node that has never run holds up the newest commands")
	}
	// Other topics do not grow by themselves, so they get two replicas only if somebody asks for that.
	r := w.try(metadata.CreateTopic{Name: "a", Partitions: 1})
	if r.Err != engine.Code(metadata.InvalidReplicationFactor) || !strings.Contains(r.Text, "node 3 has not") {
		t.Errorf("a topic with the default number of replicas: %+v", r)
	}
	w.administer(metadata.CreateTopic{Name: "a", Partitions: 1, Factor: 2})

	w.nodes = append(w.nodes, late)
	if err := late.format(); err != nil {
		t.Fatal(err)
	}
	late.start()
	w.awaitGroupReplicas()
	w.nodes[0].crash()
	w.awaitCoordinators()
}

// TestCoordinatorsDoNotWaitForANodeThatIsDown restarts two nodes while the third is down, so that they do not know
// which version it has.
func TestCoordinatorsDoNotWaitForANodeThatIsDown(t *testing.T) {
	w := newManaged(t, 3, nil)
	w.formatAndStart()
	w.active(3)
	w.nodes[2].crash()
	for _, h := range w.nodes[:2] {
		h.crash()
		h.start()
	}
	w.awaitCoordinators()
	if w.leader().node.EveryNodeKnows(announce.RevisedCommands) {
		t.Error("the node that is down may have the previous release, but counts as upgraded")
	}
}

func TestCoordinatorsDoNotWaitForANodeThatWasOnlyAdded(t *testing.T) {
	w := newManaged(t, 1, nil)
	w.formatAndStart()
	w.active(1)
	w.administer(metadata.RegisterNode{Node: 2, Address: "node2:1"})
	w.awaitCoordinators()
}

func TestANodeSaysWhyThereIsNoCoordinator(t *testing.T) {
	w := newManaged(t, 3, nil)
	w.formatAndStart()
	w.active(3)
	h := w.leader()
	expect := func(want string) {
		t.Helper()
		found := h.findGroup()
		if why := h.node.WhyNoCoordinator("x", false); found != 0 || !strings.Contains(why, want) {
			t.Errorf("the coordinator is %d, and the reason %q, want none and %q", found, why, want)
		}
	}
	w.awaitCoordinators()
	w.eachOther(h, (*host).crash)
	w.sleep(time.Minute)
	expect("has no leader")
	w.nodes[h.id%3].start()
	w.awaitCoordinators()
}

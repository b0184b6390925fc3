package engine_test

import (
	"testing"
	"time"

	"github.com/lockstep-log/lockstep/engine"
	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/internal/transactions"
	"github.com/lockstep-log/lockstep/engine/metadata"
	"github.com/lockstep-log/lockstep/internal/shorttest"
)

// groupReplicas returns how many replicas of GroupTopic each node has, and how many it should lead.
func (w *world) groupReplicas() (replicas, leaders map[env.NodeID]int) {
	s := w.leader().node.Cluster()
	replicas, leaders = map[env.NodeID]int{}, map[env.NodeID]int{}
	for p := range s.Partitions(s.Topic(engine.GroupTopic)) {
		leaders[p.Targets[0]]++
		for _, n := range p.Targets {
			replicas[n]++
		}
	}
	return replicas, leaders
}

// TestTheTopicOfGroupsGrowsWithTheCluster adds two nodes to a single one, which is lost afterwards. In one
// case, the cluster has grown while its controller moved nothing, as that of an earlier release.
func TestTheTopicOfGroupsGrowsWithTheCluster(t *testing.T) {
	shorttest.Skip(t)
	for _, earlier := range []bool{false, true} {
		moves := !earlier
		w := newManaged(t, 1, func(c *engine.Config) {
			if !moves {
				c.MovesAtOnce = 0
			}
		})
		w.formatAndStart()
		w.active(1)
		w.administer(metadata.CreateTopic{Name: "t", Partitions: 1})
		x := w.transactor()
		w.join()
		w.sleep(20 * time.Second)
		if replicas, _ := w.groupReplicas(); replicas[2] != 0 {
			t.Errorf("with two nodes, the replicas are %v", replicas)
		}
		w.join()
		w.active(3)
		if moves = true; earlier {
			w.restartAll()
		}
		w.sleep(20 * time.Second)
		replicas, leaders := w.groupReplicas()
		for _, h := range w.nodes {
			if replicas[h.id] != 16 || leaders[h.id] < 5 {
				t.Errorf("the replicas are %v, and the leaders %v", replicas, leaders)
			}
		}
		if s := w.leader().node.Cluster(); s.MovingCount() != 0 ||
			len(s.Partition(s.Topic("t").Group(0)).Targets) != 1 {
			t.Error("partitions still move, or the user's topic has grown")
		}
		w.nodes[0].crash()
		before := x.id
		x.do(initX)
		if want := (transactions.Producer{ID: before.ID, Epoch: before.Epoch + 1}); x.id != want {
			t.Errorf("without the first node, the producer is %+v, want %+v", x.id, want)
		}
	}
}

// TestAGrownClusterCanShrink takes replicas away, so that a node can be removed. They must return only with
// a third node, or if no node is drained in time.
func TestAGrownClusterCanShrink(t *testing.T) {
	shorttest.Skip(t)
	w := newManaged(t, 1, nil)
	w.formatAndStart()
	w.active(1)
	w.transactor()
	w.join()
	w.join()
	w.sleep(20 * time.Second)
	var fewer metadata.Reassign
	s := w.leader().node.Cluster()
	for p := range s.Partitions(s.Topic(engine.GroupTopic)) {
		fewer.Moves = append(fewer.Moves, metadata.Move{Group: p.Group, Nodes: []env.NodeID{1}})
	}
	w.administer(fewer)
	expect := func(after time.Duration, nodes int) {
		t.Helper()
		w.sleep(after)
		if replicas, _ := w.groupReplicas(); len(replicas) != nodes || replicas[1] != 16 {
			t.Fatalf("the replicas are %v, want %d nodes", replicas, nodes)
		}
	}
	expect(9*time.Minute, 1)
	expect(2*time.Minute, 3)
	w.administer(fewer)
	w.administer(metadata.DrainNode{Node: 3})
	expect(20*time.Second, 1)
	w.administer(metadata.RemoveNode{Node: 3})
	w.join()
	expect(20*time.Second, 3)
}

func TestTheFirstGroupWorksWhileOneOfThreeNodesIsDrained(t *testing.T) {
	w := newManaged(t, 3, nil)
	w.formatAndStart()
	w.active(3)
	w.administer(metadata.DrainNode{Node: 3})
	found := false
	w.until(func() bool {
		h := w.nodes[0]
		h.do(func() { h.node.FindCoordinator("a", time.Second, func(id env.NodeID) { found = id != 0 }) })
		w.sleep(time.Second)
		return found
	}, "coordinator")
	w.administer(metadata.UndrainNode{Node: 3})
	w.until(func() bool {
		replicas, _ := w.groupReplicas()
		return replicas[3] == replicas[1]
	}, "third replica of each partition")
}

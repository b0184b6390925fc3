package engine_test

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"go.etcd.io/raft/v3/raftpb"

	"github.com/lockstep-log/lockstep/engine"
	"github.com/lockstep-log/lockstep/engine/announce"
	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/metadata"
	"github.com/lockstep-log/lockstep/engine/wire"
	"github.com/lockstep-log/lockstep/netmodel"
)

// servesKafka gives each node an address for Kafka clients.
func servesKafka(c *engine.Config) { c.KafkaAddress = fmt.Sprintf("node%d:9092", c.Node) }

// missing returns what a node cannot tell Kafka clients about a cluster with topic "t", although all
// nodes work.
func (h *host) missing(nodes, count int) (out []string) {
	m := h.node.Metadata(nil)
	for id := range env.NodeID(nodes) {
		if h.node.ClientAddress(id+1) == "" {
			out = append(out, fmt.Sprintf("address of node %d", id+1))
		}
	}
	if len(m.Partitions) != count {
		out = append(out, fmt.Sprintf("%d partitions", count-len(m.Partitions)))
	}
	for _, p := range m.Partitions {
		if p.Leader == 0 {
			out = append(out, fmt.Sprintf("leader of %s-%d", p.Topic, p.Partition))
		}
	}
	return out
}

// watchKnowledge records how often the node has begun to know the cluster, and what it did not know
// then.
func (h *host) watchKnowledge(nodes, count int) (known *int, missing *[]string) {
	known, missing = new(int), new([]string)
	h.onKnows = func(knows bool) {
		if knows {
			*known++
			*missing = append(*missing, h.missing(nodes, count)...)
		}
	}
	return known, missing
}

// TestANodeKnowsTheClusterBeforeKafkaClientsUseIt restarts the nodes of a cluster, one after the other
// and all at once. Clients must not reach a node before it knows all nodes, topics and leaders.
func TestANodeKnowsTheClusterBeforeKafkaClientsUseIt(t *testing.T) {
	for name, static := range map[string]bool{"managed": false, "static": true} {
		t.Run(name, func(t *testing.T) {
			const count = 6
			var w *world
			if static {
				w = newWorld(t, 3, func(c *engine.Config) { servesKafka(c); partitions(c, count) })
				w.formatAndStart()
			} else {
				w = newManaged(t, 3, servesKafka)
				w.formatAndStart()
				w.active(3)
				w.administer(metadata.CreateTopic{Name: "t", Partitions: count, Factor: 2})
			}
			allKnow := func() bool {
				for _, h := range w.nodes {
					if !h.node.KnowsCluster() {
						return false
					}
				}
				return true
			}
			w.until(allKnow, "knowledge of a new cluster")
			w.sleep(5 * time.Second)
			for _, h := range w.nodes {
				known, missing := h.watchKnowledge(3, count)
				if err := h.stop().end(t, w); err != nil || h.node.KnowsCluster() {
					t.Errorf("node %d: %v, and Kafka clients may still use it", h.id, err)
				}
				h.over()
				w.eachOther(h, func(other *host) {
					if a := other.node.ClientAddress(h.id); a != "" {
						t.Errorf("node %d names node %d, which has stopped", other.id, h.id)
					}
				})
				h.start()
				w.until(func() bool { return *known == 1 }, "knowledge after a restart")
				if len(*missing) > 0 {
					t.Errorf("node %d serves Kafka clients without: %v", h.id, *missing)
				}
				w.until(func() bool {
					all := true
					w.eachOther(h, func(other *host) { all = all && other.node.ClientAddress(h.id) != "" })
					return all
				}, "address of the node that has returned")
			}
			for _, h := range w.nodes {
				h.crash()
			}
			counts, missing := make([]*int, 3), make([]*[]string, 3)
			for i, h := range w.nodes {
				counts[i], missing[i] = h.watchKnowledge(3, count)
				h.start()
			}
			w.until(allKnow, "knowledge after a power loss")
			for i := range w.nodes {
				if len(*missing[i]) > 0 || *counts[i] != 1 {
					t.Errorf("node %d serves Kafka clients without: %v", i+1, *missing[i])
				}
			}
		})
	}
}

// TestANodeWithoutTheControllerDoesNotServeKafkaClients restarts a node that is cut off from the
// others. Its metadata may be old, so clients must not use it. A node that is cut off later goes on.
func TestANodeWithoutTheControllerDoesNotServeKafkaClients(t *testing.T) {
	w := newManaged(t, 3, servesKafka)
	w.formatAndStart()
	w.active(3)
	last := w.nodes[2]
	w.until(func() bool { return last.node.KnowsCluster() }, "knowledge of a new cluster")
	link := func(change func(from, to netmodel.Addr)) {
		w.eachOther(last, func(h *host) {
			change(netmodel.Addr(last.id), netmodel.Addr(h.id))
			change(netmodel.Addr(h.id), netmodel.Addr(last.id))
		})
	}
	link(w.net.Cut)
	w.sleep(20 * time.Second)
	if !last.node.KnowsCluster() || last.node.ClientAddress(1) == "" {
		t.Error("a node that loses its connections forgets the cluster")
	}
	last.crash()
	last.start()
	w.sleep(20 * time.Second)
	if last.node.KnowsCluster() {
		t.Error("clients may use a node that has started without the controller")
	}
	link(w.net.Heal)
	w.until(func() bool { return last.node.KnowsCluster() }, "knowledge after the connections were repaired")
	w.administer(metadata.RemoveNode{Node: 3, Force: true})
	w.until(func() bool { return !last.node.KnowsCluster() }, "end of a removed node")
}

// TestSilentNodesAreOffline checks that Kafka clients are not sent to a node that has been silent for a
// while, that a new controller does not bring it back, and that the node is there again soon after its
// return.
func TestSilentNodesAreOffline(t *testing.T) {
	for name, static := range map[string]bool{"managed": false, "static": true} {
		t.Run(name, func(t *testing.T) {
			w := newManaged(t, 4, servesKafka)
			if static {
				w = newWorld(t, 4, servesKafka)
			}
			w.formatAndStart()
			lost := w.nodes[3]
			listed := func() (count int) { // on how many nodes clients learn the address of the lost node
				w.eachOther(lost, func(h *host) {
					if h.loop.Alive() && h.node.ClientAddress(lost.id) != "" {
						count++
					}
				})
				return count
			}
			w.until(func() bool { return listed() == 3 }, "addresses")
			w.sleep(time.Minute)
			if w.leader() == lost {
				lost = w.nodes[0]
			}
			lost.crash()
			w.sleep(7 * time.Second)
			if listed() != 3 {
				t.Error("a node is offline after 7 s")
			}
			w.sleep(6 * time.Second)
			if n := listed(); n != 0 {
				t.Errorf("after 13 s, %d nodes still name the node that is down", n)
			}
			old := w.leader()
			old.crash()
			w.sleep(2 * time.Second) // another node must become the controller: a restarted one has forgotten the list
			old.start()
			for range 100 {
				w.sleep(200 * time.Millisecond)
				if n := listed(); n != 0 && !static {
					t.Fatalf("a new controller brings back the node that is down: %d nodes name it", n)
				}
			}
			lost.start()
			started := w.k.Now()
			w.until(func() bool { return listed() == 3 }, "address of the node that has returned")
			if took := time.Duration(w.k.Now() - started); took > 3*time.Second {
				t.Errorf("the node is back after %v", took)
			}
		})
	}
}

// withUnreplicated returns a static cluster in which only node 1 has partition 1.
func withUnreplicated(t *testing.T) *world {
	t.Helper()
	w := newWorld(t, 3, func(c *engine.Config) {
		servesKafka(c)
		c.Topology.Partitions = append(c.Topology.Partitions, engine.Partition{
			Group: 2, Topic: "t", Partition: 1, MinISR: 1, Unreplicated: true, Replicas: []engine.ReplicaInfo{{Node: 1, ID: 201}},
		})
	})
	w.formatAndStart()
	return w
}

// franz-go ignores an answer without an epoch once it knows one.
func TestEachNodeKnowsTheEpochOfAnUnreplicatedPartition(t *testing.T) {
	w := withUnreplicated(t)
	w.leader()
	for _, h := range w.nodes {
		if epoch := h.node.Metadata(nil).Partitions[1].LeaderEpoch; epoch != 0 {
			t.Errorf("node %d names the epoch %d", h.id, epoch)
		}
	}
}

func TestTheNodeOfAnUnreplicatedPartitionOpensItsPortSoon(t *testing.T) {
	w := withUnreplicated(t)
	w.leader()
	for _, h := range w.nodes {
		h.crash()
	}
	h := w.nodes[0]
	h.start()
	if took := w.took(h.node.KnowsCluster, "open port"); took > 2*time.Second {
		t.Errorf("the port was closed for %v", took)
	}
}

// A node whose own messages get lost still learns that it is offline. It may become the controller before that is revoked.
func TestANewControllerIsNotOffline(t *testing.T) {
	w := newManaged(t, 3, nil)
	w.formatAndStart()
	w.active(3)
	old, second, unheard := w.roles()
	var offline []uint64
	w.loseIf(func(from, _ env.NodeID, m wire.Message) bool {
		if o, ok := m.Control.(*wire.NodeStatus); ok {
			if note, err := announce.Decode(o.Note); err == nil && note.Term > 0 {
				offline = note.Offline
			}
		}
		return from == second.id && m.Raft.GetType() == raftpb.MsgPreVote
	})
	w.sleep(5 * time.Second)
	w.eachOther(unheard, func(h *host) { w.net.Cut(netmodel.Addr(unheard.id), netmodel.Addr(h.id)) })
	w.until(func() bool { return slices.Contains(offline, uint64(unheard.id)) }, "offline node")
	w.sleep(time.Second)
	old.crash()
	w.link(unheard, second, w.net.Heal)
	w.sleep(15 * time.Second)
	if !slices.Equal(offline, []uint64{uint64(old.id)}) {
		t.Errorf("node %d is down, and node %d reports %v as offline", old.id, w.leader().id, offline)
	}
}

func TestClientsDoNotWaitForAFirstNodeThatHasNeverRun(t *testing.T) {
	w := newManaged(t, 3, nil)
	for _, h := range w.nodes {
		if err := h.format(); err != nil {
			t.Fatal(err)
		}
	}
	w.nodes[0].start()
	w.nodes[1].start()
	controller := w.leader()
	w.sleep(500 * time.Millisecond)
	if !controller.node.KnowsCluster() {
		t.Error("the controller does not serve clients yet")
	}
}

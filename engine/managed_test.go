package engine_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/lockstep-log/lockstep/diskmodel"
	"github.com/lockstep-log/lockstep/engine"
	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/env/envtest"
	"github.com/lockstep-log/lockstep/engine/metadata"
	"github.com/lockstep-log/lockstep/engine/quiet"
	"github.com/lockstep-log/lockstep/netmodel"
)

// newManaged returns a managed cluster that is not formatted yet.
func newManaged(t testing.TB, nodes int, tune func(*engine.Config)) *world {
	t.Helper()
	return newManagedOn(t, nodes, diskmodel.DefaultConfig(), tune)
}

// newManagedOn is newManaged with other disks.
func newManagedOn(t testing.TB, nodes int, disks diskmodel.Config, tune func(*engine.Config)) *world {
	t.Helper()
	return newWorldOn(t, nodes, disks, func(c *engine.Config) {
		c.Topology.Partitions = nil
		for i := range nodes {
			c.Topology.Metadata = append(c.Topology.Metadata, engine.ReplicaInfo{Node: env.NodeID(i + 1), ID: env.ReplicaID(i + 1)})
		}
		for i := range c.Topology.Nodes {
			c.Topology.Nodes[i].Address = fmt.Sprintf("node%d:1", i+1)
		}
		if tune != nil {
			tune(c)
		}
	})
}

// join announces a new node to the cluster, formats it with FormatJoin, and starts it.
func (w *world) join() *host {
	w.t.Helper()
	id := env.NodeID(len(w.nodes) + 1)
	h := &host{w: w, id: id, disk: diskmodel.New(w.k, uint64(id), diskmodel.DefaultConfig()), rand: w.k.Rand("test", uint64(id))}
	w.administer(metadata.RegisterNode{Node: id, Address: fmt.Sprintf("node%d:1", id)})
	w.nodes = append(w.nodes, h)
	if err := h.formatAs(engine.FormatJoin); err != nil {
		w.t.Fatal(err)
	}
	h.start()
	return h
}

// try sends a command to the controller, repeats it after transient errors, and returns the answer.
func (w *world) try(c metadata.Command) engine.AdminResponse {
	w.t.Helper()
	var got *engine.AdminResponse
	for got == nil || got.Err.Transient() {
		got = nil
		h := w.leader()
		h.do(func() { h.node.Administer(c, 0, func(r engine.AdminResponse) { got = &r }) })
		w.until(func() bool { return got != nil }, "answer to a command")
	}
	return *got
}

func (w *world) administer(c metadata.Command) metadata.Answer {
	w.t.Helper()
	r := w.try(c)
	if r.Err != engine.None {
		w.t.Fatalf("%T: %v: %s", c, r.Err, r.Text)
	}
	return r.Answer
}

// active waits until the metadata on every node has the given number of active nodes.
func (w *world) active(nodes int) {
	w.t.Helper()
	w.until(func() bool {
		for _, h := range w.nodes {
			n := 0
			if !h.loop.Alive() {
				continue
			}
			if h.node.Cluster() == nil {
				return false
			}
			for one := range h.node.Cluster().Nodes() {
				if one.State == metadata.Active {
					n++
				}
			}
			if n != nodes {
				return false
			}
		}
		return true
	}, fmt.Sprintf("%d active nodes", nodes))
}

// produce appends a record through the leader of the partition, and returns its offset.
func (w *world) produce(topic string, number int32, value string) int64 {
	w.t.Helper()
	return w.produceBatch(topic, number, batch(value))
}

func (w *world) produceBatch(topic string, number int32, b []byte) int64 {
	w.t.Helper()
	offset := int64(-1)
	for end := w.k.Now() + int64(time.Minute); offset < 0; w.sleep(10 * time.Millisecond) {
		if w.k.Now() > end {
			w.t.Fatalf("within a minute no node accepts a record of %s/%d", topic, number)
		}
		for _, h := range w.nodes {
			if !h.loop.Alive() || !h.node.Ready() || offset >= 0 {
				continue
			}
			answered := false
			h.do(func() {
				h.node.Produce(engine.ProduceRequest{Topic: topic, Partition: number, Batch: b, LeaderEpoch: -1}, func(r engine.ProduceResponse) {
					answered = true
					if r.Err == engine.None {
						offset = r.BaseOffset
					}
				})
			})
			w.until(func() bool { return answered }, "answer to a produce")
		}
	}
	return offset
}

func TestCreateTopicAndProduce(t *testing.T) {
	w := newManaged(t, 3, nil)
	w.formatAndStart()
	w.active(3)
	created := w.administer(metadata.CreateTopic{Name: "a", Partitions: 4, Factor: 3}).(metadata.TopicCreated)
	if created.Partitions != 4 {
		t.Fatalf("%+v", created)
	}
	for i := range int32(4) {
		if at := w.produce("a", i, "one"); at != 0 {
			t.Errorf("partition %d: the first record is at %d", i, at)
		}
	}
	w.restartAll()
	for i := range int32(4) {
		if at := w.produce("a", i, "two"); at != 1 {
			t.Errorf("partition %d: after a restart the second record is at %d", i, at)
		}
	}
}

// settled waits until the replicas of a topic's partitions are on the given nodes, and no partition
// moves.
func (w *world) settled(topic string, on ...env.NodeID) {
	w.t.Helper()
	w.until(func() bool {
		s := w.nodes[len(w.nodes)-1].node.Cluster()
		if s == nil || s.MovingCount() > 0 {
			return false
		}
		for p := range s.Partitions(s.Topic(topic)) {
			for _, n := range p.Targets {
				if !slices.Contains(on, n) {
					return false
				}
			}
		}
		return true
	}, fmt.Sprintf("topic %s on nodes %v", topic, on))
}

func (h *host) hasDirectory(g env.GroupID) bool {
	prefix := fmt.Sprintf("groups/%d/", g)
	return slices.ContainsFunc(h.disk.Files(), func(name string) bool { return strings.HasPrefix(name, prefix) })
}

// TestReplaceNode checks that a fourth node can replace the first one: everything moves away from
// the first node until it can be removed.
func TestReplaceNode(t *testing.T) {
	w := newManaged(t, 3, nil)
	w.formatAndStart()
	w.active(3)
	first := w.administer(metadata.CreateTopic{Name: "a", Partitions: 3, Factor: 3}).(metadata.TopicCreated).First
	for i := range int32(3) {
		w.produce("a", i, "one")
	}
	w.join()
	w.active(4)
	w.administer(metadata.DrainNode{Node: 1})
	w.settled("a", 2, 3, 4)
	w.until(func() bool {
		return !slices.ContainsFunc([]env.GroupID{first, first + 1, first + 2}, w.nodes[0].hasDirectory)
	}, "end of the groups on node 1")
	w.administer(metadata.RemoveNode{Node: 1})
	w.nodes[0].crash()
	for i := range int32(3) {
		if at := w.produce("a", i, "two"); at != 1 {
			t.Errorf("partition %d: the second record is at %d", i, at)
		}
	}
}

// TestCrashWhileReplicasAreCreatedAndRemoved ends a node by a crash or a power loss after every few
// events while it creates or removes replicas. The next process must complete what was interrupted.
func TestCrashWhileReplicasAreCreatedAndRemoved(t *testing.T) {
	stride := envtest.Cases(31, 3)
	for after := 1; ; after += stride {
		w := newManaged(t, 3, nil)
		w.formatAndStart()
		w.active(3)
		victim := w.nodes[after%3]
		strike := func(ended func() bool) bool {
			for range after {
				w.k.Step()
			}
			missed := ended()
			victim.crash()
			if after%2 == 0 {
				victim.disk.PowerLoss(diskmodel.LoseAll)
			}
			victim.start()
			return missed
		}
		first := w.administer(metadata.CreateTopic{Name: "a", Partitions: 2, Factor: 3}).(metadata.TopicCreated).First
		hosts := func() bool {
			return victim.node.Ready() && !slices.ContainsFunc(victim.node.Metadata([]string{"a"}).Partitions, func(p engine.PartitionStatus) bool {
				return p.State != engine.StateServing || len(p.ISR) != 3
			})
		}
		missed := strike(hosts)
		w.until(hosts, fmt.Sprintf("topic on node %d, which fell after %d events", victim.id, after))
		w.produce("a", 1, "one")
		w.administer(metadata.DeleteTopic{Name: "a"})
		gone := func() bool {
			s := victim.node.Cluster()
			return s != nil && s.PartitionCount() == 0
		}
		missed = strike(gone) && missed
		w.until(gone, fmt.Sprintf("end of the topic on node %d, which fell after %d events", victim.id, after))
		for _, h := range w.nodes {
			if h.hasDirectory(first) || h.hasDirectory(first+1) {
				t.Fatalf("node %d still has files after node %d fell after %d events: %v", h.id, victim.id, after, h.disk.Files())
			}
		}
		if missed {
			t.Logf("both were over after %d events", after)
			return
		}
	}
}

// TestTheFilesOfAReplicaGoTogether checks that a log never has only some of its files while they are removed. After a
// crash, the next replica of the group on this node would report the others as damage.
func TestTheFilesOfAReplicaGoTogether(t *testing.T) {
	w := newManaged(t, 3, nil)
	w.formatAndStart()
	w.active(3)
	g := w.administer(metadata.CreateTopic{Name: "a", Partitions: 1, Factor: 3}).(metadata.TopicCreated).First
	w.produce("a", 0, "one")
	h := w.nodes[0]
	w.until(func() bool { return h.hasDirectory(g) }, "the replica")
	checkpoints := func() (count int) {
		for _, name := range h.disk.Files() {
			if strings.HasPrefix(name, fmt.Sprintf("groups/%d/checkpoint", g)) {
				count++
			}
		}
		return count
	}
	h.disk.Observe(func(s diskmodel.Step) {
		if checkpoints() == 1 && s.Kind == diskmodel.StepRemove {
			t.Errorf("after the removal of %s, the node has %v", s.Name, h.disk.Files())
		}
	})
	w.administer(metadata.DeleteTopic{Name: "a"})
	w.until(func() bool { return h.node.Cluster().PartitionCount() == 0 }, "the end of the topic")
	if slices.ContainsFunc(h.disk.Files(), func(name string) bool { return strings.HasPrefix(name, fmt.Sprint("groups/", g)) }) {
		t.Errorf("the node still has %v", h.disk.Files())
	}
}

// TestPreferredLeadersLead checks that the preferred leaders lead, also after one of them was
// stopped and has started again.
func TestPreferredLeadersLead(t *testing.T) {
	w := newManaged(t, 3, nil)
	w.formatAndStart()
	w.active(3)
	w.administer(metadata.CreateTopic{Name: "a", Partitions: 6, Factor: 3})
	preferred := func() bool {
		s := w.nodes[0].node.Cluster()
		for p := range s.Partitions(s.Topic("a")) {
			if !slices.Contains(w.nodes[p.Targets[0]-1].led(), p.Group) {
				return false
			}
		}
		return true
	}
	w.until(preferred, "preferred leaders")
	stopped := false
	w.nodes[1].do(func() {
		w.nodes[1].node.Stop(func(err error) { stopped = err == nil })
	})
	w.until(func() bool { return stopped }, "clean stop")
	w.nodes[1].loop.End()
	w.net.Close(2)
	if led := len(w.nodes[0].led()) + len(w.nodes[2].led()); led != 6 {
		t.Errorf("a clean stop left %d partitions without a leader", 6-led)
	}
	w.nodes[1].start()
	w.until(preferred, "preferred leaders again")
}

func TestTransferLeader(t *testing.T) {
	w := newManaged(t, 3, func(c *engine.Config) { c.LeadersAtOnce = 0 })
	w.formatAndStart()
	w.active(3)
	g := w.administer(metadata.CreateTopic{Name: "a", Partitions: 1, Factor: 3}).(metadata.TopicCreated).First
	transfer := func(h *host, to env.NodeID) (code engine.Code) {
		answered := false
		h.do(func() { h.node.TransferLeader("a", 0, to, func(c engine.Code) { code, answered = c, true }) })
		w.until(func() bool { return answered }, "answer to a transfer")
		return code
	}
	from := w.leaderOf(g)
	to := w.nodes[from.id%3]
	w.until(func() bool { return len(from.node.Metadata(nil).Partitions[0].ISR) == 3 }, "in-sync set")
	if code := transfer(from, to.id); code != engine.None {
		t.Fatal(code)
	}
	if w.leaderOf(g) != to {
		t.Errorf("node %d does not lead", to.id)
	}
	if code := transfer(from, to.id); code != engine.NotLeaderOrFollower {
		t.Errorf("a follower answers %v", code)
	}
	if code := transfer(to, 9); code != engine.PreferredLeaderNotAvailable {
		t.Errorf("a node without a replica: %v", code)
	}
}

// TestEveryNodeAnswers checks that a node without a replica of a partition knows the partition's
// topic, leader and in-sync replicas. It also checks that every node returns producer ids, and that
// no id is returned twice.
func TestEveryNodeAnswers(t *testing.T) {
	w := newManaged(t, 4, nil)
	w.formatAndStart()
	w.active(4)
	for round := range 3 {
		name := fmt.Sprint("t", round)
		w.administer(metadata.CreateTopic{Name: name, Placement: [][]env.NodeID{{1, 2, 3}}})
		asked := w.nodes[3].node
		known := engine.Code(-1)
		w.nodes[3].do(func() { asked.ClusterBarrier(0, func(c engine.Code) { known = c }) })
		w.until(func() bool { return known != -1 }, "barrier")
		if known != engine.None || asked.Cluster().Topic(name) == nil {
			t.Errorf("round %d: %v, and the topic is unknown", round, known)
		}
	}
	w.until(func() bool {
		return !slices.ContainsFunc(w.nodes[3].node.Metadata(nil).Partitions, func(p engine.PartitionStatus) bool {
			return p.Err != engine.None || p.Leader == 0 || p.Leader == 4 || len(p.ISR) != 3
		})
	}, "leaders at a node without a replica")
	seen := map[int64]bool{}
	for i := range 2100 {
		h := w.nodes[i%4]
		answered := false
		h.do(func() {
			h.node.NewProducerID(0, func(id int64, code engine.Code) {
				if answered = true; code != engine.None || seen[id] {
					t.Errorf("producer %d: id %d, %v", i, id, code)
				}
				seen[id] = true
			})
		})
		w.until(func() bool { return answered }, "producer id")
	}
}

// TestLostNode removes a lost node by force while a partition is placed on it. Other nodes must
// take its place, both in the partitions and in the metadata group.
func TestLostNode(t *testing.T) {
	w := newManaged(t, 4, nil)
	w.formatAndStart()
	w.active(4)
	w.administer(metadata.CreateTopic{Name: "a", Placement: [][]env.NodeID{{1, 2, 3}, {2, 3, 1}, {4, 2, 3}}})
	for i := range int32(3) {
		w.produce("a", i, "one")
	}
	w.nodes[0].crash()
	if r := w.try(metadata.RemoveNode{Node: 1}); r.Err == engine.None {
		t.Error("a node that holds partitions was removed without force")
	}
	w.administer(metadata.RemoveNode{Node: 1, Force: true})
	w.settled("a", 2, 3, 4)
	for i := range int32(3) {
		if at := w.produce("a", i, "two"); at != 1 {
			t.Errorf("partition %d: the second record is at %d", i, at)
		}
	}
	w.until(func() bool {
		return !slices.ContainsFunc(w.nodes[1].node.Metadata(nil).Partitions, func(p engine.PartitionStatus) bool { return len(p.ISR) != 3 })
	}, "three in-sync replicas of each partition")
	// Node 2 crashes, too. Nodes 3 and 4 are a majority of the metadata group only if node 4 has
	// become a voter in place of node 1.
	w.nodes[1].crash()
	w.administer(metadata.CreateTopic{Name: "b", Partitions: 1, Factor: 2})
}

// TestCancelledMove cancels the move of a partition before the new replica exists. The partition
// must stay on its nodes, and the new node must keep no files of it.
func TestCancelledMove(t *testing.T) {
	w := newManaged(t, 4, nil)
	w.formatAndStart()
	w.active(4)
	g := w.administer(metadata.CreateTopic{Name: "a", Placement: [][]env.NodeID{{1, 2, 3}}}).(metadata.TopicCreated).First
	w.produce("a", 0, "one")
	w.nodes[3].crash()
	w.administer(metadata.Reassign{Moves: []metadata.Move{{Group: g, Nodes: []env.NodeID{2, 3, 4}}}})
	w.sleep(2 * time.Second)
	w.administer(metadata.CancelReassign{Groups: []env.GroupID{g}})
	w.nodes[3].start()
	w.settled("a", 1, 2, 3)
	if w.nodes[3].hasDirectory(g) {
		t.Errorf("node 4 has files of it: %v", w.nodes[3].disk.Files())
	}
	if at := w.produce("a", 0, "two"); at != 1 {
		t.Errorf("the second record is at %d", at)
	}
}

// TestRebalance checks that a node that joins gets its share of the replicas.
func TestRebalance(t *testing.T) {
	w := newManaged(t, 3, func(c *engine.Config) { c.Rebalance, c.MovesAtOnce = true, 2 })
	w.formatAndStart()
	w.active(3)
	w.administer(metadata.CreateTopic{Name: "a", Partitions: 8, Factor: 3})
	w.produce("a", 0, "one")
	w.join()
	most := 0
	w.until(func() bool {
		s := w.nodes[0].node.Cluster()
		most = max(most, s.MovingCount())
		return s.Load(4).Replicas == 6 && s.MovingCount() == 0
	}, "6 of 24 replicas on the new node")
	if most > 2 {
		t.Errorf("%d partitions moved at once, the limit is 2", most)
	}
}

// TestRebalanceAfterSilence adds a node while another one cannot be reached. The new node must get its share of the
// replicas once the other one is back, although the metadata does not change then.
func TestRebalanceAfterSilence(t *testing.T) {
	w := newManaged(t, 3, func(c *engine.Config) { c.Rebalance, c.VoterSilence = true, 3*time.Second })
	w.formatAndStart()
	w.active(3)
	w.administer(metadata.CreateTopic{Name: "a", Partitions: 8, Factor: 3})
	silent := w.nodes[w.leader().id%3]
	w.eachOther(silent, func(h *host) {
		w.net.Cut(netmodel.Addr(h.id), netmodel.Addr(silent.id))
		w.net.Cut(netmodel.Addr(silent.id), netmodel.Addr(h.id))
	})
	w.sleep(5 * time.Second)
	w.join()
	w.sleep(15 * time.Second)
	w.eachOther(silent, func(h *host) {
		w.net.Heal(netmodel.Addr(h.id), netmodel.Addr(silent.id))
		w.net.Heal(netmodel.Addr(silent.id), netmodel.Addr(h.id))
	})
	w.until(func() bool { return w.leader().node.Cluster().Load(4).Replicas == 6 }, "6 of 24 replicas on the new node")
}

// TestAQuiescentGroupTakesSettings changes the settings of a partition whose group is quiescent. At
// this time, the leader has had no answers of its followers for a while. It must not remove them
// from the in-sync set for that reason.
func TestAQuiescentGroupTakesSettings(t *testing.T) {
	w := newManaged(t, 3, func(c *engine.Config) { c.Idle, c.LeadersAtOnce = quiet.DefaultConfig(), 0 })
	w.formatAndStart()
	w.active(3)
	g := w.administer(metadata.CreateTopic{Name: "a", Partitions: 1, Factor: 3, Configs: []metadata.Setting{{Key: metadata.LagMs, Value: 1000}}}).(metadata.TopicCreated).First
	w.produce("a", 0, "one")
	w.sleep(5 * time.Second)
	leader := w.leaderOf(g)
	w.sleep(5 * time.Second)
	rests := leader.traced(env.EventQuiet) > leader.traced(env.EventWoken)
	before := leader.traced(env.EventISR)
	w.administer(metadata.AlterTopic{Name: "a", Set: []metadata.Setting{{Key: metadata.MinISR, Value: 2}}})
	w.sleep(time.Second)
	if after := leader.traced(env.EventISR); !rests || after != before {
		t.Errorf("the group was quiescent: %t; changes of the in-sync set: %d", rests, after-before)
	}
}

// TestStopDoesNotWaitForDeletedPartitions checks that a node stops at once although it leads
// partitions of a topic that is being deleted. The node must not wait for new leaders of these
// partitions, because there will be none.
func TestStopDoesNotWaitForDeletedPartitions(t *testing.T) {
	w := newManaged(t, 3, nil)
	w.formatAndStart()
	w.active(3)
	w.administer(metadata.CreateTopic{Name: "a", Placement: [][]env.NodeID{{3, 1, 2}, {3, 2, 1}}})
	h := w.nodes[2]
	w.until(func() bool { return len(h.led()) == 2 }, "leader of both partitions")
	w.administer(metadata.DeleteTopic{Name: "a"})
	asked, stopped := w.k.Now(), false
	h.do(func() { h.node.Stop(func(error) { stopped = true }) })
	w.until(func() bool { return stopped }, "clean stop")
	if took := time.Duration(w.k.Now() - asked); took > time.Second {
		t.Errorf("the stop took %v", took)
	}
}

// TestASilentVoterIsReplaced stops one of the three voters of the metadata group, and another voter
// long after that. The group must still have a quorum, because the fourth node has replaced the
// first stopped voter. When that voter comes back, it must get the newest state.
func TestASilentVoterIsReplaced(t *testing.T) {
	for name, idle := range map[string]quiet.Config{"busy": {}, "at rest": quiet.DefaultConfig()} {
		t.Run(name, func(t *testing.T) {
			w := newManaged(t, 4, func(c *engine.Config) { c.VoterSilence, c.Idle = 10*time.Second, idle })
			w.formatAndStart()
			w.active(4)
			leader := w.leader()
			first := w.nodes[leader.id%3]
			first.crash()
			w.sleep(20 * time.Second)
			// This crashes the third voter, which is neither `leader` nor `first`. The ids of the
			// voters are 1, 2 and 3, so they add up to 6. The node with id i is w.nodes[i-1].
			w.nodes[5-leader.id-first.id].crash()
			w.administer(metadata.CreateTopic{Name: "a", Partitions: 1, Factor: 1})
			first.start()
			w.until(func() bool {
				s := first.node.Cluster()
				return first.node.Ready() && s != nil && s.Topic("a") != nil
			}, "newest state on the node that was away")
		})
	}
}

// TestALearnerIsNotNeeded checks that a cluster of two nodes works while the second one is down. This
// node is only a learner of the metadata group, so its vote is not needed.
func TestALearnerIsNotNeeded(t *testing.T) {
	for _, first := range []int{1, 2} {
		t.Run(fmt.Sprintf("%d first nodes", first), func(t *testing.T) {
			w := newManaged(t, first, nil)
			w.formatAndStart()
			w.active(first)
			if first == 1 {
				w.join()
			}
			w.active(2)
			w.administer(metadata.CreateTopic{Name: "a", Placement: [][]env.NodeID{{1}}})
			w.produce("a", 0, "one")
			w.sleep(10 * time.Second)
			w.nodes[1].crash()
			w.administer(metadata.CreateTopic{Name: "b", Placement: [][]env.NodeID{{1}}})
			w.produce("a", 0, "two")
			w.produce("b", 0, "one")
			w.nodes[1].start()
			w.active(2)
			w.join()
			w.active(3)
			w.sleep(10 * time.Second)
			// Since the third node has joined, all three have a vote. So the cluster must work
			// without the first one.
			w.nodes[0].crash()
			w.administer(metadata.CreateTopic{Name: "c", Placement: [][]env.NodeID{{2}}})
		})
	}
}

// TestStopAnswersEveryCaller checks that a clean stop answers all callers that still wait: for an
// answer of the controller, a read barrier, a producer id or a transfer of leadership. The other
// nodes are gone, so nobody else can answer.
func TestStopAnswersEveryCaller(t *testing.T) {
	w := newManaged(t, 3, func(c *engine.Config) { c.LeadersAtOnce = 0 })
	w.formatAndStart()
	w.active(3)
	w.administer(metadata.CreateTopic{Name: "a", Placement: [][]env.NodeID{{3, 1, 2}}})
	h := w.nodes[2]
	w.until(func() bool { return len(h.led()) == 1 && len(h.node.Metadata(nil).Partitions[0].ISR) == 3 }, "leader with all in sync")
	w.eachOther(h, func(other *host) {
		w.net.Cut(netmodel.Addr(h.id), netmodel.Addr(other.id))
		w.net.Cut(netmodel.Addr(other.id), netmodel.Addr(h.id))
	})
	pending, stopped := map[string]bool{}, false
	h.do(func() {
		for what, ask := range map[string]func(done func()){
			"command": func(done func()) {
				h.node.Administer(metadata.DeleteTopic{Name: "a"}, time.Minute, func(engine.AdminResponse) { done() })
			},
			"barrier":  func(done func()) { h.node.ClusterBarrier(time.Minute, func(engine.Code) { done() }) },
			"producer": func(done func()) { h.node.NewProducerID(time.Minute, func(int64, engine.Code) { done() }) },
			"transfer": func(done func()) { h.node.TransferLeader("a", 0, 1, func(engine.Code) { done() }) },
		} {
			pending[what] = true
			ask(func() { delete(pending, what) })
		}
		h.node.Stop(func(error) { stopped = true })
	})
	w.until(func() bool { return stopped }, "clean stop")
	if len(pending) > 0 {
		t.Errorf("the node has stopped without an answer to: %v", pending)
	}
}

// TestManyProducersAtOnce checks that every caller gets a producer id of its own.
func TestManyProducersAtOnce(t *testing.T) {
	w := newManaged(t, 3, nil)
	w.formatAndStart()
	w.active(3)
	const callers = 2500
	h, given, answers := w.nodes[1], map[int64]bool{}, 0
	h.do(func() {
		for range callers {
			h.node.NewProducerID(time.Minute, func(id int64, code engine.Code) {
				answers++
				given[id] = code == engine.None
			})
		}
	})
	w.until(func() bool { return answers == callers }, "answers to all callers")
	if len(given) != callers || given[-1] {
		t.Errorf("%d callers got %d ids", callers, len(given))
	}
}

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
	"github.com/lockstep-log/lockstep/engine/quiet"
	"github.com/lockstep-log/lockstep/engine/readiness"
	"github.com/lockstep-log/lockstep/engine/wire"
	"github.com/lockstep-log/lockstep/internal/shorttest"
	"github.com/lockstep-log/lockstep/netmodel"
)

// kafkaCluster starts a managed cluster with Kafka ports and idle groups that quiesce. It waits until all nodes serve.
func kafkaCluster(t *testing.T, nodes int, tune func(*engine.Config)) *world {
	t.Helper()
	w := newManaged(t, nodes, func(c *engine.Config) {
		servesKafka(c)
		c.Idle = quiet.DefaultConfig()
		if tune != nil {
			tune(c)
		}
	})
	w.formatAndStart()
	w.active(nodes)
	w.sleep(12 * time.Second) // until no node counts as one that has just returned
	return w
}

// place creates a topic with one partition on these nodes, and waits until the first one leads it.
func (w *world) place(topic string, on ...*host) {
	w.t.Helper()
	var ids []env.NodeID
	for _, h := range on {
		ids = append(ids, h.id)
	}
	w.administer(metadata.CreateTopic{Name: topic, Placement: [][]env.NodeID{ids}, Unreplicated: len(on) == 1})
	w.until(func() bool { return on[0].partition(topic).Leader == on[0].id }, "preferred leader")
}

func (h *host) partition(topic string) engine.PartitionStatus {
	return h.node.Metadata([]string{topic}).Partitions[0]
}

// names returns the node to which a host sends the Kafka clients of a topic, or 0.
func (h *host) names(topic string) env.NodeID {
	p := h.partition(topic)
	if leader := h.node.Guide().LeaderForClients(&p); h.node.ClientAddress(leader) != "" {
		return leader
	}
	return 0
}

// leads reports whether a node accepts the records of a topic.
func (w *world) leads(id env.NodeID, topic string) bool {
	return id != 0 && w.nodes[id-1].partition(topic).Leader == id
}

func (h *host) service() readiness.State {
	return h.node.Readiness().State()
}

func (w *world) link(a, b *host, change func(from, to netmodel.Addr)) {
	change(netmodel.Addr(a.id), netmodel.Addr(b.id))
	change(netmodel.Addr(b.id), netmodel.Addr(a.id))
}

// roles returns the controller of three nodes, and the two others.
func (w *world) roles() (controller, second, third *host) {
	controller = w.leader()
	return controller, w.nodes[controller.id%3], w.nodes[(controller.id+1)%3]
}

// longestOutage lets time pass, and returns the longest time in which one of the hosts named no real leader of a topic.
func (w *world) longestOutage(topic string, d time.Duration, hosts ...*host) (longest time.Duration) {
	const step = 50 * time.Millisecond
	wrong := make([]time.Duration, len(hosts))
	for range d / step {
		w.sleep(step)
		for i, h := range hosts {
			wrong[i] += step
			if w.leads(h.names(topic), topic) {
				wrong[i] = 0
			}
			longest = max(longest, wrong[i])
		}
	}
	return longest
}

func TestABrokenLinkHidesNoLeader(t *testing.T) {
	for _, direction := range []string{"both directions", "from the leader", "to the leader"} {
		for _, toController := range []bool{true, false} {
			t.Run(fmt.Sprintf("%s, controller %t", direction, toController), func(t *testing.T) {
				w := kafkaCluster(t, 3, nil)
				peer, leader, third := w.roles()
				if !toController {
					peer, third = third, peer
				}
				w.place("t", leader, peer, third)
				w.place("alone", leader)
				if direction != "to the leader" {
					w.net.Cut(netmodel.Addr(leader.id), netmodel.Addr(peer.id))
				}
				if direction != "from the leader" {
					w.net.Cut(netmodel.Addr(peer.id), netmodel.Addr(leader.id))
				}
				if outage := w.longestOutage("t", 30*time.Second, w.nodes...); outage > 2*time.Second {
					t.Errorf("a node named no leader for %v", outage)
				}
				if outage := w.longestOutage("alone", 5*time.Second, w.nodes...); outage > 0 {
					t.Errorf("a node hid the only copy of a topic for %v", outage)
				}
				if p := third.partition("t"); p.Leader != third.id || len(p.ISR) != 3 || w.leader() != third {
					t.Errorf("node %d reaches all others, but the controller is node %d, and the partition is %+v", third.id, w.leader().id, p)
				}
				state := leader.service()
				why := leader.node.Readiness().Why()
				if state != readiness.LinkBroken || !strings.Contains(why, fmt.Sprint("node ", peer.id)) {
					t.Errorf("the former leader is %v: %s", state, why)
				}
				w.link(leader, peer, w.net.Heal)
				returned := func() bool { return w.leads(leader.id, "t") && leader.service() == readiness.Serving }
				w.until(returned, "return of the leadership")
			})
		}
	}
}

func TestLeadershipDoesNotFlapWithALink(t *testing.T) {
	for _, period := range []time.Duration{time.Second, 4 * time.Second, 15 * time.Second} {
		w := kafkaCluster(t, 3, nil)
		peer, leader, third := w.roles()
		w.place("t", leader, peer, third)
		before := third.partition("t").LeaderEpoch
		for range 2 * time.Minute / period {
			w.link(leader, peer, w.net.Cut)
			w.sleep(period)
			w.link(leader, peer, w.net.Heal)
			w.sleep(period)
		}
		// The first pause is shorter than the longest period, so the leadership may return once.
		if changes := third.partition("t").LeaderEpoch - before; changes > 3 {
			t.Errorf("a link that changes every %v has caused %d elections", period, changes)
		}
	}
}

func TestANodeThatIsCutOffSendsClientsElsewhere(t *testing.T) {
	w := kafkaCluster(t, 3, nil)
	a, lone, b := w.roles()
	w.place("t", lone, a, b)
	w.place("alone", lone)
	w.link(lone, a, w.net.Cut)
	w.link(lone, b, w.net.Cut)
	if outage := w.longestOutage("t", time.Minute, lone); outage > 3*time.Second {
		t.Errorf("it named no real leader for %v", outage)
	}
	w.produce("alone", 0, "still served")
	if lone.names("alone") != lone.id || !lone.node.KnowsCluster() {
		t.Error("it does not serve the topic that only it has")
	}
	if why := lone.readiness(); lone.service() != readiness.CutOff || !strings.Contains(why, "no contact with nodes") {
		t.Errorf("it is %v, and says %q", lone.service(), why)
	}
	if u := lone.node.Readiness().Unusable(); !slices.Equal(u.Leaderless, []string{"t/0"}) {
		t.Errorf("it reports %+v", u)
	}
	if a.service() != readiness.Serving || b.service() != readiness.Serving {
		t.Errorf("the others are %v and %v", a.service(), b.service())
	}
}

func TestAFollowerThatIsCutOffKeepsNamingItsLeader(t *testing.T) {
	w := kafkaCluster(t, 3, nil)
	leader, lone, other := w.roles()
	w.place("t", leader, lone, other)
	w.until(func() bool { return lone.partition("t").Leader == leader.id }, "leader at the follower")
	w.link(lone, leader, w.net.Cut)
	w.link(lone, other, w.net.Cut)
	w.until(lone.node.Guide().CutOff, "loss of contact")
	if outage := w.longestOutage("t", 30*time.Second, lone); outage > 0 {
		t.Errorf("it named another node for %v", outage)
	}
}

// mute cuts the links from the last node to all others, and returns that node.
func (w *world) mute() *host {
	last := w.nodes[len(w.nodes)-1]
	for _, h := range w.nodes[:len(w.nodes)-1] {
		w.net.Cut(netmodel.Addr(last.id), netmodel.Addr(h.id))
	}
	return last
}

// An idle group becomes quiescent without a replica that its leader does not hear, and then sends it no heartbeats.
func TestANodeThatNobodyHearsNamesTheLeaderOfAnIdleGroup(t *testing.T) {
	for _, nodes := range []int{3, 5} {
		w := kafkaCluster(t, nodes, nil)
		w.place("t", w.nodes...)
		mute := w.mute()
		w.produce("t", 0, "one")
		if outage := w.longestOutage("t", 30*time.Second, mute); outage > 0 {
			t.Errorf("one of %d nodes named no leader for %v", nodes, outage)
		}
		w.nodes[0].restart()
		if outage := w.longestOutage("t", time.Minute, mute); outage > 2*time.Second {
			t.Errorf("after the leader's restart, one of %d nodes named no leader for %v", nodes, outage)
		}
	}
}

func TestANodeThatNobodyHearsNamesEachCoordinatorInTurn(t *testing.T) {
	w := kafkaCluster(t, 3, nil)
	find := func(h *host, group string) env.NodeID {
		return ask(t, h, func(done func(env.NodeID)) { h.node.FindCoordinator(group, time.Second, done) })
	}
	find(w.nodes[0], "a") // this creates the topic of the groups
	w.sleep(20 * time.Second)
	mute := w.mute()
	w.sleep(15 * time.Second)
	for _, group := range []string{"a", "b", "c"} {
		var named []env.NodeID
		for range 2 {
			named = append(named, find(mute, group))
			w.sleep(time.Second)
		}
		if want := find(w.nodes[0], group); want == 0 || !slices.Contains(named, want) {
			t.Errorf("group %s: the node names %v, and node %d is the coordinator", group, named, want)
		}
	}
}

func TestAStaticNodeWithoutAReplicaNamesOne(t *testing.T) {
	w := newWorld(t, 3, func(c *engine.Config) {
		servesKafka(c)
		p := &c.Topology.Partitions[0]
		p.Replicas = p.Replicas[:1]
		p.MinISR = 1
	})
	w.formatAndStart()
	w.until(func() bool { return w.nodes[2].names("t") == 1 }, "the only replica as the leader")
}

// TestANodeNamesNoLeaderThatNobodyHears checks that clients are not sent to a silent machine, where they would wait for
// their own timeouts.
func TestANodeNamesNoLeaderThatNobodyHears(t *testing.T) {
	w := kafkaCluster(t, 3, nil)
	a, silent, b := w.roles()
	w.place("t", silent, a)
	w.link(silent, a, w.net.Cut)
	w.link(silent, b, w.net.Cut)
	w.until(func() bool { return a.partition("t").Leader == 0 }, "loss of the leader")
	for range 400 {
		if w.sleep(50 * time.Millisecond); a.names("t") != 0 || a.service() != readiness.Serving {
			t.Fatalf("node %d is %v, and names node %d", a.id, a.service(), a.names("t"))
		}
	}
}

// TestANodeThatReachesOneOtherMovesNoLeadership cuts most links of one node in five. The others must not all hand over to
// the only node that still hears it.
func TestANodeThatReachesOneOtherMovesNoLeadership(t *testing.T) {
	w := kafkaCluster(t, 5, nil)
	w.place("t", w.nodes[0], w.nodes[3], w.nodes[1])
	for _, h := range w.nodes[:3] {
		w.link(h, w.nodes[4], w.net.Cut)
	}
	if w.sleep(20 * time.Second); !w.leads(1, "t") || w.nodes[0].service() != readiness.Serving {
		t.Errorf("node 1 is %v, and the partition is %+v", w.nodes[0].service(), w.nodes[0].partition("t"))
	}
}

func TestALeaderWithoutAKafkaPortHandsOver(t *testing.T) {
	w := kafkaCluster(t, 3, func(c *engine.Config) {
		if c.Node != 3 {
			c.KafkaAddress = ""
		}
	})
	w.administer(metadata.CreateTopic{Name: "t", Placement: [][]env.NodeID{{1, 2, 3}}})
	w.place("stays", w.nodes[0], w.nodes[1])
	epoch := w.nodes[0].partition("stays").LeaderEpoch
	w.sleep(3 * time.Second)
	if outage := w.longestOutage("t", time.Minute, w.nodes[2]); outage > 0 {
		t.Errorf("clients found no leader for %v", outage)
	}
	if p := w.nodes[0].partition("stays"); p.LeaderEpoch != epoch {
		t.Errorf("a partition has moved between nodes that clients cannot find: %+v", p)
	}
	u := w.nodes[0].node.Readiness().Unusable()
	if w.nodes[0].service() != readiness.Hidden || !slices.Equal(u.Hidden, []string{"stays/0"}) {
		t.Errorf("node 1 is %v, and reports %+v", w.nodes[0].service(), u)
	}
}

// TestANodeWithAClosedPortGetsNoLeadership restarts a node that hears its leader, but no controller.
func TestANodeWithAClosedPortGetsNoLeadership(t *testing.T) {
	w := kafkaCluster(t, 5, nil)
	controller := w.leader()
	back := w.nodes[controller.id%5]
	leader := w.nodes[(controller.id+1)%5]
	w.place("t", back, leader, controller)
	back.crash()
	w.eachOther(back, func(h *host) {
		if h != leader {
			w.link(back, h, w.net.Cut)
		}
	})
	w.until(func() bool { return w.leads(leader.id, "t") }, "new leader")
	back.start()
	if outage := w.longestOutage("t", 30*time.Second, leader); outage > 0 || back.node.KnowsCluster() {
		t.Errorf("clients found no leader for %v; the node is %v", outage, back.service())
	}
	if p := leader.partition("t"); !slices.Contains(p.ISR, back.id) || p.Leader == back.id || leader.node.ClientAddress(back.id) != "" {
		t.Errorf("the partition is %+v, and clients get the address %q", p, leader.node.ClientAddress(back.id))
	}
}

// TestLeadershipWaitsForClientsToRedial restarts the preferred leader, and then stops the node that leads in its place.
func TestLeadershipWaitsForClientsToRedial(t *testing.T) {
	for _, order := range [][]int{{0, 1, 2}, {2, 1, 0}} { // the lowest replica id wins if successors are equal
		w := kafkaCluster(t, 3, nil)
		back := w.nodes[order[0]]
		w.place("t", back, w.nodes[order[1]], w.nodes[order[2]])
		back.crash()
		w.sleep(30 * time.Second)
		back.start()
		w.until(func() bool { return back.service() == readiness.Serving }, "return of the node")
		opened := w.k.Now()
		w.nodes[back.partition("t").Leader-1].stopsWithin(t, time.Second)
		w.until(func() bool { return w.leads(back.id, "t") }, "return of the leadership")
		if after := time.Duration(w.k.Now() - opened); after < 10*time.Second {
			t.Errorf("node %d leads %v after its start", back.id, after)
		}
	}
}

func TestAnswersWaitForAnElection(t *testing.T) {
	w := kafkaCluster(t, 4, nil)
	w.place("t", w.nodes[0], w.nodes[1], w.nodes[2])
	w.place("leaderless", w.nodes[0], w.nodes[1])
	w.sleep(time.Second)
	w.nodes[0].crash()
	for _, h := range w.nodes[1:] { // the last one has no replica
		h.do(func() { h.node.PeerDown(1) })
	}
	named := map[string][]env.NodeID{}
	began := w.k.Now()
	for _, h := range w.nodes[1:] {
		for _, topic := range []string{"t", "leaderless"} {
			h.do(func() {
				h.node.Guide().AwaitLeader(topic, 0, func(leader env.NodeID, _ int32) {
					named[topic] = append(named[topic], leader)
				})
			})
		}
	}
	w.until(func() bool { return len(named["t"])+len(named["leaderless"]) == 6 }, "answers")
	if took := time.Duration(w.k.Now() - began); took > 1100*time.Millisecond {
		t.Errorf("the last answer took %v", took)
	}
	if slices.ContainsFunc(named["t"], func(id env.NodeID) bool { return !w.leads(id, "t") || id == 1 }) {
		t.Errorf("the nodes name the leaders %v", named["t"])
	}
}

// stopsWithin stops a node, and fails the test if that takes too long.
func (h *host) stopsWithin(t *testing.T, limit time.Duration) {
	t.Helper()
	began := h.w.k.Now()
	s := h.stop()
	h.w.until(func() bool { return len(s.errs) > 0 }, "end of the stop")
	if took := time.Duration(h.w.k.Now() - began); took > limit || s.errs[0] != nil {
		t.Errorf("the stop of node %d took %v: %v", h.id, took, s.errs[0])
	}
	h.over()
}

// inSyncSetsWith counts the in-sync sets in which a host shows a node.
func (h *host) inSyncSetsWith(node *host) (sets int) {
	for _, p := range h.node.Metadata(nil).Partitions {
		if slices.Contains(p.ISR, node.id) {
			sets++
		}
	}
	return sets
}

func TestAStoppedNodeIsInNoInSyncSet(t *testing.T) {
	for _, static := range []bool{false, true} {
		t.Run(fmt.Sprint("static ", static), func(t *testing.T) {
			var w *world
			if static {
				w = newWorld(t, 3, func(c *engine.Config) { partitions(c, 12); c.ISRLag = time.Minute })
				w.formatAndStart()
			} else { // some nodes know the sets only from the reports of their leaders
				w = kafkaCluster(t, 4, nil)
				w.administer(metadata.CreateTopic{Name: "t", Partitions: 12, Factor: 3})
			}
			for _, h := range w.nodes {
				w.sleep(8 * time.Second)
				if w.nodes[h.id%3].inSyncSetsWith(h) < 9 {
					t.Fatalf("node %d is not in sync", h.id)
				}
				h.stopsWithin(t, time.Second)
				w.eachOther(h, func(other *host) {
					if sets := other.inSyncSetsWith(h); sets > 0 {
						t.Errorf("node %d shows node %d in %d sets", other.id, h.id, sets)
					}
				})
				h.start()
			}
		})
	}
}

func TestANodeThatStopsBeforeItKnowsALeaderLeavesTheInSyncSets(t *testing.T) {
	w := newWorld(t, 3, func(c *engine.Config) { c.ISRLag = time.Minute })
	w.formatAndStart()
	leader := w.leader()
	h := w.nodes[leader.id%3]
	w.sleep(3 * time.Second)
	w.spoil(h, func(l *netmodel.Link) { l.Base = 20 * time.Millisecond })
	h.crash()
	deafUntil := w.k.Now() + int64(300*time.Millisecond)
	w.loseIf(func(_, to env.NodeID, _ wire.Message) bool { return to == h.id && w.k.Now() < deafUntil })
	h.start()
	w.until(h.node.Ready, "end of the recovery")
	if leader.inSyncSetsWith(h) == 0 {
		t.Fatal("the node has left the set before its stop")
	}
	h.stopsWithin(t, 2*time.Second)
	if leader.inSyncSetsWith(h) > 0 {
		t.Error("the node has stopped, but is still in the set")
	}
}

// TestStopsKeepTheMinimumOfInSyncReplicas stops one node after the other, down to the last one.
func TestStopsKeepTheMinimumOfInSyncReplicas(t *testing.T) {
	w := newWorld(t, 3, func(c *engine.Config) {
		c.ISRLag = time.Minute
		c.Topology.Partitions[0].MinISR = 3
	})
	w.formatAndStart()
	last := w.leader()
	w.eachOther(last, func(h *host) {
		h.stopsWithin(t, time.Second)
		if r := last.produce(t, batch("too few")); r.Err != engine.NotEnoughReplicas {
			t.Errorf("after the stop of node %d: %+v", h.id, r)
		}
	})
	if p := last.partition("t"); !slices.Equal(p.ISR, []env.NodeID{last.id}) {
		t.Errorf("the partition is %+v", p)
	}
	last.stopsWithin(t, time.Second)
}

func TestNodesThatStopTogetherLeaveTheInSyncSets(t *testing.T) {
	w := kafkaCluster(t, 5, nil)
	first := w.nodes[0]
	second := w.nodes[1]
	stays := w.nodes[2]
	w.place("t", first, second, stays)
	w.sleep(3 * time.Second)
	a := first.stop()
	b := second.stop()
	w.until(func() bool { return len(a.errs) > 0 && len(b.errs) > 0 }, "end of both stops")
	if p := stays.partition("t"); !slices.Equal(p.ISR, []env.NodeID{stays.id}) {
		t.Errorf("the partition is %+v", p)
	}
}

func TestANodeStopsOnTimeWithoutAQuorum(t *testing.T) {
	w := kafkaCluster(t, 3, nil)
	w.administer(metadata.CreateTopic{Name: "t", Partitions: 6, Factor: 3})
	w.sleep(5 * time.Second)
	w.link(w.nodes[0], w.nodes[1], w.net.Cut)
	w.link(w.nodes[0], w.nodes[2], w.net.Cut)
	w.nodes[0].stopsWithin(t, 2*time.Second)
}

func TestANodeWithManyIdlePartitionsStopsOnTime(t *testing.T) {
	count := shorttest.ChooseLong(300, 10_000)
	w := kafkaCluster(t, 3, nil)
	w.administer(metadata.CreateTopic{Name: "t", Partitions: int32(count), Factor: 3})
	stopped := w.nodes[0]
	other := w.nodes[1]
	w.sleep(20 * time.Second)
	if sets := other.inSyncSetsWith(stopped); sets != count {
		t.Fatalf("the node is in %d sets", sets)
	}
	s := stopped.stop()
	began := w.k.Now()
	w.until(func() bool { return stopped.service() == readiness.Ended }, "end of the service")
	took := time.Duration(w.k.Now() - began)
	if sets := other.inSyncSetsWith(stopped); took > 3*time.Second || sets > 0 {
		t.Errorf("after %v, the node is in %d sets", took, sets)
	}
	if err := s.end(t, w); err != nil {
		t.Error(err)
	}
}

// TestANodeThatReturnsGetsTheMetadataFirst gives a node more snapshots to fetch than it fetches at once.
func TestANodeThatReturnsGetsTheMetadataFirst(t *testing.T) {
	const count = 4
	w := kafkaCluster(t, 3, func(c *engine.Config) {
		c.Journal.FileBytes = 64 << 10
		c.Journal.MaxBatchBytes = 32 << 10
		c.Journal.RetainBytes = 0
		c.MaxBatchBytes = 8 << 10
		c.Log.MaxBatchBytes = 8 << 10
		c.Ship.ReceiveBytes = 16 << 10
		c.Ship.ChunkBytes = 8 << 10
	})
	w.administer(metadata.CreateTopic{Name: "t", Partitions: count, Factor: 3})
	_, back, _ := w.roles()
	back.crash()
	w.administer(metadata.CreateTopic{Name: "new", Partitions: 1, Factor: 2})
	for i := range 100 * count {
		w.produce("t", int32(i%count), strings.Repeat("x", 4000))
	}
	back.events = nil
	back.start()
	began := w.k.Now()
	w.until(func() bool { return back.node.KnowsCluster() }, "open port")
	first := slices.IndexFunc(back.events, func(e env.Event) bool { return e.Kind == env.EventSnapshotStaged })
	if took := time.Duration(w.k.Now() - began); took > 2*time.Second || first < 0 || back.events[first].Group != 1 {
		t.Errorf("the port opens after %v, with the first snapshot at event %d", took, first)
	}
}

// A node that was removed by force keeps its replicas while no other node can take them.
func TestARemovedNodeLeavesTheInSyncSetsWhenItStops(t *testing.T) {
	w := kafkaCluster(t, 3, nil)
	leader, second, removed := w.roles()
	w.place("t", leader, second, removed)
	w.administer(metadata.RemoveNode{Node: removed.id, Force: true})
	w.sleep(time.Second)
	if p := leader.partition("t"); len(p.ISR) != 3 {
		t.Fatalf("before the stop, the partition is %+v", p)
	}
	removed.stopsWithin(t, time.Second)
	if p := leader.partition("t"); slices.Contains(p.ISR, removed.id) {
		t.Errorf("the partition is %+v", p)
	}
}

// TestTargetOfAMoveNamesTheLeader checks that a node keeps naming the reported leader, with its epoch, while its new
// replica has heard of none.
func TestTargetOfAMoveNamesTheLeader(t *testing.T) {
	w := kafkaCluster(t, 3, nil)
	from := w.nodes[0]
	to := w.nodes[2]
	w.administer(metadata.CreateTopic{Name: "a", Placement: [][]env.NodeID{{from.id}}})
	w.until(func() bool { return to.partition("a").Leader == from.id }, "report of the leader")
	before := to.partition("a")
	move := metadata.Reassign{Moves: []metadata.Move{{Group: before.Group, Nodes: []env.NodeID{to.id}}}}
	from.node.AskController(move, time.Minute, func(engine.AdminResponse) {})
	asked := false
	w.until(func() bool {
		p := to.partition("a")
		if p.State == engine.StateAsking {
			asked = true
			if to.names("a") != from.id || p.LeaderEpoch != before.LeaderEpoch {
				t.Fatalf("the node names %d in epoch %d", to.names("a"), p.LeaderEpoch)
			}
		}
		return p.Leader == to.id
	}, "end of the move")
	if !asked {
		t.Error("the new replica has never waited for its group")
	}
}

// TestTargetOfAMoveDoubtsAReportedLeaderThatIsDown checks that the last report does not keep a node from guessing.
func TestTargetOfAMoveDoubtsAReportedLeaderThatIsDown(t *testing.T) {
	w := kafkaCluster(t, 5, nil)
	w.place("t", w.nodes[1], w.nodes[2], w.nodes[3])
	target := w.nodes[0]
	w.until(func() bool { return target.partition("t").Leader == 2 }, "report of the leader")
	g := target.partition("t").Group
	w.loseIf(func(from, to env.NodeID, m wire.Message) bool { return m.Group == g && (from == 1 || to == 1) })
	w.move(g, 2, 3, 4, 1)
	w.sleep(3 * time.Second)
	w.nodes[1].crash()
	w.sleep(10 * time.Second)
	if named := target.names("t"); named != 3 && named != 4 {
		t.Errorf("the node names %d", named)
	}
}

// TestReportFromBeforeAMoveHidesNoOutage checks that a node names no leader once all replicas have stopped.
func TestReportFromBeforeAMoveHidesNoOutage(t *testing.T) {
	w := kafkaCluster(t, 3, nil)
	w.place("t", w.nodes[1], w.nodes[2])
	target := w.nodes[0]
	w.until(func() bool { return target.partition("t").Leader == 2 }, "report of the leader")
	g := target.partition("t").Group
	w.move(g, 2, 3, 1)
	w.settled("t", 1, 2, 3)
	w.forge(g)
	w.awaitDiffers(w.nodes...)
	if leader := target.partition("t").Leader; leader != 0 {
		t.Errorf("the node says that node %d leads", leader)
	}
}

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

func TestANodeThatIsCutOffGoesOnGuessingAfterAPause(t *testing.T) {
	w := kafkaCluster(t, 3, nil)
	a, lone, b := w.roles()
	w.place("t", lone, a, b)
	w.eachOther(lone, func(h *host) { w.link(lone, h, w.net.Cut) })
	w.sleep(10 * time.Second)
	lone.loop.Pause()
	w.sleep(time.Second)
	lone.loop.Resume()
	if outage := w.longestOutage("t", 20*time.Second, lone); outage > 2*time.Second {
		t.Errorf("it named no real leader for %v", outage)
	}
}

func TestNodesAtTheEndsOfABrokenLinkFindEachOtherAfterARestart(t *testing.T) {
	w := kafkaCluster(t, 3, nil)
	controller, back, _ := w.roles()
	w.place("here", back)
	w.place("there", controller)
	back.stopsWithin(t, time.Second)
	w.link(controller, back, w.net.Cut)
	back.start()
	w.until(func() bool { return back.node.KnowsCluster() }, "open port")
	w.sleep(time.Second)
	for _, topic := range []string{"here", "there"} {
		if outage := w.longestOutage(topic, 20*time.Second, w.nodes...); outage > 0 {
			t.Errorf("a node named no leader of %q for %v", topic, outage)
		}
	}
}

func TestANodeWhoseReplicaIsOutOfServiceNamesAnother(t *testing.T) {
	w := kafkaCluster(t, 3, nil)
	a, bad, b := w.roles()
	w.place("t", a, b, bad)
	w.until(func() bool { return bad.partition("t").State == engine.StateServing }, "third replica")
	bad.do(func() { engine.ReportDamage(bad.node, bad.partition("t").Group, env.ErrIO) })
	if outage := w.longestOutage("t", 20*time.Second, bad); outage > 2*time.Second || bad.partition("t").State != engine.StateFenced {
		t.Errorf("it named no real leader for %v, and has %+v", outage, bad.partition("t"))
	}
}

func TestLeadershipDoesNotFlapWithSeveralLinks(t *testing.T) {
	for name, flap := range map[string]func(w *world, preferred, second, third *host){
		"in turn": func(w *world, preferred, second, third *host) {
			for _, h := range []*host{preferred, second} {
				w.link(third, h, w.net.Cut)
				w.sleep(4 * time.Second)
				w.link(third, h, w.net.Heal)
				w.sleep(4 * time.Second)
			}
		},
		"together": func(w *world, preferred, _, _ *host) {
			w.eachOther(preferred, func(h *host) { w.link(preferred, h, w.net.Cut) })
			w.sleep(4 * time.Second)
			w.eachOther(preferred, func(h *host) { w.link(preferred, h, w.net.Heal) })
			w.sleep(15 * time.Second)
		},
	} {
		w := kafkaCluster(t, 3, nil)
		third, preferred, second := w.roles()
		w.place("t", preferred, second, third)
		before := second.partition("t").LeaderEpoch
		for range 12 {
			flap(w, preferred, second, third)
		}
		if changes := second.partition("t").LeaderEpoch - before; changes > 5 {
			t.Errorf("links that fail %s have caused %d elections", name, changes)
		}
	}
}

// TestABrokenLinkMovesNoLeadershipToASlowDisk checks a leader whose only successor would hand back at once.
func TestABrokenLinkMovesNoLeadershipToASlowDisk(t *testing.T) {
	w := kafkaCluster(t, 3, nil)
	peer, leader, slow := w.roles()
	w.place("t", leader, slow, peer)
	slow.disk.SetSlow(time.Second)
	w.link(leader, peer, w.net.Cut)
	before := leader.partition("t").LeaderEpoch
	for range 20 {
		w.produce("t", 0, "slowly")
	}
	if p := leader.partition("t"); p.LeaderEpoch != before {
		t.Errorf("the partition is %+v", p)
	}
}

func TestAWrongClockHidesNoLeader(t *testing.T) {
	w := kafkaCluster(t, 3, func(c *engine.Config) {
		if c.Node != 3 {
			c.KafkaAddress = ""
		}
	})
	w.place("t", w.nodes[2], w.nodes[0], w.nodes[1])
	w.nodes[2].wallAhead = 5 * time.Minute
	if outage := w.longestOutage("t", time.Minute, w.nodes[2]); outage > 0 {
		t.Errorf("clients found no leader for %v", outage)
	}
}

func TestTheNodeThatReachesBothOthersLeads(t *testing.T) {
	for name, start := range map[string]func() *world{
		"static":                   func() *world { return newWorld(t, 3, nil) },
		"static, with Kafka ports": func() *world { return newWorld(t, 3, servesKafka) },
		"managed":                  func() *world { return newManaged(t, 3, nil) },
	} {
		w := start()
		w.formatAndStart()
		w.sleep(15 * time.Second)
		leader, far, third := w.roles()
		w.link(leader, far, w.net.Cut)
		w.sleep(5 * time.Second)
		for range 30 {
			if w.leader() != third {
				t.Fatalf("%s: node %d leads, and node %d reaches both others", name, w.leader().id, third.id)
			}
			w.sleep(time.Second)
		}
	}
}

// TestAnswersWaitForTheElectionOfEachTerm watches the node at the far end of a broken link while the leader hands over.
func TestAnswersWaitForTheElectionOfEachTerm(t *testing.T) {
	w := kafkaCluster(t, 3, nil)
	third, leader, far := w.roles()
	w.place("t", leader, far, third)
	w.sleep(time.Second)
	epoch := leader.partition("t").LeaderEpoch
	w.link(leader, far, w.net.Cut)
	w.until(func() bool { return far.partition("t").LeaderEpoch > epoch }, "vote")
	p := far.partition("t")
	if !far.node.Guide().AwaitElections([]engine.PartitionStatus{p}, func() {}) {
		t.Error("answers do not wait for the election")
	}
}

func TestTheLargerSideOfASplitNamesLeadersOnTheSmallerOne(t *testing.T) {
	w := kafkaCluster(t, 5, nil)
	large := w.nodes[:3]
	small := w.nodes[3:]
	w.place("there", small[0], small[1], large[0])
	w.place("moves", large[0], small[0], small[1])
	w.place("here", small[0], large[0], large[1])
	w.sleep(time.Second)
	for _, a := range large {
		for _, b := range small {
			w.link(a, b, w.net.Cut)
		}
	}
	w.sleep(15 * time.Second)
	for topic, limit := range map[string]time.Duration{"there": 0, "moves": time.Second, "here": 0} {
		if outage := w.longestOutage(topic, 10*time.Second, large...); outage > limit {
			t.Errorf("%s: a node named no real leader for %v", topic, outage)
		}
	}
}

func TestNoNodeThatHasCrashedIsNamed(t *testing.T) {
	w := kafkaCluster(t, 5, nil)
	w.place("t", w.nodes[3], w.nodes[4], w.nodes[0])
	w.nodes[3].crash()
	w.nodes[4].crash()
	w.sleep(15 * time.Second)
	for _, h := range w.nodes[:3] {
		if named := h.names("t"); named != 0 {
			t.Errorf("node %d names node %d", h.id, named)
		}
	}
}

// TestANodeWithoutAReplicaGivesUpALeaderThatIsGone checks a node that the report of the next leader does not reach.
func TestANodeWithoutAReplicaGivesUpALeaderThatIsGone(t *testing.T) {
	w := kafkaCluster(t, 5, nil)
	old := w.nodes[0]
	next := w.nodes[1]
	outsider := w.nodes[3]
	w.place("t", w.nodes[:3]...)
	w.sleep(time.Second)
	w.link(outsider, next, w.net.Cut)
	old.do(func() { old.node.TransferLeader("t", 0, next.id, func(engine.Code) {}) })
	w.until(func() bool { return w.leads(next.id, "t") }, "next leader")
	old.crash()
	if outage := w.longestOutage("t", 20*time.Second, outsider); outage > 2*time.Second {
		t.Errorf("it named no real leader for %v", outage)
	}
}

func TestANodeWithoutAReplicaKnowsWhenItMayMissAReport(t *testing.T) {
	w := kafkaCluster(t, 4, nil)
	w.place("t", w.nodes[:3]...)
	follower := w.nodes[2]
	outsider := w.nodes[3]
	check := func(when string, h *host, want bool) {
		t.Helper()
		w.sleep(3 * time.Second)
		if p := h.partition("t"); h.node.Guide().MayMissReport(&p) != want {
			t.Errorf("%s, node %d says %t", when, h.id, !want)
		}
	}
	check("without a fault", outsider, false)
	w.link(outsider, follower, w.net.Cut)
	check("without a link to a follower", outsider, true)
	w.link(follower, w.nodes[1], w.net.Cut)
	check("with a replica", follower, false)
	follower.crash()
	check("when nobody hears the follower", outsider, false)
}

func TestANodeWithoutAReplicaFindsACoordinatorBeyondABridge(t *testing.T) {
	w := kafkaCluster(t, 5, nil)
	find := func(h *host) env.NodeID {
		return ask(t, h, func(done func(env.NodeID)) { h.node.FindCoordinator("g", time.Second, done) })
	}
	w.administer(metadata.CreateTopic{
		Name: engine.GroupTopic, Groups: true, Placement: slices.Repeat([][]env.NodeID{{1, 2, 3}}, 16),
	})
	outsider := w.nodes[3]
	w.sleep(5 * time.Second)
	if first := find(outsider); first != 1 {
		t.Fatalf("node %d is the first coordinator", first)
	}
	for _, far := range w.nodes[1:3] {
		w.link(far, w.nodes[0], w.net.Cut)
		w.link(far, outsider, w.net.Cut)
	}
	w.sleep(20 * time.Second)
	var named []env.NodeID
	for range 3 {
		named = append(named, find(outsider))
		w.sleep(time.Second)
	}
	if want := find(w.nodes[1]); want < 2 || !slices.Contains(named, want) {
		t.Errorf("the node names %v, and node %d is the coordinator", named, want)
	}
}

func TestANodeWithoutAReplicaGivesUpALeaderWhoseReplicaHasMoved(t *testing.T) {
	w := kafkaCluster(t, 3, nil)
	old, next, outsider := w.roles()
	w.administer(metadata.CreateTopic{Name: "t", Placement: [][]env.NodeID{{old.id}}})
	w.until(func() bool { return outsider.names("t") == old.id }, "first leader")
	w.link(outsider, next, w.net.Cut)
	w.move(old.partition("t").Group, next.id)
	w.settled("t", next.id)
	if outage := w.longestOutage("t", 10*time.Second, outsider); outage > 2*time.Second {
		t.Errorf("it named no real leader for %v", outage)
	}
}

func TestANodeThatHasMissedTheReportOfALeaderNamesAReplica(t *testing.T) {
	w := kafkaCluster(t, 4, nil)
	old := w.nodes[0]
	outsider := w.nodes[3]
	w.place("t", w.nodes[:3]...)
	w.sleep(time.Second)
	w.loseIf(func(_, _ env.NodeID, m wire.Message) bool { return carries[*wire.Leads](m) })
	old.crash()
	w.sleep(2 * time.Second)
	if outage := w.longestOutage("t", 20*time.Second, outsider); outage > 2*time.Second {
		t.Errorf("it named no real leader for %v", outage)
	}
}

func TestANodeThatHasMissedTheFirstReportOfALeaderNamesAReplica(t *testing.T) {
	w := kafkaCluster(t, 4, nil)
	w.loseIf(func(_, _ env.NodeID, m wire.Message) bool { return carries[*wire.Leads](m) })
	w.place("t", w.nodes[:3]...)
	w.sleep(time.Second)
	if outage := w.longestOutage("t", 9*time.Second, w.nodes[3]); outage > 2*time.Second {
		t.Errorf("it named no real leader for %v", outage)
	}
}

func TestANodeWithOldMetadataBelievesTheReportOfALeader(t *testing.T) {
	w := kafkaCluster(t, 5, nil)
	controller := w.leader()
	others := slices.DeleteFunc(slices.Clone(w.nodes), func(h *host) bool { return h == controller })
	old := others[0]
	next := others[1]
	outsider := others[2]
	w.administer(metadata.CreateTopic{Name: "t", Placement: [][]env.NodeID{{old.id}}})
	w.until(func() bool { return outsider.names("t") == old.id }, "first leader")
	outsider.disk.Stall(w.k.Now() + int64(time.Minute))
	w.administer(metadata.CreateTopic{Name: "first-to-be-missed", Placement: [][]env.NodeID{{controller.id}}})
	w.move(old.partition("t").Group, next.id)
	w.until(func() bool { return w.leads(next.id, "t") }, "end of the move")
	if outage := w.longestOutage("t", 20*time.Second, outsider); outage > 2*time.Second {
		t.Errorf("it named no real leader for %v", outage)
	}
}

func TestANodeThatHasMissedTheReportAfterAMoveNamesTheNewReplica(t *testing.T) {
	w := kafkaCluster(t, 3, nil)
	old, next, outsider := w.roles()
	w.administer(metadata.CreateTopic{Name: "t", Placement: [][]env.NodeID{{old.id}}})
	w.until(func() bool { return outsider.names("t") == old.id }, "first leader")
	w.loseIf(func(_, _ env.NodeID, m wire.Message) bool { return carries[*wire.Leads](m) })
	w.move(old.partition("t").Group, next.id)
	w.until(func() bool { return w.leads(next.id, "t") }, "end of the move")
	if outage := w.longestOutage("t", 9*time.Second, outsider); outage > 2*time.Second {
		t.Errorf("it named no real leader for %v", outage)
	}
}

package engine_test

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/lockstep-log/lockstep/diskmodel"
	"github.com/lockstep-log/lockstep/engine"
	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/metadata"
	"github.com/lockstep-log/lockstep/engine/quiet"
	"github.com/lockstep-log/lockstep/engine/wire"
	"github.com/lockstep-log/lockstep/internal/shorttest"
)

func (h *host) readiness() string {
	return ask(h.w.t, h, func(done func(string)) { h.node.Readiness().Probe(800*time.Millisecond, done) })
}

// caughtUp waits until the node waits for no replica, and returns what it has said meanwhile.
func (h *host) caughtUp() (said string) {
	h.w.t.Helper()
	h.w.until(func() bool {
		if h.node == nil || !h.node.Ready() {
			return false
		}
		why := h.node.Readiness().CatchingUp()
		if !strings.Contains(said, why) {
			said += why + "\n"
		}
		return why == ""
	}, "node that has caught up")
	return said
}

// slowToCatchUp returns a cluster whose topic "t" takes many seconds to copy.
func slowToCatchUp(t *testing.T, changes ...func(*engine.Config)) *world {
	w := newManaged(t, 3, func(c *engine.Config) {
		smallFiles(c)
		c.Journal.FileBytes, c.Journal.MaxBatchBytes, c.Journal.RetainBytes = 256<<10, 128<<10, 0
		c.Ship.SendBytes = 20 << 10
		for _, change := range changes {
			change(c)
		}
	})
	w.formatAndStart()
	for _, h := range w.nodes {
		h.caughtUp()
	}
	w.administer(metadata.CreateTopic{Name: "t", Partitions: 1, Factor: 3, Configs: []metadata.Setting{{Key: metadata.LagMs, Value: 2000}}})
	return w
}

// TestAReadyNodeCanStandInForAnother replaces the disk of a node, or lets it miss records. As soon as
// the node is ready, another one may stop.
func TestAReadyNodeCanStandInForAnother(t *testing.T) {
	for _, replaced := range []bool{false, true} {
		w := slowToCatchUp(t)
		h := w.nodes[2]
		w.produce("t", 0, "first")
		h.crash()
		for range 600 {
			w.produce("t", 0, strings.Repeat("x", 1000))
		}
		if replaced {
			h.disk = diskmodel.New(w.k, 33, diskmodel.DefaultConfig())
			if err := h.formatAs(engine.FormatReplace); err != nil {
				t.Fatal(err)
			}
		}
		began := w.k.Now()
		h.start()
		w.sleep(time.Millisecond)
		if said := h.caughtUp(); !strings.Contains(said, "the node waits until its replicas have caught up: t/0 (at entry ") {
			t.Errorf("the node has said:\n%s", said)
		}
		if took := time.Duration(w.k.Now() - began); took < 6*time.Second {
			t.Errorf("the copy took only %v, so the test does not show that the node keeps waiting", took)
		}
		if s := h.statusOf("t", 0); s.HighWatermark != 601 || s.Learner || !slices.Contains(s.ISR, h.id) {
			t.Errorf("replaced: %t; the node is ready with %+v", replaced, s)
		}
		w.nodes[0].crash()
		began = w.k.Now()
		w.produce("t", 0, "next")
		if took := time.Duration(w.k.Now() - began); took > 2*time.Second {
			t.Errorf("replaced: %t; writes stood still for %v", replaced, took)
		}
	}
}

// TestANodeDoesNotWaitForGroupsWithoutALeader starts a node whose partition lacks a majority.
func TestANodeDoesNotWaitForGroupsWithoutALeader(t *testing.T) {
	w := slowToCatchUp(t)
	w.administer(metadata.CreateTopic{Name: "pair", Placement: [][]env.NodeID{{2, 3}}})
	w.produce("pair", 0, "x")
	w.nodes[1].crash()
	h := w.nodes[2]
	h.crash()
	h.start()
	w.sleep(3 * time.Second)
	if why := h.readiness(); why != "the node waits until its replicas have caught up: pair/0 (no answer from a leader yet)" {
		t.Errorf("at first: %q", why)
	}
	w.sleep(5 * time.Second)
	if why := h.readiness(); why != "" {
		t.Errorf("later: %q", why)
	}
}

// TestANodeWaitsUntilAReplicaHasLearntOfItsRemoval moves a partition away from a node that is down, and back. The old
// replica hears from no leader, and at first gets no answer when it asks whether it was removed. Its group works
// nevertheless, so the node must wait for the new replica.
func TestANodeWaitsUntilAReplicaHasLearntOfItsRemoval(t *testing.T) {
	const lostEvery = 5 * time.Second
	w := newManaged(t, 4, func(c *engine.Config) { c.LostEvery = lostEvery })
	w.formatAndStart()
	w.active(4)
	g := w.administer(metadata.CreateTopic{Name: "t", Placement: [][]env.NodeID{{1, 2, 4}}}).(metadata.TopicCreated).First
	w.produce("t", 0, "first")
	w.settled("t", 1, 2, 4)
	h := w.nodes[3]
	h.crash()
	w.administer(metadata.Reassign{Moves: []metadata.Move{{Group: g, Nodes: []env.NodeID{1, 2, 3}}}})
	w.sleep(4 * lostEvery)
	w.produce("t", 0, "missed")
	w.administer(metadata.Reassign{Moves: []metadata.Move{{Group: g, Nodes: []env.NodeID{1, 2, 4}}}})

	began, lost := w.k.Now(), 0
	w.loseIf(func(_, to env.NodeID, m wire.Message) bool {
		if !carries[*wire.Removed](m) || m.Group != g || to != h.id || time.Duration(w.k.Now()-began) > 2*lostEvery {
			return false
		}
		lost++
		return true
	})
	h.start()
	w.sleep(time.Millisecond)
	h.caughtUp()
	if s := h.statusOf("t", 0); s.HighWatermark != 2 || s.Learner {
		t.Errorf("the node is ready after %v with %+v", time.Duration(w.k.Now()-began), s)
	}
	if lost == 0 {
		t.Error("no answer about a removal was lost, so the test does not show that the node keeps waiting")
	}
}

// TestAWholeClusterBecomesReady starts all nodes at once, for the first time and again.
func TestAWholeClusterBecomesReady(t *testing.T) {
	shorttest.Skip(t)
	static := newWorld(t, 3, func(c *engine.Config) { partitions(c, 300) })
	for _, w := range []*world{static, newManaged(t, 1, nil), newManaged(t, 2, nil), newManaged(t, 6, nil)} {
		for _, start := range []func(){w.formatAndStart, w.restartAll} {
			start()
			w.sleep(4 * time.Second)
			for _, h := range w.nodes {
				if why := h.readiness(); why != "" {
					t.Errorf("node %d of %d: %s", h.id, len(w.nodes), why)
				}
			}
		}
	}
}

// TestTheLossOfANodeLeavesTheOthersReady lets the controller fall silent, and then takes the majority away.
func TestTheLossOfANodeLeavesTheOthersReady(t *testing.T) {
	w := slowToCatchUp(t)
	lost := w.leader()
	rest := slices.DeleteFunc(slices.Clone(w.nodes), func(h *host) bool { return h == lost })
	lost.loop.Pause()
	for range 200 {
		for _, h := range rest {
			probe := func(done func(string)) { h.node.Readiness().Probe(100*time.Millisecond, done) }
			if why := ask(t, h, probe); why != "" {
				t.Fatalf("node %d: %s", h.id, why)
			}
		}
		w.sleep(100 * time.Millisecond)
	}
	rest[0].crash()
	if why := rest[1].readiness(); !strings.Contains(why, "no quorum") {
		t.Errorf("without a majority: %q", why)
	}
}

// TestANodeWaitsOnlyBrieflyForALogThatHasStopped restarts the nodes while the replicas of a log differ. Only an
// operator can end that, but a node needs a moment to learn whether one has done so while it was down.
func TestANodeWaitsOnlyBrieflyForALogThatHasStopped(t *testing.T) {
	w, g := topicT(t, true, func(*engine.Config) {})
	w.forge(g)
	w.awaitDiffers(w.nodes...)
	w.sleep(3 * time.Second)
	w.restartAll()
	w.sleep(3 * time.Second)
	if why := w.nodes[0].readiness(); !strings.Contains(why, "t/0 (differs)") {
		t.Errorf("at first: %q", why)
	}
	w.sleep(4 * time.Second)
	for _, h := range w.nodes {
		if why := h.readiness(); why != "" {
			t.Errorf("node %d: %s", h.id, why)
		}
	}
}

// TestANodeSaysThatAReplicaIsStuck loses all entries on their way to a node that has started, while heartbeats and
// read indexes arrive. The node must not become ready, and must say what to do.
func TestANodeSaysThatAReplicaIsStuck(t *testing.T) {
	for _, name := range []string{"t/0", "the metadata"} {
		w := slowToCatchUp(t)
		h := w.nodes[2]
		w.produce("t", 0, "first")
		g := h.node.Cluster().Topic("t").Group(0)
		h.crash()
		w.produce("t", 0, "missed")
		w.administer(metadata.CreateTopic{Name: "missed", Placement: [][]env.NodeID{{1}}})
		w.loseIf(func(_, to env.NodeID, m wire.Message) bool {
			return to == h.id && (m.Group == g) == (name == "t/0") && m.Raft != nil && len(m.Raft.GetEntries()) > 0
		})
		h.start()
		w.sleep(10 * time.Second)
		if why := h.readiness(); !strings.Contains(why, name+" (at entry ") || strings.Contains(why, "restart") {
			t.Errorf("at first: %q", why)
		}
		w.sleep(40 * time.Second)
		if why := h.readiness(); !strings.Contains(why, name+" (at entry ") || !strings.Contains(why, "no progress") || !strings.Contains(why, "restart") {
			t.Errorf("later: %q", why)
		}
		w.rewrite = nil
		h.caughtUp()
	}
}

// TestASlowCopyIsNotCalledStuck copies a snapshot for a minute, during which the replica applies nothing.
func TestASlowCopyIsNotCalledStuck(t *testing.T) {
	w := slowToCatchUp(t)
	h := w.nodes[2]
	h.crash()
	for range 250 {
		w.produce("t", 0, strings.Repeat("x", 10_000))
	}
	began := w.k.Now()
	h.start()
	w.sleep(time.Millisecond)
	for range 50 {
		if w.sleep(time.Second); strings.Contains(h.node.Readiness().CatchingUp(), "no progress") {
			t.Fatalf("after %v: %s", time.Duration(w.k.Now()-began), h.node.Readiness().CatchingUp())
		}
	}
	if h.node.Readiness().CatchingUp() == "" {
		t.Error("the copy has ended too soon to show anything")
	}
}

// A learner that gets a snapshot applies nothing. If its requests for a read index get lost, its group still has a leader.
func TestANodeWaitsForALearnerThatHearsItsLeader(t *testing.T) {
	t.Run("own heartbeats", func(t *testing.T) { waitsForLearner(t, slowToCatchUp(t)) })
	t.Run("shared heartbeats", func(t *testing.T) {
		waitsForLearner(t, slowToCatchUp(t, func(c *engine.Config) {
			c.Idle = quiet.DefaultConfig()
			c.Idle.ShareFrom = 1
		}))
	})
}

func waitsForLearner(t *testing.T, w *world) {
	h := w.nodes[2]
	h.crash()
	for range 600 {
		w.produce("t", 0, strings.Repeat("x", 1000))
	}
	h.disk = diskmodel.New(w.k, 33, diskmodel.DefaultConfig())
	if err := h.formatAs(engine.FormatReplace); err != nil {
		t.Fatal(err)
	}
	group := w.nodes[0].statusOf("t", 0).Group
	w.loseIf(func(_, _ env.NodeID, m wire.Message) bool {
		return m.Group == group && carries[*wire.Request](m) && h.statusOf("t", 0).HighWatermark <= 0
	})
	h.start()
	h.caughtUp()
	if s := h.statusOf("t", 0); s.HighWatermark != 600 {
		t.Errorf("the node is ready with %+v", s)
	}
}

// The move lacks a node, so the learner gets no vote. Its node must be ready within the 30 s that a cluster may take to
// recover, also if a request for a read index is lost.
func TestANodeWaitsForTheVoteOfALearnerForLessThanHalfAMinute(t *testing.T) {
	for _, losses := range []int{0, 1} {
		w := newManaged(t, 5, nil)
		w.formatAndStart()
		w.active(5)
		w.place("t", w.nodes[:3]...)
		g := w.nodes[0].partition("t").Group
		h := w.nodes[3]
		w.nodes[4].crash()
		w.move(g, 1, 4, 5)
		w.sleep(3 * time.Second)
		h.restart()
		w.sleep(15 * time.Second)
		w.loseIf(func(from, _ env.NodeID, m wire.Message) bool {
			lost := losses > 0 && from == h.id && m.Group == g && carries[*wire.Request](m)
			if lost {
				losses--
			}
			return lost
		})
		if why := h.node.Readiness().CatchingUp(); !strings.Contains(why, "t/0 (not in the in-sync set yet)") {
			t.Fatalf("after 15 s: %q", why)
		}
		if w.sleep(14 * time.Second); h.node.Readiness().CatchingUp() != "" || losses > 0 {
			t.Errorf("after 29 s: %q, and %d requests remain to be lost", h.node.Readiness().CatchingUp(), losses)
		}
	}
}

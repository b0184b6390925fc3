package engine_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/lockstep-log/lockstep/engine"
	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/metadata"
	"github.com/lockstep-log/lockstep/engine/quiet"
	"github.com/lockstep-log/lockstep/netmodel"
)

// TestTwoNodesRemovedInTurn removes two of four nodes, and stops each of them as soon as its
// removal is acknowledged. The metadata group must keep its quorum.
func TestTwoNodesRemovedInTurn(t *testing.T) {
	for _, pause := range []time.Duration{0, 200 * time.Millisecond, 500 * time.Millisecond, time.Second, 2 * time.Second} {
		t.Run(pause.String(), func(t *testing.T) {
			w := newManaged(t, 4, nil)
			w.formatAndStart()
			w.active(4)
			for id := range env.NodeID(2) {
				w.administer(metadata.DrainNode{Node: id + 1})
				w.sleep(pause)
				w.administer(metadata.RemoveNode{Node: id + 1})
				w.nodes[id].crash()
			}
			w.administer(metadata.CreateTopic{Name: "a", Partitions: 1, Factor: 2})
		})
	}
}

func TestANodeThatStopsHandsNothingToARemovedOne(t *testing.T) {
	w := kafkaCluster(t, 4, nil)
	leader := w.nodes[0]
	gone := w.nodes[1]
	down := w.nodes[2]
	w.place("t", leader, gone, down)
	w.administer(metadata.RemoveNode{Node: gone.id, Force: true})
	w.sleep(200 * time.Millisecond)
	down.crash()
	w.sleep(200 * time.Millisecond)
	leader.do(func() { leader.node.Stop(func(error) {}) })
	for range 100 {
		if w.sleep(10 * time.Millisecond); gone.partition("t").Leader == gone.id {
			t.Fatal("the removed node leads")
		}
	}
}

func TestANodeThatHasMissedItsRemovalLeadsNothing(t *testing.T) {
	w := kafkaCluster(t, 3, nil)
	heir, leader, gone := w.roles()
	w.place("t", leader, heir, gone)
	w.eachOther(gone, func(h *host) { w.link(gone, h, w.net.Cut) })
	w.administer(metadata.RemoveNode{Node: gone.id, Force: true})
	w.sleep(5 * time.Second)
	w.eachOther(gone, func(h *host) { w.link(gone, h, w.net.Heal) })
	w.sleep(5 * time.Second)
	w.link(leader, heir, w.net.Cut) // so that only the removed node can win the election
	w.produce("t", 0, "one")
	leader.crash()
	w.until(func() bool { return w.leads(gone.id, "t") }, "election of the removed node")
	w.sleep(5 * time.Second)
	if !w.leads(heir.id, "t") {
		t.Errorf("node %d leads, and node %d was removed", heir.partition("t").Leader, gone.id)
	}
}

// Nobody tells a removed node that the port of a restarted one has opened, so each finds only the other fit to lead.
func TestTwoNodesThatHaveMissedTheirRemovalDoNotTradeAPartition(t *testing.T) {
	w := kafkaCluster(t, 5, nil)
	gone := w.nodes[:2]
	heir := w.nodes[2]
	links := func(change func(from, to netmodel.Addr)) {
		for _, h := range w.nodes[2:] {
			w.link(gone[0], h, change)
			w.link(gone[1], h, change)
		}
	}
	w.place("t", gone[0], gone[1], heir)
	w.sleep(2 * time.Second)
	links(w.net.Cut)
	w.sleep(5 * time.Second)
	for _, h := range gone {
		w.administer(metadata.RemoveNode{Node: h.id, Force: true})
	}
	w.sleep(5 * time.Second)
	heir.crash()
	links(w.net.Heal)
	w.sleep(10 * time.Second)
	heir.start()
	w.sleep(5 * time.Second)
	if !w.leads(heir.id, "t") {
		t.Errorf("node %d leads, which was removed", heir.partition("t").Leader)
	}
}

// TestARemovedNodeLeadsNothing checks that a node that was removed by force leads no partition,
// whether it still runs or starts again later. Clients could not reach such a leader, because they
// do not get the address of a removed node.
func TestARemovedNodeLeadsNothing(t *testing.T) {
	for _, dead := range []bool{false, true} {
		t.Run(map[bool]string{false: "runs on", true: "comes back"}[dead], func(t *testing.T) {
			// Each partition has a replica on each of the three nodes. So no other node can take
			// over the replicas of the removed one, and it stays a member of all groups.
			w := newManaged(t, 3, nil)
			w.formatAndStart()
			w.active(3)
			w.administer(metadata.CreateTopic{Name: "a", Partitions: 6, Factor: 3})
			for i := range int32(6) {
				w.produce("a", i, "one")
			}
			gone := w.nodes[(w.leader().id+1)%3]
			if dead {
				gone.crash()
			}
			w.administer(metadata.RemoveNode{Node: gone.id, Force: true})
			w.sleep(5 * time.Second)
			if dead {
				gone.start()
			}
			for range 30 {
				w.sleep(time.Second)
			}
			w.eachOther(gone, func(h *host) {
				for _, p := range h.node.Metadata([]string{"a"}).Partitions {
					if p.Leader == gone.id {
						t.Errorf("node %d: a/%d is led by node %d, which was removed", h.id, p.Partition, gone.id)
					}
				}
			})
		})
	}
}

// TestASilentNodeGetsNoPartitions checks a node that is down, but was not removed. It must get no
// partitions of new topics, and no partitions that move away from another node.
func TestASilentNodeGetsNoPartitions(t *testing.T) {
	w := newManaged(t, 4, func(c *engine.Config) { c.VoterSilence = 20 * time.Second })
	w.formatAndStart()
	w.active(4)
	w.administer(metadata.CreateTopic{Name: "a", Placement: [][]env.NodeID{{3, 2}}})
	w.administer(metadata.CreateTopic{Name: "busy", Placement: [][]env.NodeID{{1}, {1}}})
	w.produce("a", 0, "one")
	w.nodes[3].crash()
	w.nodes = w.nodes[:3]
	// Node 3 drains, so the partition of topic "a" has to leave it. Node 4 has just crashed, and the
	// cluster does not know that yet. It moves the partition to node 4, which has fewer partitions
	// than node 1. When node 4 has been silent for VoterSilence, the cluster must choose node 1
	// instead, although nothing else changes the metadata.
	w.administer(metadata.DrainNode{Node: 3})
	w.settled("a", 1, 2)
	w.sleep(15 * time.Second)
	w.administer(metadata.CreateTopic{Name: "b", Partitions: 8, Factor: 1})
	for i := range int32(8) {
		w.produce("b", i, "one")
	}
}

func TestTheLastNodeIsNotRemoved(t *testing.T) {
	w := newManaged(t, 2, nil)
	w.formatAndStart()
	w.active(2)
	w.administer(metadata.DrainNode{Node: 2})
	w.refused(metadata.DrainNode{Node: 1}, "add one first")
	w.refused(metadata.RemoveNode{Node: 1, Force: true}, "add one first")
	w.refused(metadata.CreateTopic{Name: "a", Partitions: 1, Factor: 1, Configs: []metadata.Setting{{Key: metadata.LagMs, Value: 1}}}, "replica.lag.time.max.ms")
}

func TestTheLastNodeThatAnswersIsNotRemoved(t *testing.T) {
	w := newManaged(t, 2, nil)
	w.formatAndStart()
	w.active(2)
	w.sleep(5 * time.Second) // one of the two gives up its vote
	left := w.leader()
	lost := w.nodes[2-left.id]
	lost.crash()
	w.sleep(5 * time.Second)
	w.refused(metadata.RemoveNode{Node: left.id, Force: true}, "no other active node answers")
	w.administer(metadata.RemoveNode{Node: lost.id, Force: true})
}

// TestOnlyPossibleDrainsBegin requests the draining of two nodes, at once or one after the other. The
// cluster can do without either of them, but not without both. So it must refuse one of the commands.
func TestOnlyPossibleDrainsBegin(t *testing.T) {
	for name, c := range map[string]struct {
		nodes int
		drain [2]env.NodeID
		cause string
	}{
		"the replica of one needs the other": {3, [2]env.NodeID{1, 3}, "node 3 is needed for a/0"},
		"there are no other nodes":           {2, [2]env.NodeID{1, 2}, "node 2 is the only one that takes part in the cluster"},
	} {
		for _, atOnce := range []bool{false, true} {
			t.Run(fmt.Sprintf("%s, at once %t", name, atOnce), func(t *testing.T) {
				w := newManaged(t, c.nodes, nil)
				w.formatAndStart()
				w.active(c.nodes)
				if c.nodes == 3 {
					w.administer(metadata.CreateTopic{Name: "a", Placement: [][]env.NodeID{{1, 2}}})
				}
				if atOnce {
					w.atOnce(metadata.DrainNode{Node: c.drain[0]}, metadata.DrainNode{Node: c.drain[1]})
				} else {
					w.administer(metadata.DrainNode{Node: c.drain[0]})
				}
				w.refused(metadata.DrainNode{Node: c.drain[1]}, c.cause)
				if c.nodes == 3 {
					w.settled("a", 2, 3)
					w.administer(metadata.RemoveNode{Node: 1})
				}
			})
		}
	}
}

// TestNoMoveKeepsANodeFromDraining requests replicas on all nodes while one of them drains, or at the same
// time as the draining. The cluster must refuse this, because the replica on the draining node could not
// go anywhere.
func TestNoMoveKeepsANodeFromDraining(t *testing.T) {
	for _, atOnce := range []bool{false, true} {
		t.Run(fmt.Sprintf("at once %t", atOnce), func(t *testing.T) {
			w := newManaged(t, 3, nil)
			w.formatAndStart()
			w.active(3)
			w.administer(metadata.CreateTopic{Name: "a", Placement: [][]env.NodeID{{1, 2}}})
			group := w.leader().node.Cluster().Topic("a").Group(0)
			everywhere := metadata.Reassign{Moves: []metadata.Move{{Group: group, Nodes: []env.NodeID{1, 2, 3}}}}
			if atOnce {
				w.atOnce(metadata.DrainNode{Node: 1}, everywhere)
			} else {
				w.administer(metadata.DrainNode{Node: 1})
			}
			w.refused(everywhere, "node 1 has to leave")
			w.settled("a", 2, 3)
			w.administer(metadata.RemoveNode{Node: 1})
		})
	}
}

// atOnce sends two commands in the same turn of the controller's event loop. The first must succeed.
func (w *world) atOnce(commands ...metadata.Command) {
	w.t.Helper()
	var answers [2]*engine.AdminResponse
	h := w.leader()
	h.do(func() {
		for i, c := range commands {
			h.node.Administer(c, 0, func(r engine.AdminResponse) { answers[i] = &r })
		}
	})
	w.until(func() bool { return answers[0] != nil && answers[1] != nil }, "answers to both commands")
	if answers[0].Err != engine.None || !answers[1].Err.Transient() {
		w.t.Errorf("%+v: %v; %+v: %v, want an error after which the client tries again", commands[0], answers[0].Err, commands[1], answers[1].Err)
	}
}

func (w *world) removeLost(id env.NodeID) engine.AdminResponse {
	w.t.Helper()
	var got *engine.AdminResponse
	for got == nil || got.Err.Retriable() {
		got = nil
		h := w.leader()
		h.do(func() { h.node.RemoveLost(id, 0, func(r engine.AdminResponse) { got = &r }) })
		w.until(func() bool { return got != nil }, "answer to the removal of a lost node")
	}
	return *got
}

// TestOnlyALostNodeIsRemovedAsLost checks that RemoveLost refuses to remove a node that works, even
// if it is the controller or if all groups are quiescent. The refusal must name the partitions that
// have no other copy.
func TestOnlyALostNodeIsRemovedAsLost(t *testing.T) {
	w := newManaged(t, 4, func(c *engine.Config) { c.Idle = quiet.DefaultConfig() })
	w.formatAndStart()
	w.active(4)
	w.administer(metadata.CreateTopic{Name: "a", Placement: [][]env.NodeID{{4}}})
	w.administer(metadata.CreateTopic{Name: "b", Placement: [][]env.NodeID{{4, 1}, {1, 2}, {2, 3}, {3, 4}}})
	w.produce("a", 0, "one")
	w.produce("b", 0, "two")
	w.sleep(10 * time.Second)
	for _, h := range w.nodes {
		r := w.removeLost(h.id)
		if r.Err == engine.None || !strings.Contains(r.Text, "it is not lost") || !strings.Contains(r.Text, "--even-if-it-answers") {
			t.Errorf("node %d, which works: %v %q", h.id, r.Err, r.Text)
		}
		if only := strings.Contains(r.Text, "no other copy of a/0, whose"); only != (h.id == 4) {
			t.Errorf("node %d alone has a copy of a/0: %t; %q", h.id, h.id == 4, r.Text)
		}
	}
	w.nodes[3].crash()
	if r := w.removeLost(4); r.Err != engine.None {
		t.Errorf("node 4, which is lost: %v %s", r.Err, r.Text)
	}
}

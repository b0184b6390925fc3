package replica

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/lockstep-log/lockstep/engine/env"
)

// moveTo changes the target replicas.
func (c *cluster) moveTo(voters ...env.NodeID) { c.target = Targets{Voters: voters} }

// setMinISROne sets min ISR to 1, so that a leader without followers can acknowledge.
func (c *cluster) setMinISROne() {
	c.minISR = 1 // for processes that start later
	for _, n := range c.nodes {
		n.r.cfg.MinISR = 1
	}
}

// TestGroupMovesToTargetReplicas checks that a group can move, grow and shrink while it accepts
// commands, whichever member leads.
func TestGroupMovesToTargetReplicas(t *testing.T) {
	for seed := range uint64(5) {
		c := newClusterOn(t, 6, 3, seed)
		c.setMinISROne()
		c.produce(20)
		for _, voters := range [][]env.NodeID{
			{4, 5, 6}, {4}, {1}, {1, 2, 3, 4, 5}, {5, 6, 1}, {2, 3},
		} {
			c.moveTo(voters...)
			c.produce(10)
			c.waitSettled()
		}
	}
}

// TestTargetLearnerIsNotPromoted checks that a learner that is a target replica gets the whole log
// and stays a learner.
func TestTargetLearnerIsNotPromoted(t *testing.T) {
	c := newClusterOn(t, 4, 3, 1)
	c.produce(20)
	c.target = Targets{Voters: []env.NodeID{1, 2, 3}, Learners: []env.NodeID{4}}
	c.waitSettled()
	c.produce(5)
	f := c.nodes[3]
	c.until(func() bool { return f.r.applied == c.nodes[0].r.applied }, "learner that is up to date")
	if m, ok := f.r.members.OnNode(4); !ok || !m.Learner || f.r.Machine().Fingerprint() != c.nodes[0].r.Machine().Fingerprint() {
		t.Fatalf("%s", c)
	}
	c.moveTo(1, 2, 3)
	c.waitSettled() // waits until the learner is removed
}

// TestNodeThatIsNoTargetAnyMoreGetsNoLearner checks that the leader ignores the request of a node for
// a replica if the node has stopped being a target node. Otherwise the group would add a learner on
// that node and remove it again, in turns, for as long as the request is valid.
func TestNodeThatIsNoTargetAnyMoreGetsNoLearner(t *testing.T) {
	c := newClusterOn(t, 4, 3, 1)
	c.produce(5)
	l, f := c.leader(), c.nodes[3]
	l.do(func() {
		c.moveTo(1, 2, 3, 4)
		l.r.Lost(Lost{Group: clusterGroup, Node: f.id, Disk: f.journal.Disk(), Incarnation: f.journal.Incarnation(), Nonce: 1})
		c.moveTo(1, 2, 3)
	})
	if len(l.r.changes.reports) != 1 {
		t.Fatal("the leader has not stored the request")
	}
	c.run(reportLife + time.Second)
	if n := l.events[env.EventMembers]; n != 0 || len(l.r.changes.reports) != 0 {
		t.Errorf("the members changed %d times, and %d requests are stored", n, len(l.r.changes.reports))
	}
}

// TestVotersBecomeLearnersWhileOneIsAway checks that two voters become learners when the target
// replicas require it, even while another voter is down.
func TestVotersBecomeLearnersWhileOneIsAway(t *testing.T) {
	c := newClusterOn(t, 5, 5, 1)
	c.produce(20)
	away := c.nodes[1]
	if c.leader() == away {
		away = c.nodes[2]
	}
	away.crash(false)
	c.target = Targets{Voters: []env.NodeID{1, 2, 3}, Learners: []env.NodeID{4, 5}}
	c.until(func() bool {
		l := c.leader()
		if l == nil {
			return false
		}
		for _, n := range c.nodes[3:] {
			if m, ok := l.r.members.OnNode(n.id); !ok || !m.Learner || n.r.Self() != m.ID || n.r.applied < l.r.applied {
				return false
			}
		}
		return true
	}, "learners that are up to date")
	away.boot(false)
	c.waitSettled()
}

// TestTargetReplicasChangeDuringAMove checks that a group returns to its old nodes if they become
// the target replicas again while the group is moving to new nodes.
func TestTargetReplicasChangeDuringAMove(t *testing.T) {
	for after := time.Duration(0); after < 3*time.Second; after += 100 * time.Millisecond {
		c := newClusterOn(t, 6, 3, uint64(after))
		c.produce(20)
		c.moveTo(4, 5, 6)
		c.run(after)
		c.moveTo(1, 2, 3)
		c.produce(3)
		c.waitSettled()
	}
}

// TestGroupServesWhileATargetNodeIsDown checks that a group keeps its members and serves while the
// node of a new target replica is down.
func TestGroupServesWhileATargetNodeIsDown(t *testing.T) {
	c := newClusterOn(t, 4, 3, 1)
	c.produce(10)
	c.nodes[3].crash(false)
	c.moveTo(1, 2, 4)
	c.run(5 * time.Second)
	c.produce(5)
	if voters, _ := splitIDs(c.leader().r.members.Members); len(voters) != 3 {
		t.Fatalf("%s", c)
	}
	c.nodes[3].boot(false)
	c.waitSettled()
}

// TestLostMemberThatShouldLeaveIsNotReplaced checks that a group removes a lost member without
// replacing it first, if the node of this member is not a target replica.
func TestLostMemberThatShouldLeaveIsNotReplaced(t *testing.T) {
	c := newClusterOn(t, 4, 3, 1)
	c.produce(10)
	f := c.nodes[2]
	if c.leader() == f {
		f = c.nodes[1]
	}
	f.loseJournal()
	rest := []env.NodeID{}
	for _, n := range c.nodes {
		if n != f {
			rest = append(rest, n.id)
		}
	}
	c.moveTo(rest...)
	c.waitSettled()
	if id := f.r.Self(); id > 103 {
		t.Fatalf("the lost member was replaced by replica %d", id)
	}
}

// TestLostVoterStaysWhileTheQuorumNeedsIt declares a voter lost that still answers, just after
// another voter has failed. The group must go on serving, and remove the voter when the other one is
// back.
func TestLostVoterStaysWhileTheQuorumNeedsIt(t *testing.T) {
	c := newClusterOn(t, 3, 3, 1)
	c.produce(10)
	l := c.leader()
	down := c.nodes[int(l.id)%3]
	lost := c.nodes[int(down.id)%3]
	down.crash(false)
	c.target = Targets{Voters: []env.NodeID{l.id, down.id}, Lost: []env.NodeID{lost.id}}
	c.run(5 * time.Second)
	if l.r.members.Joint() || len(l.r.members.Members) != 3 {
		t.Fatalf("the members have changed: %s", c)
	}
	c.produce(5)
	down.boot(false)
	c.waitSettled()
}

// TestSilentLostVoterIsRemovedFirst declares two of five voters lost, of which the first
// still answers. A third voter is down, so that only the second may be removed first.
func TestSilentLostVoterIsRemovedFirst(t *testing.T) {
	c := newClusterOn(t, 6, 5, 1)
	c.produce(10)
	l := c.leader()
	others := slices.DeleteFunc(slices.Clone(c.nodes[:5]), func(n *node) bool { return n == l })
	others[1].crash(false)
	others[2].crash(false)
	c.nodes[5].crash(false)
	c.target = Targets{
		Voters: []env.NodeID{l.id, others[2].id, others[3].id, 6}, Lost: []env.NodeID{others[0].id, others[1].id},
	}
	c.until(func() bool { return !l.r.members.Joint() && len(l.r.members.Members) == 3 }, "group without its lost voters")
	c.produce(5)
}

// TestVoterThatFailsDuringTheWaitDoesNotRespond checks that a voter does not count for a change of
// voters only because it has answered once since the leader began to plan the change.
func TestVoterThatFailsDuringTheWaitDoesNotRespond(t *testing.T) {
	c := newClusterOn(t, 3, 3, 1)
	c.produce(10)
	l := c.leader()
	f := c.nodes[int(l.id)%3]
	planned := l.r.now()
	c.produce(5)
	voters := []env.NodeID{l.id, f.id}
	if !l.r.enoughRespond(l.r.now(), planned, voters) {
		t.Fatalf("a working voter does not count: %s", c)
	}
	f.crash(false)
	c.run(l.r.electionTimeout() + 2*l.r.cfg.Tick)
	if !l.r.insync.state.Contains(f.r.Self()) {
		t.Fatalf("the voter has left the in-sync set too early for this test: %s", c)
	}
	if l.r.enoughRespond(l.r.now(), planned, voters) {
		t.Errorf("a voter counts that has been down for an election timeout: %s", c)
	}
}

// TestTheLeaderDiesAtEachStepOfAMove checks that a move is completed even if the leader crashes as
// soon as it has applied a step. In some of the moves, the leader has to leave the group.
func TestTheLeaderDiesAtEachStepOfAMove(t *testing.T) {
	for _, move := range [][]env.NodeID{{4, 5, 6}, {4}, {1, 2, 4}} {
		for step := 1; step <= 6; step++ {
			for _, power := range []bool{false, true} {
				t.Run(fmt.Sprintf("%v/%d/%v", move, step, power), func(t *testing.T) {
					c := newClusterOn(t, 6, 3, uint64(step))
					c.setMinISROne()
					c.produce(10)
					seen := 0
					for _, n := range c.nodes {
						n.onEvent = func(e env.Event) {
							if e.Kind != env.EventMembers || !n.r.Leading() {
								return
							}
							if seen++; seen == step {
								c.k.After(0, func() { n.crash(power) })
								c.k.After(2*time.Second, func() { n.boot(false) })
							}
						}
					}
					c.moveTo(move...)
					c.run(4 * time.Second)
					c.produce(3)
					c.waitSettled()
				})
			}
		}
	}
}

// TestACrashAtEachOperationOfAJoin crashes a joining node at each operation of its disk. The node
// must complete the join, and no acknowledged command may be lost.
func TestACrashAtEachOperationOfAJoin(t *testing.T) {
	prepare := func() (*cluster, *node) {
		c := newClusterOn(t, 4, 3, 1)
		c.produce(20)
		return c, c.nodes[3]
	}
	c, f := prepare()
	total := f.atOperation(0, nil)
	c.moveTo(1, 2, 4)
	c.waitSettled()
	operations := *total
	for nth := 1; nth <= operations; nth++ {
		for _, power := range []bool{false, true} {
			c, f := prepare()
			f.atOperation(nth, func() {
				f.crash(power)
				c.k.After(time.Duration(nth%3)*time.Second, func() { f.boot(false) })
			})
			c.moveTo(1, 2, 4)
			c.run(4 * time.Second)
			c.waitSettled()
			c.produce(3)
			c.waitSettled()
		}
	}
	if operations < 5 {
		t.Errorf("%d operations", operations)
	}
}

// TestVotersMustRespondBeforeTheyAreLeftAlone checks that a group does not shrink to a voter that is
// down. The other voters could no longer commit anything without it. The group works until the voter
// is back, and shrinks then.
func TestVotersMustRespondBeforeTheyAreLeftAlone(t *testing.T) {
	for seed := range uint64(5) {
		c := newClusterOn(t, 3, 3, seed)
		c.setMinISROne()
		c.produce(20)
		away := c.nodes[0]
		if c.leader() == away {
			away = c.nodes[1]
		}
		away.crash(false)
		c.moveTo(away.id)
		c.run(5 * time.Second)
		c.produce(5)
		away.boot(false)
		c.waitSettled()
	}
}

// TestAnAbandonedExchangeIsForgotten checks that the leader plans an exchange of voters anew if the target
// replicas change and change back. What the new voters have answered before proves nothing.
func TestAnAbandonedExchangeIsForgotten(t *testing.T) {
	c := newClusterOn(t, 3, 3, 1, withQuiescence)
	c.setMinISROne()
	c.produce(5)
	l := c.leader()
	away := c.other(l)
	away.crash(false)
	c.moveTo(away.id)
	c.run(5 * time.Second)
	if l.r.changes.exchange.voters == nil {
		t.Fatal("the leader plans no exchange")
	}
	c.moveTo(1, 2, 3)
	l.r.quiescence.offerAt = 0 // so that it may quiesce before it reviews the members again
	c.until(l.r.Quiescent, "quiescent leader")
	if e := l.r.changes.exchange; e.voters != nil {
		t.Errorf("the leader still plans the exchange %+v", e)
	}
}

// newSingleVoter returns a cluster of three nodes whose group has shrunk to the replica on node 1. Its min
// ISR is 1.
func newSingleVoter(t *testing.T, seed uint64) *cluster {
	c := newClusterOn(t, 3, 3, seed)
	c.setMinISROne()
	c.produce(10)
	c.moveTo(1)
	c.waitSettled()
	return c
}

// TestAGrowingGroupSurvivesALostJournal checks that a group that grows from one voter to three survives
// if a new member crashes at any time and has lost its journal when it starts again.
func TestAGrowingGroupSurvivesALostJournal(t *testing.T) {
	for after := time.Duration(0); after < 3*time.Second; after += 50 * time.Millisecond {
		c := newSingleVoter(t, uint64(after))
		c.moveTo(1, 2, 3)
		c.run(after)
		c.nodes[1].loseJournal()
		c.run(time.Millisecond) // the journal records the loss, and the leader does not learn of it yet
		c.nodes[1].crash(false)
		c.run(2 * time.Second)
		c.nodes[1].boot(false)
		c.produce(3)
		c.waitSettled()
	}
}

// TestAGroupThatNeedsTwoReplicasTakesTheFirst checks that a group with a single voter does not wait for
// all target nodes if min ISR is 2, because it refuses all writes until it has a second voter.
func TestAGroupThatNeedsTwoReplicasTakesTheFirst(t *testing.T) {
	c := newSingleVoter(t, 1)
	c.nodes[2].crash(false)
	c.minISR = 2
	for _, n := range c.nodes {
		n.r.cfg.MinISR = 2
	}
	c.moveTo(1, 2, 3)
	c.produce(3)
	c.nodes[2].boot(false)
	c.waitSettled()
}

// TestAGrowingGroupDoesNotWaitForEver checks that a group with a single voter takes the first new one
// after a minute if the other target node is down, so that records have a second copy that counts.
func TestAGrowingGroupDoesNotWaitForEver(t *testing.T) {
	c := newSingleVoter(t, 1)
	c.nodes[2].crash(false)
	c.moveTo(1, 2, 3)
	voters := func() int {
		all, _ := splitIDs(c.leader().r.members.Members)
		return len(all)
	}
	c.run(waitForPair / 2)
	if voters() != 1 {
		t.Errorf("the first new replica did not wait for the second one: %s", c)
	}
	c.run(waitForPair)
	if voters() != 2 {
		t.Errorf("the group has %d voters, want 2: %s", voters(), c)
	}
	c.nodes[2].boot(false)
	c.waitSettled()
}

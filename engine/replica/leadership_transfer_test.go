package replica

import (
	"errors"
	"slices"
	"testing"
	"time"

	"github.com/lockstep-log/lockstep/engine/env"
)

func (c *cluster) other(than *node) *node {
	for _, n := range c.nodes {
		if n != than {
			return n
		}
	}
	panic("the cluster has one node")
}

func TestTransferToAnotherNode(t *testing.T) {
	c := newClusterOn(t, 3, 3, 1, withLeases)
	c.produce(3)
	l := c.leader()
	to := c.other(l)
	l.readWithLease()
	c.run(10 * time.Millisecond)
	if !l.readWithLease() {
		t.Fatal("no lease")
	}
	var refused error
	l.do(func() {
		if err := l.r.TransferTo(to.id); err != nil {
			t.Error(err)
		}
	})
	if l.readWithLease() {
		t.Error("the lease is still valid after the transfer began")
	}
	l.do(func() {
		l.r.Propose(AppendCommand(nil, make([]byte, 8)), time.Second, func(o Outcome) { refused = o.Err })
	})
	if !errors.Is(refused, ErrTransferring) || !errors.Is(refused, ErrNotLeader) {
		t.Errorf("a proposal during the transfer: %v", refused)
	}
	began := c.k.Now()
	c.until(to.r.Leading, "transfer")
	if took := time.Duration(c.k.Now() - began); took > 20*time.Millisecond {
		t.Errorf("the transfer took %v", took)
	}
	c.produce(1)
	c.waitSettled()
}

// TestTransferOutlastsAMissedRequest checks that one transfer succeeds although the successor misses the first
// request to campaign. Otherwise the leader would refuse all writes until raft gives up.
func TestTransferOutlastsAMissedRequest(t *testing.T) {
	for name, miss := range map[string]func(c *cluster, successor *node){
		"the request is lost": func(c *cluster, successor *node) {
			until := c.k.Now() + int64(10*time.Millisecond)
			c.drop = func(_, to env.NodeID) bool { return to == successor.id && c.k.Now() < until }
		},
		"the successor waits after a restart": func(c *cluster, successor *node) {
			successor.crash(false)
			successor.boot(false)
			c.run(100 * time.Millisecond)
		},
	} {
		t.Run(name, func(t *testing.T) {
			c := newClusterOn(t, 3, 3, 1, withLeases)
			c.produce(3)
			c.waitSettled()
			l := c.leader()
			successor := c.other(l)
			miss(c, successor)
			l.do(func() {
				if err := l.r.TransferTo(successor.id); err != nil {
					t.Error(err)
				}
			})
			c.run(l.r.electionTimeout())
			if !successor.r.Leading() {
				t.Errorf("node %d does not lead: %s", successor.id, c)
			}
		})
	}
}

// TestSuccessorIsNotAskedLate checks that a successor is not asked to campaign when raft is about to give up the transfer.
func TestSuccessorIsNotAskedLate(t *testing.T) {
	c := newCluster(t, 3)
	c.produce(3)
	c.waitSettled()
	l := c.leader()
	term := l.r.term
	successor := c.other(l)
	until := c.k.Now() + int64(l.r.electionTimeout()*6/10)
	c.drop = func(_, to env.NodeID) bool { return to == successor.id && c.k.Now() < until }
	l.do(func() {
		if err := l.r.TransferTo(successor.id); err != nil {
			t.Error(err)
		}
	})
	c.run(2 * l.r.electionTimeout())
	if !l.r.Leading() || l.r.term != term {
		t.Errorf("the leader was deposed: %s", c)
	}
}

func TestLeadershipIsTransferredOnlyToInSyncVoters(t *testing.T) {
	c := newCluster(t, 3)
	c.produce(1)
	l := c.leader()
	lagging := c.other(l)
	lagging.crash(false)
	c.run(3 * time.Second)
	for _, node := range []env.NodeID{lagging.id, 9} {
		if err := l.r.TransferTo(node); !errors.Is(err, ErrNotInSync) {
			t.Errorf("to node %d: %v", node, err)
		}
	}
	if err := l.r.TransferTo(l.id); err != nil || !l.r.Leading() {
		t.Errorf("to itself: %v", err)
	}
	for _, n := range c.nodes {
		if n != l && n != lagging {
			if err := n.r.TransferTo(l.id); !errors.Is(err, ErrNotLeader) {
				t.Errorf("asked a follower: %v", err)
			}
		}
	}
}

// TestLeadershipIsNotTransferredToASilentVoter checks that a leader does not try to hand over to a voter
// that has stopped answering but is still in sync. Nothing can be written during such an attempt.
func TestLeadershipIsNotTransferredToASilentVoter(t *testing.T) {
	for i := range 2 {
		c := newCluster(t, 3)
		c.produce(1)
		c.run(200 * time.Millisecond)
		l := c.leader()
		followers := slices.DeleteFunc(slices.Clone(c.nodes), func(n *node) bool { return n == l })
		silent, answers := followers[i], followers[1-i]
		silent.crash(false)
		c.run(l.r.electionTimeout())
		if !slices.Contains(l.r.InSync(nil), silent.id) {
			t.Fatal("the silent voter has left the in-sync set")
		}
		l.do(func() {
			if err := l.r.TransferTo(silent.id); !errors.Is(err, ErrSilent) {
				t.Errorf("to the silent node %d: %v", silent.id, err)
			}
		})
		l.do(func() { l.r.TransferAway(nil) })
		c.run(100 * time.Millisecond)
		if !answers.r.Leading() {
			t.Errorf("node %d does not lead although only node %d is silent", answers.id, silent.id)
		}
	}
}

// TestQuiescentGroupsTransferLeadershipAtAnyTime checks that the leader of a quiescent group hands over
// on the first request, also if the election timeout is as short as the time between two heartbeats of
// the nodes.
func TestQuiescentGroupsTransferLeadershipAtAnyTime(t *testing.T) {
	c := newClusterOn(t, 3, 3, 1, withQuiescence, func(c *cluster) { c.tick = 10 * time.Millisecond })
	for i := range 20 {
		c.waitQuiescent()
		c.run(time.Duration(i) * 10 * time.Millisecond)
		l := c.leader()
		l.do(func() {
			if i%2 == 0 {
				l.r.TransferAway(nil)
			} else if err := l.r.TransferTo(c.other(l).id); err != nil {
				t.Error(err)
			}
		})
		c.until(func() bool { return !l.r.Leading() }, "transfer")
	}
}

func TestLeaderWithAStalledDiskHandsOver(t *testing.T) {
	for _, all := range []bool{false, true} {
		c := newClusterOn(t, 3, 3, 1, withLeases, func(c *cluster) { c.stallAfter = 200 * time.Millisecond })
		c.produce(3)
		l := c.leader()
		until := c.k.Now() + int64(5*time.Second)
		for _, n := range c.nodes {
			if n == l || all {
				n.disk.Stall(until)
			}
		}
		l.do(func() {
			l.r.Propose(AppendCommand(nil, make([]byte, 8)), time.Second, func(Outcome) {})
		})
		began := c.k.Now()
		if all {
			c.run(time.Second)
			if !l.r.Leading() {
				t.Error("leadership was handed to a node whose disk stalls, too")
			}
			continue
		}
		c.until(func() bool { return !l.r.Leading() && c.leader() != l }, "other leader")
		if took := time.Duration(c.k.Now() - began); took > 300*time.Millisecond {
			t.Errorf("the transfer took %v", took)
		}
		if l.events[env.EventLeaseRevoked] == 0 {
			t.Error("the leases were not revoked")
		}
		c.produce(3)
		c.k.Run(until)
		c.waitSettled()
	}
}

// TestLeaderWithAStalledDiskHandsOverToMembersWhoseDisksStalledEarlier lets the leader's disk stall just after the
// others work again, or just before, when the leader is alone in the in-sync set.
func TestLeaderWithAStalledDiskHandsOverToMembersWhoseDisksStalledEarlier(t *testing.T) {
	for _, load := range []struct{ stallAt, proposeEvery, delay time.Duration }{
		{21 * time.Second, 5 * time.Second, 0},
		{19 * time.Second, time.Second, 0},
		{19 * time.Second, 2 * time.Millisecond, 0},
		{19 * time.Second, 10 * time.Millisecond, 130 * time.Millisecond},
	} {
		c := newClusterOn(t, 3, 3, 1, withLeases, func(c *cluster) { c.stallAfter = 2 * time.Second })
		c.produce(3)
		l := c.leader()
		l.do(func() { l.r.Tune(1, 10*time.Second) })
		l.r.cfg.MaxWaiters = 10_000
		propose := func() {
			l.do(func() { l.r.Propose(AppendCommand(nil, make([]byte, 8)), time.Second, func(Outcome) {}) })
		}
		for _, n := range c.nodes {
			if n != l {
				n.disk.Stall(c.k.Now() + int64(20*time.Second))
			}
		}
		c.delay = load.delay
		propose()
		if c.run(load.stallAt); !l.r.Leading() {
			t.Fatal("the only node whose disk worked does not lead")
		}
		l.disk.Stall(c.k.Now() + int64(time.Minute))
		for end := c.k.Now() + int64(5*time.Second); c.k.Now() < end && l.r.Leading(); c.run(load.proposeEvery) {
			propose()
		}
		if l.r.Leading() {
			t.Errorf("the leader whose disk stalls from %v on has not handed over", load.stallAt)
		}
	}
}

func TestLeaderWithAStalledDiskHandsOverToNoNodeThatStops(t *testing.T) {
	c := newClusterOn(t, 3, 3, 1, withLeases, func(c *cluster) { c.stallAfter = 200 * time.Millisecond })
	c.produce(3)
	l := c.leader()
	l.r.cfg.Leaving = func() []env.NodeID { return []env.NodeID{l.id%3 + 1, (l.id+1)%3 + 1} }
	l.do(func() { l.r.Tune(1, 10*time.Second) })
	c.run(time.Second)
	l.disk.Stall(c.k.Now() + int64(time.Second))
	l.do(func() { l.r.Propose(AppendCommand(nil, make([]byte, 8)), time.Second, func(Outcome) {}) })
	if c.run(900 * time.Millisecond); !l.r.Leading() {
		t.Error("it has handed over")
	}
}

func TestAMemberCannotTakeOverBetweenTwoAttemptsToSendItASnapshot(t *testing.T) {
	c := clusterBehindSnapshot(t)
	l := c.leader()
	n := c.nodes[2]
	l.onEvent = func(e env.Event) {
		if e.Kind == env.EventSnapshotSent {
			clear(l.offers) // so the member cannot fetch the files
		}
	}
	n.boot(false)
	c.until(func() bool { return l.events[env.EventSnapshotFailed] > 0 && len(l.r.sendings) == 0 }, "failed snapshot")
	if l.r.mayTakeOver(n.r.Self()) {
		t.Error("a member that needs a snapshot may take over")
	}
	l.onEvent = nil
	if c.waitSettled(); !l.r.mayTakeOver(n.r.Self()) {
		t.Error("a member that has caught up may not take over")
	}
}

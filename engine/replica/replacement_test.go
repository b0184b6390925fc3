package replica

import (
	"errors"
	"slices"
	"testing"
	"time"

	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/membership"
	"github.com/lockstep-log/lockstep/engine/wire"
	"github.com/lockstep-log/lockstep/internal/shorttest"
)

var errRot = errors.New("a byte of the journal has rotted")

// loseJournal fences a node's replica, as a recovery from a damaged journal does.
func (n *node) loseJournal() {
	n.do(func() {
		n.journal.Fence(clusterGroup, errRot)
		n.r.Fence(errRot)
	})
}

// waitReplaced waits until the group has settled. It then checks that the replica on the node is
// newer than the replica `old`, and that `old` is no longer a member.
func (c *cluster) waitReplaced(n *node, old env.ReplicaID) {
	c.t.Helper()
	c.waitSettled()
	if n.r.Self() <= old {
		c.t.Fatalf("node %d still has replica %d", n.id, n.r.Self())
	}
	for _, other := range c.nodes {
		if _, member := other.r.members.Member(old); member {
			c.t.Fatalf("node %d still has replica %d: %+v", other.id, old, other.r.members)
		}
	}
}

func TestAReplicaThatMayHaveForgottenIsReplaced(t *testing.T) {
	for _, size := range []int{3, 5} {
		c := newCluster(t, size)
		c.produce(20)
		f := c.nodes[size-1]
		if c.leader() == f {
			f = c.nodes[0]
		}
		old := f.r.Self()
		f.loseJournal()
		c.produce(5)
		c.waitReplaced(f, old)
		if f.r.Self() != env.ReplicaID(101+size) {
			t.Fatalf("the successor has id %d", f.r.Self())
		}
		c.produce(5)
		c.waitSettled()
	}
}

// TestReportsOfSeveralNodesAreKept checks that a leader remembers the lost replicas of several nodes
// at the same time, so that it can replace them without waiting for further reports. A second report
// of the same node must replace the first one.
func TestReportsOfSeveralNodesAreKept(t *testing.T) {
	c := newCluster(t, 5)
	c.produce(5)
	l := c.leader()
	var want []Lost
	for nonce := range uint64(2) {
		want = want[:0]
		for _, n := range c.nodes {
			if n != l {
				report := Lost{Group: clusterGroup, Node: n.id, Replica: n.r.Self(), Disk: n.journal.Disk(), Incarnation: n.journal.Incarnation(), Nonce: 1 + nonce}
				l.r.Lost(report)
				report.At = l.r.now()
				want = append(want, report)
			}
		}
	}
	if !slices.Equal(l.r.changes.reports, want) {
		t.Errorf("the leader remembers %+v, want %+v", l.r.changes.reports, want)
	}
}

// TestGroupQuiescesAfterAReplacement checks that a group becomes quiescent soon after one of its
// replicas was replaced, and not only when the report that has led to the replacement is outdated.
func TestGroupQuiescesAfterAReplacement(t *testing.T) {
	c := newClusterOn(t, 3, 3, 1, withQuiescence)
	c.produce(5)
	f := c.other(c.leader())
	old := f.r.Self()
	f.loseJournal()
	c.waitReplaced(f, old)
	began := c.k.Now()
	c.waitQuiescent()
	if took := time.Duration(c.k.Now() - began); took > reportLife/2 {
		t.Errorf("the group became quiescent after %v", took)
	}
	if s := c.leader().r.changes.caughtUp; len(s) != 0 {
		t.Errorf("the leader still observes whether new voters keep up: %+v", s)
	}
}

// TestALeaderThatMayHaveForgottenIsReplaced checks that a leader is replaced if it may have
// forgotten a vote or an acknowledgement. The other members must first elect a new leader.
func TestALeaderThatMayHaveForgottenIsReplaced(t *testing.T) {
	c := newCluster(t, 3)
	c.produce(20)
	f := c.leader()
	old := f.r.Self()
	f.loseJournal()
	c.waitReplaced(f, old)
	c.produce(5)
	c.waitSettled()
}

// TestASuccessorBelowTheJournalGetsASnapshot replaces a replica that may have lost data. The new
// replica starts from the old checkpoint on its node's disk. It needs entries that the other journals
// have already dropped, so it must get a snapshot.
func TestASuccessorBelowTheJournalGetsASnapshot(t *testing.T) {
	c := clusterBehindSnapshot(t)
	f := c.nodes[2]
	f.boot(false)
	c.run(time.Millisecond) // short enough that no message arrives
	old := env.ReplicaID(103)
	c.until(func() bool { return f.r != nil && f.r.rn != nil }, "replica")
	f.loseJournal()
	c.waitReplaced(f, old)
	if f.events[env.EventSnapshot] == 0 {
		t.Fatal("the successor caught up without a snapshot")
	}
}

func TestAllMembersAreReplacedOneAfterTheOther(t *testing.T) {
	c := newCluster(t, 3)
	for round := range 2 {
		for _, n := range c.nodes {
			c.produce(5)
			old := n.r.Self()
			n.loseJournal()
			c.waitReplaced(n, old)
		}
		if got := c.nodes[0].r.members.Next; got != env.ReplicaID(107+3*round) {
			t.Fatalf("next id %d", got)
		}
	}
}

// TestNoReplacementWithoutAQuorum checks that a group stops if two of its three replicas may have
// forgotten a vote or an acknowledgement. No change may be proposed, because it could not be
// committed. No request may be served, and no message may be sent under an old id.
func TestNoReplacementWithoutAQuorum(t *testing.T) {
	c := newCluster(t, 3)
	c.produce(5)
	c.nodes[1].loseJournal()
	c.nodes[2].loseJournal()
	c.run(5 * time.Second)
	for _, n := range c.nodes {
		if n.r.Leading() || n.r.members.Index != 0 {
			t.Fatalf("node %d leads %v, membership %+v", n.id, n.r.Leading(), n.r.members)
		}
	}
}

func TestNoReplacementInAGroupOfTwo(t *testing.T) {
	c := newCluster(t, 2)
	c.produce(5)
	f := c.nodes[0]
	if c.leader() == f {
		f = c.nodes[1]
	}
	f.loseJournal()
	c.run(5 * time.Second)
	for _, n := range c.nodes {
		if n.r.members.Index != 0 {
			t.Fatalf("node %d: %+v", n.id, n.r.members)
		}
	}
}

// TestACrashAtEachOperationOfAReplacement replaces a replica while a node crashes: either the node
// of this replica, or the leader's node. The crash comes at each disk operation of the node in
// turn. The replacement must always be completed, no id may be used twice, and no acknowledged
// command may be lost.
func TestACrashAtEachOperationOfAReplacement(t *testing.T) {
	shorttest.Skip(t)
	for _, leader := range []bool{false, true} {
		again := 0
		for seed := uint64(1); seed <= 4; seed++ {
			again += replaceUnderCrashes(t, seed, leader)
		}
		if !leader && again == 0 {
			t.Error("no replacement needed a second id: no crash happened between the grant and the first promise")
		}
	}
}

// replaceUnderCrashes replaces a replica again and again, each time with a crash at another disk
// operation. If leader is true, the leader's node crashes, otherwise the node of the replaced
// replica. It returns how many of the replacements needed more than one new id.
func replaceUnderCrashes(t *testing.T, seed uint64, leader bool) (again int) {
	t.Helper()
	prepare := func() (c *cluster, f, victim *node) {
		c = newClusterOf(t, 3, seed)
		c.produce(20)
		l := c.leader()
		if f = c.nodes[0]; f == l {
			f = c.nodes[1]
		}
		if leader {
			return c, f, l
		}
		return c, f, f
	}
	c, f, victim := prepare()
	old := f.r.Self()
	total := victim.atOperation(0, nil)
	f.loseJournal()
	c.waitReplaced(f, old)
	operations := *total
	if operations < 10 {
		t.Errorf("seed %d, crashes of the leader %v: only %d operations", seed, leader, operations)
	}
	for nth := 1; nth <= operations; nth++ {
		for _, power := range []bool{false, true} {
			c, f, victim := prepare()
			victim.atOperation(nth, func() {
				victim.crash(power)
				c.k.After(time.Duration(nth%3)*time.Second, func() { victim.boot(false) })
			})
			f.loseJournal()
			c.run(4 * time.Second)
			c.waitSettled()
			// The fence has no real cause, because the journal is undamaged. So if the crash came
			// before the fence was durable, the replica may continue to serve. Otherwise it must
			// get another id.
			if f.r.Self() == old && (leader || nth > 3) {
				t.Errorf("seed %d, crashes of the leader %v, operation %d: node %d still has replica %d", seed, leader, nth, f.id, old)
			}
			if f.r.Self() > 104 {
				again++
			}
			c.produce(3)
			c.waitSettled()
		}
	}
	return again
}

// TestTheLeaderDiesAtEachStepOfAReplacement checks that the next leader completes a replacement if
// the leader crashes as soon as it has applied a step of it.
func TestTheLeaderDiesAtEachStepOfAReplacement(t *testing.T) {
	for step := 1; step <= 3; step++ {
		for _, power := range []bool{false, true} {
			c := newCluster(t, 3)
			c.produce(10)
			l := c.leader()
			f := c.nodes[0]
			if f == l {
				f = c.nodes[1]
			}
			old := f.r.Self()
			seen := 0
			l.onEvent = func(e env.Event) {
				if e.Kind == env.EventMembers {
					if seen++; seen == step {
						l.onEvent = nil
						c.k.After(0, func() { l.crash(power) })
						c.k.After(2*time.Second, func() { l.boot(false) })
					}
				}
			}
			f.loseJournal()
			c.run(4 * time.Second)
			c.waitReplaced(f, old)
			c.produce(3)
			c.waitSettled()
		}
	}
}

// TestGrantForAnEarlierProcessIsNotUsed checks that a process does not use the id that was granted
// to an earlier process of its node. It must get an id of its own.
func TestGrantForAnEarlierProcessIsNotUsed(t *testing.T) {
	c := newCluster(t, 3)
	c.produce(10)
	f := c.nodes[2]
	if c.leader() == f {
		f = c.nodes[1]
	}
	old := f.r.Self()
	f.loseJournal()
	l := c.leader()
	c.until(func() bool { m, _ := l.r.members.OnNode(f.id); return m.ID == 104 }, "replacement")
	f.crash(true) // the message with the new id has not arrived yet
	c.run(time.Second)
	f.boot(false)
	c.waitReplaced(f, old)
	if f.r.Self() != 105 {
		t.Fatalf("the successor has id %d", f.r.Self())
	}
	if _, spoke := c.senders[104]; spoke {
		t.Fatal("replica 104 sent a message")
	}
}

// TestAHealthyReplicaThatWasReplacedComesBack checks that a healthy replica comes back if it was
// replaced because of an outdated report. It must be told that it was removed, and must get a new
// id.
func TestAHealthyReplicaThatWasReplacedComesBack(t *testing.T) {
	c := newCluster(t, 3)
	c.produce(10)
	l := c.leader()
	f := c.nodes[0]
	if f == l {
		f = c.nodes[1]
	}
	old := f.r.Self()
	report := Lost{Group: clusterGroup, Node: f.id, Replica: old, Disk: f.journal.Disk(), Incarnation: f.journal.Incarnation(), Nonce: 1}
	l.do(func() { l.r.Lost(report) })
	c.until(func() bool { return f.r.Fenced() != nil || f.r.Self() != old }, "fence")
	c.waitReplaced(f, old)
	if !errors.Is(f.lastErr, ErrRemoved) {
		t.Fatalf("the replica was fenced because of %v", f.lastErr)
	}
}

// TestAMemberThatWasAwayFollowsASuccessor checks that a member accepts messages of a leader whose
// replica id it does not know yet. In this test, the member was away while another member was
// replaced and the new replica became the leader. If the returning member refused the messages, it
// could never follow this leader.
func TestAMemberThatWasAwayFollowsASuccessor(t *testing.T) {
	c := newCluster(t, 5)
	c.produce(5)
	l := c.leader()
	var followers []*node
	for _, n := range c.nodes {
		if n != l {
			followers = append(followers, n)
		}
	}
	away, f := followers[0], followers[1]
	cut := true
	c.drop = func(from, to env.NodeID) bool { return cut && (from == away.id || to == away.id) }
	f.loseJournal()
	c.until(func() bool {
		m, ok := l.r.members.Member(f.r.Self())
		return ok && f.r.Self() == 106 && !m.Learner && l.r.insync.state.Contains(106)
	}, "successor")
	l.do(func() { l.r.TransferAway(func(n env.NodeID) bool { return n != f.id }) })
	c.until(f.r.Leading, "successor that leads")
	if away.r.members.Index != 0 {
		t.Fatalf("the absent member has applied %+v", away.r.members)
	}
	cut = false
	c.until(func() bool { return away.r.Leader() == f.id }, "leader of the absent member")
	c.waitSettled()
}

func TestMessagesOfMembersAreCheckedByNodeAndDisk(t *testing.T) {
	c := newCluster(t, 3)
	c.produce(3)
	f := c.nodes[2]
	if c.leader() == f {
		f = c.nodes[1]
	}
	old := f.r.Self()
	f.loseJournal()
	c.waitReplaced(f, old)
	l := c.leader()
	if l == f {
		c.until(func() bool { l = c.leader(); return true }, "leader")
	}
	r := l.r
	for name, one := range map[string]struct {
		from  env.NodeID
		disk  uint64
		id    env.ReplicaID
		admit bool
	}{
		"a member":                 {f.id, f.journal.Disk(), f.r.Self(), true},
		"from another node":        {l.id, f.journal.Disk(), f.r.Self(), false},
		"from another disk":        {f.id, f.journal.Disk() + 1, f.r.Self(), false},
		"removed":                  {f.id, f.journal.Disk(), old, false},
		"newer than what is known": {f.id, 1, r.members.Next, true},
		"itself":                   {l.id, 1, r.Self(), false},
	} {
		if got := r.admitsSender(one.from, one.disk, one.id); got != one.admit {
			t.Errorf("%s: admitted %v", name, got)
		}
	}
	if r.nodeOf(r.members.Next) != f.id || r.admitsSender(l.id, 1, r.members.Next) {
		t.Error("messages of a newer replica are accepted from two nodes")
	}
	for i := range 40 {
		r.admitsSender(f.id, 1, r.members.Next+env.ReplicaID(i)+1)
	}
	if len(r.routes) > maxRoutes {
		t.Errorf("%d routes", len(r.routes))
	}
	r.changes.markDue = false
	r.Leaving(f.id, &wire.Leaving{From: f.r.Self()})
	if r.changes.markDue {
		t.Error("a question of a present member requested a mark")
	}
	r.Removed(&wire.Removed{To: r.Self(), Index: r.members.Index})
	if r.Fenced() != nil {
		t.Error("the replica was removed by a configuration that contains it")
	}
}

func TestLeaderWithAFullDiskHandsOver(t *testing.T) {
	c := newCluster(t, 3)
	c.produce(3)
	l := c.leader()
	l.full = true
	var got error
	l.do(func() {
		l.r.Propose(AppendCommand(nil, []byte("12345678")), time.Second, func(o Outcome) { got = o.Err })
	})
	if !errors.Is(got, ErrStorage) {
		t.Fatalf("a full disk accepted a command: %v", got)
	}
	var other *node
	for _, n := range c.nodes {
		if n != l {
			other = n // any follower will do
		}
	}
	l.do(func() { l.r.TransferAway(func(n env.NodeID) bool { return n != other.id }) })
	c.until(func() bool { return other.r.Leading() }, "transfer")
	c.produce(5)
	if l.r.applied >= other.r.applied {
		t.Fatalf("the full disk accepted %d entries", l.r.applied)
	}
	l.full = false
	c.waitSettled()
}

func TestMetaRoundTrip(t *testing.T) {
	s := membership.Genesis([]membership.Member{{ID: 101, Node: 1}, {ID: 102, Node: 2}})
	m := meta{members: s}
	again, err := decodeMeta(m.encode())
	if err != nil || again.members.Next != 103 {
		t.Fatalf("%+v, %v", again, err)
	}
	for _, bad := range [][]byte{nil, {1, 0, 0}, m.encode()[:5], append(m.encode(), 0)} {
		if _, err := decodeMeta(bad); !errors.Is(err, ErrMeta) {
			t.Errorf("%v: %v", bad, err)
		}
	}
}

// TestLaggingLearnerIsNotPromoted checks that a learner becomes a voter only after it has kept up
// with the log for an election timeout.
func TestLaggingLearnerIsNotPromoted(t *testing.T) {
	c := newCluster(t, 3)
	c.produce(5)
	l := c.leader()
	f := c.nodes[0]
	if f == l {
		f = c.nodes[1]
	}
	lagging := false
	c.drop = func(_, to env.NodeID) bool { return lagging && to == f.id }
	f.onEvent = func(e env.Event) { lagging = lagging || e.Kind == env.EventReplica }
	f.loseJournal()
	c.until(func() bool { return lagging }, "adoption")
	learner := func() bool { m, _ := l.r.members.OnNode(f.id); return m.Learner }
	for range 20 {
		c.produce(1)
		c.run(200 * time.Millisecond)
		if !learner() {
			t.Fatal("the learner was promoted although no message reaches it")
		}
	}
	lagging, f.onEvent = false, nil
	back := c.k.Now()
	c.until(func() bool { return !learner() }, "promotion")
	if waited := time.Duration(c.k.Now() - back); waited < l.r.electionTimeout() {
		t.Fatalf("promoted after %v", waited)
	}
	c.waitSettled()
}

// TestAReplicaWithTheIDOfAnotherNodeIsReplaced acts for a node that has got its id from a restored node, while the
// group has given the same id to another one.
func TestAReplicaWithTheIDOfAnotherNodeIsReplaced(t *testing.T) {
	c := newCluster(t, 3)
	c.produce(5)
	l := c.leader()
	others := slices.DeleteFunc(slices.Clone(c.nodes), func(n *node) bool { return n == l })
	stray := others[0]
	owner := others[1]
	old := stray.r.Self()
	releases := func(n *node) bool {
		l.do(func() { l.r.Leaving(n.id, &wire.Leaving{From: owner.r.Self()}) })
		c.run(time.Second)
		return l.r.changes.mark.index != 0
	}
	if releases(owner) || !releases(stray) {
		t.Error("the leader must prepare the release of the replica on the wrong node, and of no other")
	}
	l.do(func() {
		l.r.Lost(Lost{
			Group: clusterGroup, Node: stray.id, Replica: owner.r.Self(),
			Disk: stray.journal.Disk(), Incarnation: stray.journal.Incarnation(), Nonce: 1,
		})
	})
	c.until(func() bool {
		m, _ := l.r.members.OnNode(stray.id)
		return m.ID > old
	}, "new id")
}

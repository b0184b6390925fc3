package replica

import (
	"slices"
	"testing"
	"time"

	"go.etcd.io/raft/v3/raftpb"

	"github.com/lockstep-log/lockstep/engine/env"
)

// down tells the replica that the connection to a node has closed, and returns the delays of the
// timers that the replica then starts.
func (w *world) down(node env.NodeID) []time.Duration {
	w.delays, w.sent = nil, nil
	w.Do(func() { w.r.PeerDown(node) })
	return slices.Clone(w.delays)
}

func TestFollowersCampaignInRankOrder(t *testing.T) {
	for _, c := range []struct {
		self, leader env.ReplicaID
		rank         int
	}{{101, 102, 0}, {101, 103, 0}, {102, 101, 0}, {102, 103, 1}, {103, 101, 1}, {103, 102, 1}} {
		w := newWorld(t, c.self)
		w.followLeader(c.leader)
		delays := w.down(w.r.members.Node(c.leader))
		least := time.Duration(c.rank) * rankStep
		if len(delays) != 1 || delays[0] < least || delays[0] >= least+rankStep/2 || c.rank == 0 && delays[0] != 0 {
			t.Fatalf("replica %d lost leader %d: delays %v, want rank %d", c.self, c.leader, delays, c.rank)
		}
		if w.r.Leader() != 0 {
			t.Errorf("replica %d still reports a leader on node %d", c.self, w.r.Leader())
		}
		w.run(delays[0] - 1)
		if c.rank > 0 && len(w.takeSent(raftpb.MsgPreVote)) != 0 {
			t.Errorf("replica %d campaigned before its turn", c.self)
		}
		w.run(time.Millisecond)
		if n := len(w.takeSent(raftpb.MsgPreVote)); n != 2 {
			t.Errorf("replica %d asked %d members for their votes, want 2", c.self, n)
		}
	}
}

// TestCampaignDueWithinTheTurn checks that a replica campaigns even if the delay of its campaign is
// 0. The timer then fires before the present turn of the event loop ends. The replica must have
// forgotten the old leader by then, or it would not campaign.
func TestCampaignDueWithinTheTurn(t *testing.T) {
	w := newWorld(t, 101)
	w.followLeader(102)
	w.TimersFirst = true
	w.Do(func() { w.r.PeerDown(2) })
	if n := len(w.takeSent(raftpb.MsgPreVote)); n != 2 {
		t.Fatalf("%d members were asked for their votes, want 2", n)
	}
}

func TestCampaignIsCanceled(t *testing.T) {
	for name, c := range map[string]struct {
		meanwhile func(w *world)
		asked     int
	}{
		"by a new leader":   {func(w *world) { w.step(message(raftpb.MsgHeartbeat, 101, 103, 6)) }, 0},
		"by the old leader": {func(w *world) { w.step(message(raftpb.MsgHeartbeat, 102, 103, 5)) }, 0},
		"by a later one": {func(w *world) {
			w.step(message(raftpb.MsgHeartbeat, 102, 103, 5))
			w.down(2)
		}, 2},
		"by a fence": {func(w *world) { w.Do(func() { w.r.Fence(ErrDamaged) }) }, 0},
		"by a kill":  {func(w *world) { w.Do(w.r.Kill) }, 0},
	} {
		w := newWorld(t, 103)
		w.followLeader(102)
		if d := w.down(2); len(d) != 1 || d[0] == 0 {
			t.Fatalf("%s: delays %v", name, d)
		}
		c.meanwhile(w)
		w.run(3 * rankStep)
		if n := len(w.takeSent(raftpb.MsgPreVote)); n != c.asked {
			t.Errorf("%s: %d members were asked for their votes, want %d", name, n, c.asked)
		}
	}
}

// TestFailedCampaignIsRepeated checks that a replica that gets no answers repeats its campaign
// twice, the second time after a longer delay. After that, only raft's own timeouts may start
// campaigns.
func TestFailedCampaignIsRepeated(t *testing.T) {
	w := newWorld(t, 101)
	w.followLeader(102)
	w.down(2)
	var at []time.Duration
	for began := w.k.Now(); w.k.Now() < began+int64(5*time.Second); {
		if len(w.takeSent(raftpb.MsgPreVote)) > 0 {
			at = append(at, time.Duration(w.k.Now()-began))
		}
		w.run(time.Millisecond)
	}
	if len(at) != 1+maxRepeats || at[0] > 2*time.Millisecond || at[1] < 125*time.Millisecond || at[2] < at[1]+250*time.Millisecond {
		t.Errorf("the replica asked for votes after %v", at)
	}
}

// TestLateMessageDoesNotHideALostLeader checks that a replica detects the loss of its leader even
// if an old message of the leader arrives after the connection has closed.
func TestLateMessageDoesNotHideALostLeader(t *testing.T) {
	for _, lives := range []bool{false, true} {
		w := newWorld(t, 101)
		w.followLeader(102)
		w.down(2)
		w.sent = nil
		w.step(message(raftpb.MsgHeartbeat, 102, 101, 5))
		if w.r.Leader() != 2 {
			t.Fatal("the late message was ignored")
		}
		asked := 0
		for range 5 {
			w.tick()
			asked += len(w.takeSent(raftpb.MsgPreVote))
			if lives {
				w.step(message(raftpb.MsgHeartbeat, 102, 101, 5))
			}
		}
		if (asked > 0) == lives {
			t.Errorf("leader alive: %v; %d members were asked for their votes", lives, asked)
		}
	}
}

func TestOnlyTheLossOfTheLeadersNodeStartsACampaign(t *testing.T) {
	w := newWorld(t, 101)
	w.followLeader(102)
	for _, node := range []env.NodeID{3, 9} {
		if d := w.down(node); len(d) != 0 || w.r.Leader() != 2 {
			t.Errorf("node %d disconnected: delays %v, leader on node %d", node, d, w.r.Leader())
		}
	}
	l := ledWorld(t)
	if d := l.down(2); len(d) != 0 || !l.r.Leading() {
		t.Errorf("the node of a follower disconnected: delays %v, leading %v", d, l.r.Leading())
	}
}

// TestReturningMajorityElectsSoon checks that a group elects a leader soon after a missing majority
// is back. While the majority is missing, the remaining member stops its early campaigns. When a
// second node returns, the members must campaign early again, and not wait for raft's timeouts.
func TestReturningMajorityElectsSoon(t *testing.T) {
	for seed := range uint64(20) {
		c := newClusterOf(t, 3, seed+1)
		c.produce(1)
		l := c.leader()
		for _, n := range c.nodes {
			if n != l {
				n.crash(false)
			}
		}
		c.run(5*time.Second + time.Duration(seed)*37*time.Millisecond)
		back := c.other(l)
		back.boot(false)
		c.until(func() bool { return back.r != nil && back.r.rn != nil }, "start")
		back.reconnect()
		began := c.k.Now()
		c.leader()
		if took := time.Duration(c.k.Now() - began); took > 300*time.Millisecond {
			t.Errorf("seed %d: the election took %v", seed+1, took)
		}
	}
}

// TestTheNewestLogCampaigns checks that a replica of a slow group campaigns soon after a member with an
// older log has asked for its vote, even if its own last campaign got no answers.
func TestTheNewestLogCampaigns(t *testing.T) {
	for _, role := range []env.Role{env.Follower, env.PreCandidate, env.Candidate} {
		w := newWorld(t, 103)
		w.becomeLeader() // appends an entry
		w.followLeader(101)
		w.r.campaign.repeats = maxRepeats // no campaign is repeated early
		w.down(1)
		if role != env.Follower {
			w.run(3 * rankStep)
		}
		if role == env.Candidate {
			w.step(reply(w.takeSent(raftpb.MsgPreVote)[0]))
		}
		if w.r.role != role {
			t.Fatalf("the replica is a %v, want a %v", w.r.role, role)
		}
		w.r.campaign.planned++ // cancels the campaign of a follower
		w.r.elections.failed = maxFailed
		w.sent = nil
		w.step(message(raftpb.MsgPreVote, 102, 103, w.r.Term()+1))
		w.run(2 * time.Duration(w.r.elections.every()) * w.r.electionTimeout())
		if n := len(w.takeSent(raftpb.MsgPreVote)); n != 2 {
			t.Errorf("%v: %d members were asked for their votes, want 2", role, n)
		}
	}
}

// If two members ask each other for their pre-votes at the same moment, only one may go on, or the votes would split.
func TestCrossedPreVotesMakeOneCandidate(t *testing.T) {
	for _, c := range []struct {
		self, rival env.ReplicaID
		want        env.Role
	}{{102, 103, env.Candidate}, {103, 102, env.PreCandidate}} {
		w := newWorld(t, c.self)
		w.followLeader(101)
		w.run(w.down(1)[0] + time.Millisecond)
		w.step(message(raftpb.MsgPreVote, c.rival, c.self, 6))
		w.step(message(raftpb.MsgPreVoteResp, c.rival, c.self, 6))
		if w.r.role != c.want {
			t.Errorf("replica %d is a %v, want a %v", c.self, w.r.role, c.want)
		}
		if c.want == env.Candidate {
			continue
		}
		w.run(w.r.electionTimeout()) // the rival has not gone on, and the campaign is repeated
		w.step(message(raftpb.MsgPreVoteResp, c.rival, c.self, 6))
		if w.r.role != env.Candidate {
			t.Errorf("replica %d still yields in its next campaign", c.self)
		}
	}
}

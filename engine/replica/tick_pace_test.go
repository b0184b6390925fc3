package replica

import (
	"slices"
	"testing"
	"time"

	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/lease"
	"github.com/lockstep-log/lockstep/engine/quiet"
)

// neverQuiescent returns a configuration in which groups never quiesce. If at least `crowd`
// replicas of a node are awake, the replicas without work skip ticks.
func neverQuiescent(crowd int) quiet.Config {
	q := quiet.DefaultConfig()
	q.IdleAfter, q.Crowd = time.Hour, crowd
	return q
}

// TestAwakeReplicasOfACrowdedNodeTickInTurns checks that idle groups send only a third of the usual
// heartbeats if their nodes have many awake replicas. The groups must still keep their leaders.
func TestAwakeReplicasOfACrowdedNodeTickInTurns(t *testing.T) {
	const groups, seconds = 40, 5
	beats := func(crowd int) int {
		c := newCrowd(t, groups, neverQuiescent(crowd), lease.DefaultConfig())
		c.run(5 * time.Second)
		c.checkLeaders(groups, false)
		before, terms := c.heartbeats, c.terms()
		c.run(seconds * time.Second)
		if after := c.terms(); after != terms {
			t.Errorf("crowd %d: the sum of terms went from %d to %d; want no election", crowd, terms, after)
		}
		return c.heartbeats - before
	}
	const all = groups * 2 * seconds * 20 // heartbeats to two followers, 20 times a second
	if got := beats(groups + 1); got < all*98/100 {
		t.Errorf("%d heartbeats without a crowd, want about %d", got, all)
	}
	if got := beats(groups / maxPace); got > all/maxPace*102/100 {
		t.Errorf("%d heartbeats in a crowd, want about %d", got, all/maxPace)
	}
}

// TestCrowdedNodeDetectsADeadLeader checks that followers detect a silent leader as early as usual,
// even if many replicas of their node are awake.
func TestCrowdedNodeDetectsADeadLeader(t *testing.T) {
	const groups = 40
	c := newCrowd(t, groups, neverQuiescent(1), lease.DefaultConfig())
	c.run(5 * time.Second)
	c.checkLeaders(groups, false)
	c.nodes[0].End()
	c.run(3 * time.Second) // an election timeout is up to a second, and votes may split
	c.checkLeaders(groups, false)
}

// TestCrowdedNodeDoesNotDelayRequests checks that replicas with work take part in every tick, even
// if many replicas of their node are awake.
func TestCrowdedNodeDoesNotDelayRequests(t *testing.T) {
	c := newCrowd(t, 8, neverQuiescent(1), lease.DefaultConfig())
	c.run(5 * time.Second)
	for _, n := range c.nodes {
		for _, r := range n.replicas {
			if !r.Leading() {
				continue
			}
			n.Do(func() { r.Propose(AppendCommand(nil, []byte("x")), time.Second, func(Outcome) {}) })
			if r.needsNoTick() {
				t.Errorf("group %d: a leader with a request skips ticks", r.Group())
			}
		}
	}
	c.run(time.Second)
	for _, n := range c.nodes {
		for _, r := range n.replicas {
			if r.role == env.Leader && !r.needsNoTick() {
				t.Errorf("group %d: a leader without requests takes part in every tick", r.Group())
			}
		}
	}
}

// TestReplicasWithWorkTakePartInEveryTick checks for each kind of work that a replica with such work
// skips no tick. A follower that skips ticks gets them later, all at once. So one that is electing a
// leader could then campaign before the answers of the last campaign can arrive.
func TestReplicasWithWorkTakePartInEveryTick(t *testing.T) {
	for work, begin := range map[string]func(*Replica){
		"no leader":            func(r *Replica) { r.leader = 0 },
		"a lost election":      func(r *Replica) { r.elections.failed = 1 },
		"a suspected leader":   func(r *Replica) { r.campaign.suspect.leader = r.leader },
		"a failed checkpoint":  func(r *Replica) { r.checkpoints.retryAt = 1 },
		"leaving the group":    func(r *Replica) { r.life.stage = leaving },
		"a snapshot":           func(r *Replica) { r.install.phase = noSnapshot + 1 },
		"an uncommitted entry": func(r *Replica) { r.lastIndex++ },
	} {
		w := newWorld(t, 101)
		w.followLeader(102)
		if !w.r.needsNoTick() {
			t.Fatal("a follower without work takes part in every tick")
		}
		if begin(w.r); w.r.needsNoTick() {
			t.Errorf("%s: the replica skips ticks", work)
		}
	}
}

// TestReturningMemberIsInSyncAtOnce checks that a member returns to the in-sync set of its
// quiescent group as soon as its node answers again. The group must not wait until the member asks
// for votes, or until a periodic check finds it.
func TestReturningMemberIsInSyncAtOnce(t *testing.T) {
	const groups = 60
	c := newCrowd(t, groups, quiet.DefaultConfig(), lease.DefaultConfig())
	c.run(5 * time.Second)
	c.checkLeaders(groups, true)
	c.nodes[2].silent = true
	c.run(20 * time.Second)
	if with := c.inSync(3); with != 0 {
		t.Fatalf("a member that was silent for 20 s is in sync in %d groups", with)
	}
	c.nodes[2].silent = false
	c.run(3 * quiet.DefaultConfig().BeatEvery)
	if with := c.inSync(3); with != groups {
		t.Errorf("its member is in sync again in %d of %d groups", with, groups)
	}
}

// inSync returns the number of groups in which the member on a node is in sync, according to the
// leader.
func (c *crowd) inSync(node env.NodeID) (count int) {
	for _, n := range c.nodes {
		for _, r := range n.replicas {
			if n.id != node && r.Leading() && slices.Contains(r.InSync(nil), node) {
				count++
			}
		}
	}
	return count
}

func (c *crowd) terms() (sum uint64) {
	for _, n := range c.nodes {
		for _, r := range n.replicas {
			sum += r.Term()
		}
	}
	return sum
}

// TestGroupsStayQuiescentUntilADeadMemberMustLeaveTheInSyncSet checks that groups with a member on
// a dead node soon quiesce again, and wake only when this member has to leave the in-sync set.
func TestGroupsStayQuiescentUntilADeadMemberMustLeaveTheInSyncSet(t *testing.T) {
	const groups = 40
	c := newCrowd(t, groups, quiet.DefaultConfig(), lease.DefaultConfig())
	c.run(5 * time.Second)
	c.checkLeaders(groups, true)
	c.nodes[2].End()
	c.run(8 * time.Second) // less than the lag limit, which is 10 s
	c.checkLeaders(groups, true)
	if with := c.inSync(3); with != groups {
		t.Errorf("its member is in sync in %d of %d groups, before the lag limit", with, groups)
	}
	// Only 2 s of the lag limit are left. But a new leader measures the lag from its own election,
	// so the test waits for longer.
	c.run(6 * time.Second)
	if with := c.inSync(3); with != 0 {
		t.Errorf("its member is in sync in %d of %d groups, after the lag limit", with, groups)
	}
}

// A leader that can send but not receive keeps its followers from electing another one, until it steps down.
func TestCrowdedLeaderThatHearsNothingStepsDown(t *testing.T) {
	for seed := range uint64(5) {
		c := newClusterOn(t, 3, 3, seed+1, withQuiescence, func(c *cluster) { c.idle.Crowd = 1 })
		c.produce(3)
		c.waitQuiescent()
		l := c.leader()
		c.drop = func(_, to env.NodeID) bool { return to == l.id }
		c.until(func() bool { return !l.r.Quiescent() }, "waking")
		c.run(2*l.r.electionTimeout() + c.tick)
		if l.r.role == env.Leader {
			t.Errorf("seed %d: it still leads", seed+1)
		}
	}
}

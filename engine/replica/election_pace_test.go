package replica

import (
	"slices"
	"testing"
	"time"

	"go.etcd.io/raft/v3/raftpb"

	"github.com/lockstep-log/lockstep/engine/env"
)

// TestSlowGroupElectsALeader checks that a group replaces its leader even if the messages and writes
// of an election take longer than the election timeout of 500 ms.
func TestSlowGroupElectsALeader(t *testing.T) {
	for name, one := range map[string]struct {
		write, message time.Duration // additional time of each disk operation, and of each message
		most           time.Duration
	}{
		"nothing is slow":       {0, 0, time.Second},
		"everything a little":   {50 * time.Millisecond, 50 * time.Millisecond, 3 * time.Second},
		"slow disks":            {500 * time.Millisecond, 0, 20 * time.Second},
		"very slow disks":       {1500 * time.Millisecond, 0, 40 * time.Second},
		"between continents":    {0, 100 * time.Millisecond, 3 * time.Second},
		"slow links":            {0, 300 * time.Millisecond, 25 * time.Second},
		"very slow links":       {0, time.Second, 40 * time.Second},
		"slow disks, and links": {300 * time.Millisecond, 300 * time.Millisecond, 20 * time.Second},
	} {
		t.Run(name, func(t *testing.T) {
			for seed := range uint64(5) {
				c := newClusterOf(t, 3, seed+1)
				c.produce(3)
				c.delay = one.message
				for _, n := range c.nodes {
					n.disk.SetSlow(one.write)
				}
				l, began := c.leader(), c.k.Now()
				l.crash(false)
				c.until(func() bool { return c.leader() != nil && c.leader() != l }, "new leader")
				if took := time.Duration(c.k.Now() - began); took > one.most {
					t.Errorf("seed %d: %v without a leader", seed+1, took)
				}
				// A leader that was elected at the slow pace must also keep its followers when the
				// pace is normal again.
				l, term := c.leader(), c.leader().r.term
				c.run(30 * time.Second)
				if !l.r.Leading() || l.r.term != term || l.r.elections.failed != 0 {
					t.Errorf("seed %d: the new leader did not stay: %s", seed+1, c)
				}
			}
		})
	}
}

// TestQuiescentLeaderSurvivesAStandstill stops all nodes for longer than PeerTimeout, as if their
// computer was overloaded. When they continue, their answers to the heartbeats between nodes are
// too old. But every leader is alive and must remain the leader.
func TestQuiescentLeaderSurvivesAStandstill(t *testing.T) {
	for seed := range uint64(10) {
		c := newClusterOn(t, 3, 3, seed+1, withQuiescence)
		c.produce(3)
		c.waitQuiescent()
		l, term := c.leader(), c.leader().r.term
		for _, n := range c.nodes {
			n.loop.Pause()
		}
		c.run(1500 * time.Millisecond)
		for _, n := range c.nodes {
			n.loop.Resume()
		}
		c.run(5 * time.Second)
		if c.leader() != l || l.r.term != term {
			t.Errorf("seed %d: the leader was replaced: %s", seed+1, c)
		}
	}
}

// TestEquallySlowDisksCauseNoTransfers checks that leaders with slow disks do not hand over to each
// other in turn.
func TestEquallySlowDisksCauseNoTransfers(t *testing.T) {
	for seed := range uint64(5) {
		c := newClusterOn(t, 3, 3, seed+1, func(c *cluster) { c.stallAfter = 500 * time.Millisecond })
		c.produce(3)
		for _, n := range c.nodes {
			n.disk.SetSlow(200 * time.Millisecond)
		}
		noise := c.k.Rand("jitter", 0)
		for range 60 {
			for _, n := range c.nodes {
				n.disk.SetSlow(time.Duration(200+noise.Uint64()%300) * time.Millisecond)
			}
			if l := c.leader(); l != nil {
				l.do(func() { l.r.Propose(AppendCommand(nil, make([]byte, 8)), time.Minute, func(Outcome) {}) })
			}
			c.run(500 * time.Millisecond)
		}
		transfers := 0
		for _, n := range c.nodes {
			transfers += n.events[env.EventTransfer]
		}
		if transfers > 1 {
			t.Errorf("seed %d: leadership was transferred %d times in 30 s", seed+1, transfers)
		}
	}
}

// TestSlowIdleGroupReplacesItsLeader checks that a quiescent group soon notices that its leader is
// gone, even after failed elections have slowed down raft's clock. The replicas also skip ticks, as
// on a node with many awake replicas.
func TestSlowIdleGroupReplacesItsLeader(t *testing.T) {
	for seed := range uint64(5) {
		c := newClusterOn(t, 3, 3, seed+1, withQuiescence, func(c *cluster) { c.idle.Crowd = 1 })
		c.produce(3)
		c.waitQuiescent()
		for _, n := range c.nodes {
			n.r.elections.failed = maxFailed
		}
		l, began := c.leader(), c.k.Now()
		l.loop.Pause()
		c.until(func() bool {
			return slices.ContainsFunc(c.nodes, func(n *node) bool { return n != l && n.r.Leading() })
		}, "new leader")
		if took := time.Duration(c.k.Now() - began); took > 2500*time.Millisecond {
			t.Errorf("seed %d: %v without a leader", seed+1, took)
		}
	}
}

// TestLeaderWithoutAMajorityDoesNotWork checks which leaders a follower counts as working. A leader
// that nobody answers steps down after an election timeout, and must not count.
func TestLeaderWithoutAMajorityDoesNotWork(t *testing.T) {
	w := newWorld(t, 101)
	w.followLeader(102)
	for range w.r.cfg.ElectionTicks {
		w.tick()
		w.step(message(raftpb.MsgHeartbeat, 102, 101, 5))
	}
	for w.r.leader != 0 {
		w.tick()
		w.run(time.Millisecond)
	}
	if w.r.leaderWorks() {
		t.Errorf("the leader counts as working after %d ticks", w.r.elections.followed)
	}
}

// TestNewerLogWaitsOnlyForAnElectionUnderWay has a replica at the slowest pace, which a member with an older log asks
// for a pre-vote.
func TestNewerLogWaitsOnlyForAnElectionUnderWay(t *testing.T) {
	nothing := func(*world) {}
	votes := func(w *world) {
		m := message(raftpb.MsgVote, 103, 101, w.r.term)
		m.LogTerm = new(w.r.term)
		w.step(m)
	}
	asks := func(w *world) {
		w.Do(func() {
			_ = w.r.rn.Campaign()
			w.r.drain()
		})
	}
	for name, one := range map[string]struct {
		before, after func(*world)
		campaigns     bool
	}{
		"it has not voted":            {nothing, nothing, true},
		"it has voted":                {votes, nothing, false},
		"it votes while it waits":     {nothing, votes, false},
		"it waits for pre-votes, too": {asks, nothing, false},
	} {
		w := newWorld(t, 101)
		w.becomeLeader()
		w.step(message(raftpb.MsgHeartbeatResp, 103, 101, w.r.term+1)) // ends the term
		one.before(w)
		w.run(2 * time.Second) // until planned repetitions are over
		w.sent = nil
		w.r.elections.failed = maxFailed
		w.step(message(raftpb.MsgPreVote, 102, 101, w.r.term+1))
		one.after(w)
		w.run(time.Second)
		if campaigns := len(w.takeSent(raftpb.MsgPreVote)) > 0; campaigns != one.campaigns {
			t.Errorf("if %s, it campaigns within a second: %v", name, campaigns)
		}
	}
}

package replica

import (
	"testing"

	"go.etcd.io/raft/v3/raftpb"

	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/quiet"
	"github.com/lockstep-log/lockstep/engine/wire"
)

// TestNobodyWaitsForALostFirstVoter checks that the second voter of a new group leaves the first
// campaign to the first voter, but only until that one's node reports that it has lost its replica.
func TestNobodyWaitsForALostFirstVoter(t *testing.T) {
	for _, c := range []struct {
		lost  env.NodeID
		asked int
	}{{1, 2}, {3, 0}} {
		w := newWorld(t, 102)
		w.r.cfg.Targets = func() Targets { return Targets{} }
		w.r.cfg.Idle = NewIdle(w.r.env, quiet.DefaultConfig(), func(env.GroupID) *Replica { return w.r }, func(env.NodeID, wire.Message) {})
		w.r.campaign.startedAt = w.r.now()
		w.tick()
		if !w.r.waitsForFirstVoter() {
			t.Fatal("the second voter does not wait for the first one")
		}
		w.Do(func() { w.r.Lost(Lost{Group: 1, Node: c.lost, Disk: 9, Incarnation: 1, Nonce: 1}) })
		w.run(rankStep)
		if n := len(w.takeSent(raftpb.MsgPreVote)); n != c.asked {
			t.Errorf("node %d has lost its replica: %d members were asked for their votes, want %d", c.lost, n, c.asked)
		}
	}
}

package replica

import (
	"errors"
	"slices"
	"testing"
	"time"

	"github.com/lockstep-log/lockstep/engine/env"
)

// propose proposes a command to the leader and waits for the answer.
func (c *cluster) propose(timeout time.Duration) (o Outcome) {
	c.t.Helper()
	l, done := c.leader(), false
	l.do(func() {
		l.r.Propose(AppendCommand(nil, make([]byte, 8)), timeout, func(got Outcome) { o, done = got, true })
	})
	c.until(func() bool { return done }, "answer")
	c.recordOutcome(o)
	return o
}

// waitInSync waits until exactly the given nodes are in sync, and every connected node reports the
// same set and the leader's term.
func (c *cluster) waitInSync(want ...env.NodeID) {
	c.t.Helper()
	c.until(func() bool {
		l := c.leader()
		for _, n := range c.nodes {
			if n.r != nil && n.r.Fenced() == nil && !c.drop(l.id, n.id) && (n.r.Leader() != l.id || n.r.Term() != l.r.Term() || !slices.Equal(n.r.InSync(nil), want)) {
				return false
			}
		}
		return true
	}, "in-sync set")
}

// TestInSyncSetIsAccurate checks the in-sync set during a transfer of leadership, a restart, and a
// change of the membership. min ISR is 3, which is more than a majority. So no write may be
// acknowledged while only two replicas have it.
func TestInSyncSetIsAccurate(t *testing.T) {
	c := newClusterOn(t, 4, 3, 1, withLeases, withQuiescence, func(c *cluster) { c.minISR = 3 })
	c.produce(1)
	c.waitInSync(1, 2, 3)
	l := c.leader()
	slow := c.other(l)
	next := c.nodes[5-l.id-slow.id] // the third member of the group
	c.drop = func(from, to env.NodeID) bool { return from == slow.id || to == slow.id }
	if o := c.propose(300 * time.Millisecond); !errors.Is(o.Err, ErrUnacknowledged) || !o.Unknown {
		t.Errorf("acknowledged by two of three: %+v", o)
	}
	l.do(func() {
		if err := l.r.TransferTo(next.id); err != nil {
			t.Error(err)
		}
	})
	c.until(next.r.Leading, "transfer")
	if o := c.propose(300 * time.Millisecond); o.Err == nil {
		t.Error("the next leader acknowledges without the lagging follower")
	}
	pair := []env.NodeID{l.id, next.id}
	slices.Sort(pair)
	c.waitInSync(pair...)
	if o := c.propose(time.Second); !errors.Is(o.Err, ErrNotEnoughReplicas) || o.Unknown {
		t.Errorf("accepted although the in-sync set is too small: %+v", o)
	}
	c.drop = func(env.NodeID, env.NodeID) bool { return false }
	c.waitInSync(1, 2, 3)
	slow.crash(true)
	slow.boot(false)
	c.waitInSync(1, 2, 3)
	c.produce(1)
	c.target = Targets{Voters: []env.NodeID{1, 2, 4}}
	c.waitInSync(1, 2, 4)
	c.produce(1)
	c.run(5 * time.Second) // long enough for the group to quiesce
	c.waitInSync(1, 2, 4)
}

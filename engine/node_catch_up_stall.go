package engine

import (
	"fmt"
	"time"
)

// A replica may never catch up although its leader answers, for example if its disk hangs or large messages get lost.
// Its node stays unready, because a rolling restart must not go on. But it says so, or an operator would wait for ever.

// stalledAfter is how long none of the replicas that a node waits for may advance until it asks for help. One replica
// alone proves nothing, because it may wait for its turn to get a snapshot.
const stalledAfter = 30 * time.Second

// stall notices that catching up makes no progress.
type stall struct {
	since    time.Duration // when a replica last advanced, or had no leader to advance it
	received int64         // the bytes of files that the node had fetched at the last tick
	metadata progress      // of the metadata replica, before the node knows its other replicas

	newest   uint64        // the index with which the controller last answered ClusterBarrier
	answered time.Duration // when it did
}

// progress is how far a replica has come.
type progress struct {
	applied uint64
	staged  int64 // the most that it has had of a snapshot, so that repeated failures do not count
}

// advance updates the progress, and reports whether there was any.
func (g *progress) advance(p *partition) bool {
	if p == nil || !p.serves() {
		return false
	}
	before := *g
	if applied := p.replica.AppliedIndex(); applied != g.applied {
		*g = progress{applied: applied}
	}
	g.staged = max(g.staged, p.node.ship.Progress(p.spec.Group))
	return *g != before
}

// reviewStall is called at each tick until the node has caught up.
func (n *Node) reviewStall(now time.Duration) {
	c := &n.knows.catchUp
	s, received := &c.stall, n.ship.Stats().ReceivedBytes
	moved := s.since == 0
	if !c.listed && n.managed != nil {
		moved = s.metadata.advance(n.managed.home) || moved || !n.metadataLags(now-leaderlessAfter)
	}
	for _, l := range c.behind {
		p := n.byGroup[l.group]
		repairs := p != nil && !p.serves() && received != s.received
		if l.progress.advance(p) || repairs || l.keepsUp != 0 {
			moved = true
		}
	}
	if s.received = received; moved {
		s.since = now
	}
}

// metadataLags reports whether the controller has answered since the given time, with an index that this node has
// not applied.
func (n *Node) metadataLags(since time.Duration) bool {
	s, m := &n.knows.catchUp.stall, n.managed
	return m != nil && s.answered >= since && m.home.serves() && m.home.replica.AppliedIndex() < s.newest
}

// describeMetadata names the metadata replica in the way of describeLaggard, while metadataLags is true.
func (n *Node) describeMetadata() string {
	return fmt.Sprintf("the metadata (at entry %d of %d)", n.managed.home.replica.AppliedIndex(), n.knows.catchUp.stall.newest)
}

// Stalled reports whether the node has started and waits for replicas that make no progress, although their leaders
// answer. CatchingUp then says what to do.
func (n *Node) Stalled() bool {
	c := &n.knows.catchUp
	return !c.ended && c.stall.since != 0 && n.env.Clock.Monotonic()-c.stall.since >= stalledAfter
}

// waitsFor returns the reason why a node is not ready while the named replicas are behind.
func (n *Node) waitsFor(replicas string) string {
	why := "the node waits until its replicas have caught up: " + replicas
	if n.Stalled() {
		why += fmt.Sprintf("; they have made no progress for over %v although their leaders answer, so waiting may not help: stop no other node, "+
			"look for a slow disk or dropped messages in the logs of this node and of the leaders, and restart this node", stalledAfter)
	}
	return why
}

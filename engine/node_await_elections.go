package engine

import (
	"time"

	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/internal/peers"
)

// Apache Kafka replaces one leader by the next, and clients are not made for the time of an election in between. The
// producer of franz-go asks for metadata only once in five seconds, so one answer without a leader costs it that long.
// Therefore such answers wait for the end of an election that has just begun.

// longestElectionWait limits the wait if election timeouts are long, because it delays all later answers on a connection.
const longestElectionWait = 2 * time.Second

// vacancy says since when a replica knows no leader in its term.
type vacancy struct {
	led   bool  // it knew a leader at the last look
	epoch int32 // its term then
	since time.Duration
}

// noteLeader is called when the leader of a replicated partition may have changed.
func (p *partition) noteLeader() {
	v := &p.vacancy
	led := p.leader() != 0
	epoch := p.leaderEpoch()
	if !led && (v.led || (v.since != 0 && epoch != v.epoch)) {
		v.since = p.node.env.Clock.Monotonic()
	}
	v.led = led
	v.epoch = epoch
}

// electionWait is an answer that waits for elections.
type electionWait struct {
	groups   []env.GroupID
	deadline time.Duration
	done     func()
}

// electionTime returns how long an election takes if the leader has fallen silent. That is also enough for a leader that
// has stepped down to notice that its node is cut off.
func (n *Node) electionTime() time.Duration {
	return min(2*time.Duration(n.cfg.ElectionTicks)*n.cfg.Tick, longestElectionWait)
}

// elects reports whether a partition has lost its leader a moment ago, and this node does not know the next one yet.
func (n *Node) elects(g env.GroupID, now time.Duration) bool {
	if p := n.byGroup[g]; p != nil {
		p.noteLeader()
		return !p.vacancy.led && p.vacancy.since != 0 && now-p.vacancy.since < n.electionTime()
	}
	if n.managed == nil {
		return false
	}
	l, known := n.managed.leadersElsewhere[g]
	return known && n.peers.IsDisconnected(l.node) && now-n.peers.HeardAt(l.node) < peers.FrequentEvery+n.electionTime()
}

// AwaitElections calls done when the elections that have just begun in these partitions have ended, or have taken two
// election timeouts. If there are none, it returns false and never calls done.
func (n *Node) AwaitElections(partitions []PartitionStatus, done func()) (waits bool) {
	if !n.Ready() || len(n.electionWaits) >= n.cfg.MaxWaiters {
		return false
	}
	now := n.env.Clock.Monotonic()
	var groups []env.GroupID
	for i := range partitions {
		if g := partitions[i].Group; n.elects(g, now) {
			groups = append(groups, g)
		}
	}
	if len(groups) > 0 {
		n.electionWaits = append(n.electionWaits, &electionWait{groups: groups, deadline: now + n.electionTime(), done: done})
	}
	return len(groups) > 0
}

// AwaitLeader calls done with the leader of a partition and its epoch. It first waits as AwaitElections does.
func (n *Node) AwaitLeader(topic string, number int32, done func(leader env.NodeID, epoch int32)) {
	spec := n.lookUp(topic, number)
	if spec == nil {
		done(0, -1)
		return
	}
	answer := func() {
		s := n.status(spec)
		done(s.Leader, s.LeaderEpoch)
	}
	if !n.AwaitElections([]PartitionStatus{{Group: spec.Group}}, answer) {
		answer()
	}
}

// reviewElectionWaits is called at each tick, and when the node ends.
func (n *Node) reviewElectionWaits() {
	now := n.env.Clock.Monotonic()
	pending := n.electionWaits
	n.electionWaits = nil
	for _, w := range pending {
		for len(w.groups) > 0 && !n.elects(w.groups[0], now) {
			w.groups = w.groups[1:]
		}
		switch {
		case n.stopped: // a callback has killed the node
		case len(w.groups) > 0 && now < w.deadline && n.Ready():
			n.electionWaits = append(n.electionWaits, w)
		default:
			w.done()
		}
	}
}

package engine

import (
	"time"

	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/internal/peers"
)

// Apache Kafka replaces one leader by the next, and clients are not made for the time of an election in between. The
// producer of franz-go asks for metadata only once in five seconds, so one answer without a leader costs it that long.
// Therefore such answers wait for the end of an election that has just begun.

// longestElectionWait limits the wait if election timeouts are long, because it delays all later answers on a
// connection.
const longestElectionWait = 2 * time.Second

// electionWait is an answer that waits for elections.
type electionWait struct {
	groups   []env.GroupID
	deadline time.Duration
	done     func()
}

// elects reports whether a partition has lost its leader a moment ago, and this node does not know the next one yet.
func (g *Guide) elects(group env.GroupID, now time.Duration) bool {
	if g.view.Hosts(group) {
		since := g.env.leaderlessSince(group)
		return since != 0 && now-since < g.electionTime
	}
	l, known := g.env.reported(group)
	return known && g.view.Peers.IsDisconnected(l.node) &&
		now-g.view.Peers.HeardAt(l.node) < peers.FrequentEvery+g.electionTime
}

// AwaitElections calls done when the elections that have just begun in these partitions have ended, or have taken two
// election timeouts. If there are none, it returns false and never calls done.
func (g *Guide) AwaitElections(partitions []PartitionStatus, done func()) (waits bool) {
	if !g.env.readiness.State().Running() || len(g.waits) >= g.maxWaits {
		return false
	}
	now := g.view.Now()
	var groups []env.GroupID
	for i := range partitions {
		if group := partitions[i].Group; g.elects(group, now) {
			groups = append(groups, group)
		}
	}
	if len(groups) > 0 {
		g.waits = append(g.waits, electionWait{groups: groups, deadline: now + g.electionTime, done: done})
	}
	return len(groups) > 0
}

// AwaitLeader calls done with the leader of a partition and its epoch. It first waits as AwaitElections does.
func (g *Guide) AwaitLeader(topic string, number int32, done func(leader env.NodeID, epoch int32)) {
	spec := g.env.lookUp(topic, number)
	if spec == nil {
		done(0, -1)
		return
	}
	answer := func() {
		s := g.env.status(spec)
		done(s.Leader, s.LeaderEpoch)
	}
	if !g.AwaitElections([]PartitionStatus{{Group: spec.Group}}, answer) {
		answer()
	}
}

// reviewWaits is called at each tick, and when the node ends.
func (g *Guide) reviewWaits() {
	now := g.view.Now()
	pending := g.waits
	g.waits = nil
	for _, w := range pending {
		for len(w.groups) > 0 && !g.elects(w.groups[0], now) {
			w.groups = w.groups[1:]
		}
		switch {
		case g.env.killed(): // by one of the callbacks
		case len(w.groups) > 0 && now < w.deadline && g.env.readiness.State().Running():
			g.waits = append(g.waits, w)
		default:
			w.done()
		}
	}
}

package peers

import (
	"slices"
	"time"

	"github.com/lockstep-log/lockstep/engine/announce"
	"github.com/lockstep-log/lockstep/engine/env"
)

// Not every node can judge whether another one is silent for the whole cluster. In a managed cluster only the
// controller can, to which all nodes send messages. In a static one, each node can that is not cut off.

// OfflineAfter is how long a node may be silent before it counts as offline. Kafka waits about as long for the
// heartbeats of its brokers.
const OfflineAfter = 10 * time.Second

// silence has the times between which this node has judged the silence of the others.
type silence struct{ from, ticked time.Duration }

// offline lists the nodes that no node has heard for OfflineAfter. The controller makes the list, and sends it with its
// announcements. In a static cluster, each node makes its own.
type offline struct {
	nodes []env.NodeID
	term  uint64        // the term in which the controller made the list; 0 in a static cluster
	at    time.Duration // when this node made or received the list
}

// has reports whether a node is in the list. A list that is no longer repeated does not count: its controller may be
// gone.
func (o *offline) has(node env.NodeID, now time.Duration) bool {
	return now-o.at < OfflineAfter && slices.Contains(o.nodes, node)
}

// learn takes the list from an announcement, if that is the controller's.
func (o *offline) learn(note *announce.Note, now time.Duration) {
	if note.Term == 0 || note.Term < o.term {
		return
	}
	*o = offline{term: note.Term, at: now}
	for _, node := range note.Offline {
		o.nodes = append(o.nodes, env.NodeID(node))
	}
}

// TickSilence is called at each tick, and reports whether this node has changed the list of offline nodes. `term` is
// the term of the metadata group, or 0. Silence counts only while the node can judge it, and is not suspended.
func (t *Table) TickSilence(judges bool, term uint64, m Members, now time.Duration) (changed bool) {
	s := &t.silence
	if !judges || now-s.ticked > t.cfg.Suspension {
		s.from = now
	}
	if s.ticked = now; !judges {
		return false
	}
	next := offline{term: term, at: now}
	for _, node := range m.Nodes {
		// A new controller keeps the other nodes that were offline for the last one, until it hears them.
		still := node != t.cfg.Self && t.offline.has(node, now) && t.seenAt(node) < t.offline.at
		if (still || t.JudgedSilentFor(node, OfflineAfter)) && !t.heardOnlyByOthers(node, now) {
			next.nodes = append(next.nodes, node)
		}
	}
	changed = !slices.Equal(next.nodes, t.offline.nodes)
	t.offline = next
	return changed
}

// JudgedSilentFor reports whether a node has been silent for the given time, during all of which this node could judge
// that.
func (t *Table) JudgedSilentFor(node env.NodeID, limit time.Duration) bool {
	return node != t.cfg.Self && t.silence.ticked-max(t.silence.from, t.HeardAt(node)) >= limit
}

// TellOffline adds the list to an announcement of the controller, if it has made the list in the given term.
func (t *Table) TellOffline(note *announce.Note, term uint64) {
	if t.offline.term != term {
		return
	}
	note.Term = term
	for _, node := range t.offline.nodes {
		note.Offline = append(note.Offline, uint64(node))
	}
}

// JudgedOffline reports whether Kafka clients should not use a node. The list may be outdated, so it does not apply to
// a node that this one is in contact with.
func (t *Table) JudgedOffline(node env.NodeID, now time.Duration) bool {
	vouched := node != t.cfg.Self && t.Service(node).Has(announce.Frequent) && t.FramesGoBothWays(node, now)
	return t.offline.has(node, now) && !vouched
}

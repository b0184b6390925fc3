package engine

import (
	"slices"
	"time"

	"github.com/lockstep-log/lockstep/engine/announce"
	"github.com/lockstep-log/lockstep/engine/env"
)

// offline lists the nodes that Kafka clients should not use, because no node has heard them for
// placeSilence. The controller makes the list, and sends it to the other nodes with its announcements.
// In a static cluster, each node makes its own.
type offline struct {
	nodes []env.NodeID
	term  uint64        // the term in which the controller made the list; 0 in a static cluster
	at    time.Duration // when this node made or received the list
}

// has reports whether a node is offline. A list that is no longer repeated does not count:
// its controller may have been replaced by a node with an older program, which sends no lists.
func (o *offline) has(node env.NodeID, now time.Duration) bool {
	return now-o.at < placeSilence && slices.Contains(o.nodes, node)
}

// reviewOffline is called at each tick of a node that judges which nodes are silent. After a change
// of the list, it informs the other nodes at once.
func (n *Node) reviewOffline(now time.Duration) {
	next := offline{at: now}
	if n.managed != nil {
		next.term = n.managed.home.replica.Term()
	}
	for _, other := range n.nodes() {
		// A new controller keeps the other nodes that were offline for the last one, until it hears them.
		still := other.ID != n.cfg.Node && n.offline.has(other.ID, now) && n.seenAt(other.ID) < n.offline.at
		if (still || n.silentFor(other.ID, placeSilence)) && !n.heardElsewhere(other.ID, now) {
			next.nodes = append(next.nodes, other.ID)
		}
	}
	changed := !slices.Equal(next.nodes, n.offline.nodes)
	if n.offline = next; changed && n.managed != nil {
		n.announceToAll()
	}
}

// tellOffline adds the list to an announcement of the controller.
func (n *Node) tellOffline(note *announce.Note) {
	if n.managed == nil || !n.managed.home.replica.Leading() || n.offline.term != n.managed.home.replica.Term() {
		return
	}
	note.Term = n.offline.term
	for _, node := range n.offline.nodes {
		note.Offline = append(note.Offline, uint64(node))
	}
}

// learnOffline is called when an announcement has arrived. If it is the controller's, this node uses
// the list in it.
func (n *Node) learnOffline(from env.NodeID) {
	one := n.announced.of(from)
	if one == nil || one.note.Term == 0 || one.note.Term < n.offline.term {
		return
	}
	n.offline = offline{term: one.note.Term, at: n.env.Clock.Monotonic()}
	for _, node := range one.note.Offline {
		n.offline.nodes = append(n.offline.nodes, env.NodeID(node))
	}
}

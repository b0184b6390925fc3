package engine

import (
	"slices"
	"time"

	"github.com/lockstep-log/lockstep/engine/announce"
	"github.com/lockstep-log/lockstep/engine/env"
)

// Silence alone does not tell a node whether another one is down, whether the link to it is broken, or whether it is cut
// off itself. Kafka clients need a different answer in each case. So in a cluster with Kafka ports, the nodes announce
// themselves frequently, and say when they last heard each other node.

const (
	// frequentEvery takes the place of announceEvery in a cluster with Kafka ports.
	frequentEvery = 500 * time.Millisecond
	// brokenAfter is how long a link must be in doubt to count as broken. A node that returns connects to the others
	// one by one, with pauses of up to a second.
	brokenAfter = 3 * frequentEvery
	// mendedFor is how long a node gets no leadership back after its last broken link has begun to work. The time doubles
	// with each relapse, at most mendedDoublings times, until the links have worked for preferredAnew.
	mendedFor       = 10 * time.Second
	mendedDoublings = 4
)

// links is what this node knows about its contact with the other nodes.
type links struct {
	watched bool // a node of the cluster has a Kafka port. Without one, no link is ever in doubt.
	byNode  map[env.NodeID]*link
	from    time.Duration // silence before this time proves nothing, because this node did not run
	ticked  time.Duration

	cutOff    bool
	contactAt time.Duration // when this node last had contact with a majority; 0 if never
	broken    []env.NodeID

	troubled    bool
	mendedUntil time.Duration
	relapses    int
}

type link struct {
	seen    time.Duration // when a third node last heard the other node
	deaf    bool          // its last announcement says that it does not hear this node
	doubted time.Duration // since when the link is in doubt; 0 if it is not

	relayed   announce.Note // its addresses for Kafka clients, as a third node has last passed them on
	relayedAt time.Duration
}

func (l *links) of(node env.NodeID) *link {
	one := l.byNode[node]
	if one == nil {
		one = &link{}
		l.byNode[node] = one
	}
	return one
}

// noteTrouble is called at each tick. The node is troubled if one of its links is broken, or all of them.
func (l *links) noteTrouble(now time.Duration, troubled bool) {
	relapse := !l.troubled
	l.troubled = troubled
	switch {
	case !troubled:
		return
	case l.mendedUntil == 0 || now-l.mendedUntil > preferredAnew:
		l.relapses = 0
	case relapse:
		l.relapses = min(l.relapses+1, mendedDoublings)
	}
	l.mendedUntil = now + mendedFor<<l.relapses
}

// serviceOf returns what another node has announced about its service since it last started, or nil.
func (n *Node) serviceOf(node env.NodeID) *announce.Service {
	if one := n.announced.of(node); one != nil {
		return one.note.Service
	}
	return nil
}

// lateAfter returns the silence after which a node has missed at least two of its announcements.
func (n *Node) lateAfter(node env.NodeID) time.Duration {
	if node == n.cfg.Node || n.serviceOf(node).Has(announce.Frequent) {
		return 2 * (frequentEvery + n.cfg.Tick)
	}
	return 3 * announceEvery
}

// heardAt returns when the last frame of another node arrived, or 0.
func (n *Node) heardAt(node env.NodeID) time.Duration {
	if p := n.peers[node]; p != nil {
		return p.heard
	}
	return 0
}

// seenAt returns when any node last heard a node, as far as this one knows.
func (n *Node) seenAt(node env.NodeID) time.Duration {
	return max(n.heardAt(node), n.links.of(node).seen)
}

// arrives reports whether the frames of another node arrive.
func (n *Node) arrives(node env.NodeID, now time.Duration) bool {
	return n.peers[node] != nil && now-max(n.heardAt(node), n.links.from) < n.lateAfter(node)
}

// inContact reports whether frames travel to a node and back.
func (n *Node) inContact(node env.NodeID, now time.Duration) bool {
	return node == n.cfg.Node || (n.arrives(node, now) && !n.links.of(node).deaf)
}

// heardElsewhere reports whether other nodes hear a node whose frames do not arrive here.
func (n *Node) heardElsewhere(node env.NodeID, now time.Duration) bool {
	seen := n.links.of(node).seen
	late := n.lateAfter(node)
	return seen-max(n.heardAt(node), n.links.from) >= late && now-seen < 2*late
}

// tellHeard returns for an announcement when this node last heard each other one.
func (n *Node) tellHeard(now time.Duration) []announce.Heard {
	heard := make([]announce.Heard, 0, len(n.nodes()))
	for _, other := range n.nodes() {
		if p := n.peers[other.ID]; p != nil {
			heard = append(heard, announce.Heard{Node: uint64(other.ID), AgoMs: uint64((now - p.heard).Milliseconds())})
		}
	}
	return heard
}

// learnLinks is called when an announcement has arrived.
func (n *Node) learnLinks(from env.NodeID, now time.Duration) {
	s := n.serviceOf(from)
	n.links.of(from).deaf = s.Has(announce.Frequent) && !n.saysHeard(s, n.cfg.Node)
	if s == nil {
		return
	}
	for _, r := range n.announced.of(from).note.Relayed {
		if node := env.NodeID(r.Node); n.isMember(node) {
			l := n.links.of(node)
			l.relayed = announce.Note{Kafka: r.Kafka, Listeners: r.Listeners}
			l.relayedAt = now
		}
	}
	for _, h := range s.Heard {
		if node := env.NodeID(h.Node); h.AgoMs <= uint64(now.Milliseconds()) && n.isMember(node) {
			l := n.links.of(node)
			l.seen = max(l.seen, now-time.Duration(h.AgoMs)*time.Millisecond)
		}
	}
}

// saysHeard reports whether the sender of an announcement heard a node when it made the announcement.
func (n *Node) saysHeard(s *announce.Service, node env.NodeID) bool {
	late := uint64(n.lateAfter(node).Milliseconds())
	return slices.ContainsFunc(s.Heard, func(h announce.Heard) bool { return env.NodeID(h.Node) == node && h.AgoMs < late })
}

// reviewLinks is called at each tick.
func (n *Node) reviewLinks(now time.Duration) {
	l := &n.links
	if l.ticked == 0 || (!l.cutOff && now-l.ticked > frequentEvery+n.cfg.Tick) {
		l.from = now
	}
	l.ticked = now
	l.watched = n.servesKafka() || slices.ContainsFunc(n.announced.nodes, func(a *announcement) bool { return servesKafka(&a.note) })
	l.cutOff = !n.isMajority(func(node env.NodeID) bool { return n.inContact(node, now) })
	if !l.cutOff && now-l.from >= n.lateAfter(n.cfg.Node) {
		l.contactAt = now
	}
	l.broken = l.broken[:0]
	for _, other := range n.nodes() {
		switch one := l.of(other.ID); {
		case other.ID == n.cfg.Node || !l.watched || l.cutOff || !n.doubtsLink(other.ID, now):
			one.doubted = 0
		case one.doubted == 0:
			one.doubted = now
		case now-one.doubted >= brokenAfter:
			l.broken = append(l.broken, other.ID)
		}
	}
	l.noteTrouble(now, len(l.broken) > 0 || (l.watched && l.cutOff && l.contactAt != 0 && now-l.contactAt >= brokenAfter))
}

// doubtsLink reports whether this node has no contact with a node that is a working part of the cluster. If the other
// node is cut off, the fault is its own, or else most nodes would hand over their leadership because of it.
func (n *Node) doubtsLink(node env.NodeID, now time.Duration) bool {
	switch {
	case n.arrives(node, now):
		if !n.links.of(node).deaf || n.serviceOf(node).Has(announce.CutOff) {
			return false
		}
	case !n.heardElsewhere(node, now):
		return false
	}
	return n.isMajority(func(witness env.NodeID) bool {
		s := n.serviceOf(witness)
		return witness == node || (s != nil && n.arrives(witness, now) && n.saysHeard(s, node))
	})
}

// isMajority reports whether a condition holds for most voters of the metadata group. If there is no such group, or
// its voters are unknown, all nodes count.
func (n *Node) isMajority(holds func(env.NodeID) bool) bool {
	all := 0
	some := 0
	count := func(node env.NodeID) {
		all++
		if holds(node) {
			some++
		}
	}
	if m := n.managed; m != nil && m.home.serves() {
		for _, member := range m.home.replica.Membership().Members {
			if !member.Learner {
				count(member.Node)
			}
		}
	}
	if all == 0 {
		for _, other := range n.nodes() {
			count(other.ID)
		}
	}
	return 2*some > all
}

package peers

import (
	"slices"
	"time"

	"github.com/lockstep-log/lockstep/engine/announce"
	"github.com/lockstep-log/lockstep/engine/env"
)

const (
	// brokenAfter is how long a link must be in doubt to count as broken. A node that returns connects to the others
	// one by one, with pauses of up to a second.
	brokenAfter = 3 * FrequentEvery
	// dampingTime damps links that flap. It is how long a node gets no leadership back after its last broken link has
	// begun to work. The time doubles with each relapse, at most dampingDoublings times, until the links have worked
	// for relapseWithin.
	dampingTime      = 10 * time.Second
	dampingDoublings = 4
	relapseWithin    = 10 * time.Minute
)

// links is what the last tick has concluded from all links together.
type links struct {
	kafkaPorts bool          // a node of the cluster has a port for Kafka clients
	from       time.Duration // silence before this time proves nothing, because this node did not run
	ticked     time.Duration

	cutOff    bool
	contactAt time.Duration // when this node last had contact with a majority; 0 if never
	broken    []env.NodeID
	slow      []env.NodeID
	wasSlow   int // how many links were slow when one last was; it counts until slowUntil
	slowUntil time.Duration

	troubled    bool
	dampedUntil time.Duration
	relapses    int
}

// link is what this node knows about its contact with another one.
type link struct {
	seen    time.Duration // when a third node last heard the other node
	deaf    bool          // its last announcement says that it does not hear this node
	doubted time.Duration // since when the link is in doubt; 0 if it is not
	slow    bool          // large frames of this node do not get through, although those of another node do
	probe   probe
	// These count the bytes on the lane of entries: those that the other node says it has got, and those that came from
	// it.
	delivered, received uint64
	deliveredAt         time.Duration // when the first of them last rose
	largest             int           // the largest frame that was lately sent on that lane
	largestAt           time.Duration

	relayed   announce.Note // its addresses for Kafka clients, as a third node has last passed them on
	relayedAt time.Duration
}

// lateAfter returns the silence after which a node has missed at least two of its announcements.
func (t *Table) lateAfter(node env.NodeID) time.Duration {
	if node == t.cfg.Self || t.Service(node).Has(announce.Frequent) {
		return 2 * (FrequentEvery + t.cfg.Tick)
	}
	return MissedAfter
}

// seenAt returns when any node last heard a node, as far as this one knows.
func (t *Table) seenAt(node env.NodeID) time.Duration {
	p := t.of(node)
	return max(p.process.Heard, p.link.seen)
}

// FramesArrive reports whether the frames of another node arrive.
func (t *Table) FramesArrive(node env.NodeID, now time.Duration) bool {
	p := &t.of(node).process
	return p.known && now-max(p.Heard, t.links.from) < t.lateAfter(node)
}

// FramesGoBothWays reports whether frames travel to a node and back. That ends at once if its connection closes.
func (t *Table) FramesGoBothWays(node env.NodeID, now time.Duration) bool {
	p := t.of(node)
	return node == t.cfg.Self || (t.FramesArrive(node, now) && !p.link.deaf && !p.ended)
}

// FramesOnlyArrive reports whether the frames of a node arrive, and it says that it does not hear this one.
func (t *Table) FramesOnlyArrive(node env.NodeID, now time.Duration) bool {
	return t.FramesArrive(node, now) && t.of(node).link.deaf
}

// heardOnlyByOthers reports whether other nodes hear a node whose frames do not arrive here.
func (t *Table) heardOnlyByOthers(node env.NodeID, now time.Duration) bool {
	p := t.of(node)
	missed := t.lateAfter(node)
	if !p.process.known { // even a node that announces itself rarely does so as soon as it is connected
		missed = t.lateAfter(t.cfg.Self)
	}
	return p.link.seen-max(p.process.Heard, t.links.from) >= missed && now-p.link.seen < 2*missed
}

// TellHeard returns for an announcement when this node last heard each other one.
func (t *Table) TellHeard(m Members, now time.Duration) []announce.Heard {
	heard := make([]announce.Heard, 0, len(m.Nodes))
	for _, node := range m.Nodes {
		if p := &t.of(node).process; p.known {
			heard = append(heard, announce.Heard{Node: uint64(node), AgoMs: uint64((now - p.Heard).Milliseconds())})
		}
	}
	return heard
}

// learnLinks takes from the announcement of a member what that member knows about the others.
func (t *Table) learnLinks(sender *peer, note *announce.Note, m Members, now time.Duration) {
	s := note.Service
	if s == nil {
		return
	}
	if s.Received != sender.link.delivered {
		sender.link.deliveredAt = now
	}
	sender.link.delivered = s.Received
	sender.link.deaf = s.Has(announce.Frequent) && !t.saysHeard(s, t.cfg.Self)
	isPeer := func(node env.NodeID) bool { return node != t.cfg.Self && slices.Contains(m.Nodes, node) }
	for _, r := range note.Relayed {
		if node := env.NodeID(r.Node); isPeer(node) {
			l := &t.edit(node).link
			l.relayed = announce.Note{Kafka: r.Kafka, Listeners: r.Listeners}
			l.relayedAt = now
		}
	}
	for _, h := range s.Heard {
		if node := env.NodeID(h.Node); h.AgoMs <= uint64(now.Milliseconds()) && isPeer(node) {
			l := &t.edit(node).link
			l.seen = max(l.seen, now-time.Duration(h.AgoMs)*time.Millisecond)
		}
	}
}

// saysHeard reports whether the sender of an announcement heard a node when it made the announcement.
func (t *Table) saysHeard(s *announce.Service, node env.NodeID) bool {
	late := uint64(t.lateAfter(node).Milliseconds())
	return slices.ContainsFunc(s.Heard, func(h announce.Heard) bool { return env.NodeID(h.Node) == node && h.AgoMs < late })
}

// Tick decides whether this node is cut off, and which of its links are broken or slow.
func (t *Table) Tick(m Members, now time.Duration) {
	l := &t.links
	if l.ticked == 0 || (!l.cutOff && now-l.ticked > FrequentEvery+t.cfg.Tick) {
		l.from = now
	}
	l.ticked = now
	l.kafkaPorts = t.cfg.ServesKafka ||
		slices.ContainsFunc(t.peers, func(p *peer) bool { return ServesKafka(p.announcement.note) })
	l.cutOff = !m.hasMajority(func(node env.NodeID) bool { return t.FramesGoBothWays(node, now) })
	if !l.cutOff && now-l.from >= t.lateAfter(t.cfg.Self) {
		l.contactAt = now
	}
	t.judgeProbes(now)
	l.broken = l.broken[:0]
	l.slow = l.slow[:0]
	for _, node := range m.Nodes {
		if node == t.cfg.Self {
			continue
		}
		one := &t.edit(node).link
		switch {
		case l.cutOff || !t.doubtsLink(node, m, now):
			one.doubted = 0
		case one.doubted == 0:
			one.doubted = now
		case t.seenAt(node) < one.doubted+FrequentEvery: // it may have failed before it could connect to this node
		case now-one.doubted >= brokenAfter:
			l.broken = append(l.broken, node)
		}
		if one.slow {
			l.slow = append(l.slow, node)
		}
	}
	longCutOff := l.cutOff && l.contactAt != 0 && now-l.contactAt >= brokenAfter
	l.noteTrouble(now, len(l.broken)+len(l.slow) > 0 || longCutOff)
	if len(l.slow) > 0 {
		l.wasSlow = len(l.slow)
		l.slowUntil = l.dampedUntil
	}
}

// doubtsLink reports whether this node has no contact with a node that is a working part of the cluster. If the other
// node is cut off, the fault is its own, or else most nodes would hand over their leadership because of it.
func (t *Table) doubtsLink(node env.NodeID, m Members, now time.Duration) bool {
	switch {
	case t.FramesArrive(node, now):
		if !t.of(node).link.deaf || t.Service(node).Has(announce.CutOff) {
			return false
		}
	case !t.heardOnlyByOthers(node, now):
		return false
	}
	return m.hasMajority(func(witness env.NodeID) bool {
		s := t.Service(witness)
		// Nodes that only others hear may well hear each other, as on the far side of a bridge.
		far := t.heardOnlyByOthers(node, now) && t.heardOnlyByOthers(witness, now) && witness != t.cfg.Self
		return witness == node || far || (s != nil && t.FramesArrive(witness, now) && t.saysHeard(s, node))
	})
}

// noteTrouble is called at each tick. The node is troubled if one of its links is broken or slow, or if it is cut off.
func (l *links) noteTrouble(now time.Duration, troubled bool) {
	relapse := !l.troubled
	l.troubled = troubled
	switch {
	case !troubled:
		return
	case l.dampedUntil == 0 || now-l.dampedUntil > relapseWithin:
		l.relapses = 0
	case relapse:
		l.relapses = min(l.relapses+1, dampingDoublings)
	}
	l.dampedUntil = now + dampingTime<<l.relapses
}

// HasKafkaPorts reports whether a node of the cluster serves Kafka clients.
func (t *Table) HasKafkaPorts() bool { return t.links.kafkaPorts }

// CutOff reports whether this node had no contact with a majority at the last tick.
func (t *Table) CutOff() bool { return t.links.cutOff }

// HadMajority reports whether this node has had contact with a majority since its start.
func (t *Table) HadMajority() bool { return t.links.contactAt != 0 }

// Broken returns the nodes with which this one has no contact, although others have. The list is valid until the next
// tick.
func (t *Table) Broken() []env.NodeID { return t.links.broken }

// Slow returns the nodes to which large frames of this one do not get through, although those of another node do. The
// list is valid until the next tick.
func (t *Table) Slow() []env.NodeID { return t.links.slow }

// BadLinks returns how many links count against this node as a leader. A slow link still counts for a pause that grows
// with each relapse, because it may seem to work as soon as it carries no entries.
func (t *Table) BadLinks(now time.Duration) int {
	l := &t.links
	if now < l.slowUntil {
		return len(l.broken) + l.wasSlow
	}
	return len(l.broken)
}

// FlapDamped reports whether the links of this node have failed so lately that it should get no leadership.
func (t *Table) FlapDamped(now time.Duration) bool { return now < t.links.dampedUntil }

package peers

import (
	"slices"
	"time"

	"github.com/lockstep-log/lockstep/engine/announce"
	"github.com/lockstep-log/lockstep/engine/env"
)

// Kafka clients may reach a node that this one does not. This file says which nodes may be of use to them.

// ServesKafka reports whether an announcement has an address for Kafka clients. The note may be nil.
func ServesKafka(note *announce.Note) bool {
	return note != nil && (note.Kafka != "" || len(note.Listeners) > 0)
}

// IsHidden reports whether the cluster has Kafka ports, but its nodes do not name a node to their clients.
func (t *Table) IsHidden(node env.NodeID, now time.Duration) bool {
	serves := t.cfg.ServesKafka
	if node != t.cfg.Self {
		serves = ServesKafka(t.Note(node))
	}
	return t.HasKafkaPorts() && (!serves || t.JudgedOffline(node, now))
}

// RelayTo returns the addresses of the nodes that serve Kafka clients, and that this node hears although the receiver
// of an announcement does not. One of the two may have restarted since their link broke.
func (t *Table) RelayTo(to env.NodeID, now time.Duration) (all []announce.Relayed) {
	its := t.Service(to)
	if !its.Has(announce.Frequent) {
		return nil
	}
	for node, note := range t.Notes {
		open := ServesKafka(note) && !note.Service.Has(announce.PortClosed)
		// The node must have been heard a moment ago, because it may also have fallen silent for everybody.
		if open && node != to && !t.saysHeard(its, node) && now-t.HeardAt(node) < t.lateAfter(node)/2 {
			all = append(all, announce.Relayed{Node: uint64(node), Kafka: note.Kafka, Listeners: note.Listeners})
		}
	}
	return all
}

// Relayed returns the addresses of a node that this one does not hear, if a third node has just passed them on.
func (t *Table) Relayed(node env.NodeID, now time.Duration) *announce.Note {
	l := &t.of(node).link
	if l.relayedAt == 0 || now-l.relayedAt >= 2*t.lateAfter(t.cfg.Self) || t.FramesArrive(node, now) {
		return nil
	}
	return &l.relayed
}

// ClosedItsPortUnheard reports whether a node that only others hear seems to have closed its Kafka port, for example
// because it has restarted. They would otherwise have passed on its address by now.
func (t *Table) ClosedItsPortUnheard(node env.NodeID, now time.Duration) bool {
	return t.heardOnlyByOthers(node, now) && t.Relayed(node, now) == nil && now-t.HeardAt(node) >= 2*t.lateAfter(node)
}

// MayServeUnheard reports whether a node may serve clients although this one does not hear it. A node does not count if
// it was already silent for all others when this one was cut off.
func (t *Table) MayServeUnheard(node env.NodeID, now time.Duration) bool {
	switch {
	case t.Relayed(node, now) != nil:
		return true
	case node == t.cfg.Self || t.FramesArrive(node, now) || t.Note(node) == nil || t.IsHidden(node, now):
		return false
	case t.links.cutOff:
		return t.links.contactAt-t.seenAt(node) < 2*t.lateAfter(node)
	}
	return t.heardOnlyByOthers(node, now)
}

// MayBeSplitOff reports whether a node may serve clients on the smaller side of a split network, while this node is on
// the larger one. To the larger side, that looks like a power loss of several nodes. So it holds for a node that has
// fallen silent without ending, if another one has, too.
func (t *Table) MayBeSplitOff(node env.NodeID, now time.Duration) bool {
	vanished := func(p *peer) bool {
		note := p.announcement.current()
		return ServesKafka(note) && !note.Service.Has(announce.Stopping) && !p.ended &&
			!t.FramesArrive(p.id, now) && !t.heardOnlyByOthers(p.id, now)
	}
	return !t.CutOff() && vanished(t.of(node)) &&
		slices.ContainsFunc(t.peers, func(other *peer) bool { return other.id != node && vanished(other) })
}

// HearsMost reports whether the frames of most of the given nodes arrive.
func (t *Table) HearsMost(nodes []env.NodeID, now time.Duration) bool {
	return Members{Voters: nodes}.hasMajority(func(node env.NodeID) bool { return t.FramesArrive(node, now) })
}

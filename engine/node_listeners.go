package engine

import (
	"slices"
	"strings"

	"github.com/lockstep-log/lockstep/engine/announce"
	"github.com/lockstep-log/lockstep/engine/env"
)

// ClientAddress returns the address (host:port) at which a node serves Kafka clients (Config.KafkaAddress). It
// returns "" if the node serves none, has not announced the address yet, is offline, or has closed its port.
func (n *Node) ClientAddress(node env.NodeID) string {
	address, _ := n.ListenerAddress("", node)
	return address
}

// ListenerAddress is like ClientAddress for one of Config.KafkaListeners. The empty name stands for
// Config.KafkaAddress. `lacks` reports that the node serves Kafka clients, but only at other listeners.
func (n *Node) ListenerAddress(listener string, node env.NodeID) (address string, lacks bool) {
	note := &announce.Note{Kafka: n.cfg.KafkaAddress, Listeners: n.cfg.KafkaListeners}
	if relayed := n.relayedFor(node); relayed != nil {
		note = relayed
	} else if node != n.cfg.Node {
		one := n.announced.of(node)
		if one == nil || n.isOffline(node) || n.hasClosedPort(node) {
			return "", false
		}
		note = &one.note
	}
	address = note.Address(listener)
	return address, address == "" && servesKafka(note)
}

func servesKafka(note *announce.Note) bool { return note.Kafka != "" || len(note.Listeners) > 0 }

func (n *Node) servesKafka() bool { return n.cfg.KafkaAddress != "" || len(n.cfg.KafkaListeners) > 0 }

// isHidden reports whether the cluster has Kafka ports, but its nodes do not name a node to their clients.
func (n *Node) isHidden(node env.NodeID) bool {
	if node == n.cfg.Node {
		return n.links.watched && (!n.servesKafka() || n.isOffline(node))
	}
	one := n.announced.of(node)
	return n.links.watched && (one == nil || !servesKafka(&one.note) || n.isOffline(node))
}

// isOffline reports whether Kafka clients should not use a node. A controller of an earlier release also lists a node if
// only their link is broken, so the list does not apply to a node that this one is in contact with.
func (n *Node) isOffline(node env.NodeID) bool {
	now := n.env.Clock.Monotonic()
	vouched := node != n.cfg.Node && n.serviceOf(node).Has(announce.Frequent) && n.inContact(node, now)
	return n.offline.has(node, now) && !vouched
}

// hasClosedPort reports whether another node refuses Kafka clients. Nodes that start together open their ports within
// moments, and the first clients should learn of all of them. So a node that has just opened its own leaves out none.
func (n *Node) hasClosedPort(node env.NodeID) bool {
	now := n.env.Clock.Monotonic()
	settled := n.service.open && now-n.service.openedAt >= findableWithin
	return settled && n.serviceOf(node).Has(announce.PortClosed)
}

// relayTo returns the addresses of the nodes that serve Kafka clients, and that this node hears although the receiver of
// an announcement does not. One of the two may have restarted since their link broke.
func (n *Node) relayTo(to env.NodeID) (all []announce.Relayed) {
	now := n.env.Clock.Monotonic()
	its := n.serviceOf(to)
	if !its.Has(announce.Frequent) {
		return nil
	}
	for _, one := range n.announced.nodes {
		open := !one.earlier && servesKafka(&one.note) && !one.note.Service.Has(announce.PortClosed)
		// The node must have been heard a moment ago, because it may also have fallen silent for everybody.
		if open && one.node != to && !n.saysHeard(its, one.node) && now-n.heardAt(one.node) < n.lateAfter(one.node)/2 {
			all = append(all, announce.Relayed{Node: uint64(one.node), Kafka: one.note.Kafka, Listeners: one.note.Listeners})
		}
	}
	return all
}

// relayedFor returns the addresses of a node that this one does not hear, if a third node has just passed them on.
func (n *Node) relayedFor(node env.NodeID) *announce.Note {
	now := n.env.Clock.Monotonic()
	l := n.links.byNode[node]
	if l == nil || l.relayedAt == 0 || now-l.relayedAt >= 2*n.lateAfter(n.cfg.Node) || n.arrives(node, now) {
		return nil
	}
	return &l.relayed
}

// sharesAddress reports whether another node has the same address as this one for a listener of both.
func (n *Node) sharesAddress(other *announce.Note) bool {
	same := func(own announce.Listener) bool {
		return own.Address != "" && strings.EqualFold(own.Address, other.Address(own.Name))
	}
	return same(announce.Listener{Address: n.cfg.KafkaAddress}) || slices.ContainsFunc(n.cfg.KafkaListeners, same)
}

// WithoutListener returns the other nodes that serve Kafka clients, but not at a listener with this name.
func (n *Node) WithoutListener(listener string) (nodes []env.NodeID) {
	for _, one := range n.announced.nodes {
		if _, lacks := n.ListenerAddress(listener, one.node); lacks {
			nodes = append(nodes, one.node)
		}
	}
	return nodes
}

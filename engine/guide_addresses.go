package engine

import (
	"slices"
	"strings"

	"github.com/lockstep-log/lockstep/engine/announce"
	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/internal/peers"
)

// ListenerAddress returns the address (host:port) at which a node serves Kafka clients on one of
// Config.KafkaListeners. The empty name stands for Config.KafkaAddress. The address is "" if the node serves no
// clients, has not announced the address yet, is offline, or has closed its port. A node does not count as offline
// while it may lead a partition on the other side of a split network. `lacks` reports that the node serves Kafka
// clients, but only at other listeners.
func (g *Guide) ListenerAddress(listener string, node env.NodeID) (address string, lacks bool) {
	note := &g.addresses
	now := g.view.Now()
	if relayed := g.view.Peers.Relayed(node, now); relayed != nil {
		note = relayed
	} else if node != g.view.Self {
		note = g.view.Peers.Note(node)
		offline := g.view.Peers.JudgedOffline(node, now) && !slices.Contains(g.splitOff, node)
		if note == nil || offline || g.hasClosedPort(node) {
			return "", false
		}
	}
	address = note.Address(listener)
	return address, address == "" && peers.ServesKafka(note)
}

// WithoutListener returns the other nodes that serve Kafka clients, but not at a listener with this name.
func (g *Guide) WithoutListener(listener string) (nodes []env.NodeID) {
	for node := range g.view.Peers.Notes {
		if _, lacks := g.ListenerAddress(listener, node); lacks {
			nodes = append(nodes, node)
		}
	}
	return nodes
}

// hasClosedPort reports whether another node refuses Kafka clients. Nodes that start together open their ports within
// moments, and the first clients should learn of all of them. So a node that has just opened its own leaves out none.
func (g *Guide) hasClosedPort(node env.NodeID) bool {
	return g.view.Peers.Service(node).Has(announce.PortClosed) && g.env.readiness.PortOpenFor() >= findableWithin
}

// sharesAddress reports whether another node has the same address as this one for a listener of both.
func (g *Guide) sharesAddress(other *announce.Note) bool {
	same := func(own announce.Listener) bool {
		return own.Address != "" && strings.EqualFold(own.Address, other.Address(own.Name))
	}
	return same(announce.Listener{Address: g.addresses.Kafka}) || slices.ContainsFunc(g.addresses.Listeners, same)
}

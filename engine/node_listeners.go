package engine

import (
	"slices"
	"strings"

	"github.com/lockstep-log/lockstep/engine/announce"
	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/internal/peers"
)

// ClientAddress returns the address (host:port) at which a node serves Kafka clients (Config.KafkaAddress). It
// returns "" if the node serves none, has not announced the address yet, is offline, or has closed its port. A node
// does not count as offline while it may lead a partition on the other side of a split network.
func (n *Node) ClientAddress(node env.NodeID) string {
	address, _ := n.ListenerAddress("", node)
	return address
}

// ListenerAddress is like ClientAddress for one of Config.KafkaListeners. The empty name stands for
// Config.KafkaAddress. `lacks` reports that the node serves Kafka clients, but only at other listeners.
func (n *Node) ListenerAddress(listener string, node env.NodeID) (address string, lacks bool) {
	note := &announce.Note{Kafka: n.cfg.KafkaAddress, Listeners: n.cfg.KafkaListeners}
	now := n.env.Clock.Monotonic()
	if relayed := n.peers.Relayed(node, now); relayed != nil {
		note = relayed
	} else if node != n.cfg.Node {
		note = n.peers.Note(node)
		offline := n.peers.JudgedOffline(node, now) && !slices.Contains(n.split.needed, node)
		if note == nil || offline || n.hasClosedPort(node) {
			return "", false
		}
	}
	address = note.Address(listener)
	return address, address == "" && peers.ServesKafka(note)
}

func (n *Node) servesKafka() bool { return n.cfg.KafkaAddress != "" || len(n.cfg.KafkaListeners) > 0 }

// hasClosedPort reports whether another node refuses Kafka clients. Nodes that start together open their ports within
// moments, and the first clients should learn of all of them. So a node that has just opened its own leaves out none.
func (n *Node) hasClosedPort(node env.NodeID) bool {
	settled := n.readiness.PortOpenFor() >= findableWithin
	return settled && n.peers.Service(node).Has(announce.PortClosed)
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
	for node := range n.peers.Notes {
		if _, lacks := n.ListenerAddress(listener, node); lacks {
			nodes = append(nodes, node)
		}
	}
	return nodes
}

package engine

import (
	"slices"
	"strings"

	"github.com/lockstep-log/lockstep/engine/announce"
	"github.com/lockstep-log/lockstep/engine/env"
)

// ClientAddress returns the address (host:port) at which a node serves Kafka clients (Config.KafkaAddress). It
// returns "" if the node serves none, has not announced the address yet, or is offline.
func (n *Node) ClientAddress(node env.NodeID) string {
	address, _ := n.ListenerAddress("", node)
	return address
}

// ListenerAddress is like ClientAddress for one of Config.KafkaListeners. The empty name stands for
// Config.KafkaAddress. `lacks` reports that the node serves Kafka clients, but only at other listeners.
func (n *Node) ListenerAddress(listener string, node env.NodeID) (address string, lacks bool) {
	note := &announce.Note{Kafka: n.cfg.KafkaAddress, Listeners: n.cfg.KafkaListeners}
	if node != n.cfg.Node {
		one := n.announced.of(node)
		if one == nil || n.offline.has(node, n.env.Clock.Monotonic()) {
			return "", false
		}
		note = &one.note
	}
	address = note.Address(listener)
	return address, address == "" && (note.Kafka != "" || len(note.Listeners) > 0)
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

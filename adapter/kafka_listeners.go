package adapter

import (
	"net"
	"slices"
	"time"

	"github.com/lockstep-log/lockstep/adapter/kafka"
	"github.com/lockstep-log/lockstep/adapter/secure"
	"github.com/lockstep-log/lockstep/engine/env"
)

// readListeners prepares the settings of the ports for Kafka clients, and reads their certificates. Ports with the
// same files share them, so that a change is read and logged once.
func (n *Node) readListeners() error {
	if err := n.cfg.checkListeners(); err != nil {
		return err // a program may not have validated its Config, and a listener must not be more open than it says
	}
	n.keys = map[secure.Files]*secure.Keys{}
	if n.tls != nil {
		n.keys[n.tls.files()] = n.tls.keys
	}
	for _, l := range n.cfg.listeners() {
		p := kafka.Port{Name: l.name, Listen: l.listen, Advertised: l.advertised, Connections: l.connections, Anonymous: n.cfg.admitsAnonymous(&l)}
		if files := l.tls.files(); l.tls.used() {
			if n.keys[files] == nil {
				own, err := l.tls.open(n.log.With("listener", l.shown()))
				if err != nil {
					return inputf("%s: %w", l.key, err)
				}
				n.keys[files] = own.keys
			}
			p.TLS = n.keys[files].NewServer(l.tls.Clients, l.tls.ClientCertAuth)
		}
		n.kafkaPorts = append(n.kafkaPorts, p)
	}
	return nil
}

func (t TLSConfig) files() secure.Files {
	return secure.Files{Certificate: t.Certificate, Key: t.Key, Authority: t.Authority}
}

// listenForKafka opens the ports for Kafka clients, or none if one of them is in use.
func (c *Config) listenForKafka() (sockets []net.Listener, err error) {
	for _, l := range c.listeners() {
		socket, err := listen(l.key, l.listen)
		if err != nil {
			closeAll(sockets)
			return nil, err
		}
		sockets = append(sockets, socket)
	}
	return sockets, nil
}

func closeAll(sockets []net.Listener) {
	for _, s := range sockets {
		_ = s.Close() // a port has no data that could be lost
	}
}

// compareListenersEvery is how often a node checks that the others have its listeners.
const compareListenersEvery = time.Second

// watchListeners logs, until the node stops, when other nodes serve Kafka clients but lack one of its listeners.
// The clients of that listener only see partitions without a leader.
func (n *Node) watchListeners() {
	every, own := time.NewTicker(compareListenersEvery), n.cfg.listeners()
	defer every.Stop()
	logged := make([][]env.NodeID, len(own))
	for {
		select {
		case <-every.C:
		case <-n.ctx.Done():
			return
		}
		for i := range own {
			var without []env.NodeID
			n.loop.Call(func() { without = n.engine.Guide().WithoutListener(own[i].name) })
			if len(without) > 0 && !slices.Equal(without, logged[i]) {
				n.log.Warn("other nodes lack a listener, so its clients cannot use the partitions and groups that these nodes lead; give every node a listener with this name",
					"listener", own[i].shown(), "nodes", without)
			}
			logged[i] = without
		}
	}
}

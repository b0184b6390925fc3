package adapter

import (
	"net"
	"path/filepath"
	"sync"

	"github.com/lockstep-log/lockstep/adapter/kafka"
)

// kafkaServer serves Kafka clients. Its ports are open only while the node knows the cluster (see
// engine.Node.KnowsCluster). Clients that cannot connect use other nodes.
type kafkaServer struct {
	connections *kafka.Listener
	sockets     []net.Listener // nil until the ports are open; only used on the event loop, or after its end
	closing     sync.Once
}

// newKafkaServer returns the server for Kafka clients. It does not open the ports.
func (n *Node) newKafkaServer(connections int) *kafkaServer {
	data, err := filepath.Abs(n.cfg.Data)
	if err != nil {
		data = n.cfg.Data
	}
	requests, answers := n.budgets.Memory()
	return &kafkaServer{connections: kafka.New(n.loop, n.engine, n.engine.Guide(), kafka.Config{
		Connections: connections, Requests: requests, Answers: answers, LogDir: data, Log: n.log,
		Ports: n.kafkaPorts, ListenerAddress: n.engine.Guide().ListenerAddress,
		Login: n.kafkaLogin(), SuperUsers: n.cfg.superUsers(), Meter: &n.meter, AutoCreateTopics: n.cfg.AutoCreateTopics,
	})}
}

// updateKafka opens the ports for Kafka clients once the node knows the cluster. It closes the ports and
// their connections when clients should use other nodes. It must be called on the event loop.
func (n *Node) updateKafka() {
	s := n.kafka
	switch known := n.engine.KnowsCluster(); {
	case s == nil:
	case known && s.sockets == nil:
		sockets, err := n.cfg.listenForKafka()
		if err != nil {
			n.fail(err)
			return
		}
		s.sockets = sockets
		close(n.kafkaOpened)
		for i, socket := range sockets {
			n.serves.Go(func() { _ = s.connections.ServePort(socket, i) })
		}
	case !known && s.sockets != nil:
		n.serves.Go(s.close)
	}
}

func (s *kafkaServer) close() {
	s.closing.Do(func() {
		closeAll(s.sockets) // ServePort returns once its port is closed
		s.connections.Close()
	})
}

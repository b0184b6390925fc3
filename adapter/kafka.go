package adapter

import (
	"net"
	"path/filepath"
	"sync"

	"github.com/lockstep-log/lockstep/adapter/kafka"
)

// kafkaServer serves Kafka clients. Its port is open only while the node knows the cluster (see
// engine.Node.KnowsCluster). Clients that cannot connect use other nodes.
type kafkaServer struct {
	connections *kafka.Listener
	port        net.Listener // nil until the port is open; only used on the event loop, or after its end
	closing     sync.Once
}

// newKafkaServer returns the server for Kafka clients. It does not open the port.
func (n *Node) newKafkaServer(connections int) *kafkaServer {
	data, err := filepath.Abs(n.cfg.Data)
	if err != nil {
		data = n.cfg.Data
	}
	requests, answers := n.budgets.Memory()
	return &kafkaServer{connections: kafka.New(n.loop, n.engine, kafka.Config{
		Connections: connections, Requests: requests, Answers: answers, TLS: n.tls.kafkaPort(), LogDir: data, Log: n.log,
		Login: n.kafkaLogin(), SuperUsers: n.cfg.superUsers(), Meter: &n.meter, AutoCreateTopics: n.cfg.AutoCreateTopics,
	})}
}

// updateKafka opens the port for Kafka clients once the node knows the cluster. It closes the port and
// its connections when clients should use other nodes. It must be called on the event loop.
func (n *Node) updateKafka() {
	s := n.kafka
	switch known := n.engine.KnowsCluster(); {
	case s == nil:
	case known && s.port == nil:
		port, err := listen("kafka", n.cfg.Kafka)
		if err != nil {
			n.fail(err)
			return
		}
		s.port = port
		close(n.kafkaOpened)
		n.serves.Go(func() { _ = s.connections.Serve(port) })
	case !known && s.port != nil:
		n.serves.Go(s.close)
	}
}

func (s *kafkaServer) close() {
	s.closing.Do(func() {
		if s.port != nil {
			_ = s.port.Close() // Serve returns once the port is closed
		}
		s.connections.Close()
	})
}

package main

import (
	"log/slog"
	"time"

	"github.com/lockstep-log/lockstep/adapter/kafka"
	"github.com/lockstep-log/lockstep/adapter/osenv"
	"github.com/lockstep-log/lockstep/engine"
	"github.com/lockstep-log/lockstep/engine/env"
	enginekafka "github.com/lockstep-log/lockstep/engine/kafka"
	"github.com/lockstep-log/lockstep/engine/kafka/kafkatest"
	"github.com/lockstep-log/lockstep/engine/record"
	"github.com/lockstep-log/lockstep/internal/freeport"
)

// atOnce is a node that acknowledges every record immediately and stores none. It shows how fast a
// client can be on this machine if the nodes do nothing but answer.
type atOnce struct {
	onlyProduces
	self    env.NodeID
	all     *atOnceNodes
	offsets [partitions]int64
}

var _ enginekafka.Node = (*atOnce)(nil)

// atOnceNodes are the nodes of a cluster that stores nothing. They run in this process.
type atOnceNodes struct {
	addresses []string
	stops     []func()
}

func startAtOnce() (*atOnceNodes, error) {
	all := new(atOnceNodes)
	listeners, err := freeport.Listen(nodes)
	if err != nil {
		return all, err
	}
	for i, l := range listeners {
		all.addresses = append(all.addresses, l.Addr().String())
		loop := osenv.NewLoop(0)
		node := &atOnce{self: env.NodeID(i + 1), all: all}
		server := kafka.New(loop, node, kafkatest.SteadyGuide{}, kafka.Config{Log: slog.New(slog.DiscardHandler)})
		loop.Start()
		go func() { _ = server.Serve(l) }() // Serve returns when l is closed
		all.stops = append(all.stops, func() {
			_ = l.Close()
			loop.Stop()
			<-loop.Done()
			server.Close()
		})
	}
	return all, nil
}

func (a *atOnceNodes) stop() {
	for _, stop := range a.stops {
		stop()
	}
}

// Produce implements kafka.Node.
func (n *atOnce) Produce(r engine.ProduceRequest, done func(engine.ProduceResponse)) {
	base := n.offsets[r.Partition]
	if h, err := record.ParseHeader(r.Batch); err == nil {
		n.offsets[r.Partition] += int64(h.Count)
	}
	done(engine.ProduceResponse{BaseOffset: base, Leader: n.self, LeaderEpoch: 1})
}

// AskMetadata implements kafka.Node.
func (n *atOnce) AskMetadata(topics []string, _ time.Duration, done func(engine.MetadataResponse)) {
	done(n.Metadata(topics))
}

// Metadata implements kafka.Node. It always describes the topic that producers use.
func (n *atOnce) Metadata([]string) engine.MetadataResponse {
	out := engine.MetadataResponse{Node: n.self, Controller: 1}
	for id := range env.NodeID(nodes) {
		out.Nodes = append(out.Nodes, engine.NodeInfo{ID: id + 1})
	}
	for i := range int32(partitions) {
		leader := env.NodeID(i%nodes + 1)
		out.Partitions = append(out.Partitions, engine.PartitionStatus{
			Topic: topic, Partition: i, Leader: leader, LeaderEpoch: 1, Replicas: []env.NodeID{leader}, ISR: []env.NodeID{leader},
		})
	}
	return out
}

// ClientAddress implements kafka.Node.
func (n *atOnce) ClientAddress(id env.NodeID) string { return n.all.addresses[id-1] }

// NewProducerID implements kafka.Node.
func (n *atOnce) NewProducerID(_ time.Duration, done func(int64, engine.Code)) { done(1, engine.None) }

package kafka

import (
	"github.com/lockstep-log/lockstep/engine"
	"github.com/lockstep-log/lockstep/engine/env"
)

// Guide is what a server needs of a node to lead clients through a failover; *engine.Guide implements it.
type Guide interface {
	CutOff() bool
	Leading() int
	Hears(node env.NodeID) bool
	MayMissReport(p *engine.PartitionStatus) bool
	LeaderForClients(p *engine.PartitionStatus) env.NodeID
	AwaitElections(partitions []engine.PartitionStatus, done func()) (waits bool)
	AwaitLeader(topic string, number int32, done func(leader env.NodeID, epoch int32))
}

// askMetadata is Node.AskMetadata, but also waits for elections that have just begun.
func (s *Server) askMetadata(topics []string, done func(engine.MetadataResponse)) {
	s.node.AskMetadata(topics, metadataWait, func(m engine.MetadataResponse) {
		again := func() { s.node.AskMetadata(topics, metadataWait, done) }
		if !s.guide.AwaitElections(m.Partitions, again) {
			done(m)
		}
	})
}

// produceTo is Node.Produce. If this node does not lead the partition, or not any more, the answer waits for an election
// that has just begun, so that the client finds the next leader at its first attempt.
func (s *Server) produceTo(r engine.ProduceRequest, done func(engine.ProduceResponse)) {
	topic := r.Topic
	number := r.Partition
	s.node.Produce(r, func(a engine.ProduceResponse) {
		if a.Err != engine.NotLeaderOrFollower {
			done(a)
			return
		}
		refused := a
		s.guide.AwaitLeader(topic, number, func(leader env.NodeID, epoch int32) {
			if leader != 0 {
				refused.Leader = leader
				refused.LeaderEpoch = epoch
			}
			done(refused)
		})
	})
}

// fetchFrom is Node.Fetch. A refusal waits as in produceTo, because the client then asks any node for metadata, and believes
// it for seconds.
func (s *Server) fetchFrom(r engine.FetchRequest, done func(engine.FetchResponse)) {
	topic := r.Topic
	number := r.Partition
	s.node.Fetch(r, func(a engine.FetchResponse) {
		if a.Err != engine.NotLeaderOrFollower && a.Err != engine.FencedLeaderEpoch {
			done(a)
			return
		}
		refused := a
		s.guide.AwaitLeader(topic, number, func(env.NodeID, int32) { done(refused) })
	})
}

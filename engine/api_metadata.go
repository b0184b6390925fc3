package engine

import (
	"slices"
	"time"

	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/metadata"
)

// Metadata returns the nodes of the cluster and the partitions of the given topics, as this node
// knows them. If topics is nil, it returns the partitions of all topics. For a partition without a
// replica on this node, the response contains only the placement and, in a managed cluster, the
// leader and the in-sync replicas. For a topic that this node does not know, it contains one
// element with the error UNKNOWN_TOPIC_OR_PARTITION.
func (n *Node) Metadata(topics []string) MetadataResponse {
	m := MetadataResponse{Cluster: n.cfg.Cluster, Node: n.cfg.Node, Nodes: n.nodes()}
	if n.managed != nil {
		n.managed.describe(&m, topics)
	}
	named := make(map[string]bool, len(topics))
	for _, topic := range topics {
		named[topic] = true
	}
	for i := range n.cfg.Topology.Partitions {
		p := &n.cfg.Topology.Partitions[i]
		if topics == nil || named[p.Topic] {
			m.Partitions = append(m.Partitions, n.status(p))
		}
	}
	for i := range m.Partitions {
		delete(named, m.Partitions[i].Topic)
	}
	for _, topic := range topics {
		if named[topic] { // it has no partition
			delete(named, topic)
			m.Partitions = append(m.Partitions, PartitionStatus{Topic: topic, Partition: -1, Err: UnknownTopicOrPartition, HighWatermark: -1, LogStart: -1})
		}
	}
	return m
}

// Status returns what Metadata reports about the partition of a raft group. There is one
// difference: in a managed cluster, Replicas lists the nodes on which the partition was created,
// even if it has moved since then. If this node does not host the partition, all fields of the
// result are zero.
func (n *Node) Status(g env.GroupID) PartitionStatus {
	p := n.partitionOf(g)
	if p == nil {
		return PartitionStatus{}
	}
	return n.status(p.spec)
}

// AskMetadata does the same as Metadata for a client that asks for topics by name. A topic that
// this node does not know may have been created a moment ago, or the node may just have started. A
// client may give up after UNKNOWN_TOPIC_OR_PARTITION, so the node first asks the controller for
// the newest metadata. If it gets no answer in time, the response has the error
// LEADER_NOT_AVAILABLE for that topic. If a partition is so new that it has no leader yet, the node
// waits for the leader, too.
func (n *Node) AskMetadata(topics []string, timeout time.Duration, done func(MetadataResponse)) {
	m := n.Metadata(topics)
	if n.managed == nil || topics == nil {
		done(m)
		return
	}
	unknown := func(s PartitionStatus) bool { return s.Err == UnknownTopicOrPartition }
	if !slices.ContainsFunc(m.Partitions, unknown) {
		n.awaitFirstLeaders(m, topics, timeout, done)
		return
	}
	n.ClusterBarrier(timeout, func(c Code) {
		n.awaitFirstLeaders(n.Metadata(topics), topics, timeout, func(m MetadataResponse) {
			for i := range m.Partitions {
				if c != None && unknown(m.Partitions[i]) {
					m.Partitions[i].Err = LeaderNotAvailable
				}
			}
			done(m)
		})
	})
}

// describe adds the controller and the topics of a managed cluster to a response.
func (m *managed) describe(r *MetadataResponse, topics []string) {
	s := m.current()
	if s == nil {
		return
	}
	r.Controller = m.metadata.leader()
	add := func(t *metadata.Topic) {
		for p := range s.Partitions(t) {
			status := m.n.status(specOf(s, p))
			status.Replicas = p.Replicas()
			status.Leaving = p.Leaving()
			r.Partitions = append(r.Partitions, status)
		}
	}
	if topics == nil {
		for t := range s.Topics() {
			if !t.Deleting {
				add(t)
			}
		}
	}
	for _, name := range topics {
		if t := s.Topic(name); t != nil {
			add(t)
		}
	}
}

// Targets returns the replicas that the partition has once its move has ended.
func (p *PartitionStatus) Targets() []env.NodeID { return p.Replicas[:len(p.Replicas)-len(p.Leaving)] }

func (n *Node) status(spec *Partition) PartitionStatus {
	s := PartitionStatus{
		Topic: spec.Topic, Partition: spec.Partition, Group: spec.Group, MinISR: spec.MinISR,
		Err: LeaderNotAvailable, LeaderEpoch: -1, HighWatermark: -1, LogStart: -1,
		Replicas: make([]env.NodeID, 0, len(spec.Replicas)),
	}
	for _, r := range spec.Replicas {
		s.Replicas = append(s.Replicas, r.Node)
	}
	if spec.Unreplicated {
		s.LeaderEpoch = 0 // it never changes, and franz-go ignores a leader without an epoch once it knows one
	}
	p := n.partitionOf(spec.Group)
	if p == nil && n.managed != nil {
		if l, known := n.managed.leadOf(spec.Group); known {
			s.Err, s.Leader, s.LeaderEpoch, s.ISR = None, l.node, int32(l.epoch), slices.Clone(l.isr)
		}
	}
	if p == nil || !n.Ready() {
		return s
	}
	s = p.status(s)
	if s.Leader == 0 && !p.serves() && s.State != StateDiffers && n.guide.isMoving(spec.Group) {
		// A replica that a move has just created hears of no leader yet. Its node gets no further reports, so the last
		// one counts only during the move, and while its sender is there.
		l, known := n.managed.leadOf(spec.Group)
		if known && int32(l.epoch) >= s.LeaderEpoch && n.guide.Hears(l.node) && !n.guide.hasClosedPort(l.node) {
			s.Leader = l.node
			s.LeaderEpoch = int32(l.epoch)
		}
	}
	return s
}

// damagedRanges returns the offsets that cannot be read on this node.
func (p *partition) damagedRanges() (out []DamagedRange) {
	if p.keeper == nil {
		return nil
	}
	for _, b := range p.keeper.Bad() {
		r := DamagedRange{Base: b.Base, End: b.End}
		for _, known := range p.repair.files {
			r.Everywhere = r.Everywhere || known.base == b.Base && known.lost
		}
		out = append(out, r)
	}
	return out
}

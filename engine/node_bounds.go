package engine

import (
	"time"

	"github.com/lockstep-log/lockstep/engine/metadata"
)

// CheckpointBounds are the upper bounds of the buckets in CheckpointStats. One more bucket counts
// the checkpoints that took longer than the last bound.
var CheckpointBounds = [...]time.Duration{
	time.Millisecond, 5 * time.Millisecond, 20 * time.Millisecond, 50 * time.Millisecond,
	100 * time.Millisecond, 250 * time.Millisecond, 500 * time.Millisecond,
	time.Second, 2 * time.Second, 5 * time.Second, 20 * time.Second, time.Minute,
}

// CheckpointStats counts the checkpoints of all replicas since the start, grouped by how long each
// took until it was durable.
type CheckpointStats struct {
	Count   uint64
	Time    time.Duration // total duration of all checkpoints
	Buckets [len(CheckpointBounds) + 1]uint64
}

func (s *CheckpointStats) took(d time.Duration) {
	s.Count++
	s.Time += d
	i := 0
	for i < len(CheckpointBounds) && d > CheckpointBounds[i] {
		i++
	}
	s.Buckets[i]++
}

// Bound is one of the node's limits, and how much of it is used. docs/reference/bounds.md says what happens
// when the limit is reached.
type Bound struct {
	Name        string // name of the limit's field in Config, if it has one
	Unit        string // bytes, files, requests, transfers, checkpoints or items
	Used, Limit int64
}

// Bounds returns the limits that apply to the whole node. It leaves out the limits of a single
// partition, batch or peer, except OutboxBytes. OutboxBytes limits the messages that wait for one
// peer. For OutboxBytes, the field Used is the largest number of bytes that wait for any single
// peer. Bounds returns nil until the node is ready.
func (n *Node) Bounds() []Bound {
	if !n.Ready() {
		return nil
	}
	j, s := n.journal.Stats(), n.ship.Stats()
	return append([]Bound{
		{"Journal.WindowBytes", "bytes", j.WindowBytes + j.ColdBytes, n.cfg.Journal.WindowBytes},
		{"Journal.PendingBytes", "bytes", j.PendingBytes, j.PendingLimit},
		{"Journal.MaxBytes", "bytes", n.journal.Needed(), n.cfg.Journal.MaxBytes},
		{"ProduceWindowBytes", "bytes", n.window.UsedBytes(), n.cfg.ProduceWindowBytes},
		{"LogTailsBytes", "bytes", n.tails.Bytes(), n.cfg.LogTailsBytes},
		{"BacklogBytes", "bytes", n.space.backlog, n.cfg.BacklogBytes},
		{"FetchBytes", "bytes", n.reads.RunningBytes(), n.cfg.FetchBytes},
		{"OutboxBytes", "bytes", n.outbox.most(), int64(n.cfg.OutboxBytes)},
		{"MaxOpenFiles", "files", int64(n.pool.Open()), int64(n.cfg.MaxOpenFiles)},
		{"CheckpointsAtOnce", "checkpoints", int64(n.release.running), int64(max(n.release.allowed, n.cfg.CheckpointsAtOnce))},
		{"Ship.StagesAtOnce", "transfers", s.Stages, s.StagesLimit},
		{"Ship.RepairsAtOnce", "transfers", s.Repairs, s.RepairsLimit},
		{"Ship.ServeQueue", "requests", s.Queued, s.QueueLimit},
	}, n.clusterBounds()...)
}

// clusterBounds returns the limits of a managed cluster's metadata, and that of the consumer groups that
// this node coordinates.
func (n *Node) clusterBounds() []Bound {
	s := n.Cluster()
	if s == nil {
		return nil
	}
	largest := 0
	if t := s.Topic(GroupTopic); t != nil {
		for placed := range s.Partitions(t) {
			if p := n.byGroup[placed.Group]; p != nil && p.coordinator != nil {
				largest = max(largest, p.coordinator.LargestBytes())
			}
		}
	}
	return []Bound{
		{"GroupBytes", "bytes", int64(largest), int64(n.settings.leastBatch)},
		{"Partitions", "items", int64(s.PartitionCount()), metadata.MaxPartitions},
		{"Users", "items", int64(len(s.Users().All())), metadata.MaxUsers},
		{"AccessRules", "items", int64(len(s.Rules().All())), metadata.MaxRules},
		{"Quotas", "items", int64(len(s.Quotas().All())), metadata.MaxQuotas},
	}
}

// most adds up the sizes of the waiting messages for each peer, and returns the largest sum in
// bytes.
func (o *outbox) most() (bytes int64) {
	for _, p := range o.peers {
		bytes = max(bytes, int64(p.bytes))
	}
	return bytes
}

package engine

import (
	"encoding/binary"
	"hash/fnv"
	"slices"

	"github.com/lockstep-log/lockstep/engine/announce"
	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/wal"
)

// settings has this node's own settings, and how they differ from the settings of the other nodes.
// All nodes should have equal settings. While an operator changes a limit node by node, the
// smallest value applies.
type settings struct {
	own     []announce.Setting
	differs []announce.Difference // the differences that were last reported
	shares  []env.NodeID          // the nodes with this node's Kafka address that were last reported
	// leastBatch is the smallest MaxBatchBytes of any node. Every partition accepts batches up to
	// that size.
	leastBatch int
}

func newSettings(cfg *Config) settings {
	s := settings{leastBatch: cfg.MaxBatchBytes}
	add := func(key, value uint64) { s.own = append(s.own, announce.Setting{Key: key, Value: value}) }
	add(announce.FirstNodes, cfg.Topology.firstNodes())
	if !cfg.Topology.managed() {
		add(announce.Partitions, cfg.Topology.placement())
		add(announce.SegmentBytes, uint64(cfg.Log.SegmentBytes))
	}
	add(announce.MaxBatchBytes, uint64(cfg.MaxBatchBytes))
	add(announce.Tick, uint64(cfg.Tick))
	add(announce.FileVersion, wal.FileVersion)
	if cfg.NewMachine != nil {
		add(announce.StateVersion, cfg.StateVersion)
	}
	return s
}

// firstNodes returns a digest of the nodes that a managed cluster began with.
func (t *Topology) firstNodes() uint64 {
	var b []byte
	for _, r := range t.Metadata {
		b = binary.AppendUvarint(binary.AppendUvarint(b, uint64(r.Node)), uint64(r.ID))
	}
	return digest(b)
}

// placement returns a digest of the partitions of a static cluster: their groups and nodes, min ISR and
// retention. The groups and nodes follow from the order in which the configuration lists the topics. So
// the digest also shows whether two nodes list the topics in different orders.
func (t *Topology) placement() uint64 {
	var b []byte
	for i := range t.Partitions {
		p := &t.Partitions[i]
		b = append(binary.AppendUvarint(b, uint64(len(p.Topic))), p.Topic...)
		b = binary.AppendUvarint(binary.AppendUvarint(b, uint64(p.Group)), uint64(p.Partition))
		b = binary.AppendUvarint(binary.AppendUvarint(b, uint64(p.MinISR)), uint64(len(p.Replicas)))
		for _, r := range p.Replicas {
			b = binary.AppendUvarint(binary.AppendUvarint(b, uint64(r.Node)), uint64(r.ID))
		}
		b = binary.AppendUvarint(binary.AppendUvarint(b, uint64(p.RetentionBytes)), uint64(p.RetentionMs))
	}
	return digest(b)
}

func digest(b []byte) uint64 {
	h := fnv.New64a()
	_, _ = h.Write(b) // writing to a hash never fails
	return h.Sum64()
}

// announcedBy returns the settings that the given nodes have announced, or those of all nodes if
// `nodes` is nil.
func (n *Node) announcedBy(nodes []env.NodeID) (all []announce.Peer) {
	for node, note := range n.peers.Notes {
		if nodes == nil || slices.Contains(nodes, node) {
			all = append(all, announce.Peer{Node: uint64(node), Settings: note.Settings})
		}
	}
	return all
}

// compareSettings is called when the announced settings of a node have changed. It calls
// Events.Differs if the list of differences between the nodes' settings has changed.
func (n *Node) compareSettings() {
	n.settings.leastBatch, _ = n.batchLimit(nil)
	differs := announce.Differences(n.settings.own, n.announcedBy(nil))
	if slices.Equal(differs, n.settings.differs) {
		return
	}
	n.settings.differs = differs
	if n.events.Differs != nil {
		n.events.Differs(slices.Clone(differs))
	}
}

// compareAddresses calls Events.SharesAddress if its list has changed.
func (n *Node) compareAddresses() {
	var shares []env.NodeID
	for node, note := range n.peers.Notes {
		if n.guide.sharesAddress(note) {
			shares = append(shares, node)
		}
	}
	if slices.Equal(shares, n.settings.shares) {
		return
	}
	n.settings.shares = shares
	if n.events.SharesAddress != nil {
		n.events.SharesAddress(slices.Clone(shares))
	}
}

// batchLimit returns the size of the largest batch that this node and all given nodes accept, and the
// id of a node with this limit. If `nodes` is nil, it considers all nodes.
func (n *Node) batchLimit(nodes []env.NodeID) (limit int, node env.NodeID) {
	least, id := announce.Least(announce.MaxBatchBytes, uint64(n.cfg.Node), uint64(n.cfg.MaxBatchBytes), n.announcedBy(nodes))
	return int(least), env.NodeID(id)
}

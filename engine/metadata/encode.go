package metadata

import (
	"encoding/binary"

	"github.com/lockstep-log/lockstep/engine/env"
)

// stateVersion is the version of an encoded State.
const stateVersion = 1

// An encoded topic has these flags.
const (
	topicDeleting     = 1 << 0
	topicUnreplicated = 1 << 1
	topicToken        = 1 << 2 // the encoded topic has a token after the flags
	topicGroups       = 1 << 3
)

// An encoded partition has these flags. The flags partitionMoving, partitionTried and partitionDropped
// say whether the lists Before, Tried and Dropped are encoded. Empty lists are left out.
const (
	partitionThere   = 1 << 0 // if not set, the partition was deleted and has no other fields
	partitionMoving  = 1 << 1
	partitionTried   = 1 << 2
	partitionDropped = 1 << 3
	partitionFlags   = partitionThere | partitionMoving | partitionTried | partitionDropped
)

// Append appends the encoded state to dst. Equal states have equal bytes.
func (s *State) Append(dst []byte) []byte {
	sectioned := s.sectionCount() > 0
	if sectioned {
		dst = append(dst, sectionsVersion)
	} else {
		dst = append(dst, stateVersion)
	}
	for _, v := range [...]uint64{
		s.cluster, s.version, uint64(s.maxMessage),
		uint64(s.nextGroup), uint64(s.nextTopic), s.nextProducer,
	} {
		dst = binary.AppendUvarint(dst, v)
	}
	dst = appendSettings(dst, s.defaults.List())
	dst = binary.AppendUvarint(dst, uint64(s.nodes.size))
	for _, r := range s.nodes.all() {
		dst = appendNode(dst, r.node)
	}
	dst = binary.AppendUvarint(dst, uint64(s.topics.size))
	for _, t := range s.topics.all() {
		dst = s.appendTopic(dst, t)
	}
	if sectioned {
		dst = s.appendSections(dst)
	}
	return dst
}

func appendNode(dst []byte, n Node) []byte {
	dst = append(binary.AppendUvarint(dst, uint64(n.ID)), byte(n.State))
	dst = appendText(appendText(dst, n.Address), n.Rack)
	return binary.AppendUvarint(binary.AppendUvarint(dst, n.Disk), n.Incarnation)
}

func (s *State) appendTopic(dst []byte, t *Topic) []byte {
	dst = appendText(binary.AppendUvarint(dst, uint64(t.ID)), t.Name)
	flags := byte(0)
	if t.Deleting {
		flags |= topicDeleting
	}
	if t.Unreplicated {
		flags |= topicUnreplicated
	}
	if t.Groups {
		flags |= topicGroups
	}
	if t.Token != 0 {
		dst = binary.AppendUvarint(append(dst, flags|topicToken), t.Token)
	} else {
		dst = append(dst, flags)
	}
	dst = binary.AppendUvarint(binary.AppendUvarint(dst, t.Created), uint64(t.FirstFactor))
	dst = appendSettings(dst, t.Configs.List())
	dst = binary.AppendUvarint(dst, t.ConfigVersion)
	dst = binary.AppendUvarint(dst, uint64(len(t.runs)))
	for _, r := range t.runs {
		dst = binary.AppendUvarint(binary.AppendUvarint(dst, uint64(r.first)), uint64(r.count))
	}
	for _, g := range t.numbered {
		dst = appendPartition(dst, s.Partition(g))
	}
	return dst
}

// appendPartition encodes a partition. p is nil if the partition was deleted.
func appendPartition(dst []byte, p *Partition) []byte {
	if p == nil {
		return append(dst, 0)
	}
	flags := byte(partitionThere)
	for _, f := range [...]struct {
		flag  byte
		nodes []env.NodeID
	}{{partitionMoving, p.Before}, {partitionTried, p.Tried}, {partitionDropped, p.Dropped}} {
		if len(f.nodes) > 0 {
			flags |= f.flag
		}
	}
	dst = append(dst, flags)
	dst = binary.AppendUvarint(dst, uint64(len(p.Genesis)))
	for _, o := range p.Genesis {
		dst = binary.AppendUvarint(binary.AppendUvarint(dst, uint64(o.Node)), uint64(o.Replica))
		dst = binary.LittleEndian.AppendUint64(dst, o.Disk)
	}
	dst = appendNodes(dst, p.Targets)
	dst = binary.AppendUvarint(binary.AppendUvarint(dst, p.TargetsVersion), p.Settled)
	for _, nodes := range [...][]env.NodeID{p.Before, p.Tried, p.Dropped} {
		if len(nodes) > 0 {
			dst = appendNodes(dst, nodes)
		}
	}
	return dst
}

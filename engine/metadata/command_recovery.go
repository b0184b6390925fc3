package metadata

import (
	"encoding/binary"
	"slices"

	"github.com/lockstep-log/lockstep/engine/env"
)

// IsRecovery reports whether a command is one of those that record a recovery. The release 0.8.0 knows none.
func IsRecovery(c Command) bool { return c.kind() >= kindPlaceAlone && c.kind() <= kindReportHolder }

// PlaceAlone makes one node the only target replica of a partition that was recovered from this node's copy. Unlike
// Reassign, it does so whatever min.insync.replicas is. The setting stays, and applies again when the partition has
// enough replicas (State.ConfigsOf). The command may be repeated. The answer is of type Done.
type PlaceAlone struct {
	Group env.GroupID
	Node  env.NodeID
}

func (c PlaceAlone) kind() kind { return kindPlaceAlone }

func (c PlaceAlone) body(dst []byte) []byte {
	return binary.AppendUvarint(binary.AppendUvarint(dst, uint64(c.Group)), uint64(c.Node))
}

func readPlaceAlone(r *reader) Command {
	return PlaceAlone{env.GroupID(r.Uvarint()), env.NodeID(r.Uvarint())}
}

func (c PlaceAlone) apply(t *transaction) (Answer, *Error) {
	p, bad := t.livePartition(c.Group)
	if bad != nil {
		return nil, bad
	}
	nodes := []env.NodeID{c.Node}
	if p.Unreplicated && !slices.Equal(nodes, p.Targets) {
		return nil, reject(InvalidReplicaAssignment, "%s is unreplicated and cannot move", t.describe(p))
	}
	if bad := t.checkNodes(t.describe(p), nodes, p.Holders()); bad != nil {
		return nil, bad
	}
	t.unjudged = true
	next := p.withTarget(nodes, t.index)
	if p.Settled != 0 { // the recovered log may be shorter, so that its next configurations have lower indexes
		next = new(*next)
		next.Settled = 0
	}
	if next != p {
		t.putPartition(p, next)
	}
	return Done{Changed: next != p}, nil
}

// SkipIDs raises the ids that the next topic and the next group get to at least the given ones. A recovery uses it,
// because the ids below may have been given out by entries that are lost. Skipped ids count as deleted. The command may
// be repeated. The answer is of type Done.
type SkipIDs struct {
	Topic TopicID
	Group env.GroupID
}

// maxSkippedID leaves enough ids for all later topics and groups.
const maxSkippedID = 1 << 62

func (c SkipIDs) kind() kind { return kindSkipIDs }

func (c SkipIDs) body(dst []byte) []byte {
	return binary.AppendUvarint(binary.AppendUvarint(dst, uint64(c.Topic)), uint64(c.Group))
}

func readSkipIDs(r *reader) Command { return SkipIDs{TopicID(r.Uvarint()), env.GroupID(r.Uvarint())} }

func (c SkipIDs) apply(t *transaction) (Answer, *Error) {
	if c.Topic > maxSkippedID || c.Group > maxSkippedID {
		return nil, reject(InvalidRequest, "these ids cannot be skipped: name ids up to %d", int64(maxSkippedID))
	}
	t.changed = c.Topic > t.nextTopic || c.Group > t.nextGroup
	t.nextTopic = max(t.nextTopic, c.Topic)
	t.nextGroup = max(t.nextGroup, c.Group)
	return Done{Changed: t.changed}, nil
}

// ReportHolder adds a node to the holders of a partition. The node sends it before a recovery continues with a copy
// that a move has left behind there. The partition then moves from this node to its targets. The command may be
// repeated. The answer is of type Done.
type ReportHolder struct {
	Group env.GroupID
	Node  env.NodeID
}

func (c ReportHolder) kind() kind { return kindReportHolder }

func (c ReportHolder) body(dst []byte) []byte {
	return binary.AppendUvarint(binary.AppendUvarint(dst, uint64(c.Group)), uint64(c.Node))
}

func readReportHolder(r *reader) Command {
	return ReportHolder{env.GroupID(r.Uvarint()), env.NodeID(r.Uvarint())}
}

func (c ReportHolder) apply(t *transaction) (Answer, *Error) {
	p, bad := t.livePartition(c.Group)
	switch {
	case bad != nil:
		return nil, bad
	case slices.Contains(p.Holders(), c.Node):
		return Done{}, nil
	case p.Unreplicated:
		return nil, reject(InvalidReplicaAssignment, "%s is unreplicated and cannot move", t.describe(p))
	}
	nodes := []env.NodeID{c.Node}
	if bad := t.checkNodes(t.describe(p), nodes, nodes); bad != nil { // the node may be draining
		return nil, bad
	}
	next := *p
	next.TargetsVersion = t.index // a late report of the old group must not end this move
	next.Tried = slices.Sorted(slices.Values(slices.Concat(p.Tried, nodes)))
	if !p.Moving() {
		next.Before = p.Targets
	}
	t.putPartition(p, &next)
	return Done{Changed: true}, nil
}

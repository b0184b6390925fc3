package metadata

import (
	"slices"

	"github.com/lockstep-log/lockstep/engine/env"
)

// Origin is one of the replicas that a group starts with.
type Origin struct {
	Node    env.NodeID
	Replica env.ReplicaID
	// Disk is the disk that the node had when the group was created. If the node has another disk
	// now, this replica is not on it.
	Disk uint64
}

// Partition says where the replicas of one group should be. Callers must not modify it, because
// several States may share it. A command that changes a partition creates a new Partition.
type Partition struct {
	Topic        TopicID
	Number       int32
	Group        env.GroupID
	Unreplicated bool
	Genesis      []Origin
	// Targets lists the target replicas: the nodes that should have a replica, the preferred
	// leader first. Only the configuration of the group says whether they have one.
	//
	// The version of the metadata's digest is a hash of the names of all fields (stable.Shape), and only replicas
	// with the same version are compared. The tags keep the names that are a part of it.
	Targets []env.NodeID `lockstep:"Wish"`
	// TargetsVersion is the index of the entry that set Targets.
	TargetsVersion uint64 `lockstep:"WishVersion"`
	// Before is the list of the previous target replicas while the partition moves to the nodes in
	// Targets. It is nil once the group has reported that the move is complete.
	Before []env.NodeID
	// Tried lists the nodes that may still have a replica, because they were in Targets earlier during
	// this move or have sent ReportHolder. It leaves out the nodes that are now in Targets or in Before.
	// The list is in ascending order.
	Tried []env.NodeID
	// Settled is the index, in the group's own log, of the configuration that the group reported
	// last. It is 0 before the first report, and after a recovery.
	Settled uint64
	// Dropped is only for a topic that is being deleted. It lists the nodes that have deleted their
	// replica or were removed from the cluster, in ascending order.
	Dropped []env.NodeID
}

// Moving reports whether a move is in progress: the target replicas have changed, but the group has
// not yet reported them as its members.
func (p *Partition) Moving() bool { return p.Before != nil }

// Holders returns the nodes that may have a replica, in ascending order.
func (p *Partition) Holders() []env.NodeID {
	list := slices.Concat(p.Targets, p.Before, p.Tried)
	slices.Sort(list)
	list = slices.Compact(list)
	return slices.DeleteFunc(list, func(n env.NodeID) bool { return slices.Contains(p.Dropped, n) })
}

// Leaving returns the nodes that may have a replica but are no targets, in ascending order.
func (p *Partition) Leaving() []env.NodeID {
	if !p.Moving() {
		return nil
	}
	return slices.DeleteFunc(p.Holders(), func(n env.NodeID) bool { return slices.Contains(p.Targets, n) })
}

// Replicas returns the replicas as clients see them: the targets, and then those that are leaving (KIP-455).
func (p *Partition) Replicas() []env.NodeID { return slices.Concat(p.Targets, p.Leaving()) }

// alive is used if the topic of the partition is being deleted. It reports whether nodes that have
// not deleted their replicas may still serve the partition. This is possible if there are two or
// more such nodes, because they could be a quorum. A single node can be a quorum only if the
// partition has one target replica, or if it is moving and may therefore have a single voter.
func (p *Partition) alive() bool {
	rest := len(p.Holders())
	return rest > 1 || (rest == 1 && (p.Moving() || len(p.Targets) == 1))
}

// fewestReplicas returns the number of replicas of the partition. While the partition moves, it may
// have the old or the new number of replicas, and fewestReplicas returns the smaller one.
func (p *Partition) fewestReplicas() int {
	if p.Moving() {
		return min(len(p.Targets), len(p.Before))
	}
	return len(p.Targets)
}

// withTarget returns a copy of the partition with other target replicas. If `nodes` is equal to the
// current list, it returns p itself. The caller must have checked the nodes with checkMove.
func (p *Partition) withTarget(nodes []env.NodeID, version uint64) *Partition {
	if slices.Equal(p.Targets, nodes) {
		return p
	}
	next := *p
	next.Targets = slices.Clone(nodes)
	next.TargetsVersion = version
	if sameNodes(p.Targets, nodes) {
		return &next
	}
	if !p.Moving() {
		next.Before = p.Targets
	}
	next.Tried = nil
	for _, n := range p.Holders() {
		if !slices.Contains(next.Targets, n) && !slices.Contains(next.Before, n) {
			next.Tried = append(next.Tried, n)
		}
	}
	return &next
}

// sameNodes reports whether the lists a and b have the same nodes in any order. The list a must not
// have duplicates.
func sameNodes(a, b []env.NodeID) bool {
	if len(a) != len(b) {
		return false
	}
	for _, n := range a {
		if !slices.Contains(b, n) {
			return false
		}
	}
	return true
}

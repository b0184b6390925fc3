package engine

import (
	"slices"

	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/wire"
)

// A node that was away cannot tell an old copy of another node's directory from the original. But a directory that was
// copied file by file can tell that itself, because its files are not the ones that it has stored the identity of
// (File.Identity). The copy may be complete, as after a move to another disk. So its replicas only wait until so many
// nodes have accepted the process that one of them has seen whatever a majority has done with the original. If a
// majority works without this node, that takes one round trip.

// origin is what a node knows about the past of its directory.
type origin struct {
	copied    bool // the directory is a copy, and too few nodes have accepted it so far; this is stored
	confirmed bool
	// acceptedBy has the nodes that have compared this process with their marks.
	acceptedBy []env.NodeID
	// oldDisks has the disks of other nodes that the directory knew before this start, until one of them has accepted
	// this process.
	oldDisks []uint64
}

// Confirmed reports whether other nodes have confirmed that this process does not run on an old copy of its directory.
// They are enough to meet every majority, and one of them has a disk that the directory knew before this start, if it
// knew any. Once it is true, it stays so.
func (n *Node) Confirmed() bool { return n.marks.origin.confirmed && !n.outdated }

// noteAcceptance is called for each frame that this node accepts.
func (n *Node) noteAcceptance(f *wire.Frame) {
	o := &n.marks.origin
	if o.confirmed || !n.marks.of(f.From).accepts {
		return
	}
	if !slices.Contains(o.acceptedBy, f.From) {
		o.acceptedBy = append(o.acceptedBy, f.From)
	}
	if slices.Contains(o.oldDisks, f.Disk) {
		o.oldDisks = nil
	}
	if n.acceptedByEnough() {
		o.confirmed = len(o.oldDisks) == 0
		n.adoptCopy()
	}
}

// acceptedByEnough reports whether each majority has another node that has accepted this process. The voters of the
// metadata group are enough, because a node that has moved may know only their addresses.
func (n *Node) acceptedByEnough() bool {
	accepted := n.marks.origin.acceptedBy
	members := n.members()
	nodes := 0
	for _, node := range members.Nodes {
		if n.takesPart(node) {
			nodes++
		}
	}
	voters := 0
	for _, node := range members.Voters {
		if slices.Contains(accepted, node) {
			voters++
		}
	}
	meetsMajorities := func(count, of int) bool { return count+of/2+1 > of }
	return meetsMajorities(len(accepted), nodes) || meetsMajorities(voters, len(members.Voters))
}

// adoptCopyIfAlone ends the wait of a copy if the cluster has no other node, or if none of the replicas has made
// promises to another one, as after TakeOver.
func (n *Node) adoptCopyIfAlone() {
	if !n.marks.origin.copied {
		return
	}
	promises := func(p *partition) bool {
		return p.replica.Fenced() == nil && (!p.serves() || len(p.replica.Membership().Members) > 1)
	}
	alone := len(n.nodes()) == 1 && (n.managed == nil || !promises(n.managed.home))
	if alone || !slices.ContainsFunc(n.replicated, promises) {
		n.adoptCopy()
	}
}

// adoptCopy makes a directory that is a copy the original.
func (n *Node) adoptCopy() {
	if n.marks.origin.copied {
		n.marks.origin.copied = false
		n.storeMarksSoon()
	}
}

// withholds reports whether a message must not reach the replicas, because the directory may be an old copy.
func (n *Node) withholds(m wire.Message) bool {
	if !n.marks.origin.copied {
		return false
	}
	switch m.Control.(type) {
	case *wire.NodeStatus, *wire.Probe, *wire.IncarnationReminder:
		return false
	default:
		return true
	}
}

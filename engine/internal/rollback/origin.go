package rollback

import (
	"slices"

	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/wire"
)

// A node that was away cannot tell a copy of another node's directory from the original. But a directory that was
// copied file by file can tell that itself, because its files are not the ones that it has stored the identity of
// (env.File.Identity). The copy may be complete, as after a move to another disk. So its replicas only wait until so
// many nodes have accepted the process that one of them has seen whatever a majority has done with the original. If a
// majority works without this node, that takes one round trip.

// origin is what a node knows about the past of its directory.
type origin struct {
	copied    bool // the directory is a copy, and too few nodes have accepted it so far; this is stored
	confirmed bool
	// acceptedBy has the nodes that have compared this process with their sightings.
	acceptedBy []env.NodeID
	// oldDisks has the disks of other nodes that the directory knew before this start, until one of them has accepted
	// this process.
	oldDisks []uint64
}

// Quarantined reports whether the directory is a copy that too few nodes have accepted so far.
func (d *Detector) Quarantined() bool { return d.origin.copied }

// EndQuarantine makes a directory that is a copy the original.
func (d *Detector) EndQuarantine() {
	if d.origin.copied {
		d.origin.copied = false
		d.SaveSoon()
	}
}

// Withholds reports whether the quarantine keeps a message from the node. Only messages about nodes get through.
func (d *Detector) Withholds(m wire.Message) bool {
	if !d.origin.copied {
		return false
	}
	switch m.Control.(type) {
	case *wire.NodeStatus, *wire.Probe, *wire.IncarnationReminder:
		return false
	default:
		return true
	}
}

// Confirmed reports whether other nodes have confirmed that this directory was not rolled back. They are enough to
// meet every majority, and one of them has a disk that the directory knew before this start, if it knew any.
func (d *Detector) Confirmed() bool { return d.origin.confirmed && !d.detected }

// noteAcceptance counts the sender of a frame if it has accepted this process.
func (d *Detector) noteAcceptance(f *wire.Frame) {
	o := &d.origin
	if o.confirmed || !d.peer(f.From).accepts {
		return
	}
	if !slices.Contains(o.acceptedBy, f.From) {
		o.acceptedBy = append(o.acceptedBy, f.From)
	}
	if slices.Contains(o.oldDisks, f.Disk) {
		o.oldDisks = nil
	}
	if d.acceptedByEnough() {
		o.confirmed = len(o.oldDisks) == 0
		d.EndQuarantine()
	}
}

// acceptedByEnough reports whether each majority has another node that has accepted this process. The voters of the
// metadata group are enough, because a node that has moved may know only their addresses.
func (d *Detector) acceptedByEnough() bool {
	accepted := d.origin.acceptedBy
	members := d.env.Members()
	nodes := 0
	for _, node := range members.Nodes {
		if d.env.TakesPart(node) {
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

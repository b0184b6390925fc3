package engine

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/internal/peers"
	"github.com/lockstep-log/lockstep/engine/journal"
	"github.com/lockstep-log/lockstep/engine/wire"
)

// A snapshot of a running node's disk has the incarnation of that process, so a start on the snapshot looks
// like an ordinary restart. To tell the two apart, each frame says how far the sender's journal is durable,
// and the receiver remembers this mark (node_marks_store.go). A new process adds the history of its journal to
// its frames until the receiver has accepted it. If the history lacks the mark, the receiver drops the frames
// and answers with the mark. The sender checks it, and ends (node_outdated.go).

// marks has what this node knows about the journals of other nodes.
type marks struct {
	nodes  []*peerMark // sorted by node
	store  markStore
	origin origin
}

// peerMark is the furthest that another node's journal was seen.
type peerMark struct {
	node env.NodeID
	sighting
	hearsay []sighting // later marks that other nodes have passed on, one for each disk (node_marks_hearsay.go)
	// accepts says that the other node needs no history, because it has accepted this process. It is not stored.
	accepts bool
	// awaited is the latest incarnation of the disk whose history this process has had to ask for. An earlier process of
	// this node had accepted it, so older incarnations are outdated even if the history never comes. It is not stored.
	awaited uint64
}

func (ms *marks) of(node env.NodeID) *peerMark {
	i, found := slices.BinarySearchFunc(ms.nodes, node, func(m *peerMark, node env.NodeID) int { return cmp.Compare(m.node, node) })
	if !found {
		ms.nodes = slices.Insert(ms.nodes, i, &peerMark{node: node})
	}
	return ms.nodes[i]
}

func (ms *marks) forget(node env.NodeID) {
	ms.nodes = slices.DeleteFunc(ms.nodes, func(m *peerMark) bool { return m.node == node })
}

// stamp returns the stamp of a frame to another node.
func (n *Node) stamp(to env.NodeID) wire.Stamp {
	own, known := n.journal.Mark(), n.marks.of(to)
	s := wire.Stamp{Present: true, Era: own.Era, Position: own.Position}
	if p, heard := n.peers.Process(to); heard {
		if s.Seen = p.Incarnation; known.mark.Incarnation == p.Incarnation {
			s.SeenPosition = known.mark.Position
		}
	}
	if !known.accepts || own.Position == 0 { // until the first write, only the history shows how far the journal is
		s.History = n.journal.History()
	}
	return s
}

// trusts reports whether the sender of a frame still has everything that this node has seen it write. If not, or
// if the frame does not show it, trusts answers the sender.
func (n *Node) trusts(f *wire.Frame) bool {
	known := n.marks.of(f.From)
	p, heard := n.peers.Process(f.From)
	known.accepts = !f.Stamp.Present || f.Stamp.Seen == n.journal.Incarnation()
	switch {
	case known.awaited != 0 && known.disk == f.Disk && peers.Superseded(f.Incarnation, known.awaited):
		n.remind(f.From, known.disk, known.awaited)
	case !f.Stamp.Present:
		return true
	case heard && p.Disk == f.Disk && p.Incarnation == f.Incarnation:
		return true // an earlier frame had the history
	case n.hasAllMarks(f, known):
		return true
	}
	// Two nodes on snapshots may refuse each other. They must still learn about themselves.
	for _, m := range f.Messages {
		if o, ok := m.Control.(*wire.IncarnationReminder); ok && o.Position != 0 {
			n.remindedOfMark(o)
		}
	}
	return false
}

// hasAllMarks reports whether the history in a frame has what earlier processes of its sender were seen to write. If
// not, it answers the sender.
func (n *Node) hasAllMarks(f *wire.Frame, known *peerMark) bool {
	for s := range known.sightings {
		switch {
		case s.disk != f.Disk, s.mark.Incarnation == f.Incarnation:
		case f.Stamp.History == nil:
			if known.disk == f.Disk {
				known.awaited = f.Incarnation
			}
			n.announce(f.From) // this node has restarted, which the stamp of the answer shows
			return false
		case journal.Lacks(f.Stamp.History, s.mark):
			n.Send(f.From, wire.Message{Control: markReminder(s)})
			return false
		}
	}
	return true
}

// noteMark remembers the mark in a frame that this node has accepted.
func (n *Node) noteMark(f *wire.Frame) {
	known := n.marks.of(f.From)
	mark := journal.Mark{Incarnation: f.Incarnation, Era: f.Stamp.Era, Position: f.Stamp.Position}
	if known.mark.Incarnation == mark.Incarnation && mark.Position <= known.mark.Position {
		return
	}
	if mark.Position == 0 {
		mark = journal.Inherited(f.Stamp.History)
	}
	if mark.Position == 0 || mark == known.mark {
		return
	}
	known.awaited = 0 // the table of peers refuses older incarnations from now on
	known.sighting = sighting{disk: f.Disk, mark: mark}
	outdated := func(s sighting) bool { return s.disk != f.Disk || known.covers(s) }
	known.hearsay = slices.DeleteFunc(known.hearsay, outdated)
	n.storeMarksSoon()
}

// markReminder returns the message that tells a node how far its journal has been.
func markReminder(s sighting) *wire.IncarnationReminder {
	return &wire.IncarnationReminder{
		Disk: s.disk, Incarnation: s.mark.Incarnation, Era: s.mark.Era, Position: s.mark.Position,
	}
}

// remindedOfMark ends the node if its journal lacks the mark in a reminder. The reminder may also answer a late
// frame of an earlier process.
func (n *Node) remindedOfMark(o *wire.IncarnationReminder) {
	seen := journal.Mark{Incarnation: o.Incarnation, Era: o.Era, Position: o.Position}
	if o.Disk == n.journal.Disk() && journal.Lacks(n.journal.History(), seen) {
		n.endAsOldCopy(lacking(seen), true)
	}
}

// wentBack reports whether the sender of a frame has seen this very process further ahead than it is, and ends
// the node if so. That happens if a virtual machine is set back together with its memory.
func (n *Node) wentBack(f *wire.Frame) bool {
	own := n.journal.Mark()
	if f.Stamp.Seen != own.Incarnation || f.Stamp.SeenPosition <= own.Position {
		return false
	}
	own.Position = f.Stamp.SeenPosition
	n.endAsOldCopy(lacking(own), true)
	return true
}

func lacking(seen journal.Mark) string {
	return fmt.Sprintf("another node has seen its journal further ahead (incarnation %x, position %x), as after the restore of a snapshot", seen.Incarnation, seen.Position)
}

package rollback

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/internal/peers"
	"github.com/lockstep-log/lockstep/engine/journal"
	"github.com/lockstep-log/lockstep/engine/wire"
)

// The stamp of each frame says how far the sender's journal is durable, and the receiver remembers this mark. A new
// process adds the history of its journal to its frames until the receiver has accepted it. If the history lacks the
// mark, the receiver drops the frames and answers with the mark. The sender checks it, and ends.

// sighting says how far the journal on a disk was seen.
type sighting struct {
	disk uint64
	mark journal.Mark // its Position is 0 if nothing is known
}

// covers reports whether s is of the same disk as other, and at least as far.
func (s sighting) covers(other sighting) bool {
	return s.disk == other.disk && cmp.Or(
		cmp.Compare(s.mark.Era, other.mark.Era),
		cmp.Compare(s.mark.Incarnation, other.mark.Incarnation),
		cmp.Compare(s.mark.Position, other.mark.Position),
	) >= 0
}

// reminder returns the message that tells a node how far its journal has been.
func (s sighting) reminder() wire.Message {
	return wire.Message{Control: &wire.IncarnationReminder{
		Disk: s.disk, Incarnation: s.mark.Incarnation, Era: s.mark.Era, Position: s.mark.Position,
	}}
}

// stamp returns the stamp of a frame to another node.
func (d *Detector) stamp(to env.NodeID) wire.Stamp {
	own := d.journal.Mark()
	known := d.peer(to)
	s := wire.Stamp{Present: true, Era: own.Era, Position: own.Position}
	if p, heard := d.env.Peers.Process(to); heard {
		s.Seen = p.Incarnation
		if known.seen.mark.Incarnation == p.Incarnation {
			s.SeenPosition = known.seen.mark.Position
		}
	}
	if !known.accepts || own.Position == 0 { // until the first write, only the history shows how far the journal is
		s.History = d.journal.History()
	}
	return s
}

// trusts reports whether the sender of a frame still has everything that this node has seen it write. If not, or if
// the frame does not show it, trusts answers the sender.
func (d *Detector) trusts(f *wire.Frame) bool {
	known := d.peer(f.From)
	p, heard := d.env.Peers.Process(f.From)
	known.accepts = f.Stamp.Seen == d.journal.Incarnation()
	switch {
	case known.awaited != 0 && known.seen.disk == f.Disk && peers.Superseded(f.Incarnation, known.awaited):
		d.Remind(f.From, known.seen.disk, known.awaited)
	case heard && p.Disk == f.Disk && p.Incarnation == f.Incarnation:
		return true // an earlier frame had the history
	case d.provesHistory(f, known):
		return true
	}
	// Two nodes on snapshots may refuse each other. They must still learn about themselves.
	for _, m := range f.Messages {
		if r, ok := m.Control.(*wire.IncarnationReminder); ok && r.Position != 0 {
			d.checkProgress(r)
		}
	}
	return false
}

// provesHistory reports whether the history in a frame has what earlier processes of its sender were seen to write. If
// not, it answers the sender.
func (d *Detector) provesHistory(f *wire.Frame, known *peer) bool {
	for s := range known.sightings {
		switch {
		case s.disk != f.Disk, s.mark.Incarnation == f.Incarnation:
		case f.Stamp.History == nil:
			if known.seen.disk == f.Disk {
				known.awaited = f.Incarnation
			}
			d.env.Announce(f.From) // this node has restarted, which the stamp of the answer shows
			return false
		case journal.Lacks(f.Stamp.History, s.mark):
			d.env.Send(f.From, s.reminder())
			return false
		}
	}
	return true
}

// noteProgress remembers the mark in a frame that was admitted.
func (d *Detector) noteProgress(f *wire.Frame) {
	known := d.peer(f.From)
	mark := journal.Mark{Incarnation: f.Incarnation, Era: f.Stamp.Era, Position: f.Stamp.Position}
	if known.seen.mark.Incarnation == mark.Incarnation && mark.Position <= known.seen.mark.Position {
		return
	}
	if mark.Position == 0 {
		mark = journal.Inherited(f.Stamp.History)
	}
	if mark.Position == 0 || mark == known.seen.mark {
		return
	}
	known.awaited = 0 // the table of peers refuses older incarnations from now on
	known.seen = sighting{disk: f.Disk, mark: mark}
	outdated := func(s sighting) bool { return s.disk != f.Disk || known.seen.covers(s) }
	known.hearsay = slices.DeleteFunc(known.hearsay, outdated)
	d.SaveSoon()
}

// checkProgress detects a rollback if this node's journal lacks the mark in a reminder.
func (d *Detector) checkProgress(r *wire.IncarnationReminder) {
	seen := journal.Mark{Incarnation: r.Incarnation, Era: r.Era, Position: r.Position}
	if r.Disk == d.journal.Disk() && journal.Lacks(d.journal.History(), seen) {
		d.detectLack(seen)
	}
}

// wentBack detects a rollback, and returns true, if the sender of a frame has seen this very process further ahead
// than it is. That happens if a virtual machine is set back together with its memory.
func (d *Detector) wentBack(f *wire.Frame) bool {
	own := d.journal.Mark()
	if f.Stamp.Seen != own.Incarnation || f.Stamp.SeenPosition <= own.Position {
		return false
	}
	own.Position = f.Stamp.SeenPosition
	d.detectLack(own)
	return true
}

func (d *Detector) detectLack(seen journal.Mark) {
	d.detect(fmt.Sprintf("another node has seen its journal further ahead (incarnation %x, position %x), "+
		"as after the restore of a snapshot", seen.Incarnation, seen.Position), true)
}

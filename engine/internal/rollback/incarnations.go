package rollback

import (
	"fmt"
	"math"
	"slices"
	"time"

	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/internal/peers"
	"github.com/lockstep-log/lockstep/engine/wire"
)

// A node that gets a frame of an earlier incarnation answers with the latest one that it knows. If the frame was only
// late, the answer does no harm, because the sender has that incarnation by now.
//
// A node that knows the later incarnation only from the metadata cannot tell a rollback from a new disk, so it cannot
// refuse the frames for good. Instead it puts the incarnation at the beginning of each frame that asks for a vote or
// an acknowledgement. A node that was rolled back then ends before it can answer.

// GivenUp is a higher incarnation than any process can have. If it is registered for a node's disk, every process of
// the node counts as rolled back.
const GivenUp = math.MaxUint64

// suspectFor is how long the frames of a process are ignored if its incarnation is lower than the registered one. In
// this time, a process that was rolled back gets the reminder and ends. One that keeps running has a new disk, whose
// incarnations begin at low numbers again.
const suspectFor = time.Second

// Remind sends a node the latest known incarnation of its disk. The disk is identified by that node's Journal.Disk if
// the incarnation comes from a frame, and by its Journal.Life if it comes from the metadata.
func (d *Detector) Remind(node env.NodeID, disk, incarnation uint64) {
	d.env.Send(node, reminder(disk, incarnation))
}

// CheckIncarnation detects a rollback if others know an incarnation of this node's disk that is later than that of
// this process, or that began from the same state of the directory.
func (d *Detector) CheckIncarnation(disk, incarnation uint64) {
	own := d.journal.Incarnation()
	if (disk == d.journal.Disk() || disk == d.journal.Life()) && peers.Superseded(own, incarnation) {
		proof := fmt.Sprintf("its newest incarnation is %x, but other nodes know incarnation %x", own, incarnation)
		d.detect(proof, incarnation != GivenUp)
	}
}

// suspects reports whether the metadata suggests that the sender of a frame was rolled back, and reminds it if so.
func (d *Detector) suspects(f *wire.Frame, now time.Duration) bool {
	life, registered := d.env.Registered(f.From)
	if p, _ := d.env.Peers.Process(f.From); now-p.Began >= suspectFor && registered != GivenUp {
		return false
	}
	if !peers.Superseded(f.Incarnation, registered) {
		return false
	}
	d.Remind(f.From, life, registered)
	return true
}

// withReminder puts a node's registered incarnation before messages of raft, unless this node has heard from that
// incarnation or a later one.
func (d *Detector) withReminder(to env.NodeID, messages []wire.Message) []wire.Message {
	life, registered := d.env.Registered(to)
	heard, _ := d.env.Peers.Process(to)
	if !peers.Superseded(heard.Incarnation, registered) ||
		!slices.ContainsFunc(messages, func(m wire.Message) bool { return m.Raft != nil }) {
		return messages
	}
	return append([]wire.Message{reminder(life, registered)}, messages...)
}

func reminder(disk, incarnation uint64) wire.Message {
	return wire.Message{Control: &wire.IncarnationReminder{Disk: disk, Incarnation: incarnation}}
}

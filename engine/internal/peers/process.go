package peers

import (
	"slices"
	"time"

	"github.com/lockstep-log/lockstep/engine/env"
)

// Process is the newest known process of a node. A node has a new one after each start.
type Process struct {
	Disk        uint64
	Incarnation uint64        // the newest incarnation of the disk
	Began       time.Duration // when the first frame of this incarnation arrived
	Heard       time.Duration // when the node's last frame arrived
}

type process struct {
	Process
	known   bool     // a frame has arrived
	retired []uint64 // the numbers of earlier disks of the node, the newest last
}

const (
	maxRetired = 4
	// retiredFor is how long the frames of a node's old disk are refused after the last frame of its new one. The time
	// must be short, because a late frame can make the old disk look like the new one.
	retiredFor = 10 * time.Second
)

// Superseded reports whether a process with the incarnation `own` must not run if there was one with the incarnation
// `known` on the same disk.
func Superseded(own, known uint64) bool { return own < known || env.Forked(own, known) }

// Frame notes the arrival of a frame. ok is false if the frame comes from an earlier process of the sender, or from a
// second process on a copy of the sender's disk. restarted is true if the frame is the first one of a process.
func (t *Table) Frame(from env.NodeID, disk, incarnation uint64, now time.Duration) (restarted, ok bool) {
	p := t.edit(from)
	restarted, ok = p.process.admit(disk, incarnation, now)
	if restarted {
		p.fullUntil = 0
		p.link.probe.void = p.link.probe.sent
		p.commands = nil // a new process counts its commands anew
		p.announcement.outdate()
		t.setLeaving(from, false)
	}
	return restarted, ok
}

func (p *process) admit(disk, incarnation uint64, now time.Duration) (restarted, ok bool) {
	switch {
	case !p.known:
		p.known = true
		p.Disk = disk
	case p.Disk == disk && Superseded(incarnation, p.Incarnation):
		return false, false
	case p.Disk != disk && slices.Contains(p.retired, disk) && now-p.Heard < retiredFor:
		return false, false
	case p.Disk != disk:
		// The sender has a new disk, whose incarnations are counted from the beginning.
		p.retired = append(slices.DeleteFunc(p.retired, func(d uint64) bool { return d == disk }), p.Disk)
		p.retired = p.retired[max(0, len(p.retired)-maxRetired):]
		p.Disk = disk
		p.Incarnation = 0
	}
	if restarted = incarnation != p.Incarnation; restarted {
		p.Began = now
	}
	p.Incarnation = incarnation
	p.Heard = now
	return restarted, true
}

// Process returns the newest process of a node. If no frame of the node has arrived, it returns zeros and false.
func (t *Table) Process(node env.NodeID) (_ Process, known bool) {
	p := &t.of(node).process
	return p.Process, p.known
}

// WasHeard reports whether a frame of a node has ever arrived.
func (t *Table) WasHeard(node env.NodeID) bool { return t.of(node).process.known }

// HeardAt returns when the last frame of a node arrived, or 0.
func (t *Table) HeardAt(node env.NodeID) time.Duration { return t.of(node).process.Heard }

// HeardWithin reports whether the last frame of a node is younger than d, whatever has happened to its connection.
func (t *Table) HeardWithin(node env.NodeID, d, now time.Duration) bool {
	p := &t.of(node).process
	return p.known && now-p.Heard < d
}

// ConnectedAndHeardWithin is like HeardWithin, but false as soon as the connection closes. It holds for this node
// itself.
func (t *Table) ConnectedAndHeardWithin(node env.NodeID, d, now time.Duration) bool {
	return node == t.cfg.Self || (t.HeardWithin(node, d, now) && !t.IsDisconnected(node))
}

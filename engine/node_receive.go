package engine

import (
	"bytes"
	"errors"
	"slices"
	"time"

	"go.etcd.io/raft/v3/raftpb"

	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/replica"
	"github.com/lockstep-log/lockstep/engine/wire"
	"github.com/lockstep-log/lockstep/internal/drops"
)

// peers has the newest known process of every other node. A node has a new process after each
// start. The disk and the incarnation in a frame identify the process that has sent it.
type peers map[env.NodeID]*peer

type peer struct {
	disk        uint64
	incarnation uint64        // the newest incarnation of the disk
	began       time.Duration // when the first frame of this incarnation arrived
	heard       time.Duration // when the node's last frame arrived
	retired     []uint64      // the numbers of earlier disks of the node, the newest last
}

const (
	maxRetired = 4
	// retiredFor is used when another node has a new disk. This node then refuses the frames of the
	// old disk, until no frame of the new disk has arrived for the time retiredFor. This time must
	// be short, because a late frame can make this node take the old disk for the new one. This
	// node then refuses the frames of the disk that is really in use, until the time is over.
	retiredFor = 10 * time.Second
)

// admit decides whether the node accepts a frame. ok is false if the frame comes from an earlier
// process of the sender, or from a second process on a copy of the sender's disk. fresh is true if
// the frame is the first one of a new process.
func (ps peers) admit(f *wire.Frame, now time.Duration) (fresh, ok bool) {
	p := ps[f.From]
	switch {
	case p == nil:
		p = &peer{disk: f.Disk}
		ps[f.From] = p
	case p.disk == f.Disk && superseded(f.Incarnation, p.incarnation):
		return false, false
	case p.disk != f.Disk && slices.Contains(p.retired, f.Disk) && now-p.heard < retiredFor:
		return false, false
	case p.disk != f.Disk:
		// The sender has a new disk, whose incarnations are counted from the beginning. Late frames
		// from the old disk will be refused.
		p.retired = append(slices.DeleteFunc(p.retired, func(d uint64) bool { return d == f.Disk }), p.disk)
		p.retired = p.retired[max(0, len(p.retired)-maxRetired):]
		p.disk, p.incarnation = f.Disk, 0
	}
	if fresh = f.Incarnation != p.incarnation; fresh {
		p.began = now
	}
	p.incarnation, p.heard = f.Incarnation, now
	return fresh, true
}

// Receive implements env.Receiver. It drops frames that are damaged, that belong to another cluster
// or node, or that come from an earlier process of their sender or from a snapshot of its disk. If a
// message is for a group that has no replica on this node, Receive does not create one.
func (n *Node) Receive(from env.NodeID, _ env.Lane, b []byte) {
	frame, ok := n.decode(from, b)
	if !ok {
		return
	}
	if n.wentBack(&frame) || !n.trusts(&frame) {
		n.drop(drops.FrameOutdated, from)
		return
	}
	now := n.env.Clock.Monotonic()
	fresh, ok := n.peers.admit(&frame, now)
	if !ok {
		n.drop(drops.FrameOutdated, from)
		if p := n.peers[from]; p.disk == frame.Disk {
			n.remind(from, p.disk, p.incarnation)
		}
		return
	}
	n.noteMark(&frame)
	if fresh {
		delete(n.space.full, from)
		delete(n.received, from) // a new process counts its requests anew
		n.announced.restarted(from)
		n.learnLeaving(from, nil)
		n.giveUpRequests(func(p passed) bool { return p.to == from })
		n.announce(from)
		if n.managed != nil {
			// The restarted node does not know any leaders, so it gets a full report at the next tick.
			// The value 1 is a time in the past. 0 would mean that no time is set (see due).
			n.managed.nextFullReport = 1
		}
		for _, p := range n.replicated {
			p.replica.PeerRestarted(from)
		}
	}
	if n.suspects(&frame, now) {
		n.drop(drops.FrameOutdated, from)
		return
	}
	for _, m := range frame.Messages {
		p := n.byGroup[m.Group]
		switch {
		case m.Own != nil:
			n.receiveControl(&frame, p, m)
		case p != nil:
			detach(m.Raft.GetEntries(), len(b))
			p.noteArrears(from, m.Raft, now)
			p.askNewLeader(m.Raft)
			p.replica.Step(from, frame.Disk, m)
		default:
			n.drop(drops.MessageNoReplica, from)
		}
	}
}

// decode returns the frame in b, and whether it is intact and meant for this node.
func (n *Node) decode(from env.NodeID, b []byte) (wire.Frame, bool) {
	if !n.Ready() {
		n.drop(drops.FrameEarly, from)
		return wire.Frame{}, false
	}
	frame, err := wire.DecodeSums(b, &n.sums)
	switch {
	case errors.Is(err, wire.ErrChecksum), errors.Is(err, wire.ErrTruncated):
		n.drop(drops.FrameDamaged, from)
	case err != nil:
		n.drop(drops.FrameMalformed, from)
	case frame.Cluster != n.cfg.Cluster || frame.To != n.cfg.Node || frame.From != from:
		n.drop(drops.FrameForeign, from)
	default:
		return frame, true
	}
	return wire.Frame{}, false
}

func (n *Node) drop(why drops.Reason, peer env.NodeID) { n.dropped.Add(why, uint64(peer)) }

// Dropped counts the frames and messages that the node has dropped since its start, by reason.
func (n *Node) Dropped() drops.Counts { return n.dropped }

// receiveStatus handles a report in which a node announces itself.
func (n *Node) receiveStatus(from env.NodeID, o *wire.Control) {
	now := n.env.Clock.Monotonic()
	n.space.heard(from, o.Code == wire.Full, now)
	first := n.announced.of(from) == nil
	if n.isMember(from) {
		changed, err := n.announced.receive(from, o.Data, now)
		if err != nil {
			n.drop(drops.MessageMalformed, from)
		}
		if changed {
			n.compareSettings()
		}
	}
	if first && n.announced.of(from) != nil {
		for _, p := range n.replicated {
			p.replica.PeerAnnounced(from)
			p.peerReturned(from) // its connection may have opened before it served
		}
	}
	n.compareAddresses()
	n.learnOffline(from)
	n.learnLinks(from, now)
	n.learnLeaving(from, n.serviceInStatus(from, o.Data))
	if n.service.state == ServiceLearning {
		n.reviewService()
	}
	n.wallTime.fresh = false
	if o.Code == wire.Full {
		for _, p := range n.replicated {
			p.tellStart(from)
		}
	}
}

// receiveControl handles a message of the engine itself, as opposed to a message of raft. p is nil if
// this node does not host the group.
func (n *Node) receiveControl(f *wire.Frame, p *partition, m wire.Message) {
	o := m.Own
	switch o.Kind {
	case wire.ControlFetch, wire.ControlChunk:
		n.ship.Receive(f.From, m)
		return
	case wire.ControlNodeStatus:
		n.receiveStatus(f.From, o)
		return
	case wire.ControlHeartbeats, wire.ControlHeard:
		replica.ReceiveHeartbeats(n, n.replicaOf, f, o, n.env.Clock.Monotonic())
		return
	case wire.ControlBeat:
		if n.idle != nil {
			n.idle.Receive(f.From, f.Disk, f.Incarnation, o)
		}
		return
	case wire.ControlCommand, wire.ControlAnswer, wire.ControlLeads:
		switch {
		case o.IsIncarnationReminder() && o.Index != 0:
			n.remindedOfMark(o)
		case o.IsIncarnationReminder():
			n.reminded(o.Disk, o.Incarnation)
		case o.ID != 0 && (n.managed == nil || m.Group != metadataGroup): // static clusters have no metadata group
			if o.Kind == wire.ControlCommand {
				n.receiveRequest(f.From, m.Group, o)
			} else {
				n.receiveAnswer(f.From, m.Group, o)
			}
		case o.Kind == wire.ControlCommand && m.Group != metadataGroup:
			if p != nil {
				p.handToPreferred()
			}
		case n.managed != nil:
			n.managed.receive(f.From, o)
		}
		return
	default:
	}
	if p == nil {
		n.drop(drops.MessageNoReplica, f.From)
		return
	}
	switch o.Kind {
	case wire.ControlLost:
		if o.Disk == f.Disk && o.Incarnation == f.Incarnation {
			p.lost(f.From, o)
		}
	case wire.ControlGrant:
		p.granted(o)
	case wire.ControlCompare:
		p.replica.Compare(f.From, o)
	case wire.ControlStart:
		p.trimAhead(o.Offset)
	default:
		if o.Kind == wire.ControlSnapStatus && o.Code == wire.Full {
			p.tellStart(f.From)
		}
		p.replica.Own(f.From, o)
		if o.Kind == wire.ControlLeaving && n.managed != nil && p == n.managed.home && !p.replica.Leading() {
			// The sender asks whether its replica was removed. If the sender knows of the removal
			// already, it asks whether the replica may stop. Only the leader can answer these
			// questions. The sender may be unable to find the leader, so this node sends it the
			// addresses of the voters.
			n.managed.sendVoters(f.From)
		}
	}
}

// detach copies the data of entries if the data is a small part of the frame. Entries stay in
// memory for a long time, and without the copy they would keep the whole frame in memory.
func detach(entries []*raftpb.Entry, frame int) {
	size := 0
	for _, e := range entries {
		size += len(e.Data)
	}
	if size == 0 || size > frame/4 {
		return
	}
	data := make([][]byte, len(entries))
	for i, e := range entries {
		data[i] = e.Data
	}
	block := bytes.Join(data, nil) // unlike make and copy, Join does not write zeros first
	for _, e := range entries {
		n := len(e.Data)
		e.Data, block = block[:n:n], block[n:]
	}
}

// PeerUp implements env.Receiver. It informs all replicas, because a group that had no quorum
// without the peer may have one now.
func (n *Node) PeerUp(peer env.NodeID) {
	if !n.Ready() {
		return
	}
	n.marks.of(peer).accepts = false // it may have restarted
	n.announce(peer)
	n.passedOn.connected(peer, true)
	if n.managed != nil {
		n.managed.guide(peer)
	}
	for _, p := range n.replicated {
		p.replica.PeerUp(peer)
		p.peerReturned(peer)
	}
}

// forget removes what is stored about a node that left the cluster.
func (n *Node) forget(node env.NodeID) {
	n.marks.forget(node)
	n.learnLeaving(node, nil)
	delete(n.links.byNode, node)
	if n.idle != nil {
		n.idle.Forget(node)
	}
}

// PeerDown implements env.Receiver.
func (n *Node) PeerDown(peer env.NodeID) {
	if !n.Ready() {
		return
	}
	n.ship.PeerDown(peer)
	n.passedOn.connected(peer, false)
	n.giveUpRequests(func(p passed) bool { return p.to == peer })
	if n.idle != nil {
		// This call wakes the quiescent replicas. It must come before Replica.PeerDown, which
		// expects replicas that are awake.
		n.idle.PeerDown(peer)
	}
	for _, p := range n.replicated {
		p.replica.PeerDown(peer)
	}
}

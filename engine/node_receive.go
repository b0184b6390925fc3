package engine

import (
	"bytes"
	"errors"

	"go.etcd.io/raft/v3/raftpb"

	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/replica"
	"github.com/lockstep-log/lockstep/engine/wire"
	"github.com/lockstep-log/lockstep/internal/drops"
)

// Receive implements env.Receiver. It drops frames that are damaged, that belong to another cluster
// or node, or that come from an earlier process of their sender or from a snapshot of its disk. If a
// message is for a group that has no replica on this node, Receive does not create one.
func (n *Node) Receive(from env.NodeID, lane env.Lane, b []byte) {
	frame, ok := n.decode(from, b)
	if !ok {
		return
	}
	if n.wentBack(&frame) || !n.trusts(&frame) {
		n.drop(drops.FrameOutdated, from)
		return
	}
	now := n.env.Clock.Monotonic()
	restarted, ok := n.peers.Frame(from, frame.Disk, frame.Incarnation, now)
	if !ok {
		n.drop(drops.FrameOutdated, from)
		if p, _ := n.peers.Process(from); p.Disk == frame.Disk {
			n.remind(from, p.Disk, p.Incarnation)
		}
		return
	}
	n.noteMark(&frame)
	if lane == env.Append {
		n.peers.CountReceived(from, len(b))
	}
	if restarted {
		n.peerRestarted(from)
	}
	if n.suspects(&frame, now) {
		n.drop(drops.FrameOutdated, from)
		return
	}
	n.noteAcceptance(&frame)
	for _, m := range frame.Messages {
		p := n.byGroup[m.Group]
		switch {
		case n.withholds(m):
			n.drop(drops.FrameEarly, from)
		case m.Own != nil:
			n.receiveControl(&frame, p, m)
		case p != nil:
			detach(m.Raft.GetEntries(), len(b))
			p.noteArrears(from, m.Raft, now)
			p.askNewLeader(m.Raft)
			if p.phase == phaseRepairing {
				p.noteSign(m.Raft)
			}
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
	case wire.ControlProbe:
		n.receiveProbe(f.From, o)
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
		n.receiveCommand(f.From, p, m)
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

// receiveCommand handles a command for the node, or an answer to one. p is nil if this node does not host the group.
func (n *Node) receiveCommand(from env.NodeID, p *partition, m wire.Message) {
	o := m.Own
	switch {
	case o.IsIncarnationReminder() && o.Index != 0:
		n.remindedOfMark(o)
	case o.IsIncarnationReminder():
		n.reminded(o.Disk, o.Incarnation)
	case o.ID != 0 && (n.managed == nil || m.Group != metadataGroup): // static clusters have no metadata group
		if o.Kind == wire.ControlCommand {
			n.receiveRequest(from, m.Group, o)
		} else {
			n.receiveAnswer(from, m.Group, o)
		}
	case o.Kind == wire.ControlCommand && m.Group != metadataGroup:
		if p != nil {
			p.handToPreferred()
		}
	case n.managed != nil:
		n.managed.receive(from, o)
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

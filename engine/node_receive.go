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
	now := n.env.Clock.Monotonic()
	restarted, ok := n.rollback.Admit(&frame, now)
	if !ok {
		n.drop(drops.FrameOutdated, from)
		return
	}
	if lane == env.Append {
		n.peers.CountReceived(from, len(b))
	}
	if restarted {
		n.peerRestarted(from)
	}
	if !n.rollback.Accept(&frame, now) {
		n.drop(drops.FrameOutdated, from)
		return
	}
	for _, m := range frame.Messages {
		p := n.byGroup[m.Group]
		switch {
		case n.rollback.Withholds(m):
			n.drop(drops.FrameEarly, from)
		case m.Control != nil:
			n.receiveControl(&frame, p, m)
		case p != nil:
			detach(m.Raft.GetEntries(), len(b))
			p.noteApplyLag(from, m.Raft, now)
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
	forController := n.managed != nil && m.Group == metadataGroup // static clusters have no metadata group
	switch o := m.Control.(type) {
	case *wire.Fetch, *wire.DamageReport, *wire.Chunk:
		n.ship.Receive(f.From, m)
	case *wire.NodeStatus:
		n.receiveStatus(f.From, o)
	case *wire.Probe:
		n.receiveProbe(f.From, o)
	case *wire.Heartbeats:
		replica.ReceiveHeartbeats(n, n.replicaOf, f, o, n.env.Clock.Monotonic())
	case *wire.Heard:
		replica.ReceiveHeard(n.replicaOf, f, o, n.env.Clock.Monotonic())
	case *wire.Beat:
		if n.idle != nil {
			n.idle.Receive(f.From, f.Disk, f.Incarnation, o)
		}
	case *wire.IncarnationReminder:
		n.rollback.Receive(o)
	case *wire.Request:
		switch {
		case forController:
			n.managed.receiveQuestion(f.From, o)
		case o.ID != 0:
			n.forwarder.receiveRequest(f.From, m.Group, o)
		case p != nil && m.Group != metadataGroup:
			p.handToPreferred()
		}
	case *wire.Answer:
		if forController {
			n.managed.settleQuestion(o.ID, o)
		} else {
			n.forwarder.receiveAnswer(f.From, m.Group, o)
		}
	case *wire.NodeHint:
		if n.managed != nil {
			n.managed.receiveVoter(f.From, o.Registration)
		}
	case *wire.Leads:
		if n.managed != nil {
			n.managed.receiveLeaders(f.From, o.Groups)
		}
	default:
		if p == nil {
			n.drop(drops.MessageNoReplica, f.From)
			return
		}
		p.receiveControl(f, o)
	}
}

// receiveControl handles a control message for this node's replica of a group.
func (p *partition) receiveControl(f *wire.Frame, c wire.Control) {
	switch o := c.(type) {
	case *wire.Lost:
		if o.Disk == f.Disk && o.Incarnation == f.Incarnation {
			p.lost(f.From, o)
		}
	case *wire.Grant:
		p.granted(o)
	case *wire.DigestRequest, *wire.DigestAnswer, *wire.Diverged, *wire.UnknownComparison:
		p.replica.Compare(f.From, o)
	case *wire.LogStart:
		p.trimAhead(o.Offset)
	case *wire.SnapshotStatus:
		if o.Code == wire.Full {
			p.tellStart(f.From)
		}
		p.replica.ReceiveControl(f.From, o)
	case *wire.Leaving:
		p.replica.ReceiveControl(f.From, o)
		if m := p.node.managed; m != nil && p == m.metadata && !p.replica.Leading() {
			// The sender asks whether its replica was removed. If the sender knows of the removal
			// already, it asks whether the replica may stop. Only the leader can answer these
			// questions. The sender may be unable to find the leader, so this node sends it the
			// addresses of the voters.
			m.sendVoters(f.From)
		}
	default:
		p.replica.ReceiveControl(f.From, o)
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

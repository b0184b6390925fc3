package engine

import (
	"cmp"
	"slices"

	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/wire"
	"github.com/lockstep-log/lockstep/internal/drops"
)

// outbox collects the messages that the node sends in one turn of its event loop. They are grouped by
// node and by lane (env.Lane).
type outbox struct {
	peers []*peerOutbox // sorted by node
	any   bool
}

type peerOutbox struct {
	node  env.NodeID
	lanes [env.Lanes][]wire.Message
	bytes int // approximate size of all messages
}

// makeRoom reports whether a message of the given size may be added to the outbox. Urgent messages
// may always be added, and so may any message if the outbox is empty. To make room for an append,
// makeRoom drops chunks of files, the newest first. The receiver requests these chunks again. If
// there is still no room, the append itself is dropped, and raft sends it again.
func (p *peerOutbox) makeRoom(lane env.Lane, size, limit int, dropped *drops.Counts) bool {
	if lane == env.Append {
		bulk := p.lanes[env.Bulk]
		for len(bulk) > 0 && p.bytes+size > limit {
			dropped.Add(drops.MessageQueueFull, uint64(p.node))
			last := len(bulk) - 1
			p.bytes -= wire.SizeHint(bulk[last])
			bulk[last] = wire.Message{}
			bulk = bulk[:last]
		}
		p.lanes[env.Bulk] = bulk
	}
	if lane != env.Urgent && p.bytes > 0 && p.bytes+size > limit {
		return false
	}
	p.bytes += size
	return true
}

func (o *outbox) peer(node env.NodeID) *peerOutbox {
	i, found := slices.BinarySearchFunc(o.peers, node, func(p *peerOutbox, node env.NodeID) int { return cmp.Compare(p.node, node) })
	if !found {
		o.peers = slices.Insert(o.peers, i, &peerOutbox{node: node})
	}
	return o.peers[i]
}

// Send implements replica.Host.
func (n *Node) Send(to env.NodeID, m wire.Message) {
	p, lane := n.outbox.peer(to), wire.LaneOf(m)
	// A probe that a small outbox dropped would make a good link look slow. Few are sent, so they need no limit.
	_, probe := m.Control.(*wire.Probe)
	if !probe && !p.makeRoom(lane, wire.SizeHint(m), n.cfg.OutboxBytes, &n.dropped) {
		n.drop(drops.MessageQueueFull, to)
		return
	}
	p.lanes[lane] = append(p.lanes[lane], m)
	n.outbox.any = true
	n.postTurn()
}

func (o *outbox) flush(n *Node) {
	if !o.any {
		return
	}
	o.any = false
	for _, p := range o.peers {
		p.bytes = 0
		for lane, messages := range p.lanes {
			if len(messages) > 0 {
				n.sendFrames(p.node, env.Lane(lane), messages)
				clear(messages)
				p.lanes[lane] = messages[:0]
			}
		}
	}
}

// aloneBytes is the size from which a message shares no frame, so that the receiver can keep its entries without
// copying them (see detach).
const aloneBytes = 64 << 10

// sendFrames packs the messages of many groups into as few frames as possible.
func (n *Node) sendFrames(to env.NodeID, lane env.Lane, messages []wire.Message) {
	for len(messages) > 0 {
		count, size := 0, 0
		for count < len(messages) && size < n.cfg.FrameBytes {
			next := wire.SizeHint(messages[count])
			if count > 0 && next >= min(n.cfg.FrameBytes, aloneBytes) {
				// A large message gets a frame of its own. If the receiver refuses the frame, no
				// other message is lost.
				break
			}
			size += next
			count++
			if next >= aloneBytes {
				break
			}
		}
		frame := wire.Frame{
			Cluster: n.cfg.Cluster, From: n.cfg.Node, To: to,
			Incarnation: n.journal.Incarnation(), Disk: n.journal.Disk(), Messages: messages[:count],
		}
		n.rollback.Prepare(&frame)
		if lane == env.Append {
			n.peers.CountSent(to, size, n.env.Clock.Monotonic())
		}
		n.env.Network.Send(to, lane, wire.Pieces(&frame, &n.sums)...)
		messages = messages[count:]
	}
}

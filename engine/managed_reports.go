package engine

import (
	"errors"

	"github.com/lockstep-log/lockstep/engine/metadata"
	"github.com/lockstep-log/lockstep/engine/wire"
)

// This file has the commands in which a node reports to the controller, without waiting for an answer.

// submit sends a command of this node to the controller. The command may get lost, so the caller
// must check whether it has taken effect, and submit it again if not.
func (m *managed) submit(c metadata.Command) {
	if m.metadata.replica.Leading() {
		m.accept(c)
		return
	}
	if leader := m.metadata.replica.Leader(); leader != 0 && leader != m.n.cfg.Node {
		request := &wire.Request{Data: metadata.AppendCommand(nil, c)}
		m.n.Send(leader, wire.Message{Group: metadataGroup, Control: request})
	}
}

// accept handles a command that a node has submitted. It proposes the command, unless the command
// would change nothing.
func (m *managed) accept(c metadata.Command) {
	s := m.current()
	next, _, err := s.Do(s.Version()+1, c)
	if refused, ok := errors.AsType[*metadata.Error](err); ok && refused.Code == metadata.StaleBrokerEpoch {
		if r, ok := c.(metadata.RegisterNode); ok {
			known, _ := s.Node(r.Node)
			m.n.rollback.Remind(r.Node, known.Disk, known.Incarnation)
		}
	}
	if err != nil || next == s {
		return
	}
	m.n.administer(c, 0, func(AdminResponse) {})
}

// register sends this node's address and incarnation to the controller until the metadata contains
// them. The first nodes of a cluster enter the metadata in this way. An operator adds every other
// node to the metadata before the node joins. So if this node is not one of the first, but is
// missing in its copy of the metadata, the copy is out of date. In this case, register waits for a
// newer copy.
func (m *managed) register() {
	n := m.n
	me := metadata.RegisterNode{Node: n.cfg.Node, Disk: n.journal.Life(), Incarnation: n.journal.Incarnation()}
	for _, one := range n.cfg.Topology.Nodes {
		if one.ID == n.cfg.Node {
			me.Address, me.Rack = one.Address, one.Rack
		}
	}
	known, announced := m.state.Node(n.cfg.Node)
	first := metadataSpec(&n.cfg.Topology).on(n.cfg.Node) != 0
	now := metadata.RegisterNode{Node: known.ID, Address: known.Address, Rack: known.Rack, Disk: known.Disk, Incarnation: known.Incarnation}
	n.rollback.CheckIncarnation(known.Disk, known.Incarnation)
	if !announced && !first || now == me || known.State == metadata.Gone || !m.metadata.serves() {
		return
	}
	if m.metadata.replica.Leader() == 0 && announced && known.Address != me.Address {
		m.announceMove(me)
		return
	}
	m.submit(me)
}

// announceMove sends this node's new address to all other nodes. Only the controller uses the
// message. But this node may not know which node is the controller, because the other nodes still
// send their messages to this node's old address.
func (m *managed) announceMove(me metadata.RegisterNode) {
	for _, one := range m.nodes {
		if one.ID != me.Node {
			request := &wire.Request{Data: metadata.AppendCommand(nil, me)}
			m.n.Send(one.ID, wire.Message{Group: metadataGroup, Control: request})
		}
	}
}

package engine

import (
	"slices"
	"time"

	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/internal/peers"
	"github.com/lockstep-log/lockstep/engine/wire"
)

// This file sends the messages with which a node finds out whether its links are slow. Package peers decides when that
// happens, and judges the results.

const (
	// heldUpAfter is how long entries may wait for their followers before the leader probes its links.
	heldUpAfter = time.Second
	// lookForHeldUpEvery is how often a node looks for such entries.
	lookForHeldUpEvery = peers.FrequentEvery / 2

	// leastProbeBytes and mostProbeBytes limit a probe, which is otherwise as large as the largest batch that every
	// node accepts.
	leastProbeBytes = 16 << 10
	mostProbeBytes  = 64 << 10
)

var probePadding [mostProbeBytes]byte

func (n *Node) probeBytes() int {
	return min(max(n.settings.leastBatch, leastProbeBytes), mostProbeBytes)
}

// probeLinks is called at each tick.
func (n *Node) probeLinks(now time.Duration) {
	if !n.leaderTransfers.probes.Passed(now, lookForHeldUpEvery) {
		return
	}
	heldUp := slices.ContainsFunc(n.ticking, func(p *partition) bool { return p.replica.HeldUp(heldUpAfter) })
	id, probes := n.peers.DueProbes(heldUp, n.probeBytes(), n.members(), now)
	for _, one := range probes {
		if one.From == n.cfg.Node {
			n.sendPadding(one.To, id, n.cfg.Node)
		} else {
			n.Send(one.From, wire.Message{Control: &wire.Probe{Step: wire.ProbeAsk, ID: id, Node: one.To}})
		}
	}
}

func (n *Node) sendPadding(to env.NodeID, id uint64, reportTo env.NodeID) {
	o := &wire.Probe{Step: wire.ProbePadding, ID: id, Node: reportTo, Padding: probePadding[:n.probeBytes()]}
	n.Send(to, wire.Message{Control: o})
}

// receiveProbe takes the next step of a probe.
func (n *Node) receiveProbe(from env.NodeID, o *wire.Probe) {
	step := o.Step
	node := o.Node
	switch {
	case step == wire.ProbeAsk && n.peers.HasAnnounced(node):
		n.sendPadding(node, o.ID, from)
	case step == wire.ProbePadding && n.peers.HasAnnounced(node):
		n.Send(node, wire.Message{Control: &wire.Probe{Step: wire.ProbeArrived, ID: o.ID, Node: from}})
		if node == from {
			n.Send(node, wire.Message{Control: &wire.Probe{Step: wire.ProbeEcho, ID: o.ID, Node: from}})
		}
	case step == wire.ProbeArrived, step == wire.ProbeEcho:
		n.peers.ProbeArrived(o.ID, peers.Probe{From: node, To: from}, step == wire.ProbeEcho, n.env.Clock.Monotonic())
	}
}

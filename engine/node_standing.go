package engine

import (
	"math"
	"slices"
	"time"

	"github.com/lockstep-log/lockstep/engine/announce"
	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/internal/peers"
	"github.com/lockstep-log/lockstep/engine/internal/periodic"
	"github.com/lockstep-log/lockstep/engine/readiness"
)

// Raft lets any replica with a complete log win an election, but a leader is of no use to clients that cannot find it,
// nor to a follower that it cannot reach. So a leader hands over to an in-sync replica whose node has a better
// standing, and never of its own accord to one with a worse standing. Leadership thus moves in one direction only while
// the faults stay the same.

// standing says how well a node is placed to lead. Lower values are better, and those between the constants count the
// node's broken links.
type standing uint64

const (
	standingGood       standing = 0
	standingUnfindable standing = math.MaxUint32
	standingStops      standing = standingUnfindable + 1
)

// findableWithin is how long a leader that clients cannot find keeps its partitions, although they can find another node.
// Nodes that start together open their ports within this time, and the first of them should not get all partitions.
const findableWithin = 2 * peers.FrequentEvery

// redialedWithin is how long clients may need to connect to a port that has refused them for a while. librdkafka pauses for
// up to 10 s between attempts (reconnect.backoff.max.ms), even if it learns meanwhile that the node leads its partition.
const redialedWithin = 11 * time.Second

// handing is the state of yieldLeadership.
type handing struct {
	worseSince time.Duration // since when another node has a better standing; 0 if none has
	next       time.Duration
	probes     periodic.Due // when probeLinks next looks at the partitions
}

// standingOf returns the standing of a node for a partition of a topic, or else for the metadata group. Clients need not
// find the controller, because each node passes their requests on.
func (n *Node) standingOf(node env.NodeID, forClients bool) standing {
	s := n.peers.Service(node)
	if node == n.cfg.Node {
		s = &n.announcing.told
	}
	switch {
	case s.Has(announce.Stopping), node != n.cfg.Node && n.isGone(node):
		return standingStops
	case s.Has(announce.CutOff), node != n.cfg.Node && n.peers.Note(node) == nil:
		return standingUnfindable
	case forClients && (s.Has(announce.PortClosed|announce.Hidden) || n.peers.IsHidden(node, n.env.Clock.Monotonic())):
		return standingUnfindable
	case s == nil:
		return standingGood
	}
	return min(standing(s.BrokenLinks), standingUnfindable)
}

func (p *partition) standingOf(node env.NodeID) standing {
	return p.node.standingOf(node, !p.isMetadata())
}

func (p *partition) isMetadata() bool { return p.node.managed != nil && p == p.node.managed.home }

// shuns is replica.Config.Shuns.
func (p *partition) shuns(node env.NodeID) bool { return p.standingOf(node) >= standingUnfindable }

// servesAsWell reports whether clients would lose nothing if another node led the partition instead of this one.
func (p *partition) servesAsWell(node env.NodeID) bool {
	return p.standingOf(node) <= p.standingOf(p.node.cfg.Node)
}

// transferAway hands over the leadership of a partition that this node cannot keep. It chooses among the nodes with the
// best standing, except for those that stop, and those for which avoid returns true. Nodes that have only just returned
// come last. It never hides a leader that clients can find.
func (p *partition) transferAway(avoid func(env.NodeID) bool) {
	best := p.bestSuccessor(avoid)
	if best == standingStops || (best == standingUnfindable && p.standingOf(p.node.cfg.Node) < standingUnfindable) {
		return
	}
	worse := func(node env.NodeID) bool { return avoid(node) || p.standingOf(node) > best }
	worseOrNew := func(node env.NodeID) bool {
		return worse(node) || p.node.peers.Service(node).Has(announce.Returning)
	}
	if p.bestSuccessor(worseOrNew) == best {
		p.replica.TransferAway(worseOrNew)
	} else {
		p.replica.TransferAway(worse)
	}
}

// bestSuccessor returns the best standing among the nodes that can take over the partition, or standingStops if none can.
func (p *partition) bestSuccessor(avoid func(env.NodeID) bool) standing {
	best := standingStops
	for node := range p.replica.Successors() {
		if !avoid(node) {
			best = min(best, p.standingOf(node))
		}
	}
	return best
}

// yieldLeadership hands over each partition that a node with a better standing can lead. It is called at each tick.
func (n *Node) yieldLeadership(now time.Duration) {
	h := &n.handing
	if n.readiness.State() >= readiness.Removed || !n.othersStandBetter(now) {
		h.worseSince = 0
		return
	}
	if h.worseSince == 0 {
		h.worseSince = now
	}
	if now < h.next || (n.peers.BadLinks(now) == 0 && now-h.worseSince < findableWithin) {
		return
	}
	h.next = now + peers.FrequentEvery/2
	left := max(n.cfg.LeadersAtOnce, 1)
	for _, p := range n.replicated {
		if now < p.leadership.transferUntil || p.leader() != n.cfg.Node {
			continue
		}
		own := p.standingOf(n.cfg.Node)
		unfit := func(node env.NodeID) bool { return !p.isWorthATransfer(node, own >= standingUnfindable) }
		stuck := p.hasSlowLink() && p.replica.HeldUp(heldUpAfter) // it may never have committed an entry of its term
		// Clients can use a leader with a broken link, so its partitions move at a pace that they do not notice.
		urgent := own >= standingUnfindable
		if p.leads() && ((left > 0 && !urgent) || (urgent && !stuck)) && p.bestSuccessor(unfit) < own {
			p.beganTransfer(now)
			p.transferAway(unfit)
			left--
		} else if stuck {
			p.beganTransfer(now)
			p.replica.GiveWay(func(node env.NodeID) bool { return p.standingOf(node) >= own || n.isFull(node) })
		}
	}
}

// hasSlowLink reports whether the link to another voter of the partition is slow.
func (p *partition) hasSlowLink() bool {
	return slices.ContainsFunc(p.node.peers.Slow(), func(node env.NodeID) bool {
		m, member := p.replica.Membership().OnNode(node)
		return member && !m.Learner
	})
}

// isWorthATransfer reports whether a node would keep the leadership of a partition, and get it quickly. A leader accepts no
// records during a transfer. Unless the transfer is urgent, it also waits until the node has been steady for a while.
func (p *partition) isWorthATransfer(node env.NodeID, urgent bool) bool {
	n := p.node
	quick, complete := p.replica.KeepsUp(node)
	switch {
	case n.isFull(node) || n.clockIsOff(node):
		return false
	case urgent:
		return quick || complete
	}
	return quick && (p.isMetadata() || !n.peers.Service(node).Has(announce.Returning))
}

func (n *Node) othersStandBetter(now time.Duration) bool {
	for _, forClients := range [...]bool{true, false} {
		own := n.standingOf(n.cfg.Node, forClients)
		if own == standingGood {
			return false
		}
		for _, other := range n.nodes() {
			if n.peers.FramesGoBothWays(other.ID, now) && n.standingOf(other.ID, forClients) < own {
				return true
			}
		}
	}
	return false
}

// Mends reports whether the links of this node have failed so lately that other nodes return no leadership to it.
func (n *Node) Mends() bool { return n.peers.Mends(n.env.Clock.Monotonic()) }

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
// priority, and never of its own accord to one with a worse priority. Leadership thus moves in one direction only while
// the faults stay the same.

// leaderPriority says how well a node is placed to lead. Lower values are better, and those between the constants
// count the node's broken links.
type leaderPriority uint64

const (
	priorityBest       leaderPriority = 0
	priorityUnfindable leaderPriority = math.MaxUint32
	priorityStopping   leaderPriority = priorityUnfindable + 1
)

// findableWithin is how long a leader that clients cannot find keeps its partitions, although they can find another node.
// Nodes that start together open their ports within this time, and the first of them should not get all partitions.
const findableWithin = 2 * peers.FrequentEvery

// redialedWithin is how long clients may need to connect to a port that has refused them for a while. librdkafka pauses for
// up to 10 s between attempts (reconnect.backoff.max.ms), even if it learns meanwhile that the node leads its partition.
const redialedWithin = 11 * time.Second

// leaderTransfers is the state of yieldLeadership.
type leaderTransfers struct {
	worseSince time.Duration // since when another node has a better priority; 0 if none has
	next       time.Duration
	probes     periodic.Due // when probeLinks next looks at the partitions
}

// priorityOf returns the priority of a node for a partition of a topic, or else for the metadata group. Clients need
// not find the controller, because each node passes their requests on.
func (n *Node) priorityOf(node env.NodeID, forClients bool) leaderPriority {
	s := n.peers.Service(node)
	if node == n.cfg.Node {
		s = &n.announcing.told
	}
	switch {
	case s.Has(announce.Stopping), node != n.cfg.Node && n.isGone(node):
		return priorityStopping
	case s.Has(announce.CutOff), node != n.cfg.Node && n.peers.Note(node) == nil:
		return priorityUnfindable
	case forClients && (s.Has(announce.PortClosed|announce.Hidden) || n.peers.IsHidden(node, n.env.Clock.Monotonic())):
		return priorityUnfindable
	case s == nil:
		return priorityBest
	}
	return min(leaderPriority(s.BrokenLinks), priorityUnfindable)
}

func (p *partition) priorityOf(node env.NodeID) leaderPriority {
	return p.node.priorityOf(node, !p.isMetadata())
}

func (p *partition) isMetadata() bool { return p.node.managed != nil && p == p.node.managed.metadata }

// lowPriority is replica.Config.LowPriority.
func (p *partition) lowPriority(node env.NodeID) bool {
	return p.priorityOf(node) >= priorityUnfindable
}

// servesAsWell reports whether clients would lose nothing if another node led the partition instead of this one.
func (p *partition) servesAsWell(node env.NodeID) bool {
	return p.priorityOf(node) <= p.priorityOf(p.node.cfg.Node)
}

// transferAway hands over the leadership of a partition that this node cannot keep. It chooses among the nodes with the
// best priority, except for those that stop, and those for which avoid returns true. Nodes that have only just returned
// come last. It never hides a leader that clients can find.
func (p *partition) transferAway(avoid func(env.NodeID) bool) {
	best := p.bestSuccessor(avoid)
	if best == priorityStopping || (best == priorityUnfindable && p.priorityOf(p.node.cfg.Node) < priorityUnfindable) {
		return
	}
	worse := func(node env.NodeID) bool { return avoid(node) || p.priorityOf(node) > best }
	worseOrNew := func(node env.NodeID) bool {
		return worse(node) || p.node.peers.Service(node).Has(announce.Returning)
	}
	if p.bestSuccessor(worseOrNew) == best {
		p.replica.TransferAway(worseOrNew)
	} else {
		p.replica.TransferAway(worse)
	}
}

// bestSuccessor returns the best priority among the nodes that can take over the partition, or priorityStopping if
// none can.
func (p *partition) bestSuccessor(avoid func(env.NodeID) bool) leaderPriority {
	best := priorityStopping
	for node := range p.replica.Successors() {
		if !avoid(node) {
			best = min(best, p.priorityOf(node))
		}
	}
	return best
}

// yieldLeadership hands over each partition that a node with a better priority can lead. It is called at each tick.
func (n *Node) yieldLeadership(now time.Duration) {
	t := &n.leaderTransfers
	if n.readiness.State() >= readiness.Removed || !n.othersHavePriority(now) {
		t.worseSince = 0
		return
	}
	if t.worseSince == 0 {
		t.worseSince = now
	}
	if now < t.next || (n.peers.BadLinks(now) == 0 && now-t.worseSince < findableWithin) {
		return
	}
	t.next = now + peers.FrequentEvery/2
	left := max(n.cfg.LeadersAtOnce, 1)
	for _, p := range n.replicated {
		if now < p.leadership.transferUntil || p.leader() != n.cfg.Node {
			continue
		}
		own := p.priorityOf(n.cfg.Node)
		unfit := func(node env.NodeID) bool { return !p.isWorthATransfer(node, own >= priorityUnfindable) }
		stuck := p.hasSlowLink() && p.replica.HeldUp(heldUpAfter) // it may never have committed an entry of its term
		// Clients can use a leader with a broken link, so its partitions move at a pace that they do not notice.
		urgent := own >= priorityUnfindable
		if p.leads() && ((left > 0 && !urgent) || (urgent && !stuck)) && p.bestSuccessor(unfit) < own {
			p.beganTransfer(now)
			p.transferAway(unfit)
			left--
		} else if stuck {
			p.beganTransfer(now)
			p.replica.GiveWay(func(node env.NodeID) bool { return p.priorityOf(node) >= own || n.isFull(node) })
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

func (n *Node) othersHavePriority(now time.Duration) bool {
	for _, forClients := range [...]bool{true, false} {
		own := n.priorityOf(n.cfg.Node, forClients)
		if own == priorityBest {
			return false
		}
		for _, other := range n.nodes() {
			if n.peers.FramesGoBothWays(other.ID, now) && n.priorityOf(other.ID, forClients) < own {
				return true
			}
		}
	}
	return false
}

// FlapDamped reports whether the links of this node have failed so lately that other nodes return no leadership to it.
func (n *Node) FlapDamped() bool { return n.peers.FlapDamped(n.env.Clock.Monotonic()) }

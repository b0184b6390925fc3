package engine

import (
	"time"

	"github.com/lockstep-log/lockstep/engine/announce"
	"github.com/lockstep-log/lockstep/engine/clocks"
	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/internal/peers"
)

// This file connects the node with the cluster's clock (clocks.Cluster).

// clockRetryAfter is how long a leader with a wrong clock waits after an attempt to transfer its leadership. Produce
// requests have to wait during each attempt, so there must be time between the attempts.
const clockRetryAfter = 10 * time.Second

func newClock(n *Node) *clocks.Cluster {
	return clocks.NewCluster(clocks.Env{
		Clock: n.env.Clock, Tracer: n.env.Tracer, AnnounceEvery: peers.AnnounceEvery,
		Peers: n.peerClocks, Written: n.written,
		SaveSoon: func() { n.rollback.SaveSoon() }, // the detector is made after the clock
	})
}

// peerClocks returns the clocks of the other nodes. A node that has never taken part has none that is awaited.
func (n *Node) peerClocks() (all []clocks.Peer) {
	for _, other := range n.nodes() {
		switch offset, announced := n.peers.ClockOffset(other.ID); {
		case other.ID == n.cfg.Node:
		case announced && !n.peers.Knows(other.ID, announce.ClockSteps):
			all = append(all, clocks.Peer{Clock: clocks.Clock{Wall: offset}, Announced: true, NoSteps: true})
		case announced:
			clock := clocks.Clock{Wall: offset, Step: n.peers.Note(other.ID).Step}
			all = append(all, clocks.Peer{Clock: clock, Announced: true})
		case n.takesPart(other.ID):
			all = append(all, clocks.Peer{HeardAt: n.peers.HeardAt(other.ID)})
		}
	}
	return all
}

// written returns how far this node has written its journal and its logs.
func (n *Node) written() clocks.Written {
	w := clocks.Written{Position: n.journal.Mark().Position}
	for p := range n.hosted() {
		if log, ok := p.log.(interface{ NewestMs() int64 }); ok && p.serves() {
			w.NewestMs = max(w.NewestMs, log.NewestMs())
		}
	}
	return w
}

// checkTimes refuses a batch if a timestamp is too far in the past or in the future. If this node may
// be wrong about the time, the error is LeaderNotAvailable, so that the client tries again. For a
// while after a jump of its clock, the node also returns this error for records without a timestamp,
// because it might give them a wrong one.
func (n *Node) checkTimes(tooFar, untimed bool) Code {
	doubted := n.clock.Doubted()
	switch {
	case doubted && untimed, tooFar && (doubted || !n.clock.Time().Known):
		return LeaderNotAvailable
	case tooFar:
		return InvalidTimestamp
	default:
		return None
	}
}

// ClockOffset returns how far this node's wall clock is ahead of the clocks of the other nodes. The
// value is negative if this node's clock is behind. The result `known` is false as long as no other
// node has announced its clock.
func (n *Node) ClockOffset() (ahead time.Duration, known bool) { return n.clock.Offset() }

// clockIsOff reports whether the clock of another node is so far from the cluster's time that the
// node should not lead.
func (n *Node) clockIsOff(node env.NodeID) bool {
	offset, known := n.peers.ClockOffset(node)
	return known && !n.clock.FitToLead(offset)
}

// giveUpLeading hands over some of the partitions that this node leads, but should not. One reason is a skewed clock.
// The engine itself uses the time of the majority, but a user's state machine on the leader might use the node's own.
func (n *Node) giveUpLeading(now time.Duration) {
	unfit := func(node env.NodeID) bool {
		return n.peers.Note(node) == nil || n.clockIsOff(node) || n.isFull(node)
	}
	left := max(n.cfg.LeadersAtOnce, 1)
	for _, p := range n.replicated {
		ofTopic := p.spec.Topic != "" || (n.managed != nil && n.managed.state == nil)
		if left > 0 && ofTopic && now >= p.leadership.clockRetryAt && p.mayTransfer(now) {
			p.leadership.clockRetryAt = now + clockRetryAfter
			p.transferAway(unfit)
			left--
		}
	}
}

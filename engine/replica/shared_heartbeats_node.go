package replica

import (
	"time"

	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/wire"
)

// sharedLists is a node's part in shared heartbeats (shared_heartbeats.go).
type sharedLists struct {
	crowded           bool          // enough replicas were awake at the last tick
	tickedAt          time.Duration // time of that tick; it saves each replica a look at the clock
	roundTicks        int           // ticks from one round of heartbeats to the next; 0 without sharing
	replicas, sharing int           // replicas that have shared in this round so far, and in the last one
	peers             []*sharedPeer
}

// sharedPeer collects the heartbeats of one tick for another node.
type sharedPeer struct {
	node       env.NodeID
	heartbeats []byte
	catchUps   catchUpBudget
}

// ShareHeartbeats lets the leaders of this node share their heartbeats while many replicas are awake.
func (i *Idle) ShareHeartbeats(electionTicks int) {
	i.shared.roundTicks = min(max(electionTicks/3, 1), maxPace)
}

// BetweenRounds reports whether the next tick of the replicas is one without shared heartbeats.
func (i *Idle) BetweenRounds() bool {
	return i.shared.roundTicks != 0 && i.nodeTicks%i.shared.roundTicks != 0
}

func (s *sharedLists) peer(node env.NodeID) *sharedPeer {
	for _, p := range s.peers {
		if p.node == node {
			return p
		}
	}
	p := &sharedPeer{node: node}
	s.peers = append(s.peers, p)
	return p
}

// sendShared sends the heartbeats of this tick, and decides whether those of the next one are shared.
func (i *Idle) sendShared(now time.Duration) {
	s := &i.shared
	s.tickedAt = now
	if !i.BetweenRounds() {
		s.sharing, s.replicas = s.replicas, 0
	}
	i.awakeReplicas += s.sharing
	s.crowded = s.roundTicks != 0 && i.cfg.ShareFrom > 0 && i.awakeReplicas >= i.cfg.ShareFrom
	for _, p := range s.peers {
		if len(p.heartbeats) == 0 {
			continue
		}
		i.send(p.node, wire.Message{Control: &wire.Heartbeats{List: p.heartbeats}})
		p.heartbeats = make([]byte, 0, len(p.heartbeats))
		p.catchUps.endRound()
	}
}

// ReceiveHeard hands the answers in a list to this node's leaders. find returns the replica of a group, or nil.
func ReceiveHeard(find func(env.GroupID) *Replica, f *wire.Frame, o *wire.Heard, now time.Duration) {
	for h := range o.List.All() {
		if r := find(h.Group); r != nil {
			r.sharedAnswer(f.From, f.Disk, h, now)
		}
	}
}

// ReceiveHeartbeats hands the heartbeats in a list to this node's followers, and answers for them. find returns the
// replica of a group, or nil.
func ReceiveHeartbeats(
	host Host, find func(env.GroupID) *Replica, f *wire.Frame, o *wire.Heartbeats, now time.Duration,
) {
	heard := make([]byte, 0, len(o.List))
	for h := range o.List.All() {
		if r := find(h.Group); r != nil && r.sharedHeartbeat(f.From, f.Disk, h, now) {
			heard = h.Append(heard)
		}
	}
	if len(heard) > 0 {
		host.Send(f.From, wire.Message{Control: &wire.Heard{List: heard}})
	}
}

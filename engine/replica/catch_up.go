package replica

import (
	"slices"

	"go.etcd.io/raft/v3/raftpb"

	"github.com/lockstep-log/lockstep/engine/env"
)

// A node that was paused lacks entries in all of its groups. Raft limits the bytes in flight for each group, but
// thousands of groups together would send far more than the connection holds, lose most of it, and send it
// again. So the leaders that share their heartbeats (shared_heartbeats.go) take turns. A follower that rejects an
// append, is out of sync, or acknowledges nothing for an election timeout, waits until its node has room in a
// budget. It then gets one of raft's own heartbeats, whose response makes raft send what is missing.

const (
	// catchUpBytes is the budget of one node: the missing entries of the followers whose turn it is.
	catchUpBytes = 8 << 20
	// turnBytes is what a turn costs in addition to its entries.
	turnBytes = 16 << 10
	// turnTimeouts is the number of election timeouts without progress after which a turn ends.
	turnTimeouts = 2
)

// catchUp is a leader's state for sending a follower the entries that it has missed.
type catchUp struct {
	match        uint64 // the follower's last durable index at the previous round of heartbeats
	stalledTicks int    // for how long it has lacked entries without acknowledging any
	rejected     bool   // it has rejected an append, so further ones are useless before its turn
	ticket       uint64 // its place in the queue for a turn; 0 if it does not wait
	target       uint64 // the index at which its turn ends; 0 if it is not its turn
	sent         bool   // entries were sent since its last progress
	sentTicks    int    // since `sent` became true; counted only in its turn
}

// endTurn lets the follower ask for a new turn, in which the entries are sent again. A follower that falls silent needs
// that as soon as it is back, because the entries or their acknowledgement have probably been lost.
func (c *catchUp) endTurn() { c.target = 0 }

// catchUpBudget has the turns of the followers on one node. They are counted anew in each round of heartbeats, so
// a replica that ends has nothing to give back.
type catchUpBudget struct {
	bytes, nextBytes   uint64 // the cost of the turns: as far as it is known, and as counted in this round
	oldest, nextOldest uint64 // the lowest ticket that was left waiting in the previous round, and in this one
	tickets            uint64
}

func (b *catchUpBudget) endRound() {
	b.bytes, b.nextBytes = b.nextBytes, 0
	b.oldest, b.nextOldest = b.nextOldest, 0
}

// grant reports whether a turn may begin. Only as many followers of this cost may overtake the oldest one as could have a turn
// together, so none waits for ever.
func (b *catchUpBudget) grant(c *catchUp, cost uint64) bool {
	if c.ticket == 0 {
		b.tickets++
		c.ticket = b.tickets
	}
	if b.bytes < catchUpBytes && (b.oldest == 0 || c.ticket < b.oldest+max(catchUpBytes/cost, 1)) {
		b.bytes += cost
		return true
	}
	if b.nextOldest == 0 || c.ticket < b.nextOldest {
		b.nextOldest = c.ticket
	}
	return false
}

// reviewCatchUp is called in each round of shared heartbeats for a follower that answers them.
func (r *Replica) reviewCatchUp(f *sharedFollower, peer *sharedPeer) {
	c, match := &f.catchUp, r.insync.matchOf(f.id)
	switch {
	case match >= r.lastIndex, c.target != 0 && match >= c.target, r.sendings.of(f.id) != nil:
		*c = catchUp{match: match}
		return
	case match > c.match:
		c.match, c.stalledTicks, c.sent = match, 0, false
	default:
		c.stalledTicks += r.roundTicks()
	}
	cost := turnBytes + min((r.lastIndex-match)*r.entryBytes, r.cfg.MaxInflightByte)
	if c.stalledTicks > turnTimeouts*r.cfg.ElectionTicks {
		c.endTurn()
	}
	if c.target == 0 {
		needsTurn := c.rejected || c.stalledTicks > r.cfg.ElectionTicks || !slices.Contains(r.insync.inForce, f.id)
		if !needsTurn || !peer.catchUps.grant(c, cost) {
			return
		}
		*c = catchUp{match: match, target: r.lastIndex}
	}
	peer.catchUps.nextBytes += cost
	// Raft may have had to wait for a read from the journal. Or the entries or their acknowledgement were lost. They
	// are repeated only once, half an election timeout after they were sent, because the follower may just be slow.
	patience := r.cfg.ElectionTicks / 2
	c.sentTicks += r.roundTicks()
	if !c.sent || (c.sentTicks >= patience && c.sentTicks < patience+r.roundTicks()) {
		r.transmit(peer.node, raftHeartbeat(r.heartbeatTo(f.id)))
	}
}

// postponesRejection reports whether a message is the rejection of an append by a follower that has to wait for
// its turn. Raft must not get it then.
func (r *Replica) postponesRejection(m *raftpb.Message) bool {
	if !r.sharing.on || !m.GetReject() || m.GetType() != raftpb.MsgAppResp || m.GetTerm() != r.term {
		return false
	}
	f := r.sharing.follower(env.ReplicaID(m.GetFrom()))
	if f == nil || m.GetIndex() <= r.insync.matchOf(f.id) {
		return false // raft ignores an outdated rejection
	}
	f.rejected, f.sent = f.target == 0, false
	return f.rejected
}

// dropsAppend reports whether a message is an append that its receiver would reject.
func (s *sharing) dropsAppend(m *raftpb.Message) bool {
	if !s.on || m.GetType() != raftpb.MsgApp {
		return false
	}
	f := s.follower(env.ReplicaID(m.GetTo()))
	if f == nil {
		return false
	}
	if !f.sent && len(m.Entries) > 0 {
		f.sent = true
		f.sentTicks = 0
	}
	return f.rejected
}

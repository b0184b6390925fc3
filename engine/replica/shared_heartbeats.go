package replica

import (
	"bytes"
	"slices"
	"time"

	"go.etcd.io/raft/v3/raftpb"

	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/wire"
)

// With thousands of busy groups, raft's ticks and heartbeats cost more than the entries. So the leaders of
// logs on a node with many awake replicas (quiet.Config.ShareFrom) share one message to each other node,
// which lists their heartbeats. The answer lists the followers that follow them. While these lists arrive,
// neither side advances raft's clock.
//
// Raft still detects failures. A follower counts the ticks since its last heartbeat, and gives raft all of
// them before an election timeout is over, so it campaigns when it would have without sharing. A leader
// returns to raft's own heartbeats after an election timeout without a majority of answers.
//
// Safety does not depend on any of this. An item says what raft's heartbeat would say, and an answer
// confirms neither a read nor an entry.

// sharing is a replica's state for shared heartbeats. It ends with its term, role or leader.
type sharing struct {
	on        bool          // raft's clock stands still, because the replica sends or gets shared heartbeats
	listed    bool          // this follower has got a shared heartbeat from its leader
	choresAt  time.Duration // when the next tick does more than the heartbeats
	handsOver bool          // a transfer of leadership has begun, which only raft's clock gives up
	retained  uint64        // on a follower, the newest wire.Heartbeat.RetainFrom
	followers []sharedFollower
}

// sharedFollower is what a leader knows about a follower to which it sends shared heartbeats.
type sharedFollower struct {
	id          env.ReplicaID
	silentTicks int // since its last answer
	catchUp
}

func (s *sharing) follower(id env.ReplicaID) *sharedFollower {
	for i := range s.followers {
		if s.followers[i].id == id {
			return &s.followers[i]
		}
	}
	return nil
}

// heard is called for each answer of a follower.
func (s *sharing) heard(id env.ReplicaID) {
	if f := s.follower(id); f != nil {
		f.silentTicks = 0
	}
}

// sharesTick reports whether shared heartbeats replace raft's tick. On a leader, it sends them.
func (r *Replica) sharesTick() bool {
	s, i := &r.sharing, r.cfg.Idle
	if i == nil || i.shared.roundTicks == 0 {
		return false
	}
	if i.BetweenRounds() {
		return s.on
	}
	if r.role == env.Leader {
		s.on = r.mayShare() && r.shareHeartbeats()
	} else if s.on {
		held := r.leases.heldTicks + r.roundTicks()
		s.on = held < r.cfg.ElectionTicks && r.campaign.suspect.leader == 0 && r.elections.failed == 0
		if s.on {
			r.leases.heldTicks = held
		}
	}
	if s.on {
		i.shared.replicas++
	}
	return s.on
}

// SharesHeartbeats reports whether the replica sends or gets shared heartbeats. It then needs no ticks while
// Idle.BetweenRounds is true.
func (r *Replica) SharesHeartbeats() bool { return r.sharing.on }

func (r *Replica) roundTicks() int { return r.cfg.Idle.shared.roundTicks }

// amongMany reports whether this is the replica of a log with settled members, on a node with many awake
// replicas. Other state machines are left out, because reads on their followers wait for the commit index.
func (r *Replica) amongMany() bool {
	return r.cfg.Idle != nil && r.cfg.Idle.shared.crowded && r.log != nil &&
		r.life.stage == serving && r.changes.pending <= r.applied && !r.members.Joint()
}

// mayShare reports whether a leader has no work that needs raft's clock.
func (r *Replica) mayShare() bool {
	s := &r.sharing
	s.handsOver = s.handsOver && r.transferring()
	return r.amongMany() && r.readyTerm == r.term && r.elections.failed == 0 && !r.reads.pending() && !s.handsOver
}

// shareHeartbeats adds the leader's heartbeats to the lists of its node. It reports whether these are enough.
func (r *Replica) shareHeartbeats() bool {
	s := &r.sharing
	voters, answering := 1, 1
	for _, m := range r.members.Members {
		if m.ID == r.cfg.Self {
			continue
		}
		peer := r.cfg.Idle.shared.peer(m.Node)
		f := s.follower(m.ID)
		if f == nil {
			s.followers = append(s.followers, sharedFollower{id: m.ID})
			f = s.follower(m.ID)
		}
		peer.heartbeats = r.heartbeatTo(m.ID).Append(peer.heartbeats)
		f.silentTicks += r.roundTicks()
		answers := f.silentTicks <= r.cfg.ElectionTicks
		if answers {
			r.reviewCatchUp(f, peer)
		} else {
			f.endTurn()
		}
		if !m.Learner {
			voters++
			if answers {
				answering++
				r.noticeReturn(m.ID)
			}
		}
	}
	if s.on && answering <= voters/2 {
		// Raft gets the election timeout that has passed, so the leader steps down after one more.
		for range r.cfg.ElectionTicks {
			r.rn.TickQuiesced() // Tick would send heartbeats each time
		}
	}
	return answering > voters/2
}

// noticeReturn makes this tick review the in-sync set if a voter outside of it has caught up.
func (r *Replica) noticeReturn(id env.ReplicaID) {
	s := &r.insync
	if len(s.inForce) < len(r.members.Members) && !slices.Contains(s.inForce, id) && s.matchOf(id) >= r.commit {
		r.sharing.choresAt = 0
	}
}

func (r *Replica) heartbeatTo(id env.ReplicaID) wire.Heartbeat {
	return wire.Heartbeat{
		Group: r.cfg.Group, Leader: r.cfg.Self, Follower: id, Term: r.term,
		Commit: min(r.insync.matchOf(id), r.commit), RetainFrom: r.insync.retain,
	}
}

func raftHeartbeat(h wire.Heartbeat) *raftpb.Message {
	return &raftpb.Message{
		Type: raftpb.MsgHeartbeat.Enum(), From: new(uint64(h.Leader)), To: new(uint64(h.Follower)),
		Term: new(h.Term), Commit: new(h.Commit),
	}
}

// choresDue reports whether a tick that shared heartbeats replace still has to review the replica's state.
// That is so once in an election timeout, and at deadlines.
func (r *Replica) choresDue() bool {
	s, now := &r.sharing, r.cfg.Idle.shared.tickedAt+r.cfg.Tick
	if now < s.choresAt {
		return r.role == env.Leader && r.waiters.len() > 0 && now >= r.waiters.soonest
	}
	s.choresAt = now + r.electionTimeout()
	if r.role != env.Leader {
		return r.checkpoints.retryAt != 0 || r.life.stage == leaving || r.install.phase != noSnapshot
	}
	for _, id := range r.insync.inForce {
		if id != r.cfg.Self {
			s.choresAt = min(s.choresAt, r.leavesInSyncAt(id))
		}
	}
	return true
}

// sharedContext marks a shared heartbeat that raft gets. Raft copies it into the response, which is not sent.
// The contexts of reads are longer.
var sharedContext = []byte{0}

func answersShared(m *raftpb.Message) bool { return bytes.Equal(m.Context, sharedContext) }

// sharedHeartbeat handles a shared heartbeat, and reports whether this replica follows its sender. Raft gets
// the heartbeat only if it has news for raft.
func (r *Replica) sharedHeartbeat(from env.NodeID, disk uint64, h wire.Heartbeat, now time.Duration) bool {
	follows := r.role == env.Follower && r.term == h.Term && r.leader == h.Leader && r.cfg.Self == h.Follower
	if r.rn == nil || follows && !r.admitsSender(from, disk, h.Leader) {
		return false
	}
	if follows && r.sharing.on && h.Commit <= r.commit && r.campaign.suspect.leader == 0 && r.install.response == nil {
		r.leases.heldTicks = 0
		r.leaderHeardAt = now
		if h.RetainFrom > r.sharing.retained {
			r.sharing.retained = h.RetainFrom
			r.cfg.Journal.Retain(r.cfg.Group, h.RetainFrom)
		}
		return true
	}
	m := raftHeartbeat(h)
	m.Context = sharedContext
	r.Step(from, disk, wire.Message{Group: h.Group, RetainFrom: h.RetainFrom, Raft: m})
	if follows {
		r.sharing.on, r.sharing.listed = true, true
	}
	return follows
}

// sharedAnswer handles a follower's answer to a shared heartbeat.
func (r *Replica) sharedAnswer(from env.NodeID, disk uint64, h wire.Heartbeat, now time.Duration) {
	if r.role != env.Leader || r.term != h.Term || r.insync.tracker == nil || !r.admitsSender(from, disk, h.Follower) {
		return
	}
	r.sharing.heard(h.Follower)
	r.insync.tracker.Heard(now, h.Follower, r.insync.matchOf(h.Follower))
}

// sharedPace returns the number of ticks between two heartbeats that this follower has to expect.
func (r *Replica) sharedPace() int {
	if r.sharing.listed && r.cfg.Idle != nil {
		return r.roundTicks()
	}
	return 1
}

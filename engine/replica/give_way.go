package replica

import (
	"time"

	"go.etcd.io/raft/v3/raftpb"

	"github.com/lockstep-log/lockstep/engine/env"
)

// Raft hands over only to a member that has the leader's whole log. A leader whose entries do not get through has no
// such member. So it tells one to campaign nevertheless, and stays out of the election, which it would win with its
// longer log. That is as safe as any election. The entries that only the old leader has are lost, and none of them was
// committed.

// abstainTimeouts is for how many election timeouts a leader that has given way does not campaign. If its successor
// lacks entries of another member, that one wins after at most two.
const abstainTimeouts = 4

// GivingWay is the text of the env.EventTransfer of a leader that gives way.
const GivingWay = "its entries do not get through"

// HeldUp reports whether this replica leads, and too few followers acknowledge its entries within the limit.
func (r *Replica) HeldUp(limit time.Duration) bool {
	s := &r.insync
	if r.rn == nil || s.tracker == nil || (r.commit == r.lastIndex && r.waiters.len() == 0) {
		return false
	}
	voters := 0
	quick := 0
	for _, m := range r.members.Members {
		if m.Learner {
			continue
		}
		voters++
		if m.ID == r.cfg.Self || s.tracker.Quick(r.now(), m.ID, limit) {
			quick++
		}
	}
	return quick < min(max(voters/2+1, r.cfg.MinISR), voters)
}

// GiveWay asks the voter with the longest log to campaign at once, except for those on nodes for which `avoid` returns
// true. Nothing happens unless the voters that answer are a majority without this replica. The proposals that wait get
// an unknown outcome.
func (r *Replica) GiveWay(avoid func(env.NodeID) bool) {
	if r.rn == nil || r.role != env.Leader || r.members.Joint() {
		return
	}
	voters, _ := splitIDs(r.members.Members)
	var to env.ReplicaID
	answering := 0
	for _, id := range voters {
		if id == r.cfg.Self || !r.answers(id) {
			continue
		}
		answering++
		match := r.insync.matchOf(id) // a new leader may not know it
		mayWin := r.mayTakeOver(id) && (match == 0 || match >= r.commit)
		if mayWin && !avoid(r.members.Node(id)) && (to == 0 || match > r.insync.matchOf(to)) {
			to = id
		}
	}
	if to == 0 || 2*answering <= len(voters) {
		return
	}
	r.guard(func() {
		r.campaign.abstainUntil = r.now() + abstainTimeouts*r.electionTimeout()
		r.traceTransfer(to, GivingWay)
		r.askToCampaign(to)
	})
}

// abstains reports whether this replica must not campaign, because it has just given way.
func (r *Replica) abstains() bool { return r.leader == 0 && r.now() < r.campaign.abstainUntil }

func (r *Replica) askToCampaign(id env.ReplicaID) {
	r.send(&raftpb.Message{
		Type: raftpb.MsgTimeoutNow.Enum(), From: new(uint64(r.cfg.Self)), To: new(uint64(id)), Term: new(r.term),
	})
}

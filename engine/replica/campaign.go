package replica

import (
	"time"

	"go.etcd.io/raft/v3/raftpb"

	"github.com/lockstep-log/lockstep/engine/env"
)

// Raft by itself campaigns only after an election timeout without a message of the leader, and
// repeats a failed campaign only after another timeout. Both delays are long. So a replica also
// campaigns soon after the connection to the leader's node has closed. The members do this in a
// fixed order, so that votes do not split.

// rankStep is the time between the campaigns of two members whose ranks differ by one (see rank).
const rankStep = 50 * time.Millisecond

// campaigning has the state that a replica needs to campaign early after it has lost its leader.
type campaigning struct {
	suspect   suspect
	startedAt time.Duration // time at which raft was started
	planned   int           // number of planned campaigns; only the newest plan is carried out
	repeats   int           // number of repeated campaigns since the group last had a leader
	newer     bool          // a campaign is planned because this replica has a newer log than a candidate
	// firstRepeats is the number of repeated campaigns for a new group (first_election.go).
	firstRepeats int
	firstTerm    uint64 // the term in which this replica has begun (first_election.go)
	firstLost    bool   // the first voter of this new group has lost its replica (first_election.go)

	unsavedVote *raftpb.Message // the newest vote, while it waits for the journal (election_writes.go)
	votedAt     time.Duration

	preVoteAt   time.Duration // when this replica became a pre-candidate
	preVoteTook time.Duration // how long a candidate has waited for its pre-votes; 0 in other roles
	rival       env.ReplicaID // the member to which the present round of pre-votes yields; see yields

	abstainUntil time.Duration // see give_way.go
}

// leaderGone is called when the node of the leader seems to be gone. The replica forgets the leader
// and campaigns. But it may have promised this leader not to take part in an election for a short
// time (package lease). It then waits until this time is over. If a message of the leader arrives
// during the wait, the leader is alive, and the replica keeps it.
func (r *Replica) leaderGone(lost env.ReplicaID) {
	wait := r.promiseLeft()
	if wait == 0 {
		_ = r.rn.ForgetLeader() // this cannot fail on a follower
		r.drain()               // clears r.leader, which the planned campaign checks
		r.campaignInTurn(lost)
		return
	}
	r.campaign.planned++
	planned := r.campaign.planned
	r.leases.leaderDoubted = true
	r.env.Clock.AfterFunc(wait, func() {
		r.guard(func() {
			if planned == r.campaign.planned && r.leases.leaderDoubted && r.leader == lost && r.promiseLeft() == 0 {
				r.leaderGone(lost)
				r.requestFlush()
			}
		})
	})
}

// suspect is a leader that may be gone, because the connection to its node has closed, or because
// its node stopped answering while this replica was quiescent. Messages that the leader sent
// earlier may still arrive, and make this replica follow it again. So the replica watches the
// leader for the length of one election timeout. If the leader is silent for a few ticks during
// this time, the replica treats the leader as gone.
type suspect struct {
	leader      env.ReplicaID // the leader that seems to have failed; 0 if none
	ticksLeft   int           // ticks until the replica stops watching the suspect
	silentTicks int           // ticks since the last message from this leader
}

// maxSilentTicks is how many ticks a suspected leader may be silent before it counts as gone. The
// limit is higher while leaders do not send a heartbeat at each tick: when many replicas of a node
// are awake (tick_pace.go), or when the group is slow (election_pace.go).
const maxSilentTicks = 2

func (r *Replica) tickSuspect() {
	s := &r.campaign.suspect
	switch {
	case s.leader == 0:
		return
	case s.ticksLeft == 0, r.leader != 0 && r.leader != s.leader:
		*s = suspect{}
		return
	}
	s.ticksLeft--
	s.silentTicks++
	if lost := s.leader; r.leader == lost && s.silentTicks > maxSilentTicks+max(r.pace(), r.elections.every(), r.sharedPace())-1 {
		*s = suspect{}
		r.leaderGone(lost)
	}
}

// campaignInTurn plans a campaign after a delay that depends on this replica's rank among the
// voters.
func (r *Replica) campaignInTurn(lost env.ReplicaID) {
	rank := r.rank(lost)
	wait := time.Duration(rank) * rankStep
	if rank > 0 {
		wait += r.jitter()
	}
	r.campaignAfter(wait, func() bool { return r.role == env.Follower })
}

// rank returns the position of this replica among the voters, starting at 0. The lost leader is not
// counted as a voter.
func (r *Replica) rank(lost env.ReplicaID) (rank int) {
	voters, _ := splitIDs(r.members.Members)
	for _, id := range voters {
		if id == r.cfg.Self {
			break
		}
		if id != lost {
			rank++
		}
	}
	return rank
}

func (r *Replica) jitter() time.Duration {
	return time.Duration(r.env.Entropy.Uint64() % uint64(rankStep/2))
}

// campaignAfter plans a campaign that begins after the time `wait`. The new plan replaces an earlier
// one. When the time has passed, the replica does not campaign in any of these cases:
//
//   - It has a leader, or is writing a vote.
//   - Its promise to a leader (a lease) is still in force.
//   - The function `still` returns false.
func (r *Replica) campaignAfter(wait time.Duration, still func() bool) {
	r.campaign.planned++
	planned := r.campaign.planned
	r.env.Clock.AfterFunc(wait, func() {
		r.guard(func() {
			if planned == r.campaign.planned && r.leader == 0 && !r.savesVote() && still() {
				r.campaignNow()
			}
		})
	})
}

func (r *Replica) campaignNow() {
	if r.promiseLeft() > 0 || r.abstains() {
		return
	}
	_ = r.rn.Campaign() // raft ignores this call if the member has no vote
	r.campaignAgain()
	r.requestFlush()
}

// campaignIfNewer must be called for each message before raft gets it. If a member asks for votes,
// but has an older log than this replica, this replica does not vote for that member. Instead,
// campaignIfNewer plans a campaign of this replica, because perhaps only this replica can win.
//
// It plans the campaign only after elections that failed because messages came too late. Normally,
// raft's own timeouts make this replica campaign soon enough. But after failed elections, the raft
// clock of this replica may be the slowest one of the group (election_pace.go), while other members
// campaign again and again, although they cannot win. The campaign is also planned if this replica
// is a candidate already and has got no answers.
func (r *Replica) campaignIfNewer(m *raftpb.Message) {
	if m.GetType() != raftpb.MsgPreVote || r.elections.failed == 0 || r.leader != 0 || r.campaign.newer {
		return
	}
	last, err := r.view.Term(r.lastIndex)
	if err != nil || m.GetLogTerm() > last || m.GetLogTerm() == last && m.GetIndex() >= r.lastIndex {
		return
	}
	r.campaign.newer = true
	term := r.term
	vote := r.vote()
	slow := time.Duration(r.elections.every()) * r.electionTimeout()
	// Several members may have a newer log than the sender of the message. They wait for different
	// times, so that votes do not split.
	wait := slow/4*time.Duration(r.rank(0)) + r.jitter()
	if vote != 0 || r.role != env.Follower {
		wait += slow // the election in which this replica takes part may still succeed
	}
	r.env.Clock.AfterFunc(wait, func() {
		r.guard(func() {
			r.campaign.newer = false
			// If this replica has voted since, another member may be about to lead.
			if r.leader == 0 && r.term == term && r.vote() == vote {
				r.campaignNow()
			}
		})
	})
}

// vote returns the member for which this replica has voted in the present term, or 0.
func (r *Replica) vote() env.ReplicaID { return env.ReplicaID(r.rn.BasicStatus().GetVote()) }

// yields must be called for each message before raft gets it, and reports whether it has to be dropped. If two members
// with equal logs ask for pre-votes at the same moment, each grants the other's, and their votes then split. So the one
// with the higher id does not count the pre-vote of the other, until it asks again.
func (r *Replica) yields(m *raftpb.Message) bool {
	sender := env.ReplicaID(m.GetFrom())
	if r.role != env.PreCandidate || m.GetTerm() != r.term+1 {
		return false
	}
	if m.GetType() == raftpb.MsgPreVote && sender < r.cfg.Self && m.GetIndex() == r.lastIndex {
		if last, err := r.view.Term(r.lastIndex); err == nil && last == m.GetLogTerm() {
			r.campaign.rival = sender
		}
	}
	return m.GetType() == raftpb.MsgPreVoteResp && !m.GetReject() && sender == r.campaign.rival
}

// campaignAgain plans to repeat the campaign that has just begun, in case it fails, for example
// because votes split or a message is lost. The first repetition comes after a quarter of the
// election timeout, the second after half of it. Members with a higher rank wait a little longer,
// so that votes do not split. After the second repetition, only raft's own timeouts apply, so that
// a member without a quorum does not campaign all the time.
func (r *Replica) campaignAgain() {
	if r.campaignsForNewGroup() || r.campaign.repeats == maxRepeats {
		return
	}
	wait := time.Duration(r.elections.every())*r.electionTimeout()/4<<r.campaign.repeats + time.Duration(r.rank(0))*rankStep + r.jitter()
	// Votes take at least as long as pre-votes. On slow links, an earlier repetition would make them void, and
	// the ranks must be further apart.
	wait += time.Duration(1+r.rank(0)) * r.campaign.preVoteTook
	r.campaignAfter(wait, func() bool {
		r.campaign.repeats++
		return r.role == env.Candidate || r.role == env.PreCandidate
	})
}

// timePreVote is called before the replica takes another role or term.
func (r *Replica) timePreVote(next env.Role) {
	c := &r.campaign
	c.preVoteTook = 0
	switch {
	case next == env.PreCandidate:
		c.preVoteAt = r.now()
	case next == env.Candidate && r.role == env.PreCandidate:
		c.preVoteTook = min(r.now()-c.preVoteAt, r.electionTimeout())
	}
}

// maxRepeats is how many times a failed campaign is repeated earlier than raft would repeat it.
// After that, only raft's own timeouts apply.
const maxRepeats = 2

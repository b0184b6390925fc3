package replica

import "go.etcd.io/raft/v3/raftpb"

// A vote counts only when it is durable, which takes long on a busy or slow disk. Another election would make
// the vote void, and its own votes would wait for the same disk. So a member's election timeouts do not run while
// it writes a vote. A member whose disk hangs holds nobody up by this: it could not vote again anyway.

// grantsVote reports whether a response is a vote, for another member or for its own sender.
func grantsVote(m *raftpb.Message) bool { return m.GetType() == raftpb.MsgVoteResp && !m.GetReject() }

// noteVotes is called with the responses that begin to wait for the journal.
func (r *Replica) noteVotes(responses []*raftpb.Message) {
	for _, m := range responses {
		if grantsVote(m) {
			r.campaign.unsavedVote = m
			r.campaign.votedAt = r.now()
		}
	}
}

// noteDurable is called for each response that has waited for the journal. The time in which a candidate
// expects the votes of the others begins when its own is durable.
func (r *Replica) noteDurable(m *raftpb.Message) {
	if m != r.campaign.unsavedVote {
		return
	}
	own := r.savesVote() && m.GetTo() == uint64(r.cfg.Self)
	r.campaign.unsavedVote = nil
	if !own {
		return
	}
	if r.now()-r.campaign.votedAt > r.electionTimeout()/2 {
		// Pre-votes wait for such a disk, too, and leave together. If votes split for that reason, the next
		// campaigns must be further apart.
		r.elections.late = true
	}
	r.campaignAgain()
}

// savesVote reports whether an election is under way in which this replica's vote is not durable yet.
func (r *Replica) savesVote() bool {
	vote := r.campaign.unsavedVote
	return vote != nil && vote.GetTerm() == r.term && r.leader == 0
}

// completesElection reports whether an append has only the empty entry with which a leader begins its term, and
// would be the only one of its group in the journal's queue. Even a congested journal has room for these.
func (r *Replica) completesElection(m *raftpb.Message) bool {
	return len(m.Entries) == 1 && len(m.Entries[0].GetData()) == 0 && !r.cfg.Journal.Queued(r.cfg.Group)
}

// Backlogged reports whether a leader's further proposals should wait. Votes and the first entry of the next leader
// are written after the group's earlier entries, so a long backlog would prolong the next election. It is either in
// this node's journal, or in those of the followers, which then take long to commit it. Entries count even
// if their proposals have timed out.
func (r *Replica) Backlogged() bool {
	if r.rn == nil {
		return false
	}
	j := r.cfg.Journal
	if j.Backlogged() && (len(r.proposals.queued) > 0 || (r.applied < r.lastIndex && j.Queued(r.cfg.Group))) {
		return true
	}
	unapplied := r.waiters.queue[r.waiters.applied:]
	return int64(len(unapplied))*int64(r.entryBytes) > 2*j.MaxBatchBytes() && r.now()-unapplied[0].began > r.electionTimeout()/2
}

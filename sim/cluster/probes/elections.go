package probes

import (
	"time"

	"github.com/lockstep-log/lockstep/checker"
)

// soonerThanTimeout is half of the shortest election timeout. If a campaign begins within this time
// after the leader's process ended, its cause was the closed connection, not an election timeout.
const soonerThanTimeout = int64(250 * time.Millisecond)

// changed is called when a replica reports its role, term and leader.
func (p *Prober) changed(g *probedGroup, m *probedMember, e *checker.Event) {
	was, term := m.role, m.term
	m.role, m.term, m.peer = e.Role, e.Term, e.Peer
	if was == checker.Leader && e.Role != checker.Leader {
		p.ReachIf(e.Term == term, QuorumCheck)
		p.ReachIf(e.Term > term, LeaderDeposed)
	}
	switch e.Role {
	case checker.Follower:
		p.ReachIf(was == checker.PreCandidate, PreVoteFailed)
		p.ReachIf(was == checker.Candidate && e.Term == term && e.Peer != 0, CandidateBeaten)
		p.ReachIf(m.leftPeer != 0 && e.Peer == m.leftPeer && e.Term == m.leftTerm && e.Peer != m.replica, SameLeaderMet)
		if e.Peer != 0 {
			m.leftPeer = 0
		}
	case checker.PreCandidate:
		p.ReachIf(was == checker.Candidate, CandidateAgain)
		p.ReachIf(g.diedTerm == e.Term && e.AtNs-g.diedAtNs < soonerThanTimeout, ClosedConnection)
	case checker.Candidate:
		if was != checker.Candidate || e.Term != term {
			p.campaigned(g, e.Term)
		}
	case checker.Leader:
		if was != checker.Leader || e.Term != term {
			m.own = 0
			p.elected(g, m, e)
		}
	}
}

func (p *Prober) campaigned(g *probedGroup, term uint64) {
	switch {
	case term == g.candidacy:
		g.candidates++
		p.ReachIf(g.candidates == 2, TwoCandidates)
	case term > g.candidacy:
		p.ReachIf(g.candidates > 1 && g.leaderTerm < g.candidacy, SplitVote)
		g.candidacy, g.candidates = term, 1
	}
}

func (p *Prober) elected(g *probedGroup, m *probedMember, e *checker.Event) {
	serving := 0
	for i := range g.members {
		o, n := &g.members[i], &p.nodes[i]
		if o.replica == 0 || !n.running {
			continue
		}
		if !n.booted {
			p.Reach(ElectedInRecovery)
			continue
		}
		serving++
		p.ReachIf(o != m && o.role == checker.Leader && o.term < e.Term, TwoLeaders)
		p.ReachIf(o != m && o.role == checker.Leader && n.paused > 0, LeaderDeposedAsleep)
		p.ReachIf(o.last > m.last, ShorterLog)
	}
	p.ReachIf(serving == g.size/2+1 && serving < g.size, BareQuorum)
	p.ReachIf(m.last > m.commit, InheritedEntries)
	boot := p.nodes[e.Node-1].boots
	if g.leader == e.Node {
		p.Reach(SameLeaderAgain)
		p.ReachIf(g.leaderBoot != boot, LeaderAfterCrash)
	}
	g.leader, g.leaderTerm, g.leaderBoot = e.Node, e.Term, boot
}

func (p *Prober) voted(m *probedMember, e *checker.Event) {
	p.ReachIf(m.offer.open, VoteInSnapshot)
	boot := p.nodes[e.Node-1].boots
	p.ReachIf(m.voteTerm == e.Term && m.voteBoot != boot, VotedAfterRestart)
	m.voteTerm, m.voteBoot = e.Term, boot
}

package replica

import (
	"time"

	"github.com/lockstep-log/lockstep/engine/env"
)

// In a managed cluster, the first voter in the member list of a new group should become its leader.
// If another member won the first election, it would have to hand over leadership later. For
// thousands of new groups, this would take long. So the first voter campaigns as soon as it has
// started, and the other members leave the first campaign to it while its node is up. They do not
// wait if that node reports that it has lost its replica. This happens, for example, if the node's
// disk was replaced after the controller had placed the group on the node.

// firstVoterWait is how long the other members wait for the first voter to campaign. When very many
// groups are created at once, some nodes may start their replicas seconds later than others. The wait must
// leave time for an election within the 5 s that are required, because the first voter's disk may hang.
const firstVoterWait = 3 * time.Second

// isNewGroup reports whether this is a new group of a managed cluster. A group counts as new if
// this replica is still in its first term and has an empty log.
func (r *Replica) isNewGroup() bool {
	return r.term == r.campaign.firstTerm && r.lastIndex == 0 && r.cfg.Targets != nil
}

// enterFirstTerm moves a first member of a new group from term 0 to Config.FirstTerm. That needs no write, because
// nobody votes or leads in this term.
func (r *Replica) enterFirstTerm() {
	if _, member := r.members.Member(r.cfg.Self); member && r.isNewGroup() {
		r.campaign.firstTerm = r.cfg.FirstTerm
		r.term = r.cfg.FirstTerm
	}
}

// campaignAsFirstVoter plans a campaign if this replica is the first voter of a new group.
func (r *Replica) campaignAsFirstVoter() {
	r.campaign.startedAt = r.now()
	if r.isNewGroup() && r.rank(0) == 0 {
		r.campaignOnceBegun(r.promiseLeft())
	}
}

// campaignOnceBegun plans a campaign after the time `wait`, and puts it off until the node takes part in its cluster.
// No other campaign needs this check, because replicas get neither ticks nor messages until then.
func (r *Replica) campaignOnceBegun(wait time.Duration) {
	r.campaignAfter(wait, func() bool {
		if r.cfg.Begun != nil && !r.cfg.Begun() {
			r.campaignOnceBegun(r.cfg.Tick)
			return false
		}
		return r.role == env.Follower
	})
}

// firstRepeat is how long the first voter waits before it repeats its campaign for the first time.
// This time doubles with each repetition.
const (
	firstRepeat     = 10 * time.Millisecond
	maxFirstRepeats = 6 // the last repetition is 630 ms after the first campaign
)

// campaignsForNewGroup reports whether this replica is the first voter of a new group and asks for
// votes. If so, it also plans to ask again soon. The other nodes create their replicas at the same
// time, and a request that arrives before that is lost. The term stays the same until a majority would
// vote for this replica, so the repetitions disturb nobody.
func (r *Replica) campaignsForNewGroup() bool {
	c := &r.campaign
	if r.role != env.PreCandidate || c.firstRepeats == maxFirstRepeats || !r.isNewGroup() || r.rank(0) != 0 {
		return false
	}
	r.campaignAfter(firstRepeat<<c.firstRepeats, func() bool {
		c.firstRepeats++
		return r.role == env.PreCandidate && r.isNewGroup()
	})
	return true
}

// waitsForFirstVoter reports whether this replica still waits for the first voter to campaign.
func (r *Replica) waitsForFirstVoter() bool {
	if !r.isNewGroup() || r.cfg.Idle == nil || r.rank(0) == 0 || r.campaign.firstLost {
		return false
	}
	waited := r.now() - r.campaign.startedAt
	if waited > firstVoterWait {
		return false
	}
	first := r.members.Members[0]
	// After this call, this node and the node of the first voter send each other heartbeats. From
	// these, nodeUp knows whether the node of the first voter is up.
	r.cfg.Idle.addNode(first.Node)
	// At first the node counts as up, because it may need some time to send its first heartbeat.
	return waited < 3*r.cfg.Idle.cfg.BeatEvery || r.nodeUp(first)
}

// noteLostFirstVoter must be called when a node reports that it needs a new replica. If this replica
// waits for a campaign of that node, it stops waiting, and the remaining voters campaign one after the
// other. The group needs a leader now, because only a leader can give the node a new replica.
func (r *Replica) noteLostFirstVoter(node env.NodeID) {
	r.guard(func() {
		if r.waitsForFirstVoter() && r.members.Members[0].Node == node {
			r.campaign.firstLost = true
			r.campaignInTurn(r.members.Members[0].ID)
		}
	})
}

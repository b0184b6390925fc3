package replica

import (
	"slices"
	"time"

	"go.etcd.io/raft/v3/raftpb"

	"github.com/lockstep-log/lockstep/engine/env"
)

// Targets lists the nodes that should have a replica of a group. The leader moves
// the members of the group to these nodes, step by step. After an election, the new leader continues
// from the membership that it finds.
type Targets struct {
	Voters   []env.NodeID // nodes that should have a voter; if empty, there are no target replicas
	Learners []env.NodeID // nodes that should have a learner
	// Lost are nodes that never come back. If a voter on such a node is not a target replica, it is
	// removed without waiting for its successor.
	Lost []env.NodeID
	// Verifier must agree before any other member is removed. It may be nil.
	Verifier Verifier
}

// none reports whether there are no target replicas.
func (t Targets) none() bool { return len(t.Voters) == 0 }

// wants reports whether the group should have a replica on a node, as a voter or a learner.
func (t Targets) wants(node env.NodeID) bool {
	return slices.Contains(t.Voters, node) || slices.Contains(t.Learners, node)
}

func (r *Replica) targets() Targets {
	if r.cfg.Targets == nil {
		return Targets{}
	}
	return r.cfg.Targets()
}

// Reconsider is called when the target replicas may have changed. It wakes the group if this
// replica is a quiescent leader and the members are not the target replicas.
func (r *Replica) Reconsider() {
	if r.Quiescent() && r.role == env.Leader && !r.membersSettled() {
		r.noteActivity()
	}
}

// nextChange returns the next change of the membership, or nil if none is needed. It depends
// only on the present state.
func (r *Replica) nextChange(now time.Duration) *raftpb.ConfChangeV2 {
	if r.members.Joint() {
		return r.leaveJoint()
	}
	t := r.targets()
	for _, step := range [...]func(time.Duration, Targets) *raftpb.ConfChangeV2{
		r.promoteLearner, r.replaceLost, r.removeLost, r.addLearner, r.swapVoters, r.removeLearner,
	} {
		if cc := step(now, t); cc != nil {
			return cc
		}
	}
	return nil
}

// leaveJoint returns the change that ends a joint configuration. If the change would remove this
// leader, leaveJoint requests a transfer of leadership instead. Without the transfer, the leader
// would step down as soon as it has applied the change, and the group would have no leader until
// the next election. That election might even need the vote of the removed leader, because members
// that have not applied the change still count this leader as a voter.
func (r *Replica) leaveJoint() *raftpb.ConfChangeV2 {
	if voters, _ := splitIDs(r.members.Members); slices.Contains(voters, r.cfg.Self) {
		return r.members.Leave()
	}
	r.changes.handOver = true
	return nil
}

// waitForPair is how long the first learner of a group with a single voter waits for a second
// learner, so that both become voters in one change.
const waitForPair = time.Minute

// promoteLearner returns a change that makes a learner a voter after it has caught up. If the group
// has enough voters already, promoteLearner returns nil, and swapVoters exchanges a voter for the
// learner.
//
// If a group has a single voter but should have three or more, it gets two new voters in one
// change. With only one new voter, the group would have two voters and need the votes of both, so
// the loss of either disk would stop it for good. So the first learner waits for a second one, but
// not for ever, because records are acknowledged with a single copy meanwhile. If min ISR is above
// 1, the first learner does not wait at all, because the group refuses all writes until it has a
// second voter.
func (r *Replica) promoteLearner(now time.Duration, t Targets) *raftpb.ConfChangeV2 {
	voters, _ := splitIDs(r.members.Members)
	size := len(t.Voters)
	if t.none() {
		size = len(r.members.Members)
	}
	if len(voters) >= size {
		return nil
	}
	ready := r.promotable(now, t)
	alone := len(voters) == 1 && size > 2
	var cc *raftpb.ConfChangeV2
	var err error
	switch {
	case len(ready) == 0 || alone && len(ready) == 1 && r.cfg.MinISR == 1 && r.keptUpFor(now, ready[0]) < waitForPair:
		return nil
	case alone && len(ready) > 1:
		cc, err = r.members.Swap(ready[:2], nil)
	default:
		cc, err = r.members.Promote(ready[0])
	}
	if err != nil {
		return nil
	}
	return cc
}

// promotable returns the learners that should be voters and have caught up.
func (r *Replica) promotable(now time.Duration, t Targets) (ready []env.ReplicaID) {
	for _, m := range r.members.Members {
		if m.Learner && (t.none() || slices.Contains(t.Voters, m.Node)) && r.canVote(now, m.ID) {
			ready = append(ready, m.ID)
		}
	}
	return ready
}

// canVote reports whether a learner may become a voter. The learner must have caught up, and its
// node must not have reported that the learner is lost.
func (r *Replica) canVote(now time.Duration, id env.ReplicaID) bool {
	return r.caughtUp(now, id) && r.changes.reportOf(r.members.Node(id), id) == nil
}

// replaceLost returns a change that replaces a lost member by a new learner on the same node. A
// member that should leave the group anyway is not replaced.
func (r *Replica) replaceLost(_ time.Duration, t Targets) *raftpb.ConfChangeV2 {
	for i := range r.changes.reports {
		l := &r.changes.reports[i]
		if l.Replica == 0 || (!t.none() && !t.wants(l.Node)) {
			continue
		}
		m, _ := r.members.OnNode(l.Node)
		cc, err := r.members.Replace(m.ID, l.member())
		if err == nil && m.ID == l.Replica && m.ID != r.cfg.Self {
			return cc
		}
	}
	return nil
}

// addLearner returns a change that adds a learner to the group. The learner's node must be one that
// should have a replica, and must have reported that it has none.
func (r *Replica) addLearner(_ time.Duration, t Targets) *raftpb.ConfChangeV2 {
	for i := range r.changes.reports {
		l := &r.changes.reports[i]
		if _, member := r.members.OnNode(l.Node); member || !t.wants(l.Node) {
			continue
		}
		if cc, err := r.members.Add(l.member()); err == nil {
			return cc
		}
	}
	return nil
}

// swapVoters returns a joint change after which the target replicas are the voters. Before it returns
// the change, four conditions must hold:
//
//   - All target replicas are members.
//   - The learners among them have caught up.
//   - A majority of them respond (see enoughRespond).
//   - If a voter is removed, those that stay have good copies (see mayRemove).
func (r *Replica) swapVoters(now time.Duration, t Targets) *raftpb.ConfChangeV2 {
	if t.none() {
		return nil
	}
	var promoted, removed []env.ReplicaID
	present := 0
	for _, m := range r.members.Members {
		wanted := slices.Contains(t.Voters, m.Node)
		switch {
		case wanted && m.Learner && !r.canVote(now, m.ID):
			return nil
		case wanted && m.Learner:
			promoted = append(promoted, m.ID)
			present++
		case wanted:
			present++
		case !m.Learner:
			removed = append(removed, m.ID)
		}
	}
	if len(promoted)+len(removed) == 0 {
		r.changes.exchange = exchange{}
		return nil
	}
	if present < len(t.Voters) || !r.enoughRespond(now, r.changes.exchangePlanned(now, t.Voters), t.Voters) {
		return nil
	}
	if len(removed) > 0 && !r.mayRemove(now, t, Removal{Fewer: len(removed) > len(promoted)}) {
		return nil
	}
	cc, err := r.members.Swap(promoted, removed)
	if err != nil {
		return nil
	}
	return cc
}

// removeLearner returns a change that removes a learner that is not a target replica.
func (r *Replica) removeLearner(now time.Duration, t Targets) *raftpb.ConfChangeV2 {
	if t.none() {
		return nil
	}
	for _, m := range r.members.Members {
		if m.Learner && !t.wants(m.Node) && r.mayDismiss(now, t, m) {
			if cc, err := r.members.Dismiss(m.ID); err == nil {
				return cc
			}
		}
	}
	return nil
}

// removeLost returns a change that removes a lost voter. While a voter that never votes again is a
// member, a quorum needs more of the other voters.
//
// But a node in Targets.Lost may still run and be a part of the quorum, because an operator can remove
// any node by force. So a majority of the remaining voters must respond.
func (r *Replica) removeLost(now time.Duration, t Targets) *raftpb.ConfChangeV2 {
	c := &r.changes
	lost := r.lostVoters(t)
	switch {
	case len(lost) == 0:
		c.lostSince = 0
	case c.lostSince == 0:
		c.lostSince = now
	}
	for _, id := range lost {
		if !r.enoughRespond(now, c.lostSince, r.votersWithout(id)) {
			continue
		}
		if cc, err := r.members.Swap(nil, []env.ReplicaID{id}); err == nil {
			return cc
		}
	}
	return nil
}

// lostVoters returns the other voters that are lost and are not target replicas. A voter is lost if
// its node has reported this, or if the node is in Targets.Lost.
func (r *Replica) lostVoters(t Targets) (lost []env.ReplicaID) {
	if t.none() {
		return nil
	}
	for _, m := range r.members.Members {
		if m.Learner || m.ID == r.cfg.Self || t.wants(m.Node) {
			continue
		}
		if r.changes.reportOf(m.Node, m.ID) != nil || slices.Contains(t.Lost, m.Node) {
			lost = append(lost, m.ID)
		}
	}
	return lost
}

// votersWithout returns the nodes of all voters but the given one.
func (r *Replica) votersWithout(id env.ReplicaID) (nodes []env.NodeID) {
	for _, m := range r.members.Members {
		if !m.Learner && m.ID != id {
			nodes = append(nodes, m.Node)
		}
	}
	return nodes
}

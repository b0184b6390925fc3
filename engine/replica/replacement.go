package replica

import (
	"slices"
	"time"

	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/membership"
	"github.com/lockstep-log/lockstep/engine/wire"
)

// Lost is a node's report that it needs a new replica of a group. Either the node has none, or its
// replica must not send messages any more, because it may have forgotten a vote or an
// acknowledgement.
type Lost struct {
	Group             env.GroupID
	Node              env.NodeID
	Replica           env.ReplicaID // id of the lost replica; 0 if unknown
	Disk, Incarnation uint64        // disk and incarnation of the process that sent the report
	Nonce             uint64        // number of the report; the answer (Grant) contains the same number
	At                time.Duration // time at which the report arrived, by the monotonic clock
}

// Grant is the answer to a report (Lost). It contains the new id of the node's replica. Only the
// process that sent the report may use it.
type Grant struct {
	Group                    env.GroupID
	Old, New                 env.ReplicaID
	Disk, Incarnation, Nonce uint64
	Index                    uint64 // index of the membership that contains the new id
}

// reportLife is how long a report is valid. A node repeats its report while it needs a new replica.
const reportLife = 10 * time.Second

// Lost handles the report of a node that needs a new replica. If the leader has already applied the
// replacement, Lost returns the new replica id (a Grant) and true, even if the node asks several
// times. Otherwise it stores the report, and sends the grant once the replacement is applied.
//
// A late or repeated report is safe. At worst it causes the replacement of a healthy voter, and the
// group has less redundancy for a moment. Only the process that sent the report accepts the grant.
func (r *Replica) Lost(l Lost) (Grant, bool) {
	r.noteLostFirstVoter(l.Node)
	m, ok := r.members.OnNode(l.Node)
	if r.CheckLeader() != nil || l.Group != r.cfg.Group || (!ok && !r.targets().wants(l.Node)) || m.ID == r.cfg.Self {
		return Grant{}, false
	}
	if grant, granted := r.grantFor(l); granted {
		return grant, true
	}
	if ok && ((m.Disk == l.Disk && l.Incarnation < m.Incarnation) || l.Replica >= r.members.Next) {
		return Grant{}, false // the report is from an earlier process of the node, or this leader is outdated
	}
	r.noteActivity()
	// If the group has a member on the node, this member must be replaced, even if the report names
	// another id. If the group has no member on the node yet, m.ID is 0.
	l.Replica, l.At = m.ID, r.now()
	r.changes.addReport(l)
	return Grant{}, false
}

// grantFor returns the answer to a report, if the membership has a new replica for the process that has sent it.
func (r *Replica) grantFor(l Lost) (Grant, bool) {
	m, ok := r.members.OnNode(l.Node)
	if !ok || m.Disk != l.Disk || m.Incarnation != l.Incarnation || m.ID == l.Replica {
		return Grant{}, false
	}
	return Grant{Group: l.Group, Old: l.Replica, New: m.ID, Disk: l.Disk, Incarnation: l.Incarnation, Nonce: l.Nonce, Index: r.members.Index}, true
}

// Message returns the grant as a message to the node that has asked for it.
func (g Grant) Message() wire.Message {
	return wire.Message{Group: g.Group, Control: &wire.Grant{
		Old: g.Old, New: g.New, Nonce: g.Nonce, Disk: g.Disk, Incarnation: g.Incarnation, Index: g.Index,
	}}
}

// sendGrants is called when the membership has changed. It answers the reports that waited for this change.
func (r *Replica) sendGrants() {
	for _, l := range r.changes.reports {
		if grant, ok := r.grantFor(l); ok {
			r.cfg.Host.Send(l.Node, grant.Message())
		}
	}
}

// addReport stores a report. It replaces an older report of the same node.
func (c *changes) addReport(l Lost) {
	for i := range c.reports {
		if c.reports[i].Node == l.Node {
			c.reports[i] = l
			return
		}
	}
	c.reports = append(c.reports, l)
}

// reportOf returns the report about a member on a node, or nil.
func (c *changes) reportOf(node env.NodeID, id env.ReplicaID) *Lost {
	for i := range c.reports {
		if c.reports[i].Node == node && c.reports[i].Replica == id {
			return &c.reports[i]
		}
	}
	return nil
}

// member returns the new member for the node that sent the report. The new member gets its id when
// the membership is changed.
func (l *Lost) member() membership.Member {
	return membership.Member{Node: l.Node, Disk: l.Disk, Incarnation: l.Incarnation}
}

// forgetFinished removes old entries from two lists. From changes.reports, it removes reports that
// need no change of the membership any more, and reports that were not repeated within reportLife.
// From changes.caughtUp, it removes replicas that are not learners any more. Old reports would keep
// the group awake. Old entries of either list would make the leader take part in every tick.
// forgetFinished also gives up an exchange of voters that are not the target replicas any more.
func (r *Replica) forgetFinished(now time.Duration) {
	c := &r.changes
	c.reports = slices.DeleteFunc(c.reports, func(l Lost) bool { return now-l.At > reportLife || r.settled(l) })
	c.caughtUp = slices.DeleteFunc(c.caughtUp, func(s streak) bool {
		m, member := r.members.Member(s.id)
		return !member || !m.Learner
	})
	if !slices.Equal(c.exchange.voters, r.targets().Voters) {
		c.exchange = exchange{}
	}
}

// settled reports whether a node's report that it needs a new replica (Lost) needs no change of the
// membership any more. There are two such cases. In the first case, the group already has a new
// replica on the node. If the grant was lost, the node gets it when it repeats the report. In the
// second case, the group neither has nor needs a replica on the node.
func (r *Replica) settled(l Lost) bool {
	if m, member := r.members.OnNode(l.Node); member {
		return m.ID != l.Replica
	}
	return !r.targets().wants(l.Node)
}

package groupmodel

import (
	"bytes"
	"fmt"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lockstep-log/lockstep/checker"
	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/groups"
)

// Asked is called when a node begins to handle a request of a client. The node's answer must be passed to the
// returned function before the client gets it.
func (m *Model) Asked(node env.NodeID, body kmsg.Request) (answered func(kmsg.Response)) {
	r := &request{node: node, at: m.Local(node), trueAt: m.Now(), group: groupOf(body), body: body}
	if q, ok := body.(*kmsg.TxnOffsetCommitRequest); ok { // the oracle exactly-once judges which of them take effect
		for _, t := range q.Topics {
			for _, p := range t.Partitions {
				h, at := m.homeOf(q.Group), place{q.Group, t.Topic, p.Partition}
				h.commits[at] = append(h.commits[at], &commit{request: r, offset: p.Offset, epoch: p.LeaderEpoch, metadata: text(p.Metadata), keep: -1})
			}
		}
	}
	if !concerns(body) {
		return func(kmsg.Response) {}
	}
	var c *coordinator
	if q, ok := body.(*kmsg.JoinGroupRequest); ok && q.MemberID == "" && q.InstanceID != nil {
		for _, o := range m.pending {
			if o.node == node && o.group == r.group {
				o.rejoined = append(o.rejoined, *q.InstanceID)
			}
		}
	}
	m.pending = append(m.pending, r)
	if q, ok := body.(*kmsg.DeleteGroupsRequest); ok {
		r.doomed = map[string]*groups.Group{}
		for _, id := range q.Groups {
			r.doomed[id] = m.stored(node, id)
		}
	}
	if r.group != "" {
		r.before = m.stored(node, r.group)
		h := m.homeOf(r.group)
		if c = h.at(node); c != nil {
			r.newest = c.talk(r.group).newest
			c.hear(r)
		}
		if q, ok := body.(*kmsg.OffsetCommitRequest); ok {
			r.waited = c != nil && c.waits(q.Group, q.MemberID)
			h.asked(r, q)
		}
	}
	return func(a kmsg.Response) {
		if r.ended = unsure(a); !r.ended {
			m.pending = slices.DeleteFunc(m.pending, func(o *request) bool { return o == r })
		}
		if r.group == "" {
			m.described(r, a)
			return
		}
		if c = m.homeOf(r.group).at(node); c != nil {
			c.judge(r, a)
		}
	}
}

// unsure reports whether an answer leaves open what the request has caused. The coordinator has then given up the
// replication of a change, and it may still succeed.
func unsure(answer kmsg.Response) bool {
	switch a := answer.(type) {
	case *kmsg.ConsumerGroupHeartbeatResponse:
		return passing(a.ErrorCode)
	case *kmsg.LeaveGroupResponse:
		return true
	case *kmsg.OffsetDeleteResponse:
		return passing(a.ErrorCode)
	case *kmsg.DeleteGroupsResponse:
		return slices.ContainsFunc(a.Groups, func(g kmsg.DeleteGroupsResponseGroup) bool { return passing(g.ErrorCode) })
	}
	return false
}

// concerns reports whether a request is about consumer groups.
func concerns(body kmsg.Request) bool {
	switch body.(type) {
	case *kmsg.DescribeGroupsRequest, *kmsg.ListGroupsRequest, *kmsg.DeleteGroupsRequest, *kmsg.ConsumerGroupDescribeRequest, *kmsg.OffsetFetchRequest:
		return true
	}
	return groupOf(body) != ""
}

// groupOf returns the group of a request that is always about a single one, and otherwise "".
func groupOf(body kmsg.Request) string {
	switch q := body.(type) {
	case *kmsg.JoinGroupRequest:
		return q.Group
	case *kmsg.SyncGroupRequest:
		return q.Group
	case *kmsg.HeartbeatRequest:
		return q.Group
	case *kmsg.LeaveGroupRequest:
		return q.Group
	case *kmsg.OffsetCommitRequest:
		return q.Group
	case *kmsg.OffsetDeleteRequest:
		return q.Group
	case *kmsg.ConsumerGroupHeartbeatRequest:
		return q.Group
	}
	return ""
}

// judge judges the answer to a request about a single group.
func (c *coordinator) judge(r *request, answer kmsg.Response) {
	t, have := c.talk(r.group), c.m.stored(c.node, r.group)
	if have == nil {
		have = &groups.Group{ID: r.group}
	}
	problem, code := "", int16(0)
	switch a := answer.(type) {
	case *kmsg.JoinGroupResponse:
		problem, code = c.joined(t, r, have, a), a.ErrorCode
	case *kmsg.SyncGroupResponse:
		problem, code = c.synced(t, r.body.(*kmsg.SyncGroupRequest), have, a), a.ErrorCode
	case *kmsg.HeartbeatResponse:
		problem, code = c.beaten(t, r, have, a), a.ErrorCode
	case *kmsg.LeaveGroupResponse:
		problem, code = c.left(r, have, a), a.ErrorCode
	case *kmsg.ConsumerGroupHeartbeatResponse:
		problem, code = c.told(t, r, have, a), a.ErrorCode
	case *kmsg.OffsetCommitResponse:
		c.committed(t, r, have, a)
		return
	case *kmsg.OffsetDeleteResponse:
		c.m.rule(checker.CommittedOffsets, r.group, c.deleted(t, r, have, a))
		return
	}
	if problem != "" {
		problem = fmt.Sprintf("node %d, %s: %s", c.node, kmsg.NameForKey(r.body.Key()), problem)
	}
	if problem != "" || !passing(code) {
		c.m.rule(checker.GroupOwnership, r.group, problem)
	}
}

// accepted is called when a member has got an answer that is not an error.
func (c *coordinator) accepted(t *talk, r *request, id string) *member {
	e := t.member(id)
	e.heard = max(e.heard, r.at)
	// A later request shows that the member has stayed, unless it has overtaken the one that removes it.
	overtakes := slices.Contains(c.m.pending, e.leavesBy) && !e.leavesBy.ended
	if r.at > e.leaves && !overtakes {
		e.leaves = 0
	}
	if record := c.m.homeOf(r.group).groups[r.group]; record != nil {
		if last := len(record.uses) - 1; last < 0 || c.m.Now()-record.uses[last] > time.Second {
			record.uses = append(record.uses, c.m.Now())
		}
	}
	return e
}

// sure reports whether somebody is certainly a member in this generation of the classic protocol. Then the
// coordinator must know the member.
func (c *coordinator) sure(t *talk, g *groups.Group, id string, generation int32) bool {
	i := slices.IndexFunc(g.Members, func(s groups.Member) bool { return s.ID == id })
	if i < 0 || g.Members[i].SessionMs == 0 || g.Generation != generation || t.newest > generation || t.member(id).leaves > 0 {
		return false
	}
	now, s := c.m.Local(c.node), &g.Members[i]
	return now < c.sessionEnd(t, g.ID, s) && now < c.unrestSince(t, g)+rebalanceOf(s)
}

// in reports whether somebody may be a member in this generation of the classic protocol. The parameter `newest` is
// the newest generation that was announced.
func (t *talk) in(g *groups.Group, id string, generation, newest int32) bool {
	stored := g.Generation == generation && slices.ContainsFunc(g.Members, func(s groups.Member) bool { return s.ID == id })
	d := t.rounds[generation]
	return generation >= max(newest, g.Generation) && (stored || d != nil && d.members[id])
}

// strange returns what is wrong if a member of the classic protocol gets an error code, or "".
func (c *coordinator) strange(t *talk, have *groups.Group, id string, generation int32, code int16) string {
	switch groups.Code(code) {
	case groups.UnknownMemberID, groups.IllegalGeneration, groups.FencedInstanceID:
		if c.sure(t, have, id, generation) {
			return fmt.Sprintf("member %s gets the error code %d, although it is in generation %d and was not silent", id, code, generation)
		}
	case groups.RebalanceInProgress:
		if c.sure(t, have, id, generation) && c.unrestSince(t, have) == never {
			return fmt.Sprintf("member %s has to join again, although nobody has joined or left since generation %d", id, generation)
		}
	default: // the other codes do not depend on who is a member
	}
	return ""
}

func (c *coordinator) joined(t *talk, r *request, have *groups.Group, a *kmsg.JoinGroupResponse) string {
	q := r.body.(*kmsg.JoinGroupRequest)
	if a.ErrorCode != 0 {
		if c.m.Local(c.node) == r.at { // a request that was refused at once has not begun a rebalance
			delete(t.causes, r)
		}
		return c.strange(t, have, q.MemberID, have.Generation, a.ErrorCode)
	}
	e := c.accepted(t, r, a.MemberID)
	e.heard, e.instance = c.m.Local(c.node), text(q.InstanceID)
	if q.MemberID == "" {
		e.joins = append(e.joins, q)
		t.ousted[e.instance] = max(t.ousted[e.instance]-1, 0)
	}
	d := t.rounds[a.Generation]
	switch {
	case d != nil && (d.leader == a.LeaderID && d.protocol == text(a.Protocol)):
	case a.Generation == have.Generation && t.newest <= have.Generation:
		delete(t.causes, r) // the member continues in a generation that is stored already
		if !t.in(have, a.MemberID, a.Generation, t.newest) {
			return fmt.Sprintf("member %s continues in generation %d, in which it is not", a.MemberID, a.Generation)
		}
		return ""
	case d != nil:
		return fmt.Sprintf("generation %d has the leader %s for one member and %s for another", a.Generation, d.leader, a.LeaderID)
	case a.Generation <= max(t.newest, have.Generation):
		return fmt.Sprintf("generation %d is announced after generation %d", a.Generation, max(t.newest, have.Generation))
	default:
		d = &round{leader: a.LeaderID, protocol: text(a.Protocol), members: map[string]bool{}, unrest: c.unrestSince(t, have), at: c.m.Local(c.node)}
		t.rounds[a.Generation], t.newest = d, a.Generation
		clear(t.causes)
	}
	d.members[a.MemberID] = true
	for i := range a.Members {
		d.listed = append(d.listed, a.Members[i].MemberID)
	}
	return ""
}

func (c *coordinator) synced(t *talk, q *kmsg.SyncGroupRequest, have *groups.Group, a *kmsg.SyncGroupResponse) string {
	if a.ErrorCode != 0 {
		repeated := c.waits(q.Group, q.MemberID) // only the newest request gets the partitions
		if repeated {
			return ""
		}
		return c.strange(t, have, q.MemberID, q.Generation, a.ErrorCode)
	}
	t.member(q.MemberID).heard = c.m.Local(c.node)
	if d := t.rounds[q.Generation]; d != nil {
		d.told = true
	}
	i := slices.IndexFunc(have.Members, func(s groups.Member) bool { return s.ID == q.MemberID })
	switch {
	case i < 0 || have.Generation != q.Generation:
		return fmt.Sprintf("member %s gets its partitions in generation %d, which is not replicated", q.MemberID, q.Generation)
	case !bytes.Equal(have.Members[i].Assignment, a.MemberAssignment):
		return fmt.Sprintf("member %s gets other partitions in generation %d than those that are replicated", q.MemberID, q.Generation)
	}
	return ""
}

func (c *coordinator) beaten(t *talk, r *request, have *groups.Group, a *kmsg.HeartbeatResponse) string {
	q := r.body.(*kmsg.HeartbeatRequest)
	if a.ErrorCode != 0 && groups.Code(a.ErrorCode) != groups.RebalanceInProgress {
		return c.strange(t, have, q.MemberID, q.Generation, a.ErrorCode)
	}
	problem := c.strange(t, have, q.MemberID, q.Generation, a.ErrorCode)
	if !t.in(have, q.MemberID, q.Generation, t.newest) {
		problem = fmt.Sprintf("a heartbeat of %s in generation %d is accepted, although there is no such member in the newest one", q.MemberID, q.Generation)
	}
	c.accepted(t, r, q.MemberID)
	return problem
}

func (c *coordinator) left(r *request, have *groups.Group, a *kmsg.LeaveGroupResponse) string {
	q := r.body.(*kmsg.LeaveGroupRequest)
	one := func(id, instance string, code int16) string {
		gone := !slices.ContainsFunc(have.Members, func(s groups.Member) bool {
			// A static member may have joined again meanwhile, and that may be replicated together with its departure.
			again := slices.Contains(r.rejoined, instance) && (r.before == nil || !slices.ContainsFunc(r.before.Members, func(o groups.Member) bool { return o.ID == s.ID }))
			return s.SessionMs > 0 && (s.ID == id || id == "" && s.Instance == instance && !again)
		})
		// The coordinator gives up the replication after about five seconds, or at once if it has no room for the entry. The
		// member has left all the same.
		if code == 0 && !gone && !c.m.skips(unreplicatedLeave, c.m.Local(c.node)-r.at >= replicationTakes-time.Second || c.m.Congested(c.node, c.m.homeOf(r.group).number)) {
			return fmt.Sprintf("%s%s has left, but this is not replicated", id, instance)
		}
		return ""
	}
	if q.Version < 3 {
		return one(q.MemberID, "", a.ErrorCode)
	}
	for i := range a.Members {
		if problem := one(a.Members[i].MemberID, text(a.Members[i].InstanceID), a.Members[i].ErrorCode); problem != "" {
			return problem
		}
	}
	return ""
}

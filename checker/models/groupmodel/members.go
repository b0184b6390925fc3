package groupmodel

import (
	"bytes"
	"fmt"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lockstep-log/lockstep/checker"
	"github.com/lockstep-log/lockstep/engine/groups"
)

// judgeMembers judges how an entry has changed the members of a group.
func (m *Model) judgeMembers(c *coordinator, t *talk, was, now *groups.Group) {
	rule := func(problem string) { m.rule(checker.GroupOwnership, was.ID, problem) }
	for i := range was.Members {
		rule(c.goes(t, was, &was.Members[i], now))
	}
	if was.Consumers != nil {
		for _, s := range was.Consumers.Members {
			rule(c.consumerGoes(t, was.ID, s, now.Consumers.Find(s.ID)))
		}
	}
	if now.Consumers != nil {
		rule(c.joins(was, now))
		rule(shared(now))
		return
	}
	if len(now.Members) > 0 {
		rule(c.announced(t, was, now))
	}
}

// goes checks that a member of the classic protocol is removed only if it has left, if it was silent for the
// length of its session timeout, or if it has not joined again within its rebalance timeout.
func (c *coordinator) goes(t *talk, g *groups.Group, s *groups.Member, next *groups.Group) string {
	stays := slices.ContainsFunc(next.Members, func(o groups.Member) bool { return o.ID == s.ID && o.SessionMs > 0 })
	e, now := t.member(s.ID), c.m.Local(c.node)
	end, unrest, until := c.sessionEnd(t, g.ID, s), c.unrestSince(t, g), now
	if d := t.rounds[next.Generation]; d != nil && next.Generation > g.Generation {
		unrest, until = d.unrest, d.at
	}
	if stays || s.SessionMs == 0 || e.leaves > 0 || t.oustedUnseen(s) || end <= now || unrest+rebalanceOf(s) <= until {
		return ""
	}
	return fmt.Sprintf("member %s is removed %v before its session ends, and it had more time to join again", s.ID, end-now)
}

func rebalanceOf(s *groups.Member) time.Duration { return time.Duration(s.RebalMs) * time.Millisecond }

// announced checks the members of a generation of the classic protocol. They must be those who were told of it,
// with the partitions that its leader has chosen. Once a member knows its partitions, members can only leave, or be
// replaced by another process with the same instance id. Before that, the leader may send others, because the
// coordinator may have reported a failure although the first ones were replicated.
func (c *coordinator) announced(t *talk, was, now *groups.Group) string {
	d := t.rounds[now.Generation]
	if now.Generation == was.Generation && was.Consumers == nil && (d == nil || d.told) {
		for i := range now.Members {
			s := &now.Members[i]
			if !slices.ContainsFunc(was.Members, func(o groups.Member) bool {
				return (o.ID == s.ID || s.Instance != "" && o.Instance == s.Instance) && bytes.Equal(o.Assignment, s.Assignment)
			}) {
				return fmt.Sprintf("member %s gets other partitions in the same generation, %d", s.ID, now.Generation)
			}
		}
		return ""
	}
	if d == nil {
		return fmt.Sprintf("generation %d is stored, but no member was told of it", now.Generation)
	}
	for i := range now.Members {
		s := &now.Members[i]
		absent := s.Instance != "" && (t.member(s.ID).heard > 0 || slices.ContainsFunc(was.Members, func(o groups.Member) bool { return o.ID == s.ID }))
		if !d.members[s.ID] && !absent {
			return fmt.Sprintf("member %s is in generation %d, which it has not joined", s.ID, now.Generation)
		}
		// A static member that has missed the rebalance keeps its subscription, even if its join has arrived since.
		keeps := !d.members[s.ID] && slices.ContainsFunc(was.Members, func(o groups.Member) bool {
			return o.ID == s.ID && slices.ContainsFunc(o.Protocols, func(p groups.Protocol) bool {
				return p.Name == now.Protocol && bytes.Equal(p.Metadata, s.Metadata)
			})
		})
		if !keeps && !t.member(s.ID).subscribed(now.Protocol, s.Metadata) {
			return fmt.Sprintf("the subscription of member %s in generation %d is not the one that it has sent", s.ID, now.Generation)
		}
	}
	for id := range d.members { //lockstep:unordered at most the name in the message differs, and the list is sorted then
		if !slices.ContainsFunc(now.Members, func(o groups.Member) bool { return o.ID == id }) {
			return fmt.Sprintf("generation %d has %d members, but others were told that they are in it", now.Generation, len(now.Members))
		}
	}
	if now.Leader != d.leader || now.Protocol != d.protocol {
		return fmt.Sprintf("generation %d has the leader %s and the assignor %s, but its members know %s and %s", now.Generation, now.Leader, now.Protocol, d.leader, d.protocol)
	}
	if !slices.ContainsFunc(d.assignments, func(all map[string][]byte) bool {
		return !slices.ContainsFunc(now.Members, func(o groups.Member) bool { return !bytes.Equal(o.Assignment, all[o.ID]) })
	}) {
		return fmt.Sprintf("the partitions in generation %d are not those that its leader has chosen", now.Generation)
	}
	return ""
}

// subscribed reports whether the member has joined with this subscription. If the coordinator has not heard the
// member join, nobody can say.
func (e *member) subscribed(protocol string, metadata []byte) bool {
	return len(e.joins) == 0 || slices.ContainsFunc(e.joins, func(q *kmsg.JoinGroupRequest) bool {
		return slices.ContainsFunc(q.Protocols, func(p kmsg.JoinGroupRequestProtocol) bool {
			return p.Name == protocol && bytes.Equal(p.Metadata, metadata)
		})
	})
}

// mayRemove reports whether a member of the consumer protocol has left, was silent for the session timeout, or did not
// give up partitions in time. The coordinator may then refuse its requests, even before its removal is replicated.
func (c *coordinator) mayRemove(t *talk, s *groups.Consumer) bool {
	e, now := t.member(s.ID), c.m.Local(c.node)
	overdue := len(s.Revoking) > 0 && now >= max(c.began, e.revokes)+time.Duration(s.RebalanceMs)*time.Millisecond
	return e.leaves > 0 || c.consumerEnd(t, s) <= now || overdue
}

// consumerGoes checks what a change takes away from a member of the consumer protocol. A member
// loses a partition only after it has said that it does not read the partition any more.
func (c *coordinator) consumerGoes(t *talk, group string, s, next *groups.Consumer) string {
	e := t.member(s.ID)
	now := c.m.Local(c.node)
	if next == nil {
		if c.mayRemove(t, s) {
			return ""
		}
		return fmt.Sprintf("member %s is removed %v before its session ends", s.ID, c.consumerEnd(t, s)-now)
	}
	if len(next.Revoking) > 0 && !slices.Equal(next.Revoking, s.Revoking) {
		e.revokes, e.revoked = now, now
		c.heartbeats(group, s.ID, func(r *request, _ *kmsg.ConsumerGroupHeartbeatRequest) bool {
			e.revokes = min(e.revokes, r.at)
			return false
		})
	}
	has := slices.Concat(next.Assigned, next.Revoking)
	for _, p := range slices.Concat(s.Assigned, s.Revoking) {
		if !slices.Contains(has, p) && !c.heartbeats(group, s.ID, func(_ *request, q *kmsg.ConsumerGroupHeartbeatRequest) bool {
			return q.MemberEpoch == -2 || q.Topics != nil && !owns(q, p)
		}) {
			return fmt.Sprintf("partition %d of topic %d is taken from member %s, which may still read it", p.Number, p.Topic, s.ID)
		}
	}
	return ""
}

// heartbeats reports whether one of a member's heartbeats without an answer meets a condition.
func (c *coordinator) heartbeats(group, member string, meets func(*request, *kmsg.ConsumerGroupHeartbeatRequest) bool) bool {
	return slices.ContainsFunc(c.m.pending, func(r *request) bool {
		q, ok := r.body.(*kmsg.ConsumerGroupHeartbeatRequest)
		return ok && r.node == c.node && r.group == group && q.MemberID == member && meets(r, q)
	})
}

// joins checks that each new member of the consumer protocol has asked to join.
func (c *coordinator) joins(was, now *groups.Group) string {
	for _, s := range now.Consumers.Members {
		joins := func(_ *request, q *kmsg.ConsumerGroupHeartbeatRequest) bool { return q.MemberEpoch == 0 }
		if was.Consumers.Find(s.ID) == nil && !c.heartbeats(now.ID, s.ID, joins) && !c.heartbeats(now.ID, "", joins) {
			return fmt.Sprintf("member %s is in the group, although it has not asked to join", s.ID)
		}
	}
	return ""
}

// shared checks that no partition belongs to two members, neither now nor in the target assignment.
func shared(g *groups.Group) string {
	owners, targets := map[groups.Partition]string{}, map[groups.Partition]string{}
	for _, s := range g.Consumers.Members {
		for _, p := range slices.Concat(s.Assigned, s.Revoking) {
			if other, taken := owners[p]; taken && other != s.ID {
				return fmt.Sprintf("the members %s and %s both have partition %d of topic %d", other, s.ID, p.Number, p.Topic)
			}
			owners[p] = s.ID
		}
		for _, p := range s.Target {
			if other, taken := targets[p]; taken {
				return fmt.Sprintf("the members %s and %s should both get partition %d of topic %d", other, s.ID, p.Number, p.Topic)
			}
			targets[p] = s.ID
		}
		if s.Epoch > g.Generation {
			return fmt.Sprintf("member %s has epoch %d, which is beyond that of the group, %d", s.ID, s.Epoch, g.Generation)
		}
	}
	return ""
}

// owns reports whether a heartbeat says that its member reads a partition.
func owns(q *kmsg.ConsumerGroupHeartbeatRequest, p groups.Partition) bool {
	return slices.ContainsFunc(q.Topics, func(t kmsg.ConsumerGroupHeartbeatRequestTopic) bool {
		return topicOf(t.TopicID) == p.Topic && slices.Contains(t.Partitions, p.Number)
	})
}

// welcome begins the sessions of new members. If the coordinator has chosen the id of a member, no request has named it yet.
func (c *coordinator) welcome(t *talk, was, now *groups.Group) {
	begin := func(id string) {
		if e := t.member(id); e.asked == 0 {
			e.asked = c.m.Local(c.node)
		}
	}
	for _, s := range now.Members {
		if !slices.ContainsFunc(was.Members, func(o groups.Member) bool { return o.ID == s.ID }) {
			begin(s.ID)
		}
	}
	if now.Consumers != nil {
		for _, s := range now.Consumers.Members {
			if was.Consumers.Find(s.ID) == nil {
				begin(s.ID)
				c.markReplaced(t, now.ID, s)
			}
		}
	}
}

// markReplaced marks a new static member as leaving if another process has already asked for its place. When that
// request arrived, markLeaving did not know the member.
func (c *coordinator) markReplaced(t *talk, group string, s *groups.Consumer) {
	for _, r := range c.m.pending {
		q, ok := r.body.(*kmsg.ConsumerGroupHeartbeatRequest)
		joins := ok && r.node == c.node && r.group == group && q.MemberEpoch == 0
		replaces := joins && s.Instance != "" && text(q.InstanceID) == s.Instance && q.MemberID != s.ID
		if e := t.member(s.ID); replaces && r.at >= e.leaves {
			e.leaves = max(r.at, 1)
			e.leavesBy = r
		}
	}
}

package groupmodel

import (
	"fmt"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lockstep-log/lockstep/checker"
	"github.com/lockstep-log/lockstep/engine/groups"
)

// told judges the answer to a heartbeat of the consumer protocol. The answer must be what is replicated.
func (c *coordinator) told(t *talk, r *request, have *groups.Group, a *kmsg.ConsumerGroupHeartbeatResponse) string {
	q := r.body.(*kmsg.ConsumerGroupHeartbeatRequest)
	id := text(a.MemberID)
	if a.ErrorCode != 0 {
		return c.refuses(t, r, have, a.ErrorCode)
	}
	s := have.Consumers.Find(id)
	if q.MemberEpoch < 0 {
		if q.MemberEpoch == -1 && s != nil && !c.heartbeats(r.group, id, func(_ *request, o *kmsg.ConsumerGroupHeartbeatRequest) bool { return o.MemberEpoch == 0 }) {
			return fmt.Sprintf("member %s has left, but this is not replicated", id)
		}
		return ""
	}
	e := c.accepted(t, r, id)
	e.instance = text(q.InstanceID)
	// Another heartbeat that was answered first may have raised the epoch, too. As in Kafka, only the last two are valid.
	overtaken := s != nil && s.Previous > q.MemberEpoch && slices.Contains(e.told, s.Previous)
	others := c.heartbeats(r.group, id, func(*request, *kmsg.ConsumerGroupHeartbeatRequest) bool { return true })
	e.told = slices.Compact(append(e.told, a.MemberEpoch))
	switch {
	case s == nil:
		return fmt.Sprintf("member %s gets epoch %d, but it is not a member", id, a.MemberEpoch)
	case a.MemberEpoch != s.Epoch && a.MemberEpoch != s.Previous:
		return fmt.Sprintf("member %s gets epoch %d, but epoch %d is replicated", id, a.MemberEpoch, s.Epoch)
	case a.MemberEpoch == s.Epoch && a.Assignment != nil && !slices.Equal(assigned(a), s.Assigned):
		return fmt.Sprintf("member %s gets the partitions %v, but %v are replicated", id, assigned(a), s.Assigned)
	case forgetsEpoch(r, q, s) && !c.m.Excuses.Excuses(checker.GroupOwnership, overlapping, overtaken || others):
		return fmt.Sprintf("member %s gets epoch %d, and would be fenced with epoch %d if this answer were lost", id, s.Epoch, q.MemberEpoch)
	case a.Assignment == nil && len(s.Assigned) > 0 && full(q):
		return fmt.Sprintf("member %s is not told its partitions, although its heartbeat has all fields", id)
	case !says(s, q) && !c.m.Excuses.Excuses(checker.GroupOwnership, overlapping, others):
		return fmt.Sprintf("what member %s has said about itself is not replicated", id)
	}
	return c.behind(r, s, have)
}

// forgetsEpoch reports whether a heartbeat has raised the epoch of a member, and the one before is not valid any more.
func forgetsEpoch(r *request, q *kmsg.ConsumerGroupHeartbeatRequest, s *groups.Consumer) bool {
	if r.before == nil || q.MemberEpoch == 0 {
		return false
	}
	was := r.before.Consumers.Find(s.ID)
	return was != nil && was.Epoch == q.MemberEpoch && s.Epoch > was.Epoch && s.Previous != was.Epoch
}

// full reports whether a heartbeat has all fields. A member sends such a one when an answer may have been lost.
func full(q *kmsg.ConsumerGroupHeartbeatRequest) bool {
	return q.RebalanceTimeoutMillis != -1 && q.Topics != nil && (q.SubscribedTopicNames != nil || q.SubscribedTopicRegex != nil)
}

// assigned returns the partitions in the answer to a heartbeat.
func assigned(a *kmsg.ConsumerGroupHeartbeatResponse) (all groups.Partitions) {
	for _, t := range a.Assignment.Topics {
		for _, number := range t.Partitions {
			all = append(all, groups.Partition{Topic: topicOf(t.TopicID), Number: number})
		}
	}
	return groups.NewPartitions(all...)
}

// says reports whether a member has the properties that it has sent in a heartbeat.
func says(s *groups.Consumer, q *kmsg.ConsumerGroupHeartbeatRequest) bool {
	same := func(sent *string, has string) bool { return sent == nil || *sent == has }
	names := slices.Compact(slices.Sorted(slices.Values(q.SubscribedTopicNames)))
	return same(q.InstanceID, s.Instance) && same(q.RackID, s.Rack) && same(q.SubscribedTopicRegex, s.Pattern) && same(q.ServerAssignor, s.Assignor) &&
		(q.RebalanceTimeoutMillis == -1 || q.RebalanceTimeoutMillis == s.RebalanceMs) && (q.SubscribedTopicNames == nil || slices.Equal(names, s.Names))
}

// behind checks that a heartbeat has brought its member as close to the target assignment as was possible. The
// check needs that the group had the same epoch before and after the heartbeat.
func (c *coordinator) behind(r *request, s *groups.Consumer, have *groups.Group) string {
	if r.before == nil || r.before.Consumers == nil || c.m.Excuses.Excuses(checker.GroupOwnership, overlapping, r.before.Generation != have.Generation) {
		return ""
	}
	was := r.before.Consumers.Find(s.ID)
	if was == nil || len(was.Revoking) > 0 || len(s.Revoking) > 0 {
		return ""
	}
	read := func(g *groups.Group, p groups.Partition) bool {
		return slices.ContainsFunc(g.Consumers.Members, func(o *groups.Consumer) bool {
			return o.ID != s.ID && (slices.Contains(o.Assigned, p) || slices.Contains(o.Revoking, p))
		})
	}
	for _, p := range s.Target {
		if !slices.Contains(s.Assigned, p) && !read(r.before, p) && !read(have, p) {
			return fmt.Sprintf("member %s does not get partition %d of topic %d, although nobody has it", s.ID, p.Number, p.Topic)
		}
	}
	for _, p := range s.Assigned {
		if !slices.Contains(s.Target, p) {
			return fmt.Sprintf("member %s keeps partition %d of topic %d, which another member should get", s.ID, p.Number, p.Topic)
		}
	}
	if s.Epoch != have.Generation {
		return fmt.Sprintf("member %s stays in epoch %d, although it has nothing to give up before epoch %d", s.ID, s.Epoch, have.Generation)
	}
	return ""
}

// refuses returns what is wrong if a heartbeat of the consumer protocol gets an error code, or "".
func (c *coordinator) refuses(t *talk, r *request, have *groups.Group, code int16) string {
	q := r.body.(*kmsg.ConsumerGroupHeartbeatRequest)
	if r.before == nil || q.MemberEpoch < 0 || t.member(q.MemberID).leaves > 0 {
		return ""
	}
	was, s := r.before.Consumers.Find(q.MemberID), have.Consumers.Find(q.MemberID)
	if was == nil || s == nil {
		return ""
	}
	joins := func(_ *request, o *kmsg.ConsumerGroupHeartbeatRequest) bool { return o.MemberEpoch == 0 }
	if groups.Code(code) == groups.UnknownMemberID && s.Epoch > was.Epoch && q.MemberEpoch > 0 && c.heartbeats(r.group, s.ID, joins) {
		return "" // the member was removed while this request waited, and a later request has made it a member again
	}
	switch groups.Code(code) {
	case groups.UnknownMemberID, groups.FencedInstanceID, groups.GroupIDNotFound:
		return fmt.Sprintf("member %s gets the error code %d, although it is a member", s.ID, code)
	case groups.FencedMemberEpoch:
		if q.MemberEpoch == was.Epoch && q.MemberEpoch == s.Epoch {
			return fmt.Sprintf("member %s is fenced, although its epoch is %d", s.ID, s.Epoch)
		}
	default: // the other codes do not depend on who is a member
	}
	return ""
}

// since returns the epoch in which a member got a partition, and false if it does not read the partition.
func since(s *groups.Consumer, p groups.Partition) (epoch int32, reads bool) {
	if i := slices.Index(slices.Concat(s.Assigned, s.Revoking), p); i >= 0 {
		return s.Since[i], true
	}
	return 0, false
}

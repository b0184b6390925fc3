package groupmodel

import (
	"cmp"
	"encoding/binary"
	"fmt"
	"regexp"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lockstep-log/lockstep/checker"
	"github.com/lockstep-log/lockstep/engine/groups"
	"github.com/lockstep-log/lockstep/engine/metadata"
)

// place is a partition whose offset a group commits.
type place struct {
	group, topic string
	partition    int32
}

// commit is a request to commit the offset of one partition.
type commit struct {
	*request
	offset   int64
	epoch    int32
	metadata string
	keep     time.Duration // how long the client wants the offset to stay; negative if it has not said so
	refused  bool
	stored   time.Duration // when the offset was stored; 0 if it was not
}

// asked keeps the offsets that a request commits.
func (h *home) asked(r *request, q *kmsg.OffsetCommitRequest) {
	keep := time.Duration(-1)
	if q.Version <= 4 && q.RetentionTimeMillis >= 0 {
		keep = time.Duration(q.RetentionTimeMillis) * time.Millisecond
	}
	for i := range q.Topics {
		for _, p := range q.Topics[i].Partitions {
			at := place{q.Group, q.Topics[i].Topic, p.Partition}
			h.commits[at] = append(h.commits[at], &commit{request: r, offset: p.Offset, epoch: p.LeaderEpoch, metadata: text(p.Metadata), keep: keep})
		}
	}
}

// find returns the newest commit of an offset, or nil if nobody has committed it.
func (h *home) find(group string, o *groups.Offset) *commit {
	for _, c := range slices.Backward(h.commits[place{group, o.Topic, o.Partition}]) {
		if c.offset == o.Offset && c.epoch == o.LeaderEpoch && c.metadata == o.Metadata {
			return c
		}
	}
	return nil
}

// judgeOffsets judges how an entry has changed the offsets of a group. An offset appears only if somebody has
// committed it, and disappears only if somebody has deleted it, or if nobody has used it for long enough.
func (m *Model) judgeOffsets(h *home, c *coordinator, was, now *record) {
	rule := func(problem string) { m.rule(checker.CommittedOffsets, was.ID, problem) }
	for i := range now.Offsets {
		o := &now.Offsets[i]
		if old := was.Find(o.Topic, o.Partition); old != nil && *old == *o {
			continue
		}
		switch by := h.find(was.ID, o); {
		case by == nil:
			rule(fmt.Sprintf("%s/%d has the offset %d (%s), which nobody has committed", o.Topic, o.Partition, o.Offset, o.Metadata))
		case by.refused:
			rule(fmt.Sprintf("%s/%d has the offset %d (%s), whose commit was refused", o.Topic, o.Partition, o.Offset, o.Metadata))
		default:
			by.stored = m.Now()
			rule("")
		}
	}
	for i := range was.Offsets {
		if o := &was.Offsets[i]; now.Find(o.Topic, o.Partition) == nil {
			rule(m.vanishes(h, c, was, o))
		}
	}
}

// vanishes returns what is wrong if an offset disappears now, or "".
func (m *Model) vanishes(h *home, c *coordinator, g *record, o *groups.Offset) string {
	topic := metadata.TopicID(o.TopicID)
	asks := func(r *request) bool { return r.node == c.node && deletes(r.body, g.ID, o) }
	if m.Cluster().Deleted(topic) || m.Known().Deleted(topic) || slices.ContainsFunc(m.pending, asks) {
		return ""
	}
	by, used, keep := h.find(g.ID, o), time.Duration(0), m.Retention
	if by != nil {
		used = by.trueAt
	}
	if o.ExpiresMs == 0 {
		used = max(used, m.lastUse(g))
	} else if by != nil && by.keep >= 0 {
		keep = by.keep
	}
	switch age := m.Now() - used; {
	case members(g.Group) > 0 && reads(g.Group, o.Topic):
		return fmt.Sprintf("the offset %d (%s) of %s/%d is removed, although members read the topic", o.Offset, o.Metadata, o.Topic, o.Partition)
	case m.tooEarly(keep - age):
		return fmt.Sprintf("the offset %d (%s) of %s/%d is removed %v after its last use, not after %v", o.Offset, o.Metadata, o.Topic, o.Partition, age, keep)
	}
	return ""
}

// tooEarly reports whether wrong clocks cannot explain that something expires so much before its time.
func (m *Model) tooEarly(by time.Duration) bool {
	early, _ := m.ClockErrors()
	return m.overdue(checker.CommittedOffsets, earlyExpiry, by, early)
}

// lastUse returns when members last used the group before the coordinator may have decided to remove something.
func (m *Model) lastUse(r *record) time.Duration {
	for _, at := range slices.Backward(r.uses) {
		if !m.allows(checker.CommittedOffsets, lateRemoval, m.Now()-at, 0) {
			return at
		}
	}
	return 0
}

// judgeDeletion judges that a whole group was deleted.
func (m *Model) judgeDeletion(c *coordinator, was *record) {
	problem := ""
	asked := slices.ContainsFunc(m.pending, func(r *request) bool { return r.node == c.node && deletes(r.body, was.ID, nil) })
	own := slices.ContainsFunc(was.Offsets, func(o groups.Offset) bool { return o.ExpiresMs != 0 })
	if age := m.Now() - m.lastUse(was); !asked && !own && m.tooEarly(m.Retention-age) {
		problem = fmt.Sprintf("it is deleted %v after its last use, although nobody has asked for that", age)
	}
	m.rule(checker.CommittedOffsets, was.ID, problem)
}

// deletes reports whether a request asks to delete an offset, or the whole group if o is nil.
func deletes(body kmsg.Request, group string, o *groups.Offset) bool {
	switch q := body.(type) {
	case *kmsg.DeleteGroupsRequest:
		return slices.Contains(q.Groups, group)
	case *kmsg.OffsetDeleteRequest:
		return o != nil && q.Group == group && slices.ContainsFunc(q.Topics, func(t kmsg.OffsetDeleteRequestTopic) bool {
			return t.Topic == o.Topic && slices.ContainsFunc(t.Partitions, func(p kmsg.OffsetDeleteRequestTopicPartition) bool { return p.Partition == o.Partition })
		})
	}
	return false
}

// reads reports whether a member of the group subscribes to a topic.
func reads(g *groups.Group, topic string) bool {
	if g.Consumers != nil {
		return slices.ContainsFunc(g.Consumers.Members, func(s *groups.Consumer) bool { return subscribes(s, topic) })
	}
	return slices.ContainsFunc(g.Members, func(s groups.Member) bool {
		subscription := kmsg.NewConsumerMemberMetadata()
		return subscription.ReadFrom(s.Metadata) == nil && slices.Contains(subscription.Topics, topic)
	})
}

func subscribes(s *groups.Consumer, topic string) bool {
	if slices.Contains(s.Names, topic) {
		return true
	}
	matches, err := regexp.MatchString("^(?:"+s.Pattern+")$", topic)
	return s.Pattern != "" && err == nil && matches
}

// overdueOffset returns an offset that should have been removed, or "". The group has had the same coordinator
// since `calm`.
func (m *Model) overdueOffset(h *home, g *record, calm time.Duration) (who, problem string) {
	joining := members(g.Group) == 0 && m.forms(g, calm) || members(g.Group) > 0 && g.Consumers == nil // they may add topics
	_, delay := m.ClockErrors()
	for i := range g.Offsets {
		o := &g.Offsets[i]
		by := h.find(g.ID, o)
		if by == nil || members(g.Group) > 0 && g.Consumers != nil && reads(g.Group, o.Topic) {
			continue
		}
		used, keep := cmp.Or(by.stored, m.Now()), m.Retention
		if o.ExpiresMs != 0 && by.keep >= 0 {
			keep = by.keep
		} else {
			used = max(used, g.emptied)
		}
		due := max(used+keep, calm)
		if m.Now() <= due || m.Excuses.Excuses(checker.CommittedOffsets, rebalancing, joining) {
			continue
		}
		if late := m.Now() - due; !m.allows(checker.CommittedOffsets, expiryTime, late, max(used+keep+delay-due, 0)) {
			return fmt.Sprintf("%s/%d", o.Topic, o.Partition), fmt.Sprintf("the offset of %s/%d is still there %v after it had to be removed", o.Topic, o.Partition, late)
		}
	}
	return "", ""
}

// forms reports whether members have joined an empty group, or wait to join it. In the classic protocol, they are
// replicated only at the end of their first rebalance. A new coordinator does not know them, so only the time since `calm`
// counts, or a generation that the present coordinator has announced.
func (m *Model) forms(g *record, calm time.Duration) bool {
	h := m.homeOf(g.ID)
	if c := h.at(h.calm.leader); c != nil && c.mayHaveUnstored(h, g) {
		return true
	}
	return len(g.uses) > 0 && g.uses[len(g.uses)-1] > max(g.emptied, calm) || slices.ContainsFunc(m.pending, func(r *request) bool {
		_, joins := r.body.(*kmsg.JoinGroupRequest)
		return joins && r.group == g.ID && !r.ended
	})
}

// mayHaveUnstored reports whether the newest generation is not stored, and its members may still be there. Once they
// are silent, their sessions end, and at most two rebalances wait for them.
func (c *coordinator) mayHaveUnstored(h *home, g *record) bool {
	t := c.talk(g.ID)
	if t.newest <= g.Generation {
		return false
	}
	wait := 2*c.longestRebalance(h, g.ID) + replicationTakes
	return slices.ContainsFunc(t.rounds[t.newest].listed, func(id string) bool {
		e := t.member(id)
		silent := c.m.Local(c.node) - max(h.calm.local, e.asked, e.heard)
		return slices.ContainsFunc(e.joins, func(q *kmsg.JoinGroupRequest) bool {
			return silent <= time.Duration(q.SessionTimeoutMillis)*time.Millisecond+wait
		})
	})
}

// topicOf returns the engine's number of a topic.
func topicOf(id [16]byte) uint64 { return binary.BigEndian.Uint64(id[8:]) }

// committed judges the answer to a commit. Only a member of the newest generation may commit, or anybody if the
// group has no members. What is acknowledged is stored.
func (c *coordinator) committed(t *talk, r *request, have *groups.Group, a *kmsg.OffsetCommitResponse) {
	q, h := r.body.(*kmsg.OffsetCommitRequest), c.m.homeOf(r.group)
	for i := range a.Topics {
		for _, p := range a.Topics[i].Partitions {
			all := h.commits[place{q.Group, a.Topics[i].Topic, p.Partition}]
			at := slices.IndexFunc(all, func(o *commit) bool { return o.request == r })
			if at < 0 {
				c.m.rule(checker.CommittedOffsets, r.group, fmt.Sprintf("node %d answers for %s/%d, which is not in the commit", c.node, a.Topics[i].Topic, p.Partition))
				continue
			}
			one := all[at]
			one.refused = p.ErrorCode != 0 && !passing(p.ErrorCode)
			problem := ""
			switch {
			case p.ErrorCode == 0:
				if problem = c.mayNot(t, r, have, a.Topics[i].Topic, p.Partition); problem == "" {
					problem = c.unstored(all[at:], r.group, &groups.Offset{Topic: a.Topics[i].Topic, Partition: p.Partition})
				}
			case one.refused && one.stored != 0:
				problem = "it is refused, but stored"
			case one.refused:
				problem = c.must(t, q, r.before, have, p.ErrorCode)
			}
			if problem != "" {
				problem = fmt.Sprintf("the commit of offset %d (%s) of %s/%d by %q in generation %d: %s", one.offset, one.metadata, a.Topics[i].Topic, p.Partition, q.MemberID, q.Generation, problem)
			}
			if !passing(p.ErrorCode) {
				c.m.rule(checker.CommittedOffsets, r.group, problem)
			}
		}
	}
}

// unstored checks that the first of some commits is stored, or that a later one has replaced it at once. A request to
// delete the offset or its group may also have followed at once.
func (c *coordinator) unstored(all []*commit, group string, of *groups.Offset) string {
	stored := slices.ContainsFunc(all, func(o *commit) bool { return o.stored != 0 })
	if !stored && !slices.ContainsFunc(c.m.pending, func(r *request) bool { return r.node == c.node && deletes(r.body, group, of) }) {
		return "it is acknowledged, but not replicated"
	}
	return ""
}

// keepsAMember reports whether a group has had a member all the time between two states. Otherwise it may have been
// empty in between, and then anybody may commit.
func keepsAMember(before, after *groups.Group) bool {
	if before.Consumers == nil || after.Consumers == nil {
		return false // only an empty group changes its protocol
	}
	for _, m := range before.Consumers.Members {
		if after.Consumers.Find(m.ID) != nil {
			return true
		}
	}
	return false
}

// mayNot returns why a client may not commit an offset, or "".
func (c *coordinator) mayNot(t *talk, r *request, have *groups.Group, topic string, partition int32) string {
	q, before := r.body.(*kmsg.OffsetCommitRequest), r.before
	if before == nil {
		before = &groups.Group{ID: q.Group}
	}
	if before.Consumers == nil && have.Consumers == nil {
		switch {
		case q.Generation < 0 && slices.ContainsFunc(have.Members, func(s groups.Member) bool { return c.sure(t, before, s.ID, have.Generation) }):
			return "the group has members, and only they may commit"
		case c.waits(q.Group, q.MemberID) && q.Generation >= max(t.newest, have.Generation), r.waited && q.Generation >= max(r.newest, before.Generation):
			return "" // a member may commit until the rebalance has ended, also in the first one, which follows generation 0
		case q.Generation >= 0 && !t.in(before, q.MemberID, q.Generation, r.newest) && !t.in(have, q.MemberID, q.Generation, r.newest):
			return "there is no such member in the newest generation"
		}
		return ""
	}
	was, s := before.Consumers.Find(q.MemberID), have.Consumers.Find(q.MemberID)
	if q.Generation < 0 || s == nil && was == nil {
		if members(before) > 0 && members(have) > 0 && (q.Generation >= 0 || keepsAMember(before, have)) {
			return "there is no such member"
		}
		return ""
	}
	at := groups.Partition{Number: partition}
	if known := c.m.Cluster().Topic(topic); known != nil {
		at.Topic = uint64(known.ID)
	}
	for _, one := range []*groups.Consumer{was, s} {
		if one == nil {
			continue
		}
		if epoch, reads := since(one, at); q.Generation == one.Epoch || reads && epoch <= q.Generation && q.Generation <= one.Epoch {
			return ""
		}
	}
	return "the member has had the partition only since a later epoch, or does not have it"
}

// must returns what is wrong if a commit is refused, or "".
func (c *coordinator) must(t *talk, q *kmsg.OffsetCommitRequest, before, have *groups.Group, code int16) string {
	if have.Consumers == nil {
		return c.strange(t, have, q.MemberID, q.Generation, code)
	}
	if before == nil {
		return ""
	}
	was, s := before.Consumers.Find(q.MemberID), have.Consumers.Find(q.MemberID)
	doubts := groups.Code(code) == groups.UnknownMemberID || groups.Code(code) == groups.StaleMemberEpoch || groups.Code(code) == groups.IllegalGeneration
	if doubts && was != nil && s != nil && was.Epoch == q.Generation && s.Epoch == q.Generation && !c.mayRemove(t, s) &&
		!c.m.Excuses.Excuses(checker.CommittedOffsets, overlapping, c.changing(q.Group)) {
		return fmt.Sprintf("it gets the error code %d, although the member is in this epoch", code)
	}
	return ""
}

// changing reports whether heartbeats of the consumer protocol wait for an answer. The coordinator may then know
// epochs that are not replicated yet.
func (c *coordinator) changing(group string) bool {
	return slices.ContainsFunc(c.m.pending, func(r *request) bool {
		_, ok := r.body.(*kmsg.ConsumerGroupHeartbeatRequest)
		return ok && r.group == group && r.node == c.node
	})
}

// deleted judges the answer to a request to delete offsets.
func (c *coordinator) deleted(t *talk, r *request, have *groups.Group, a *kmsg.OffsetDeleteResponse) string {
	if a.ErrorCode != 0 || r.before == nil {
		return ""
	}
	// The coordinator decides when the request arrives. Members of a generation that was not stored then count.
	unstored := t.newest > min(r.before.Generation, have.Generation)
	quiet := members(r.before)+members(have)+len(t.causes) == 0 && !unstored && !c.changing(r.group)
	for i := range a.Topics {
		topic := a.Topics[i].Topic
		for _, p := range a.Topics[i].Partitions {
			was, o := r.before.Find(topic, p.Partition), have.Find(topic, p.Partition)
			switch {
			case p.ErrorCode == 0 && was != nil && o != nil && *o == *was:
				return fmt.Sprintf("the offset of %s/%d is said to be deleted, and is still there", topic, p.Partition)
			case p.ErrorCode == 0 && was != nil && r.before.Consumers != nil && have.Consumers != nil && reads(r.before, topic) && reads(have, topic):
				return fmt.Sprintf("the offset of %s/%d is deleted, although members read the topic", topic, p.Partition)
			case groups.Code(p.ErrorCode) == groups.GroupSubscribedToTopic && quiet:
				return fmt.Sprintf("the offset of %s/%d is not deleted, although the group has no members", topic, p.Partition)
			}
		}
	}
	return ""
}

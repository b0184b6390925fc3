package groupmodel

import (
	"fmt"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lockstep-log/lockstep/checker"
	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/groups"
	"github.com/lockstep-log/lockstep/engine/metadata"
)

// described judges the answers to requests that may be about several groups.
func (m *Model) described(r *request, answer kmsg.Response) {
	node := r.node
	switch a := answer.(type) {
	case *kmsg.OffsetFetchResponse:
		q := r.body.(*kmsg.OffsetFetchRequest)
		if q.Version < 8 {
			one := kmsg.OffsetFetchResponseGroup{Group: q.Group, ErrorCode: a.ErrorCode}
			for i := range a.Topics {
				t := kmsg.OffsetFetchResponseGroupTopic{Topic: a.Topics[i].Topic}
				for _, p := range a.Topics[i].Partitions {
					t.Partitions = append(t.Partitions, kmsg.OffsetFetchResponseGroupTopicPartition{Partition: p.Partition, Offset: p.Offset, Metadata: p.Metadata, ErrorCode: p.ErrorCode})
				}
				one.Topics = append(one.Topics, t)
			}
			m.rule(checker.CommittedOffsets, q.Group, m.fetched(node, &one, q.Topics == nil, nil, -1))
			return
		}
		for i := range a.Groups {
			g := &q.Groups[i]
			m.rule(checker.CommittedOffsets, g.Group, m.fetched(node, &a.Groups[i], g.Topics == nil, g.MemberID, g.MemberEpoch))
		}
	case *kmsg.DescribeGroupsResponse:
		for i := range a.Groups {
			m.rule(checker.GroupOwnership, a.Groups[i].Group, m.classic(node, &a.Groups[i]))
		}
	case *kmsg.ConsumerGroupDescribeResponse:
		for i := range a.Groups {
			m.rule(checker.GroupOwnership, a.Groups[i].Group, m.consumers(node, &a.Groups[i]))
		}
	case *kmsg.DeleteGroupsResponse:
		for i := range a.Groups {
			problem, id := "", a.Groups[i].Group
			if g := m.stored(node, id); a.Groups[i].ErrorCode == 0 && keepsOffsets(r.doomed[id], g) && members(g) == 0 {
				problem = "it is said to be deleted, and still has offsets"
			}
			m.rule(checker.CommittedOffsets, id, problem)
		}
	}
}

// keepsOffsets reports whether a group still has an offset that it had before. Other offsets were committed since.
func keepsOffsets(was, now *groups.Group) bool {
	return was != nil && now != nil && slices.ContainsFunc(now.Offsets, func(o groups.Offset) bool { return slices.Contains(was.Offsets, o) })
}

// fetched judges committed offsets that a client gets. They must be exactly what is replicated.
func (m *Model) fetched(node env.NodeID, a *kmsg.OffsetFetchResponseGroup, all bool, member *string, epoch int32) string {
	have := m.stored(node, a.Group)
	if have == nil {
		have = &groups.Group{ID: a.Group}
	}
	if a.ErrorCode != 0 {
		if s := have.Consumers.Find(text(member)); s != nil && s.Epoch == epoch && !passing(a.ErrorCode) {
			return fmt.Sprintf("member %s may not fetch offsets in its own epoch, %d", s.ID, epoch)
		}
		return ""
	}
	valid := func(o *groups.Offset) bool { return !m.ClusterOn(node).Deleted(metadata.TopicID(o.TopicID)) }
	count := 0
	for i := range a.Topics {
		for _, p := range a.Topics[i].Partitions {
			offset, tag := int64(-1), ""
			if o := have.Find(a.Topics[i].Topic, p.Partition); o != nil && valid(o) {
				offset, tag = o.Offset, o.Metadata
				count++
			}
			if p.ErrorCode == 0 && (p.Offset != offset || text(p.Metadata) != tag) {
				return fmt.Sprintf("a client gets the offset %d (%s) of %s/%d, but %d (%s) is replicated", p.Offset, text(p.Metadata), a.Topics[i].Topic, p.Partition, offset, tag)
			}
		}
	}
	want := 0
	for i := range have.Offsets {
		if valid(&have.Offsets[i]) {
			want++
		}
	}
	if all && count < want {
		return fmt.Sprintf("a client that asks for all offsets gets %d of %d", count, want)
	}
	return ""
}

// classic judges the description of a group of the classic protocol.
func (m *Model) classic(node env.NodeID, a *kmsg.DescribeGroupsResponseGroup) string {
	have := m.stored(node, a.Group)
	switch {
	case a.ErrorCode != 0 || a.State == "Dead" && (have == nil || have.Consumers != nil):
		return ""
	case a.State == "Dead":
		return "it is described as dead, but exists"
	case m.Excuses.Excuses(checker.GroupOwnership, rebalancing, a.State != "Stable"):
		return ""
	case have == nil:
		return "it is described as stable, but does not exist"
	}
	for i := range a.Members {
		s := &a.Members[i]
		if !slices.ContainsFunc(have.Members, func(o groups.Member) bool {
			same := o.ID == s.MemberID || o.Instance != "" && o.Instance == text(s.InstanceID)
			return same && string(o.Assignment) == string(s.MemberAssignment)
		}) {
			return fmt.Sprintf("member %s is described with other partitions than it has", s.MemberID)
		}
	}
	return ""
}

// consumers judges the description of a group of the consumer protocol. It must be exactly what is replicated.
func (m *Model) consumers(node env.NodeID, a *kmsg.ConsumerGroupDescribeResponseGroup) string {
	have := m.stored(node, a.Group)
	if a.ErrorCode != 0 {
		if groups.Code(a.ErrorCode) == groups.GroupIDNotFound && members(have) > 0 && have.Consumers != nil {
			return "it is described as unknown, but exists"
		}
		return ""
	}
	if have == nil || have.Consumers == nil || have.Generation != a.Epoch || len(have.Consumers.Members) != len(a.Members) {
		return fmt.Sprintf("it is described with epoch %d and %d members, which is not what is replicated", a.Epoch, len(a.Members))
	}
	stable := true
	for i := range a.Members {
		s := have.Consumers.Find(a.Members[i].MemberID)
		if s == nil || s.Epoch != a.Members[i].MemberEpoch || !m.same(node, s.Assigned, &a.Members[i].Assignment) || !m.same(node, s.Target, &a.Members[i].TargetAssignment) {
			return fmt.Sprintf("member %s is described with an epoch or partitions that it does not have", a.Members[i].MemberID)
		}
		stable = stable && s.Epoch == have.Generation && len(s.Revoking) == 0 && slices.Equal(s.Assigned, s.Target)
	}
	want := map[bool]string{true: "Stable", false: "Reconciling"}[stable]
	if len(a.Members) == 0 {
		want = "Empty"
	}
	if a.State != want {
		return fmt.Sprintf("it is described as %s, but it is %s", a.State, want)
	}
	return ""
}

// same reports whether a description has exactly these partitions. The node leaves out those of topics that it knows to
// be deleted.
func (m *Model) same(node env.NodeID, all groups.Partitions, described *kmsg.Assignment) bool {
	var shown []groups.Partition
	for _, t := range described.TopicPartitions {
		for _, number := range t.Partitions {
			shown = append(shown, groups.Partition{Topic: topicOf(t.TopicID), Number: number})
		}
	}
	all = slices.DeleteFunc(slices.Clone(all), func(p groups.Partition) bool { return m.ClusterOn(node).Deleted(metadata.TopicID(p.Topic)) })
	return slices.Equal(all, groups.NewPartitions(shown...))
}

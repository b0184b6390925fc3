package kafka

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lockstep-log/lockstep/engine"
	"github.com/lockstep-log/lockstep/engine/groups"
	"github.com/lockstep-log/lockstep/engine/metadata"
)

func (s *Server) commitOffsets(r *Request, done func(kmsg.Response)) {
	request := r.Body.(*kmsg.OffsetCommitRequest)
	out := request.ResponseKind().(*kmsg.OffsetCommitResponse)
	commit := groups.CommitRequest{Group: request.Group, Member: request.MemberID, Instance: value(request.InstanceID), Generation: request.Generation, KnowsEpochs: r.Version >= 9}
	if r.Version >= 2 && r.Version <= 4 && request.RetentionTimeMillis != -1 {
		commit.RetentionMs = &request.RetentionTimeMillis
	}
	s.commit(commit, request.Topics, func(topics []kmsg.OffsetCommitResponseTopic) {
		out.Topics = topics
		done(out)
	})
}

// commit adds the offsets of the given topics to a commit, and executes it.
func (s *Server) commit(commit groups.CommitRequest, topics []kmsg.OffsetCommitRequestTopic, done func([]kmsg.OffsetCommitResponseTopic)) {
	var out []kmsg.OffsetCommitResponseTopic
	c, state := s.node.Coordinator(commit.Group), s.node.Cluster()
	for i := range topics {
		in, topic := &topics[i], kmsg.NewOffsetCommitResponseTopic()
		topic.Topic = in.Topic
		var known *metadata.Topic
		if c != nil {
			known = state.Topic(in.Topic)
		}
		for _, p := range in.Partitions {
			one := kmsg.NewOffsetCommitResponseTopicPartition()
			one.Partition = p.Partition
			switch {
			case c == nil:
				one.ErrorCode = int16(groups.NotCoordinator)
			case known == nil || known.Group(p.Partition) == 0:
				one.ErrorCode = int16(engine.UnknownTopicOrPartition)
			default:
				commit.Offsets = append(commit.Offsets, groups.Offset{
					Topic: in.Topic, TopicID: uint64(known.ID), Partition: p.Partition, Offset: p.Offset, LeaderEpoch: p.LeaderEpoch, Metadata: value(p.Metadata),
				})
			}
			topic.Partitions = append(topic.Partitions, one)
		}
		out = append(out, topic)
	}
	if c == nil {
		done(out)
		return
	}
	c.Commit(commit, func(codes []groups.Code) {
		for i := range out {
			for k := range out[i].Partitions {
				if p := &out[i].Partitions[k]; p.ErrorCode == 0 {
					p.ErrorCode, codes = int16(codes[0]), codes[1:]
				}
			}
		}
		done(out)
	})
}

// offsetWanted says which offsets of a group a client asks for. If `topics` is nil, the client asks
// for all offsets of the group.
type offsetWanted struct {
	group  string
	member string // id of the member that asks; empty if the request does not name it
	epoch  int32  // epoch of the member that asks, or -1
	topics []kmsg.OffsetFetchRequestGroupTopic
	stable bool // the client wants an error for offsets that an open transaction may change
}

// unstableOffsetCommit is Kafka's error code UNSTABLE_OFFSET_COMMIT, after which clients ask again.
const unstableOffsetCommit = 88

func (s *Server) fetchOffsets(r *Request, done func(kmsg.Response)) {
	request := r.Body.(*kmsg.OffsetFetchRequest)
	out := request.ResponseKind().(*kmsg.OffsetFetchResponse)
	if r.Version >= 8 {
		out.Groups = make([]kmsg.OffsetFetchResponseGroup, len(request.Groups))
		one := countdown(len(request.Groups), func() { done(out) })
		for i := range request.Groups {
			g := &request.Groups[i]
			s.offsetsOf(offsetWanted{g.Group, value(g.MemberID), g.MemberEpoch, g.Topics, request.RequireStable}, func(found kmsg.OffsetFetchResponseGroup) {
				out.Groups[i] = found
				one()
			})
		}
		return
	}
	wanted := offsetWanted{group: request.Group, epoch: -1, stable: request.RequireStable}
	if request.Topics != nil {
		wanted.topics = []kmsg.OffsetFetchRequestGroupTopic{}
	}
	for i := range request.Topics {
		t := kmsg.NewOffsetFetchRequestGroupTopic()
		t.Topic, t.Partitions = request.Topics[i].Topic, request.Topics[i].Partitions
		wanted.topics = append(wanted.topics, t)
	}
	s.offsetsOf(wanted, func(found kmsg.OffsetFetchResponseGroup) {
		out.ErrorCode = found.ErrorCode
		for i := range found.Topics {
			t := kmsg.NewOffsetFetchResponseTopic()
			t.Topic = found.Topics[i].Topic
			for _, p := range found.Topics[i].Partitions {
				one := kmsg.NewOffsetFetchResponseTopicPartition()
				one.Partition, one.Offset, one.LeaderEpoch, one.Metadata, one.ErrorCode = p.Partition, p.Offset, p.LeaderEpoch, p.Metadata, p.ErrorCode
				t.Partitions = append(t.Partitions, one)
			}
			out.Topics = append(out.Topics, t)
		}
		done(out)
	})
}

// offsetsOf passes the committed offsets of a group to `done`. GroupBarrier ensures that they
// include every commit that was acknowledged before the request, even if the request does not set
// RequireStable. Without the barrier, a deposed coordinator could return older offsets, and the
// consumer would read records again.
func (s *Server) offsetsOf(wanted offsetWanted, done func(kmsg.OffsetFetchResponseGroup)) {
	s.node.GroupBarrier(wanted.group, answerWithin, func(code groups.Code) { done(s.offsetsNow(wanted, code)) })
}

// offsetsNow returns the committed offsets of a group, or the code of an error. If a partition has
// no committed offset, the result contains -1 for it.
func (s *Server) offsetsNow(wanted offsetWanted, code groups.Code) kmsg.OffsetFetchResponseGroup {
	out := kmsg.NewOffsetFetchResponseGroup()
	out.Group = wanted.group
	c, state := s.node.Coordinator(wanted.group), s.node.Cluster()
	// Offsets of a deleted topic are left out, even if there is a new topic with the same name.
	valid := func(o *groups.Offset) bool { return !state.Deleted(metadata.TopicID(o.TopicID)) }
	var g *groups.Group
	if code == groups.OK && c == nil {
		code = groups.NotCoordinator
	}
	if code == groups.OK {
		code = c.MayFetch(wanted.group, wanted.member, wanted.epoch)
	}
	if out.ErrorCode = int16(code); code == groups.OK {
		g = c.Committed(wanted.group)
	}
	if wanted.topics == nil && g != nil {
		for i := range g.Offsets {
			o := &g.Offsets[i]
			if !valid(o) {
				continue
			}
			if n := len(wanted.topics); n == 0 || wanted.topics[n-1].Topic != o.Topic {
				t := kmsg.NewOffsetFetchRequestGroupTopic()
				t.Topic = o.Topic
				wanted.topics = append(wanted.topics, t)
			}
			last := &wanted.topics[len(wanted.topics)-1]
			last.Partitions = append(last.Partitions, o.Partition)
		}
	}
	for i := range wanted.topics {
		t := kmsg.NewOffsetFetchResponseGroupTopic()
		t.Topic = wanted.topics[i].Topic
		for _, number := range wanted.topics[i].Partitions {
			p := kmsg.NewOffsetFetchResponseGroupTopicPartition()
			p.Partition, p.Offset, p.LeaderEpoch, p.Metadata, p.ErrorCode = number, -1, -1, new(""), out.ErrorCode
			if code == groups.OK && wanted.stable && c.Unstable(wanted.group, t.Topic, number) {
				p.ErrorCode = unstableOffsetCommit
			} else if g != nil {
				if o := g.Find(t.Topic, number); o != nil && valid(o) {
					p.Offset, p.LeaderEpoch, p.Metadata = o.Offset, o.LeaderEpoch, new(o.Metadata)
				}
			}
			t.Partitions = append(t.Partitions, p)
		}
		out.Topics = append(out.Topics, t)
	}
	return out
}

func (s *Server) deleteOffsets(r *Request, done func(kmsg.Response)) {
	request := r.Body.(*kmsg.OffsetDeleteRequest)
	out := request.ResponseKind().(*kmsg.OffsetDeleteResponse)
	c, state := s.node.Coordinator(request.Group), s.node.Cluster()
	if c == nil {
		out.ErrorCode = int16(groups.NotCoordinator)
		done(out)
		return
	}
	var topics []kmsg.OffsetDeleteResponseTopic
	var all []groups.Offset
	for i := range request.Topics {
		t, known := kmsg.NewOffsetDeleteResponseTopic(), state.Topic(request.Topics[i].Topic)
		t.Topic = request.Topics[i].Topic
		for _, p := range request.Topics[i].Partitions {
			one := kmsg.NewOffsetDeleteResponseTopicPartition()
			if one.Partition = p.Partition; known == nil || known.Group(p.Partition) == 0 {
				one.ErrorCode = int16(engine.UnknownTopicOrPartition)
			} else {
				all = append(all, groups.Offset{Topic: t.Topic, Partition: p.Partition})
			}
			t.Partitions = append(t.Partitions, one)
		}
		topics = append(topics, t)
	}
	c.Forget(request.Group, all, func(codes []groups.Code, code groups.Code) {
		if out.ErrorCode = int16(code); code != groups.OK {
			done(out)
			return
		}
		for i := range topics {
			for k := range topics[i].Partitions {
				if p := &topics[i].Partitions[k]; p.ErrorCode == 0 {
					p.ErrorCode, codes = int16(codes[0]), codes[1:]
				}
			}
		}
		out.Topics = topics
		done(out)
	})
}

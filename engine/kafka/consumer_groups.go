package kafka

import (
	"encoding/binary"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lockstep-log/lockstep/engine/access"
	"github.com/lockstep-log/lockstep/engine/groups"
	"github.com/lockstep-log/lockstep/engine/metadata"
)

// consumerGroupHeartbeat serves the request by which members that use the consumer protocol
// (KIP-848) join and leave a group, and learn their partitions.
func (s *Server) consumerGroupHeartbeat(r *Request, done func(kmsg.Response)) {
	request := r.Body.(*kmsg.ConsumerGroupHeartbeatRequest)
	out := request.ResponseKind().(*kmsg.ConsumerGroupHeartbeatResponse)
	c := s.node.Coordinator(request.Group)
	if c == nil {
		out.ErrorCode = int16(groups.NotCoordinator)
		done(out)
		return
	}
	beat := groups.ConsumerRequest{
		Group: request.Group, Member: request.MemberID, ClientID: r.Client, Host: r.Host, Epoch: request.MemberEpoch,
		Instance: request.InstanceID, Rack: request.RackID, RebalanceMs: request.RebalanceTimeoutMillis,
		Names: request.SubscribedTopicNames, Pattern: request.SubscribedTopicRegex, Assignor: request.ServerAssignor,
		MustHaveMemberID: r.Version >= 1, MayDescribe: s.describes(r),
	}
	if request.Topics != nil {
		beat.Owned = []groups.Partition{}
	}
	for i := range request.Topics {
		t := &request.Topics[i]
		for _, number := range t.Partitions {
			beat.Owned = append(beat.Owned, groups.Partition{Topic: binary.BigEndian.Uint64(t.TopicID[8:]), Number: number})
		}
	}
	c.ConsumerHeartbeat(beat, func(a groups.ConsumerResponse) {
		out.ErrorCode, out.ErrorMessage = int16(a.Code), text(a.Text)
		out.MemberID, out.MemberEpoch, out.HeartbeatIntervalMillis = text(a.Member), a.Epoch, a.HeartbeatMs
		if a.Assigned {
			out.Assignment = s.assignment(a.Assignment)
		}
		done(out)
	})
}

// describes returns a function that reports whether the sender of a request may describe a topic.
// The function uses the access rules that apply when it is called. It is nil if no rules limit the
// sender.
func (s *Server) describes(r *Request) func(topic string) bool {
	if !s.Protected || s.caller(r).Super {
		return nil
	}
	who := &Request{Principal: r.Principal, Former: r.Former, Host: r.Host}
	return func(topic string) bool { return s.caller(who).May(access.Describe, access.Topic, topic) }
}

// assignment returns the partitions that a member may read, in the form of the response.
func (s *Server) assignment(all groups.Partitions) *kmsg.ConsumerGroupHeartbeatResponseAssignment {
	out := kmsg.NewConsumerGroupHeartbeatResponseAssignment()
	cluster := s.node.Cluster().Cluster()
	for topic, numbers := range all.ByTopic() {
		t := kmsg.NewConsumerGroupHeartbeatResponseAssignmentTopic()
		t.TopicID, t.Partitions = idOf(cluster, metadata.TopicID(topic)), numbers
		out.Topics = append(out.Topics, t)
	}
	return &out
}

func (s *Server) consumerGroupDescribe(r *Request, done func(kmsg.Response)) {
	request := r.Body.(*kmsg.ConsumerGroupDescribeRequest)
	out := request.ResponseKind().(*kmsg.ConsumerGroupDescribeResponse)
	for _, id := range request.Groups {
		if id == "" {
			out.Groups = append(out.Groups, refusedGroup(id, int16(groups.InvalidGroupID)))
			continue
		}
		one := kmsg.NewConsumerGroupDescribeResponseGroup()
		one.Group = id
		c := s.node.Coordinator(id)
		if c == nil {
			one.ErrorCode = int16(groups.NotCoordinator)
			out.Groups = append(out.Groups, one)
			continue
		}
		g := c.Describe(id)
		if g.Consumers == nil {
			one.ErrorCode, one.ErrorMessage = int16(groups.GroupIDNotFound), text("group "+id+" is not a group of the consumer protocol")
			out.Groups = append(out.Groups, one)
			continue
		}
		one.State, one.Epoch, one.AssignmentEpoch, one.AssignorName = g.Phase, g.Generation, g.Generation, g.Consumers.Assignor()
		if request.IncludeAuthorizedOperations {
			one.AuthorizedOperations = groupOperations
		}
		for _, m := range g.Consumers.Members {
			one.Members = append(one.Members, s.describeConsumer(m))
		}
		out.Groups = append(out.Groups, one)
	}
	done(out)
}

func (s *Server) describeConsumer(m *groups.Consumer) kmsg.ConsumerGroupDescribeResponseGroupMember {
	out := kmsg.NewConsumerGroupDescribeResponseGroupMember()
	out.MemberID, out.InstanceID, out.RackID, out.MemberEpoch = m.ID, text(m.Instance), text(m.Rack), m.Epoch
	out.ClientID, out.ClientHost = m.ClientID, m.Host
	out.SubscribedTopics, out.SubscribedTopicRegex = m.Names, text(m.Pattern)
	out.Assignment, out.TargetAssignment = s.describeAssignment(m.Assigned), s.describeAssignment(m.Target)
	out.MemberType = usesConsumerProtocol
	return out
}

// usesConsumerProtocol is a value of the field MemberType in a response. It means that the member
// uses the consumer protocol. Kafka has the value 0 for members that use the classic protocol.
const usesConsumerProtocol = 1

// describeAssignment returns the partitions of a member together with the names of their topics,
// which tools need. It omits topics that were deleted.
func (s *Server) describeAssignment(all groups.Partitions) kmsg.Assignment {
	out := kmsg.NewAssignment()
	state := s.node.Cluster()
	for id, numbers := range all.ByTopic() {
		if topic := state.TopicByID(metadata.TopicID(id)); topic != nil && !topic.Deleting {
			t := kmsg.NewAssignmentTopicPartition()
			t.TopicID, t.Topic, t.Partitions = idOf(state.Cluster(), topic.ID), topic.Name, numbers
			out.TopicPartitions = append(out.TopicPartitions, t)
		}
	}
	return out
}

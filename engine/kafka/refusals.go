package kafka

import (
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lockstep-log/lockstep/engine/access"
)

// refuseAll returns an error response if the access rules forbid the whole request, and nil otherwise.
// The parts of an accepted request are checked later (see authorized). Only super users may send
// requests of a type that is not listed here.
func refuseAll(c *access.Caller, r *Request) kmsg.Response {
	if refusal, handled := refuseTransaction(c, r.Body); handled {
		return refusal
	}
	if group, op := groupNamedBy(r.Body); op != 0 {
		switch {
		case !c.May(op, access.Group, group):
			return failed(r.Body, groupDenied)
		case !maySubscribe(c, r.Body):
			return failed(r.Body, topicDenied)
		}
		return nil
	}
	switch q := r.Body.(type) {
	case *kmsg.ProduceRequest, *kmsg.FetchRequest, *kmsg.ListOffsetsRequest, *kmsg.MetadataRequest, *kmsg.DeleteRecordsRequest, *kmsg.OffsetForLeaderEpochRequest,
		*kmsg.OffsetFetchRequest, *kmsg.DescribeGroupsRequest, *kmsg.ConsumerGroupDescribeRequest, *kmsg.ListGroupsRequest, *kmsg.DeleteGroupsRequest,
		*kmsg.CreateTopicsRequest, *kmsg.DeleteTopicsRequest, *kmsg.CreatePartitionsRequest,
		*kmsg.DescribeConfigsRequest, *kmsg.AlterConfigsRequest, *kmsg.IncrementalAlterConfigsRequest, *kmsg.DescribeClusterRequest:
		return nil
	case *kmsg.FindCoordinatorRequest:
		if r.Version >= 4 {
			return nil
		}
		if code := coordinatorDenied(c, q, q.CoordinatorKey); code != 0 {
			return failed(r.Body, code)
		}
		return nil
	case *kmsg.InitProducerIDRequest:
		if q.TransactionalID == nil && c.MayProduce() || q.TransactionalID != nil && c.May(access.Write, access.TransactionalID, *q.TransactionalID) {
			return nil
		}
	case *kmsg.DescribeLogDirsRequest, *kmsg.ListPartitionReassignmentsRequest, *kmsg.DescribeACLsRequest, *kmsg.DescribeUserSCRAMCredentialsRequest:
		if c.MayOnCluster(access.Describe) {
			return nil
		}
	case *kmsg.DescribeClientQuotasRequest:
		if c.MayOnCluster(access.DescribeConfigs) {
			return nil
		}
	case *kmsg.AlterClientQuotasRequest:
		if c.MayOnCluster(access.AlterConfigs) {
			return nil
		}
	case *kmsg.AlterReplicaLogDirsRequest, *kmsg.ElectLeadersRequest, *kmsg.AlterPartitionAssignmentsRequest,
		*kmsg.CreateACLsRequest, *kmsg.DeleteACLsRequest, *kmsg.AlterUserSCRAMCredentialsRequest:
		if c.MayOnCluster(access.Alter) {
			return nil
		}
	}
	return failed(r.Body, clusterDenied)
}

// groupNamedBy returns the consumer group that a request is about, and the operation that the
// caller must be allowed to carry out on this group. The operation is 0 if the request is not about
// a single group.
func groupNamedBy(body kmsg.Request) (group string, op access.Operation) {
	switch q := body.(type) {
	case *kmsg.JoinGroupRequest:
		return q.Group, access.Read
	case *kmsg.SyncGroupRequest:
		return q.Group, access.Read
	case *kmsg.HeartbeatRequest:
		return q.Group, access.Read
	case *kmsg.LeaveGroupRequest:
		return q.Group, access.Read
	case *kmsg.OffsetCommitRequest:
		return q.Group, access.Read
	case *kmsg.OffsetDeleteRequest:
		return q.Group, access.Delete
	case *kmsg.ConsumerGroupHeartbeatRequest:
		return q.Group, access.Read
	}
	return "", 0
}

// maySubscribe reports whether the caller may describe the topics to which a member of a consumer group
// subscribes by name.
func maySubscribe(c *access.Caller, body kmsg.Request) bool {
	q, ok := body.(*kmsg.ConsumerGroupHeartbeatRequest)
	return !ok || !slices.ContainsFunc(q.SubscribedTopicNames, func(name string) bool { return !c.May(access.Describe, access.Topic, name) })
}

// coordinatorDenied returns an error code if the caller may not look for a coordinator.
func coordinatorDenied(c *access.Caller, r *kmsg.FindCoordinatorRequest, key string) int16 {
	switch {
	case r.CoordinatorType == groupCoordinator && !c.May(access.Describe, access.Group, key):
		return groupDenied
	case r.CoordinatorType != groupCoordinator && !c.May(access.Describe, access.TransactionalID, key):
		return transactionalIDAuthFailed
	}
	return 0
}

// split removes from a list the elements that are not allowed, and returns an answer for each of
// them.
func split[T, A any](list *[]T, allowed func(*T) bool, refuse func(*T) A) (refused []A) {
	kept := make([]T, 0, len(*list))
	for i := range *list {
		if one := &(*list)[i]; allowed(one) {
			kept = append(kept, *one)
		} else {
			refused = append(refused, refuse(one))
		}
	}
	if len(refused) > 0 {
		*list = kept
	}
	return refused
}

// refuseSome removes the parts of a request that the access rules do not allow. It returns a function
// that adds the errors for these parts to the response, and hides what the caller may not see. The
// function may be nil.
func refuseSome(c *access.Caller, r *Request) func(kmsg.Response) {
	if f := refuseTopics(c, r); f != nil {
		return f
	}
	if f := refuseTransactions(c, r); f != nil {
		return f
	}
	if f := refuseConfigs(c, r); f != nil {
		return f
	}
	switch q := r.Body.(type) {
	case *kmsg.MetadataRequest:
		return func(a kmsg.Response) { hide(c, q, a.(*kmsg.MetadataResponse)) }
	case *kmsg.DescribeClusterRequest:
		return func(a kmsg.Response) {
			a.(*kmsg.DescribeClusterResponse).ClusterAuthorizedOperations = clusterBits(c, q.IncludeClusterAuthorizedOperations)
		}
	default:
		return refuseGroups(c, r)
	}
}

// hide changes the response to a metadata request. If the caller may not describe a topic, the
// response must not say more about it than the request did. So if the request has the topic's name,
// `hide` removes the id. Otherwise it removes the name. If the request asks for the operations that
// the caller may carry out, `hide` adds them.
func hide(c *access.Caller, q *kmsg.MetadataRequest, a *kmsg.MetadataResponse) {
	byName := map[string]bool{}
	for i := range q.Topics {
		if q.Topics[i].Topic != nil {
			byName[*q.Topics[i].Topic] = true
		}
	}
	for i := range a.Topics {
		t := &a.Topics[i]
		if t.ErrorCode == topicDenied {
			t.AuthorizedOperations = notAsked
		}
		switch {
		case t.Topic == nil:
		case t.ErrorCode != topicDenied:
			if q.IncludeTopicAuthorizedOperations {
				t.AuthorizedOperations = c.Operations(access.Topic, *t.Topic)
			}
		case byName[*t.Topic]:
			t.TopicID, t.IsInternal = [16]byte{}, false
		default:
			t.Topic, t.IsInternal = nil, false // the client sent only the id; it must not learn the name
		}
	}
	if q.IncludeClusterAuthorizedOperations {
		a.AuthorizedOperations = clusterBits(c, true)
	}
}

// notAsked stands for the allowed operations if the client has not asked for them.
const notAsked = -1 << 31

// clusterBits returns the operations that the client may carry out on the cluster, one bit for each.
// The result is 0 if the client may not describe the cluster. If the client has not asked for the
// operations, the result is the smallest int32, as in Kafka.
func clusterBits(c *access.Caller, asked bool) int32 {
	switch {
	case !asked:
		return notAsked
	case !c.MayOnCluster(access.Describe):
		return 0
	default:
		return c.Operations(access.Cluster, access.ClusterName)
	}
}

// refuseGroups does the work of refuseSome for requests about several consumer groups.
func refuseGroups(c *access.Caller, r *Request) func(kmsg.Response) {
	switch q := r.Body.(type) {
	case *kmsg.DescribeGroupsRequest, *kmsg.ConsumerGroupDescribeRequest:
		return refuseDescriptions(c, r)
	case *kmsg.FindCoordinatorRequest:
		refused := split(&q.CoordinatorKeys, func(key *string) bool { return coordinatorDenied(c, q, *key) == 0 }, func(key *string) kmsg.FindCoordinatorResponseCoordinator {
			one := kmsg.NewFindCoordinatorResponseCoordinator()
			one.Key, one.NodeID, one.Port, one.ErrorCode = *key, -1, -1, coordinatorDenied(c, q, *key)
			return one
		})
		return func(a kmsg.Response) {
			out := a.(*kmsg.FindCoordinatorResponse)
			out.Coordinators = append(out.Coordinators, refused...)
		}
	case *kmsg.DeleteGroupsRequest:
		refused := split(&q.Groups, func(group *string) bool { return c.May(access.Delete, access.Group, *group) }, func(group *string) kmsg.DeleteGroupsResponseGroup {
			one := kmsg.NewDeleteGroupsResponseGroup()
			one.Group, one.ErrorCode = *group, groupDenied
			return one
		})
		return func(a kmsg.Response) {
			out := a.(*kmsg.DeleteGroupsResponse)
			out.Groups = append(out.Groups, refused...)
		}
	case *kmsg.ListGroupsRequest:
		if c.MayOnCluster(access.Describe) {
			return nil
		}
		return func(a kmsg.Response) {
			out := a.(*kmsg.ListGroupsResponse)
			out.Groups = slices.DeleteFunc(out.Groups, func(g kmsg.ListGroupsResponseGroup) bool { return !c.May(access.Describe, access.Group, g.Group) })
		}
	case *kmsg.OffsetFetchRequest:
		return refuseOffsets(c, q)
	}
	return nil
}

// refuseDescriptions is the part of refuseSome for requests that describe consumer groups: it
// removes the groups that the caller may not describe.
func refuseDescriptions(c *access.Caller, r *Request) func(kmsg.Response) {
	may := func(group *string) bool { return c.May(access.Describe, access.Group, *group) }
	switch q := r.Body.(type) {
	case *kmsg.DescribeGroupsRequest:
		refused := split(&q.Groups, may, func(group *string) kmsg.DescribeGroupsResponseGroup {
			one := kmsg.NewDescribeGroupsResponseGroup()
			one.Group, one.ErrorCode = *group, groupDenied
			return one
		})
		return func(a kmsg.Response) {
			out := a.(*kmsg.DescribeGroupsResponse)
			for i := range out.Groups {
				if q.IncludeAuthorizedOperations && out.Groups[i].ErrorCode == 0 {
					out.Groups[i].AuthorizedOperations = c.Operations(access.Group, out.Groups[i].Group)
				}
			}
			out.Groups = append(out.Groups, refused...)
		}
	case *kmsg.ConsumerGroupDescribeRequest:
		refused := split(&q.Groups, may, func(group *string) kmsg.ConsumerGroupDescribeResponseGroup {
			return refusedGroup(*group, groupDenied)
		})
		return func(a kmsg.Response) {
			out := a.(*kmsg.ConsumerGroupDescribeResponse)
			for i := range out.Groups {
				g := &out.Groups[i]
				if !seesTopics(c, g) {
					*g = refusedGroup(g.Group, topicDenied)
				} else if q.IncludeAuthorizedOperations && g.ErrorCode == 0 {
					g.AuthorizedOperations = c.Operations(access.Group, g.Group)
				}
			}
			out.Groups = append(out.Groups, refused...)
		}
	}
	return nil
}

func refusedGroup(name string, code int16) kmsg.ConsumerGroupDescribeResponseGroup {
	one := kmsg.NewConsumerGroupDescribeResponseGroup()
	one.Group, one.ErrorCode = name, code
	return one
}

// seesTopics reports whether the caller may describe all topics that the members of a group read.
func seesTopics(c *access.Caller, g *kmsg.ConsumerGroupDescribeResponseGroup) bool {
	for i := range g.Members {
		for _, assigned := range [][]kmsg.AssignmentTopicPartition{g.Members[i].Assignment.TopicPartitions, g.Members[i].TargetAssignment.TopicPartitions} {
			if slices.ContainsFunc(assigned, func(t kmsg.AssignmentTopicPartition) bool { return !c.May(access.Describe, access.Topic, t.Topic) }) {
				return false
			}
		}
	}
	return true
}

// refuseOffsets is the part of refuseSome for requests that read committed offsets. A client gets the
// offsets of a topic only if it may describe both the group and the topic.
func refuseOffsets(c *access.Caller, q *kmsg.OffsetFetchRequest) func(kmsg.Response) {
	topic := func(name string) bool { return c.May(access.Describe, access.Topic, name) }
	refused := split(&q.Groups, func(g *kmsg.OffsetFetchRequestGroup) bool { return c.May(access.Describe, access.Group, g.Group) },
		func(g *kmsg.OffsetFetchRequestGroup) kmsg.OffsetFetchResponseGroup {
			one := kmsg.NewOffsetFetchResponseGroup()
			one.Group, one.ErrorCode = g.Group, groupDenied
			return one
		})
	single := q.Version < 8 && !c.May(access.Describe, access.Group, q.Group)
	return func(a kmsg.Response) {
		out := a.(*kmsg.OffsetFetchResponse)
		if single {
			out.ErrorCode = groupDenied
		}
		for i := range out.Groups {
			g := &out.Groups[i]
			if asked := q.Groups[i].Topics; asked == nil {
				g.Topics = slices.DeleteFunc(g.Topics, func(t kmsg.OffsetFetchResponseGroupTopic) bool { return !topic(t.Topic) })
			}
			for k := range g.Topics {
				for n := range g.Topics[k].Partitions {
					if p := &g.Topics[k].Partitions[n]; !topic(g.Topics[k].Topic) {
						p.Offset, p.LeaderEpoch, p.Metadata, p.ErrorCode = -1, -1, new(""), topicDenied
					}
				}
			}
		}
		out.Groups = append(out.Groups, refused...)
		if q.Topics == nil {
			out.Topics = slices.DeleteFunc(out.Topics, func(t kmsg.OffsetFetchResponseTopic) bool { return !topic(t.Topic) || single })
		}
		for k := range out.Topics {
			for n := range out.Topics[k].Partitions {
				p := &out.Topics[k].Partitions[n]
				if single {
					p.Offset, p.LeaderEpoch, p.Metadata, p.ErrorCode = -1, -1, new(""), groupDenied
				} else if !topic(out.Topics[k].Topic) {
					p.Offset, p.LeaderEpoch, p.Metadata, p.ErrorCode = -1, -1, new(""), topicDenied
				}
			}
		}
	}
}

// failed returns a response in which everything that the request asks for has an error.
func failed(body kmsg.Request, code int16) kmsg.Response {
	if out := failedTransaction(body, code); out != nil {
		return out
	}
	out := body.ResponseKind()
	switch a := out.(type) {
	case *kmsg.JoinGroupResponse:
		a.ErrorCode, a.Generation, a.MemberID = code, -1, body.(*kmsg.JoinGroupRequest).MemberID
	case *kmsg.SyncGroupResponse:
		a.ErrorCode = code
	case *kmsg.HeartbeatResponse:
		a.ErrorCode = code
	case *kmsg.LeaveGroupResponse:
		a.ErrorCode = code
	case *kmsg.ConsumerGroupHeartbeatResponse:
		a.ErrorCode = code
	case *kmsg.OffsetDeleteResponse:
		a.ErrorCode = code
	case *kmsg.OffsetCommitResponse:
		a.Topics = refusedCommits(body.(*kmsg.OffsetCommitRequest).Topics, code)
	case *kmsg.FindCoordinatorResponse:
		a.ErrorCode, a.NodeID, a.Port = code, -1, -1
	case *kmsg.InitProducerIDResponse:
		a.ErrorCode, a.ProducerID, a.ProducerEpoch = code, -1, -1
		if body.(*kmsg.InitProducerIDRequest).TransactionalID != nil {
			a.ErrorCode = transactionalIDAuthFailed
		}
	case *kmsg.DescribeLogDirsResponse:
		a.ErrorCode = code
	case *kmsg.ListPartitionReassignmentsResponse:
		a.ErrorCode = code
	case *kmsg.AlterPartitionAssignmentsResponse:
		a.ErrorCode = code
	case *kmsg.ElectLeadersResponse:
		failElections(a, body.(*kmsg.ElectLeadersRequest), code)
	default:
		failedAccess(body, out, code)
	}
	return out
}

// failedAccess does the work of the function `failed` for requests about users, access rules,
// quotas and directories: it sets the error code in the response `out`.
func failedAccess(body kmsg.Request, out kmsg.Response, code int16) {
	switch a := out.(type) {
	case *kmsg.DescribeACLsResponse:
		a.ErrorCode = code
	case *kmsg.CreateACLsResponse:
		for range body.(*kmsg.CreateACLsRequest).Creations {
			one := kmsg.NewCreateACLsResponseResult()
			one.ErrorCode = code
			a.Results = append(a.Results, one)
		}
	case *kmsg.DeleteACLsResponse:
		for range body.(*kmsg.DeleteACLsRequest).Filters {
			one := kmsg.NewDeleteACLsResponseResult()
			one.ErrorCode = code
			a.Results = append(a.Results, one)
		}
	case *kmsg.DescribeUserSCRAMCredentialsResponse:
		a.ErrorCode = code
	case *kmsg.DescribeClientQuotasResponse:
		a.ErrorCode = code
	case *kmsg.AlterClientQuotasResponse:
		a.Entries = quotaAnswers(body.(*kmsg.AlterClientQuotasRequest), code)
	case *kmsg.AlterUserSCRAMCredentialsResponse:
		for _, name := range usersNamedBy(body.(*kmsg.AlterUserSCRAMCredentialsRequest)) {
			a.Results = append(a.Results, alteredUser(name, code, ""))
		}
	case *kmsg.AlterReplicaLogDirsResponse:
		for _, dir := range body.(*kmsg.AlterReplicaLogDirsRequest).Dirs {
			for _, in := range dir.Topics {
				topic := kmsg.NewAlterReplicaLogDirsResponseTopic()
				topic.Topic = in.Topic
				for _, number := range in.Partitions {
					topic.Partitions = append(topic.Partitions, kmsg.AlterReplicaLogDirsResponseTopicPartition{Partition: number, ErrorCode: code})
				}
				a.Topics = append(a.Topics, topic)
			}
		}
	}
}

package clients

import (
	"cmp"
	"fmt"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lockstep-log/lockstep/engine/groups"
)

// groupRequestText describes a request to a coordinator, such as "joins group-1".
func groupRequestText(request kmsg.Request) string {
	switch r := request.(type) {
	case *kmsg.FindCoordinatorRequest:
		return "asks for the coordinator of " + r.CoordinatorKey
	case *kmsg.JoinGroupRequest:
		return fmt.Sprintf("joins %s as member %q", r.Group, r.MemberID)
	case *kmsg.SyncGroupRequest:
		return fmt.Sprintf("asks for its partitions in generation %d of %s, and sends the assignments of %d members", r.Generation, r.Group, len(r.GroupAssignment))
	case *kmsg.HeartbeatRequest:
		return fmt.Sprintf("sends a heartbeat for generation %d of %s", r.Generation, r.Group)
	case *kmsg.ConsumerGroupHeartbeatRequest:
		return heartbeatText(r)
	case *kmsg.LeaveGroupRequest:
		return "leaves " + r.Group
	case *kmsg.OffsetCommitRequest:
		var offsets []string
		for _, t := range r.Topics {
			for _, p := range t.Partitions {
				offsets = append(offsets, fmt.Sprintf("%s/%d at %d (%s)", t.Topic, p.Partition, p.Offset, *cmp.Or(p.Metadata, new(""))))
			}
		}
		return fmt.Sprintf("commits in generation %d of %s: %s", r.Generation, r.Group, strings.Join(offsets, ", "))
	case *kmsg.OffsetFetchRequest:
		return "asks for the committed offsets of " + r.Group
	default:
		return "sends " + kmsg.NameForKey(request.Key())
	}
}

func groupAnswerText(response kmsg.Response) string {
	code := int16(0)
	switch r := response.(type) {
	case *kmsg.FindCoordinatorResponse:
		if code = r.ErrorCode; code == 0 {
			return fmt.Sprintf("the coordinator is node %d", max(r.NodeID, firstCoordinator(r)))
		}
	case *kmsg.JoinGroupResponse:
		if code = r.ErrorCode; code == 0 {
			return fmt.Sprintf("generation %d with the leader %q", r.Generation, r.LeaderID)
		}
	case *kmsg.SyncGroupResponse:
		code = r.ErrorCode
	case *kmsg.HeartbeatResponse:
		code = r.ErrorCode
	case *kmsg.ConsumerGroupHeartbeatResponse:
		if code = r.ErrorCode; code == 0 && r.Assignment != nil {
			return fmt.Sprintf("epoch %d with the partitions %s", r.MemberEpoch, numbersText(partitionsOf(r)))
		}
	case *kmsg.LeaveGroupResponse:
		code = r.ErrorCode
	case *kmsg.OffsetCommitResponse:
		for _, t := range r.Topics {
			for _, p := range t.Partitions {
				code = max(code, p.ErrorCode)
			}
		}
	case *kmsg.OffsetFetchResponse:
		code = r.ErrorCode
	}
	if code != int16(groups.OK) {
		return fmt.Sprintf("error %d", code)
	}
	return "done"
}

func firstCoordinator(r *kmsg.FindCoordinatorResponse) int32 {
	if len(r.Coordinators) == 0 {
		return 0
	}
	return r.Coordinators[0].NodeID
}

// heartbeatText describes a request of a member of the consumer protocol.
func heartbeatText(r *kmsg.ConsumerGroupHeartbeatRequest) string {
	var owned []topicPartition
	for _, t := range r.Topics {
		for _, partition := range t.Partitions {
			owned = append(owned, topicPartition{t.TopicID, partition})
		}
	}
	switch {
	case r.MemberEpoch < 0:
		return fmt.Sprintf("leaves %s with the epoch %d as member %q", r.Group, r.MemberEpoch, r.MemberID)
	case r.MemberEpoch == 0:
		return fmt.Sprintf("joins %s as member %q", r.Group, r.MemberID)
	case r.Topics == nil:
		return fmt.Sprintf("sends a heartbeat for epoch %d of %s", r.MemberEpoch, r.Group)
	default:
		return fmt.Sprintf("sends a heartbeat for epoch %d of %s, and has the partitions %s", r.MemberEpoch, r.Group, numbersText(owned))
	}
}

// numbersText returns partitions as text. Each has the form T/P, where T is the last digits of the
// topic's id and P is the number of the partition.
func numbersText(all []topicPartition) string {
	parts := make([]string, len(all))
	for i, t := range all {
		parts[i] = fmt.Sprintf("%x/%d", t.topic[14:], t.partition)
	}
	return "[" + strings.Join(parts, " ") + "]"
}

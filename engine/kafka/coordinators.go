package kafka

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lockstep-log/lockstep/engine/groups"
)

// onceCoordinating calls then. If this node was just elected as the coordinator of a group that the
// request names, it first waits until the node can serve the group.
func (s *Server) onceCoordinating(request kmsg.Request, then func()) {
	named := groupsOf(request)
	one := countdown(len(named), then)
	for _, group := range named {
		if s.node.Coordinator(group) != nil {
			one()
			continue
		}
		// If another node coordinates the group, this node knows that at once.
		s.node.GroupBarrier(group, answerWithin, func(groups.Code) { one() })
	}
}

// named returns a function that serves a request about a group, and refuses it if the name of the group
// is empty. Offsets may be committed, fetched and described without a name, as in Kafka.
func named(serve func(*Server, *Request, func(kmsg.Response))) func(*Server, *Request, func(kmsg.Response)) {
	return func(s *Server, r *Request, done func(kmsg.Response)) {
		if group, _ := groupNamedBy(r.Body); group == "" {
			done(failed(r.Body, int16(groups.InvalidGroupID)))
			return
		}
		serve(s, r, done)
	}
}

// groupsOf returns the groups of a request that only their coordinators can serve.
func groupsOf(request kmsg.Request) []string {
	switch r := request.(type) {
	case *kmsg.JoinGroupRequest:
		return []string{r.Group}
	case *kmsg.SyncGroupRequest:
		return []string{r.Group}
	case *kmsg.HeartbeatRequest:
		return []string{r.Group}
	case *kmsg.LeaveGroupRequest:
		return []string{r.Group}
	case *kmsg.OffsetCommitRequest:
		return []string{r.Group}
	case *kmsg.TxnOffsetCommitRequest:
		return []string{r.Group}
	case *kmsg.OffsetDeleteRequest:
		return []string{r.Group}
	case *kmsg.ConsumerGroupHeartbeatRequest:
		return []string{r.Group}
	case *kmsg.DescribeGroupsRequest:
		return r.Groups
	case *kmsg.DeleteGroupsRequest:
		return r.Groups
	case *kmsg.ConsumerGroupDescribeRequest:
		return r.Groups
	default:
		return nil // OffsetFetch waits by itself
	}
}

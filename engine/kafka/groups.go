package kafka

import (
	"fmt"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/groups"
	"github.com/lockstep-log/lockstep/engine/metadata"
)

// These are the values of CoordinatorType that are served.
const (
	groupCoordinator       = 0
	transactionCoordinator = 1
)

func (s *Server) findCoordinator(r *Request, done func(kmsg.Response)) {
	request := r.Body.(*kmsg.FindCoordinatorRequest)
	out := request.ResponseKind().(*kmsg.FindCoordinatorResponse)
	keys := request.CoordinatorKeys
	if r.Version < 4 {
		keys = []string{request.CoordinatorKey}
	}
	out.Coordinators = make([]kmsg.FindCoordinatorResponseCoordinator, len(keys))
	one := countdown(len(keys), func() {
		if r.Version < 4 {
			c := &out.Coordinators[0]
			out.NodeID, out.Host, out.Port, out.ErrorCode, out.ErrorMessage = c.NodeID, c.Host, c.Port, c.ErrorCode, c.ErrorMessage
		}
		done(out)
	})
	topic := s.groupTopic()
	for i, key := range keys {
		c := &out.Coordinators[i]
		*c = kmsg.NewFindCoordinatorResponseCoordinator()
		c.Key, c.NodeID, c.Port = key, -1, -1
		find := s.node.FindCoordinator
		if request.CoordinatorType == transactionCoordinator {
			find = s.node.FindTransactionCoordinator
		} else if request.CoordinatorType != groupCoordinator {
			c.ErrorCode, c.ErrorMessage = transactionalIDAuthFailed, text("there is no coordinator of this type")
			one()
			continue
		}
		if topic != nil && !topic.Groups {
			c.ErrorCode, c.ErrorMessage = metadata.InvalidTopic, text("the topic "+topic.Name+" has records: delete it, because the cluster needs this name for consumer groups")
			one()
			continue
		}
		find(key, metadataWait, func(node env.NodeID) {
			if host, port, ok := s.address(r, node); ok {
				c.NodeID, c.Host, c.Port = int32(node), host, port
				one()
				return
			}
			s.noCoordinator(r, key, node, func(code int16, message *string) {
				c.ErrorCode, c.ErrorMessage = code, message
				one()
			})
		})
	}
}

// MissingCoordinator is a coordinator that a client has looked for in vain.
type MissingCoordinator struct {
	Key           string // the group or the transactional id, as the client has sent it
	Transactional bool
	Client        string // see Request
	Host          string
	Reason        string
}

// whyNoCoordinator reports and returns the reason why a client gets no coordinator. found is 0, or a coordinator for
// which there is no address.
func (s *Server) whyNoCoordinator(r *Request, key string, found env.NodeID) string {
	transactional := r.Body.(*kmsg.FindCoordinatorRequest).CoordinatorType == transactionCoordinator
	m := MissingCoordinator{Key: key, Transactional: transactional, Client: r.Client, Host: r.who().Host}
	switch full := s.fullDisks(); {
	case full != nil:
		m.Reason = *full
	case found != 0:
		m.Reason = fmt.Sprintf("the coordinator is node %d, which is down or has no address on this listener", found)
	default:
		m.Reason = s.node.WhyNoCoordinator(key, transactional)
	}
	if s.NoCoordinator != nil {
		s.NoCoordinator(m)
	}
	return m.Reason
}

// noCoordinator calls `then` with the reason why a group has no coordinator. Normally this is
// CoordinatorNotAvailable, after which clients ask again. A static cluster has no consumer groups,
// so its clients get a final error instead.
func (s *Server) noCoordinator(r *Request, key string, found env.NodeID, then func(code int16, message *string)) {
	if s.node.Cluster() != nil {
		then(int16(groups.CoordinatorNotAvailable), text(s.whyNoCoordinator(r, key, found)))
		return
	}
	s.newest(metadataWait, func(_ *metadata.State, bad *metadata.Error) {
		if bad != nil && bad.Code == metadata.InvalidRequest {
			then(bad.Code, text("this cluster is static, so it has no consumer groups and no transactions: assign partitions to the consumer"))
			return
		}
		then(int16(groups.CoordinatorNotAvailable), nil)
	})
}

func (s *Server) joinGroup(r *Request, done func(kmsg.Response)) {
	request := r.Body.(*kmsg.JoinGroupRequest)
	out := request.ResponseKind().(*kmsg.JoinGroupResponse)
	out.Generation, out.MemberID = -1, request.MemberID
	c := s.node.Coordinator(request.Group)
	if c == nil {
		out.ErrorCode = int16(groups.NotCoordinator)
		done(out)
		return
	}
	join := groups.JoinRequest{
		Group: request.Group, Member: request.MemberID, Instance: value(request.InstanceID), ClientID: r.Client, Host: r.Host,
		SessionMs: request.SessionTimeoutMillis, RebalanceMs: request.RebalanceTimeoutMillis, ProtocolType: request.ProtocolType,
		KnowsIDs: r.Version >= 4,
	}
	for _, p := range request.Protocols {
		join.Protocols = append(join.Protocols, groups.Protocol{Name: p.Name, Metadata: p.Metadata})
	}
	c.Join(join, func(a groups.JoinResponse) {
		out.ErrorCode, out.Generation, out.MemberID, out.LeaderID = int16(a.Code), a.Generation, a.Member, a.Leader
		out.SkipAssignment = a.SkipAssignment
		if out.Protocol = &a.Protocol; a.Code == groups.OK {
			out.ProtocolType = &a.ProtocolType
		}
		for i := range a.Members {
			m := kmsg.NewJoinGroupResponseMember()
			m.MemberID, m.InstanceID, m.ProtocolMetadata = a.Members[i].ID, text(a.Members[i].Instance), a.Members[i].Metadata
			out.Members = append(out.Members, m)
		}
		done(out)
	})
}

// value returns a text, or "" for null.
func value(s *string) string {
	if s == nil {
		return ""
	}
	return *s
}

func (s *Server) syncGroup(r *Request, done func(kmsg.Response)) {
	request := r.Body.(*kmsg.SyncGroupRequest)
	out := request.ResponseKind().(*kmsg.SyncGroupResponse)
	c := s.node.Coordinator(request.Group)
	if c == nil {
		out.ErrorCode = int16(groups.NotCoordinator)
		done(out)
		return
	}
	sync := groups.SyncRequest{
		Group: request.Group, Member: request.MemberID, Instance: value(request.InstanceID), Generation: request.Generation,
		ProtocolType: value(request.ProtocolType), Protocol: value(request.Protocol),
	}
	for _, a := range request.GroupAssignment {
		sync.Assignments = append(sync.Assignments, groups.Member{ID: a.MemberID, Assignment: a.MemberAssignment})
	}
	c.Sync(sync, func(a groups.SyncResponse) {
		out.ErrorCode, out.MemberAssignment = int16(a.Code), a.Assignment
		if a.Code == groups.OK {
			out.ProtocolType, out.Protocol = &a.ProtocolType, &a.Protocol
		}
		done(out)
	})
}

func (s *Server) heartbeat(r *Request, done func(kmsg.Response)) {
	request := r.Body.(*kmsg.HeartbeatRequest)
	out := request.ResponseKind().(*kmsg.HeartbeatResponse)
	out.ErrorCode = int16(groups.NotCoordinator)
	if c := s.node.Coordinator(request.Group); c != nil {
		out.ErrorCode = int16(c.Heartbeat(request.Group, request.MemberID, value(request.InstanceID), request.Generation))
	}
	done(out)
}

func (s *Server) leaveGroup(r *Request, done func(kmsg.Response)) {
	request := r.Body.(*kmsg.LeaveGroupRequest)
	out := request.ResponseKind().(*kmsg.LeaveGroupResponse)
	c := s.node.Coordinator(request.Group)
	if c == nil {
		out.ErrorCode = int16(groups.NotCoordinator)
		done(out)
		return
	}
	if r.Version < 3 {
		c.Leave(request.Group, request.MemberID, "", func(code groups.Code) {
			out.ErrorCode = int16(code)
			done(out)
		})
		return
	}
	out.Members = make([]kmsg.LeaveGroupResponseMember, len(request.Members))
	one := countdown(len(request.Members), func() { done(out) })
	for i, m := range request.Members {
		answer := &out.Members[i]
		*answer = kmsg.NewLeaveGroupResponseMember()
		answer.MemberID, answer.InstanceID = m.MemberID, m.InstanceID
		c.Leave(request.Group, m.MemberID, value(m.InstanceID), func(code groups.Code) {
			if answer.ErrorCode = int16(code); code == groups.NotCoordinator {
				out.ErrorCode = answer.ErrorCode // makes the client look for the new coordinator
			}
			one()
		})
	}
}

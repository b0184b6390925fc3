package kafka

import (
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lockstep-log/lockstep/engine"
	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/metadata"
)

func (s *Server) alterPartitionReassignments(r *Request, done func(kmsg.Response)) {
	request := r.Body.(*kmsg.AlterPartitionAssignmentsRequest)
	out := request.ResponseKind().(*kmsg.AlterPartitionAssignmentsResponse)
	out.AllowReplicationFactorChange = request.AllowReplicationFactorChange
	timeout := milliseconds(request.TimeoutMillis)
	s.newest(timeout, func(state *metadata.State, bad *metadata.Error) {
		if bad != nil {
			out.ErrorCode, out.ErrorMessage = bad.Code, text(bad.Text)
			done(out)
			return
		}
		moves, cancels := s.moves(state, request, out)
		one := countdown(2, func() { done(out) })
		s.move(metadata.Reassign{Moves: moves.moves}, moves, one)
		s.move(metadata.CancelReassign{Groups: cancels.groups}, cancels, one)
	})
}

// batch has the partitions whose moves are started or cancelled by one command, with their places in
// the response.
type batch struct {
	moves  []metadata.Move
	groups []env.GroupID
	out    []*kmsg.AlterPartitionAssignmentsResponseTopicPartition
}

// moves checks each partition of a request that moves partitions. It writes errors to the response.
// The first result lists the partitions to move, the second one those whose move is to be
// cancelled.
func (s *Server) moves(state *metadata.State, r *kmsg.AlterPartitionAssignmentsRequest, out *kmsg.AlterPartitionAssignmentsResponse) (moves, cancels batch) {
	for i := range r.Topics {
		topic := kmsg.NewAlterPartitionAssignmentsResponseTopic()
		topic.Topic = r.Topics[i].Topic
		topic.Partitions = make([]kmsg.AlterPartitionAssignmentsResponseTopicPartition, len(r.Topics[i].Partitions))
		for k := range r.Topics[i].Partitions {
			in, p := &r.Topics[i].Partitions[k], &topic.Partitions[k]
			*p = kmsg.NewAlterPartitionAssignmentsResponseTopicPartition()
			p.Partition = in.Partition
			group := groupOf(state, topic.Topic, in.Partition)
			if bad := s.checkMove(state, r, group, in.Replicas); bad != nil {
				p.ErrorCode, p.ErrorMessage = bad.Code, text(bad.Text)
				continue
			}
			to := &cancels
			if in.Replicas != nil {
				to = &moves
			}
			to.moves = append(to.moves, metadata.Move{Group: group, Nodes: nodes(in.Replicas)})
			to.groups, to.out = append(to.groups, group), append(to.out, p)
		}
		out.Topics = append(out.Topics, topic)
	}
	return moves, cancels
}

// checkMove returns an error if a partition cannot be moved to the nodes in `replicas`. If
// `replicas` is nil, it returns an error if the current move of the partition cannot be cancelled.
func (s *Server) checkMove(state *metadata.State, r *kmsg.AlterPartitionAssignmentsRequest, group env.GroupID, replicas []int32) *metadata.Error {
	p := state.Partition(group)
	if p == nil {
		return &metadata.Error{Code: metadata.UnknownTopicOrPartition, Text: "there is no such partition"}
	}
	command := metadata.Command(metadata.CancelReassign{Groups: []env.GroupID{group}})
	if replicas != nil {
		command = metadata.Reassign{Moves: []metadata.Move{{Group: group, Nodes: nodes(replicas)}}}
		if r.Version > 0 && !r.AllowReplicationFactorChange && len(replicas) != len(p.Targets) {
			return &metadata.Error{Code: metadata.InvalidReplicationFactor, Text: "the request would change the number of replicas, which it forbids itself"}
		}
	}
	if _, a := s.node.DryRun(command); a.Err != engine.None {
		return &metadata.Error{Code: int16(a.Err), Text: a.Text}
	}
	return nil
}

// move carries out the command for a batch of partitions. If the command fails, `move` writes the
// error to the response for each partition of the batch.
func (s *Server) move(c metadata.Command, b batch, done func()) {
	if len(b.out) == 0 {
		done()
		return
	}
	s.administer(c, false, answerWithin, func(_ *metadata.State, a engine.AdminResponse) {
		for _, p := range b.out {
			p.ErrorCode, p.ErrorMessage = int16(a.Err), text(a.Text)
		}
		done()
	})
}

func (s *Server) listPartitionReassignments(r *Request, done func(kmsg.Response)) {
	request := r.Body.(*kmsg.ListPartitionReassignmentsRequest)
	out := request.ResponseKind().(*kmsg.ListPartitionReassignmentsResponse)
	var wanted selection
	if request.Topics != nil {
		wanted = selection{}
		for i := range request.Topics {
			wanted.add(request.Topics[i].Topic, request.Topics[i].Partitions)
		}
	}
	s.newest(milliseconds(request.TimeoutMillis), func(state *metadata.State, bad *metadata.Error) {
		switch {
		case state != nil:
			out.Topics = moving(state, wanted)
		case bad.Code != metadata.InvalidRequest: // InvalidRequest means that the cluster is static
			out.ErrorCode, out.ErrorMessage = bad.Code, text(bad.Text)
		}
		done(out)
	})
}

// moving returns the partitions that move, grouped by topic.
func moving(state *metadata.State, wanted selection) (out []kmsg.ListPartitionReassignmentsResponseTopic) {
	at := map[metadata.TopicID]int{}
	for p := range state.Moving() {
		name := state.TopicByID(p.Topic).Name
		if !wanted.has(name, p.Number) {
			continue
		}
		i, known := at[p.Topic]
		if !known {
			i = len(out)
			at[p.Topic] = i
			topic := kmsg.NewListPartitionReassignmentsResponseTopic()
			topic.Topic = name
			out = append(out, topic)
		}
		one := kmsg.NewListPartitionReassignmentsResponseTopicPartition()
		one.Partition = p.Number
		one.AddingReplicas = numbers(without(p.Targets, p.Before))
		one.RemovingReplicas = numbers(p.Leaving())
		one.Replicas = numbers(p.Replicas()) // clients get the targets by subtracting RemovingReplicas
		out[i].Partitions = append(out[i].Partitions, one)
	}
	return out
}

// without returns the nodes of `list` that are not in `other`.
func without(list, other []env.NodeID) (rest []env.NodeID) {
	for _, id := range list {
		if !slices.Contains(other, id) {
			rest = append(rest, id)
		}
	}
	return rest
}

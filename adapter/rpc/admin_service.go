package rpc

import (
	"context"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/lockstep-log/lockstep/adapter/rpc/clientpb"
	"github.com/lockstep-log/lockstep/engine"
	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/metadata"
)

// Nodes implements clientpb.ClientServer.
func (s *ClientService) Nodes(ctx context.Context, _ *clientpb.NodesRequest) (*clientpb.NodesResponse, error) {
	m, err := call(ctx, s.loop, func(done func(engine.MetadataResponse)) {
		done(s.as(ctx).Metadata([]string{})) // an empty list requests the nodes without any topics
	})
	if err != nil {
		return nil, err
	}
	return &clientpb.NodesResponse{Nodes: nodesToProto(m.Nodes)}, nil
}

// Administer implements clientpb.ClientServer.
func (s *ClientService) Administer(ctx context.Context, r *clientpb.AdministerRequest) (*clientpb.AdministerResponse, error) {
	c, err := metadata.DecodeCommand(r.GetCommand())
	if err != nil {
		return nil, status.Error(codes.InvalidArgument, err.Error())
	}
	resp, err := call(ctx, s.loop, func(done func(engine.AdminResponse)) {
		remove, isRemove := c.(metadata.RemoveNode)
		if isRemove && remove.Force && !r.GetEvenIfItAnswers() {
			s.as(ctx).RemoveLost(remove.Node, waitOf(r.GetTimeoutMs()), done)
			return
		}
		s.as(ctx).Administer(metadata.AsGiven(c), waitOf(r.GetTimeoutMs()), done)
	})
	if err != nil {
		return nil, err
	}
	s.counts.count("administer", resp.Err, 0, 0)
	answer := &clientpb.AdministerResponse{Err: int32(resp.Err), Text: resp.Text, Unknown: resp.Unknown, Leader: uint64(resp.Leader)}
	if resp.Answer != nil {
		answer.Answer = metadata.AppendAnswer(nil, resp.Answer)
	}
	return answer, nil
}

// Cluster implements clientpb.ClientServer.
func (s *ClientService) Cluster(ctx context.Context, r *clientpb.ClusterRequest) (*clientpb.ClusterResponse, error) {
	type found struct {
		code  engine.Code
		state *metadata.State
	}
	f, err := call(ctx, s.loop, func(done func(found)) {
		if !mayDescribe(ctx, s.node) {
			done(found{code: engine.ClusterAuthorizationFailed})
			return
		}
		if !r.GetLinearizable() {
			done(found{state: s.node.Cluster()})
			return
		}
		s.node.ClusterBarrier(waitOf(r.GetTimeoutMs()), func(c engine.Code) { done(found{c, s.node.Cluster()}) })
	})
	if err != nil {
		return nil, err
	}
	s.counts.count("cluster", f.code, 0, 0)
	answer := &clientpb.ClusterResponse{Err: int32(f.code), FirstNodes: s.first}
	// A metadata.State is never modified, so any goroutine may read it.
	if f.state != nil && f.code == engine.None {
		answer.State = f.state.WithoutKeys().Append(nil)
	}
	return answer, nil
}

// TransferLeader implements clientpb.ClientServer.
func (s *ClientService) TransferLeader(ctx context.Context, r *clientpb.TransferLeaderRequest) (*clientpb.TransferLeaderResponse, error) {
	resp, err := call(ctx, s.loop, func(done func(*clientpb.TransferLeaderResponse)) {
		s.as(ctx).TransferLeader(r.GetTopic(), r.GetPartition(), env.NodeID(r.GetTo()), func(c engine.Code) {
			answer := &clientpb.TransferLeaderResponse{Err: int32(c)}
			m := s.as(ctx).Metadata([]string{r.GetTopic()})
			for i := range m.Partitions {
				if m.Partitions[i].Partition == r.GetPartition() {
					answer.Leader = uint64(m.Partitions[i].Leader)
				}
			}
			done(answer)
		})
	})
	if err != nil {
		return nil, err
	}
	s.counts.count("transfer_leader", engine.Code(resp.GetErr()), 0, 0)
	return resp, nil
}

// NewProducerID implements clientpb.ClientServer.
func (s *ClientService) NewProducerID(ctx context.Context, r *clientpb.NewProducerIDRequest) (*clientpb.NewProducerIDResponse, error) {
	resp, err := call(ctx, s.loop, func(done func(*clientpb.NewProducerIDResponse)) {
		s.as(ctx).NewProducerID(waitOf(r.GetTimeoutMs()), func(id int64, c engine.Code) {
			done(&clientpb.NewProducerIDResponse{Err: int32(c), Id: id})
		})
	})
	if err != nil {
		return nil, err
	}
	s.counts.count("new_producer_id", engine.Code(resp.GetErr()), 0, 0)
	return resp, nil
}

package rpc

import (
	"context"
	"errors"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/lockstep-log/lockstep/adapter/rpc/clientpb"
	"github.com/lockstep-log/lockstep/adapter/secure"
	"github.com/lockstep-log/lockstep/engine"
	"github.com/lockstep-log/lockstep/engine/access"
	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/wal"
)

// replicasService implements clientpb.ReplicasServer.
type replicasService struct {
	clientpb.UnimplementedReplicasServer
	clients *ClientService
}

// stoppedReadBytes limits the batches in an answer to ReadStopped, except for the first one.
const stoppedReadBytes = 1 << 20

var errNotStopped = status.Error(codes.FailedPrecondition, engine.ErrNotStopped.Error())

// stopped returns the group of a partition whose replica has stopped, if the sender may alter the
// cluster. It must be called on the event loop.
func (s replicasService) stopped(ctx context.Context, topic string, partition int32) (Node, env.GroupID, error) {
	if err := s.mayAlter(ctx); err != nil {
		return nil, 0, err
	}
	n := s.clients.node
	for _, d := range n.Differences() {
		if d.Stopped && d.Topic == topic && d.Partition == partition {
			return n, d.Group, nil
		}
	}
	return nil, 0, errNotStopped
}

func (s replicasService) mayAlter(ctx context.Context) error {
	if !s.may(ctx, func(c *access.Caller) bool { return c.MayOnCluster(access.Alter) }) {
		return status.Error(codes.PermissionDenied, "no access rule allows you to alter the cluster")
	}
	return nil
}

func (s replicasService) may(ctx context.Context, allowed func(*access.Caller) bool) bool {
	c := callerOf(ctx)
	return c == nil || c.Super || allowed(guarded(s.clients.node, c.Who).Caller())
}

// ReadStopped implements clientpb.ReplicasServer.
func (s replicasService) ReadStopped(ctx context.Context, r *clientpb.ReadStoppedRequest) (*clientpb.ReadStoppedResponse, error) {
	answer := &clientpb.ReadStoppedResponse{}
	refusal, err := call(ctx, s.clients.loop, func(done func(error)) {
		n, g, err := s.stopped(ctx, r.GetTopic(), r.GetPartition())
		switch {
		case err != nil:
			done(err)
		case !s.may(ctx, func(c *access.Caller) bool { return c.May(access.Read, access.Topic, r.GetTopic()) }):
			done(status.Error(codes.PermissionDenied, "no access rule allows you to read topic "+r.GetTopic()))
		case n.StoppedLog(g) == nil:
			done(status.Error(codes.FailedPrecondition, "the replica is not a log, so it has no records to show"))
		default:
			readStopped(n.StoppedLog(g), r.GetOffset(), answer, done)
		}
	})
	if err != nil {
		return nil, err
	}
	return answer, refusal
}

func readStopped(log *wal.Log, offset int64, answer *clientpb.ReadStoppedResponse, done func(error)) {
	answer.LogStart, answer.LogEnd = log.StartOffset(), log.EndOffset()
	if offset == -1 {
		for _, s := range log.SegmentSums() {
			answer.Segments = append(answer.Segments, &clientpb.SegmentSum{Base: s.Base, End: s.End, Sum: s.Sum})
		}
		done(nil)
		return
	}
	log.Read(offset, log.EndOffset(), stoppedReadBytes, func(batches []byte, err error) {
		answer.Batches = batches
		done(err)
	})
}

// Choose implements clientpb.ReplicasServer.
func (s replicasService) Choose(ctx context.Context, r *clientpb.ChooseRequest) (*clientpb.ChooseResponse, error) {
	refusal, err := call(ctx, s.clients.loop, func(done func(error)) {
		n, g, err := s.stopped(ctx, r.GetTopic(), r.GetPartition())
		if err != nil {
			done(err)
			return
		}
		n.ChooseReplica(g, done)
	})
	switch {
	case err != nil:
		return nil, err
	case errors.Is(refusal, engine.ErrNotStopped):
		return nil, errNotStopped
	}
	return &clientpb.ChooseResponse{}, refusal
}

// Replicas is a connection to the service with which operators let a stopped partition continue.
type Replicas struct {
	clientpb.ReplicasClient
	conn *grpc.ClientConn
}

// DialReplicas prepares a connection to the node at an address. The context has the login and the
// settings of TLS, as for Status.
func DialReplicas(ctx context.Context, address string) (*Replicas, error) {
	options := append(connectOptions(ctx), grpc.WithDefaultCallOptions(grpc.MaxCallRecvMsgSize(maxAnswerBytes)))
	conn, err := dialNode(secure.FromContext(ctx), address, options...)
	if err != nil {
		return nil, err
	}
	return &Replicas{clientpb.NewReplicasClient(conn), conn}, nil
}

// Close closes the connection.
func (r *Replicas) Close() {
	_ = r.conn.Close() // no request is pending, so this error does not matter
}

package rpc

import (
	"context"
	"errors"
	"fmt"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/lockstep-log/lockstep/adapter/rpc/clientpb"
	"github.com/lockstep-log/lockstep/adapter/secure"
	"github.com/lockstep-log/lockstep/engine"
	"github.com/lockstep-log/lockstep/engine/announce"
	"github.com/lockstep-log/lockstep/engine/client"
	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/metadata"
)

// Each function in this file sends one request to the node at the given address. The caller needs
// no event loop. If the context contains a secure.Client, this client secures the connection (see
// secure.NewContext).

// withNode opens a connection for a single request.
func withNode[R any](ctx context.Context, address string, ask func(clientpb.ClientClient) (R, error)) (R, error) {
	conn, err := dialNode(secure.FromContext(ctx), address, connectOptions(ctx)...)
	if err != nil {
		var none R
		return none, err
	}
	defer func() { _ = conn.Close() }() // no request is pending, so this error does not matter
	r, err := ask(clientpb.NewClientClient(conn))
	return r, explainTLS(err)
}

// Administer sends a node a command that changes the cluster. If the error matches
// client.ErrNotSent, the command was not executed. After any other error, it is unknown whether the
// command was executed.
func Administer(ctx context.Context, address string, c metadata.Command, timeout time.Duration) (engine.AdminResponse, error) {
	return administer(ctx, address, c, &clientpb.AdministerRequest{TimeoutMs: millis(timeout)})
}

// RemoveAnyway removes a node from the cluster by force, even if the node still answers. Administer
// removes a node by force only if that node does not answer.
func RemoveAnyway(ctx context.Context, address string, node env.NodeID, timeout time.Duration) (engine.AdminResponse, error) {
	c := metadata.RemoveNode{Node: node, Force: true}
	return administer(ctx, address, c, &clientpb.AdministerRequest{TimeoutMs: millis(timeout), EvenIfItAnswers: true})
}

func administer(ctx context.Context, address string, c metadata.Command, request *clientpb.AdministerRequest) (out engine.AdminResponse, err error) {
	ctx, sent := withSentMark(ctx)
	request.Command = metadata.AppendCommand(nil, c)
	r, err := withNode(ctx, address, func(s clientpb.ClientClient) (*clientpb.AdministerResponse, error) {
		return s.Administer(ctx, request)
	})
	switch {
	case err != nil && !sent.Load():
		return out, fmt.Errorf("%w: %w", client.ErrNotSent, err)
	case status.Code(err) == codes.InvalidArgument:
		text := fmt.Sprintf("the node at %s does not know this command, probably because it runs an earlier version: upgrade all nodes first (%s)", address, status.Convert(err).Message())
		return engine.AdminResponse{Err: engine.Code(metadata.InvalidRequest), Text: text}, nil
	case err != nil:
		return out, err
	}
	out = engine.AdminResponse{Err: engine.Code(r.GetErr()), Text: r.GetText(), Unknown: r.GetUnknown(), Leader: env.NodeID(r.GetLeader())}
	if out.Err == engine.None {
		out.Answer, err = metadata.DecodeAnswer(r.GetAnswer())
	}
	return out, err
}

// ErrStatic means that the cluster is not managed: its nodes and topics are fixed by its
// configuration.
var ErrStatic = errors.New("the cluster is static")

// ClusterAnswer is the result of Cluster.
type ClusterAnswer struct {
	Err        engine.Code
	State      *metadata.State // nil after an error
	FirstNodes []uint64        // ids of the nodes that the cluster started with
}

// Cluster requests the state of a managed cluster from a node. If `linearizable` is set, the state
// is current; otherwise it may be outdated. The node replaces the salts and keys of the users by
// zeros, because they are secret.
func Cluster(ctx context.Context, address string, linearizable bool, timeout time.Duration) (c ClusterAnswer, err error) {
	// Without All and Features, nodes of release 0.8.0 leave out parts of the state.
	request := &clientpb.ClusterRequest{Linearizable: linearizable, TimeoutMs: millis(timeout), All: true, Features: uint64(announce.Known)}
	r, err := withNode(ctx, address, func(s clientpb.ClientClient) (*clientpb.ClusterResponse, error) {
		return s.Cluster(ctx, request, grpc.MaxCallRecvMsgSize(maxAnswerBytes))
	})
	switch c.Err, c.FirstNodes = engine.Code(r.GetErr()), r.GetFirstNodes(); {
	case err != nil || c.Err != engine.None:
		return c, err
	case len(r.GetState()) == 0:
		return c, ErrStatic
	}
	c.State, err = metadata.Decode(r.GetState())
	return c, err
}

// TransferLeader asks a node to transfer the leadership of a partition to another node. Only the
// partition's leader can do this. The result also names the node that is the leader now, as far as
// the asked node knows.
func TransferLeader(ctx context.Context, address, topic string, partition int32, to env.NodeID) (engine.Code, env.NodeID, error) {
	r, err := withNode(ctx, address, func(s clientpb.ClientClient) (*clientpb.TransferLeaderResponse, error) {
		return s.TransferLeader(ctx, &clientpb.TransferLeaderRequest{Topic: topic, Partition: partition, To: uint64(to)})
	})
	return engine.Code(r.GetErr()), env.NodeID(r.GetLeader()), err
}

// NewProducerID requests a unique producer id from a node.
func NewProducerID(ctx context.Context, address string, timeout time.Duration) (int64, engine.Code, error) {
	r, err := withNode(ctx, address, func(s clientpb.ClientClient) (*clientpb.NewProducerIDResponse, error) {
		return s.NewProducerID(ctx, &clientpb.NewProducerIDRequest{TimeoutMs: millis(timeout)})
	})
	return r.GetId(), engine.Code(r.GetErr()), err
}

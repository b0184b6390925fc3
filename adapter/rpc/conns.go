package rpc

import (
	"context"
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/backoff"
	"google.golang.org/grpc/experimental"
	"google.golang.org/grpc/keepalive"
	"google.golang.org/grpc/stats"

	"github.com/lockstep-log/lockstep/adapter/osenv"
	"github.com/lockstep-log/lockstep/adapter/rpc/clientpb"
	"github.com/lockstep-log/lockstep/adapter/secure"
	"github.com/lockstep-log/lockstep/engine"
	"github.com/lockstep-log/lockstep/engine/client"
	"github.com/lockstep-log/lockstep/engine/env"
)

// maxAnswerBytes is the largest answer that a client accepts. It is large because a fetch response
// contains at least one whole batch, and nodes may be configured to accept large batches.
const maxAnswerBytes = 256 << 20

// graceTime is the additional time that a client waits after the timeout of a request has expired.
// The node then answers with an error, and this answer still has to arrive.
const graceTime = 2 * time.Second

// metadataTimeout is the timeout of a metadata request. The request itself contains no timeout.
const metadataTimeout = 5 * time.Second

// fetchTimeout is added to the time that a fetch may wait for new records. It has to be sufficient for
// receiving a whole batch over a slow link.
const fetchTimeout = 5 * time.Minute

// Conns sends requests to the nodes of a cluster, for engine/client. Its methods must be called
// on the event loop, and the answers are delivered there. It regularly requests the list of
// nodes, so it notices nodes that join, move or leave.
type Conns struct {
	loop   *osenv.Loop
	client *secure.Client
	ctx    context.Context // parent context of all calls
	cancel context.CancelFunc
	calls  sync.WaitGroup

	// These fields must only be used on the event loop.
	links map[env.NodeID]*link
	nodeList
}

var _ client.Conn = (*Conns)(nil)

// NewConns returns connections to the given nodes. Each one is opened when it is first used. The
// callback `changed`, which may be nil, is called on the event loop when the list of nodes changes.
func NewConns(loop *osenv.Loop, nodes []engine.NodeInfo, changed func([]engine.NodeInfo)) (*Conns, error) {
	return NewConnsContext(context.Background(), loop, nodes, changed)
}

// NewConnsContext is like NewConns. The connections use the secure.Client of ctx, and send the
// requests in the name of the user in ctx (WithLogin). They stay open after ctx has ended.
func NewConnsContext(ctx context.Context, loop *osenv.Loop, nodes []engine.NodeInfo, changed func([]engine.NodeInfo)) (*Conns, error) {
	c := &Conns{loop: loop, client: secure.FromContext(ctx), links: map[env.NodeID]*link{}}
	c.changed, c.asked = changed, loop.Monotonic()
	c.ctx, c.cancel = context.WithCancel(context.WithoutCancel(ctx))
	for _, n := range nodes {
		if err := c.connect(n); err != nil {
			c.Close()
			return nil, err
		}
	}
	loop.Submit(c.refreshWhileIdle)
	return c, nil
}

func (c *Conns) connect(n engine.NodeInfo) error {
	l := &link{conns: c, id: n.ID, address: n.Address, calls: map[*oneCall]bool{}, patience: answerTime}
	var err error
	if l.conn, err = dialNode(c.client, n.Address, l.received.dialer()); err != nil {
		return fmt.Errorf("node %d: %w", n.ID, err)
	}
	c.links[n.ID] = l
	c.calls.Go(l.watchConnection)
	return nil
}

// Close ends all calls without delivering answers. It must only be called after the event loop has
// ended.
func (c *Conns) Close() {
	c.cancel()
	c.calls.Wait()
	for _, l := range c.links {
		_ = l.conn.Close() // no request is pending, so this error does not matter
	}
}

func dialNode(c *secure.Client, address string, more ...grpc.DialOption) (*grpc.ClientConn, error) {
	return grpc.NewClient("passthrough:///"+address, append([]grpc.DialOption{
		dialCredentials(c),
		grpc.WithNoProxy(),
		grpc.WithChainUnaryInterceptor(authorizeCall),
		grpc.WithChainStreamInterceptor(authorizeStream),
		grpc.WithStatsHandler(sentMarker{}),
		connectParams(connectTimeout),
		grpc.WithKeepaliveParams(keepalive.ClientParameters{Time: keepaliveTime, Timeout: keepaliveTimeout}),
		grpc.WithDefaultCallOptions(grpc.MaxCallRecvMsgSize(maxAnswerBytes), grpc.ForceCodecV2(newCodec(nil))),
		experimental.WithBufferPool(buffers),
		grpc.WithWriteBufferSize(writeBytes),
	}, more...)...)
}

// connectTimeout is how long an attempt to connect to a node may take, with all handshakes.
const connectTimeout = 3 * time.Second

// connectParams limits the time of an attempt to connect. The pauses between attempts are short, because
// the client layer has its own back-off and tries other nodes in the meantime.
func connectParams(limit time.Duration) grpc.DialOption {
	return grpc.WithConnectParams(grpc.ConnectParams{
		Backoff:           backoff.Config{BaseDelay: 20 * time.Millisecond, Multiplier: 1.6, Jitter: 0.5, MaxDelay: 250 * time.Millisecond},
		MinConnectTimeout: limit,
	})
}

// Produce implements client.Conn.
func (c *Conns) Produce(node env.NodeID, r engine.ProduceRequest, done func(engine.ProduceResponse, error)) {
	c.find(node, func(l *link) { l.produce(&r, done) }, func(err error) { done(engine.ProduceResponse{}, err) })
}

// Fetch implements client.Conn.
func (c *Conns) Fetch(node env.NodeID, r engine.FetchRequest, done func(engine.FetchResponse, error)) {
	req := fetchRequestToProto(&r)
	attempt(c, node, fetchTimeout+r.MaxWait, done, func(ctx context.Context, s clientpb.ClientClient) (engine.FetchResponse, error) {
		resp, err := s.Fetch(ctx, req)
		answer := fetchResponse(resp)
		if req.GetReadCommitted() && !resp.GetReadCommitted() {
			stopAtTransactions(&answer)
		}
		return answer, err
	})
}

// ListOffsets implements client.Conn.
func (c *Conns) ListOffsets(node env.NodeID, r engine.ListOffsetsRequest, done func(engine.ListOffsetsResponse, error)) {
	req := listOffsetsRequestToProto(&r)
	attempt(c, node, r.Timeout, done, func(ctx context.Context, s clientpb.ClientClient) (engine.ListOffsetsResponse, error) {
		resp, err := s.ListOffsets(ctx, req)
		return listOffsetsResponse(resp), err
	})
}

// DeleteRecords implements client.Conn.
func (c *Conns) DeleteRecords(node env.NodeID, r engine.DeleteRecordsRequest, done func(engine.DeleteRecordsResponse, error)) {
	req := deleteRecordsRequestToProto(&r)
	attempt(c, node, r.Timeout, done, func(ctx context.Context, s clientpb.ClientClient) (engine.DeleteRecordsResponse, error) {
		resp, err := s.DeleteRecords(ctx, req)
		return deleteRecordsResponse(resp), err
	})
}

// Metadata implements client.Conn.
func (c *Conns) Metadata(node env.NodeID, topics []string, done func(engine.MetadataResponse, error)) {
	attempt(c, node, metadataTimeout, done, func(ctx context.Context, s clientpb.ClientClient) (engine.MetadataResponse, error) {
		resp, err := s.Metadata(ctx, &clientpb.MetadataRequest{Topics: topics})
		return metadataResponse(resp), err
	})
}

// NewProducerID requests a unique producer id from a node.
func (c *Conns) NewProducerID(node env.NodeID, timeout time.Duration, done func(id int64, code engine.Code, err error)) {
	type answer = *clientpb.NewProducerIDResponse
	attempt(c, node, timeout, func(r answer, err error) { done(r.GetId(), engine.Code(r.GetErr()), err) },
		func(ctx context.Context, s clientpb.ClientClient) (answer, error) {
			return s.NewProducerID(ctx, &clientpb.NewProducerIDRequest{TimeoutMs: millis(timeout)})
		})
}

// sentMarker is a stats handler that records in a call's context that the call's headers were
// written to a connection. If the call fails after that, the node may still have executed it.
// gRPC's status codes do not say whether the headers were written.
type sentMarker struct{}

type sentKey struct{}

func withSentMark(ctx context.Context) (context.Context, *atomic.Bool) {
	sent := new(atomic.Bool)
	return context.WithValue(ctx, sentKey{}, sent), sent
}

// HandleRPC implements stats.Handler.
func (sentMarker) HandleRPC(ctx context.Context, s stats.RPCStats) {
	if _, ok := s.(*stats.OutHeader); ok {
		if sent, ok := ctx.Value(sentKey{}).(*atomic.Bool); ok {
			sent.Store(true)
		}
	}
}

// TagRPC implements stats.Handler.
func (sentMarker) TagRPC(ctx context.Context, _ *stats.RPCTagInfo) context.Context { return ctx }

// TagConn implements stats.Handler.
func (sentMarker) TagConn(ctx context.Context, _ *stats.ConnTagInfo) context.Context { return ctx }

// HandleConn implements stats.Handler.
func (sentMarker) HandleConn(context.Context, stats.ConnStats) {}

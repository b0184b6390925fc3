package rpc

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"math"
	"math/rand/v2"
	"sync/atomic"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/backoff"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/experimental"
	"google.golang.org/grpc/keepalive"
	"google.golang.org/grpc/status"

	"github.com/lockstep-log/lockstep/adapter/rpc/raftpb"
	"github.com/lockstep-log/lockstep/engine/env"
)

const (
	// keepaliveTime is the time without data after which a ping is sent. It is the minimum that
	// gRPC allows for clients.
	keepaliveTime = 10 * time.Second
	// keepaliveTimeout is how long the answer to a ping may take before the connection is
	// closed.
	keepaliveTimeout = 5 * time.Second
)

// refusedBackoff multiplies the maximum pause between two attempts to connect to a peer if the peer
// refuses this node. The refusals may never end: after a node has been removed from the cluster,
// all peers refuse it.
const refusedBackoff = 10

// writeBytes is the size of the buffer for writes to a socket.
const writeBytes = 128 << 10

// envelopeSlack is the maximum number of bytes that a message needs in addition to its frames.
const envelopeSlack = 64 << 10

// sessionSource returns session numbers. The first one is derived from the clock, so that a
// restarted node does not use the same numbers again.
type sessionSource struct{ last atomic.Uint64 }

func (s *sessionSource) next() uint64 {
	s.last.CompareAndSwap(0, uint64(time.Now().UnixNano()))
	return s.last.Add(1)
}

// dial maintains sessions with a peer until ctx ends.
func (n *Network) dial(ctx context.Context, p *peer) {
	var to addressConn
	defer func() { to.close() }()
	logged := map[string]string{}      // last logged error for each address
	var longest time.Duration          // maximum pause between two attempts
	pause, attempt := n.cfg.Backoff, 0 // attempt counts the attempts since the last success
	for ; ; pause = min(pause*2, longest) {
		address, limit := n.choose(p, attempt)
		if err := to.connect(address, n.dialOptions()); err != nil {
			n.cfg.Log.Error("the address of a peer is invalid", "peer", p.id, "address", address, "error", err)
			return
		}
		accepted, err := n.session(ctx, p, &to, limit)
		if ctx.Err() != nil {
			return
		}
		attempt++
		if accepted {
			pause, attempt = n.cfg.Backoff, 0
			clear(logged)
		}
		level := slog.LevelInfo // it is normal that sessions end, so this is no warning
		if longest = n.cfg.MaxBackoff; errors.Is(err, errRefused) && limit == 0 {
			level, longest = slog.LevelWarn, refusedBackoff*n.cfg.MaxBackoff
		}
		if text := err.Error(); text != logged[address] {
			n.cfg.Log.Log(ctx, level, "session with peer ended", "peer", p.id, "address", address, "error", text)
			logged[address] = text
		}
		select {
		case <-time.After(pause/2 + rand.N(pause/2+1)):
		case <-ctx.Done():
			return
		}
	}
}

func (n *Network) dialOptions() []grpc.DialOption {
	return []grpc.DialOption{
		dialCredentials(n.client),
		grpc.WithNoProxy(),
		grpc.WithChainStreamInterceptor(authorizeStream),
		grpc.WithConnectParams(grpc.ConnectParams{
			Backoff: backoff.Config{
				BaseDelay: n.cfg.Backoff, Multiplier: 2, Jitter: 0.5, MaxDelay: n.cfg.MaxBackoff,
			},
			MinConnectTimeout: 3 * time.Second,
		}),
		experimental.WithBufferPool(buffers),
		grpc.WithWriteBufferSize(writeBytes),
		grpc.WithKeepaliveParams(keepalive.ClientParameters{Time: keepaliveTime, Timeout: keepaliveTimeout}),
		grpc.WithDefaultCallOptions(grpc.WaitForReady(true), grpc.ForceCodecV2(newCodec(nil)),
			grpc.MaxCallSendMsgSize(n.cfg.FrameBytes+messageBytes+envelopeSlack)),
	}
}

// stream is a gRPC stream on which this node sends the frames of one lane (see env.Lane).
type stream = grpc.BidiStreamingClient[raftpb.Envelope, raftpb.Accepted]

// session opens one stream for each lane, and uses the streams until one breaks. It returns whether
// the peer has accepted all streams, and why the session ended. If `limit` is not 0, the peer has to
// accept them within that time.
func (n *Network) session(ctx context.Context, p *peer, to *addressConn, limit time.Duration) (accepted bool, err error) {
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	if limit == 0 {
		limit = math.MaxInt64
	}
	timer := time.AfterFunc(limit, func() { cancel(errNoAnswer) })
	number := n.sessions.next()
	streams, process, err := n.open(ctx, p, to.conn, number)
	timer.Stop() // the direct connections have a limit of their own
	if err == nil {
		err = p.old.admit(process, cancel)
	}
	var direct [env.Lanes]*directSender
	for lane, s := range streams {
		if err == nil && hasDirect(env.Lane(lane)) {
			direct[lane] = n.openDirect(ctx, to.address, s)
		}
	}
	if cause := context.Cause(ctx); err != nil && cause != nil {
		err = cause
	}
	if err != nil {
		return false, err
	}
	n.counters.sessions.Add(1)
	p.limit.begins(process)
	ends := 0 // goroutines of this session
	results := make(chan error, 3*env.Lanes)
	begin := func(f func() error) {
		ends++
		go func() { results <- f() }()
	}
	for lane, s := range streams {
		q, d := p.lanes[lane], direct[lane]
		q.setOpen(true, d)
		begin(func() error { return watch(s) })
		if d == nil {
			begin(func() error { return n.write(ctx, q, s) })
			continue
		}
		reopen := func() *directSender { return n.openDirect(ctx, to.address, s) }
		begin(func() error { return n.sendDirect(ctx, q, d, reopen) })
	}
	n.inbox.put(notice{kind: noticeOutUp, peer: p, session: number, process: process, address: to.address, end: cancel})
	err = <-results
	p.limit.update(err)
	n.inbox.put(notice{kind: noticeOutDown, peer: p, session: number})
	if cause := context.Cause(ctx); cause != nil {
		err = cause
	}
	cancel(nil)
	for range ends - 1 {
		<-results //nolint:errcheck // only the first result contains the reason
	}
	for _, q := range p.lanes {
		q.setOpen(false, nil)
	}
	return true, err
}

// open opens the streams, sends a hello on each of them, and waits until the peer has accepted all
// of them. If different processes of the peer have accepted them, the peer was restarted in the
// meantime, and the method returns errRestarted.
func (n *Network) open(ctx context.Context, p *peer, conn *grpc.ClientConn, number uint64) (streams [env.Lanes]stream, process uint64, err error) {
	client := raftpb.NewRaftClient(conn)
	methods := [env.Lanes]func(context.Context, ...grpc.CallOption) (stream, error){
		env.Urgent: client.RequestVote,
		env.Append: client.AppendEntries,
		env.Bulk:   client.InstallSnapshot,
	}
	hello := &raftpb.Envelope{Hello: &raftpb.Hello{
		Cluster: n.cfg.Cluster, From: uint64(n.cfg.Node), To: uint64(p.id), Session: number, Process: n.process,
	}}
	ctx = n.withMembership(n.withToken(withFeatures(ctx)), p.id)
	for lane, method := range methods {
		s, err := method(ctx)
		if err == nil {
			// If Send fails, its error is always io.EOF. Recv below returns the reason.
			_ = s.Send(hello)
			streams[lane] = s
		} else {
			return streams, 0, err
		}
	}
	for lane, s := range streams {
		accepted, err := s.Recv()
		switch {
		case err != nil:
			return streams, 0, refusal(err)
		case lane > 0 && accepted.GetProcess() != process:
			return streams, 0, errRestarted
		}
		process = accepted.GetProcess()
	}
	return streams, process, nil
}

// errRefused matches the errors of a peer that refuses this node. The refusal lasts until a
// configuration is corrected, or until the peer learns that this node belongs to the cluster.
var errRefused = errors.New("refused by the peer")

// refusal returns an error that matches errRefused if err means that the peer has refused this node.
// Otherwise it returns err unchanged.
func refusal(err error) error {
	if s := status.Convert(err); s.Code() == codes.FailedPrecondition {
		return fmt.Errorf("%w: %s", errRefused, s.Message())
	}
	return err
}

// write sends the frames from a lane's queue until the session ends.
func (n *Network) write(ctx context.Context, q *laneQueue, s stream) error {
	var e raftpb.Envelope
	var frames []outgoing
	for {
		if frames, _ = q.take(ctx, frames[:0]); len(frames) == 0 {
			return ctx.Err()
		}
		e.Frames = e.Frames[:0]
		for _, f := range frames {
			e.Frames = append(e.Frames, f.whole())
		}
		clear(frames)
		if err := s.Send(&e); err != nil {
			n.counters.down.Add(uint64(len(e.Frames)))
			// The error of Send does not say why the stream has ended, but the error of the function
			// `watch` does. The session reports only the first error, so wait until `watch` has returned
			// its error.
			<-ctx.Done()
			return err
		}
		n.counters.sent[q.lane].Add(uint64(len(e.Frames)))
		n.counters.sentBytes[q.lane].Add(frameBytes(e.Frames))
		clear(e.Frames)
	}
}

func frameBytes(frames [][]byte) (n uint64) {
	for _, f := range frames {
		n += uint64(len(f))
	}
	return n
}

// watch waits until a stream ends. No data can arrive before that, because the peer only accepts
// the stream and then sends nothing more on it.
func watch(s stream) error {
	for {
		if _, err := s.Recv(); err != nil {
			return err
		}
	}
}

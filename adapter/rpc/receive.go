package rpc

import (
	"context"
	"fmt"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/metadata"
	"google.golang.org/grpc/status"

	"github.com/lockstep-log/lockstep/adapter/rpc/raftpb"
	"github.com/lockstep-log/lockstep/engine/announce"
	"github.com/lockstep-log/lockstep/engine/env"
)

// raftServer accepts the streams that peers open.
type raftServer struct {
	raftpb.UnimplementedRaftServer
	network *Network
}

type inStream = grpc.BidiStreamingServer[raftpb.Envelope, raftpb.Accepted]

// AppendEntries implements raftpb.RaftServer. The peer sends the frames of the append lane (see
// env.Lane) on this stream.
func (s *raftServer) AppendEntries(stream inStream) error {
	return s.network.receive(env.Append, stream)
}

// RequestVote implements raftpb.RaftServer. The peer sends the frames of the urgent lane (see
// env.Lane) on this stream.
func (s *raftServer) RequestVote(stream inStream) error {
	return s.network.receive(env.Urgent, stream)
}

// InstallSnapshot implements raftpb.RaftServer. The peer sends the frames of the bulk lane (see
// env.Lane) on this stream.
func (s *raftServer) InstallSnapshot(stream inStream) error {
	return s.network.receive(env.Bulk, stream)
}

// receive reads a stream until it ends.
func (n *Network) receive(lane env.Lane, stream inStream) error {
	first, err := stream.Recv()
	if err != nil {
		return err
	}
	h := first.GetHello()
	if n.cfg.Screen != nil && h.GetTo() == uint64(n.cfg.Node) && callsMember(stream.Context()) {
		if err := n.cfg.Screen(stream.Context(), env.NodeID(h.GetFrom()), h.GetCluster()); err != nil {
			return status.Error(codes.Unavailable, err.Error())
		}
	}
	token := tokenOf(stream.Context())
	p, err := n.checkHello(first, token)
	if err != nil {
		return err
	}
	if isTooOld(stream.Context()) {
		p.old.refuse(h.GetProcess())
		return n.refuse(codes.FailedPrecondition, fmt.Sprintf(
			"node %d runs a release before %s, which is too old to work beside node %d: "+
				"stop all nodes, and start them with the version of node %[3]d",
			p.id, announce.PreviousRelease, n.cfg.Node))
	}
	arrivesFromPeer(stream.Context())
	var direct *directReceiver
	if n.cfg.TLS == nil && hasDirect(lane) {
		var header metadata.MD
		direct, header = offerDirect()
		_ = stream.SetHeader(header) // cannot fail before the first answer
	}
	session := first.GetHello().GetSession()
	check := func() error {
		if now, err := n.checkHello(first, token); err != nil {
			return err // the peer has been removed in the meantime
		} else if now != p {
			return status.Error(codes.Unavailable, "the node was removed and added again")
		}
		return nil
	}
	n.inbox.put(notice{kind: noticeInUp, peer: p, lane: lane, session: session, process: first.GetHello().GetProcess()})
	defer n.inbox.put(notice{kind: noticeInDown, peer: p, lane: lane, session: session})
	if direct != nil {
		ctx, cancel := context.WithCancel(stream.Context())
		defer cancel()
		defer direct.end()
		go direct.run(ctx, n.cfg.FrameBytes+messageBytes+envelopeSlack, &n.counters, func(frames [][]byte, bytes int) bool {
			if check() != nil {
				n.counters.unknown.Add(uint64(len(frames)))
				return false // the peer opens a new session, and then gets the reason
			}
			direct.mu.Lock()
			first, ok := false, !direct.ended
			if ok {
				first, ok = n.inbox.add(notice{kind: noticeFrames, peer: p, lane: lane, frames: frames, bytes: bytes})
			} else {
				n.counters.down.Add(uint64(len(frames)))
			}
			direct.mu.Unlock()
			return ok && (!first || n.deliverNow())
		})
	}
	if err := stream.Send(&raftpb.Accepted{Process: n.process}); err != nil {
		return err
	}
	return n.receiveFrames(p, lane, stream, check)
}

// receiveFrames passes the frames of an accepted stream to the inbox, until the stream ends or check fails.
func (n *Network) receiveFrames(p *peer, lane env.Lane, stream inStream, check func() error) error {
	for {
		e, err := stream.Recv()
		if err != nil {
			if status.Code(err) == codes.ResourceExhausted {
				n.counters.oversized.Add(1)
			}
			return err
		}
		if err := check(); err != nil {
			n.counters.unknown.Add(uint64(len(e.GetFrames())))
			return err
		}
		frames := e.GetFrames()
		v := notice{kind: noticeFrames, peer: p, lane: lane, frames: frames, bytes: int(frameBytes(frames))}
		if len(frames) > 0 && !n.inbox.put(v) {
			return status.Error(codes.Unavailable, "the node is stopping")
		}
	}
}

// checkHello checks the first message of a stream, and returns the peer that opened it.
func (n *Network) checkHello(first *raftpb.Envelope, token uint64) (*peer, error) {
	h := first.GetHello()
	if h == nil || len(first.GetFrames()) > 0 {
		return nil, n.refuse(codes.InvalidArgument, "the first message is not a hello")
	}
	switch p := (*n.peers.Load())[env.NodeID(h.GetFrom())]; {
	case h.GetCluster() != n.cfg.Cluster:
		return nil, n.refuse(codes.FailedPrecondition, fmt.Sprintf(
			"node %d belongs to cluster %d, but this is node %d of cluster %d: check the address and the cluster id",
			h.GetFrom(), h.GetCluster(), n.cfg.Node, n.cfg.Cluster))
	case n.isStranger(token):
		return nil, n.refuse(codes.FailedPrecondition, fmt.Sprintf(
			"node %d and node %d belong to different clusters that both have the id %d: check the addresses",
			h.GetFrom(), n.cfg.Node, n.cfg.Cluster))
	case h.GetTo() != uint64(n.cfg.Node):
		return nil, n.refuse(codes.FailedPrecondition, fmt.Sprintf(
			"node %d tried to reach node %d here, but this is node %d: check the addresses", h.GetFrom(), h.GetTo(), n.cfg.Node))
	case p == nil:
		return nil, n.refuse(codes.FailedPrecondition, fmt.Sprintf(
			"node %d is not a node of this cluster, as far as node %d knows", h.GetFrom(), n.cfg.Node))
	default:
		return p, nil
	}
}

// refuse returns the reason for a refusal as an error. It logs the reason only if it differs from
// the last logged one, because the peer tries again and again.
func (n *Network) refuse(code codes.Code, reason string) error {
	n.counters.refused.Add(1)
	if n.refusal.Load() != any(reason) && n.refusals.Allows() {
		n.refusal.Store(reason)
		n.cfg.Log.Warn("refused a peer", "reason", reason)
	}
	return status.Error(code, reason)
}

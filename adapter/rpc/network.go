package rpc

import (
	"context"
	"math/rand/v2"
	"sync"
	"sync/atomic"

	"google.golang.org/grpc"

	"github.com/lockstep-log/lockstep/adapter/internal/dropping"
	"github.com/lockstep-log/lockstep/adapter/osenv"
	"github.com/lockstep-log/lockstep/adapter/rpc/raftpb"
	"github.com/lockstep-log/lockstep/adapter/secure"
	"github.com/lockstep-log/lockstep/engine/env"
)

// Network transmits frames between nodes. It implements env.Network. Attach and Send must be
// called on the event loop; the other methods may be called from any goroutine, unless noted
// otherwise.
type Network struct {
	cfg      Config
	process  uint64        // random number that identifies this process
	token    atomic.Uint64 // see SetToken
	loop     *osenv.Loop
	client   *secure.Client                       // secures the streams to peers
	peers    atomic.Pointer[map[env.NodeID]*peer] // the map is replaced as a whole, never modified
	inbox    inbox
	counters counters
	sessions sessionSource
	// deliverNow calls deliver on the event loop, or on the caller's goroutine if the event loop is idle. The
	// callbacks may end the network. So it must not be called by a goroutine for whose end Close or the server
	// waits.
	deliverNow func() bool
	refusal    atomic.Value // why this node last refused a stream of another node, a string
	refusals   dropping.LogLimit

	ctx    context.Context // parent context of all sessions
	cancel context.CancelFunc
	dials  sync.WaitGroup

	receiver env.Receiver // only used on the event loop
}

var _ env.Network = (*Network)(nil)

// NewNetwork returns a network. It connects to peers only after Attach, and accepts their
// connections only after Register.
func NewNetwork(loop *osenv.Loop, cfg Config) *Network {
	cfg = cfg.WithDefaults()
	n := &Network{cfg: cfg, process: rand.Uint64(), loop: loop, client: cfg.TLS.nodeClient()}
	n.ctx, n.cancel = context.WithCancel(WithNodeSecret(context.Background(), cfg.Secret))
	n.inbox.limit = cfg.InboxBytes
	n.inbox.room.L = &n.inbox.mu
	deliver := n.deliver
	n.deliverNow = func() bool { return loop.RunInline(deliver, func() bool { return false }) }
	n.inbox.submit = func() bool { return loop.Submit(deliver) }
	n.peers.Store(&map[env.NodeID]*peer{})
	n.SetPeers(cfg.Peers)
	return n
}

// SetPeers replaces the list of peers. The map `addresses` has the address (host:port) of every
// other node. Connections to peers whose address stays the same are kept. If a peer does not answer
// at its address in the map, the network also tries the peer's address in Config.Peers: see
// addresses.go. SetPeers must be called on the event loop, or before Attach.
func (n *Network) SetPeers(addresses map[env.NodeID]string) {
	old, peers := *n.peers.Load(), map[env.NodeID]*peer{}
	for id, address := range addresses {
		if id == n.cfg.Node {
			continue
		}
		p := old[id]
		if p == nil {
			p = &peer{id: id}
			for lane := range env.Lanes {
				p.lanes[lane] = newLaneQueue(lane, n.cfg.QueueBytes, &n.counters)
			}
		}
		peers[id] = p
		if p.address != address {
			p.address = address
			p.known.Store(&address)
			if p.out.number == 0 || p.reached != address {
				n.redial(p)
			}
		}
	}
	for id, p := range old {
		if peers[id] == nil && p.hangUp != nil {
			p.hangUp()
		}
	}
	n.peers.Store(&peers)
}

// redial starts a goroutine that maintains a session with a peer. If the peer already had such a
// goroutine, redial ends the old one. Before Attach, redial does nothing.
func (n *Network) redial(p *peer) {
	if n.receiver == nil {
		return
	}
	if p.hangUp != nil {
		p.hangUp()
	}
	var ctx context.Context
	ctx, p.hangUp = context.WithCancel(n.ctx)
	before, over := p.over, make(chan struct{})
	p.over = over
	n.dials.Go(func() {
		defer close(over)
		if before != nil {
			<-before // the previous goroutine takes frames from the queues of this peer until it ends
		}
		n.dial(ctx, p)
	})
}

// Register registers the receiving side on a server. It must be called before the server
// serves.
func (n *Network) Register(s grpc.ServiceRegistrar) {
	raftpb.RegisterRaftServer(s, &raftServer{network: n})
}

// Attach implements env.Network. It starts to connect to the peers.
func (n *Network) Attach(r env.Receiver) {
	if n.receiver != nil {
		panic("rpc: Attach was called twice")
	}
	n.receiver = r
	for _, p := range *n.peers.Load() {
		n.redial(p)
	}
}

// Send implements env.Network.
func (n *Network) Send(to env.NodeID, lane env.Lane, pieces ...[]byte) {
	if len(pieces) == 1 {
		n.send(to, lane, outgoing{first: pieces[0], size: len(pieces[0])})
		return
	}
	n.send(to, lane, outgoing{rest: pieces, size: int(frameBytes(pieces))})
}

func (n *Network) send(to env.NodeID, lane env.Lane, frame outgoing) {
	p := (*n.peers.Load())[to]
	switch {
	case p == nil:
		n.counters.unknown.Add(1)
	case frame.size > n.cfg.FrameBytes || !p.limit.accepts(frame.size):
		n.tooLarge(p, frame.size)
	default:
		p.lanes[lane].push(frame)
	}
}

// Close ends the sessions that this node has opened, and waits for their goroutines. No frames are
// delivered after that. Close does not end the sessions that peers have opened. These sessions end at the
// latest when the gRPC server stops. Close must not be called on the event loop.
func (n *Network) Close() {
	n.cancel()
	n.inbox.close()
	n.dials.Wait()
}

// deliver processes the notices that the goroutines of the streams have put into n.inbox. It is
// called on the event loop.
func (n *Network) deliver() {
	for _, v := range n.inbox.take() {
		if n.ctx.Err() != nil || n.loop.Stopped() {
			return
		}
		switch v.kind {
		case noticeFrames:
			n.received(v)
		case noticeInUp:
			v.peer.opened(v.lane, v.session, v.process)
		case noticeInDown:
			v.peer.closed(v.lane, v.session)
		case noticeOutUp:
			v.peer.out, v.peer.reached = outSession{v.session, v.process, v.end}, v.address
		case noticeOutDown:
			v.peer.out = outSession{}
		}
		if v.kind != noticeFrames {
			n.report(v.peer)
		}
	}
}

func (n *Network) received(v notice) {
	if n.receiver == nil {
		n.counters.early.Add(uint64(len(v.frames)))
		return
	}
	n.counters.received[v.lane].Add(uint64(len(v.frames)))
	n.counters.receivedBytes[v.lane].Add(uint64(v.bytes))
	for _, frame := range v.frames {
		n.receiver.Receive(v.peer.id, v.lane, frame)
	}
}

// report notifies the receiver if the connection to a peer has changed.
func (n *Network) report(p *peer) {
	now := p.connection()
	if now == p.up || n.receiver == nil {
		return
	}
	before := p.up
	p.up = now
	if before != (connection{}) {
		n.receiver.PeerDown(p.id)
	}
	if now != (connection{}) {
		n.receiver.PeerUp(p.id)
	}
}

package rpc_test

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"log/slog"
	"net"
	"runtime"
	"slices"
	"strings"
	"sync"
	"testing"

	"google.golang.org/grpc"

	"github.com/lockstep-log/lockstep/adapter/livetest"
	"github.com/lockstep-log/lockstep/adapter/osenv"
	"github.com/lockstep-log/lockstep/adapter/rpc"
	"github.com/lockstep-log/lockstep/engine/env"
)

// node is a network on loopback with its own event loop and server.
type node struct {
	t       testing.TB
	loop    *osenv.Loop
	network *rpc.Network
	server  *grpc.Server
	log     *syncBuffer
	changed chan struct{} // contains a token if a callback has run since the last wait

	mu     sync.Mutex
	frames []string // received frames, each as "from lane payload"
	peers  []string // calls of PeerUp and PeerDown, such as "up 2"
}

// syncBuffer is a log that can be read while it is being written.
type syncBuffer struct {
	mu      sync.Mutex
	b       bytes.Buffer
	changed chan struct{} // contains a token if something was written since the last wait
}

func (b *syncBuffer) Write(p []byte) (int, error) {
	b.mu.Lock()
	defer b.mu.Unlock()
	select {
	case b.changed <- struct{}{}:
	default:
	}
	return b.b.Write(p)
}

// wait waits until the log contains a text.
func (b *syncBuffer) wait(want string) {
	for !strings.Contains(b.String(), want) {
		<-b.changed
	}
}

func (b *syncBuffer) String() string {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.b.String()
}

// listen opens listeners on free ports for the nodes, and returns them with their addresses.
func listen(t testing.TB, nodes ...env.NodeID) (map[env.NodeID]net.Listener, map[env.NodeID]string) {
	t.Helper()
	listeners, peers := map[env.NodeID]net.Listener{}, map[env.NodeID]string{}
	for _, id := range nodes {
		l := livetest.Listen(t, 1)[0]
		listeners[id], peers[id] = l, l.Addr().String()
	}
	return listeners, peers
}

// relisten listens on an address that has just been released.
func relisten(t testing.TB, address string) net.Listener {
	t.Helper()
	l, err := net.Listen("tcp", address)
	if err != nil {
		t.Fatal(err)
	}
	return l
}

func startNode(t testing.TB, l net.Listener, cfg rpc.Config) *node {
	t.Helper()
	n := &node{t: t, loop: osenv.NewLoop(0), log: &syncBuffer{changed: make(chan struct{}, 1)}, changed: make(chan struct{}, 1)}
	cfg.Log = slog.New(slog.NewTextHandler(n.log, nil))
	n.network = rpc.NewNetwork(n.loop, cfg)
	n.server = rpc.NewServerTLS(cfg.FrameBytes, rpc.NewBudgets(rpc.Limits{}), cfg.TLS)
	n.network.Register(n.server)
	go func() { _ = n.server.Serve(l) }()
	n.loop.Post(func() { n.network.Attach(n) })
	n.loop.Start()
	t.Cleanup(n.kill)
	return n
}

// kill stops the node as if its process had been killed: all its sockets are closed.
func (n *node) kill() {
	n.loop.Stop()
	n.network.Close()
	n.server.Stop()
	<-n.loop.Done()
}

func (n *node) Receive(from env.NodeID, lane env.Lane, frame []byte) {
	n.note(&n.frames, fmt.Sprintf("%d %s %s", from, lane, frame))
}
func (n *node) PeerUp(peer env.NodeID)   { n.note(&n.peers, fmt.Sprintf("up %d", peer)) }
func (n *node) PeerDown(peer env.NodeID) { n.note(&n.peers, fmt.Sprintf("down %d", peer)) }

func (n *node) note(list *[]string, what string) {
	n.mu.Lock()
	*list = append(*list, what)
	n.mu.Unlock()
	select {
	case n.changed <- struct{}{}:
	default:
	}
}

// wait waits until the list contains all wanted items in the given order.
func (n *node) wait(list *[]string, want ...string) {
	n.t.Helper()
	for {
		n.mu.Lock()
		got := slices.Clone(*list)
		n.mu.Unlock()
		left := want
		for _, g := range got {
			if len(left) > 0 && g == left[0] {
				left = left[1:]
			}
		}
		if len(left) == 0 {
			return
		}
		<-n.changed
	}
}

func (n *node) send(to env.NodeID, lane env.Lane, frames ...string) {
	n.loop.Call(func() {
		for _, f := range frames {
			n.network.Send(to, lane, []byte(f))
		}
	})
}

func TestFramesArriveInOrderOnEachLane(t *testing.T) {
	listeners, peers := listen(t, 1, 2)
	a := startNode(t, listeners[1], rpc.Config{Cluster: 7, Node: 1, Peers: peers})
	b := startNode(t, listeners[2], rpc.Config{Cluster: 7, Node: 2, Peers: peers})
	a.wait(&a.peers, "up 2")
	b.wait(&b.peers, "up 1")
	var want []string
	for i := range 1000 {
		for lane := range env.Lanes {
			a.send(2, lane, fmt.Sprint(i))
		}
		want = append(want, fmt.Sprintf("1 append %d", i))
	}
	b.wait(&b.frames, want...)
	b.wait(&b.frames, "1 urgent 0", "1 urgent 999")
	b.wait(&b.frames, "1 bulk 0", "1 bulk 999")
	b.send(1, env.Urgent, "back")
	a.wait(&a.frames, "2 urgent back")
	if s := a.network.Stats(); s.Sent[env.Append] != 1000 || s.DroppedFull[env.Append] != 0 {
		t.Fatalf("counted %+v", s)
	}
}

func TestALargeFrameArrivesAndATooLargeOneDoesNot(t *testing.T) {
	listeners, peers := listen(t, 1, 2)
	cfg := rpc.Config{Cluster: 7, Node: 1, Peers: peers, FrameBytes: 6 << 20}
	a := startNode(t, listeners[1], cfg)
	cfg.Node = 2
	b := startNode(t, listeners[2], cfg)
	a.wait(&a.peers, "up 2")
	a.send(2, env.Append, strings.Repeat("x", 6<<20+1), strings.Repeat("y", 6<<20), "end")
	b.wait(&b.frames, "1 append end")
	if len(b.frames) != 2 || b.frames[0][len("1 append ")] != 'y' {
		t.Fatalf("%d frames arrived, want the allowed one and the last", len(b.frames))
	}
	if s := a.network.Stats(); s.DroppedTooLarge != 1 {
		t.Fatalf("counted %+v", s)
	}
}

// TestAFrameThatThePeerRefusesIsSentOnce checks what happens to a frame that exceeds the peer's limit.
// Such a frame ends the streams that all groups share, so it may be sent only once and must be dropped
// from then on. When another process of the peer starts, the frame must be sent again.
func TestAFrameThatThePeerRefusesIsSentOnce(t *testing.T) {
	listeners, peers := listen(t, 1, 2)
	a := startNode(t, listeners[1], rpc.Config{Cluster: 7, Node: 1, Peers: peers, FrameBytes: 12 << 20})
	small := rpc.Config{Cluster: 7, Node: 2, Peers: peers, FrameBytes: 1 << 20}
	b := startNode(t, listeners[2], small)
	a.wait(&a.peers, "up 2")
	large := strings.Repeat("x", 7<<20)
	a.send(2, env.Append, large)
	a.wait(&a.peers, "up 2", "down 2", "up 2")
	for i := range 5 {
		a.send(2, env.Append, large, fmt.Sprint(i))
		b.wait(&b.frames, fmt.Sprintf("1 append %d", i))
	}
	if s := a.network.Stats(); s.DroppedTooLarge != 5 || s.Sessions != 2 {
		t.Errorf("counted %+v, want 5 dropped frames and 2 sessions", s)
	}
	if log := a.log.String(); strings.Count(log, "too large") != 1 || !strings.Contains(log, "tuning.maxBatchBytes") {
		t.Errorf("the log does not contain exactly one message about dropped frames: %s", log)
	}
	b.kill()
	small.FrameBytes = 12 << 20
	b = startNode(t, relisten(t, peers[2]), small)
	a.wait(&a.peers, "up 2", "down 2", "up 2", "down 2", "up 2")
	a.send(2, env.Append, large)
	b.wait(&b.frames, "1 append "+large)
}

func TestPeerDownWhenItDiesAndUpWhenItIsBack(t *testing.T) {
	listeners, peers := listen(t, 1, 2)
	a := startNode(t, listeners[1], rpc.Config{Cluster: 7, Node: 1, Peers: peers})
	b := startNode(t, listeners[2], rpc.Config{Cluster: 7, Node: 2, Peers: peers})
	a.wait(&a.peers, "up 2")
	b.kill()
	a.wait(&a.peers, "up 2", "down 2")
	a.send(2, env.Append, "lost")
	b = startNode(t, relisten(t, peers[2]), rpc.Config{Cluster: 7, Node: 2, Peers: peers})
	a.wait(&a.peers, "up 2", "down 2", "up 2")
	a.send(2, env.Append, "fresh")
	b.wait(&b.frames, "1 append fresh")
	if slices.Contains(b.frames, "1 append lost") {
		t.Fatal("a frame that was sent while the peer was down arrived after its restart")
	}
	if s := a.network.Stats(); s.Sessions < 2 {
		t.Fatalf("counted %+v", s)
	}
}

// TestPeersChange checks that peers can be added, moved and removed while the network is running.
// Frames must reach a peer at its current address, and must be dropped once it is removed.
func TestPeersChange(t *testing.T) {
	listeners, addresses := listen(t, 1, 2, 3)
	a := startNode(t, listeners[1], rpc.Config{Cluster: 7, Node: 1})
	b := startNode(t, listeners[2], rpc.Config{Cluster: 7, Node: 2, Peers: addresses})
	b.log.wait("node 2 is not a node of this cluster")
	set := func(peers map[env.NodeID]string) { a.loop.Call(func() { a.network.SetPeers(peers) }) }
	set(map[env.NodeID]string{1: addresses[1], 2: addresses[2]})
	a.wait(&a.peers, "up 2")
	a.send(2, env.Append, "to a node that was added")
	b.wait(&b.frames, "1 append to a node that was added")
	b.kill()
	a.wait(&a.peers, "up 2", "down 2")
	c := startNode(t, listeners[3], rpc.Config{Cluster: 7, Node: 2, Peers: addresses})
	set(map[env.NodeID]string{2: addresses[3]})
	a.wait(&a.peers, "up 2", "down 2", "up 2")
	a.send(2, env.Append, "to a node that moved")
	c.wait(&c.frames, "1 append to a node that moved")
	c.wait(&c.peers, "up 1") // until c is connected to node 1, it drops frames for that node
	set(nil)
	a.wait(&a.peers, "up 2", "down 2", "up 2", "down 2")
	a.send(2, env.Append, "to a removed node")
	if s := a.network.Stats(); s.DroppedUnknown != 1 {
		t.Errorf("counted %+v", s)
	}
	c.send(1, env.Append, "from a removed node")
	c.log.wait("node 2 is not a node of this cluster, as far as node 1 knows")
	set(map[env.NodeID]string{2: addresses[3]})
	a.wait(&a.peers, "up 2", "down 2", "up 2", "down 2", "up 2")
	if len(a.frames) > 0 {
		t.Errorf("frames from a removed node were received: %v", a.frames)
	}
}

// TestPeersAreFoundAtConfiguredAddresses checks that nodes find each other after all of them have
// moved to new addresses. No node, or a different one, answers at the old addresses, so the nodes
// have to use the addresses in their configurations. When the cluster's state is updated later, the
// connections must not be interrupted.
func TestPeersAreFoundAtConfiguredAddresses(t *testing.T) {
	t.Parallel()
	listeners, addresses := listen(t, 1, 2, 3)
	_, before := listen(t, 4)
	startNode(t, listeners[3], rpc.Config{Cluster: 7, Node: 3, Peers: addresses})
	a := startNode(t, listeners[1], rpc.Config{Cluster: 7, Node: 1, Peers: addresses})
	b := startNode(t, listeners[2], rpc.Config{Cluster: 7, Node: 2, Peers: addresses})
	a.wait(&a.peers, "up 2")
	b.wait(&b.peers, "up 1")
	for n, old := range map[*node]map[env.NodeID]string{a: {2: before[4]}, b: {1: addresses[3]}} {
		n.loop.Call(func() { n.network.SetPeers(old) })
	}
	a.log.wait("no answer there in time")
	b.log.wait("this is node 3")
	a.wait(&a.peers, "up 2", "down 2", "up 2")
	b.wait(&b.peers, "up 1", "down 1", "up 1")
	a.send(2, env.Append, "found")
	b.wait(&b.frames, "1 append found")
	a.mu.Lock()
	seen := len(a.peers)
	a.mu.Unlock()
	for _, n := range []*node{a, b} {
		n.loop.Call(func() { n.network.SetPeers(addresses) })
	}
	a.send(2, env.Append, "registered")
	b.wait(&b.frames, "1 append registered")
	a.mu.Lock()
	defer a.mu.Unlock()
	if len(a.peers) != seen {
		t.Errorf("node 1 saw %v", a.peers)
	}
}

func TestForeignPeersAreRefusedWithAReason(t *testing.T) {
	for name, test := range map[string]struct {
		cfg  rpc.Config
		want string
	}{
		"cluster": {rpc.Config{Cluster: 8, Node: 1}, "node 1 belongs to cluster 8, but this is node 2 of cluster 7"},
		"unknown": {rpc.Config{Cluster: 7, Node: 3}, "node 3 is not a node of this cluster, as far as node 2 knows"},
		"address": {rpc.Config{Cluster: 7, Node: 1}, "node 1 tried to reach node 9 here, but this is node 2"},
	} {
		t.Run(name, func(t *testing.T) {
			listeners, peers := listen(t, 1, 2)
			b := startNode(t, listeners[2], rpc.Config{Cluster: 7, Node: 2, Peers: peers})
			test.cfg.Peers = map[env.NodeID]string{2: peers[2]}
			if name == "address" {
				test.cfg.Peers = map[env.NodeID]string{9: peers[2]}
			}
			a := startNode(t, listeners[1], test.cfg)
			a.log.wait(test.want)
			b.log.wait(test.want)
			if len(b.peers) != 0 {
				t.Fatalf("the receiver was notified of a refused peer: %v", b.peers)
			}
			if b.network.Stats().Refused == 0 {
				t.Fatal("the refusal was not counted")
			}
		})
	}
}

func TestUnknownPeersAreCountedAndDropped(t *testing.T) {
	listeners, peers := listen(t, 1)
	a := startNode(t, listeners[1], rpc.Config{Cluster: 7, Node: 1, Peers: peers})
	a.send(5, env.Urgent, "x")
	a.send(1, env.Urgent, "to itself")
	if s := a.network.Stats(); s.DroppedUnknown != 2 {
		t.Fatalf("counted %+v", s)
	}
}

// TestABlockedNodeSlowsDownItsPeers checks that peers do not fill the memory of a node whose event loop
// is blocked. The queue of the sender must become full and drop frames.
func TestABlockedNodeSlowsDownItsPeers(t *testing.T) {
	listeners, peers := listen(t, 1, 2)
	a := startNode(t, listeners[1], rpc.Config{Cluster: 7, Node: 1, Peers: peers, QueueBytes: 1 << 20})
	b := startNode(t, listeners[2], rpc.Config{Cluster: 7, Node: 2, Peers: peers, InboxBytes: 1 << 20})
	a.wait(&a.peers, "up 2")
	release := make(chan struct{})
	go b.loop.Call(func() { <-release })
	frame := strings.Repeat("z", 64<<10)
	for a.network.Stats().DroppedFull[env.Append] == 0 {
		a.send(2, env.Append, frame)
		a.send(2, env.Urgent, "beat")
	}
	close(release)
	b.wait(&b.frames, "1 urgent beat")
	if got := a.network.Stats().Sent[env.Append]; got > 2048 {
		t.Fatalf("%d frames of 64 KiB were sent to a receiver that processed none", got)
	}
}

func BenchmarkFrames(b *testing.B) {
	for _, size := range []int{256, 16 << 10, 256 << 10} {
		b.Run(fmt.Sprintf("%dB", size), func(b *testing.B) {
			listeners, peers := listen(b, 1, 2)
			from := startNode(b, listeners[1], rpc.Config{Cluster: 7, Node: 1, Peers: peers, QueueBytes: 64 << 20})
			to := &counter{done: make(chan struct{})}
			loop := osenv.NewLoop(0)
			network := rpc.NewNetwork(loop, rpc.Config{Cluster: 7, Node: 2, Peers: peers})
			server := rpc.NewServer(0, rpc.NewBudgets(rpc.Limits{}))
			network.Register(server)
			go func() { _ = server.Serve(listeners[2]) }()
			loop.Post(func() { network.Attach(to) })
			loop.Start()
			from.wait(&from.peers, "up 2")
			b.SetBytes(int64(size))
			b.ReportAllocs()
			frame := make([]byte, size)
			binary.LittleEndian.PutUint64(frame, 1)
			b.ResetTimer()
			to.want.Store(int64(b.N))
			window := max(1, min(1024, (4<<20)/size))
			for sent := 0; sent < b.N; {
				if sent-int(to.got.Load()) >= window {
					runtime.Gosched()
					continue
				}
				from.loop.Call(func() {
					for range min(16, b.N-sent) {
						from.network.Send(2, env.Append, frame)
						sent++
					}
				})
			}
			<-to.done
			b.StopTimer()
			loop.Stop()
			network.Close()
			server.Stop()
		})
	}
}

func TestOnlyDifferentTokensAreRefused(t *testing.T) {
	for _, c := range []struct {
		first, second uint64
		refused       bool
	}{{0, 0, false}, {5, 0, false}, {5, 5, false}, {5, 6, true}} {
		listeners, peers := listen(t, 1, 2)
		b := startNode(t, listeners[2], rpc.Config{Cluster: 7, Node: 2, Peers: peers})
		b.network.SetToken(c.second)
		a := startNode(t, listeners[1], rpc.Config{Cluster: 7, Node: 1, Peers: peers})
		a.network.SetToken(c.first)
		if c.refused {
			// Node 1 may have accepted node 2 before it had its token. The first frame then ends the session.
			within(t, "node 1 refuses node 2", func() bool {
				b.send(1, env.Urgent, "x")
				return strings.Contains(a.log.String(), "belong to different clusters that both have the id 7")
			})
			continue
		}
		b.wait(&b.peers, "up 1")
		b.send(1, env.Urgent, "x")
		a.wait(&a.frames, "2 urgent x")
	}
}

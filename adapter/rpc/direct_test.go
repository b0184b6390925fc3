package rpc_test

import (
	"errors"
	"io"
	"net"
	"sync"
	"testing"

	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials/insecure"

	"github.com/lockstep-log/lockstep/adapter/rpc"
	"github.com/lockstep-log/lockstep/adapter/rpc/raftpb"
	"github.com/lockstep-log/lockstep/engine/env"
)

// recorder is a listener that remembers its connections.
type recorder struct {
	net.Listener
	mu    sync.Mutex
	conns []net.Conn
}

func (r *recorder) Accept() (net.Conn, error) {
	c, err := r.Listener.Accept()
	r.mu.Lock()
	defer r.mu.Unlock()
	r.conns = append(r.conns, c)
	return c, err
}

func (r *recorder) accepted() []net.Conn {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.conns
}

// TestDirectConnections checks that two lanes have connections of their own, and that the session ends if one of
// them breaks.
func TestDirectConnections(t *testing.T) {
	listeners, peers := listen(t, 1, 2)
	a := startNode(t, listeners[1], rpc.Config{Cluster: 7, Node: 1, Peers: peers})
	l := &recorder{Listener: listeners[2]}
	b := startNode(t, l, rpc.Config{Cluster: 7, Node: 2, Peers: peers})
	a.wait(&a.peers, "up 2")
	a.send(2, env.Urgent, "first")
	b.wait(&b.frames, "1 urgent first")
	conns := l.accepted()
	if len(conns) != 3 {
		t.Fatalf("node 1 has opened %d connections, not one for its streams and two for frames", len(conns))
	}
	_ = conns[2].Close()
	a.wait(&a.peers, "up 2", "down 2", "up 2")
	a.send(2, env.Append, "second")
	b.wait(&b.frames, "1 urgent first", "1 append second")
}

// TestADirectConnectionNeedsATicket checks that nobody else can send frames.
func TestADirectConnectionNeedsATicket(t *testing.T) {
	listeners, peers := listen(t, 1)
	startNode(t, listeners[1], rpc.Config{Cluster: 7, Node: 1, Peers: peers})
	conn, err := net.Dial("tcp", peers[1])
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = conn.Close() }()
	if _, err := conn.Write(append([]byte{1}, make([]byte, 16)...)); err != nil {
		t.Fatal(err)
	}
	if n, err := conn.Read(make([]byte, 1)); n != 0 || !errors.Is(err, io.EOF) {
		t.Errorf("read %d bytes, error %v", n, err)
	}
}

// silencer is a listener that leaves all connections but the first one without an answer, as some proxies do
// with connections whose protocol they do not know.
type silencer struct {
	net.Listener
	first bool
}

func (s *silencer) Accept() (net.Conn, error) {
	for {
		c, err := s.Listener.Accept()
		if err != nil || !s.first {
			s.first = true
			return c, err
		}
		defer func() { _ = c.Close() }() // when the listener is closed
	}
}

// TestDirectConnectionsMayFail checks that a node reaches a peer without direct connections, even if the peer
// has two possible addresses, and thus little time to answer at each of them.
func TestDirectConnectionsMayFail(t *testing.T) {
	listeners, peers := listen(t, 1, 2, 3)
	_ = listeners[3].Close()
	a := startNode(t, listeners[1], rpc.Config{Cluster: 7, Node: 1, Peers: map[env.NodeID]string{2: peers[3]}})
	b := startNode(t, &silencer{Listener: listeners[2]}, rpc.Config{Cluster: 7, Node: 2, Peers: peers})
	a.loop.Call(func() { a.network.SetPeers(map[env.NodeID]string{2: peers[2]}) })
	a.wait(&a.peers, "up 2")
	a.send(2, env.Urgent, "first")
	b.wait(&b.frames, "1 urgent first")
}

// TestAFrameOfFourGigabytes checks that a node refuses the largest size that the beginning of a frame can claim.
// On 32-bit systems, it is a negative number.
func TestAFrameOfFourGigabytes(t *testing.T) {
	listeners, peers := listen(t, 1, 2)
	startNode(t, listeners[1], rpc.Config{Cluster: 7, Node: 1, Peers: peers})
	client, err := grpc.NewClient("passthrough:///"+peers[1], grpc.WithTransportCredentials(insecure.NewCredentials()))
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = client.Close() }()
	stream, err := raftpb.NewRaftClient(client).RequestVote(withHeaders(t, "lockstep-cluster-token", "0"))
	if err != nil {
		t.Fatal(err)
	}
	if err := stream.Send(&raftpb.Envelope{Hello: &raftpb.Hello{Cluster: 7, From: 2, To: 1, Session: 1, Process: 1}}); err != nil {
		t.Fatal(err)
	}
	header, err := stream.Header()
	if err != nil {
		t.Fatal(err)
	}
	conn, err := net.Dial("tcp", peers[1])
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = conn.Close() }()
	if _, err := conn.Write([]byte("\x01" + header.Get("lockstep-ticket-bin")[0] + "\xff\xff\xff\xff")); err != nil {
		t.Fatal(err)
	}
	if _, err := io.ReadFull(conn, make([]byte, 1+8)); err != nil {
		t.Errorf("the node does not say how large a frame may be: %v", err)
	}
}

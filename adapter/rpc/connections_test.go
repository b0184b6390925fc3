package rpc_test

import (
	"errors"
	"io"
	"net"
	"strings"
	"syscall"
	"testing"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/credentials/insecure"
	"google.golang.org/grpc/status"

	"github.com/lockstep-log/lockstep/adapter/livetest"
	"github.com/lockstep-log/lockstep/adapter/osenv"
	"github.com/lockstep-log/lockstep/adapter/rpc"
	"github.com/lockstep-log/lockstep/adapter/rpc/clientpb"
	"github.com/lockstep-log/lockstep/adapter/rpc/raftpb"
	"github.com/lockstep-log/lockstep/engine"
	"github.com/lockstep-log/lockstep/engine/client"
)

// extra is the number of connections that a server accepts beyond Limits.Connections for a short
// time.
const extra = 16

// hold opens connections without sending anything.
func hold(t *testing.T, address string, n int) (all []net.Conn) {
	t.Helper()
	for range n {
		c, err := net.Dial("tcp", address)
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { _ = c.Close() })
		all = append(all, c)
	}
	return all
}

// serveAll runs a server with two services: one for clients, and one for other nodes. The service for
// nodes answers every request with Unimplemented.
func serveAll(t *testing.T, budgets *rpc.Budgets) (address string) {
	t.Helper()
	l, loop, server := livetest.Listen(t, 1)[0], osenv.NewLoop(0), rpc.NewServer(0, budgets)
	rpc.NewClientService(loop, &fakeNode{ready: true}, budgets, nil).Register(server)
	raftpb.RegisterRaftServer(server, raftpb.UnimplementedRaftServer{})
	loop.Start()
	go func() { _ = server.Serve(budgets.Listener(l)) }()
	t.Cleanup(func() {
		server.Stop()
		loop.Stop()
	})
	return l.Addr().String()
}

// TestConnectionsAreBounded checks that clients beyond Limits.Connections are refused at once. For the
// first few of them, the refusal contains a reason. Existing clients, requests for the status, and peers
// must still be served. Once other connections are closed, new clients must be served again.
func TestConnectionsAreBounded(t *testing.T) {
	const limit = 20
	refused := make(chan struct{}, 1)
	budgets := rpc.NewBudgets(rpc.Limits{Connections: limit})
	budgets.OnRefused(func() { refused <- struct{}{} })
	address := serveAll(t, budgets)
	open := func() int { n, _ := budgets.Connections(); return n }
	fetch := func(c *grpc.ClientConn, options ...grpc.CallOption) error {
		_, err := clientpb.NewClientClient(c).Fetch(t.Context(), &clientpb.FetchRequest{Topic: "t"}, options...)
		return err
	}
	early, late := clientOf(t, address), clientOf(t, address)
	if err := fetch(early); err != nil {
		t.Fatal(err)
	}
	held := hold(t, address, limit-1)
	within(t, "the limit is reached", func() bool { return open() == limit })

	if err := fetch(late); status.Code(err) != codes.ResourceExhausted || !strings.Contains(err.Error(), "takes no more connections: 20 are open") {
		t.Errorf("the error for a client beyond the limit: %v", err)
	}
	<-refused
	if _, err := clientpb.NewClientClient(late).Status(t.Context(), &clientpb.StatusRequest{}); err != nil {
		t.Errorf("status on a connection beyond the limit: %v", err)
	}
	if err := fetch(early); err != nil {
		t.Errorf("a client that was connected before: %v", err)
	}
	before := open()
	peer, err := raftpb.NewRaftClient(clientOf(t, address)).AppendEntries(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	if _, err := peer.Recv(); status.Code(err) != codes.Unimplemented || open() > before {
		t.Errorf("a peer was answered: %v; %d connections of clients before, %d now", err, before, open())
	}

	// A connection that the server accepts gets its settings. On a slow machine, extra connections may expire meanwhile.
	within(t, "a connection beyond all limits is closed without an answer", func() bool {
		held = append(held, hold(t, address, extra+1)...)
		_, err := held[len(held)-1].Read(make([]byte, 1))
		return (errors.Is(err, io.EOF) || errors.Is(err, syscall.ECONNRESET)) && open() == limit+extra
	})
	for _, c := range held {
		_ = c.Close()
	}
	within(t, "clients are served again", func() bool { return fetch(late, grpc.WaitForReady(true)) == nil })
}

// TestARefusedRequestWasNotExecuted checks the error for a request on a connection that the node
// refuses. It must say that the request was not executed.
func TestARefusedRequestWasNotExecuted(t *testing.T) {
	budgets := rpc.NewBudgets(rpc.Limits{Connections: 1})
	s := serveWithin(t, &fakeNode{ready: true}, budgets)
	hold(t, s.address, 1)
	within(t, "the limit is reached", func() bool { open, _ := budgets.Connections(); return open >= 1 })
	if a := s.produce(1, time.Second); !errors.Is(a.err, client.ErrNotSent) {
		t.Errorf("a produce that was refused: %v", a.err)
	}
	a := ask(s, func(done func(engine.FetchResponse, error)) { s.conns.Fetch(1, engine.FetchRequest{Topic: "t"}, done) })
	if !errors.Is(a.err, client.ErrNotSent) {
		t.Errorf("a fetch that was refused: %v", a.err)
	}
}

func clientOf(t *testing.T, address string) *grpc.ClientConn {
	t.Helper()
	conn, err := grpc.NewClient("passthrough:///"+address, grpc.WithTransportCredentials(insecure.NewCredentials()), grpc.WithNoProxy())
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = conn.Close() })
	return conn
}

// TestStrangersCountAsClients opens a stream that only peers may use, without the nodes' secret. The
// connection must count as that of a client. Otherwise strangers could open any number of connections.
func TestStrangersCountAsClients(t *testing.T) {
	budgets := rpc.NewBudgets(rpc.Limits{Connections: 20})
	budgets.Protect(&rpc.Guard{NodeSecrets: [][]byte{[]byte("secret")}})
	stream, err := raftpb.NewRaftClient(clientOf(t, serveAll(t, budgets))).AppendEntries(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	if _, err := stream.Recv(); status.Code(err) != codes.Unauthenticated {
		t.Errorf("a stranger was answered: %v", err)
	}
	if open, _ := budgets.Connections(); open != 1 {
		t.Errorf("%d connections of clients are open, want 1", open)
	}
}

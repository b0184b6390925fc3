package rpc_test

import (
	"bytes"
	"context"
	"net"
	"sync"
	"testing"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/credentials/insecure"
	"google.golang.org/grpc/status"

	"github.com/lockstep-log/lockstep/adapter/livetest"
	"github.com/lockstep-log/lockstep/adapter/rpc"
	"github.com/lockstep-log/lockstep/adapter/rpc/clientpb"
	"github.com/lockstep-log/lockstep/engine"
	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/internal/shorttest"
)

// stalling is a connection that stops reading after some bytes, until it is closed.
type stalling struct {
	net.Conn
	left   int
	closed chan struct{}
	once   sync.Once
}

func (s *stalling) Read(p []byte) (int, error) {
	if s.left <= 0 {
		<-s.closed
		return 0, net.ErrClosed
	}
	n, err := s.Conn.Read(p)
	s.left -= n
	return n, err
}

func (s *stalling) Close() error {
	s.once.Do(func() { close(s.closed) })
	return s.Conn.Close()
}

// stalledClient returns a client that sends requests but does not read their answers.
func stalledClient(t *testing.T, address string) (clientpb.ClientClient, *grpc.ClientConn) {
	t.Helper()
	conn, err := grpc.NewClient("passthrough:///"+address, grpc.WithTransportCredentials(insecure.NewCredentials()),
		grpc.WithContextDialer(func(ctx context.Context, to string) (net.Conn, error) {
			c, err := (&net.Dialer{}).DialContext(ctx, "tcp", to)
			return &stalling{Conn: c, left: 4 << 10, closed: make(chan struct{})}, err
		}))
	if err != nil {
		t.Fatal(err)
	}
	return clientpb.NewClientClient(conn), conn
}

// TestAClientThatDoesNotReadCostsALimitedShare checks that a client which sends many fetches but
// reads no answer uses at most a quarter of Limits.AnswerBytes. Other clients must still be served,
// and the memory must be released when the client disconnects.
func TestAClientThatDoesNotReadCostsALimitedShare(t *testing.T) {
	const answer, limit = 1 << 20, 16 << 20
	budgets := rpc.NewBudgets(rpc.Limits{AnswerBytes: limit})
	s := serveWithin(t, &fakeNode{ready: true, fetch: engine.FetchResponse{Batches: bytes.Repeat([]byte("x"), answer)}}, budgets)
	ctx, cancel := context.WithCancel(context.Background())
	defer cancel()
	client, conn := stalledClient(t, s.address)
	var requests sync.WaitGroup
	for range 100 {
		requests.Go(func() { _, _ = client.Fetch(ctx, &clientpb.FetchRequest{Topic: "t"}) })
	}
	within(t, "its share is used up", func() bool {
		asked := 0
		s.loop.Call(func() { asked = len(s.node.asked) })
		return asked == 100
	})
	if use := budgets.Answers(); use.Bytes > limit/4 || use.Bytes < answer || use.Limit != limit {
		t.Errorf("a stalled client uses %d of %d bytes", use.Bytes, use.Limit)
	}
	for range 50 {
		a := ask(s, func(done func(engine.FetchResponse, error)) {
			s.conns.Fetch(env.NodeID(1), engine.FetchRequest{Topic: "t"}, done)
		})
		if a.err != nil || a.response.Err != engine.None || len(a.response.Batches) != answer {
			t.Fatalf("another client got %v, %v", a.response.Err, a.err)
		}
	}
	cancel()
	conn.Close()
	requests.Wait()
	within(t, "its memory is released", func() bool { return budgets.Answers().Bytes == 0 })
}

// TestClientsThatDoNotReadMakeRoom lets four such clients use all memory for answers. Another client must get
// records soon, although they stay connected.
func TestClientsThatDoNotReadMakeRoom(t *testing.T) {
	shorttest.Skip(t)
	const answer = 1 << 20
	budgets := rpc.NewBudgets(rpc.Limits{AnswerBytes: 4 * answer})
	s := serveWithin(t, &fakeNode{ready: true, fetch: engine.FetchResponse{Batches: make([]byte, answer)}}, budgets)
	for range 4 {
		client, conn := stalledClient(t, s.address)
		defer conn.Close()
		go func() { _, _ = client.Fetch(t.Context(), &clientpb.FetchRequest{Topic: "t"}) }()
	}
	within(t, "all memory is in use", func() bool { return budgets.Answers().Bytes == 4*answer })
	began := time.Now()
	within(t, "another client gets records", func() bool {
		a := ask(s, func(done func(engine.FetchResponse, error)) { s.conns.Fetch(1, engine.FetchRequest{Topic: "t"}, done) })
		return len(a.response.Batches) == answer
	})
	if took := time.Since(began); took > 10*time.Second { // later, unanswered pings would have ended the connections
		t.Errorf("it took %v", took)
	}
}

// TestARequestMustArriveInTime begins a request and never sends it. A request that has arrived may take longer.
func TestARequestMustArriveInTime(t *testing.T) {
	shorttest.Skip(t)
	const limit = time.Second
	budgets := rpc.NewBudgets(rpc.Limits{})
	budgets.SetArrivalTime(limit)
	s := serveWithin(t, &fakeNode{ready: true, silent: true}, budgets)
	conn, err := grpc.NewClient("passthrough:///"+s.address, grpc.WithTransportCredentials(insecure.NewCredentials()))
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close()
	ctx, cancel := context.WithTimeout(t.Context(), 3*limit)
	defer cancel()
	stream, err := conn.NewStream(t.Context(), &grpc.StreamDesc{ClientStreams: true}, clientpb.Client_Produce_FullMethodName)
	if err != nil {
		t.Fatal(err)
	}
	if _, err := clientpb.NewClientClient(conn).Produce(ctx, &clientpb.ProduceRequest{Topic: "t"}); status.Code(err) != codes.DeadlineExceeded {
		t.Errorf("a request that has arrived ends with %v", err)
	}
	defer time.AfterFunc(10*limit, func() { conn.Close() }).Stop()
	if err := stream.RecvMsg(new(clientpb.ProduceResponse)); status.Convert(err).Message() != context.Canceled.Error() {
		t.Errorf("a request that never arrives ends with %v", err)
	}
}

// TestProducesAreBoundedInBytes checks that batches count towards Limits.RequestBytes until they are
// acknowledged. Batches beyond this limit must be refused with an error that tells the client to retry
// later.
func TestProducesAreBoundedInBytes(t *testing.T) {
	budgets := rpc.NewBudgets(rpc.Limits{RequestBytes: 1000})
	s := serveWithin(t, &fakeNode{ready: true, silent: true}, budgets)
	waiting := func() {
		s.conns.Produce(1, engine.ProduceRequest{Topic: "t", Batch: make([]byte, 900), LeaderEpoch: -1}, func(engine.ProduceResponse, error) {})
	}
	s.own.Submit(waiting)
	within(t, "a request waits", func() bool { return budgets.Requests().Bytes == 900 })
	a := ask(s, func(done func(engine.ProduceResponse, error)) {
		s.conns.Produce(1, engine.ProduceRequest{Topic: "t", Batch: make([]byte, 200), LeaderEpoch: -1}, done)
	})
	if a.err != nil || a.response.Err != engine.ThrottlingQuotaExceeded || a.response.Unknown {
		t.Errorf("answered %v, unknown %v, %v", a.response.Err, a.response.Unknown, a.err)
	}
	if n := budgets.Requests().Bytes; n != 900 {
		t.Errorf("%d bytes are counted", n)
	}
}

// within waits until a condition becomes true.
func within(t *testing.T, what string, condition func() bool) {
	t.Helper()
	if !livetest.Eventually(condition) {
		t.Fatalf("timeout while waiting until %s", what)
	}
}

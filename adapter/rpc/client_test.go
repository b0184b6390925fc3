package rpc_test

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"reflect"
	"strings"
	"testing"
	"time"

	"google.golang.org/grpc"

	"github.com/lockstep-log/lockstep/adapter/livetest"
	"github.com/lockstep-log/lockstep/adapter/osenv"
	"github.com/lockstep-log/lockstep/adapter/rpc"
	"github.com/lockstep-log/lockstep/adapter/rpc/clientpb"
	"github.com/lockstep-log/lockstep/engine"
	"github.com/lockstep-log/lockstep/engine/client"
	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/metadata"
	"github.com/lockstep-log/lockstep/engine/record"
)

// fakeNode returns configured answers and records the requests.
type fakeNode struct {
	rpc.Node // nil; only the methods that are defined below are called

	ready    bool
	silent   bool // produce requests are never answered
	asked    []any
	produce  engine.ProduceResponse
	fetch    engine.FetchResponse
	offsets  engine.ListOffsetsResponse
	deleted  engine.DeleteRecordsResponse
	metadata engine.MetadataResponse
	admin    engine.AdminResponse
	state    *metadata.State
	barrier  engine.Code
}

func (n *fakeNode) Ready() bool { return n.ready }

func (n *fakeNode) Produce(r engine.ProduceRequest, done func(engine.ProduceResponse)) {
	if len(r.Batch) > 0 && !r.Opened.Of(r.Batch) {
		panic("the batch was not opened before it reached the event loop")
	}
	r.Opened = record.Opened{}
	n.asked = append(n.asked, r)
	if !n.silent {
		done(n.produce)
	}
}

func (n *fakeNode) Fetch(r engine.FetchRequest, done func(engine.FetchResponse)) {
	n.asked = append(n.asked, r)
	done(n.fetch)
}

func (n *fakeNode) ListOffsets(r engine.ListOffsetsRequest, done func(engine.ListOffsetsResponse)) {
	n.asked = append(n.asked, r)
	done(n.offsets)
}

func (n *fakeNode) DeleteRecords(r engine.DeleteRecordsRequest, done func(engine.DeleteRecordsResponse)) {
	n.asked = append(n.asked, r)
	done(n.deleted)
}

func (n *fakeNode) Full() bool { return true }

func (n *fakeNode) AskMetadata(topics []string, _ time.Duration, done func(engine.MetadataResponse)) {
	done(n.Metadata(topics))
}

func (n *fakeNode) Metadata(topics []string) engine.MetadataResponse {
	// A nil list requests all topics. An empty list requests none: it only checks whether the node is
	// reachable, so it is not recorded.
	if topics == nil || len(topics) > 0 {
		n.asked = append(n.asked, topics)
	}
	return n.metadata
}

func (n *fakeNode) Administer(c metadata.Command, _ time.Duration, done func(engine.AdminResponse)) {
	n.asked = append(n.asked, c)
	done(n.admin)
}

func (n *fakeNode) Cluster() *metadata.State { return n.state }

func (n *fakeNode) ClusterBarrier(_ time.Duration, done func(engine.Code)) { done(n.barrier) }

func (n *fakeNode) TransferLeader(topic string, partition int32, to env.NodeID, done func(engine.Code)) {
	n.asked = append(n.asked, fmt.Sprintf("%s/%d to %d", topic, partition, to))
	done(engine.NotLeaderOrFollower)
}

func (n *fakeNode) NewProducerID(_ time.Duration, done func(int64, engine.Code)) {
	done(1<<40, engine.None)
}

// fakeServer is a fake node behind a server, and a client's connections to it.
type fakeServer struct {
	node    *fakeNode
	loop    *osenv.Loop // event loop of the node
	server  *grpc.Server
	address string
	own     *osenv.Loop // event loop of the client
	conns   *rpc.Conns
}

func serve(t *testing.T, node *fakeNode) *fakeServer {
	t.Helper()
	return serveWithin(t, node, rpc.NewBudgets(rpc.Limits{}))
}

func serveWithin(t *testing.T, node *fakeNode, budgets *rpc.Budgets) *fakeServer {
	t.Helper()
	l := livetest.Listen(t, 1)[0]
	s := &fakeServer{node: node, loop: osenv.NewLoop(0), own: osenv.NewLoop(0), server: rpc.NewServer(0, budgets), address: l.Addr().String()}
	rpc.NewClientService(s.loop, node, budgets, []uint64{1}).Register(s.server)
	s.loop.Start()
	s.own.Start()
	go func() { _ = s.server.Serve(budgets.Listener(l)) }()
	conns, err := rpc.NewConns(s.own, []engine.NodeInfo{{ID: 1, Address: s.address}}, nil)
	if err != nil {
		t.Fatal(err)
	}
	s.conns = conns
	t.Cleanup(func() {
		s.own.Stop()
		<-s.own.Done()
		s.conns.Close()
		s.server.Stop()
		s.loop.Stop()
	})
	return s
}

// answer is the result of a request through Conns.
type answer[R any] struct {
	response R
	err      error
}

// ask starts a request on the client's event loop and waits for its result.
func ask[R any](s *fakeServer, start func(done func(R, error))) answer[R] {
	got := make(chan answer[R], 1)
	s.own.Submit(func() { start(func(r R, err error) { got <- answer[R]{r, err} }) })
	return <-got
}

func (s *fakeServer) produce(node env.NodeID, timeout time.Duration) answer[engine.ProduceResponse] {
	return ask(s, func(done func(engine.ProduceResponse, error)) {
		s.conns.Produce(node, engine.ProduceRequest{Topic: "t", Partition: 3, Batch: []byte("batch"), LeaderEpoch: 5, Timeout: timeout}, done)
	})
}

func equal[R any](t *testing.T, what string, got, want R) {
	t.Helper()
	if !reflect.DeepEqual(got, want) {
		t.Errorf("%s:\n got %+v\nwant %+v", what, got, want)
	}
}

// TestRequestsAndAnswersAreCarriedWhole checks that no field of a request or an answer is lost on
// the way.
func TestRequestsAndAnswersAreCarriedWhole(t *testing.T) {
	node := &fakeNode{
		ready:   true,
		produce: engine.ProduceResponse{Err: engine.NotEnoughReplicasAfterAppend, Unknown: true, BaseOffset: 1 << 40, Leader: 2, LeaderEpoch: 9},
		fetch:   engine.FetchResponse{Err: engine.OffsetOutOfRange, HighWatermark: 10, LogStart: 4, Batches: bytes.Repeat([]byte("b"), 5<<20), Leader: 3, LeaderEpoch: 8},
		offsets: engine.ListOffsetsResponse{Err: engine.UnknownServerError, Offset: -1, Leader: 1, LeaderEpoch: -1},
		deleted: engine.DeleteRecordsResponse{Err: engine.RequestTimedOut, Unknown: true, LogStart: 9, Leader: 3, LeaderEpoch: 2},
		metadata: engine.MetadataResponse{
			Cluster: 1 << 63, Node: 1, Nodes: []engine.NodeInfo{{ID: 1, Address: "a:1"}, {ID: 2, Address: "b:2"}},
			Partitions: []engine.PartitionStatus{{
				Topic: "t", Partition: 1, Group: 7, Err: engine.KafkaStorageError, Leader: 2, LeaderEpoch: 4,
				Replicas: []env.NodeID{1, 2}, ISR: []env.NodeID{2}, MinISR: 1, HighWatermark: -1, LogStart: -1, Applied: 12, Fenced: "rot", Stack: "kv.go:1  kv.Apply",
				Leaving: []env.NodeID{1},
				Replica: 1 << 40, State: engine.StateAsking, Learner: true, Damaged: []engine.DamagedRange{{Base: 3, End: 9, Everywhere: true}, {Base: 20, End: 21}},
			}},
		},
	}
	s := serve(t, node)

	equal(t, "produce", s.produce(1, time.Second), answer[engine.ProduceResponse]{node.produce, nil})
	fetch := engine.FetchRequest{Topic: "t", Partition: 3, Offset: 77, MaxBytes: 9, MinBytes: 2, MaxWait: 30 * time.Millisecond, LeaderEpoch: -1, Linearizable: true}
	fetch.ReadCommitted = true
	equal(t, "fetch", ask(s, func(done func(engine.FetchResponse, error)) { s.conns.Fetch(1, fetch, done) }),
		answer[engine.FetchResponse]{node.fetch, nil})
	offsets := engine.ListOffsetsRequest{Topic: "t", Partition: 3, Timestamp: engine.Earliest, LeaderEpoch: 6, Timeout: time.Second}
	offsets.ReadCommitted = true
	equal(t, "list offsets", ask(s, func(done func(engine.ListOffsetsResponse, error)) { s.conns.ListOffsets(1, offsets, done) }),
		answer[engine.ListOffsetsResponse]{node.offsets, nil})
	remove := engine.DeleteRecordsRequest{Topic: "t", Partition: 3, Offset: engine.AllRecords, LeaderEpoch: 6, Timeout: time.Second}
	equal(t, "delete records", ask(s, func(done func(engine.DeleteRecordsResponse, error)) { s.conns.DeleteRecords(1, remove, done) }),
		answer[engine.DeleteRecordsResponse]{node.deleted, nil})
	equal(t, "metadata", ask(s, func(done func(engine.MetadataResponse, error)) { s.conns.Metadata(1, nil, done) }),
		answer[engine.MetadataResponse]{node.metadata, nil})
	equal(t, "metadata of topics", ask(s, func(done func(engine.MetadataResponse, error)) { s.conns.Metadata(1, []string{"t"}, done) }),
		answer[engine.MetadataResponse]{node.metadata, nil})

	var asked []any
	s.loop.Call(func() { asked = node.asked })
	equal(t, "the requests that the node received", asked, []any{
		engine.ProduceRequest{Topic: "t", Partition: 3, Batch: []byte("batch"), LeaderEpoch: 5, Timeout: time.Second},
		fetch, offsets, remove, []string(nil),
		[]string{"t"},
	})
}

func TestStatusOfANodeThatRecovers(t *testing.T) {
	s := serve(t, &fakeNode{metadata: engine.MetadataResponse{Cluster: 7, Node: 1}})
	got, err := rpc.Status(context.Background(), s.address)
	if err != nil || got.Ready || !got.Full || got.Metadata.Cluster != 7 {
		t.Fatalf("status %+v, %v", got, err)
	}
}

// TestUnsentRequestsAreDistinguished checks that a request that was never sent is distinguished
// from one with an unknown outcome. Otherwise a client would not know whether a produced batch
// may be in the log.
func TestUnsentRequestsAreDistinguished(t *testing.T) {
	s := serve(t, &fakeNode{ready: true, silent: true})
	if a := s.produce(9, time.Second); !errors.Is(a.err, client.ErrNotSent) {
		t.Errorf("unknown node: %v", a.err)
	}
	lost := make(chan answer[engine.ProduceResponse], 1)
	go func() { lost <- s.produce(1, time.Minute) }()
	for asked := 0; asked == 0; {
		s.loop.Call(func() { asked = len(s.node.asked) })
	}
	s.server.Stop()
	if a := <-lost; a.err == nil || errors.Is(a.err, client.ErrNotSent) {
		t.Errorf("the node died after it received the request: %v, want an unknown outcome", a.err)
	}
	for {
		// The first attempts may still use the broken connection.
		if a := s.produce(1, time.Second); errors.Is(a.err, client.ErrNotSent) {
			break
		} else if a.err == nil {
			t.Fatal("a dead node answered")
		}
	}
}

func TestANodeThatStopsAnswersUnavailable(t *testing.T) {
	s := serve(t, &fakeNode{ready: true, silent: true})
	lost := make(chan answer[engine.ProduceResponse], 1)
	go func() { lost <- s.produce(1, time.Minute) }()
	for asked := 0; asked == 0; {
		s.loop.Call(func() { asked = len(s.node.asked) })
	}
	s.loop.Stop()
	if a := <-lost; a.err == nil || errors.Is(a.err, client.ErrNotSent) {
		t.Fatalf("the event loop stopped: %v, want an unknown outcome", a.err)
	}
}

// TestASilentNodeIsDetected checks requests to a node that has stopped responding. They must fail
// long before their timeouts. New requests must fail at once until the node responds again.
func TestASilentNodeIsDetected(t *testing.T) {
	t.Parallel()
	s := serve(t, &fakeNode{ready: true})
	if a := s.produce(1, time.Minute); a.err != nil {
		t.Fatal(a.err)
	}
	release := make(chan struct{})
	s.loop.Submit(func() { <-release })
	started := time.Now()
	if a := s.produce(1, time.Minute); a.err == nil || errors.Is(a.err, client.ErrNotSent) || time.Since(started) > 30*time.Second {
		t.Errorf("%+v after %v", a, time.Since(started))
	}
	if a := s.produce(1, time.Minute); !errors.Is(a.err, client.ErrNotSent) {
		t.Errorf("a request was sent to a node that does not respond: %+v", a)
	}
	close(release)
	for a := s.produce(1, time.Minute); a.err != nil; a = s.produce(1, time.Minute) {
		if !errors.Is(a.err, client.ErrNotSent) {
			t.Fatal(a.err)
		}
	}
}

// TestClientsFollowChangesOfNodes checks that a client can reach nodes that joined after it
// started, and no longer tries nodes that left.
func TestClientsFollowChangesOfNodes(t *testing.T) {
	one, two := &fakeNode{ready: true}, &fakeNode{ready: true}
	s, joined := serve(t, one), serve(t, two)
	set := func(nodes ...engine.NodeInfo) {
		s.loop.Call(func() { one.metadata.Nodes = nodes })
		joined.loop.Call(func() { two.metadata.Nodes = nodes })
	}
	knowsTwo := func() (known bool) {
		s.own.Call(func() { known = s.conns.Knows(2) })
		return known
	}
	set(engine.NodeInfo{ID: 1, Address: s.address}, engine.NodeInfo{ID: 2, Address: joined.address})
	s.own.Call(s.conns.BePatient)
	<-time.After(100 * time.Millisecond) // more than the least time between two requests for the list of nodes
	a := s.produce(2, time.Minute)
	if !knowsTwo() || strings.Contains(fmt.Sprint(a.err), "no such node") {
		t.Fatalf("the request for node 2 has not waited for a new list: %v", a.err)
	}
	// On a slow machine, the client may take the new node for silent at first.
	livetest.Eventually(func() bool {
		if strings.Contains(fmt.Sprint(a.err), "does not answer") {
			a = s.produce(2, time.Minute)
			return false
		}
		return true
	})
	if a.err != nil {
		t.Errorf("node 2: %v", a.err)
	}
	set(engine.NodeInfo{ID: 1, Address: s.address})
	if !livetest.Eventually(func() bool {
		a = s.produce(3, time.Minute) // a request for an unknown node makes the client ask for the list
		return !errors.Is(a.err, client.ErrNotSent) || !knowsTwo()
	}) || !errors.Is(a.err, client.ErrNotSent) {
		t.Errorf("node 3: %v; node 2 is still known: %v", a.err, knowsTwo())
	}
	if a := s.produce(2, time.Minute); !errors.Is(a.err, client.ErrNotSent) {
		t.Errorf("node 2, which left: %v", a.err)
	}
}

// TestProducesKeepTheirOrder checks that produce requests reach a node in the order in which
// they were made, however many are in flight.
func TestProducesKeepTheirOrder(t *testing.T) {
	s := serve(t, &fakeNode{ready: true})
	const requests = 500
	answered := make(chan error, requests)
	s.own.Submit(func() {
		for i := range requests {
			s.conns.Produce(1, engine.ProduceRequest{Topic: "t", Partition: int32(i), Batch: make([]byte, i%7*1000)}, func(_ engine.ProduceResponse, err error) { answered <- err })
		}
	})
	for range requests {
		if err := <-answered; err != nil {
			t.Fatal(err)
		}
	}
	s.loop.Call(func() {
		for i, r := range s.node.asked {
			if got := r.(engine.ProduceRequest).Partition; got != int32(i) {
				t.Fatalf("request %d arrived as number %d", got, i)
			}
		}
	})
}

// TestUnansweredRequestsOfAStreamAreBounded checks that the server stops reading produce requests
// from a client with too many unanswered ones.
func TestUnansweredRequestsOfAStreamAreBounded(t *testing.T) {
	s := serve(t, &fakeNode{ready: true, silent: true})
	const limit = 4096
	client, _ := stalledClient(t, s.address)
	stream, err := client.ProduceMany(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	go func() {
		for range limit + 500 {
			if stream.Send(&clientpb.ProduceRequest{Topic: "t"}) != nil {
				return
			}
		}
	}()
	taken := func() (n int) {
		s.loop.Call(func() { n = len(s.node.asked) })
		return n
	}
	for taken() < limit {
		<-time.After(time.Millisecond)
	}
	<-time.After(100 * time.Millisecond)
	if n := taken(); n != limit {
		t.Errorf("%d requests were accepted", n)
	}
}

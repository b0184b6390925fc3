package rpc_test

import (
	"bytes"
	"encoding/binary"
	"io"
	"net"
	"runtime"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials/insecure"
	"google.golang.org/protobuf/proto"

	"github.com/lockstep-log/lockstep/adapter/osenv"
	"github.com/lockstep-log/lockstep/adapter/rpc"
	"github.com/lockstep-log/lockstep/adapter/rpc/clientpb"
	"github.com/lockstep-log/lockstep/adapter/rpc/raftpb"
	"github.com/lockstep-log/lockstep/engine"
	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/internal/shorttest"
)

// rawClient writes HTTP/2 frames as it likes, and ignores all answers.
type rawClient struct {
	net.Conn
	streams uint32
	resets  atomic.Int64 // streams that the server has ended early
	closed  atomic.Bool
}

// newRawClient opens a connection on which the server may send `window` bytes for each stream.
func newRawClient(t *testing.T, address string, window uint32) *rawClient {
	t.Helper()
	conn, err := net.Dial("tcp", address)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { conn.Close() })
	c := &rawClient{Conn: conn}
	_, _ = io.WriteString(c, "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n")
	c.frame(4, 0, 0, binary.BigEndian.AppendUint32([]byte{0, 4}, window))
	go func() {
		defer c.closed.Store(true)
		for header := make([]byte, 9); ; {
			if _, err := io.ReadFull(conn, header); err != nil {
				return
			}
			payload := make([]byte, binary.BigEndian.Uint32(header)>>8)
			_, _ = io.ReadFull(conn, payload)
			if header[3] == 3 {
				c.resets.Add(1)
			} else if header[3] == 6 && header[4] == 0 {
				c.frame(6, 1, 0, payload) // otherwise keep-alive would end the connection
			}
		}
	}()
	return c
}

func (c *rawClient) frame(kind, flags byte, stream uint32, payload []byte) {
	b := append(binary.BigEndian.AppendUint32(nil, uint32(len(payload))<<8|uint32(kind)), flags)
	_, _ = c.Write(append(binary.BigEndian.AppendUint32(b, stream), payload...)) // the server may have closed the connection
}

func (c *rawClient) open(method string) uint32 {
	var block []byte
	for _, h := range [][2]string{{":method", "POST"}, {":scheme", "http"}, {":path", method}, {":authority", "node"}, {"content-type", "application/grpc"}} {
		block = append(block, 0)
		for _, text := range h {
			block = append(append(block, byte(len(text))), text...)
		}
	}
	c.streams++
	c.frame(1, 4, 2*c.streams-1, block)
	return 2*c.streams - 1
}

// send sends data in frames of the given size.
func (c *rawClient) send(stream uint32, data []byte, size int) {
	for ; len(data) > 0; data = data[min(size, len(data)):] {
		c.frame(0, 0, stream, data[:min(size, len(data))])
	}
}

// begun returns the prefix of a message of `size` bytes, and `sent` of them.
func begun(size, sent int) []byte {
	return append(binary.BigEndian.AppendUint32([]byte{0}, uint32(size)), make([]byte, sent)...)
}

func encodedProduce(batch int) []byte {
	b, _ := proto.Marshal(&clientpb.ProduceRequest{Topic: "t", Batch: make([]byte, batch)})
	return append(begun(len(b), 0), b...)
}

func heapBytes() int64 {
	runtime.GC()
	runtime.GC() // the second run empties the pools
	var m runtime.MemStats
	runtime.ReadMemStats(&m)
	return int64(m.HeapAlloc)
}

func (s *fakeServer) requests() (n int) {
	s.loop.Call(func() { n = len(s.node.asked) })
	return n
}

// mustProduce repeats a request until it succeeds. The client gives up an attempt if the node does not read it.
func (s *fakeServer) mustProduce(t *testing.T, bytes int) {
	t.Helper()
	request := engine.ProduceRequest{Topic: "t", Batch: make([]byte, bytes), LeaderEpoch: -1}
	within(t, "a batch is acknowledged", func() bool {
		a := ask(s, func(done func(engine.ProduceResponse, error)) { s.conns.Produce(1, request, done) })
		return a.err == nil && a.response.Err == engine.None
	})
}

// TestIncompleteMessagesTakeLimitedMemory sends three times the limit, on several connections and streams, and
// completes no message. Another client must get room for a large request.
func TestIncompleteMessagesTakeLimitedMemory(t *testing.T) {
	shorttest.Skip(t)
	const limit = 16 << 20
	budgets := rpc.NewBudgets(rpc.Limits{RequestBytes: limit})
	s := serveWithin(t, &fakeNode{ready: true}, budgets)
	part, before := begun(1<<20, 1<<20-1), heapBytes()
	var senders sync.WaitGroup
	var clients []*rawClient
	for _, method := range []string{
		clientpb.Client_Produce_FullMethodName, clientpb.Client_ProduceMany_FullMethodName,
		clientpb.Client_Metadata_FullMethodName, clientpb.Client_ProduceMany_FullMethodName,
	} {
		c := newRawClient(t, s.address, 1<<16)
		clients = append(clients, c)
		senders.Go(func() {
			for range 12 {
				c.send(c.open(method), part, 16<<10)
			}
			stream := c.open(clientpb.Client_Produce_FullMethodName)
			c.frame(0, 1, stream, encodedProduce(1))
		})
	}
	senders.Wait()
	within(t, "the server has read everything", func() bool { return s.requests() == len(clients) })
	if grown := heapBytes() - before; grown > limit+limit/2 {
		t.Errorf("the heap has grown by %d MiB", grown>>20)
	}
	s.mustProduce(t, 4<<20)
	for _, c := range clients {
		c.Close()
	}
	within(t, "the memory is released", func() bool { return budgets.Incoming().Bytes == 0 })
}

// TestAnnouncedLengthsTakeNoMemory begins many large messages with a few bytes each.
func TestAnnouncedLengthsTakeNoMemory(t *testing.T) {
	budgets := rpc.NewBudgets(rpc.Limits{RequestBytes: 32 << 20})
	s := serveWithin(t, &fakeNode{ready: true}, budgets)
	c := newRawClient(t, s.address, 1<<16)
	for range 1000 {
		c.send(c.open(clientpb.Client_Produce_FullMethodName), begun(8<<20, 10), 100)
	}
	c.frame(0, 1, c.open(clientpb.Client_Produce_FullMethodName), encodedProduce(1))
	within(t, "the server has read everything", func() bool { return s.requests() == 1 })
	if use := budgets.Incoming(); use.Bytes == 0 || use.Bytes > 1<<20 || c.resets.Load() > 0 {
		t.Errorf("%+v is in use, and %d requests were canceled", use, c.resets.Load())
	}
}

// TestMessagesMayBeCutAnywhere sends messages in frames that divide their prefixes, and with padding. Only a large
// message in tiny frames is refused, because gRPC needs many times its size to keep them.
func TestMessagesMayBeCutAnywhere(t *testing.T) {
	budgets := rpc.NewBudgets(rpc.Limits{})
	s := serveWithin(t, &fakeNode{ready: true}, budgets)
	c := newRawClient(t, s.address, 1<<16)
	stream := c.open(clientpb.Client_ProduceMany_FullMethodName)
	for _, size := range []int{1, 3, 7, 1000} {
		c.send(stream, bytes.Repeat(encodedProduce(50), 5), size)
	}
	c.send(stream, begun(0, 0), 100)
	c.frame(0, 8, stream, append(append([]byte{3}, encodedProduce(50)...), 0, 0, 0))
	c.send(stream, bytes.Repeat(encodedProduce(200<<10), 2), 1400)
	c.send(stream, begun(1<<20, 512<<10), 16<<10)
	within(t, "only the last message is counted", func() bool {
		use := budgets.Incoming().Bytes
		return s.requests() == 24 && use >= 512<<10 && use < 600<<10
	})
	c.send(c.open(clientpb.Client_ProduceMany_FullMethodName), begun(100<<10, 10<<10), 1)
	within(t, "the message in tiny frames is refused", func() bool { return c.resets.Load() > 0 })
	c.frame(3, 0, stream, []byte{0, 0, 0, 8})
	within(t, "the memory is released", func() bool { return budgets.Incoming().Bytes == 0 })
}

// TestUnreadMessagesAreCounted has a client that accepts no answers, so that the handlers stop reading its requests.
func TestUnreadMessagesAreCounted(t *testing.T) {
	shorttest.Skip(t)
	budgets := rpc.NewBudgets(rpc.Limits{RequestBytes: 16 << 20})
	s := serveWithin(t, &fakeNode{ready: true}, budgets)
	c := newRawClient(t, s.address, 0)
	for range 8 {
		stream := c.open(clientpb.Client_ProduceMany_FullMethodName)
		c.send(stream, bytes.Repeat(encodedProduce(1), 20_000), 16<<10)
		c.send(stream, bytes.Repeat(encodedProduce(1<<20), 3), 16<<10)
	}
	within(t, "the connection is closed", func() bool { return c.closed.Load() && budgets.Incoming().Bytes == 0 })
}

// TestClientsThatSendMoreThanTheLimitAllFinish checks that incomplete messages do not wait for each other for ever.
func TestClientsThatSendMoreThanTheLimitAllFinish(t *testing.T) {
	s := serveWithin(t, &fakeNode{ready: true}, rpc.NewBudgets(rpc.Limits{RequestBytes: 16 << 20}))
	var clients sync.WaitGroup
	request := &clientpb.ProduceRequest{Topic: "t", Batch: make([]byte, 3<<20)}
	for range 20 {
		clients.Go(func() {
			conn, err := grpc.NewClient("passthrough:///"+s.address, grpc.WithTransportCredentials(insecure.NewCredentials()))
			if err == nil {
				defer conn.Close()
				_, err = clientpb.NewClientClient(conn).Produce(t.Context(), request)
			}
			if err != nil {
				t.Error(err)
			}
		})
	}
	clients.Wait()
}

// TestPeersAndSmallRequestsNeedNoRoom uses up the budget. Whoever only claims to be a peer is counted like a client.
func TestPeersAndSmallRequestsNeedNoRoom(t *testing.T) {
	listeners, peers := listen(t, 1, 2)
	budgets := rpc.NewBudgets(rpc.Limits{})
	one := startNode(t, listeners[1], rpc.Config{Cluster: 7, Node: 1, Peers: map[env.NodeID]string{2: peers[2]}})
	two := &node{t: t, loop: osenv.NewLoop(0), server: rpc.NewServer(0, budgets), changed: make(chan struct{}, 1)}
	two.network = rpc.NewNetwork(two.loop, rpc.Config{Cluster: 7, Node: 2, Peers: map[env.NodeID]string{1: peers[1]}})
	two.network.Register(two.server)
	two.loop.Post(func() { two.network.Attach(two) })
	two.loop.Start()
	t.Cleanup(two.kill)
	s := serveWithin(t, &fakeNode{ready: true}, budgets)
	release := budgets.FillIncoming()
	go func() { _ = two.server.Serve(listeners[2]) }()

	s.mustProduce(t, 1000)
	one.wait(&one.peers, "up 2")
	frame := bytes.Repeat([]byte("x"), 1<<20)
	one.loop.Call(func() { one.network.Send(2, env.Bulk, frame) })
	within(t, "the frame has arrived", func() bool {
		two.mu.Lock()
		defer two.mu.Unlock()
		return len(two.frames) == 1
	})

	release()
	c := newRawClient(t, peers[2], 1<<16)
	c.send(c.open(raftpb.Raft_InstallSnapshot_FullMethodName), begun(2<<20, 1<<20), 16<<10)
	within(t, "the stranger is counted", func() bool { return budgets.Incoming().Bytes >= 1<<20 })
}

// TestRequestsOfOneConnectionDoNotWaitForEachOther sends four times the limit on one connection, which interleaves
// the requests. Not all of them can be kept, but those that fit must not be stuck behind the others.
func TestRequestsOfOneConnectionDoNotWaitForEachOther(t *testing.T) {
	budgets := rpc.NewBudgets(rpc.Limits{RequestBytes: 16 << 20})
	s := serveWithin(t, &fakeNode{ready: true}, budgets)
	c := newRawClient(t, s.address, 1<<16)
	streams := make([]uint32, 64)
	for i := range streams {
		streams[i] = c.open(clientpb.Client_Produce_FullMethodName)
	}
	began := time.Now()
	go func() {
		for piece := range slices.Chunk(encodedProduce(1<<20), 16<<10) {
			for _, stream := range streams {
				c.frame(0, 0, stream, piece)
			}
		}
		for _, stream := range streams {
			c.frame(0, 1, stream, nil)
		}
	}()
	within(t, "the requests that fit have arrived", func() bool { return s.requests() >= 8 && budgets.Incoming().Bytes == 0 })
	// One wait of a second is needed. If only the budget's patience ends each wait, there are a dozen of three seconds.
	if took := time.Since(began); took > 30*time.Second {
		t.Errorf("the requests took %v", took)
	}
}

package kafka_test

import (
	"bytes"
	"encoding/binary"
	"errors"
	"io"
	"log/slog"
	"math/rand/v2"
	"net"
	"os"
	"runtime"
	"runtime/debug"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lockstep-log/lockstep/adapter/kafka"
	"github.com/lockstep-log/lockstep/adapter/livetest"
	"github.com/lockstep-log/lockstep/adapter/osenv"
	"github.com/lockstep-log/lockstep/engine"
	protocol "github.com/lockstep-log/lockstep/engine/kafka"
	"github.com/lockstep-log/lockstep/engine/kafka/kafkatest"
	"github.com/lockstep-log/lockstep/engine/metadata"
	"github.com/lockstep-log/lockstep/engine/record"
)

// node is a node whose answers to produces and fetches are set by a test. Its functions run on the
// event loop.
type node struct {
	protocol.Node // nil; only the methods that are defined below are called

	state   *metadata.State // nil if the cluster has no metadata, and so no quotas
	produce func(r engine.ProduceRequest, done func(engine.ProduceResponse))
	fetch   func(r engine.FetchRequest, done func(engine.FetchResponse))
}

func (n *node) Produce(r engine.ProduceRequest, done func(engine.ProduceResponse)) {
	n.produce(r, done)
}
func (n *node) Fetch(r engine.FetchRequest, done func(engine.FetchResponse)) { n.fetch(r, done) }

// Cluster implements kafka.Node.
func (n *node) Cluster() *metadata.State { return n.state }

// server is a listener on a free port.
type server struct {
	*kafka.Listener
	t       testing.TB
	loop    *osenv.Loop
	port    net.Listener
	address string
	log     lines
	once    sync.Once
}

// lines collects the lines of a log.
type lines struct {
	mu sync.Mutex
	b  bytes.Buffer
}

func (l *lines) Write(p []byte) (int, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.b.Write(p)
}

func (l *lines) String() string {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.b.String()
}

func (l *lines) count() int { return strings.Count(l.String(), "\n") }

func serve(t testing.TB, n *node, c kafka.Config) *server {
	t.Helper()
	s := &server{t: t, loop: osenv.NewLoop(0), port: livetest.Listen(t, 1)[0]}
	t.Cleanup(func() {
		if t.Failed() {
			t.Log(s.log.String())
		}
	})
	s.address, c.Log = s.port.Addr().String(), slog.New(slog.NewTextHandler(&s.log, nil))
	s.Listener = kafka.New(s.loop, n, kafkatest.SteadyGuide{}, c)
	s.loop.Start()
	go func() { _ = s.Serve(s.port) }()
	t.Cleanup(s.stop)
	return s
}

// stop ends the parts of the server one after the other, in the same order as a real node.
func (s *server) stop() {
	s.once.Do(func() {
		s.loop.Stop()
		<-s.loop.Done()
		_ = s.port.Close()
		s.Close()
	})
}

// client is a connection to the server.
type client struct {
	net.Conn
	t testing.TB
}

func (s *server) dial() *client {
	s.t.Helper()
	c, err := net.Dial("tcp", s.address)
	if err != nil {
		s.t.Fatal(err)
	}
	s.t.Cleanup(func() { c.Close() })
	_ = c.SetDeadline(time.Now().Add(2 * time.Minute))
	return &client{c, s.t}
}

func frame(r kmsg.Request, id int) []byte {
	return kmsg.NewRequestFormatter().AppendRequest(nil, r, int32(id))
}

func (c *client) send(r kmsg.Request, id int) {
	c.t.Helper()
	if _, err := c.Write(frame(r, id)); err != nil {
		c.t.Fatal(err)
	}
}

// receive reads the next answer and returns its correlation id and the rest.
func (c *client) receive() (id int, body []byte, err error) {
	var head [4]byte
	if _, err := io.ReadFull(c, head[:]); err != nil {
		return 0, nil, err
	}
	b := make([]byte, binary.BigEndian.Uint32(head[:]))
	if _, err := io.ReadFull(c, b); err != nil {
		return 0, nil, err
	}
	return int(binary.BigEndian.Uint32(b)), b[4:], nil
}

func (c *client) expect(id int) []byte {
	c.t.Helper()
	got, b, err := c.receive()
	if err != nil || got != id {
		c.t.Fatalf("%s: answer %d, error %v; want answer %d", c.LocalAddr(), got, err, id)
	}
	return b
}

// ended waits until the server has closed the connection, and fails if another answer arrives.
func (c *client) ended() {
	c.t.Helper()
	if id, _, err := c.receive(); err == nil {
		c.t.Fatalf("unexpected answer %d", id)
	} else if errors.Is(err, os.ErrDeadlineExceeded) {
		c.t.Fatal("the connection stays open")
	}
}

// works checks that the server answers on a connection.
func (c *client) works() {
	c.t.Helper()
	c.send(kmsg.NewPtrApiVersionsRequest(), 99)
	c.expect(99)
}

func produceRequest(acks int16, value []byte) *kmsg.ProduceRequest {
	b := record.NewBuilder(1000)
	b.Add(1000, nil, value)
	r := kmsg.NewPtrProduceRequest()
	r.Version, r.Acks = 8, acks
	topic, p := kmsg.NewProduceRequestTopic(), kmsg.NewProduceRequestTopicPartition()
	topic.Topic, p.Records = "demo", b.Build()
	topic.Partitions = append(topic.Partitions, p)
	r.Topics = append(r.Topics, topic)
	return r
}

func fetchRequest() *kmsg.FetchRequest {
	r := kmsg.NewPtrFetchRequest()
	r.Version, r.MaxBytes = 11, 1<<30
	topic, p := kmsg.NewFetchRequestTopic(), kmsg.NewFetchRequestTopicPartition()
	topic.Topic, p.PartitionMaxBytes = "demo", 1<<30
	topic.Partitions = append(topic.Partitions, p)
	r.Topics = append(r.Topics, topic)
	return r
}

// TestAnswersKeepTheirOrder checks that a client gets the answers in the order of its requests, even if
// the node gives them in another order.
func TestAnswersKeepTheirOrder(t *testing.T) {
	t.Parallel()
	const all = 500
	var waiting []func()
	seen := 0
	n := &node{produce: func(_ engine.ProduceRequest, done func(engine.ProduceResponse)) {
		seen++
		waiting = append(waiting, func() { done(engine.ProduceResponse{}) })
		if len(waiting) >= 20 || seen == all {
			rand.Shuffle(len(waiting), func(i, k int) { waiting[i], waiting[k] = waiting[k], waiting[i] })
			for _, answer := range waiting {
				answer()
			}
			waiting = nil
		}
	}}
	c := serve(t, n, kafka.Config{}).dial()
	var b []byte
	for i := range all {
		acks := int16(-1)
		if i%7 == 3 {
			acks = 0
		}
		b = append(b, frame(produceRequest(acks, []byte("value")), i)...)
	}
	go func() { _, _ = c.Write(b) }()
	for i := range all {
		if i%7 != 3 { // a produce without acks gets no answer
			c.expect(i)
		}
	}
	c.works()
}

// TestBrokenInputEndsItsConnectionOnly checks what happens if a client sends bytes that are not a valid
// request. Only its own connection must end, after the answers to its earlier requests.
func TestBrokenInputEndsItsConnectionOnly(t *testing.T) {
	t.Parallel()
	s := serve(t, &node{}, kafka.Config{StallTime: 200 * time.Millisecond})
	other := s.dial()
	valid := frame(kmsg.NewPtrApiVersionsRequest(), 1)
	unknown := bytes.Clone(valid)
	unknown[5] = 200
	for name, input := range map[string]string{
		"a web browser":   "GET / HTTP/1.1\r\nHost: localhost\r\n\r\n",
		"a huge length":   "\x7f\xff\xff\xff\x00\x00\x00\x00",
		"a negative one":  "\xff\xff\xff\xff\x00\x00\x00\x00",
		"a length of 0":   "\x00\x00\x00\x00\x00\x00\x00\x00",
		"unknown request": string(unknown),
		"noise":           "\x00\x00\x00\x20\x00\x03\x00\x01" + strings.Repeat("\x01", 28),
		"stops early":     string(valid[:len(valid)-1]),
		"stops at once":   string(valid[:3]),
	} {
		before := s.log.count()
		c := s.dial()
		if _, err := c.Write([]byte(string(valid) + input)); err != nil {
			t.Fatal(err)
		}
		if name == "stops at once" {
			if err := c.Conn.(*net.TCPConn).CloseWrite(); err != nil {
				t.Fatal(err)
			}
		}
		c.expect(1)
		c.ended()
		if lines := s.log.count() - before; lines != 1 {
			t.Errorf("%s: %d lines in the log: %s", name, lines, s.log.String())
		}
		other.works()
	}
	if n := s.Stats().Broken; n != 8 {
		t.Errorf("%d connections are counted as broken", n)
	}
}

// TestAClientThatDoesNotRead checks clients that send requests but do not read the answers. The memory
// for answers must stay within its limit, other clients must be served, and the connections of the slow
// clients must end.
func TestAClientThatDoesNotRead(t *testing.T) {
	t.Parallel()
	records := make([]byte, 8<<20)
	s := serve(t, &node{fetch: func(_ engine.FetchRequest, done func(engine.FetchResponse)) {
		done(engine.FetchResponse{Batches: records})
	}}, kafka.Config{AnswerBytes: 20 << 20, StallTime: 3 * time.Second})
	var slow []*client
	for range 4 {
		c := s.dial()
		_ = c.Conn.(*net.TCPConn).SetReadBuffer(4096) // otherwise the system would buffer the whole answer
		for i := range 10 {
			c.send(fetchRequest(), i)
		}
		slow = append(slow, c)
	}
	s.dial().works()
	reader := s.dial()
	full := 0
	for i := range 10 { // the slow clients use most of AnswerBytes, so some answers may have no records
		reader.send(fetchRequest(), i)
		if len(reader.expect(i)) > len(records) {
			full++
		}
		if use := s.Stats().AnswerBytes; use.Bytes > use.Limit {
			t.Errorf("answers use %d bytes", use.Bytes)
		}
	}
	if full < 5 {
		t.Errorf("a client that reads got records in %d of 10 answers", full)
	}
	if !livetest.Eventually(func() bool { return s.Stats().AnswerBytes.Bytes == 0 }) {
		t.Errorf("answers use %d bytes after all", s.Stats().AnswerBytes.Bytes)
	}
	if !strings.Contains(s.log.String(), "does not read") {
		t.Errorf("log: %s", s.log.String())
	}
	for _, c := range slow {
		c.Close()
	}
}

// TestRequestsWaitForRoom checks that all requests are answered, although together they are larger than
// Config.RequestBytes.
func TestRequestsWaitForRoom(t *testing.T) {
	t.Parallel()
	s := serve(t, &node{produce: func(_ engine.ProduceRequest, done func(engine.ProduceResponse)) {
		done(engine.ProduceResponse{})
	}}, kafka.Config{RequestBytes: 1 << 20})
	large := produceRequest(-1, make([]byte, 2<<20)) // larger than Config.RequestBytes
	var clients sync.WaitGroup
	for i := range 20 {
		c := s.dial()
		clients.Go(func() {
			go func() {
				for k := range 20 {
					r := large
					if i > 0 {
						r = produceRequest(-1, make([]byte, 300<<10))
					}
					_, _ = c.Write(frame(r, k))
				}
			}()
			for k := range 20 {
				if id, _, err := c.receive(); err != nil || id != k {
					t.Errorf("client %d: answer %d, error %v; want %d", i, id, err, k)
					return
				}
			}
		})
	}
	clients.Wait()
	if use := s.Stats().RequestBytes; use.Bytes != 0 {
		t.Errorf("requests use %d bytes at the end", use.Bytes)
	}
}

// TestManyPartitionsWaitForRoom sends produce requests for many partitions. Each of them takes much more
// memory once it is decoded, and Config.RequestBytes does not allow that for all of them. So the others must
// only be decoded when the node has answered the first ones.
func TestManyPartitionsWaitForRoom(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		partitions, clients, each int
		limit                     int64
		atOnce                    uint64
	}{
		"large requests": {1 << 16, 2, 1, 100 << 20, 1},
		"small requests": {1 << 10, 4, 16, 4 << 20, 3},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			all := c.clients * c.each * c.partitions
			waiting := make(chan func(), all)
			s := serve(t, &node{produce: func(_ engine.ProduceRequest, done func(engine.ProduceResponse)) {
				waiting <- func() { done(engine.ProduceResponse{}) }
			}}, kafka.Config{RequestBytes: c.limit})
			r := produceRequest(-1, nil)
			r.Topics[0].Partitions = make([]kmsg.ProduceRequestTopicPartition, c.partitions)
			var clients []*client
			for range c.clients {
				one := s.dial()
				for id := range c.each {
					one.send(r, id)
				}
				clients = append(clients, one)
			}
			if !livetest.Eventually(func() bool { return len(waiting) >= int(c.atOnce)*c.partitions }) {
				t.Fatalf("%d partitions reached the node", len(waiting))
			}
			<-time.After(200 * time.Millisecond) // enough for the other requests, if they do not wait
			stats := s.Stats()
			if n := stats.Requests["Produce"]; n != c.atOnce {
				t.Errorf("%d requests were decoded at once", n)
			}
			if use := stats.FieldBytes; use.Limit != c.limit || use.Bytes > use.Limit || use.Bytes < use.Limit/2 {
				t.Errorf("the fields use %+v", use)
			}
			answered := make(chan struct{})
			go func() {
				defer close(answered)
				for range all {
					answer := <-waiting
					s.loop.Submit(answer)
				}
			}()
			for _, one := range clients {
				for id := range c.each {
					one.expect(id)
				}
			}
			<-answered
			if use := s.Stats().FieldBytes; use.Bytes != 0 {
				t.Errorf("the fields use %d bytes at the end", use.Bytes)
			}
		})
	}
}

// TestIdleConnectionsEnd checks that the listener closes a connection if no request arrives for
// IdleTime. It must not close the connection while the client waits for an answer.
func TestIdleConnectionsEnd(t *testing.T) {
	t.Parallel()
	idle := time.Second
	s := serve(t, &node{fetch: func(_ engine.FetchRequest, done func(engine.FetchResponse)) {
		time.AfterFunc(2*idle, func() { done(engine.FetchResponse{}) })
	}}, kafka.Config{IdleTime: idle})
	s.dial().ended()
	c := s.dial()
	c.send(fetchRequest(), 1)
	c.expect(1)
	c.ended()
	if s.log.count() != 0 {
		t.Errorf("log: %s", s.log.String())
	}
}

// TestAClientThatLeaves checks that a connection ends at once if its client closes it, even if the
// node has not answered its fetch yet.
func TestAClientThatLeaves(t *testing.T) {
	t.Parallel()
	var answer atomic.Value
	s := serve(t, &node{fetch: func(_ engine.FetchRequest, done func(engine.FetchResponse)) { answer.Store(done) }}, kafka.Config{})
	c := s.dial()
	c.send(fetchRequest(), 1)
	if !livetest.Eventually(func() bool { return answer.Load() != nil }) {
		t.Fatal("the node received no fetch")
	}
	c.Close()
	if !livetest.Eventually(func() bool { return s.Stats().Open == 0 }) {
		t.Error("the connection stays open")
	}
	s.loop.Call(func() { answer.Load().(func(engine.FetchResponse))(engine.FetchResponse{Batches: make([]byte, 1000)}) })
	if stats := s.Stats(); stats.RequestBytes.Bytes != 0 || stats.AnswerBytes.Bytes != 0 {
		t.Errorf("%+v", stats)
	}
}

func TestTooManyConnections(t *testing.T) {
	t.Parallel()
	s := serve(t, &node{}, kafka.Config{Connections: 3})
	var open []*client
	for range 3 {
		c := s.dial()
		c.works()
		open = append(open, c)
	}
	for range 10 {
		s.dial().ended()
	}
	if n := s.log.count(); n != 1 {
		t.Errorf("%d lines in the log", n)
	}
	open[0].works()
	open[0].Close()
	if !livetest.Eventually(func() bool { return s.Stats().Open == 2 }) {
		t.Fatal("a closed connection still counts")
	}
	s.dial().works()
	if n := s.Stats().Refused; n != 10 {
		t.Errorf("%d connections were refused", n)
	}
}

// TestAnswersAreSentBeforeTheEnd checks that no answer is lost when the server stops: clients still
// get the answers that the node has already given.
func TestAnswersAreSentBeforeTheEnd(t *testing.T) {
	t.Parallel()
	records := bytes.Repeat([]byte("x"), 3<<20)
	var answered atomic.Int64
	s := serve(t, &node{
		produce: func(_ engine.ProduceRequest, done func(engine.ProduceResponse)) {
			if answered.Add(1) <= 20 { // the node stops before it answers the others
				done(engine.ProduceResponse{})
			}
		},
		fetch: func(_ engine.FetchRequest, done func(engine.FetchResponse)) {
			done(engine.FetchResponse{Batches: records})
			answered.Add(1)
		},
	}, kafka.Config{})
	producer, consumer := s.dial(), s.dial()
	consumer.send(fetchRequest(), 7)
	if !livetest.Eventually(func() bool { return answered.Load() == 1 }) {
		t.Fatal("no fetch")
	}
	for i := range 30 {
		producer.send(produceRequest(-1, []byte("value")), i)
	}
	if !livetest.Eventually(func() bool { return answered.Load() == 31 }) {
		t.Fatal("not all requests arrived")
	}
	stopped := make(chan struct{})
	go func() { s.stop(); close(stopped) }()
	var both sync.WaitGroup // a client that reads too late loses its answers
	both.Go(func() {
		if b := consumer.expect(7); len(b) < len(records) {
			t.Errorf("the answer has %d bytes", len(b))
		}
		consumer.ended()
	})
	for i := range 19 {
		producer.expect(i)
	}
	producer.ended()
	both.Wait()
	producer.Close()
	consumer.Close()
	<-stopped
}

// TestIdleConnectionsCostLittle checks that an idle connection takes at most 16 KiB of memory,
// including that of its client. Each connection has sent one request before.
func TestIdleConnectionsCostLittle(t *testing.T) {
	s := serve(t, &node{produce: func(_ engine.ProduceRequest, done func(engine.ProduceResponse)) {
		done(engine.ProduceResponse{})
	}}, kafka.Config{})
	use := func() int64 {
		var m runtime.MemStats
		for range 3 { // stacks of goroutines only shrink when the garbage collector runs
			runtime.GC()
		}
		runtime.ReadMemStats(&m)
		return int64(m.HeapInuse + m.StackInuse)
	}
	const connections = 1000
	before := use()
	for range connections {
		c := s.dial()
		c.send(produceRequest(-1, make([]byte, 10_000)), 1)
		c.expect(1)
	}
	each := (use() - before) / connections
	t.Logf("%d bytes for each connection", each)
	most := int64(16 << 10)
	if info, _ := debug.ReadBuildInfo(); slices.Contains(info.Settings, debug.BuildSetting{Key: "-race", Value: "true"}) {
		most = 24 << 10 // the race detector makes stacks larger
	}
	if each > most {
		t.Errorf("an idle connection takes %d bytes", each)
	}
}

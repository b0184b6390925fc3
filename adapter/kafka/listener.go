package kafka

import (
	"errors"
	"log/slog"
	"net"
	"runtime"
	"sync"
	"time"

	"github.com/lockstep-log/lockstep/adapter/internal/dropping"
	"github.com/lockstep-log/lockstep/adapter/login"
	"github.com/lockstep-log/lockstep/adapter/osenv"
	"github.com/lockstep-log/lockstep/adapter/secure"
	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/kafka"
	"github.com/lockstep-log/lockstep/engine/quota"
	"github.com/lockstep-log/lockstep/engine/record"
	"github.com/lockstep-log/lockstep/internal/memory"
)

// Config has the limits and the settings of a listener.
type Config struct {
	// Connections is the largest number of open connections. Further ones are closed at once. 0
	// means no limit.
	Connections int
	// RequestBytes limits the total size of the requests in progress, over all connections. Requests
	// with many fields other than records need additional memory for the decoded fields. This
	// additional memory has a separate limit of the same size. Default: 256 MiB.
	RequestBytes int64
	// AnswerBytes limits the total size of the fetched records that are not written to a socket yet.
	// Default: 256 MiB.
	AnswerBytes int64
	// Requests and Answers are the budgets for both, if the listener shares them with other ports of the
	// node. Then the limits of the budgets hold instead of RequestBytes and AnswerBytes. Default:
	// budgets only for this listener.
	Requests, Answers *memory.Budget
	// IdleTime is how long a connection may stay open without a request. Default: 10 min, as Kafka's
	// connections.max.idle.ms.
	IdleTime time.Duration
	// StallTime is how long a client may take to send each MiB of a request that it has begun, or to
	// accept each MiB of an answer. A whole request may take four times as long. Default: 30 s.
	StallTime time.Duration
	// TLS makes the listener accept clients that use TLS. Default: nil, which means that
	// connections are not encrypted.
	TLS *secure.Server
	// Ports are the ports that ServePort serves. They share the limits, the users and the quotas. Default: one
	// port with the empty name and with the setting TLS, which other ports ignore.
	Ports []Port
	// ListenerAddress is engine.Guide.ListenerAddress. Only ports with a name need it.
	ListenerAddress func(listener string, node env.NodeID) (address string, lacks bool)
	// Login lets clients log in. Unless Login.Optional is set, they must log in or show a
	// certificate. If Login is nil, everybody may use the listener.
	Login *Login
	// SuperUsers are the principals that may do everything, such as "User:admin".
	SuperUsers []string
	// Meter counts what clients use, for the quotas. Default: a meter only for this listener.
	Meter *quota.Meter
	// AutoCreateTopics lets clients create topics by using them.
	AutoCreateTopics bool
	// LogDir is the name of the node's data directory, which Kafka's tools show.
	LogDir string
	Log    *slog.Logger
}

func (c *Config) setDefaults() {
	if c.Requests == nil {
		c.Requests = memory.NewBudget(c.RequestBytes)
	}
	if c.Answers == nil {
		c.Answers = memory.NewBudget(c.AnswerBytes)
	}
	if c.IdleTime == 0 {
		c.IdleTime = 10 * time.Minute
	}
	if c.StallTime == 0 {
		c.StallTime = 30 * time.Second
	}
}

// Listener serves connections until it is closed.
type Listener struct {
	cfg      Config
	loop     *osenv.Loop
	node     kafka.Node    // its methods must only be called on the event loop
	server   *kafka.Server // its methods must only be called on the event loop
	counters *counters
	dropped  dropping.Counters
	warnings dropping.LogLimit // for failed connections
	refusals *secure.Refusals
	closing  chan struct{}  // closed when the listener closes
	requests *memory.Budget // counts the bytes of requests that are not answered yet
	// fields counts the memory for the decoded fields of requests (kafka.Memory and FieldsMemory).
	// Such a request takes its share of the budget `requests` before its share of `fields`, never
	// the other way round. So requests cannot wait for each other.
	fields  *memory.Budget
	answers *memory.Budget // counts the bytes of records in answers that are not written yet
	// openers has one record.Opener for each processor. An opener decompresses one batch at a time, so
	// this limits the memory for decompressed records.
	openers chan *record.Opener

	mu     sync.Mutex
	closed bool
	open   map[*connection]struct{}
	ports  []*port
	serves sync.WaitGroup
}

// New returns a listener that passes requests to a node on its event loop.
func New(loop *osenv.Loop, node kafka.Node, guide kafka.Guide, cfg Config) *Listener {
	cfg.setDefaults()
	s := &Listener{
		cfg: cfg, loop: loop, counters: newCounters(), refusals: secure.NewRefusals(cfg.Log), closing: make(chan struct{}), requests: cfg.Requests, fields: memory.NewBudget(cfg.Requests.Use().Limit), answers: cfg.Answers,
		openers: make(chan *record.Opener, runtime.GOMAXPROCS(0)), open: map[*connection]struct{}{},
	}
	s.node = node
	s.server = kafka.NewServer(countedNode{node, s.counters}, guide)
	s.server.CanonicalHost = login.Host
	s.server.LogDir, s.server.Protected, s.server.SuperUsers = cfg.LogDir, cfg.demandsLogin(), cfg.SuperUsers
	s.server.Clock, s.server.ListenerAddress = loop, cfg.ListenerAddress
	for _, p := range cfg.Ports {
		s.ports = append(s.ports, &port{Port: p})
		s.server.Listeners = append(s.server.Listeners, p.describe(cfg.demandsLogin()))
	}
	if len(s.ports) == 0 {
		s.ports = []*port{{Port: Port{TLS: cfg.TLS}}}
	}
	s.server.AutoCreateTopics, s.server.Missing = cfg.AutoCreateTopics, (&missingTopics{log: cfg.Log, now: loop.Monotonic}).add
	s.server.NoCoordinator = (&missingCoordinators{log: cfg.Log, now: loop.Monotonic}).add
	if cfg.Meter != nil {
		s.server.Meter = cfg.Meter
	}
	for range cap(s.openers) {
		s.openers <- new(record.Opener)
	}
	return s
}

// acceptPause is the pause after a connection could not be accepted. The usual reason is a lack of file
// descriptors.
const acceptPause = 100 * time.Millisecond

// Serve accepts connections for the first port until the listener l is closed.
func (s *Listener) Serve(l net.Listener) error { return s.ServePort(l, 0) }

// ServePort is like Serve for the port with this index in Config.Ports.
func (s *Listener) ServePort(l net.Listener, index int) error {
	p := s.ports[index]
	for {
		c, err := l.Accept()
		if errors.Is(err, net.ErrClosed) {
			return nil
		}
		if err != nil {
			if s.warnings.Allows() {
				s.cfg.Log.Warn("a Kafka client could not connect", "listener", p.shown(), "reason", err)
			}
			<-time.After(acceptPause)
			continue
		}
		if one := s.add(c, p); one != nil {
			go one.serve()
		} else {
			_ = c.Close() // the client notices the refusal at once
		}
	}
}

// add registers a connection. It returns nil if the connection must be closed.
func (s *Listener) add(socket net.Conn, p *port) *connection {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.closed || !s.hasRoom(p) {
		return nil
	}
	c := newConnection(s, p, socket)
	p.open++
	s.open[c] = struct{}{}
	s.serves.Add(1)
	return c
}

func (s *Listener) remove(c *connection) {
	s.mu.Lock()
	defer s.mu.Unlock()
	delete(s.open, c)
	c.port.open--
	s.serves.Done()
}

// Close ends all connections and waits for their goroutines. Answers that the node has already given
// are still sent, for at most closeTime. The other requests get no answer. The caller must first close
// the net.Listener.
func (s *Listener) Close() {
	s.mu.Lock()
	if !s.closed {
		close(s.closing)
	}
	s.closed = true
	for c := range s.open {
		c.stop()
	}
	s.mu.Unlock()
	s.serves.Wait()
}

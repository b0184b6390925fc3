package client

import (
	"errors"
	"slices"
	"time"

	"github.com/lockstep-log/lockstep/engine"
	"github.com/lockstep-log/lockstep/engine/env"
)

// ErrNotSent means that no byte of a request was sent, for example because the connection was
// refused. In this case, the error that a Conn passes to `done` must wrap ErrNotSent. The client
// then knows that a produce was not written. After any other error, the outcome of a produce is
// unknown.
var ErrNotSent = errors.New("the request was not sent")

// Conn sends requests to nodes. Each method sends one request to one node, and does not repeat it.
// It must call `done` on the event loop, at most once, and may do so before it returns. If the
// request or the answer is lost, it need not call `done`, because the client has its own timeout.
type Conn interface {
	Produce(node env.NodeID, r engine.ProduceRequest, done func(engine.ProduceResponse, error))
	Fetch(node env.NodeID, r engine.FetchRequest, done func(engine.FetchResponse, error))
	ListOffsets(node env.NodeID, r engine.ListOffsetsRequest, done func(engine.ListOffsetsResponse, error))
	DeleteRecords(node env.NodeID, r engine.DeleteRecordsRequest, done func(engine.DeleteRecordsResponse, error))
	Metadata(node env.NodeID, topics []string, done func(engine.MetadataResponse, error))
}

// Client runs operations against a cluster. Only the event loop may use it.
type Client struct {
	cfg     Config
	clock   env.Clock
	conn    Conn
	entropy env.Entropy

	leaders leaders
	silent  silentNodes
	turn    int     // index of the node that the next operation asks if it knows no leader
	live    []*call // operations in flight; call.place is the index of each
	scope   *scope  // the scope of the Cancellable call that is running, or nil
	stats   Stats
}

// scope lists the operations that were started during one call of Cancellable.
type scope struct{ begun []*call }

// Stats has counters that start at 0 when the client is created.
type Stats struct {
	Operations uint64 // operations that were started
	Attempts   uint64
	Timeouts   uint64 // attempts that were not answered in time
	Redirects  uint64 // attempts that were made at once, because an answer had named a new leader
	Refused    uint64 // operations that were refused because of MaxInFlight
}

// New returns a client. It panics if the configuration is invalid. If the configuration comes from
// a user, call Config.Validate first.
func New(clock env.Clock, conn Conn, entropy env.Entropy, cfg Config) *Client {
	if err := cfg.Validate(); err != nil {
		panic(err)
	}
	return &Client{
		cfg: cfg, clock: clock, conn: conn, entropy: entropy,
		leaders: newLeaders(cfg.MaxLeaders),
		turn:    int(entropy.Uint64() % uint64(len(cfg.Nodes))),
	}
}

// SetNodes replaces Config.Nodes. It is called when nodes have joined or left the cluster. An empty
// list changes nothing.
func (c *Client) SetNodes(nodes []env.NodeID) {
	if len(nodes) > 0 {
		c.cfg.Nodes = slices.Clone(nodes)
	}
}

// Stats returns the counters.
func (c *Client) Stats() Stats { return c.stats }

// InFlight returns the number of operations that have not ended.
func (c *Client) InFlight() int { return len(c.live) }

// Leader returns the node that presumably leads a partition, or 0 if none is known.
func (c *Client) Leader(topic string, partition int32) env.NodeID {
	return c.leaders.of(partitionKey{topic, partition})
}

// Close ends every operation in flight as if its deadline had passed (see Outcome.Err). The
// functions `done` of these operations are called later, from the event loop. The client can still
// be used after Close.
func (c *Client) Close() {
	for len(c.live) > 0 {
		c.live[len(c.live)-1].close()
	}
}

// Cancellable calls the function `begin`, which starts operations. The returned function `cancel`
// ends these operations as if their deadlines had passed (see Outcome.Err).
// `cancel` may be called at any time on the event loop. It does not affect operations that have
// already ended.
func (c *Client) Cancellable(begin func()) (cancel func()) {
	mine, outer := &scope{}, c.scope
	c.scope = mine
	begin()
	c.scope = outer
	return func() {
		for _, op := range mine.begun {
			if op.place >= 0 {
				op.close()
			}
		}
	}
}

// begin starts an operation. If too many operations are in flight, it ends the new one without an
// attempt.
func (c *Client) begin(op *call, timeout time.Duration) {
	if c.admit(op, timeout) {
		// The first attempt is made later, from the event loop. So the method that starts the
		// operation always returns before `done` is called, even if the Conn answers at once.
		c.clock.Post(op.attempt)
	}
}

// admit adds an operation to the list of operations in flight. If there are too many, it ends the
// operation and returns false.
func (c *Client) admit(op *call, timeout time.Duration) bool {
	c.stats.Operations++
	op.client = c
	if len(c.live) >= c.cfg.MaxInFlight {
		c.stats.Refused++
		op.place = -1
		op.finish(engine.ThrottlingQuotaExceeded)
		return false
	}
	op.place = len(c.live)
	c.live = append(c.live, op)
	if c.scope != nil {
		c.scope.begun = append(c.scope.begun, op)
	}
	op.deadline = c.clock.Monotonic() + timeout
	op.turn = c.turn
	c.turn = (c.turn + 1) % len(c.cfg.Nodes)
	return true
}

// end removes an operation from the list of operations in flight.
func (c *Client) end(op *call) {
	last := len(c.live) - 1
	moved := c.live[last]
	c.live[op.place], moved.place = moved, op.place
	c.live[last] = nil
	c.live = c.live[:last]
	op.place = -1
}

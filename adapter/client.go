package adapter

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/lockstep-log/lockstep/adapter/osenv"
	"github.com/lockstep-log/lockstep/adapter/rpc"
	"github.com/lockstep-log/lockstep/engine"
	"github.com/lockstep-log/lockstep/engine/client"
	"github.com/lockstep-log/lockstep/engine/env"
)

// Client is a client of a live cluster. It runs engine/client on its own event loop, and has
// blocking methods for programs that are not event-driven.
type Client struct {
	loop   *osenv.Loop
	conns  *rpc.Conns
	client *client.Client
	nodes  atomic.Pointer[[]engine.NodeInfo]

	once *once
	busy sync.Map // its keys are the producers that have records without a result
}

// attemptTimeout is how long one attempt to send a request may take. It is long because a disk may be
// slow. A node that is dead or paused is detected through its connection (see rpc.Conns).
const attemptTimeout = 30 * time.Second

// maxBackoff is the maximum pause before a request is sent again. It is short because it adds to the
// time that a client waits for the election of a leader.
const maxBackoff = 100 * time.Millisecond

// ClientConfig returns the default configuration for Connect. It contains no nodes, because Connect gets
// them from the cluster.
func ClientConfig() client.Config {
	cfg := client.DefaultConfig()
	cfg.AttemptTimeout, cfg.MaxBackoff = attemptTimeout, maxBackoff
	return cfg
}

// Connect returns a client for a cluster. It gets the list of nodes from the first of the servers
// (host:port) that answers. The client follows later changes of this list. If none of the listed
// nodes answers any more, the client asks the servers again. If Connect itself gets no answer from
// any server, it returns an error that matches ErrInput.
func Connect(ctx context.Context, servers []string, cfg client.Config) (*Client, error) {
	first, elapsed, err := firstStatus(ctx, servers)
	if err != nil {
		return nil, err
	}
	servers = slices.Clone(servers)
	cfg.Nodes = ids(first.Metadata.Nodes)
	if err := cfg.Validate(); err != nil {
		return nil, inputError{err}
	}
	c := &Client{loop: osenv.NewLoop(0), once: newOnce()}
	c.nodes.Store(&first.Metadata.Nodes)
	if c.conns, err = rpc.NewConnsContext(ctx, c.loop, first.Metadata.Nodes, c.nodesChanged); err != nil {
		return nil, err
	}
	c.conns.SetSearch(func(ctx context.Context) []engine.NodeInfo {
		return presentNodes(ctx, first.Metadata.Cluster, c.Nodes(), servers, statusLimit(elapsed))
	})
	c.client = client.New(c.loop, c.conns, osenv.Entropy{}, cfg)
	c.loop.Start()
	return c, nil
}

// Close ends the client and all its calls. First it sends the records that its producers have accepted, and waits up to
// 30 s for their results. Use Producer.Flush to wait longer, or to learn whether all were acknowledged.
func (c *Client) Close() {
	ctx, cancel := context.WithTimeout(context.Background(), attemptTimeout)
	defer cancel()
	for p := range c.busy.Range {
		p.(*Producer).finish(ctx)
	}
	c.loop.Stop()
	<-c.loop.Done()
	c.conns.Close()
}

// GiveUp ends all calls in flight as if their timeouts had expired. The result of each call says
// whether its records may have been written.
func (c *Client) GiveUp() { c.loop.Submit(c.client.Close) }

// Nodes returns the cluster's nodes according to the latest list that the client has received.
func (c *Client) Nodes() []engine.NodeInfo { return *c.nodes.Load() }

// nodesChanged is called with the new list of nodes when a node has joined or left the cluster, or has a
// new address.
func (c *Client) nodesChanged(nodes []engine.NodeInfo) {
	c.nodes.Store(&nodes)
	c.client.SetNodes(ids(nodes))
}

func ids(nodes []engine.NodeInfo) (out []env.NodeID) {
	for _, n := range nodes {
		out = append(out, n.ID)
	}
	return out
}

// run starts an operation on the event loop and waits for its result. If ctx ends first, run gives up
// the operation. It then returns the error of ctx, and a result that says whether records may have
// been written.
func run[R any](ctx context.Context, c *Client, begin func(done func(R))) (result R, err error) {
	results := make(chan R, 1)
	var cancel func()
	if !c.loop.Submit(func() {
		cancel = c.client.Cancellable(func() { begin(func(r R) { results <- r }) })
	}) {
		return result, ErrStopped
	}
	select {
	case result = <-results:
		return result, nil
	case <-c.loop.Done():
		return result, ErrStopped
	case <-ctx.Done():
	}
	c.loop.Submit(func() { cancel() })
	select {
	case result = <-results:
		return result, ctx.Err()
	case <-c.loop.Done():
		return result, ErrStopped
	}
}

// Produce appends one batch and waits for the result. The error is nil only if the batch was acknowledged.
// With ErrRequestFailed or the error of ctx, the result says whether the batch may have been written.
func (c *Client) Produce(ctx context.Context, topic string, partition int32, batch []byte, timeout time.Duration) (client.ProduceResult, error) {
	r, err := acknowledged(run(ctx, c, func(done func(client.ProduceResult)) {
		c.client.Produce(topic, partition, batch, timeout, done)
	}))
	return r, requestError(topic, partition, r.Outcome, err)
}

// acknowledged replaces err by nil if the batch was acknowledged. The request has then succeeded,
// even if its context has ended in the meantime.
func acknowledged(r client.ProduceResult, err error) (client.ProduceResult, error) {
	if r.Err == engine.None && r.Attempts > 0 {
		err = nil
	}
	return r, err
}

// DeleteRecords deletes the oldest records of a partition: those with offsets below `offset`.
func (c *Client) DeleteRecords(ctx context.Context, topic string, partition int32, offset int64, timeout time.Duration) (client.DeleteRecordsResult, error) {
	r, err := run(ctx, c, func(done func(client.DeleteRecordsResult)) {
		c.client.DeleteRecords(topic, partition, offset, timeout, done)
	})
	return r, requestError(topic, partition, r.Outcome, err)
}

// Partitions returns the numbers of a topic's partitions. If the topic does not exist, the
// error matches ErrInput.
func (c *Client) Partitions(ctx context.Context, topic string, timeout time.Duration) ([]int32, error) {
	m, err := c.Topic(ctx, topic, timeout)
	var numbers []int32
	for i := range m.Partitions {
		numbers = append(numbers, m.Partitions[i].Partition)
	}
	return numbers, err
}

// Topic returns the partitions of a topic as a single node knows them, so the result may be
// outdated. If a topic is deleted and created again, its partitions have new raft groups with
// higher ids, so the caller can tell them from the old partitions. If the topic does not exist, the
// error matches ErrInput.
func (c *Client) Topic(ctx context.Context, topic string, timeout time.Duration) (engine.MetadataResponse, error) {
	m, err := run(ctx, c, func(done func(client.MetadataResult)) {
		c.client.Metadata([]string{topic}, timeout, done)
	})
	if err != nil {
		return engine.MetadataResponse{}, err
	}
	if m.Err != engine.None {
		return engine.MetadataResponse{}, fmt.Errorf("no node could list the partitions of topic %s; \"adapter status\" shows which nodes are missing (%v)", topic, m.Err)
	}
	m.Partitions = slices.DeleteFunc(m.Partitions, func(p engine.PartitionStatus) bool {
		return p.Topic != topic || p.Err == engine.UnknownTopicOrPartition
	})
	if len(m.Partitions) == 0 {
		return engine.MetadataResponse{}, inputf("there is no topic %q; status lists the topics", topic)
	}
	return m.MetadataResponse, nil
}

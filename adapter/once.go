package adapter

import (
	"context"
	"errors"
	"sync/atomic"
	"time"

	"github.com/lockstep-log/lockstep/adapter/osenv"
	"github.com/lockstep-log/lockstep/engine"
	"github.com/lockstep-log/lockstep/engine/client"
)

// once holds the idempotent producers that ProduceOnce uses.
type once struct {
	id         atomic.Int64                      // producer id; 0 until the client has one
	requesting chan struct{}                     // holds a token while a call requests the producer id
	producers  map[onePartition]*client.Producer // must only be used on the event loop
}

type onePartition struct {
	topic  string
	number int32
}

func newOnce() *once {
	return &once{requesting: make(chan struct{}, 1), producers: map[onePartition]*client.Producer{}}
}

// ProducerID returns the producer id that ProduceOnce uses for its batches. It is 0 before the
// first batch.
func (c *Client) ProducerID() int64 { return c.once.id.Load() }

// ProduceOnce is like Produce, but the batch is appended only once, however often it is sent. After an
// unknown outcome, the batch is sent again, even if client.Config.RetryUnknown is not set. The caller
// must not use the slice `batch` afterwards. The timeout includes the time to obtain a producer id
// before the first batch.
func (c *Client) ProduceOnce(ctx context.Context, topic string, partition int32, batch []byte, timeout time.Duration) (client.ProduceResult, error) {
	started := time.Now()
	if err := c.identify(ctx, timeout); err != nil {
		none := client.ProduceResult{BaseOffset: -1}
		none.Err = engine.RequestTimedOut
		return none, err
	}
	left := max(timeout-time.Since(started), 0)
	r, err := acknowledged(run(ctx, c, func(done func(client.ProduceResult)) {
		key := onePartition{topic, partition}
		if c.once.producers[key] == nil {
			c.once.producers[key] = c.client.NewProducer(topic, partition, c.once.id.Load(), 0)
		}
		c.once.producers[key].Produce(batch, left, done)
	}))
	return r, requestError(topic, partition, r.Outcome, err)
}

// identify makes sure that the client has a producer id.
func (c *Client) identify(ctx context.Context, timeout time.Duration) error {
	if c.once.id.Load() != 0 {
		return nil
	}
	select {
	case c.once.requesting <- struct{}{}:
		defer func() { <-c.once.requesting }()
	case <-ctx.Done():
		return ctx.Err()
	}
	if c.once.id.Load() != 0 {
		return nil // another call has obtained the id
	}
	id, err := c.newProducerID(ctx, timeout)
	c.once.id.Store(id)
	return err
}

// producerIDTime is the maximum time for obtaining a producer id from the nodes.
const producerIDTime = 3 * time.Second

// newProducerID requests a producer id from the nodes in turn, for at most half of the operation's
// timeout. If no node assigns an id, it chooses a random one from above the range that controllers
// assign. A random id is needed in a static cluster, and while a managed cluster has no controller,
// because only a controller can assign ids.
func (c *Client) newProducerID(ctx context.Context, timeout time.Duration) (int64, error) {
	limited, cancel := context.WithTimeout(ctx, min(producerIDTime, timeout/2))
	defer cancel()
	for i := 0; limited.Err() == nil; i++ {
		all := c.Nodes()
		node := all[i%len(all)].ID
		id, err := osenv.Ask(limited, c.loop, func(done func(int64)) {
			c.conns.NewProducerID(node, producerIDTime, func(id int64, code engine.Code, err error) {
				if err != nil || code != engine.None {
					id = 0
				}
				done(id)
			})
		})
		if errors.Is(err, ErrStopped) {
			return 0, err
		}
		if err == nil && id > 0 {
			return id, nil
		}
		pause(limited)
	}
	return 1<<61 | int64(osenv.Entropy{}.Uint64()>>3), ctx.Err()
}

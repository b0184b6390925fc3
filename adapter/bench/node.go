package bench

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/lockstep-log/lockstep/adapter"
	"github.com/lockstep-log/lockstep/engine"
	"github.com/lockstep-log/lockstep/internal/live"
)

// Topics of the measured node.
const (
	raftTopic  = "replicated"
	aloneTopic = "unreplicated"
)

// keptBytes is the retention of a topic. With it, the amount of data on the disk stays
// constant, as on a disk that has been in use for a long time.
const keptBytes = 256 << 20

// patience is the maximum time to wait for an answer.
const patience = time.Minute

// errRefused means that the node refused a batch because it accepts no more records at the moment.
var errRefused = errors.New("refused")

func refusal(code engine.Code) error {
	if code == engine.KafkaStorageError || code == engine.ThrottlingQuotaExceeded {
		return fmt.Errorf("produce: %w: %v", errRefused, code)
	}
	return fmt.Errorf("produce: %v", code)
}

// newNode returns a node with both topics, which is not formatted yet.
func newNode(dir string, partitions int, tuning adapter.TuningConfig) (*live.Node, error) {
	c, err := live.New(dir, "", 1)
	if err != nil {
		return nil, err
	}
	kept := keptBytes / int64(partitions)
	c.Static(
		adapter.TopicConfig{Name: raftTopic, Partitions: partitions, Replicas: 1, MinISR: 1, RetentionBytes: kept},
		adapter.TopicConfig{Name: aloneTopic, Partitions: partitions, Replicas: 1, MinISR: 1, Unreplicated: true, RetentionBytes: kept},
	)
	c[0].Config.Tuning = tuning
	return c[0], nil
}

// inProcess produces on the node's own event loop.
type inProcess struct {
	node  *adapter.Node
	topic string
	batch []byte
}

// run is the state of one call of the method `produce`. Except for the field `result`, it must only
// be used on the event loop.
type run struct {
	*inProcess
	engine       *engine.Node
	unsent, left int
	result       chan error
}

// produce implements contender.
func (p *inProcess) produce(n, inFlight int) error {
	r := &run{inProcess: p, unsent: n, left: n, result: make(chan error, 1)}
	p.node.Do(func(e *engine.Node) {
		r.engine = e
		for range min(n, inFlight) {
			r.next()
		}
	})
	select {
	case err := <-r.result:
		return err
	case err := <-p.node.Failed():
		return err
	}
}

// next sends one more batch, unless none is left to send.
func (r *run) next() {
	if r.unsent == 0 {
		return
	}
	r.unsent--
	r.engine.Produce(engine.ProduceRequest{Topic: r.topic, Batch: r.batch, LeaderEpoch: -1, Timeout: patience}, r.answered)
}

func (r *run) answered(response engine.ProduceResponse) {
	if response.Err != engine.None {
		r.unsent, r.left = 0, 0
		select {
		case r.result <- refusal(response.Err):
		default: // a batch failed earlier, and the run has already reported the error
		}
		return
	}
	if r.left--; r.left == 0 {
		r.result <- nil
		return
	}
	r.next()
}

// remote produces through a client over gRPC.
type remote struct {
	client *adapter.Client
	topic  string
	batch  []byte
}

func connect(ctx context.Context, n *live.Node) (*adapter.Client, error) {
	return adapter.Connect(ctx, []string{n.Config.Listen}, adapter.ClientConfig())
}

// produce implements contender.
func (r *remote) produce(n, inFlight int) error {
	tickets, results := make(chan struct{}, n), make(chan error, inFlight)
	for range n {
		tickets <- struct{}{}
	}
	close(tickets)
	for range inFlight {
		go func() {
			var err error
			for range tickets {
				if err == nil {
					err = r.one()
				}
			}
			results <- err
		}()
	}
	var errs []error
	for range inFlight {
		errs = append(errs, <-results)
	}
	return errors.Join(errs...)
}

func (r *remote) one() error {
	_, err := r.client.Produce(context.Background(), r.topic, 0, r.batch, patience)
	return err
}

// awaitLeader produces until a record is acknowledged, which means that the node leads its
// replicated partition.
func awaitLeader(ctx context.Context, node *adapter.Node, batch []byte) error {
	p := &inProcess{node: node, topic: raftTopic, batch: batch}
	for {
		err := p.produce(1, 1)
		if err == nil {
			return nil
		}
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-time.After(time.Millisecond):
		}
	}
}

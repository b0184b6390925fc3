package embedded

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"sync"
	"time"

	"github.com/lockstep-log/lockstep/adapter"
	"github.com/lockstep-log/lockstep/engine"
	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/internal/replicated"
)

// live runs a node of package adapter, and implements replicated.Host. The node starts again after some
// failures, such as a full disk.
type live struct {
	partitions int
	ctx        context.Context // ends when the node has to stop
	cancel     context.CancelFunc
	ended      chan struct{}
	err        error // why the node has ended; may be read once the channel `ended` is closed
	health     health
	peers      *peerFile

	mu      sync.Mutex
	current *adapter.Node
	changed chan struct{} // closed when there is another node
}

func newLive(partitions int) *live {
	l := &live{partitions: partitions, ended: make(chan struct{}), changed: make(chan struct{})}
	l.health.failed = make(chan struct{})
	l.ctx, l.cancel = context.WithCancel(context.Background())
	return l
}

// run runs the node until it ends.
func (l *live) run(c adapter.Config, log *slog.Logger) {
	defer func() {
		// After a panic, the channel stays open, or Stop would report success. The call is deferred all the
		// same, because a test's logger may end this goroutine with t.Fatal.
		if p := recover(); p != nil {
			panic(p)
		}
		close(l.ended)
	}()
	started := false
	l.err = adapter.RunFormatted(l.ctx, c, log, func(n *adapter.Node) {
		started = true
		l.mu.Lock()
		defer l.mu.Unlock()
		l.current = n
		close(l.changed)
		l.changed = make(chan struct{})
	})
	if started { // otherwise the directory may be that of another process
		l.peers.save(true)
	}
	if l.err != nil && started {
		log.Error("the node has ended", "node", c.Node, "reason", l.err)
	}
}

// node returns the running node, and waits for it if necessary.
func (l *live) node(ctx context.Context) (*adapter.Node, error) {
	for {
		l.mu.Lock()
		n := l.current
		changed := l.changed
		l.mu.Unlock()
		if n != nil {
			return n, nil
		}
		select {
		case <-changed:
		case <-l.ended:
			return nil, l.stopped()
		case <-ctx.Done():
			return nil, context.Cause(ctx)
		}
	}
}

// stopped returns the error for requests to a node that has ended. It has the reason, if the node
// has ended itself.
func (l *live) stopped() error {
	if l.err != nil {
		return fmt.Errorf("%w: %w", ErrStopped, l.err)
	}
	return ErrStopped
}

// Ask implements replicated.Host.
func (l *live) Ask(ctx context.Context, r replicated.Request) (replicated.Answer, error) {
	n, err := l.node(ctx)
	if err != nil {
		return replicated.Answer{}, err
	}
	var c call
	a, err := adapter.Ask(ctx, n, func(e *engine.Node, done func(replicated.Answer)) {
		if c.begun.CompareAndSwap(false, true) {
			r.Serve(e, func(a replicated.Answer) {
				c.answered(a.Release)
				done(a)
			})
		}
	})
	if err == nil {
		return a, nil
	}
	a.Unknown = !c.begun.CompareAndSwap(false, true)
	c.giveUp()
	if !errors.Is(err, adapter.ErrStopped) {
		return a, err
	}
	l.mu.Lock()
	if l.current == n {
		l.current = nil // the next request waits until the node runs again
	}
	l.mu.Unlock()
	if l.ctx.Err() != nil {
		err = ErrStopped
	}
	return a, err
}

// Groups implements replicated.Host. In a new cluster, it creates the partitions.
func (l *live) Groups(ctx context.Context) (groups []env.GroupID, err error) {
	for {
		n, err := l.node(ctx)
		if err != nil {
			return nil, err
		}
		all, err := adapter.Ask(ctx, n, func(e *engine.Node, done func([]engine.PartitionStatus)) {
			e.AskMetadata([]string{replicated.Topic}, time.Second, func(m engine.MetadataResponse) { done(m.Partitions) })
		})
		missing := false
		for _, p := range all {
			missing = missing || p.Err == engine.UnknownTopicOrPartition
			groups = append(groups, p.Group)
		}
		switch {
		case err == nil && !missing && !slices.Contains(groups, 0):
			if len(groups) != l.partitions {
				return nil, fmt.Errorf("lockstep: Config.Partitions is %d, and the cluster was created with %d; this number cannot be changed", l.partitions, len(groups))
			}
			return groups, nil
		case err == nil && missing:
			// An error may pass, for example while no majority of the nodes runs.
			_ = n.PrepareTopic(ctx, replicated.Topic, l.partitions)
		}
		groups = nil
		select {
		case <-time.After(retryPause):
		case <-l.ended:
			return nil, l.stopped()
		case <-ctx.Done():
			return nil, endedWhile(ctx, explain(engine.LeaderNotAvailable))
		}
	}
}

// eachSecond calls f once a second with the running node.
func (l *live) eachSecond(f func(*adapter.Node)) {
	every := time.NewTicker(time.Second)
	defer every.Stop()
	for {
		select {
		case <-every.C:
		case <-l.ended:
			return
		}
		if n, err := l.node(l.ctx); err == nil {
			f(n)
		}
	}
}

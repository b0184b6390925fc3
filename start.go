package lockstep

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"runtime"
	"slices"
	"sync"
	"time"

	"github.com/lockstep-log/lockstep/adapter"
	"github.com/lockstep-log/lockstep/engine"
	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/internal/replicated"
)

// Start starts a node, and returns once its port is open and it has read its saved states. If the program cannot
// read one of them, the error matches ErrCannotServe, and the data is unchanged. If there is nothing in the directory
// Config.Dir, the node joins the cluster: as a new node, or in place of an earlier one that has lost its disk.
// Requests wait until a majority of the nodes runs.
//
// The function newState returns the first state. It must return an equal one on every node, and in every later
// version of the program: a node that joins may begin with it, and apply all commands since then. The method
// Upgrade can change the states that exist (see [State]).
//
// The context only limits the start. Call Stop to end the node.
func Start[S State[C, R], C, R any](ctx context.Context, cfg Config, newState func() S) (*Node[S, C, R], error) {
	kind, err := replicated.NewKind(newState, cfg.Version)
	if err != nil {
		return nil, fmt.Errorf("lockstep: %w", err)
	}
	kind.StopOnDifference, kind.Warn = cfg.StopOnDifference, warnOfFields(cfg.logger(), kind.Warnings())
	kind.Live = goroutines(cfg.logger())
	c, err := cfg.adapter()
	if err != nil {
		return nil, fmt.Errorf("lockstep: %w", err)
	}
	c.NewMachine = kind.NewMachine
	if err := c.Validate(); err != nil {
		return nil, fmt.Errorf("lockstep: %w", err)
	}
	l := newLive(max(cfg.Partitions, 1))
	n := Attach(kind, l)
	n.live = l
	n.proposals, n.reads, c.Metrics = meters()
	ids := newIDMeter(cfg.logger())
	kind.Live.Reused, c.Metrics = ids.reuse, append(c.Metrics, ids.collectors()...)
	c.CannotServe = l.health.obstacle(kind.Live)
	c.Program = kind.Schema()
	l.peers = openPeerFile(&cfg, c.Program)
	kind.Peers = l.peers.Peers
	go l.run(c, cfg.logger())
	go l.eachSecond(func(n *adapter.Node) {
		findHanging(n, cfg.logger())
		l.health.check(n)
		l.peers.review(n)
	})
	if err := l.awaitStates(ctx); err != nil {
		l.cancel()
		<-l.ended // the caller may start a node on the same directory and port again
		switch {
		case l.err == nil:
			return nil, err
		case errors.Is(err, ErrStopped):
			return nil, fmt.Errorf("lockstep: %w", l.err)
		}
		return nil, fmt.Errorf("lockstep: %w: %w", err, l.err)
	}
	l.peers.started.Store(true)
	go n.tend(ids)
	return n, nil
}

// tend lets new rules begin in each state, and updates the metrics of its ids, until the node ends.
func (n *Node[S, C, R]) tend(meter *idMeter) {
	l := n.live
	groups, err := l.Groups(l.ctx)
	if err != nil {
		if l.ctx.Err() == nil && !errors.Is(err, ErrStopped) {
			l.health.misfit.Store(&err)
		}
		return
	}
	l.eachSecond(func(running *adapter.Node) {
		running.Do(func(e *engine.Node) {
			for partition, g := range groups {
				n.kind.Upgrade(e, g)
				ids, reach, hasCopy := n.kind.Remembered(e, g)
				meter.show(partition, ids, reach, hasCopy)
			}
		})
	})
}

// Stop ends the node cleanly. If ctx ends first, Stop returns, and the node ends in the background. Nothing
// is lost in either case. A node that is not stopped recovers as after a crash. In the simulator, Stop does
// nothing.
func (n *Node[S, C, R]) Stop(ctx context.Context) error {
	if n.live == nil {
		return nil
	}
	n.live.cancel()
	select {
	case <-n.live.ended:
		return n.live.err
	case <-ctx.Done():
		return context.Cause(ctx)
	}
}

// Wait waits until the node has ended or cannot serve. It returns nil after Stop, or the reason why the node has
// ended itself, such as a broken disk.
//
// If the error matches ErrCannotServe, the node runs until Stop is called: it serves its other states, and gives
// the reason to /readyz and to "adapter status".
//
// In the simulator, a program ends together with its node, and Wait ends the goroutine.
func (n *Node[S, C, R]) Wait() error {
	if n.live == nil {
		runtime.Goexit()
	}
	select {
	case <-n.live.ended:
	case <-n.live.health.failed:
	}
	select {
	case <-n.live.ended:
		return n.live.err
	default:
		return n.live.health.err
	}
}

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

func (l *live) run(c adapter.Config, log *slog.Logger) {
	defer close(l.ended)
	started := false
	defer func() {
		if started { // otherwise the directory may be that of another process
			l.peers.save(true)
		}
		if l.err != nil && started {
			log.Error("the node has ended", "node", c.Node, "reason", l.err)
		}
	}()
	l.err = adapter.RunFormatted(l.ctx, c, log, func(n *adapter.Node) {
		started = true
		l.mu.Lock()
		defer l.mu.Unlock()
		l.current = n
		close(l.changed)
		l.changed = make(chan struct{})
	})
}

// node returns the running node, and waits for it if necessary.
func (l *live) node(ctx context.Context) (*adapter.Node, error) {
	for {
		l.mu.Lock()
		n, changed := l.current, l.changed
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
			e.AskMetadata([]string{topic}, time.Second, func(m engine.MetadataResponse) { done(m.Partitions) })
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
			_ = n.PrepareTopic(ctx, topic, l.partitions)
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

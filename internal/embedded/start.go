package embedded

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"runtime"

	"github.com/lockstep-log/lockstep/adapter"
	"github.com/lockstep-log/lockstep/engine"
	"github.com/lockstep-log/lockstep/internal/replicated"
)

// Config is the configuration of a live node.
type Config struct {
	Adapter    adapter.Config
	Dir        string // contains the data directory, and the file about other nodes' commands
	Partitions int    // at least 1
	Log        *slog.Logger
}

// Start starts a live node, and returns once it has read its saved states. No other node may use the same kind.
func Start[S replicated.State[C, R], C, R any](ctx context.Context, cfg Config, kind *replicated.Kind[S, C, R]) (*Node[S, C, R], error) {
	kind.Warn = warnOfFields(cfg.Log, kind.Warnings())
	kind.Live = goroutines(cfg.Log)
	kind.BindDigests(programSum)
	c := cfg.Adapter
	c.NewMachine = kind.NewMachine
	if err := c.Validate(); err != nil {
		return nil, fmt.Errorf("lockstep: %w", err)
	}
	l := newLive(cfg.Partitions)
	n := Attach(kind, l)
	n.live = l
	n.proposals, n.reads, c.Metrics = meters()
	ids := newIDMeter(cfg.Log)
	kind.Live.Reused = ids.reuse
	c.Metrics = append(c.Metrics, ids.collectors()...)
	c.CannotServe = l.health.obstacle(kind.Live)
	c.Program = kind.Schema()
	l.peers = openPeerFile(&cfg, c.Program)
	kind.Peers = l.peers.Peers
	go l.run(c, cfg.Log)
	go l.eachSecond(func(n *adapter.Node) {
		findHanging(n, cfg.Log)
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

// tend lets new rules begin and ids age in each state, and updates the metrics of its ids, until the node ends.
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
				n.kind.Tend(e, g)
				ids, reach, hasCopy := n.kind.Remembered(e, g)
				meter.show(partition, ids, reach, hasCopy)
			}
		})
	})
}

// Stop ends a live node, and waits for that until ctx ends.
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

// Wait waits until a live node has ended or cannot serve. On a simulated node, it ends the goroutine.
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

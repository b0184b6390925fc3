package embedded

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"sync/atomic"

	"github.com/lockstep-log/lockstep/adapter"
	"github.com/lockstep-log/lockstep/engine"
	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/memstate"
	"github.com/lockstep-log/lockstep/internal/replicated"
)

// health says whether a live node can serve its states.
type health struct {
	// The engine knows the other reasons.
	misfit atomic.Pointer[error] // Config does not fit the cluster
	unread sync.Map              // by raft group, why the last state that was fetched could not be read

	once   sync.Once
	failed chan struct{} // closed when the node cannot serve for the first time
	err    error         // why; may be read once the channel is closed
}

// obstacle returns a function for adapter.Config.CannotServe.
func (h *health) obstacle(states *replicated.Live) func(*engine.Node) error {
	return func(e *engine.Node) error {
		if err := h.misfit.Load(); err != nil {
			return *err
		}
		for g, err := range h.unread.Range {
			if e.Replica(g.(env.GroupID)) == nil {
				return fmt.Errorf("it has no copy of a state, and cannot read that of the leader: %w", err.(error))
			}
		}
		return states.CannotCatchUp(e)
	}
}

// check lets Wait return if the node cannot serve.
func (h *health) check(n *adapter.Node) {
	if err := n.CannotServe(); err != nil {
		h.once.Do(func() {
			h.err = fmt.Errorf("%w: %w", ErrCannotServe, err)
			close(h.failed)
		})
	}
}

// fetched notes whether a state that another node has sent could be read.
func (h *health) fetched(g env.GroupID, err error) {
	if err == nil {
		h.unread.Delete(g)
		return
	}
	h.unread.Store(g, err)
}

// awaitStates waits until the node has read its directory, and returns an error if it cannot load a saved state. A
// panic in Apply is no such error: a restart would then end the other states of the node, too.
func (l *live) awaitStates(ctx context.Context) error {
	n, err := l.node(ctx)
	if err != nil {
		return err
	}
	if n.AwaitRecovery(ctx); ctx.Err() != nil {
		return nil // the node runs, and Wait reports what it finds later
	}
	if err := n.CannotServe(); errors.Is(err, memstate.ErrLoad) {
		return fmt.Errorf("%w: %w", ErrCannotServe, err)
	}
	return nil
}

package embedded

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/lockstep-log/lockstep/engine"
	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/internal/replicated"
)

const (
	// leadPause is the time between two checks whether this node leads.
	leadPause = 50 * time.Millisecond
	// leadSilence is how long such a check may take. A node that does not answer may have lost the leadership.
	leadSilence = time.Second
)

var errNotLeading = errors.New("lockstep: this node does not lead any more")

// WhileLeading calls f whenever this node begins to lead the state of the key.
func (n *Node[S, C, R]) WhileLeading(ctx context.Context, key string, f func(ctx context.Context, term uint64) error) error {
	for done := uint64(0); ; { // the term in which f has returned by itself
		term, err := n.leads(ctx, key, done)
		if err != nil {
			return err
		}
		if term != 0 && term != done {
			ended, err := n.lead(ctx, key, term, f)
			if err != nil {
				return err
			}
			if done = term; ended {
				done = 0
			}
		}
		if err := pause(ctx, leadPause); err != nil {
			return err
		}
	}
}

// lead calls f, and ends its context when this node does not lead in the given term any more. The result
// `ended` is true if this has happened.
func (n *Node[S, C, R]) lead(ctx context.Context, key string, term uint64, f func(ctx context.Context, term uint64) error) (ended bool, err error) {
	leading, end := context.WithCancelCause(ctx)
	watched := make(chan struct{})
	defer func() {
		end(nil)
		<-watched
	}()
	go func() {
		defer close(watched)
		for pause(leading, leadPause) == nil {
			limited, cancel := context.WithTimeout(leading, leadSilence)
			now, err := n.leads(limited, key, term)
			cancel()
			if now != term || err != nil {
				end(errNotLeading)
			}
		}
	}()
	if err := f(leading, term); leading.Err() == nil {
		return false, err
	}
	return true, nil
}

// leads returns the term in which this node leads the state, or 0 if it does not lead. Unless the term is the
// known one, the node has then applied every command that was acknowledged before.
func (n *Node[S, C, R]) leads(ctx context.Context, key string, known uint64) (term uint64, err error) {
	a, err := n.ask(ctx, key, request{
		serve: func(e *engine.Node, g env.GroupID, timeout time.Duration, done func(replicated.Answer)) {
			replicated.Leads(e, g, known, timeout, done)
		},
		again:  func(replicated.Answer) bool { return true },
		text:   func() string { return "does this node lead?" },
		result: func(a replicated.Answer) (string, bool) { return fmt.Sprintf("term %d", a.Term), false },
	})
	return a.Term, err
}

func pause(ctx context.Context, d time.Duration) error {
	select {
	case <-time.After(d):
		return nil
	case <-ctx.Done():
		return context.Cause(ctx)
	}
}

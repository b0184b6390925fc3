package embedded

import (
	"context"
	"errors"
	"strconv"
	"time"

	"github.com/lockstep-log/lockstep/engine"
	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/internal/replicated"
)

// staleFor is how long ReadStale uses a fetched copy before it asks for a newer one, and how long it waits for that.
const staleFor = time.Second

// ReadStale calls f with this node's copy of the state as it is.
func (n *Node[S, C, R]) ReadStale(ctx context.Context, key string, f func(S) error) error {
	began := n.reads.begin()
	v, err := n.staleView(ctx, key)
	if n.reads.end(began, err); err != nil {
		return err
	}
	return v.use(f)
}

func (n *Node[S, C, R]) staleView(ctx context.Context, key string) (view[S], error) {
	a, err := n.ask(ctx, key, reading("a stale read", n.kind.ReadStale))
	if err != nil {
		return view[S]{}, err
	}
	if a.State != nil {
		return n.viewOf(ctx, key, a)
	}
	last, age := n.copies.last(a.Group)
	if last.index == 0 {
		return n.view(ctx, key, reading("a read", n.kind.Read))
	}
	if age < staleFor {
		return last, nil
	}
	limited, cancel := context.WithTimeout(ctx, staleFor)
	defer cancel()
	v, err := n.view(limited, key, reading("a read", n.kind.Read))
	if err != nil && (limited.Err() == nil || ctx.Err() != nil) {
		return v, err
	}
	if n.copies.renew(a.Group); err != nil {
		return last, nil
	}
	return v, nil
}

// ReadStopped calls f with this node's copy of a state that has stopped, because its copies differ.
func (n *Node[S, C, R]) ReadStopped(ctx context.Context, key string, f func(S) error) error {
	a, err := n.ask(ctx, key, reading("a read of a stopped copy", n.kind.ReadStopped))
	if err != nil {
		return err
	}
	s, stopped := a.State.(S)
	if !stopped {
		return errors.New(`lockstep: this node has no stopped copy of the state; "adapter status" lists the copies`)
	}
	return view[S]{state: s, release: a.Release}.use(f)
}

// WaitUntil calls the condition after each change of the state, until it holds.
func (n *Node[S, C, R]) WaitUntil(ctx context.Context, key string, condition func(S) bool) error {
	v, err := n.view(ctx, key, reading("a read", n.kind.Read))
	for holds := false; err == nil; v, err = n.viewAfter(ctx, key, v.index) {
		if _ = v.use(func(s S) error { holds = condition(s); return nil }); holds {
			break
		}
	}
	return err
}

// viewAfter waits until the state has entries after the given index.
func (n *Node[S, C, R]) viewAfter(ctx context.Context, key string, index uint64) (view[S], error) {
	r := reading("a wait for a change", func(e *engine.Node, g env.GroupID, _ time.Duration, done func(replicated.Answer)) {
		n.kind.ReadAfter(e, g, index, done)
	})
	for {
		a, err := n.ask(ctx, key, r)
		if err != nil {
			return view[S]{}, err
		}
		if a.Index > index {
			return n.viewOf(ctx, key, a)
		}
	}
}

// PartitionKeys returns one key for each state, in the order of their numbers.
func (n *Node[S, C, R]) PartitionKeys(ctx context.Context) ([]string, error) {
	if _, err := n.group(ctx, ""); err != nil {
		return nil, err
	}
	keys := make([]string, len(*n.groups.Load()))
	missing := len(keys)
	for i := 0; missing > 0; i++ {
		key := strconv.Itoa(i)
		if p := partitionOf(key, len(keys)); keys[p] == "" {
			keys[p] = key
			missing--
		}
	}
	return keys, nil
}

// reading returns a request that changes nothing.
func reading(text string, serve func(*engine.Node, env.GroupID, time.Duration, func(replicated.Answer))) request {
	return request{
		serve:  serve,
		again:  func(replicated.Answer) bool { return true },
		text:   func() string { return text },
		result: func(replicated.Answer) (string, bool) { return "the state was read", false },
	}
}

// view is a state for one reader, who must call use.
type view[S any] struct {
	state   S
	index   uint64 // the state has all entries of the log up to this one
	release func() // lets the commands of the state go on; nil for a fetched copy
}

func (v view[S]) use(f func(S) error) error {
	if v.release != nil {
		defer v.release()
	}
	return f(v.state)
}

func (n *Node[S, C, R]) view(ctx context.Context, key string, r request) (view[S], error) {
	a, err := n.ask(ctx, key, r)
	if err != nil {
		return view[S]{}, err
	}
	return n.viewOf(ctx, key, a)
}

// viewOf returns the state of an answer, or a fetched copy if the answer has none.
func (n *Node[S, C, R]) viewOf(ctx context.Context, key string, a replicated.Answer) (view[S], error) {
	if s, local := a.State.(S); local {
		n.copies.drop(a.Group)
		return view[S]{s, a.Index, a.Release}, nil
	}
	s, index, err := n.copies.get(ctx, a.Group, a.Index, func() (S, uint64, error) { return n.fetch(ctx, key) })
	return view[S]{state: s, index: index}, err
}

package embedded

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"hash/fnv"
	"sync/atomic"
	"time"

	"github.com/lockstep-log/lockstep/engine"
	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/internal/replicated"
)

// Node is a node of a cluster that replicates the state S.
type Node[S replicated.State[C, R], C, R any] struct {
	kind   *replicated.Kind[S, C, R]
	host   replicated.Host
	groups atomic.Pointer[[]env.GroupID]
	copies copies[S]
	doubts doubts
	live   *live // nil if the node is simulated

	proposals, reads *meter
}

// Attach returns a Node that sends its requests to the given host, which it neither starts nor stops.
func Attach[S replicated.State[C, R], C, R any](kind *replicated.Kind[S, C, R], host replicated.Host) *Node[S, C, R] {
	return &Node[S, C, R]{kind: kind, host: host}
}

// Propose replicates a command. It repeats only attempts that certainly had no effect.
func (n *Node[S, C, R]) Propose(ctx context.Context, key string, command C) (result R, err error) {
	began := n.proposals.begin()
	defer func() { n.proposals.end(began, err) }()
	call, err := n.encode("", command)
	if err != nil {
		return result, err
	}
	return n.propose(ctx, key, command, call)
}

// ProposeOnce replicates a command with an id, and repeats it until its outcome is known.
func (n *Node[S, C, R]) ProposeOnce(ctx context.Context, key, id string, command C) (result R, err error) {
	if id == "" {
		return result, errors.New("lockstep: the id of a command is empty")
	}
	began := n.proposals.begin()
	defer func() { n.proposals.end(began, err) }()
	call, err := n.encode(id, command)
	if err != nil {
		return result, err
	}
	group, err := n.group(ctx, key)
	if err != nil {
		return result, err
	}
	doubted := doubtID{group, replicated.KeyOf(id)}
	call.Tries = n.doubts.begin(doubted)
	result, err = n.propose(ctx, key, command, call)
	n.doubts.end(doubted, outcomeOf(err))
	return result, err
}

// encode returns a call without its attempts. The id is empty if the command has none.
func (n *Node[S, C, R]) encode(id string, command C) (call replicated.Call, err error) {
	if call.Entry, err = n.kind.Command(id, command); err != nil {
		return call, fmt.Errorf("lockstep: the command cannot be encoded: %w", err)
	}
	if id == "" {
		return call, n.kind.CheckOwn(call.Entry)
	}
	call.Content, err = n.kind.Content(call.Entry, command)
	return call, err
}

// propose replicates a command. If it has no id, call.Tries is nil, and an attempt that may have been applied is the
// last one.
func (n *Node[S, C, R]) propose(ctx context.Context, key string, cmd C, call replicated.Call) (result R, err error) {
	var unreadable refusals
	doubt := false
	a, err := n.ask(ctx, key, request{
		serve: func(e *engine.Node, g env.GroupID, timeout time.Duration, done func(replicated.Answer)) {
			if a, refused := n.kind.Unreadable(e, call.Entry); refused {
				done(a)
			} else if call.Tries != nil {
				n.kind.ProposeOnce(e, g, call, timeout, done)
			} else {
				n.kind.Propose(e, g, call.Entry, timeout, done)
			}
		},
		again: func(a replicated.Answer) bool {
			doubt = doubt || a.Unknown
			return !unreadable.final(a) && (!a.Unknown || call.Tries != nil)
		},
		text:   func() string { return fmt.Sprintf("%+v", cmd) },
		result: func(a replicated.Answer) (string, bool) { return n.kind.ResultText(a.Result) },
	})
	if (a.Code == engine.InvalidRecord && a.Err != nil) || (err != nil && !a.Unknown && unreadable.last != nil) {
		err = errors.Join(cmp.Or(a.Err, unreadable.last), err)
	}
	switch {
	case err != nil && (doubt || a.Unknown):
		return result, fmt.Errorf("%w: %w", ErrOutcomeUnknown, err)
	case err != nil:
		return result, err
	case a.Unknown:
		return result, ErrOutcomeUnknown
	}
	result, err = n.kind.Result(a.Result)
	switch _, refused := errors.AsType[*replicated.Refusal](err); {
	case err == nil, refused, errors.Is(err, replicated.ErrIDReused):
		return result, err
	case errors.Is(err, replicated.ErrForgotten):
		return result, fmt.Errorf("%w: %w", ErrOutcomeUnknown, err)
	}
	return result, fmt.Errorf("%w: its result cannot be read: %w", ErrOutcomeUnknown, err)
}

// Read calls f with a state that has every acknowledged command.
func (n *Node[S, C, R]) Read(ctx context.Context, key string, f func(S) error) error {
	began := n.reads.begin()
	v, err := n.view(ctx, key, reading("a read", n.kind.Read))
	if n.reads.end(began, err); err != nil {
		return err
	}
	return v.use(f)
}

// attemptTime limits one attempt to carry out a request, and retryPause is the pause after an attempt that
// certainly had no effect. An id for which there is no room waits for seconds, and pauses for roomPause.
const (
	attemptTime = 10 * time.Second
	retryPause  = 10 * time.Millisecond
	roomPause   = 250 * time.Millisecond
)

// request is a request for a state. Its function serve runs on the event loop of a node, and again decides
// whether the request is repeated after a failure. The others describe it and its result.
type request struct {
	serve  func(e *engine.Node, g env.GroupID, timeout time.Duration, done func(replicated.Answer))
	again  func(replicated.Answer) bool
	text   func() string
	result func(replicated.Answer) (text string, changed bool)
}

// ask sends a request to the node. If it returns an error, Answer.Unknown says whether the request may have
// had an effect.
func (n *Node[S, C, R]) ask(ctx context.Context, key string, r request) (a replicated.Answer, err error) {
	group, err := n.group(ctx, key)
	if err != nil {
		return a, err
	}
	for why := ""; ; {
		if ctx.Err() != nil {
			return replicated.Answer{}, endedWhile(ctx, why)
		}
		timeout := attemptTime
		if end, limited := ctx.Deadline(); limited {
			timeout = min(timeout, time.Until(end))
		}
		a, err = n.host.Ask(ctx, replicated.Request{
			Serve: func(e *engine.Node, done func(replicated.Answer)) { r.serve(e, group, timeout, done) },
			Text:  r.text, Result: r.result,
		})
		if a.Code != engine.None {
			why = explainAnswer(a)
		}
		switch {
		case err == nil && a.Code == engine.None:
			return a, nil
		case a.Code == engine.MessageTooLarge:
			return a, ErrTooLarge
		case errors.Is(err, ErrStopped):
			return a, err
		case ctx.Err() != nil:
			return a, endedWhile(ctx, why)
		case a.Differs:
			return a, copiesDiffer(partitionOf(key, len(*n.groups.Load())))
		case !r.again(a):
			return a, err
		case a.NoRoom:
			_ = pause(ctx, roomPause)
		}
		_ = pause(ctx, retryPause)
	}
}

// group returns the raft group of the state that a key selects.
func (n *Node[S, C, R]) group(ctx context.Context, key string) (env.GroupID, error) {
	groups := n.groups.Load()
	if groups == nil {
		all, err := n.host.Groups(ctx)
		if err != nil {
			return 0, err
		}
		groups = &all
		n.groups.Store(groups)
	}
	return (*groups)[partitionOf(key, len(*groups))], nil
}

// partitionOf returns the number of the state that a key selects.
func partitionOf(key string, partitions int) uint32 {
	if partitions == 1 {
		return 0
	}
	h := fnv.New32a()
	_, _ = h.Write([]byte(key)) // writing to a hash never fails
	return h.Sum32() % uint32(partitions)
}

package lockstep

import (
	"context"
	"fmt"

	"github.com/lockstep-log/lockstep/internal/embedded"
	"github.com/lockstep-log/lockstep/internal/replicated"
)

// Node is a node of a cluster that replicates the state S.
type Node[S State[C, R], C, R any] struct {
	inner *embedded.Node[S, C, R]
}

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
	c, err := cfg.adapter()
	if err != nil {
		return nil, fmt.Errorf("lockstep: %w", err)
	}
	inner, err := embedded.Start(ctx, embedded.Config{Adapter: c, Dir: cfg.Dir, Partitions: max(cfg.Partitions, 1), Log: cfg.logger()}, kind)
	if err != nil {
		return nil, err
	}
	return &Node[S, C, R]{inner: inner}, nil
}

// Attach returns a Node that sends its requests to the given host. Package simtest uses it for simulated
// nodes.
func Attach[S State[C, R], C, R any](kind *replicated.Kind[S, C, R], host replicated.Host) *Node[S, C, R] {
	return &Node[S, C, R]{inner: embedded.Attach(kind, host)}
}

// Stop ends the node cleanly. If ctx ends first, Stop returns, and the node ends in the background. Nothing
// is lost in either case. A node that is not stopped recovers as after a crash. In the simulator, Stop does
// nothing.
func (n *Node[S, C, R]) Stop(ctx context.Context) error {
	return n.inner.Stop(ctx)
}

// Wait waits until the node has ended or cannot serve. It returns nil after Stop, or the reason why the node has
// ended itself, such as a broken disk.
//
// If the error matches ErrCannotServe, the node runs until Stop is called: it serves its other states, and gives
// the reason to /readyz and to "adapter status".
//
// In the simulator, a program ends together with its node, and Wait ends the goroutine.
func (n *Node[S, C, R]) Wait() error {
	return n.inner.Wait()
}

// Propose replicates a command, applies it, and returns what Apply has returned. The key selects the state
// if there are several (see Config.Partitions).
//
// Propose waits until the cluster can take the command, or until ctx ends. If the error is neither from
// Apply nor ErrOutcomeUnknown, the command was not applied. Such an error is ErrUnreadable: during an upgrade, a
// command must not use what the program of some node lacks.
func (n *Node[S, C, R]) Propose(ctx context.Context, key string, command C) (result R, err error) {
	return n.inner.Propose(ctx, key, command)
}

// ProposeOnce is like Propose, but applies a command with the same id only once. A repeated call gets the
// first result, also from another process or after a restart. So ProposeOnce repeats the command by itself
// until it is certain that it was applied, or until ctx ends.
//
// A state remembers an id for at least a minute after its last use, and the last 65,536 ids however old they are.
// While it has 1,200,000, new ids wait, which takes more than 10,000 a second. It keeps results of up to 256 bytes as
// long as their ids, and the last 16 MiB of larger ones.
//
// If a repetition comes too late for its result, or cannot be told from a new command,
// it is not applied, and the error matches ErrOutcomeUnknown and ErrForgotten. This covers the repetitions within
// a call, and calls on the same node after ErrOutcomeUnknown. Any other call with a forgotten id is a new command.
//
// If the id was used for another command, this one is not applied, and the error matches ErrIDReused. So a repetition
// must not have a newer time in it. docs/replicate/once.md has the details.
func (n *Node[S, C, R]) ProposeOnce(ctx context.Context, key, id string, command C) (result R, err error) {
	return n.inner.ProposeOnce(ctx, key, id, command)
}

// Read calls f with the state, and returns the error of f. The state has every command whose result was
// returned before the call, on whatever node.
//
// While f runs, this node applies no commands to this state. It goes on with everything else. So f should only
// copy what it needs. It must not change the state, keep a reference to a part of it, or call methods of the node.
//
// In a cluster of more than three nodes, some have no copy of the state. There, Read first fetches the whole
// state from the node that leads, unless it has not changed since the last Read. For a large state that
// changes often, this is slow: read it on another node, or propose a command that returns what you need.
func (n *Node[S, C, R]) Read(ctx context.Context, key string, f func(S) error) error {
	return n.inner.Read(ctx, key, f)
}

// ReadStale is like Read, but calls f with this node's copy of the state as it is. It asks no other node, so it
// is quicker, and works without a majority. The copy may lack any number of the last commands, even those that
// the caller has proposed itself. After a restart of the node, it may be older than before.
//
// A node without a copy fetches one as Read does, but at most once a second. If no other node answers, it uses
// the one that it has fetched last.
func (n *Node[S, C, R]) ReadStale(ctx context.Context, key string, f func(S) error) error {
	return n.inner.ReadStale(ctx, key, f)
}

// ReadStopped calls f with this node's copy of a state that has stopped (see [ErrCopiesDiffer]), so that you can decide
// which copy to keep. The copies may have stopped after different commands. The rules for the function of Read apply.
// It returns an error if this node has no stopped copy.
func (n *Node[S, C, R]) ReadStopped(ctx context.Context, key string, f func(S) error) error {
	return n.inner.ReadStopped(ctx, key, f)
}

// WaitUntil returns nil when the condition holds for the state, or an error when ctx ends or the node stops. It
// calls the condition at once, with a state as Read finds it, and again after commands were applied. It does
// not poll. The rules for the function of Read apply to the condition, which may also copy what it has found.
//
// Several commands may be applied between two calls. So wait for something that lasts, such as a counter that
// has passed a value. When WaitUntil returns, further commands may have changed the state again.
//
// A node without a copy fetches the whole state for each call of the condition (see Read).
func (n *Node[S, C, R]) WaitUntil(ctx context.Context, key string, condition func(S) bool) error {
	return n.inner.WaitUntil(ctx, key, condition)
}

// PartitionKeys returns one key for each state (see Config.Partitions), in the order of their numbers. Use them
// to visit all states, with Read or any other method. The states are independent, so they are not seen at the
// same moment. In a new cluster, PartitionKeys waits until the states exist.
func (n *Node[S, C, R]) PartitionKeys(ctx context.Context) ([]string, error) {
	return n.inner.PartitionKeys(ctx)
}

// WhileLeading runs work that only one node may do, such as sending mails. Whenever this node begins to lead
// the state of the key, it calls f. The state then has every command that was acknowledged before. The
// context of f ends when this node does not lead any more. WhileLeading waits until f has returned, and calls
// it again when the node leads again.
//
// WhileLeading returns when ctx ends or the node stops, or with the error of f if the context of f has not
// ended.
//
// A node may notice late that it does not lead any more, for example if its machine was suspended. So for a
// while, f may run on two nodes. If that does harm, use the term, which is higher for each new leader: put it
// into the commands of f, and into its requests to other systems. Whoever receives them remembers the highest
// term, and refuses lower ones.
func (n *Node[S, C, R]) WhileLeading(ctx context.Context, key string, f func(ctx context.Context, term uint64) error) error {
	return n.inner.WhileLeading(ctx, key, f)
}
